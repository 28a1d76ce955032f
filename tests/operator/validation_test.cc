#include "core/operator/objects/validation.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/broker/engine_options.h"
#include "core/kube/quantity.h"
#include "core/operator/objects/config_text.h"

namespace rq::op {
namespace {

Spec spec_of(std::string_view members) {
  const std::string text = std::string(R"({"spec":{"image":"rq:1")") + (members.empty() ? "" : ",") + std::string(members) + "}}";
  return read_spec(boost::json::parse(text));
}

TEST(Validation, takes_what_only_names_an_image) { EXPECT_EQ(defect_of(spec_of(""), 1), ""); }

// The field, its value and what is allowed, in every message.
TEST(Validation, names_the_field_its_value_and_what_is_allowed) {
  const struct {
    const char *members, *field, *value, *allowed;
  } wrong[] = {
      {R"("image":"  ")", "spec.image", "blank", "must name"},
      {R"("minBrokers":5,"maxBrokers":3)", "spec.maxBrokers", "3", "at least spec.minBrokers, 5"},
      {R"("eligibleNodeSelector":"a")", "spec.eligibleNodeSelector", "\"a\"", "key=value"},
      {R"("eligibleNodeSelector":"a=b,c=d")", "spec.eligibleNodeSelector", "a=b,c=d", "one key=value"},
      {R"("storageSize":" ")", "spec.storageSize", "blank", "100Gi"},
      {R"("storageSize":"1GiB")", "spec.storageSize", "1GiB", "100Gi"},
      {R"("storageSize":"500m")", "spec.storageSize", "500m", "100Gi"},
      {R"("diskLowWatermarkPercent":90)", "spec.diskLowWatermarkPercent", "90", "below"},
      {R"("maxMessageBytes":104857601)", "spec.maxMessageBytes", "104857601", "1 to 104857600"},
      {R"("connectionDeliveryInflightBytes":10)", "spec.connectionDeliveryInflightBytes", "10", "at least spec.maxMessageBytes"},
      {R"("nodeDeliveryInflightBytes":33554432)", "spec.nodeDeliveryInflightBytes", "33554432", "twice"},
      {R"("publishAckMode":"fast")", "spec.publishAckMode", "fast", "durable, write_ack or nsq_relaxed"},
      {R"("publishAckMode":"write_ack","relaxedSyncBytes":1)", "spec.relaxedSyncBytes", "1", "4096"},
      {R"("websocket":{"maxConnectionsPerTopic":2000})", "spec.websocket.maxConnectionsPerTopic", "2000", "1 to 1024"},
      {R"("websocket":{"frameInflightBytes":100})", "spec.websocket.frameInflightBytes", "100", "20971544"},
      {R"("websocket":{"allowedOrigins":["*"]})", "spec.websocket.allowedOrigins", "*", "https://console.example"},
      {R"("kodoCompatibility":{"enabled":true})", "spec.minBrokers", "1", "the Kodo profile requires 3"},
      {R"("kodoCompatibility":{"cutoverGraceSeconds":5})", "spec.kodoCompatibility.cutoverGraceSeconds", "5", "630 to 86400"},
      {R"("rollout":{"timeoutSeconds":0})", "spec.rollout.timeoutSeconds", "0", "1 to 86400"},
      {R"("rollout":{"rollbackToImage":" "})", "spec.rollout.rollbackToImage", "blank", "absent"},
      {R"("brokerResources":{"cpuRequest":"much"})", "spec.brokerResources.cpuRequest", "much", "100m"},
      {R"("brokerResources":{"memoryLimit":"2Gb"})", "spec.brokerResources.memoryLimit", "2Gb", "2Gi"},
      {R"("proxyService":{"sourceRanges":["10.0.0.0/8","10.0.0.1"]})", "spec.proxyService.sourceRanges", "\"10.0.0.1\"",
       "203.0.113.0/24"},
      {R"("networkPolicy":{"allowedFrom":[{}]})", "spec.networkPolicy.allowedFrom[0]", "empty", "ipBlock"},
      {R"("networkPolicy":{"extraFrom":[{"podSelector":{}},{}]})", "spec.networkPolicy.extraFrom[1]", "empty", "ipBlock"},
      {R"("networkPolicy":{"extraFrom":[{"podSelector":{},"ipBlock":{"cidr":"::/0"}}]})", "spec.networkPolicy.extraFrom[0]",
       "ipBlock and a selector", "separate entry"},
      {R"("networkPolicy":{"extraFrom":[{"ipBlock":{"cidr":"10.0.0.256/8"}}]})", "extraFrom[0].ipBlock.cidr", "10.0.0.256/8",
       "203.0.113.0/24"},
      {R"("clientTls":{"clientAuth":"require"})", "spec.clientTls.clientAuth", "require", "spec.clientTlsSecretName"},
      {R"("usersSecretName":"u","auth":{"addresses":["a:1"]})", "spec.usersSecretName", "set", "spec.auth.addresses"},
      {R"("proxyTlsSecretName":"p")", "spec.proxyTlsSecretName", "set", "spec.clientTlsSecretName"},
      {R"("clientTls":{"required":true})", "spec.clientTls.required", "true", "spec.clientTlsSecretName"},
      {R"("requireCredentials":true,"auth":{"addresses":["a:1"]})", "spec.requireCredentials", "true",
       "spec.clientTlsSecretName"},
      {R"("requireCredentials":true,"clientTlsSecretName":"t","clientTls":{"clientAuth":"require"})", "spec.requireCredentials",
       "spec.auth.addresses", "require-verify"},
      {R"("requireCredentials":true,"clientTlsSecretName":"t","clientTls":{"clientAuth":"require-verify"},
          "websocket":{"enabled":true})",
       "spec.requireCredentials", "spec.websocket.enabled", "spec.auth.addresses"},
      {R"("requireCredentials":true,"clientTlsSecretName":"t","auth":{"addresses":["a:1"]},"consoleManagementEnabled":true,
          "networkPolicy":{"enabled":false})",
       "spec.requireCredentials", "spec.consoleManagementEnabled", "spec.networkPolicy.enabled"},
      {R"("requireCredentials":true,"clientTlsSecretName":"t","auth":{"addresses":["a:1"]},"consoleDeadLetters":true,
          "networkPolicy":{"enabled":false})",
       "spec.requireCredentials", "spec.consoleDeadLetters", "spec.networkPolicy.enabled"},
      {R"("requireCredentials":true,"kodoCompatibility":{"enabled":true})", "spec.requireCredentials", "Kodo", "false"},
      {R"("clientTls":{"required":true},"kodoCompatibility":{"enabled":true})", "spec.clientTls.required", "Kodo", "false"},
      {R"("podTemplate":{"broker":{"nodeSelector":{"a":"b"}}})", "spec.podTemplate.broker.nodeSelector", "absent",
       "spec.eligibleNodeSelector"},
  };
  for (const auto& [members, field, value, allowed] : wrong) {
    const std::string defect = defect_of(spec_of(members), 1);
    for (const char* part : {field, value, allowed})
      EXPECT_NE(defect.find(part), std::string::npos) << members << " -> " << defect;
  }
}

