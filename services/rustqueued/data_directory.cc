#include "services/rustqueued/data_directory.h"

#include <fmt/format.h>
#include <linux/capability.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <vector>

#include "core/config/config_keys.h"
#include "core/config/config_notes.h"
#include "core/flags/translate.h"
#include "core/storage/foreign_data.h"
#include "core/storage/format/paths.h"

namespace rq::service {
namespace {

std::vector<std::string> names_in(const std::string& path) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(path, error), end; !error && at != end; at.increment(error))
    names.push_back(at->path().filename());
  return names;
}

// Earlier systemd units used the default directory whatever the file said. So it may hold the live messages, even if the file's
// directory has a copy.
std::optional<std::string> left_behind(const std::string& path, const broker::Environment& environment) {
  const auto usual = environment.find(broker::kDefaultDataPathVariable);
  if (usual == environment.end() || broker::find_config_key("storage.data_path")->variable_in(environment) != nullptr)
    return std::nullopt;
  std::error_code error;
  if (!holds_broker_data(usual->second) || std::filesystem::equivalent(usual->second, path, error)) return std::nullopt;
  return fmt::format(
      "storage.data_path is {0}, but {1} holds a Broker's data, which would be left behind. "
      "Set storage.data_path to {1}, or move everything from there to {0}. If it is an old copy, move it elsewhere",
      path, usual->second);
}

// Closing a directory such as /srv or /tmp would lock other programs out of their own files.
bool is_shared(const storage::DataPaths& data) {
  namespace fs = std::filesystem;
  std::error_code error;
  if ((fs::status(data.root(), error).permissions() & fs::perms::sticky_bit) != fs::perms::none) return true;
  const std::array own{data.topics(), data.outbox(), data.audit(), data.letter_log(), data.in_root("lost+found")};
  return std::ranges::any_of(names_in(data.root()), [&](const std::string& name) {
    return fs::is_directory(data.in_root(name), error) && std::ranges::find(own, data.in_root(name)) == own.end();
  });
}

// The kernel clears the capabilities for files when the user for files changes, so they are set again afterwards.
bool create_files_as(uid_t user, gid_t group) {
  constexpr std::uint32_t kNeeded = 1U << CAP_SETUID | 1U << CAP_SETGID | 1U << CAP_DAC_OVERRIDE;
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> held{};
  if (::syscall(SYS_capget, &header, held.data()) != 0 || (held[0].effective & kNeeded) != kNeeded) return false;
  ::setfsuid(user);
  // The call reports no failure. It returns the previous user.
  if (static_cast<uid_t>(::setfsuid(user)) != user || ::syscall(SYS_capset, &header, held.data()) != 0) {
    ::setfsuid(0);
    return false;
  }
  ::setfsgid(group);
  return true;
}

}  // namespace

bool holds_nsqd_data(const std::string& path) { return storage::nsqd_file(names_in(path)).has_value(); }

bool holds_broker_data(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path + "/FORMAT", error);
}

std::optional<std::string> wrong_directory(const std::string& path, const broker::Environment& environment) {
  const std::string below = fmt::format("{}/{}", path, flags::kDataFolder);
  if (holds_broker_data(below) && !holds_broker_data(path))
    return fmt::format("{0} holds the data of rustqueue-nsqd, which would be left behind. Set storage.data_path to {0}", below);
  if (const auto file = storage::nsqd_file(names_in(path)))
    return fmt::format(
        "{} holds the data of nsqd ({}), which needs an import. Start rustqueue-nsqd with nsqd's command line, or set "
        "storage.nsqd_data_path to this directory and storage.data_path to another one (docs/from-nsqd.md)",
        path, *file);
  return left_behind(path, environment);
}

std::optional<std::string> keep_owner(const std::string& path) {
  if (::geteuid() != 0) return std::nullopt;
  // The files say who runs the Broker. The directory of a container's volume often belongs to somebody else.
  for (const char* name : {"/FORMAT", "/broker.meta", ""}) {
    struct stat facts{};
    if (::stat((path + name).c_str(), &facts) != 0) continue;
    if (facts.st_uid == 0 || create_files_as(facts.st_uid, facts.st_gid)) return std::nullopt;
    return fmt::format(
        "{0} belongs to user {1}, but new files will belong to root; run chown -R {1}:{2} {0} before that user "
        "runs the Broker",
        path, facts.st_uid, facts.st_gid);
  }
  return std::nullopt;
}

void keep_private(const std::string& path) {
  namespace fs = std::filesystem;
  const storage::DataPaths data(path);
  std::error_code ignored;
  const auto close = [&](const std::string& each) {
    fs::permissions(each, fs::perms::others_all, fs::perm_options::remove, ignored);
  };
  // These hold the bodies and the errors. The directory above them may belong to somebody else, as a mount point does.
  for (const std::string& each : {data.topics(), data.outbox(), data.journal(), data.letter_log(), data.letter_errors()})
    close(each);
  if (!is_shared(data)) close(data.root());
}

}  // namespace rq::service
