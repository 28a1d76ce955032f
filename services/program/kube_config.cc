#include "services/program/kube_config.h"

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <stdexcept>
#include <utility>
#include <vector>

#include "core/base/base64.h"
#include "core/base/host_port.h"
#include "core/base/text.h"

namespace rq::service {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kBlanks = " \t\r\n";
constexpr std::size_t kFileBytesMax = 4 << 20;

// Ends the search; find_kube_config() makes a value of it.
struct Refusal : std::runtime_error {
  using std::runtime_error::runtime_error;
};
template <class... Arguments>
[[noreturn]] void refuse(fmt::format_string<Arguments...> form, Arguments&&... arguments) {
  throw Refusal(fmt::format(form, std::forward<Arguments>(arguments)...));
}

std::string read_file(const fs::path& path) {
  if (fs::is_directory(path)) refuse("{}: is a directory", path.string());
  std::ifstream in(path, std::ios::binary);
  if (!in) refuse("{}: {}", path.string(), std::strerror(errno));
  std::string text(std::istreambuf_iterator<char>(in), {});
  if (text.size() > kFileBytesMax) refuse("{}: is larger than {} MiB", path.string(), kFileBytesMax >> 20);
  return text;
}

// ---- kubeconfig files

// A named cluster, user or context, and where it stands.
struct Entry {
  fs::path file;
  std::string label;  // `user "jane"`
  YAML::Node members;

