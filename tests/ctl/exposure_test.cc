// What `doctor` says about the ways that stay open, and how `pub` gets through when they are closed.
#include "core/ctl/inspect/exposure.h"

#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

using Warnings = std::vector<std::string>;

// `access`: the members that are true. `spec` is empty without Kubernetes.
Warnings warnings_for(std::initializer_list<const char*> access, const std::string& spec = "") {
  boost::json::object flags, observation;
  for (const char* name : access) flags[name] = true;
  observation["access"] = flags;
  Exposure exposure;
  exposure.add("b", observation);
  return exposure.warnings(spec.empty() ? kube::Json() : boost::json::parse(R"({"spec":)" + spec + "}"));
}

TEST(Exposures, NothingIsSaidOfAClusterThatIsClosed) {
  EXPECT_EQ(warnings_for({"tls", "tls_required", "verifies_certificates", "publish_token", "admin_token"}), Warnings{});
  EXPECT_EQ(warnings_for({"tls", "tls_required", "auth", "live_feed", "publish_token", "admin_token"},
                         R"({"requireCredentials":true,"consoleManagementEnabled":true})"),
            Warnings{});
}

TEST(Exposures, EachOpenWayIsNamedWithItsSetting) {
  EXPECT_EQ(
      warnings_for({"tls", "verifies_certificates", "live_feed"}),
      (Warnings{
          "NSQ clients can skip their certificate by not using TLS on 1 of 1 Brokers; set security.tls.required",
          "anyone can publish over HTTP on 1 of 1 Brokers; set security.users_file or security.publish_token_file",
          "anyone can empty and delete Topics over HTTP on 1 of 1 Brokers; set security.users_file or security.admin_token_file",
          "anyone can read live feeds on 1 of 1 Brokers; set security.users_file or security.auth_http_addresses"}));
  EXPECT_EQ(warnings_for({"auth", "publish_token", "admin_token"}, "{}"),
            Warnings{"NSQ clients can send their AUTH secret in clear text on 1 of 1 Brokers; set queue.requireCredentials"});
  EXPECT_EQ(warnings_for({"tls", "tls_required", "publish_token", "admin_token"}, "{}"),
            Warnings{"NSQ clients can publish and consume without credentials on 1 of 1 Brokers; set queue.requireCredentials"});
}

TEST(Exposures, AConsoleThatChangesThingsIsOpenOnlyWithoutNetworkPolicies) {
  EXPECT_EQ(warnings_for({}, R"({"consoleManagementEnabled":true})"), warnings_for({}, "{}"));
  EXPECT_EQ(warnings_for({}, R"({"consoleDeadLetters":true,"networkPolicy":{"enabled":false}})").back(),
            "every Pod can discard dead letters through the Console, which has no login; set queue.networkPolicy.enabled");
}

TEST(Exposures, ASwitchThatHasNotReachedABrokerIsNoProtection) {
  const std::string spec = R"({"requireCredentials":true})";
  EXPECT_TRUE(warnings_for({}, spec).at(0).ends_with("when the rollout has replaced them"));
  EXPECT_TRUE(warnings_for({"tls", "auth", "admin_token"}, spec).at(0).ends_with("when the rollout has replaced them"));
}

TEST(Exposures, AWhollyOpenBrokerGetsOneSentence) {
  EXPECT_EQ(warnings_for({"live_feed"}), Warnings{"anyone who reaches b can publish, consume and delete; set tokens and TLS in "
                                                  "[security] (docs/operations/security.md)"});
}

TEST(Exposures, BrokersThatFollowNobodyAreNamedUnlessThatIsAllTheyCanDo) {
  Exposure exposure;
  const kube::Json closed = boost::json::parse(R"({"auth":true,"tls_required":true,"publish_token":true,"admin_token":true})");
  exposure.add("a", boost::json::object{{"access", closed}, {"follows_nobody", true}});
  EXPECT_EQ(exposure.warnings({}), Warnings{});
  exposure.add("b", boost::json::object{{"access", closed}});
  EXPECT_TRUE(exposure.warnings({}).at(0).starts_with("no discovery is followed by a, so"));
  EXPECT_TRUE(exposure.warnings(boost::json::parse(R"({"spec":{}})")).at(0).ends_with("set queue.followOwners"));
  EXPECT_EQ(exposure.warnings(boost::json::parse(R"({"spec":{"kodoCompatibility":{"enabled":true}}})")), Warnings{});
}

