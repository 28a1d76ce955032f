// A simulated Broker, and the requests of an engineer on call.
#pragma once

#include "core/base/base64.h"
#include "tests/broker/http_test_support.h"

namespace rq::sim {

using Texts = std::vector<std::string>;

// Small segments and no body cache, so that metadata pages and bodies come from the disk.
struct OnCall {
  explicit OnCall(bool with_token = true, const BrokerHarness::Tweak& tweak = {})
      : h(1, [&](broker::Config& config) {
          if (with_token) config.security.admin_token_file = "tokens/admin";
          config.storage.max_segment_bytes = 200;
          config.storage.entry_cache_bytes = 1;
          if (tweak) tweak(config);
        }) {
    h.disk().put("tokens/admin", "admin");
    EXPECT_TRUE(h.start());
  }
  HttpReply call(std::string_view method, const std::string& target) {
    return h.http(method, target, "", {{"Authorization", "Bearer admin"}});
  }
  std::string post(const std::string& target) { return result_of(call("POST", target)); }
  boost::json::object object(std::string_view method, const std::string& target) {
    const HttpReply reply = call(method, target);
    EXPECT_EQ(reply.status, 200) << target << " " << reply.body;
    return json_of(reply).as_object();
  }
  void create(const std::string& topic, const Texts& channels) {
    EXPECT_EQ(post("/topic/create?topic=" + topic), "200");
    for (const std::string& channel : channels) EXPECT_EQ(post("/channel/create?topic=" + topic + "&channel=" + channel), "200");
  }
  void publish(std::string_view topic, const Texts& bodies) {
    for (const std::string& body : bodies) EXPECT_EQ(h.publish(topic, body), "OK");
  }
  // One member of each message, over all pages.
  Texts column(const std::string& target, std::string_view key = "body_base64") {
    Texts values;
    for (boost::json::value from = 1; !from.is_null();) {
      const boost::json::object page = object("GET", target + "&from=" + boost::json::serialize(from));
      for (const boost::json::value& message : page.at("messages").as_array()) {
        const std::string text(message.at(key).as_string());
        values.push_back(key == "body_base64" ? from_base64(text).value() : text);
      }
      from = page.at("next");
    }
    return values;
  }
  Texts ids(const std::string& topic) { return column("/v1/peek?scope=log&topic=" + topic, "id"); }
  std::string tail() { return std::string(object("GET", "/v1/stats").at("tail").as_string()); }
  BrokerHarness h;
};

}  // namespace rq::sim
