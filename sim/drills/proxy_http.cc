// The proxy's HTTP port: routes, limits, budgets and failed requests.
#include <fmt/format.h>

#include <algorithm>

#include "sim/drills/proxy_scene.h"

namespace rq::sim::drills {

namespace {

constexpr Text kChunkedPublish = "POST /pub?topic=t HTTP/1.1\r\nHost: p\r\nTransfer-Encoding: chunked\r\n\r\n";

std::string in_one_chunk(Text body) { return fmt::format("{}{:x}\r\n{}\r\n0\r\n\r\n", kChunkedPublish, body.size(), body); }

}  // namespace

void requests_find_their_route(ProxyScene& s) {
  s.options.forwards.refuses_channel_delete = s.coin();
  s.start(s.draw(1, 2));
  s.world.net().fragment = s.coin();
  s.expect(s.replies(s.request("proxy", "GET", "/ping"), 200, "OK").header("x-rustqueue-broker").empty(),
           "the proxy answers /ping itself");
  s.replies(s.request("proxy", "GET", "/v1/health"), 200, R"("status":"ready")");
  for (const Text path : {"/ping", "/metrics", "/stats"})
    s.has(s.replies(s.post(path), 405, "E_METHOD_NOT_ALLOWED").header("allow"), "GET", "Allow");
  s.replies(s.request("proxy", "GET", "/channel/delete"), 405, "E_METHOD_NOT_ALLOWED");
  s.replies(s.post("/channel/delete?topic=t&channel=c", ""), 404,
            s.options.forwards.refuses_channel_delete ? "Kodo" : "_NOT_FOUND");
  const std::pair<Text, Text> of_one[] = {
      {"GET", "/v1/peek"},   {"GET", "/v1/dead-letters"},  {"POST", "/v1/topics/policy"}, {"POST", "/v1/channels/rewind"},
      {"POST", "/v1/drain"}, {"POST", "/v1/manage/x"},     {"GET", "/v1/drain"},          {"GET", "http://proxy/v1/drain"},
      {"GET", "/topics"},    {"GET", "/lookup?topic=none"}};
  const std::pair<Text, Text> of_any[] = {{"GET", "/pub"}, {"POST", "/pub"}, {"POST", "/nowhere"}, {"GET", "http://proxy/pub"}};
  const auto is_relayed = [&](Text method, Text target) {
    const HttpReply direct = s.reply_to(s.request("broker-0", method, target), kAtOnce).value_or(HttpReply{});
    const HttpReply relayed = s.replies(s.request("proxy", method, target), direct.status, direct.body);
    s.has(relayed.header("x-rustqueue-broker"), "broker-", "the Broker's header");
    s.has(relayed.header("content-type"), direct.header("content-type"), "Content-Type");
    s.equal(std::ssize(relayed.headers), std::ssize(direct.headers) + 1, "headers");
  };
  for (const auto& [method, target] : of_any) is_relayed(method, target);
  for (const auto& [method, target] : of_one)
    s.nodes.size() == 1 ? is_relayed(method, target)
                        : void(s.replies(s.request("proxy", method, target), 409, "E_BROKER_REQUIRED"));
  Client &direct = s.request("broker-0", "HEAD", "/nowhere"), &relayed = s.request("proxy", "HEAD", "/nowhere");
  Client& kept = s.send_http("proxy", in_one_chunk("a") + in_one_chunk("b"));
  s.pass(kAtOnce);
  s.equal(number_after(relayed.raw(), "Content-Length: "), number_after(direct.raw(), "Content-Length: "), "a length for HEAD");
  s.expect(relayed.raw().find("Content-Length") == relayed.raw().rfind("Content-Length"), "one length");
  s.expect(s.stored() == 2 && kept.connected(), "a connection stays open for further requests");
  s.equal(s.retries() + s.avoidances(), 0, "retries and avoided Brokers");
}

void bad_requests_are_refused(ProxyScene& s) {
  const Number most = s.draw(100, 300), message = s.draw(10, 40), timeout = s.draw(500, 5'000);
  const bool limits_messages = s.coin();
  s.options.forwards = {.body_bytes_max = static_cast<std::uint64_t>(most),
                        .inflight_bytes_max = static_cast<std::uint64_t>(most + 5),
                        .body_ns = timeout * kMillisecond,
                        .message_bytes_max = static_cast<std::uint64_t>(limits_messages ? message : 0)};
  s.start(1);
  const auto ends_with = [&](Text bytes, int status, Text error) {
    Client& client = s.send_http("proxy", bytes);
    s.replies(client, status, error);
    s.closes(client);
  };
  for (const Text head : {"what\r\n\r\n", "GET /%zz HTTP/1.1\r\nHost: p\r\n\r\n", "OPTIONS * HTTP/1.1\r\nHost: p\r\n\r\n"})
    ends_with(head, 400, "E_BAD_REQUEST");
  ends_with(std::string(kChunkedPublish) + "what\r\n", 400, "E_BAD_REQUEST");
  const Number largest = limits_messages ? message : most;
  s.replies(s.post("/pub?topic=t", s.body(largest)), 200, "OK");
  const std::string too_long = fmt::format("E_BAD_BODY the body exceeds the proxy's --max-{}-bytes, which is {} bytes",
                                           largest < most ? "message" : "body", largest);
  s.replies(s.post("/pub?topic=t", s.body(largest + 1)), 413, too_long);
  ends_with(in_one_chunk(s.body(largest + 1)), 413, too_long);
  for (const Number bytes : {message, message + 1}) {
    const bool refused = limits_messages && bytes > message;
    const std::string body = s.body(bytes);
    const std::string why = fmt::format("({} bytes) exceeds the proxy's --max-message-bytes, which is {} bytes", bytes, message);
    s.replies(s.post("/mpub?topic=t", "a\n" + body), refused ? 413 : 200, refused ? "E_BAD_MESSAGE line 2 " + why : "OK");
    s.replies(s.post("/mpub?topic=t&binary=true", mpub_command("t", {"a", body}).substr(11)), refused ? 413 : 200,
              refused ? "E_BAD_MESSAGE message 2 of 2 " + why : "OK");
  }
  Client& slow = s.send_http("proxy", fmt::format("POST /mpub?topic=t HTTP/1.1\r\nHost: p\r\nContent-Length: {}\r\n\r\nm", most));
  s.pass(5);
  s.replies(s.post("/pub?topic=t", "fives"), 200, "OK");
  s.has(s.replies(s.post("/pub?topic=t", "sixsix"), 429, "E_THROTTLED").header("retry-after"), "1", "Retry-After");
  ends_with(in_one_chunk("sixsix"), 429, "E_THROTTLED");
  s.must("proxy", "GET", "/stats");
  s.coin() ? slow.process().kill() : void(s.replies(slow, 408, "E_BODY_TIMEOUT", timeout - kAtOnce, timeout + kAtOnce));
  s.equal(s.stored(), limits_messages ? 6 : 10, "stored messages");
}

void a_slow_reader_holds_the_budget(ProxyScene& s) {
  s.options.forwards.inflight_bytes_max = static_cast<std::uint64_t>(s.draw(1'000, 10'000));
  s.world.net().buffer_bytes = 1'024;
  s.start(1);
  for (int i = 0; i < 40; ++i) s.publish(nullptr, kAtOnce, fmt::format("topic{}", i));
  Client& slow = s.dial("proxy:4151", "");
  slow.stop_reading(true);
  slow.send(http_request("GET", "/v1/stats", "", {}));
  s.pass(kAtOnce);
  s.replies(s.request("proxy", "GET", "/v1/stats"), 429, "E_THROTTLED");
  s.must("proxy", "GET", "/v1/drain");
  slow.stop_reading(false);
  s.replies(slow, 200, "topic39");
  s.must("proxy", "GET", "/v1/stats");
  s.equal(s.avoidances(), 0, "avoided Brokers");
}

void requests_queue_for_a_busy_broker(ProxyScene& s) {
  s.start(1);
  s.freeze(s.nodes[0], 1'000);
  std::vector<Client*> clients(static_cast<std::size_t>(s.draw(260, 280)));
  for (Client*& client : clients) client = &s.post();
  for (Client* client : clients) s.replies(*client, 200, "OK", 0, 1'000 + kAtOnce);
  s.equal(s.stored(), std::ssize(clients), "stored messages");
  s.between(s.metric("broker-0", "http_connections"), 1, 260, "connections to one Broker");
  s.equal(s.retries(), 0, "retries");
}

void a_request_is_in_doubt(ProxyScene& s) {
  s.start(s.draw(1, 3));
  const Number kind = s.draw(0, 2);
  for (auto& node : s.nodes) s.freeze(node, 100'000);
  const Number asked = kind == 0 ? std::min<Number>(2, std::ssize(s.nodes)) : 1;
  Client& client = kind == 0 ? s.request("proxy", "GET", "/info") : kind == 1 ? s.post() : s.post("/topic/create?topic=t", "");
  const bool early = kind == 1 && s.nodes.size() > 1;  // Nothing has shown yet that the other Brokers are frozen too.
  s.replies(client, kind == 0 ? 503 : 502, kind == 0 ? "E_BROKER_FAILED" : "E_AMBIGUOUS", early ? 10'000 : asked * 30'000,
            (early ? 11'000 : asked * 30'000) + kAtOnce);
  s.equal(s.avoidances(), kind == 2 ? std::ssize(s.nodes) : asked, "avoided Brokers");
  s.ambiguous = kind == 1 ? 1 : 0;
  for (auto& node : s.nodes) node.process.kill();
}

void administration_reaches_every_broker(ProxyScene& s) {
  s.add_brokers(s.draw(2, 3));
  s.nodes[0].process.config.queue.max_topics = 1;
  s.start();
  s.replies(s.post("/topic/create?topic=t", ""), 200, "");
  s.replies(s.post("/channel/create?topic=t&channel=c", ""), 200, "");
  for (const auto& node : s.nodes) s.metrics(node.name, {{"channels", 1}});
  s.has(s.replies(s.post("/topic/create?topic=u", ""), 502, "E_PARTIAL applied on broker-1").body,
        "failed on broker-0:4151 (HTTP ", "a response");
  s.replies(s.post("/topic/pause?topic=u", ""), 200, "");
  s.replies(s.post("/topic/pause?topic=none", ""), 404, "NOT_FOUND");
  s.replies(s.post("/topic/create?topic=a*", ""), 400, "TOPIC");
  s.ail(s.nodes[0], Ailment::dead);
  s.replies(s.post("/topic/pause?topic=t", ""), 502, "failed on broker-0");
  s.replies(s.post("/topic/pause?topic=none", ""), 503, "E_BROKER_FAILED");
  s.refresh();
  s.replies(s.post("/topic/pause?topic=t", ""), 502, "not listed by discovery");
  s.replies(s.post("/topic/create?topic=v", ""), 200, "");
  s.replies(s.request("proxy", "GET", "/v1/peek"), 409, "1 not listed");
  for (auto& node : s.nodes) node.process.kill();
  s.pass(10);
  s.replies(s.post("/topic/create?topic=w", ""), 503, "E_NO_BROKER");
}

void a_broker_advertises_a_wrong_address(ProxyScene& s) {
  const Number mistake = s.draw(0, 2);
  s.add_brokers(2);
  broker::Config& config = s.nodes[0].process.config;
  if (mistake == 0) config.node.broadcast_address = "proxy";
  if (mistake == 1) config.node.broadcast_address = "cache-0";
  if (mistake == 1) config.network.advertised_http_port = 4161;
  if (mistake == 2) config.network.advertised_tcp_port = 4151;
  s.start();
  for (int i = 0; i < 40 && s.avoidances() == 0; ++i)
    s.publish(mistake == 2 ? &s.producer() : nullptr, mistake == 2 ? 3'000 + kAtOnce : kAtOnce);
  s.equal(s.avoidances(), 1, "avoided Brokers");
  s.has(s.logged("proxy broker_avoided")[0],
        mistake == 0   ? "leads back"
        : mistake == 1 ? "not a Broker"
                       : "protocol=tcp",
        "a line");
}

}  // namespace rq::sim::drills
