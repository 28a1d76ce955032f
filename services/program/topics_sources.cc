#include "services/program/topics_sources.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "core/declared/sources.h"

namespace rq::service {
namespace {

std::unexpected<std::string> unreadable_topics(const std::string& path, std::string_view why) {
  return std::unexpected(fmt::format("cannot read topics file {}: {}", path, why));
}

std::expected<std::string, std::string> read_topics_file(const std::string& path, std::uint64_t bytes_max) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return unreadable_topics(path, std::strerror(errno));
  std::string text;
  std::array<char, 16'384> buffer{};
  ssize_t got = 0;
  while (text.size() <= bytes_max && (got = ::read(fd, buffer.data(), buffer.size())) > 0)
    text.append(buffer.data(), static_cast<std::size_t>(got));
  const int os = errno;
  ::close(fd);
  if (got < 0) return unreadable_topics(path, std::strerror(os));
  if (text.size() <= bytes_max) return text;
  const char* what = bytes_max == declared::kFileBytesMax ? "it is" : "with the other files, it is";
  return unreadable_topics(path, fmt::format("{} larger than {} MiB", what, declared::kFileBytesMax >> 20));
}

// The path itself, or the sources in it if it is a directory.
std::expected<std::vector<std::string>, std::string> topics_files_at(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return std::vector{path};
  std::vector<std::string> files;
  for (std::filesystem::directory_iterator at(path, error), end; !error && at != end; at.increment(error))
    if (declared::Directory::is_source(at->path().filename().string())) files.push_back(at->path().string());
  if (error) return unreadable_topics(path, error.message());
  if (files.empty()) return unreadable_topics(path, "it has no .toml file; add one with topics = [] to declare no Topics");
  std::ranges::sort(files);
  return files;
}

}  // namespace

std::expected<std::string, std::string> read_topics(const std::vector<std::string>& paths, std::string_view dead_letter_suffix) {
  declared::Directory all{.dead_letter_suffix = std::string(dead_letter_suffix)};
  std::uint64_t bytes_left = declared::kFileBytesMax;
  for (const std::string& path : paths) {
    const auto files = topics_files_at(path);
    if (!files) return std::unexpected(files.error());
    for (const std::string& file : *files) {
      auto text = read_topics_file(file, bytes_left);
      if (!text || (paths.size() == 1 && file == path)) return text;
      bytes_left -= text->size();
      all.files.push_back({file, std::move(*text)});
    }
  }
  return all.packed();
}

}  // namespace rq::service
