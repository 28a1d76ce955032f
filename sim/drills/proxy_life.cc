// The proxy as a process: what it makes of discovery's answers, and how it starts and stops.
#include <fmt/format.h>

#include <algorithm>

#include "sim/drills/proxy_scene.h"

namespace rq::sim::drills {

void discovery_fails(ProxyScene& s) {
  s.start(2);
  Client& client = s.producer("{}");
  const auto polls = [&] { return s.metric("proxy", "proxy_discovery_poll_duration_seconds_count"); };
  const Number polls_of_the_start = polls();
  s.caches[0].heads.clear();
  s.pass(10'000);
  s.between(std::ssize(s.caches[0].heads), 4, 11, "requests to discovery in 10 s");
  s.between(polls() - polls_of_the_start, 4, 6, "polls in 10 s");
  const ProxyScene::Responses good = s.cached[0];
  const Number how = s.draw(0, 3);
  for (std::size_t i = 0; i < 2; ++i) {
    s.publish(&s.producer());
    if (how == 0) s.caches[i].stop();
    for (auto& [path, response] : s.cached[i]) response = WebServer::status(how == 1 ? 500 : 200, "[");
    if (how == 3) s.cached[i].erase("/v1/publishers/head");
    s.pass(2'900);
    s.publish(nullptr);
    s.pass(3'000);
    s.equal(s.lines("proxy discovery_failed"), static_cast<Number>(i) + 1, "lines about discovery");
    constexpr const char* kReasons[] = {"connect", "HTTP 500", "not a list", "HTTP 404"};
    s.has(s.logged("proxy discovery_failed")[i], kReasons[how], "a line");
  }
  s.replies(s.request("proxy", "GET", "/v1/health"), 200, R"("brokers":2)");
  s.replies(s.request("proxy", "GET", "/v1/proxy"), 200, R"("discovery_stale":true)");
  s.metrics("proxy", {{"proxy_discovery_stale", 1}, {"proxy_publish_backends", 2}});
  s.publish(&s.producer());
  s.publish(&client);
  s.publish(nullptr);
  s.replies(s.post("/topic/create?topic=t", ""), 200, "");
  for (const Text target : {"/topic/delete?topic=t", "/v1/drain"}) s.replies(s.post(target, ""), 503, "E_NO_BROKER");
  for (auto& node : s.nodes) s.ail(node, Ailment::dead);
  s.pass(5'000);
  s.replies(s.request("proxy", "GET", "/v1/health"), 503, "not_ready");
  s.replies(s.post(), 503, "E_NO_BROKER", 4'000, 8'600);
  s.replies(s.post(), 503, "E_NO_BROKER");
  for (auto& node : s.nodes) s.cure(node, Ailment::dead);
  s.pass(3'000);
  s.replies(s.request("proxy", "GET", "/v1/health"), 200, R"("brokers":2)");
  s.publish(&client);
  s.cached[1] = good;
  s.caches[1].start();
  s.pass(500);
  s.publish(&s.producer());
  s.pass(4'000);
  s.equal(s.lines("proxy discovery_answers"), 1, "lines about its return");
  s.equal(s.lines("proxy brokers "), 1, "lines about the list");
  s.equal(s.lines("proxy brokers_remembered"), 1, "lines about the outage");
  s.metrics("proxy", {{"proxy_discovery_stale", 0}});
  s.equal(s.rotations() + s.lines("proxy discoveries_"), 0, "moves and disagreements");
}

void discoveries_disagree(ProxyScene& s) {
  s.start(2);
  Client& client = s.producer();
  auto& doubted = s.publish(&client);
  const ProxyScene::Responses with = s.cached[0];
  s.ail(doubted, Ailment::draining);
  const ProxyScene::Responses without = s.ask_discovery();
  s.cure(doubted, Ailment::draining);
  s.cached[s.coin() ? 1 : 0] = without;
  s.pass(4'000);
  s.equal(s.lines("proxy discoveries_"), 0, "lines about a short disagreement");
  s.metrics("proxy", {{"proxy_publish_backends", 1}, {"proxy_broker_backends", 2}});
  s.pass(8'000);
  s.expect(&s.publish(&client) == &doubted, "a connection stays while one discovery names its Broker");
  s.cached.fill(with);
  s.pass(6'000);
  s.equal(s.lines("proxy discoveries_disagree"), 1, "lines about a long disagreement");
  s.equal(s.lines("proxy discoveries_agree"), 1, "lines about its end");
  // The state changes between two answers of one discovery.
  for (const char* path : {"/v1/publishers/head", "/v1/publishers"}) s.cached[0][path] = without.at(path);
  s.pass(2'100);
  s.metrics("proxy", {{"proxy_publish_backends", 2}});
}

void it_stops_in_steps(ProxyScene& s) {
  const Number linger = s.draw(500, 2'000), grace = s.draw(6'000, 12'000), stubborn = s.draw(0, 3);
  s.options.linger_ns = linger * kMillisecond;
  s.options.grace_ns = grace * kMillisecond;
  s.start(1);
  s.proxy.request_stop();
  const Number end = s.now() + grace, finish = end - grace / 6;
  s.pass(linger - kAtOnce);
  Client& probe = s.send_http("proxy", "GET /v1/health HTTP/1.1\r\nHost: p\r\n\r\n");
  s.replies(probe, 503, "stopping");
  s.closes(probe);
  Client &idle = s.producer("{}"), &busy = s.producer();
  if (stubborn == 1) s.producer().sub("t", "c");
  if (stubborn == 2) s.send_http("proxy", "POST /pub?topic=t HTTP/1.1\r\nHost: p\r\nContent-Length: 2\r\n\r\nm");
  s.pass(2 * kAtOnce);
  for (const char* address : {"proxy:4150", "proxy:4151"}) s.expect(!s.dial(address, "").connected(), "the listeners are closed");
  s.publish(&busy);
  const std::string command = pub_command("t", "message");
  busy.send(command.substr(0, 12));
  s.closes(idle, finish - s.now() - kAtOnce, finish - s.now() + kAtOnce);
  if (stubborn != 3) {
    busy.send(command.substr(12) + command);
    s.answers(busy, "OK");
    s.closes(busy);
  }
  s.await([&] { return s.proxy.ended && s.proxy.ended->status == 0; }, grace, "a clean exit");
  s.between(s.now() - (stubborn == 0 ? finish : end), -1, kAtOnce, "a delay of the exit");
  s.equal(s.stored(), stubborn == 3 ? 1 : 2, "stored messages");
  s.options.http_address = s.options.tcp_address;
  s.proxy.boot();
  s.await([&] { return s.proxy.ended && s.proxy.ended->status == 1; }, kAtOnce, "a port that is in use ends the proxy");
  s.equal(s.lines("proxy serving"), 1, "lines that say that it serves");
}

}  // namespace rq::sim::drills
