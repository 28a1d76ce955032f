// Kubeconfig files as people have them, and the service account of a Pod.
#include <gtest/gtest.h>
#include <unistd.h>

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

TEST_F(KubeConfig, WhatIsNotSupportedIsNamed) {
  EXPECT_EQ(error(one("server: 'https://a'", "exec: {apiVersion: client.authentication.k8s.io/v1, command: aws, args: [eks]}")),
            "config: user \"jane\": exec gets its credentials from the program \"aws\", which is not supported; use a token or a "
            "client "
            "certificate");
  EXPECT_EQ(error(one("server: 'https://a'", "auth-provider: {name: gcp}")),
            "config: user \"jane\": auth-provider \"gcp\" is not supported; use a token or a client certificate");
  EXPECT_EQ(error(one("server: 'https://a', proxy-url: 'http://p'", "")), "config: cluster \"k\": proxy-url is not supported");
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
