// The YAML of kubeconfig files: named clusters, users and contexts, and typed access to their members. Every defect is thrown as
// a Refusal that names the file and the entry, and find_kube_config() turns it into a value.
#pragma once

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <filesystem>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/io/ports.h"
#include "core/kube/json.h"

namespace rq::service::kubeconfig {

namespace fs = std::filesystem;

inline constexpr std::string_view kBlanks = " \t\r\n";

struct Refusal : std::runtime_error {
  using std::runtime_error::runtime_error;
};
template <class... Arguments>
[[noreturn]] void refuse(fmt::format_string<Arguments...> form, Arguments&&... arguments) {
  throw Refusal(fmt::format(form, std::forward<Arguments>(arguments)...));
}

std::string read_file(const fs::path& path);
// Follows merge keys (`<<`), which yaml-cpp does not. A missing member is a null node.
YAML::Node member_of(const YAML::Node& mapping, const char* name, int depth = 0);
kube::Json json_of(const YAML::Node& node, int depth = 0);

// A named cluster, user or context, or a section of one.
struct Entry {
  fs::path file;
  std::string label;  // `user "jane"`
  YAML::Node members;

  [[noreturn]] void wrong(std::string_view why) const { refuse("{}: {}: {}", file.string(), label, why); }
  bool has(const char* name) const { return !member_of(members, name).IsNull(); }
  // A missing member is empty or false.
  std::string text(const char* name) const;
  bool flag(const char* name) const;
  std::vector<YAML::Node> list(const char* name) const;
  std::vector<std::string> texts(const char* name) const;
  Entry section(const char* name) const;
  std::string path(const char* name) const;  // a relative one starts at the directory of `file`
  io::Pem pem(const char* name) const;       // `NAME-data` as base64, or the file `NAME`
};

using Entries = std::map<std::string, Entry>;
struct KubeFiles {
  std::string current;
  Entries clusters, users, contexts;
  std::string names;  // of the files
};

void add_file(KubeFiles& out, const fs::path& file);  // entries that `out` already has win
const Entry& look_up(const Entries& entries, const std::string& name, std::string_view member, const Entry& context);

}  // namespace rq::service::kubeconfig
