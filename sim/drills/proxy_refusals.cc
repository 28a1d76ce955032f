// The limits, budgets and backoffs of the proxy, each as a Refusal.
#include "sim/drills/refusals.h"
#include "sim/drills/secured_scene.h"

namespace rq::sim::drills {
namespace {

constexpr Number kBackoffMax = 8'000, kPauseMax = 300'000;

}  // namespace

void the_proxy_serves_once_a_broker_does(ProxyScene& s) {
  s.start(s.draw(1, 2));
  Client& producer = s.producer("{}");
  auto ailment = Ailment::dead;
  const auto cause = [&](bool present) {
    if (present) ailment = static_cast<Ailment>(s.draw(0, 2));
    for (auto& node : s.nodes) present ? s.ail(node, ailment) : s.cure(node, ailment);
  };
  const auto serves = [&] { return s.coin() ? is_accepted(producer) : status_of(s, "proxy", "POST", "/pub?topic=t") == 200; };
  check_that_it_ends(s, {.cause = cause, .serves = serves, .longest = 70'000});
}

// Here service means that the Broker gets its share of the publishes.
void an_avoided_broker_gets_traffic_again(ProxyScene& s) {
  s.start(2);
  const auto ailment = static_cast<Ailment>(s.draw(0, 2));
  const bool http = s.coin();
  const auto serves = [&] {
    bool used = false;
    for (int i = 0; i < (http ? 30 : 4) && !used; ++i) used = &s.publish(http ? nullptr : &s.producer()) == &s.nodes[0];
    s.close_clients();
    s.pass(5);
    return used;
  };
  const auto cause = [&](bool present) { present ? s.ail(s.nodes[0], ailment) : s.cure(s.nodes[0], ailment); };
  check_that_it_ends(s, {.cause = cause, .serves = serves, .bound = kBackoffMax + kAtOnce, .longest = 70'000});
}

void a_slow_broker_gets_traffic_again(ProxyScene& s) {
  s.start(2);
  DiskFaults& disk = s.nodes[0].process.process().disk().faults;
  const auto share_within = [&](Number ms) {
    const Number before = s.stored(s.nodes[0]);
    for (const Number end = s.now() + ms; s.now() < end; s.pass(250)) {
      s.publish(nullptr, 5'000);
      s.close_clients();
    }
    return s.stored(s.nodes[0]) - before;
  };
  share_within(5'000);
  for (int round = 0; round < 2; ++round) {
    disk.latency_ns_min = disk.latency_ns_max = 200 * kMillisecond;
    share_within(25'000);
    s.at_most(share_within(5'000), 1, "publishes for a slow Broker");
    disk = {};
    s.pass(round == 0 ? 30'000 : kPauseMax);
    s.between(share_within(15'000), 5, 60, "publishes for a Broker that is fast again");
  }
}

void the_limit_of_the_proxy_ends_with_its_connections(ProxyScene& s) {
  const Number most = s.draw(1, 3);
  s.options.tcp.connections_max = static_cast<std::uint64_t>(most);
  s.start(1);
  const auto cause = [&](bool present) {
    s.close_clients();
    for (Number i = 0; present && i < most; ++i) s.producer("{}");
  };
  const auto& proxy = static_cast<proxy::Proxy&>(s.proxy.program());
  const auto serves = admission_at(s, "proxy", [&] { return proxy.tcp().access_state().refused_in_a_row; });
  check_that_it_ends(s, {.cause = cause, .serves = serves, .longest = 70'000});
}

void tls_clients_are_served_once_the_brokers_are_trusted(SecuredScene& s) {
  using enum SecuredScene::Transport;
  s.start(s.draw(1, 2), {});
  const auto cause = [&](bool present) {
    for (auto& node : s.nodes) s.restart(node, {present ? untrusted_tls : tls});
  };
  const auto serves = [&] {
    Client& producer = s.identify();
    const bool accepted = s.log_in(producer) && is_accepted(producer, "t", s.marked());
    producer.close();
    return accepted;
  };
  check_that_it_ends(s, {.cause = cause, .serves = serves, .bound = kBackoffMax, .longest = 70'000});
}

}  // namespace rq::sim::drills
