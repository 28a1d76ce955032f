// Producers whose TLS the proxy ends: how they connect, and what becomes of them and their secret when the Brokers change.
#include <fmt/format.h>

#include <algorithm>

#include "sim/drills/secured_scene.h"

namespace rq::sim::drills {
namespace {

using Transport = SecuredScene::Transport;

// Like go-nsq, it connects when it has something to publish, and never repeats a publish.
struct LazyProducer {
  bool publish(SecuredScene& s) {
    if (client == nullptr || client->closed()) {
      client = &s.identify();
      if (!s.log_in(*client)) client = nullptr;
    }
    if (client == nullptr) return false;
    client->pub("t", s.marked());
    const std::string answer = client->answer(30'000).payload;
    if (answer.starts_with("E_AMBIGUOUS")) ++s.ambiguous;
    s.pass(5);
    return answer == "OK";
  }
  Client* client = nullptr;
};

std::string draw_wishes(SecuredScene& s) {
  const Number heartbeat = s.one_of({-1, 0, 1'000, 60'000});
  const Number timeout = s.one_of({0, 5'000});
  const Number size = s.one_of({-1, 0, 4'096});
  const Number flush = s.one_of({-1, 0, 100});
  return fmt::format(R"({{"feature_negotiation":true,"tls_v1":true,"heartbeat_interval":{},"msg_timeout":{},)"
                     R"("output_buffer_size":{},"output_buffer_timeout":{},"sample_rate":{}}})",
                     heartbeat, timeout, size, flush, s.draw(0, 99));
}

}  // namespace

// Only the first clients of a proxy wait for a Broker, and all for the same dial. Later ones do not, even if every Broker is
// silent.
void no_tls_handshake_waits_for_a_dial(SecuredScene& s) {
  const bool users = s.coin();
  s.start(s.draw(1, 3), {Transport::tls, users});
  const auto freeze_all = [&] {
    for (ProxyScene::Node& node : s.nodes) s.freeze(node, 1'500);
  };
  const auto storm = [&] {
    std::vector<Client*> clients(static_cast<std::size_t>(s.draw(2, 45)));
    for (Client*& client : clients) client = &s.identify();
    return clients;
  };
  freeze_all();
  std::vector<Client*> clients = storm();
  for (Client* client : clients) s.answers(*client, R"("tls_v1":true)", 0, 1'500 + kAtOnce);
  s.equal(s.dials(), 1, "dials for the first clients");

  freeze_all();
  for (Client* client : storm()) {
    s.answers(*client, fmt::format(R"("auth_required":{})", users));
    clients.push_back(client);
  }
  s.equal(s.dials(), 1, "dials before a client's handshake");
  for (Client* client : clients) {
    client->start_tls();
    s.answers(*client, "OK");
    client->send((users ? SecuredScene::auth_command() : "") + pub_command("t", s.marked()));
  }
  for (Client* client : clients) {
    if (users) s.answers(*client, "shop", 0, 3'000);
    s.answers(*client, "OK", 0, 3'000);
  }
  s.equal(s.dials(), std::ssize(clients), "dials in all");
  s.equal(s.avoidances(), 0, "avoided Brokers");
}

void the_reply_with_tls_is_that_of_a_broker(SecuredScene& s) {
  s.add_brokers(1);
  broker::Config& config = s.nodes[0].process.config;
  config.limits.max_rdy_count = static_cast<std::uint64_t>(s.draw(100, 2'500));
  config.limits.output_buffer_size = static_cast<std::uint64_t>(s.draw(64, 65'536));
  config.limits.output_buffer_timeout_ms = static_cast<std::uint64_t>(s.draw(25, 1'000));
  config.limits.max_heartbeat_interval_ms = 120'000;
  config.limits.max_output_buffer_timeout_ms = 2'000;
  config.queue.message_timeout_ms = static_cast<std::uint64_t>(s.draw(1'000, 90'000));
  config.queue.max_message_timeout_ms = static_cast<std::uint64_t>(s.draw(90'000, 2'000'000));
  s.start(0, {Transport::tls, s.coin()});
  const auto compare = [&](Text wishes) {
    Client& direct = s.connect("broker-0");
    direct.identify(wishes);
    const std::string wanted = direct.answer().payload;
    s.answers(s.identify(wishes), wanted);
  };
  compare(SecuredScene::kWantsTls);
  for (int i = 0; i < 6; ++i) compare(draw_wishes(s));
  s.equal(s.dials(), 1, "dials");

  // A reply does not show all limits. Beyond the usual ones a Broker is asked, and within them its refusal ends the connection.
  for (int i = 0; i < 2; ++i) compare(R"({"feature_negotiation":true,"tls_v1":true,"heartbeat_interval":120000})");
  s.equal(s.dials(), 2, "dials");
  compare(R"({"feature_negotiation":true,"tls_v1":true,"heartbeat_interval":120001})");
  Client& late = s.identify(R"({"feature_negotiation":true,"tls_v1":true,"output_buffer_timeout":2001})");
  s.answers(late, R"("tls_v1":true)");
  late.start_tls();
  s.answers(late, "OK");
  s.closes(late);
}

void tls_clients_wait_while_no_broker_serves(SecuredScene& s) {
  s.start(1, {Transport::tls, false});
  const bool agreed = s.coin(), returns = s.coin();
  if (agreed) s.expect(LazyProducer().publish(s), "a publish");
  s.ail(s.nodes[0], Ailment::dead);
  Client* clients[] = {&s.identify(), &s.identify(), &s.identify()};
  for (Client* client : clients) {
    if (!agreed) break;
    s.expect(s.log_in(*client, kAtOnce), "a handshake without a Broker");
    client->pub("t", s.marked());
  }
  s.pass(7'000);
  if (returns) s.cure(s.nodes[0], Ailment::dead);
  for (Client* client : clients) {
    s.answers(*client, !returns ? "E_NO_BROKER" : agreed ? "OK" : R"("tls_v1":true)", 0, 1'600);
    if (!returns && !agreed) s.closes(*client);
  }
}

// The Brokers change one at a time, while old connections stay and new ones are made.
void secrets_stay_inside_verified_tls(SecuredScene& s) {
  s.options.tcp.age_seconds = static_cast<std::uint64_t>(s.one_of({0, 1, 3}));
  SecuredScene::Security security{Transport::tls, s.coin()};
  s.start(s.draw(1, 3), security);
  std::vector<LazyProducer> producers(static_cast<std::size_t>(s.draw(1, 3)));
  for (LazyProducer& producer : producers) s.expect(producer.publish(s), "a publish");
  for (int round = 0; round < 3; ++round) {
    security.transport = round == 1 ? Transport::tls : static_cast<Transport>(s.one_of({0, 0, 2, 2, 3}));
    if (s.draw(0, 2) == 0) security.users = !security.users;
    for (ProxyScene::Node& node : s.nodes) {
      s.restart(node, security);
      for (LazyProducer& producer : producers) {
        if (s.coin()) producer.publish(s);
        s.check_the_wire();
      }
    }
    s.pass(10'000);
    const bool can_publish = security.transport == Transport::tls || security.transport == Transport::mutual_tls;
    for (LazyProducer& producer : producers) {
      const bool published = producer.publish(s) || producer.publish(s);
      s.check_the_wire();
      s.equal(published ? 1 : 0, can_publish ? 1 : 0, "publishes in two attempts");
    }
    if (security.transport != Transport::clear) continue;
    s.equal(s.stored(), 0, "messages on Brokers without TLS");
    if (security.users) s.equal(s.connections_with_the_secret(), 0, "connections with the secret");
    s.answers(s.identify(), R"("tls_v1":false)");
  }
}

void a_denied_producer_is_named(SecuredScene& s) {
  s.start(s.draw(1, 2), {});
  const auto post = [&](Text token, Text topic) -> Client& {
    const std::string target = fmt::format("/{}?topic={}", s.coin() ? "pub" : "mpub", topic);
    return s.send_http("proxy", http_request("POST", target, "m", {{"Authorization", fmt::format("Bearer {}", token)}}));
  };
  s.replies(post("token", "t"), 200, "OK");
  s.equal(s.lines("proxy access_denied"), 0, "lines about a publish that is allowed");
  const bool stale = s.coin();
  Client& caller = post(stale ? "stale" : "token", "u");
  const std::string peer = caller.local_address();
  s.replies(caller, stale ? 401 : 403, "E_");
  s.equal(s.lines("proxy access_denied"), 1, "lines about a denied publish");
  s.has(s.logged("proxy access_denied")[0], fmt::format(R"(topic="u" status={} peer={})", stale ? 401 : 403, peer), "a line");

  Client& client = s.identify();
  s.expect(s.log_in(client), "a login");
  const std::string line = fmt::format("proxy client_error peer={} code=E_UNAUTHORIZED", client.local_address());
  client.pub("u", "m");
  s.answers(client, "E_UNAUTHORIZED");
  s.equal(s.lines(line), 1, "lines that name the producer");
}

void a_quiet_producer_keeps_its_secret_in_use(SecuredScene& s) {
  s.start(s.draw(1, 3), {});
  Client& client = s.identify();
  s.expect(s.log_in(client), "a login");
  for (ProxyScene::Node& node : s.nodes) s.restart(node, {});
  s.pass(9'000);
  s.equal(s.connections_with_the_secret(), 1, "connections with the secret after a rolling restart");

  for (ProxyScene::Node& node : s.nodes) s.ail(node, Ailment::dead);
  const Number dials = s.dials();
  s.pass(s.draw(1'000, 60'000));
  s.at_most(s.dials() - dials, 12 * std::ssize(s.nodes), "dials to dead Brokers");
  for (ProxyScene::Node& node : s.nodes) s.cure(node, Ailment::dead);
  if (s.coin()) s.publish(&client, 1'000);
  s.pass(9'000);
  s.equal(s.connections_with_the_secret(), 1, "connections with the secret after an outage");
  s.expect(client.frames().empty() && !client.closed(), "the producer notices nothing");
  s.publish(&client);
}

}  // namespace rq::sim::drills