TEST(Validation, knows_a_network) {
  const auto defect = [](std::string_view range) {
    return defect_of(spec_of(fmt::format(R"("proxyService":{{"sourceRanges":["{}"]}})", range)), 1);
  };
  for (const char* good : {"0.0.0.0/0", "203.0.113.7/32", "2001:db8::/32", "::/0"}) EXPECT_EQ(defect(good), "");
  for (const char* bad :
       {"", "/8", "10.0.0/8", "10.0.0.0", "10.0.0.0/33", "10.0.0.0.0/8", "::/129", "::", "a.b.c.d/8", "10.0.0.0/"})
    EXPECT_NE(defect(bad), "") << bad;
}

TEST(Validation, OP37_long_messages_need_the_second_level) {
  const auto at = [](std::int64_t bytes, int level) {
    return defect_of(spec_of(fmt::format(
                         R"("maxMessageBytes":{},"connectionDeliveryInflightBytes":{},"websocket":{{"frameInflightBytes":{}}})",
                         bytes, bytes, bytes + 24)),
                     level);
  };
  EXPECT_EQ(at(71 << 20, 1), "");
  EXPECT_NE(at((71 << 20) + 1, 1), "");
  EXPECT_EQ(at(100 << 20, 2), "");
}

TEST(Config, texts_of_users_stay_texts) {
  Spec spec = spec_of(R"("websocket":{"enabled":true,"allowedOrigins":["https://a:8443"]})");
  spec.websocket.origins.emplace_back("https://\"]\nadmin = true");
  const std::string text = config_text(spec, "q-auth");
  EXPECT_NE(text.find(R"(allowed_origins = ["https://a:8443", "https://\"]\nadmin = true"])"), std::string::npos) << text;
}

TEST(Config, a_Broker_can_tell_that_it_serves_Kodo) {
  for (const bool kodo : {false, true}) {
    Spec spec = spec_of("");
    spec.kodo.enabled = kodo;
    const auto values = config_values(config_text(spec, "s", true));
    broker::Config config;
    config.security.admin_token_file = values.at("security.admin_token_file");
    config.security.publish_token_file = values.at("security.publish_token_file");
    EXPECT_EQ(broker::engine_options(config, {}, {}).keeps_discards, queue::KeepsDiscards::always);
    config.in_pod = true;
    EXPECT_EQ(broker::engine_options(config, {}, {}).keeps_discards,
              kodo ? queue::KeepsDiscards::never : queue::KeepsDiscards::always);
  }
}

TEST(Config, names_the_keys_that_changed) {
  const std::string before = config_text(spec_of(""), "s"),
                    after = config_text(spec_of(R"("maxTopics":5,"clientTlsSecretName":"t")"), "s");
  EXPECT_EQ(changed_keys(before, before), "");
  EXPECT_EQ(changed_keys(before, config_text(spec_of(R"("maxTopics":5)"), "s")), "queue.max_topics");
  EXPECT_TRUE(changed_keys(before, after).ends_with(" and others"));
}

TEST(Quantity, reads_amounts_as_Kubernetes_does) {
  EXPECT_EQ(kube::storage_bytes("100Gi"), 100ULL << 30);
  EXPECT_EQ(kube::storage_bytes("1.5Ki"), 1'536U);
  EXPECT_EQ(kube::storage_bytes("107374182400"), 107'374'182'400U);
  EXPECT_EQ(kube::storage_bytes("2G"), 2'000'000'000U);
  for (const char* text : {"", "Gi", "1GiB", "1e3", "500m", "-1", " 1", "99999999999Ei"})
    EXPECT_EQ(kube::storage_bytes(text), std::nullopt) << text;
  EXPECT_EQ(kube::cpu_of("250m"), 250U);
  EXPECT_EQ(kube::cpu_of("1.5"), 1'500U);
  EXPECT_EQ(kube::cpu_of("1Gi"), std::nullopt);
  EXPECT_TRUE(kube::same_amount("1000m", "1"));
  EXPECT_TRUE(kube::same_amount("1024Mi", "1Gi"));
  EXPECT_FALSE(kube::same_amount("1", "2"));
  EXPECT_FALSE(kube::same_amount("a", "a"));
}

RC_GTEST_PROP(Quantity, a_larger_unit_is_so_many_smaller_ones, ()) {
  const auto number = *rc::gen::inRange<std::uint64_t>(0, 1 << 20);
  RC_ASSERT(kube::storage_bytes(fmt::format("{}Gi", number)) == kube::storage_bytes(fmt::format("{}Ki", number << 20)));
  RC_ASSERT(kube::same_amount(fmt::format("{}", number), fmt::format("{}m", number * 1'000)));
}

}  // namespace
}  // namespace rq::op
