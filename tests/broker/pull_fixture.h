// One Broker with the Channel t/c, and the requests of a worker that pulls from it.
#pragma once

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <string>

#include "sim/broker/harness.h"

namespace rq::sim {

class Pulling : public testing::Test {
 protected:
  Pulling() { h.config().queue.http_consumers = true; }

  void start() {
    ASSERT_TRUE(h.start());
    h.http("POST", "/topic/create?topic=t");
    h.http("POST", "/channel/create?topic=t&channel=c");
  }
  HttpReply receive(const std::string& more = "&wait=0") { return h.http("POST", "/v1/receive?topic=t&channel=c" + more); }
  HttpReply answer(const std::string& verb, const HttpReply& message, const std::string& more = "", std::string_view body = "") {
    return h.http("POST", "/v1/" + verb + "?topic=t&channel=c&receipt=" + message.header("x-rustqueue-receipt") + more, body);
  }
  Client& begin(std::string_view method, std::string_view target, const std::string& token = "") {
    Client& client = h.client();
    client.connect(h.http_address(), "");
    client.send(http_request(method, target, "", {{"X-RustQueue-Token", token}}));
    h.run_for(20);
    return client;
  }
  HttpReply reply_of(const Client& client) { return parse_reply(client.raw(), client.closed()).value_or(HttpReply{}); }
  // The messages of a batch.
  boost::json::array receive_batch(int max, const std::string& more = "") {
    const HttpReply reply = receive("&wait=0&max=" + std::to_string(max) + more);
    return reply.status == 200 ? boost::json::parse(reply.body).at("messages").as_array() : boost::json::array();
  }
  static std::string field(const boost::json::value& object, std::string_view key) {
    const boost::json::value& value = object.at(key);
    return value.is_string() ? std::string(value.as_string()) : boost::json::serialize(value);
  }
  HttpReply answer_all(const std::string& verb, const boost::json::array& messages, const std::string& more = "",
                       std::string_view body = "") {
    std::string receipts;
    for (const boost::json::value& message : messages) receipts += (receipts.empty() ? "" : ",") + field(message, "receipt");
    return h.http("POST", "/v1/" + verb + "?topic=t&channel=c&receipts=" + receipts + more, body);
  }
  // The reason of a 410, or else the status.
  static std::string result_of(const HttpReply& reply) {
    return reply.status == 410 ? field(boost::json::parse(reply.body), "reason") : std::to_string(reply.status);
  }
  void publish_many(int count, const std::string& body = "job") {
    std::string lines;
    for (int i = 0; i < count; ++i) lines += body + "\n";
    ASSERT_EQ(h.http("POST", "/mpub?topic=t", lines).status, 200);
  }
  bool shows(std::string_view target, std::string_view text) {
    return h.http("GET", target).body.find(text) != std::string::npos;
  }

  BrokerHarness h;
};

}  // namespace rq::sim
