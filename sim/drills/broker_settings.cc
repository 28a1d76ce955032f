// The keys that decide what a client is told, what it may ask for, and how long it may take.
#include <fmt/format.h>

#include <tuple>

#include "sim/drills/broker_scene.h"
#include "sim/drills/refusals.h"

namespace rq::sim::drills {

void clients_are_told_the_settings(BrokerScene& s) {
  broker::Config& c = s.config;
  const std::pair<Text, std::uint64_t> told[] = {{"max_rdy_count", c.limits.max_rdy_count = s.draw(1, 999)},
                                                 {"msg_timeout", c.queue.message_timeout_ms = s.draw(1'000, 9'000)},
                                                 {"max_msg_timeout", c.queue.max_message_timeout_ms = s.draw(9'000, 99'000)},
                                                 {"max_deflate_level", c.network.max_deflate_level = s.draw(1, 5)},
                                                 {"output_buffer_size", c.limits.output_buffer_size = s.draw(64, 999)},
                                                 {"output_buffer_timeout", c.limits.output_buffer_timeout_ms = s.draw(50, 99)}};
  const std::pair<Text, std::uint64_t> advertised[] = {{"tcp_port", c.network.advertised_tcp_port = s.draw(1, 999)},
                                                       {"http_port", c.network.advertised_http_port = s.draw(1, 999)}};
  c.network.snappy_enabled = c.network.deflate_enabled = false;
  c.node.hostname = "shown";
  s.start();
  Client& client = s.connect("broker");
  const Text codec = s.coin() ? "snappy" : "deflate";
  client.identify(fmt::format(R"({{"feature_negotiation":true,"{}":true}})", codec));
  const std::string terms = client.answer().payload, info = s.must("broker", "GET", "/info");
  for (const auto& [name, value] : told) s.counts(value, number_after(terms, fmt::format("\"{}\":", name)), name);
  for (const auto& [name, value] : advertised) s.counts(value, number_after(info, fmt::format("\"{}\":", name)), name);
  s.has(terms, fmt::format("\"{}\":false", codec), "terms");
  s.has(info, R"("hostname":"shown")", "/info");
}

void a_client_may_ask_for_exactly_the_limits(BrokerScene& s) {
  broker::Config& c = s.config;
  const std::tuple<Text, std::uint64_t, int> limits[] = {
      {"heartbeat_interval", c.limits.max_heartbeat_interval_ms = s.draw(30'000, 50'000), 1},
      {"msg_timeout", c.queue.max_message_timeout_ms = s.draw(60'000, 99'000), 1},
      {"output_buffer_size", c.limits.max_output_buffer_size = s.draw(20'000, 50'000), 1},
      {"output_buffer_timeout", c.limits.max_output_buffer_timeout_ms = s.draw(250, 999), 1},
      {"output_buffer_timeout", c.limits.min_output_buffer_timeout_ms = s.draw(30, 250), -1}};
  const Number delay = s.draw(1, 99'000);
  c.queue.max_defer_ms = delay;
  s.start();
  for (const int beyond : {0, 1}) {
    for (const auto& [name, limit, direction] : limits) {
      Client& client = s.connect("broker");
      client.identify(fmt::format(R"({{"{}":{}}})", name, static_cast<Number>(limit) + Number{beyond} * direction));
      s.answers(client, beyond == 0 ? "OK" : "E_BAD_BODY");
    }
    s.answers(s.dial("broker:4150", "  V2" + dpub_command("t", delay + beyond, "m")), beyond == 0 ? "OK" : "E_INVALID");
  }
}

void slow_clients_get_exactly_their_time(BrokerScene& s) {
  const Number greeting = s.draw(500, 4'000), command = s.draw(1'000, 9'000), body = s.draw(500, 9'000);
  s.config.limits.client_handshake_timeout_ms = greeting;
  s.config.limits.tcp_command_timeout_ms = command;
  s.config.limits.http_body_timeout_ms = body;
  s.start();
  const auto is_closed_after = [&](Client& client, Number ms) {
    s.start_watch();
    client.wait_closed(ms + 1'000);
    s.took(ms - kAtOnce, ms + kAtOnce, "a slow client is closed");
  };
  for (int round = 0; round < 2; ++round) {
    is_closed_after(s.dial("broker:4150", " "), greeting);
    is_closed_after(s.dial("broker:4150", "  V2" + pub_command("t", "message").substr(0, 12)), command);
    s.replies(s.send_http("broker", "POST /pub?topic=t HTTP/1.1\r\nHost: b\r\nContent-Length: 9\r\n\r\nm"), 408, "",
              body - kAtOnce, body + kAtOnce);
  }
}

void a_refused_publish_closes_as_configured(BrokerScene& s) {
  for (const bool silently : {true, false}) {
    s.config.limits.disconnect_on_retriable_publish_error = silently;
    s.config.limits.close_after_publish_error = !silently;
    silently ? s.start() : void(s.restart());
    s.post("/v1/drain", R"({"enabled":true})");
    Client& producer = s.dial("broker:4150", "  V2" + pub_command("t", "m"));
    if (!silently) s.answers(producer, "E_DRAINING");
    s.closes(producer);
  }
}

void plain_clients_are_refused_only_where_tls_is_required(BrokerScene& s) {
  broker::Config::Tls& tls = s.config.security.tls;
  tls.present = true;
  s.start();
  for (const auto& [over_nsq, over_http] : {std::pair(true, false), std::pair(false, true), std::pair(false, false)}) {
    tls.required = tls.require_client_certificate = over_nsq;
    tls.required_for_http = over_http;
    s.restart();
    s.expect(is_accepted(s.connect("broker")) != over_nsq, "a plain publish as configured");
    s.equal(status_of(s, "broker", "GET", "/ping"), over_http ? 403 : 200, "a status");
    if (over_nsq) s.equal(status_of(s, "broker", "POST", "/pub?topic=t"), 401, "the status of a publish without a certificate");
  }
}

void ephemeral_topics_keep_their_budget_and_get_it_back(BrokerScene& s) {
  const Number fit = s.draw(5, 20), bytes = 10'000;
  s.config.limits.node_ephemeral_bytes = fit * bytes;
  s.start();
  Client& consumer = s.consumer(0, "", "c#ephemeral", "t#ephemeral");
  for (int round = 0; round < 3; ++round) {
    for (Number i = 0; i < 2 * fit; ++i) s.publish(1, bytes, "t#ephemeral");
    consumer.rdy(50);
    s.between(s.finish_all(consumer), fit / 2, fit, "messages that were kept");
    consumer.rdy(0);
    s.pass(5);
  }
}

void a_letter_shows_its_body_and_error_only_if_bodies_are_open(BrokerScene& s) {
  s.config.queue.dead_letter_suffix = ".dead";
  s.config.queue.max_delivery_attempts = 2;
  s.config.security.http_origins = {"https://app.example"};
  s.start();
  Client& consumer = s.consumer(1, R"({"feature_negotiation":true,"reject":true})");
  s.publish(1);
  consumer.send(fmt::format("{} {} 0 no such card\n", s.coin() ? "REQ" : "REJ", s.take(consumer).at(0).id));
  s.pass(3'000);
  s.has(s.must("broker", "GET", "/stats"), "t.c.dead", "statistics");
  for (const bool open : {true, false, true}) {
    s.config.security.open_bodies = open;
    s.end(Ending::stop);
    s.start();
    const std::string letters = s.must("broker", "GET", "/v1/dead-letters?topic=t&channel=c");
    for (const Text secret : {"no such card", "Li4uLi4u"})
      s.expect((letters.find(secret) != Text::npos) == open, "bodies as configured in " + letters);
    const auto status_with = [&](const char* header, const char* value) {
      Client& page = s.send_http("broker", http_request("GET", "/v1/dead-letters?topic=t&channel=c", "", {{header, value}}));
      return s.reply_to(page, kAtOnce).value_or(HttpReply{}).status;
    };
    s.equal(status_with("Origin", "https://app.example"), 200, "the status for a listed page");
    s.equal(status_with("Origin", "https://other.example"), 403, "the status for a foreign page");
    s.equal(status_with("X-Forwarded-Host", "rebound.example"), open ? 403 : 200, "the status under a foreign name");
  }
}

}  // namespace rq::sim::drills
