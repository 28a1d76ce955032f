// Kubeconfig files as people have them, and the service account of a Pod.
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "core/base/base64.h"
#include "services/program/kube_config.h"

namespace rq::service {
namespace {

constexpr const char* kPem = "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n";

class KubeConfig : public testing::Test {
 protected:
  KubeConfig() {
    std::string name = (std::filesystem::temp_directory_path() / "rq_kube_XXXXXX").string();
    EXPECT_NE(::mkdtemp(name.data()), nullptr);
    folder = name;
    put("ca.crt", kPem);
    put("jane.crt", kPem);
    put("jane.key", kPem);
  }
  ~KubeConfig() override { std::filesystem::remove_all(folder); }

  std::string put(const std::string& name, std::string_view text) {
    std::filesystem::create_directories((folder / name).parent_path());
    std::ofstream(folder / name, std::ios::binary) << text;
    return folder / name;
  }
  // With these members of its one cluster and user.
  static std::string one(std::string_view cluster, std::string_view user, std::string_view rest = "current-context: c") {
    return std::string("apiVersion: v1\nkind: Config\nclusters: [{name: k, cluster: {") + std::string(cluster) +
           "}}]\nusers: [{name: jane, user: {" + std::string(user) +
           "}}]\ncontexts: [{name: c, context: {cluster: k, user: jane, namespace: prod}}]\n" + std::string(rest) + "\n";
  }
  kube::Config read(std::string_view text) {
    const auto config = find_kube_config({.file = put("config", text)});
    EXPECT_TRUE(config.has_value()) << config.error();
    return config.value_or(kube::Config{});
  }
  // Without the folder.
  std::string error(const KubeSources& sources) {
    const auto config = find_kube_config(sources);
    if (config) return "none";
    std::string text = config.error();
    for (std::size_t at; (at = text.find(folder.string() + "/")) != text.npos;) text.erase(at, folder.string().size() + 1);
    return text;
  }
  std::string error(std::string_view text) { return error(KubeSources{.file = put("config", text)}); }