TEST(Exposures, BrokersThatCannotVerifyDiscoveryAreNamed) {
  Exposure exposure;
  const kube::Json closed = boost::json::parse(R"({"auth":true,"tls_required":true,"publish_token":true,"admin_token":true})");
  exposure.add("a", boost::json::object{{"access", closed}, {"follows_names_only", true}});
  exposure.add("b", boost::json::object{{"access", closed}});
  EXPECT_TRUE(exposure.warnings({}).at(0).starts_with("a can't verify discovery, so a pause isn't inherited there"));
}

TEST(Exposures, WhatStaysInClearTextIsListedOnceABrokerHasACertificate) {
  Exposure exposure;
  exposure.add("plain", boost::json::parse(R"({"access":{"auth":true}})"));
  EXPECT_EQ(exposure.clear_text(), "");
  exposure.add("b", boost::json::parse(R"({"access":{"tls":true}})"));
  for (const char* part : {"http://", "tokens", "peeked bodies", "live feeds", "metrics"})
    EXPECT_NE(exposure.clear_text().find(part), std::string::npos) << part;
}

using Secured = Cluster;

TEST_F(Secured, DoctorWarnsAndStillSucceeds) {
  add_broker("rustqueue-0");
  put("rustqueues", "rustqueue", R"({"spec":{"image":"i","consoleManagementEnabled":true,"networkPolicy":{"enabled":false}}})");
  const Result result = run("doctor");
  EXPECT_EQ(result.status, 0) << result.out << result.err;
  EXPECT_NE(result.err.find("warning: every Pod can delete Topics through the Console"), std::string::npos) << result.err;
}

TEST_F(Secured, PubShowsThePublishToken) {
  sim::WebServer& pod = add_web_pod("rustqueue-0", sim::WebServer::document("OK"));
  put("rustqueues", "rustqueue", R"({"spec":{"image":"i","requireCredentials":true}})");
  put_secret("rustqueue-auth", {{"admin-token", "the admin"}, {"publish-token", "the producer"}});
  EXPECT_EQ(run("pub orders hello").status, 0);
  ASSERT_FALSE(pod.heads.empty());
  EXPECT_NE(pod.heads.back().find("Authorization: Bearer the producer\r\n"), std::string::npos);
}

TEST_F(Secured, PubShowsThePublishTokenOfAQueueWithAuthOrCertificatesIfThereIsOne) {
  sim::WebServer& pod = add_web_pod("rustqueue-0", sim::WebServer::document("OK"));
  for (const std::string field : {R"("auth":{"addresses":["auth:80"]})", R"("clientTls":{"clientAuth":"require-verify"})"}) {
    put("rustqueues", "rustqueue", R"({"spec":{"image":"i",)" + field + "}}");
    put_secret("rustqueue-auth", {{"admin-token", "the admin"}});
    EXPECT_EQ(run("pub orders hello").status, 0);
    EXPECT_EQ(pod.heads.back().find("Authorization"), std::string::npos);
    put_secret("rustqueue-auth", {{"admin-token", "the admin"}, {"publish-token", "the producer"}});
    EXPECT_EQ(run("pub orders hello").status, 0);
    EXPECT_NE(pod.heads.back().find("Authorization: Bearer the producer\r\n"), std::string::npos);
  }
}

TEST_F(Secured, PubFallsBackToTheTokenFileOnlyIfItMayNotReadTheSecret) {
  sim::WebServer& pod = add_web_pod("rustqueue-0", sim::WebServer::document("OK"));
  put("rustqueues", "rustqueue", R"({"spec":{"image":"i","requireCredentials":true}})");
  put_secret("rustqueue-auth", {{"publish-token", "the producer"}});
  tokens.admin = "the user";
  EXPECT_EQ(run("pub orders hello").status, 0);
  EXPECT_NE(pod.heads.back().find("Authorization: Bearer the producer\r\n"), std::string::npos);

  put("roles", "publisher",
      R"({"rules":[{"apiGroups":["*"],"resources":["rustqueues","pods","pods/portforward"],"verbs":["*"]}]})");
  put("rolebindings", "publisher",
      R"({"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"Role","name":"publisher"},
          "subjects":[{"kind":"User","name":"jane"}]})");
  kube.headers.add("Impersonate-User", "jane");
  const Result result = run("pub orders hello");
  EXPECT_EQ(result.status, 0) << result.err;
  EXPECT_NE(pod.heads.back().find("Authorization: Bearer the user\r\n"), std::string::npos);
  tokens.admin.clear();
  EXPECT_NE(run("pub orders hello").err.find("secrets"), std::string::npos);
}

}  // namespace
}  // namespace rq::ctl::test
