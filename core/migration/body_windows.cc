#include "core/migration/body_windows.h"

#include <algorithm>

namespace rq::migration {
namespace {
constexpr std::size_t kWindowsMax = 64;
constexpr std::uint64_t kWindowReadsMax = 16;     // All windows together hold at most this many of the largest reads.
constexpr std::uint64_t kFirstWindowParts = 128;  // of the largest read
}  // namespace

bool BodyWindows::get(const Entry& entry, Slice& body) {
  const std::uint64_t at = entry.body_offset();
  for (auto window = windows_.begin(); window != windows_.end(); ++window) {
    if (window->file != entry.file || at < window->at || at + entry.body_bytes > window->at + window->bytes.size()) continue;
    body = window->bytes.sub(static_cast<std::uint32_t>(at - window->at), entry.body_bytes);
    std::rotate(windows_.begin(), window, window + 1);
    return true;
  }
  load(entry);
  return false;
}

void BodyWindows::load(const Entry& entry) {
  const UnreadFile& file = topic_.files[entry.file];
  const std::uint64_t at = entry.body_offset(), largest = job_.options.bounds.read_bytes;
  const auto followed = std::ranges::find_if(windows_, [&](const Window& window) {
    return window.file == entry.file && at >= window.at && at - window.at < 2 * std::uint64_t{window.bytes.size()};
  });
  const std::uint64_t wanted =
      followed == windows_.end() ? largest / kFirstWindowParts : 2 * std::uint64_t{followed->bytes.size()};
  const auto bytes =
      static_cast<std::uint32_t>(std::max<std::uint64_t>(entry.body_bytes, std::min({wanted, largest, file.bytes - at})));

  std::size_t kept = 0;
  for (std::uint64_t held = bytes; kept < std::min(windows_.size(), kWindowsMax - 1); ++kept) {
    held += windows_[kept].bytes.size();
    if (held > kWindowReadsMax * largest) break;
  }
  windows_.resize(kept);
  Chunk* chunk = new_chunk(bytes);
  windows_.insert(windows_.begin(), {entry.file, at, Slice(chunk, chunk->data(), bytes)});
  job_.disk.read(job_.nsqd_file(file.name), at, {chunk->data(), bytes});
}

}  // namespace rq::migration
