// Two things at once: a second client or command meets the first at any of its steps, or a fault meets work in progress.
#include <fmt/format.h>

#include "sim/broker/auth_server.h"
#include "sim/drills/broker_scene.h"
#include "sim/drills/refusals.h"
#include "sim/drills/secured_scene.h"

namespace rq::sim::drills {

// Behind the proxy, clients with the same secret share one request to a slow auth server, and there is room for few requests.
void clients_that_leave_cost_the_others_no_response(ProxyScene& s) {
  static constexpr Number kLate = 1'500, kSecrets = 6;
  WebServer& server = s.auth_server.emplace(s.world, s.spare_disk, "auth", "0.0.0.0:80");
  server.answer = [](const std::string&) { return AuthServer::grant(R"(["publish"])", ".*", R"([".*"])"); };
  server.late_ns = [] { return kLate * kMillisecond; };
  server.start();
  s.add_brokers(1);
  s.nodes[0].process.config.security.auth_http_addresses = {server.process().ip() + ":80"};
  s.nodes[0].process.config.limits.auth_memory_bytes = s.one_of({8, 8, 16}) << 20;
  s.options.tcp.opaque = true;
  s.start();
  const auto log_in = [&](Number secret, Number heartbeat) -> Client& {
    Client& client = s.producer(fmt::format(R"({{"heartbeat_interval":{}}})", heartbeat));
    client.send(auth_with(fmt::format("secret-{}", secret)));
    return client;
  };
  std::vector<Client*> staying;
  for (int i = 0; i < 20; ++i) {
    const bool patient = s.coin();  // The Broker gives up on a client with short heartbeats after 5 s.
    Client& client = log_in(s.draw(1, kSecrets), patient ? 30'000 : 1'000);
    s.pass(s.draw(1, 40));
    if (patient) s.coin() ? client.close() : staying.push_back(&client);
  }
  s.pass(kSecrets * kLate);
  for (Client* client : staying) {
    s.answers(*client, "identity");
    s.publish(client);
  }
}

// A letter is made by hand, by a rejection or by the last attempt, and a cancel arrives at any disk call of that move.
void a_message_is_cancelled_or_a_letter_and_never_both(BrokerScene& s) {
  constexpr Number kCallUs = 500;
  s.config.queue.max_delivery_attempts = 2;
  s.start();
  s.fix_latency(kCallUs);
  Client& consumer = s.consumer(10, R"({"feature_negotiation":true,"reject":true})");
  for (int round = 0; round < 12; ++round) {
    s.publish(s.draw(1, 3));
    const std::vector<Message> messages = s.take(consumer);
    const Number way = s.draw(0, 2);
    for (const Message& each : messages) {
      if (way == 0) s.request("broker", "POST", "/v1/dead-letters/move?topic=t&channel=c&id=" + each.id);
      if (way > 0) consumer.send(fmt::format("{} {} 0\n", way == 1 ? "REJ" : "REQ", each.id));
    }
    s.pass_us(s.draw(0, 20 * kCallUs));
    const std::string& id = messages.at(static_cast<std::size_t>(s.draw(0, std::ssize(messages) - 1))).id;
    const std::string result = s.must("broker", "POST", "/topic/cancel?topic=t&id=" + id);
    s.pass(500);
    const bool is_letter = s.must("broker", "GET", "/v1/find?topic=t&id=" + id).find(R"("dead_letter")") != Text::npos;
    s.has(result, is_letter ? R"("result":"dead_letter")" : R"("result":"cancelled")", "a response");
  }
}

void a_cancel_waits_for_a_redrive_and_cancels_its_copy(BrokerScene& s) {
  constexpr Number kCallUs = 2'000;
  s.config.queue.max_delivery_attempts = 16;
  s.start();
  s.fix_latency(kCallUs);
  Client& consumer = s.consumer(10, R"({"feature_negotiation":true,"reject":true})");
  for (int round = 0; round < 12; ++round) {
    s.publish(1);
    const std::string id = s.take(consumer).at(0).id;
    consumer.send("REJ " + id + " 0\n");
    s.pass(1'500);
    Client& redrive = s.request("broker", "POST", "/v1/dead-letters/redrive?topic=t&channel=c");
    s.pass_us(s.draw(2 * kCallUs, 20 * kCallUs));
    s.has(s.must("broker", "POST", "/topic/cancel?topic=t&id=" + id), R"("result":"cancelled")", "a response");
    s.replies(redrive, 200, R"("moved":1)");
    s.has(s.must("broker", "GET", "/v1/peek?topic=t&channel=c"), R"("messages":[])", "an empty Channel");
    s.take(consumer);  // The copy may have been delivered before the cancel.
  }
}

// The power fails right after the cancel's response. A job that it has called finished must not be a dead letter again then.
void a_cancel_waits_until_a_purge_is_durable(BrokerScene& s) {
  constexpr Number kCallUs = 2'000;
  s.config.queue.max_delivery_attempts = 16;
  s.start();
  s.fix_latency(kCallUs);
  if (s.coin()) {
    s.post("/topic/create?topic=t.c.DLQ");
    s.post("/channel/create?topic=t.c.DLQ&channel=letters");
  }
  for (int round = 0; round < 8; ++round) {
    Client& consumer = s.consumer(10, R"({"feature_negotiation":true,"reject":true})");
    s.publish(s.draw(1, 3));
    const std::vector<Message> messages = s.take(consumer);
    for (const Message& each : messages) consumer.send("REJ " + each.id + " 0\n");
    s.pass(1'500);
    const std::string& id = messages.back().id;
    s.request("broker", "POST",
              s.coin() ? "/v1/dead-letters/purge?topic=t&channel=c" : "/v1/dead-letters/purge-ids?topic=t&channel=c&id=" + id);
    s.pass_us(s.draw(0, 4 * kCallUs));
    const std::string result = s.must("broker", "POST", "/topic/cancel?topic=t&id=" + id);
    s.end(Ending::power_loss);
    s.start();
    const bool is_letter = s.must("broker", "GET", "/v1/find?topic=t&id=" + id).find(R"("dead_letter")") != Text::npos;
    if (is_letter) s.has(result, R"("result":"dead_letter")", "for a job that is still a dead letter a response");
  }
}

// Each Channel's own record of the job is gone after a rewind, so only the Topic's log of cancellations can keep it from running.
void a_cancellation_survives_a_power_loss_at_its_reply(BrokerScene& s) {
  s.config.queue.topics_file = "topics.toml";
  s.disk.put("topics.toml", "[[topics]]\nname = 't'\nkeep_finished_seconds = 600\nchannels = [{ name = 'c' }]");
  s.start();
  for (int round = 0; round < 4; ++round) {
    s.publish(1);
    const std::string peeked = s.must("broker", "GET", "/v1/peek?topic=t&channel=c");
    const std::string id = peeked.substr(peeked.find(R"("id":")") + 6, 16);
    const std::int64_t usual_ns = std::exchange(s.disk.faults.latency_ns_max, 50 * kMillisecond);
    s.has(s.must("broker", "POST", "/topic/cancel?topic=t&id=" + id), R"("result":"cancelled")", "the response");
    s.end(Ending::power_loss);
    s.disk.faults.latency_ns_max = usual_ns;
    s.start();
    const std::string channel = s.coin() ? "c" : fmt::format("new{}", round);
    s.post("/channel/create?topic=t&channel=" + channel);
    s.post("/v1/channels/rewind?topic=t&since_ms=0&channel=" + channel);
    Client& consumer = s.consumer(10, "", channel);
    s.pass(500);
    s.equal(std::ssize(consumer.messages()), 0, "cancelled jobs that run");
    consumer.close();
  }
}

// The manual gives a publish 10 s beside a healthy Broker, and 4 s more for each MiB of the commit.
void a_hang_in_a_large_commit_has_a_deadline(ProxyScene& s) {
  s.start(2);
  Client& client = s.producer("{}");
  DiskFaults& disk = s.publish(&client).process.process().disk().faults;
  const Number kib = s.one_of({1, 300, 1'024, 2'048}), patience = 10'000 + 4'000 * kib / 1'024;
  disk.stall = 1'024;
  disk.stall_ns_max = 70 * kSecond;
  client.pub("t", s.body(kib << 10));
  s.answers(client, "E_AMBIGUOUS", patience - kAtOnce, patience + 5'000);
  ++s.ambiguous;
  disk = {};
  s.publish(&s.producer());
  s.pass(70'000);
}

// Every handshake at the Broker or at the proxy fails for more than a minute. Plain clients come and go all the time.
void plain_clients_hide_no_outage_of_tls(SecuredScene& s) {
  s.start(1, {.users = false});
  const bool at_proxy = s.coin();
  const std::string host = at_proxy ? "proxy" : s.nodes[0].name;
  const auto is_reported = [&] {
    const wire::AccessState state = at_proxy ? static_cast<proxy::Proxy&>(s.proxy.program()).tcp().access_state()
                                             : s.nodes[0].process.broker().access_state();
    return state.refused_in_a_row + state.partly_refused > 0;
  };
  for (const bool broken : {true, false, true, false}) {
    for (const Number end = s.now() + (broken ? 80'000 : 1); s.now() < end; s.pass(s.draw(3'000, 9'000))) {
      Client& secured = s.connect(host, SecuredScene::kWantsTls);
      broken ? secured.send("no handshake, but long enough to be taken for one\n") : secured.start_tls();
      s.expect((secured.answer().payload == "OK" && is_accepted(secured)) != broken, "a publish only after a good handshake");
      s.expect(is_accepted(s.connect(host, "{}")), "a publish without TLS");
      s.close_clients();
    }
    s.expect(is_reported() == broken, "a report of failing handshakes exactly while they last");
  }
}

}  // namespace rq::sim::drills
