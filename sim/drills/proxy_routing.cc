// Which Broker gets a publish, and what a producer sees while Brokers refuse, leave or fail.
#include <fmt/format.h>

#include <algorithm>

#include "sim/drills/proxy_scene.h"

namespace rq::sim::drills {

void load_is_spread(ProxyScene& s) {
  s.start(s.draw(1, 3));
  const Number each = s.draw(1, 3), all = each * std::ssize(s.nodes);
  for (int round = 0; round < 2; ++round) {
    s.close_clients();
    for (Number i = 0; i < all; ++i) s.publish(&s.producer(s.coin() ? "{}" : ""));
    for (const auto& node : s.nodes) s.equal(s.connections(node), each, "connections of each Broker");
  }
  for (int i = 0; i < 60; ++i) s.publish(nullptr);
  for (const auto& node : s.nodes) s.expect(s.stored(node) > 2 * each, "every Broker gets HTTP publishes");
  s.metrics("proxy", {{"proxy_tcp_connections", all},
                      {"proxy_backend_duration_seconds_count", 2 * all + 60},
                      {"proxy_tcp_unbuffered_publishes_total", 0}});
  s.equal(s.retries() + s.rotations() + s.avoidances(), 0, "retries, moves and avoided Brokers");
  if (s.nodes.size() == 1) return;
  s.freeze(s.nodes[0], 2'000);
  Number delayed = 0;
  for (int i = 0; i < 12; ++i) delayed += s.reply_to(s.post(), kAtOnce) ? 0 : 1;
  s.between(delayed, 0, 1, "requests that wait for a slow Broker");
  s.pass(2'000);
}

void connections_move_by_age(ProxyScene& s) {
  const Number age = s.draw(4, 12), situation = s.draw(0, 2);
  s.options.tcp.age_seconds = static_cast<std::uint64_t>(age);
  s.start(2);
  Client& client = s.producer();
  auto* home = &s.publish(&client);
  if (situation == 1) s.publish(&s.producer());
  const bool cut_off = s.coin();
  if (situation == 2) s.ail(s.other(*home), cut_off ? Ailment::cut_off : Ailment::dead);
  const auto moves_within = [&](Number seconds) {
    Number moves = 0;
    for (const Number end = s.now() + seconds * 1'000; s.now() < end;) {
      s.pass(s.draw(1, 900));
      auto* next = &s.publish(&client);
      moves += std::exchange(home, next) != next ? 1 : 0;
    }
    return moves;
  };
  const Number moves = moves_within(3 * age + 4);
  s.between(moves, situation == 0 ? 3 : 0, situation == 0 ? 5 : 0, "moves, which need a less busy Broker,");
  s.between(s.rotations(), moves, moves + 1, "counted moves");
  s.equal(s.retries(), 0, "retries");
  if (situation != 2) return;
  s.cure(s.other(*home), Ailment::dead);
  s.expect(moves_within(cut_off ? 32 : age + 12) > 0, "a move to a Broker that is back");
}

void connections_follow_the_list(ProxyScene& s) {
  s.start(2);
  Client& client = s.producer("{}");
  auto &home = s.publish(&client), &other = s.other(home);
  if (s.coin()) s.publish(&s.producer());
  const Number situation = s.draw(0, 3);
  s.ail(home, Ailment::draining);
  if (situation == 1) s.ail(other, Ailment::draining);
  if (situation >= 2) s.ail(other, Ailment::cut_off);
  s.refresh();
  if (situation > 0) {
    s.pass(s.draw(0, 5'000));
    s.equal(s.connections(home), 1, "connections that have nowhere to go");
  }
  if (situation == 1 || situation == 2) {
    s.cure(home, Ailment::draining);
    if (situation == 2) s.ail(other, Ailment::cut_off);
    s.refresh();
    s.publish(&client);
    s.world.heal();
    return s.pass(3'000);
  }
  s.world.heal();
  if (situation == 3) s.pass(5'000);
  s.equal(s.connections(home), 0, "idle connections to a Broker that has left");
  s.publish(&client);
  s.equal(s.rotations(), 1, "moves");
  s.equal(s.retries(), 0, "retries");
}

void one_broker_refuses(ProxyScene& s) {
  s.start(s.draw(2, 3));
  const auto ailment = static_cast<Ailment>(s.draw(0, 3));
  const bool http = s.coin();
  const Number delay = kAtOnce + (ailment != Ailment::cut_off ? 0 : http ? 500 : 2'000);
  const auto publish = [&] {
    Client* client = http ? nullptr : &s.producer();
    const bool at_first = &s.publish(client, delay) == &s.nodes[0];
    if (client != nullptr) client->close();
    s.pass(200);
    return at_first;
  };
  // A kept connection would make a publish ambiguous when the way is cut again.
  for (int round = ailment == Ailment::cut_off ? 1 : 0; round < 2; ++round) {
    s.log.clear();
    const Number retries = s.retries(), pauses = ailment == Ailment::cut_off ? 1 : s.draw(1, 3);
    s.ail(s.nodes[0], ailment);
    for (int i = 0; i < 200 && s.avoidances() < pauses; ++i) publish();
    s.equal(s.avoidances(), pauses, "lines about the avoided Broker");
    Number pause = 250;
    for (const std::string& line : s.logged("proxy broker_avoided")) {
      s.has(line, http ? "protocol=http address=broker-0:4151" : "protocol=tcp address=broker-0:4150", "a line");
      s.equal(number_after(line, "for_ms="), pause *= 2, "a pause");
      if (ailment <= Ailment::throttling) s.has(line, ailment == Ailment::draining ? "E_DRAINING" : "E_THROTTLED", "a cause");
      if (ailment > Ailment::throttling) s.has(line, ailment == Ailment::dead ? "connect" : "timed out", "a cause");
    }
    s.equal(s.retries() - retries, http || ailment <= Ailment::throttling ? pauses : 0, "retries, one for each pause,");
    if (ailment == Ailment::cut_off && !http) {
      for (int i = 0; i < 100; ++i) publish();
      s.equal(s.avoidances(), 1, "timeouts within 20 s");
    }
    s.cure(s.nodes[0], ailment);
    for (int i = 0; !publish(); ++i) s.expect(i < 100, "a Broker that has recovered gets publishes again");
  }
}

void all_brokers_refuse(ProxyScene& s) {
  s.start(s.draw(1, 3));
  const auto ailment = static_cast<Ailment>(s.draw(0, 2));
  const bool throttles = ailment == Ailment::throttling;
  const Text error = throttles ? "E_THROTTLED" : ailment == Ailment::dead ? "E_NO_BROKER" : "E_DRAINING";
  const Number least = throttles ? 0 : 8'000, most = throttles ? kAtOnce : 8'700;
  Client& client = s.producer(s.coin() ? "{}" : "");
  for (int round = 0; round < 2; ++round) {
    for (auto& node : s.nodes) s.ail(node, ailment);
    const Number before = s.stored(), burst = s.draw(1, 5);
    for (Number i = 0; i < burst; ++i) client.pub("t", "m");
    s.answers(client, error, least, most);
    client.pub("t", "m");
    for (Number i = 0; i < burst; ++i) s.answers(client, error);
    const HttpReply reply = s.replies(s.post(), throttles ? 429 : 503, error, least, most);
    if (ailment == Ailment::dead) {
      s.has(reply.header("retry-after"), "1", "Retry-After");
      s.has(reply.body, "broker-", "a refusal");
      s.replies(s.request("proxy", "GET", "/info"), 503, error);
    }
    s.equal(s.stored(), before, "stored messages");
    for (auto& node : s.nodes) s.cure(node, ailment);
    s.publish(&client);
    s.publish(nullptr);
  }
  s.between(s.metric("proxy", "proxy_backend_duration_seconds_count"), 4, 80 * std::ssize(s.nodes), "connects and requests");
  s.equal(s.rotations(), 0, "moves by age or by the list");
}

void a_publish_waits_for_a_broker(ProxyScene& s) {
  s.start(s.draw(1, 3));
  const Ailment ailment = s.coin() ? Ailment::draining : Ailment::dead;
  const bool unlisted = ailment == Ailment::draining && s.coin();
  Client& client = s.producer("{}");
  for (auto& node : s.nodes) s.ail(node, ailment);
  if (unlisted) s.refresh();
  const Number burst = s.one_of({1, 5, 200});
  for (Number i = 0; i < burst; ++i) client.pub("t", "m");
  Client &patient = s.post(), &impatient = s.post();
  s.pass(s.draw(kAtOnce, unlisted ? 3'000 : 6'000));
  impatient.process().kill();
  s.pass(kAtOnce);
  s.cure(s.nodes.back(), ailment);
  if (unlisted) s.refresh();
  for (Number i = 0; i < burst; ++i) s.answers(client, "OK", 0, i == 0 && !unlisted ? 600 : kAtOnce);
  s.replies(patient, 200, "OK", 0, 600);
  s.pass(600);
  s.between(s.stored(), burst + 1, burst + 2, "stored messages");
}

void a_refusal_closes_some_clients(ProxyScene& s) {
  const bool disconnects = s.coin(), fails_all = !disconnects || s.coin();
  s.add_brokers(s.draw(1, 2));
  for (auto& node : s.nodes) node.process.config.limits.disconnect_on_retriable_publish_error = disconnects;
  s.start();
  Client& client = s.producer(fails_all ? R"({"fails_all_on_error":true})" : "{}");
  s.publish(&client);
  for (auto& node : s.nodes) s.ail(node, Ailment::throttling);
  for (Number burst = s.draw(1, 4); burst > 0; --burst) client.pub("t", "m");
  if (s.coin()) client.send(std::string(2'000, 'x'));
  if (!disconnects) s.answers(client, "E_THROTTLED");
  s.closes(client);
}

void a_tcp_publish_is_in_doubt(ProxyScene& s) {
  s.start(2);
  Client& client = s.producer(R"({"heartbeat_interval":5000})");
  auto& home = s.publish(&client);
  s.pass(s.draw(0, 20'000));
  const Number situation = s.draw(0, 2);
  client.answer_heartbeats(s.coin());
  s.ail(home, Ailment::cut_off);
  s.freeze(home, 70'000);
  s.ambiguous = s.draw(1, 5);
  for (Number i = 0; i < s.ambiguous; ++i) client.pub("t", "m");
  const Number sent = s.now();
  s.pass(s.draw(10, 3'000));
  const Number tail = s.draw(0, 3);
  if (tail == 1) client.send(pub_command("t", s.body(200)).substr(0, 12));
  if (tail == 2) client.send(std::string(2'000, 'x'));
  if (tail == 3) client.send("SUB t c\n");
  s.pass(10);
  if (situation == 0) home.process.kill();
  if (situation == 1) s.refresh();
  const Number left = situation == 0 ? 0 : sent + 10'000 - s.now();
  s.answers(client, situation == 0 ? "E_AMBIGUOUS Broker connection failed" : "E_AMBIGUOUS Broker publish response timed out",
            left, left + kAtOnce);
  for (Number i = 1; i < s.ambiguous; ++i) s.answers(client, "E_AMBIGUOUS");
  s.closes(client);
  s.equal(s.stored(s.other(home)), 0, "copies on the other Broker");
  s.equal(s.avoidances(), 1, "avoided Brokers");
  home.process.kill();
}

void an_idle_broker_goes(ProxyScene& s) {
  s.start(2);
  Client& client = s.producer();
  auto& home = s.publish(&client);
  const bool stops = s.coin();
  stops ? home.process.request_stop() : home.process.kill();
  s.await([&] { return !home.process.running(); }, 1'000, "the proxy does not hold up a Broker's stop");
  s.pass(10);
  s.equal(s.avoidances(), stops ? 1 : 0, "avoided Brokers");
  s.publish(&client);
  s.equal(s.retries() + s.rotations(), 0, "retries and moves");
}

void a_topic_is_full(ProxyScene& s) {
  s.add_brokers(2);
  for (auto& node : s.nodes) {
    node.process.config.queue.topics_file = "topics.toml";
    node.process.process().disk().put("topics.toml",
                                      "[[topics]]\nname = 't'\nchannels = [{name = 'c'}]\nmax_backlog_bytes = 20000\n");
  }
  s.start();
  Client* client = s.coin() ? &s.producer() : nullptr;
  auto& first = s.publish(client);
  s.must(first.name, "POST", "/pub?topic=t", s.body(20'000));
  for (int i = 0; i < 30; ++i) s.publish(client);
  s.equal(s.retries(), 1, "retries within a second");
  s.must(s.other(first).name, "POST", "/pub?topic=t", s.body(20'000));
  const Number attempts = s.metric("proxy", "proxy_backend_duration_seconds_count");
  const auto refusals = [&](int count) {
    const Number began = s.now();
    for (; count > 0; --count) {
      if (client != nullptr) client->pub("t", "m");
      client != nullptr ? s.answers(*client, "topic is full") : void(s.replies(s.post(), 429, "topic is full"));
    }
    return s.now() - began;
  };
  s.between(refusals(20), 0, kAtOnce, "a time for the first refusals");
  s.equal(s.metric("proxy", "proxy_backend_duration_seconds_count") - attempts, client != nullptr ? 0 : 20,
          "connects and requests");
  s.pass(1'100);
  s.between(refusals(20), client != nullptr ? 150 : 0, 400, "a time for the refusals of a flood");
  s.publish(client, kAtOnce, "another");
  s.between(refusals(20), 0, kAtOnce, "a time for refusals after a success");
  s.must(s.nodes[s.coin() ? 1 : 0].name, "POST", "/channel/empty?topic=t&channel=c");
  s.pass(1'100);
  s.publish(client);
  s.equal(s.avoidances(), 0, "avoided Brokers");
}

void the_only_broker_ends(ProxyScene& s) {
  s.start(1);
  Client& client = s.producer();
  auto& home = s.publish(&client);
  if (s.coin()) {
    s.world.partition(home.name, "proxy");
    home.process.request_stop();
    s.pass(10);
    client.pub("t", "m");
    s.pass(10);
    s.world.heal();
    return s.answers(client, "E_DRAINING", 7'900, 8'700);
  }
  home.process.process().disk().faults.sync_fail = 1'024;
  if (s.coin()) {
    s.replies(s.post(), 503, "E_STORAGE");
  } else {
    client.pub("t", "m");
    s.answers(client, "E_PUB_FAILED");
    s.closes(client);
  }
  s.equal(s.retries(), 0, "retries of what may be stored");
  home.process.kill();
}

}  // namespace rq::sim::drills