  std::filesystem::path folder;
};

TEST_F(KubeConfig, FilesAreThoseBesideIt) {
  const kube::Config config = read(one("server: 'https://10.0.0.1:6443', certificate-authority: ca.crt, tls-server-name: api",
                                       "client-certificate: ./jane.crt, client-key: jane.key"));
  EXPECT_EQ(config.server.address(), "10.0.0.1:6443");
  EXPECT_TRUE(config.server.https && config.tls.verify);
  EXPECT_EQ(config.tls.roots.file, folder / "ca.crt");
  EXPECT_EQ(config.tls.certificate.file, folder / "jane.crt");
  EXPECT_EQ(config.tls.private_key.file, folder / "jane.key");
  EXPECT_EQ(config.tls.server_name, "api");
  EXPECT_EQ(config.name_space, "prod");
}

TEST_F(KubeConfig, DataCountsBeforeFilesAndMayHaveLines) {
  std::string data = to_base64(kPem);
  data.insert(20, "\n  ");
  const kube::Config config = read(one(
      "server: 'https://a', certificate-authority: nowhere, certificate-authority-data: '" + data + "'", "token: ' secret\n'"));
  EXPECT_EQ(config.tls.roots.text, kPem);
  EXPECT_EQ(config.token, "secret");
}

TEST_F(KubeConfig, AServerWithoutItsSchemeIsReadAsClientGoDoes) {
  EXPECT_FALSE(read(one("server: 'localhost:8080'", "")).server.https);
  EXPECT_TRUE(read(one("server: 'a:8443', insecure-skip-tls-verify: true", "")).server.https);
  EXPECT_EQ(read(one("server: 'https://[fd00::1]:6443/k8s/clusters/c-1'", "")).server.target, "/k8s/clusters/c-1");
}

TEST_F(KubeConfig, OfSeveralFilesTheFirstThatNamesSomethingCounts) {
  const std::string first = put("a/config", "current-context: c\nusers: [{name: jane, user: {tokenFile: t}}]");
  put("a/t", "x");
  const std::string second = put("b/config", one("server: 'https://b'", "token: other", "current-context: none"));
  const auto config = find_kube_config({.files = first + ":" + (folder / "missing").string() + "::" + second});
  ASSERT_TRUE(config.has_value()) << config.error();
  EXPECT_EQ(config->server.host, "b");
  EXPECT_EQ(config->token, "");
  EXPECT_EQ(config->token_file, folder / "a/t");
}

TEST_F(KubeConfig, ItIsLookedForAsKubectlDoes) {
  KubeSources sources{.home = folder, .pod_host = "fd00::1", .pod_port = "443", .pod_account = folder / "account"};
  put("account/token", "t");
  put("account/ca.crt", kPem);
  put("account/namespace", "prod\n");
  const auto pod = find_kube_config(sources);
  ASSERT_TRUE(pod.has_value()) << pod.error();
  EXPECT_EQ(pod->server.address(), "[fd00::1]:443");
  EXPECT_EQ(pod->token_file, folder / "account/token");
  EXPECT_EQ(pod->tls.roots.file, folder / "account/ca.crt");
  EXPECT_EQ(pod->name_space, "prod");
  put(".kube/config", one("server: 'https://home'", ""));
  EXPECT_EQ(find_kube_config(sources)->server.host, "home");
  sources.files = put("listed", one("server: 'https://listed'", ""));
  EXPECT_EQ(find_kube_config(sources)->server.host, "listed");
  sources.file = put("named", one("server: 'https://named'", ""));
  EXPECT_EQ(find_kube_config(sources)->server.host, "named");
  sources.context = "d";
  EXPECT_EQ(error(sources), "named: there is no context \"d\"");
  EXPECT_EQ(
      error(KubeSources{.home = folder / "nobody"}),
      "no Kubernetes configuration: no kubeconfig was found (nobody/.kube/config) and this process is not running in a Pod");
  EXPECT_EQ(error(KubeSources{.file = folder / "gone"}), "gone: No such file or directory");
}

TEST_F(KubeConfig, SomebodyElseCanBeMeant) {
  const kube::Config config = read(one("server: 'https://a'", "token: t, as: root, as-groups: [a, b]"));
  EXPECT_EQ(*config.headers.find("Impersonate-User"), "root");
  EXPECT_EQ(config.headers.joined("Impersonate-Group"), "a, b");
}

TEST_F(KubeConfig, EmptyMembersAndMergeKeysAreReadAsKubectlReadsThem) {
  const kube::Config config = read(
      "shared: &shared {namespace: prod, user: nobody}\ncurrent-context: c\n"
      "clusters: [{name: k, cluster: {server: 'https://a', proxy-url: '', insecure-skip-tls-verify: yes}}]\n"
      "users: [{name: jane, user: {token: t, username: '', password: '', as-user-extra: {}, exec: null}}]\n"
      "contexts: [{name: c, context: {<<: [*shared], cluster: k, user: jane}}]");
  EXPECT_EQ(config.name_space, "prod");
  EXPECT_EQ(config.token, "t");
  EXPECT_FALSE(config.tls.verify);
  EXPECT_EQ(config.proxy, http::ForwardProxy{});
  const kube::Config extra = read(one("server: 'https://a'", "as: root, as-user-extra: {acme.com/project: [x, y]}"));
  EXPECT_EQ(extra.headers.joined("Impersonate-Extra-acme.com%2Fproject"), "x, y");
}

TEST_F(KubeConfig, JsonEscapesAndOldLineEndsAreRead) {
  EXPECT_EQ(read(R"({"current-context":"\ud83d\ude80","contexts":[{"name":"\ud83d\ude80","context":{"cluster":"k"}}],)"
                 R"("clusters":[{"name":"k","cluster":{"server":"https://a"}}]})")
                .server.host,
            "a");
  std::string text = one("server: 'https://a'", "token: t");
  std::ranges::replace(text, '\n', '\r');
  EXPECT_EQ(read(text).token, "t");
}

TEST_F(KubeConfig, CredentialsDoNotCrossANetworkInClearText) {
  EXPECT_EQ(read(one("server: 'http://api'", "token: t")).token, "");
  EXPECT_EQ(read(one("server: 'api:8080'", "tokenFile: ca.crt")).token_file, "");
  EXPECT_TRUE(read(one("server: 'http://api'", "username: a, password: b")).headers.empty());
  EXPECT_EQ(read(one("server: 'http://127.0.0.1:8001'", "token: t")).token, "t");
}

TEST_F(KubeConfig, OfAuthProvidersOnlyAnOidcTokenIsUsed) {
  EXPECT_EQ(read(one("server: 'https://a'", "auth-provider: {name: oidc, config: {id-token: t}}")).token, "t");
  EXPECT_EQ(error(one("server: 'https://a'", "auth-provider: {name: gcp}")),
            "config: user \"jane\": auth-provider: \"gcp\" is not supported; use an exec plugin, or run `kubectl proxy` and "
            "connect to that");
}

TEST_F(KubeConfig, TheProxyIsThatOfTheClusterOrOfTheEnvironment) {
  using Kind = http::ForwardProxy::Kind;
  EXPECT_EQ(read(one("server: 'https://localhost', proxy-url: 'socks5://jane:p%40ss@bastion'", "")).proxy,
            (http::ForwardProxy{Kind::socks5, "bastion:1080", "jane", "p@ss"}));
  EXPECT_EQ(error(one("server: 'https://a', proxy-url: 'ftp://jane:secret@p'", "")).find("secret"), std::string::npos);
  const auto proxy_for = [&](const std::string& server, const char* except) {
    return find_kube_config(
               {.file = put("config", one("server: '" + server + "'", "")), .proxies = {.https = "gate:3128", .except = except}})
        ->proxy.address;
  };
  for (const char* except : {"", "ample.com", ".api.example.com", "example.com:80", "10.0.0.0/8"})
    EXPECT_EQ(proxy_for("https://api.example.com", except), "gate:3128") << except;
  for (const char* except : {"*", "x, Example.com", ".example.com", "*.example.com", "api.example.com:443"})
    EXPECT_EQ(proxy_for("https://api.example.com", except), "") << except;
  EXPECT_EQ(proxy_for("https://10.127.0.1", "10.0.0.0/9"), "");
  EXPECT_EQ(proxy_for("https://10.128.0.1", "10.0.0.0/9"), "gate:3128");
  EXPECT_EQ(proxy_for("https://[::1]:6443", ""), "");
  EXPECT_EQ(proxy_for("http://api", ""), "");
}

class KubeExec : public KubeConfig {
 protected:
  // A kubeconfig whose plugin is this shell script. `answer STATUS` prints an ExecCredential.
  std::string with_plugin(const std::string& script, const std::string& more = "") {
    const std::string file = put("bin/plugin", R"(#!/bin/sh
answer() { echo '{"kind":"ExecCredential","apiVersion":"client.authentication.k8s.io/v1","status":{'"$1"'}}'; }
)" + script);
    std::filesystem::permissions(file, std::filesystem::perms::owner_all);
    return one("server: 'https://a', certificate-authority: ca.crt",
               "exec: {apiVersion: client.authentication.k8s.io/v1, command: bin/plugin, interactiveMode: Never" + more + "}");
  }
  static void wait_for_token(kube::CredentialSource& source, const std::string& token) {
    for (int i = 0; i < 6'000 && source.current().token != token; ++i) ::usleep(10'000);
    EXPECT_EQ(source.current().token, token);
  }
};

TEST_F(KubeExec, ThePluginGetsItsArgumentsAndEnvironmentAndNoInput) {
  const kube::Config config =
      read(with_plugin(R"(echo "$KUBERNETES_EXEC_INFO" > "$0.info"; answer "\"token\":\"$1|$2|$REGION|$(cat)\"")",
                       ", args: [get token, 7], env: [{name: REGION, value: eu}], provideClusterInfo: true"));
  ASSERT_NE(config.credentials, nullptr);
  EXPECT_EQ(config.credentials->current().token, "get token|7|eu|");
  std::string info;
  std::getline(std::ifstream(folder / "bin/plugin.info"), info);
  EXPECT_EQ(info, R"({"kind":"ExecCredential","apiVersion":"client.authentication.k8s.io/v1","spec":{"interactive":false,)"
                  R"("cluster":{"server":"https://a","certificate-authority-data":")" +
                      to_base64(kPem) + "\"}}}");
}

TEST_F(KubeExec, ACredentialIsRenewedWhenItExpiresOrIsRejected) {
  const kube::Config config = read(with_plugin(R"(echo >> "$0.runs"; runs=$(wc -l < "$0.runs")
[ $runs = 1 ] && answer '"token":"1","expirationTimestamp":"2001-01-01T02:00:00+02:00"' || answer "\"token\":\"$runs\"")"));
  ASSERT_NE(config.credentials, nullptr);
  wait_for_token(*config.credentials, "2");
  config.credentials->rejected();
  wait_for_token(*config.credentials, "3");
}

TEST_F(KubeExec, AFailingPluginIsNamed) {
  const std::string start = "config: user \"jane\": the exec plugin \"bin/plugin\" ";
  EXPECT_EQ(error(with_plugin("exit 3")), start + "failed with exit status 3");
  EXPECT_EQ(error(with_plugin("echo log in first")), start + "did not print an ExecCredential as JSON");
  EXPECT_EQ(error(with_plugin("answer")), start + "returned neither a token nor a certificate");
  EXPECT_EQ(error(with_plugin("yes")), start + "printed more than 1 MiB");
  EXPECT_EQ(error(one("server: 'https://a'",
                      "exec: {apiVersion: client.authentication.k8s.io/v1beta1, command: ./missing, installHint: Get it.}")),
            "config: user \"jane\": the exec plugin \"missing\" was not found\nGet it.");
}

TEST_F(KubeConfig, WhatIsWrongIsSaidWithItsPlace) {
  const std::string fine = "server: 'https://a'";
  EXPECT_EQ(error("clusters: [\n"), "config: line 2, column 1: end of sequence flow not found");
  EXPECT_EQ(error("clusters:\n\t- name: k\n"), "config: line 2 is indented with a tab; YAML allows only spaces");
  EXPECT_EQ(error("kind: Config\nclusters:\u00a0[]\nusers: []"),
            "config: line 2 has a no-break space; YAML allows only plain spaces");
  EXPECT_EQ(error("just text"), "config: is not a kubeconfig");
  EXPECT_EQ(error(" \n"), "config: there is no current-context");
  EXPECT_EQ(error("kind: Config"), "config: there is no current-context");
  EXPECT_EQ(error("clusters: {}"), "config: clusters is not a list");
  EXPECT_EQ(error("clusters:\n- cluster: {}\n"), "config: line 2: an element of clusters has no name");
  EXPECT_EQ(error(one("", "")), "config: cluster \"k\": has no server");
  EXPECT_EQ(error(one("server: 'ftp://a'", "")).substr(0, 37), "config: cluster \"k\": server ftp://a: ");
  EXPECT_EQ(error(one(fine + ", certificate-authority: gone", "")),
            "config: cluster \"k\": certificate-authority gone: No such file or directory");
  EXPECT_EQ(error(one(fine + ", certificate-authority-data: '!!!!'", "")),
            "config: cluster \"k\": certificate-authority-data is not valid base64");
  EXPECT_EQ(error(one(fine, "client-certificate-data: " + to_base64("DER"))),
            "config: user \"jane\": client-certificate-data contains no PEM data");
  EXPECT_EQ(error(one(fine, "client-certificate: jane.crt")), "config: user \"jane\": client-certificate without client-key");
  EXPECT_EQ(error("current-context: c\ncontexts: [{name: c, context: {cluster: k}}]"),
            "config: context \"c\": there is no cluster \"k\"");
  EXPECT_EQ(error(KubeSources{.pod_host = "10.0.0.1", .pod_account = folder / "gone"}), "gone/token: No such file or directory");
}

}  // namespace
}  // namespace rq::service
