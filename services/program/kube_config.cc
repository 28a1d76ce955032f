#include "services/program/kube_config.h"

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <cstdlib>
#include <filesystem>
#include <utility>

#include "core/base/base64.h"
#include "core/base/host_port.h"
#include "core/base/text.h"
#include "services/program/kube_exec.h"
#include "services/program/kube_file.h"

namespace rq::service {
namespace {

using namespace kubeconfig;

// ---- a kubeconfig

void take_cluster(kube::Config& config, const Entry& cluster, const ProxyVariables& proxies) {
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
  const auto proxy = choose_proxy(*url, cluster.text("proxy-url"), proxies);
  if (!proxy) cluster.wrong(proxy.error());
  config.proxy = *proxy;
}

// The user's `exec` section. The plugin learns about the cluster only if it asks for that.
ExecPlugin::Spec read_plugin(const Entry& user, const Entry& cluster, const kube::Config& config) {
  const Entry exec = user.section("exec");
  ExecPlugin::Spec spec{
      .command = exec.text("command"), .api_version = exec.text("apiVersion"), .install_hint = exec.text("installHint")};
  if (spec.command.empty()) exec.wrong("has no command");
  if (spec.command.find('/') != std::string::npos)
    spec.command = fs::absolute(user.file.parent_path() / spec.command).lexically_normal();
  if (spec.api_version != "client.authentication.k8s.io/v1" && spec.api_version != "client.authentication.k8s.io/v1beta1")
    exec.wrong(fmt::format("apiVersion \"{}\" is not client.authentication.k8s.io/v1 or v1beta1", spec.api_version));
  spec.arguments = exec.texts("args");
  for (const YAML::Node& item : exec.list("env")) {
    const Entry variable{user.file, exec.label + ": env", item};
    if (!item.IsMap() || variable.text("name").empty()) exec.wrong("an element of env has no name");
    spec.environment.emplace_back(variable.text("name"), variable.text("value"));
  }
  const std::string mode = exec.text("interactiveMode");
  if (mode != "" && mode != "Never" && mode != "IfAvailable" && mode != "Always")
    exec.wrong("interactiveMode is not Never, IfAvailable or Always");
  spec.may_prompt = mode != "Never";
  spec.must_prompt = mode == "Always";
  if (!exec.flag("provideClusterInfo")) return spec;
  boost::json::object& info = spec.cluster;
  info["server"] = cluster.text("server");
  for (const char* name : {"tls-server-name", "proxy-url"})
    if (!cluster.text(name).empty()) info[name] = cluster.text(name);
  if (!config.tls.verify) info["insecure-skip-tls-verify"] = true;
  const io::Pem& roots = config.tls.roots;
  if (!roots.empty()) info["certificate-authority-data"] = to_base64(roots.file.empty() ? roots.text : read_file(roots.file));
  for (const YAML::Node& item : cluster.list("extensions"))
    if (item.IsMap() && Entry{cluster.file, cluster.label, item}.text("name") == "client.authentication.k8s.io/exec")
      info["config"] = json_of(member_of(item, "extension"));
  return spec;
}

void take_impersonation(kube::Config& config, const Entry& user) {
  if (const std::string name = user.text("as"); !name.empty()) config.headers.add("Impersonate-User", name);
  if (const std::string uid = user.text("as-uid"); !uid.empty()) config.headers.add("Impersonate-Uid", uid);
  for (const std::string& group : user.texts("as-groups")) config.headers.add("Impersonate-Group", group);
  if (!user.has("as-user-extra")) return;
  const Entry extra = user.section("as-user-extra");
  for (const auto& member : extra.members) {
    const std::string key = member.first.Scalar();
    std::string header = "Impersonate-Extra-";
    for (const char c : key)
      header += c != '%' && http::is_token({&c, 1}) ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
    for (const std::string& value : extra.texts(key.c_str())) config.headers.add(header, value);
  }
}

void take_user(kube::Config& config, const Entry& user, const Entry& cluster) {
  take_impersonation(config, user);
  // Credentials never cross a network in clear text.
  if (!config.server.https && !is_loopback(config.server.host)) return;
  config.tls.certificate = user.pem("client-certificate");
  config.tls.private_key = user.pem("client-key");
  if (config.tls.certificate.empty() != config.tls.private_key.empty())
    user.wrong(config.tls.certificate.empty() ? "client-key without client-certificate"
                                              : "client-certificate without client-key");
  config.token = user.text("token");
  config.token_file = user.path("tokenFile");
  const bool has_token = !config.token.empty() || !config.token_file.empty();
  if (const std::string name = user.text("username"); !name.empty()) {
    if (has_token) user.wrong("a token and a username are mutually exclusive");
    return config.headers.add("Authorization", "Basic " + to_base64(name + ":" + user.text("password")));
  }
  if (has_token || !config.tls.certificate.empty()) return;
  if (user.has("exec")) {
    const auto plugin = ExecPlugin::start(read_plugin(user, cluster, config));
    if (!plugin) user.wrong(plugin.error());
    config.credentials = *plugin;
  } else if (user.has("auth-provider")) {
    const Entry provider = user.section("auth-provider");
    if (provider.text("name") == "oidc" && provider.has("config")) config.token = provider.section("config").text("id-token");
    if (config.token.empty())
      provider.wrong(fmt::format("\"{}\" is not supported; use an exec plugin, or run `kubectl proxy` and connect to that",
                                 provider.text("name")));
  }
}

kube::Config from_files(const KubeFiles& files, const KubeSources& sources) {
  const std::string name = sources.context.empty() ? files.current : sources.context;
  if (name.empty()) refuse("{}: there is no current-context", files.names);
  const auto context = files.contexts.find(name);
  if (context == files.contexts.end()) refuse("{}: there is no context \"{}\"", files.names, name);
  const Entry& chosen = context->second;
  kube::Config config;
  const std::string cluster_name = chosen.text("cluster");
  const Entry& cluster = look_up(files.clusters, cluster_name, "cluster", chosen);
  take_cluster(config, cluster, sources.proxies);
  if (const std::string user = chosen.text("user"); !user.empty())
    take_user(config, look_up(files.users, user, "user", chosen), cluster);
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

fs::path file_in_home(const KubeSources& sources) { return fs::path(sources.home) / ".kube" / "config"; }

// A file that the command line names counts even if it is missing, so that its absence is the error.
std::vector<fs::path> kubeconfigs(const KubeSources& sources) {
  if (!sources.file.empty()) return {sources.file};
  std::vector<fs::path> found;
  std::string_view rest = sources.files;
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find(':'), rest.size());
    const fs::path file(rest.substr(0, end));
    if (!file.empty() && fs::exists(file)) found.push_back(file);
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  if (sources.files.empty() && !sources.home.empty() && fs::exists(file_in_home(sources))) found.push_back(file_in_home(sources));
  return found;
}

kube::Config search(const KubeSources& sources) {
  KubeFiles files;
  for (const fs::path& file : kubeconfigs(sources)) add_file(files, file);
  if (!files.names.empty()) return from_files(files, sources);
  if (!sources.pod_host.empty()) return from_pod(sources);
  refuse("no Kubernetes configuration: no kubeconfig was found ({}) and this process is not running in a Pod",
         !sources.files.empty() ? "KUBECONFIG=" + sources.files
         : sources.home.empty() ? "KUBECONFIG is not set"
                                : file_in_home(sources).string());
}

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string variable_in_either_case(const char* name) {
  const std::string value = variable(name);
  return value.empty() ? variable(lower(name).c_str()) : value;
}

}  // namespace

KubeSources KubeSources::from_environment() {
  return {.files = variable("KUBECONFIG"),
          .home = variable("HOME"),
          .pod_host = variable("KUBERNETES_SERVICE_HOST"),
          .pod_port = variable("KUBERNETES_SERVICE_PORT"),
          .proxies = {.https = variable_in_either_case("HTTPS_PROXY"),
                      .http = variable_in_either_case("HTTP_PROXY"),
                      .except = variable_in_either_case("NO_PROXY")}};
}

bool lacks_kube_config(const KubeSources& sources) {
  try {
    return sources.pod_host.empty() && kubeconfigs(sources).empty();
  } catch (const fs::filesystem_error&) {
    return false;  // find_kube_config() reports it.
  }
}

std::expected<kube::Config, std::string> find_kube_config(const KubeSources& sources) {
  try {
    return search(sources);
  } catch (const Refusal& refusal) {
    return std::unexpected(std::string(refusal.what()));
  } catch (const YAML::Exception& error) {
    return std::unexpected(std::string("kubeconfig: ") + error.what());
  } catch (const fs::filesystem_error& error) {
    return std::unexpected(std::string(error.what()));
  }
}

}  // namespace rq::service
