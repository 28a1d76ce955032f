// One NSQ connection through the proxy: its commands, heartbeats and limits, and tunnels.
#include <fmt/format.h>

#include <algorithm>

#include "sim/drills/proxy_scene.h"

namespace rq::sim::drills {

namespace {

// Another program on the port that a Broker advertises.
class Stranger final : public ScriptedServer {
 public:
  Stranger(Scene& s, std::string greeting, std::string response)
      : ScriptedServer(s.world, s.spare_disk, "stranger", "0.0.0.0:4150"),
        greeting_(std::move(greeting)),
        response_(std::move(response)) {}

 private:
  void on_bytes(Conversation& conversation, Instant) override {
    if (conversation.input.ends_with('}')) conversation.say(greeting_);
    if (conversation.input.ends_with('!')) conversation.say(response_);
  }
  const std::string greeting_, response_;
};

std::string frame_of(std::uint32_t type, Text payload) {
  std::string bytes;
  put32(bytes, static_cast<std::uint32_t>(4 + payload.size()));
  put32(bytes, type);
  return bytes.append(payload);
}

std::string draw_conversation(Scene& s, bool breaks_off) {
  const std::string good[] = {pub_command("t", s.body(200)), mpub_command("t", {"a", "bc"}), dpub_command("t", 10, "m"), "NOP\n"};
  const std::string other[] = {"SUB unused c#ephemeral\n",
                               "WHAT\n",
                               "RDY 1\n",
                               "PUB\n",
                               "PUB a*\n",
                               "DPUB t\n",
                               "DPUB t x\n",
                               "CLS\n",
                               pub_command("t", ""),
                               pub_command("t", s.body(201)),
                               mpub_command("t", {"a", ""}),
                               dpub_command("t", 9'999'999, "m"),
                               identify_command("{"),
                               identify_command(""),
                               identify_command("{}"),
                               std::string(2'000, 'x') + "\n"};
  const std::string greetings[] = {"{}", R"({"feature_negotiation":true})", R"({"heartbeat_interval":5})", R"({"snappy":true})",
                                   "{" + std::string(17'000, ' ') + "}"};
  std::string script = s.coin() ? identify_command(greetings[s.draw(0, 4)]) : "";
  for (Number count = s.draw(0, 3); count > 0; --count) script += good[s.draw(0, 3)];
  if (s.coin()) script += other[s.draw(0, std::ssize(other) - 1)];
  const std::string last = script.empty() ? identify_command("{}") : good[s.draw(0, 3)];
  return script + last.substr(0, breaks_off ? static_cast<std::size_t>(s.draw(0, 28)) : last.size());
}

std::string transcript_of(const Client& client) {
  std::string text = "<";
  for (const Frame& frame : client.frames()) text += frame.payload + "|";
  return text + (client.closed() ? "closes>" : "waits>");
}

}  // namespace

void it_talks_like_a_broker(ProxyScene& s) {
  s.add_brokers(1);
  s.nodes[0].process.config.queue.max_message_bytes = 200;
  s.options.tcp.message_bytes_max = s.coin() ? 200 : 0;
  s.start();
  s.world.net().fragment = s.coin();
  for (int round = 0; round < 25; ++round) {
    std::string script = s.draw(0, 15) == 0 ? "  V1" : "  V2";
    const bool breaks_off = s.coin();
    script += draw_conversation(s, breaks_off);
    const auto talk = [&](const char* address) {
      const Number before = s.stored();
      Client& client = s.dial(address, script);
      if (breaks_off) client.shutdown_write();
      s.pass(500);
      const std::string text = fmt::format("{} and {} stored", transcript_of(client), s.stored() - before);
      client.close();
      return text;
    };
    const std::string direct = talk("broker-0:4150");
    s.has(talk("proxy:4150"), direct, "a conversation");
  }
  s.equal(s.avoidances(), 0, "Brokers that are avoided for a client's mistake");
}

void heartbeats_keep_a_connection(ProxyScene& s) {
  s.start(1);
  const Number wish = s.one_of({-1, 0, 1'000, 4'000}), interval = wish > 0 ? wish : 30'000;
  Client& client = s.producer(wish == 0 && s.coin() ? "" : fmt::format(R"({{"heartbeat_interval":{}}})", wish));
  if (s.coin()) s.publish(&client);
  s.pass(4 * interval + interval / 2);
  s.equal(static_cast<Number>(client.heartbeats()), wish < 0 ? 0 : 4, "heartbeats");
  s.publish(&client);
  s.metrics("proxy", {{"proxy_backend_duration_seconds_count", 1}});
  // Only a connection that has not become a tunnel outlives its Broker.
  s.ail(s.nodes[0], Ailment::dead);
  s.cure(s.nodes[0], Ailment::dead);
  s.publish(&client);
  if (wish < 0) return;
  client.answer_heartbeats(false);
  s.start_watch();
  s.await([&] { return client.closed(); }, 4 * interval, "a silent client is closed");
  s.took(2 * interval, 4 * interval, "the close of a silent client");
  s.pass(3'000 + kAtOnce);
  s.metrics("proxy", {{"proxy_tcp_connections", 0}});
}

void a_body_arrives_slowly(ProxyScene& s) {
  const bool kept = s.coin();
  if (!kept) s.options.tcp.retry_bytes_max = 2'000;
  s.add_brokers(2);
  for (auto& node : s.nodes) node.process.config.limits.tcp_command_timeout_ms = 300'000;
  s.start();
  Client& client = s.producer();
  client.answer_heartbeats(false);
  auto& home = s.publish(&client);
  const std::string body = s.body(s.draw(10'000, 50'000)),
                    command = s.coin() ? pub_command("big", body) : mpub_command("big", {body});
  const Number situation = s.draw(0, 3);
  if (situation == 1) s.ail(home, Ailment::draining);
  for (std::size_t at = 0; at < 4'000; at += 1'000) {
    client.send(command.substr(at, 1'000));
    s.pass(situation == 0 ? 20'000 : 10);
  }
  s.between(s.metric("proxy", "proxy_tcp_retry_buffer_bytes"), kept ? 4'000 : 0, kept ? 8'000 : 0, "kept bytes");
  s.metrics("proxy", {{"proxy_tcp_unbuffered_publishes_total", kept ? 0 : 1}});
  if (situation == 2) s.ail(home, Ailment::dead);
  if (situation == 3) return client.process().kill();
  client.send(command.substr(4'000));
  const bool stored = kept || situation == 0;
  s.answers(client, stored ? "OK" : situation == 1 ? "E_DRAINING" : "E_NO_BROKER");
  s.publish(&client);
  if (!stored) return;
  Client& consumer = s.connect((situation == 0 ? home : s.other(home)).name);
  consumer.send("SUB big c\nRDY 1\n");
  s.expect(consumer.message().value_or(Message{}).body == body, "the body arrives unchanged");
}

void a_slow_broker_slows_its_producer(ProxyScene& s) {
  s.options.tcp.command_ns = 2 * kSecond;
  s.start(2);
  Client& client = s.producer(R"({"heartbeat_interval":-1})");
  auto& home = s.publish(&client);
  const Number count = s.one_of({1, 1'000}), bytes = count == 1 ? 1'500'000 : 10;
  const bool for_good = count == 1 && s.coin();
  s.freeze(home, for_good ? 11'000 : 6'000);
  for (Number i = 0; i < count; ++i) client.pub("t", s.body(bytes));
  s.pass(5'000);
  s.between(s.metric("proxy", "proxy_tcp_retry_buffer_bytes"), 1, count == 1 ? 1'000'000 : 30'000,
            "bytes that the proxy has taken");
  s.answers(client, "OK", for_good ? 4'900 : 900, for_good ? 5'500 : 1'500);
  for (Number i = 1; i < count; ++i) s.answers(client, "OK");
  s.pass(2'000);
  s.equal(s.stored(), count + 1, "stored messages");
}

void tcp_limits_hold(ProxyScene& s) {
  const Number bytes = s.draw(10, 500), timeout = s.draw(500, 3'000);
  s.options.tcp.message_bytes_max = static_cast<std::uint64_t>(bytes);
  s.options.tcp.command_ns = timeout * kMillisecond;
  s.options.tcp.connections_max = 2;
  s.start(1);
  Client &large = s.producer(), &slow = s.producer();
  for (int i = 0; i < 2; ++i) s.closes(s.producer());
  s.equal(s.lines("proxy connection_limit"), 1, "lines about the limit");
  const bool batch = s.coin();
  for (const Number size : {bytes, bytes + 1}) batch ? large.mpub("t", {"a", s.body(size)}) : large.pub("t", s.body(size));
  s.answers(large, "OK");
  s.answers(large, "message too big");
  s.closes(large);
  s.expect(std::ranges::any_of(s.logged("proxy "), [](Text line) { return line.find("too big") != Text::npos; }),
           "the error is logged");
  // Each command has the whole time, even if it begins in the packet that ends the one before.
  const std::string command = s.coin() ? pub_command("t", "message") : "NOP\n";
  const auto cut = static_cast<std::size_t>(s.draw(1, std::ssize(command) - 1));
  slow.send(command.substr(0, cut));
  for (int i = 0; i < 3; ++i) {
    s.pass(timeout - kAtOnce);
    slow.send(command.substr(cut) + command.substr(0, cut));
    if (command != "NOP\n") s.answers(slow, "OK");
  }
  s.answers(slow, "timed out", timeout - kAtOnce, timeout + kAtOnce);
  s.closes(slow);
  Client& mute = s.dial("proxy:4150", " ");
  s.await([&] { return mute.closed(); }, 10'000 + kAtOnce, "a client without the magic is closed");
}

void identify_needs_no_broker(ProxyScene& s) {
  s.start(1);
  const bool silent = s.coin(), negotiates = s.coin();
  silent ? s.freeze(s.nodes[0], 4'000) : s.ail(s.nodes[0], Ailment::dead);
  Client& client = s.producer();
  client.keep_heartbeats(true);
  client.identify(fmt::format(R"({{"client_id":"patient","heartbeat_interval":1000,"feature_negotiation":{}}})", negotiates));
  s.answers(client, negotiates ? "max_rdy_count" : "OK", 3'000, 4'000);
  client.keep_heartbeats(false);
  s.expect(s.avoidances() > 0, "the Broker is reported");
  s.expect(s.metric("proxy", "proxy_backend_duration_seconds_count") > 0, "failed connects are measured");
  const bool subscribes = s.coin();
  subscribes ? client.sub("t", "c") : client.pub("t", "m");
  if (!silent && subscribes && s.coin()) return s.closes(client, 4'000, 6'000);
  s.cure(s.nodes[0], Ailment::dead);
  s.answers(client, "OK", 0, 1'000);
  s.expect(s.nodes[0].process.broker().has_client("patient"), "the Broker knows the client's name");
}

void a_stranger_is_not_believed(ProxyScene& s) {
  const std::string ok = frame_of(0, "OK");
  const std::string greetings[] = {frame_of(0, R"({"tls_v1":true})"),
                                   frame_of(0, R"({"snappy":true})"),
                                   frame_of(0, R"({"deflate":true})"),
                                   ok + ok,
                                   frame_of(1, "E_DRAINING"),
                                   frame_of(2, "OK"),
                                   frame_of(0, "")};
  const std::string responses[] = {frame_of(0, "NO"), frame_of(2, "OK"), frame_of(1, ""), "HTTP/1.1 400"};
  const bool greets = s.coin();
  const std::string& greeting = greets ? ok : greetings[s.draw(0, 6)];
  Stranger stranger(s, greeting, responses[s.draw(0, 3)]);
  s.world.name("stranger", {"stranger"});
  stranger.start();
  s.add_brokers(greets ? 1 : 2);
  s.nodes[0].process.config.node.broadcast_address = "stranger";
  s.start();
  for (int i = 0; i < 2; ++i) {
    Client& client = s.producer(s.coin() ? "{}" : "");
    client.pub("t", "!");
    s.answers(client, greets ? "E_AMBIGUOUS Broker returned an invalid" : "OK");
  }
  s.ambiguous = greets ? 2 : 0;
  s.equal(s.avoidances(), 1, "avoided Brokers");
  stranger.stop();
}

void a_client_does_not_read(ProxyScene& s) {
  s.world.net().buffer_bytes = 1'024;
  s.start(1);
  Client& client = s.producer(R"({"heartbeat_interval":-1})");
  s.pass(s.draw(0, 70'000));
  client.stop_reading(true);
  for (int i = 0; i < 400; ++i) client.pub("t", "m");
  const bool resumes = s.coin();
  if (resumes) client.shutdown_write();
  s.pass(59'000);
  s.metrics("proxy", {{"proxy_tcp_connections", 1}});
  client.stop_reading(!resumes);
  s.pass(2'000);
  if (resumes) s.equal(std::ssize(client.frames()), 400, "responses before the close");
  s.metrics("proxy", {{"proxy_tcp_connections", 0}});
}

void a_tunnel_finds_a_broker(ProxyScene& s) {
  s.options.tcp.opaque = true;
  s.start(s.draw(2, 3));
  for (std::size_t i = 1; i < s.nodes.size(); ++i) s.ail(s.nodes[i], Ailment::dead);
  Client &first = s.producer(), &second = s.producer();
  s.publish(&first);
  s.publish(&second);
  s.equal(s.avoidances(), std::ssize(s.nodes) - 1, "avoided Brokers");
  second.pub("t", s.body(s.draw(1, 300'000)));
  second.shutdown_write();
  s.answers(second, "OK");
  s.closes(second);
  Client& third = s.producer("{}");
  third.process().kill();
  s.pass(kAtOnce);
  s.equal(s.connections(s.nodes[0]), 1, "connections at the Broker");
  s.ail(s.nodes[0], Ailment::dead);
  s.closes(first);
  s.closes(s.producer());
  s.equal(s.rotations(), 0, "tunnels that are closed by age");
}

void a_tunnel_closes_when_it_is_quiet(ProxyScene& s) {
  const bool by_age = s.coin(), busy = s.coin(), snappy = s.coin();
  s.options.tcp.age_seconds = by_age ? 10 : 0;
  s.start(2);
  Client& client = s.producer(fmt::format(R"({{"feature_negotiation":true,"{}":true}})", snappy ? "snappy" : "deflate"));
  client.compress(snappy ? Client::Compression::snappy : Client::Compression::deflate);
  s.answers(client, "OK");
  auto& home = s.publish(&client);
  if (!by_age) {
    s.ail(s.other(home), Ailment::draining);
    s.refresh();
    s.cure(s.other(home), Ailment::draining);
    s.refresh();
    s.ail(home, Ailment::draining);
    s.refresh();
  }
  s.start_watch();
  for (int i = 0; i < 150 && !client.wait_closed(300); ++i)
    if (busy) client.nop();
  const Number due = by_age ? (busy ? 40'000 : 11'000) : (busy ? 2'000 : 1'000), spread = kAtOnce + (by_age ? 1'000 : 0);
  s.took(due - spread, due + spread, "the tunnel's close");
  s.equal(s.rotations(), 1, "closed tunnels");
}

}  // namespace rq::sim::drills