  [[noreturn]] void wrong(std::string_view why) const { refuse("{}: {}: {}", file.string(), label, why); }
  bool has(const char* name) const { return members[name].IsDefined() && !members[name].IsNull(); }
  std::string text(const char* name) const {
    if (!has(name)) return {};
    if (!members[name].IsScalar()) wrong(std::string(name) + " is not a string");
    return std::string(trimmed(members[name].Scalar(), kBlanks));
  }
  bool flag(const char* name) const {
    const std::string value = lower(text(name));
    if (value != "" && value != "true" && value != "false") wrong(std::string(name) + " is neither true nor false");
    return value == "true";
  }
  // Of the file that names it when it is relative.
  std::string path(const char* name) const {
    const std::string named = text(name);
    if (named.empty()) return {};
    const fs::path full = (file.parent_path() / named).lexically_normal();
    try {
      read_file(full);
    } catch (const Refusal& refusal) {
      wrong(fmt::format("{} {}", name, refusal.what()));
    }
    return full.string();
  }
  // `NAME-data` as base64, or the file `NAME`.
  io::Pem pem(const char* name) const {
    const std::string data = std::string(name) + "-data";
    std::string encoded = text(data.c_str());
    if (encoded.empty()) return {.file = path(name)};
    std::erase_if(encoded, [](char c) { return kBlanks.find(c) != kBlanks.npos; });
    const std::optional<std::string> decoded = from_base64(encoded);
    if (!decoded) wrong(data + " is not valid base64");
    if (decoded->find("-----BEGIN ") == std::string::npos) wrong(data + " contains no PEM data");
    return {.text = *decoded};
  }
};

using Entries = std::map<std::string, Entry>;
struct KubeFiles {
  std::string current;
  Entries clusters, users, contexts;
  std::string names;  // of the files
};

void add_entries(Entries& out, const fs::path& file, const YAML::Node& root, const char* list, const char* member) {
  const YAML::Node all = root[list];
  if (!all.IsDefined() || all.IsNull()) return;
  if (!all.IsSequence()) refuse("{}: {} is not a list", file.string(), list);
  for (const YAML::Node& item : all) {
    if (!item.IsMap() || !item["name"].IsDefined() || !item["name"].IsScalar())
      refuse("{}: line {}: an element of {} has no name", file.string(), item.Mark().line + 1, list);
    const std::string name = item["name"].Scalar();
    Entry entry{file, fmt::format("{} \"{}\"", member, name), item[member]};
    if (entry.members.IsDefined() && !entry.members.IsNull() && !entry.members.IsMap()) entry.wrong("is not a mapping");
    if (!entry.members.IsDefined() || entry.members.IsNull()) entry.members = YAML::Node(YAML::NodeType::Map);
    out.emplace(name, std::move(entry));
  }
}

// What looks like a blank and is none for YAML, whose parser complains of something behind it.
void refuse_odd_blanks(const fs::path& file, std::string_view text) {
  for (std::size_t line = 1; !text.empty(); ++line) {
    const std::string_view one = text.substr(0, text.find('\n'));
    const std::size_t indent = one.find_first_not_of(" \t");
    if (indent != one.npos && one.substr(0, indent).find('\t') != one.npos)
      refuse("{}: line {} is indented with a tab; YAML allows only spaces", file.string(), line);
    if (one.find("\xc2\xa0") != one.npos)
      refuse("{}: line {} has a no-break space; YAML allows only plain spaces", file.string(), line);
    text.remove_prefix(std::min(one.size() + 1, text.size()));
  }
}

void add_file(KubeFiles& out, const fs::path& file) {
  const std::string text = read_file(file);
  out.names += (out.names.empty() ? "" : ", ") + file.string();
  YAML::Node root;
  try {
    root = YAML::Load(text);
  } catch (const YAML::Exception& error) {
    refuse_odd_blanks(file, text);
    refuse("{}: line {}, column {}: {}", file.string(), error.mark.line + 1, error.mark.column + 1, error.msg);
  }
  if (root.IsNull()) return;  // as a new one is, before anything is written into it
  if (!root.IsMap()) refuse("{}: is not a kubeconfig", file.string());
  add_entries(out.clusters, file, root, "clusters", "cluster");
  add_entries(out.users, file, root, "users", "user");
  add_entries(out.contexts, file, root, "contexts", "context");
  const YAML::Node current = root["current-context"];
  if (out.current.empty() && current.IsDefined() && current.IsScalar()) out.current = trimmed(current.Scalar(), kBlanks);
}

const Entry& look_up(const Entries& entries, const std::string& name, std::string_view member, const Entry& context) {
  const auto found = entries.find(name);
  if (found == entries.end()) context.wrong(fmt::format("there is no {} \"{}\"", member, name));
  return found->second;
}

// ---- what they say

void take_cluster(kube::Config& config, const Entry& cluster) {
  if (cluster.has("proxy-url")) cluster.wrong("proxy-url is not supported");
  config.tls.roots = cluster.pem("certificate-authority");
  config.tls.server_name = cluster.text("tls-server-name");
  config.tls.verify = !cluster.flag("insecure-skip-tls-verify");
  if (!config.tls.verify && !config.tls.roots.empty())
    cluster.wrong("certificate-authority and insecure-skip-tls-verify are mutually exclusive");
  std::string server = cluster.text("server");
  if (server.empty()) cluster.wrong("has no server");
  // As client-go reads it: TLS is meant where anything is said of it.
  if (server.find("://") == std::string::npos)
    server.insert(0, config.tls.roots.empty() && config.tls.verify ? "http://" : "https://");
  const auto url = http::parse_url(server);
  if (!url) cluster.wrong(fmt::format("server {}: {}", server, url.error()));
  if (url->target.find('?') != std::string::npos) cluster.wrong(fmt::format("server {}: the URL must not have a query", server));
  config.server = *url;
}

void take_user(kube::Config& config, const Entry& user) {
  if (user.has("exec")) {
    const YAML::Node command = user.members["exec"]["command"];
    user.wrong(fmt::format(
        "exec gets its credentials from the program \"{}\", which is not supported; use a token or a client certificate",
        command.IsDefined() && command.IsScalar() ? command.Scalar() : ""));
  }
  if (user.has("auth-provider")) {
    const YAML::Node name = user.members["auth-provider"]["name"];
    user.wrong(fmt::format("auth-provider \"{}\" is not supported; use a token or a client certificate",
                           name.IsDefined() && name.IsScalar() ? name.Scalar() : ""));
  }
  if (user.has("username") || user.has("password"))
    user.wrong("username and password are not supported; use a token or a client certificate");
  config.tls.certificate = user.pem("client-certificate");
  config.tls.private_key = user.pem("client-key");
  if (config.tls.certificate.empty() != config.tls.private_key.empty())
    user.wrong(config.tls.certificate.empty() ? "client-key without client-certificate"
                                              : "client-certificate without client-key");
  config.token = user.text("token");
  config.token_file = user.path("tokenFile");
  if (const std::string name = user.text("as"); !name.empty()) config.headers.add("Impersonate-User", name);
  if (const std::string uid = user.text("as-uid"); !uid.empty()) config.headers.add("Impersonate-Uid", uid);
  for (const YAML::Node& group : user.members["as-groups"])
    if (group.IsScalar()) config.headers.add("Impersonate-Group", group.Scalar());
  if (user.has("as-user-extra")) user.wrong("as-user-extra is not supported");
}

kube::Config from_files(const KubeFiles& files, const std::string& wanted) {
  const std::string name = wanted.empty() ? files.current : wanted;
  if (name.empty()) refuse("{}: there is no current-context", files.names);
  const auto context = files.contexts.find(name);
  if (context == files.contexts.end()) refuse("{}: there is no context \"{}\"", files.names, name);
  const Entry& chosen = context->second;
  kube::Config config;
  take_cluster(config, look_up(files.clusters, chosen.text("cluster"), "cluster", chosen));
  if (const std::string user = chosen.text("user"); !user.empty()) take_user(config, look_up(files.users, user, "user", chosen));
  if (const std::string name_space = chosen.text("namespace"); !name_space.empty()) config.name_space = name_space;
  return config;
}

// ---- inside a Pod

kube::Config from_pod(const KubeSources& sources) {
  const fs::path account = sources.pod_account;
  const auto port = parse_decimal(sources.pod_port.empty() ? "443" : sources.pod_port);
  if (!port || *port == 0 || *port > 65'535) refuse("KUBERNETES_SERVICE_PORT \"{}\" is not a valid port", sources.pod_port);
  kube::Config config;
  const std::string address = join_host_port(sources.pod_host, static_cast<std::uint16_t>(*port));
  const auto url = http::parse_url("https://" + address);
  if (!url) refuse("KUBERNETES_SERVICE_HOST \"{}\": {}", sources.pod_host, url.error());
  config.server = *url;
  config.token_file = account / "token";
  config.tls.roots.file = account / "ca.crt";
  if (trimmed(read_file(config.token_file), kBlanks).empty()) refuse("{}: is empty", config.token_file);
  read_file(config.tls.roots.file);
  if (fs::exists(account / "namespace")) config.name_space = trimmed(read_file(account / "namespace"), kBlanks);
  return config;
}

kube::Config search(const KubeSources& sources) {
  KubeFiles files;
  if (!sources.file.empty()) {
    add_file(files, sources.file);
    return from_files(files, sources.context);
  }
  std::string_view rest = sources.files;
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find(':'), rest.size());
    const fs::path file(rest.substr(0, end));
    if (!file.empty() && fs::exists(file)) add_file(files, file);
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  const fs::path own = fs::path(sources.home) / ".kube" / "config";
  if (sources.files.empty() && !sources.home.empty() && fs::exists(own)) add_file(files, own);
  if (!files.names.empty()) return from_files(files, sources.context);
  if (!sources.pod_host.empty()) return from_pod(sources);
  refuse("no Kubernetes configuration: no kubeconfig was found ({}) and this process is not running in a Pod",
         !sources.files.empty() ? "KUBECONFIG=" + sources.files
         : sources.home.empty() ? "KUBECONFIG is not set"
                                : own.string());
}

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

KubeSources KubeSources::from_environment() {
  return {.files = variable("KUBECONFIG"),
          .home = variable("HOME"),
          .pod_host = variable("KUBERNETES_SERVICE_HOST"),
          .pod_port = variable("KUBERNETES_SERVICE_PORT")};
}

tl::expected<kube::Config, std::string> find_kube_config(const KubeSources& sources) {
  try {
    return search(sources);
  } catch (const Refusal& refusal) {
    return tl::unexpected(std::string(refusal.what()));
  } catch (const YAML::Exception& error) {
    return tl::unexpected(std::string("kubeconfig: ") + error.what());
  } catch (const fs::filesystem_error& error) {
    return tl::unexpected(std::string(error.what()));
  }
}

}  // namespace rq::service
