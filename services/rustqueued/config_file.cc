#include "services/rustqueued/config_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "core/config/level_choice.h"
#include "core/config/new_installation.h"
#include "core/storage/format/new_data.h"
#include "core/storage/format/paths.h"
#include "io/real/process.h"
#include "services/rustqueued/options.h"

namespace rq::service {

std::expected<std::string, std::string> read_text(const std::string& path, const char* what, std::size_t bytes_max) {
  const auto fail = [&](const std::string& why) {
    return std::unexpected(fmt::format("cannot read {} {}: {}", what, path, why));
  };
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return fail(std::strerror(errno));
  std::string text;
  char buffer[16 * 1024];
  ssize_t got = 0;
  while ((got = ::read(fd, buffer, sizeof buffer)) > 0 && text.size() <= bytes_max) {
    text.append(buffer, static_cast<std::size_t>(got));
  }
  const int os = errno;
  ::close(fd);
  if (got < 0) return fail(std::strerror(os));
  if (text.size() > bytes_max)
    return fail(fmt::format("it is larger than {} {}", bytes_max >> (bytes_max < (1 << 20) ? 10 : 20),
                            bytes_max < (1 << 20) ? "KiB" : "MiB"));
  return text;
}

std::expected<Loaded, std::string> load(const std::string& path, const broker::Environment& environment) {
  const auto text = path.empty() ? std::string() : read_text(path);
  if (!text) return std::unexpected(text.error());
  const auto config = load_text(path, *text, environment);
  if (!config) return std::unexpected(config.error());
  Loaded out{*config,
             broker::overrides(load_text(path, *text, {}).value(), *config, environment),
             {},
             broker::spelling_doubts(environment, *config),
             *text};
  const storage::DataPaths paths(config->storage.data_path);
  std::optional<std::string> compatibility;
  if (FileProbe().exists(paths.format())) compatibility = read_text(paths.compatibility()).value_or("");
  broker::choose_level(out.config, environment, compatibility);
  const bool is_marked = FileProbe().exists(paths.in_root(storage::kNewInstallationMarker));
  broker::choose_installation_defaults(out.config, compatibility && !is_marked);
  return out;
}

std::vector<std::string> Loaded::doubts() const {
  std::vector<std::string> out = broker::doubts(config);
  out.insert(out.end(), spelling_doubts.begin(), spelling_doubts.end());
  return out;
}

broker::Environment config_environment() {
  broker::Environment variables = real::environment("RUSTQUEUE_");
  variables.merge(real::environment("POD_NAME"));
  return variables;
}

bool FileProbe::exists(const std::string& path) const {
  struct stat facts{};
  return ::stat(path.c_str(), &facts) == 0;
}

bool FileProbe::regular_file(const std::string& path) const {
  struct stat facts{};
  return ::stat(path.c_str(), &facts) == 0 && S_ISREG(facts.st_mode);
}

}  // namespace rq::service
