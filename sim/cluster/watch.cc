#include "sim/cluster/watch.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::sim::cluster {

void Watch::begin() {
  look();
  stage_.world.at(500 * kMillisecond, [this] { begin(); });
}

Instant Watch::settled() const { return stage_.world.now() + -(kBoundNs + (stage_.plan.kube > 0 ? kSlicesNs : 0)); }

void Watch::look() {
  note_served_topics();
  for (std::size_t i = 0; i < members_.discoveries().size(); ++i) {
    const Members::Program& program = members_.discoveries()[i];
    const discovery::Discovery* discovery = members_.discovery(i);
    if (discovery != nullptr && undisturbed(program.since)) look_at(*discovery, i);
  }
  for (std::size_t i = 0; i < members_.proxies().size(); ++i) {
    const proxy::Proxy* proxy = members_.proxy(i);
    if (proxy != nullptr) {
      look_at(*proxy, i);
    } else {
      rotations_[i] = 0;
    }
  }
}

void Watch::look_at(const discovery::Discovery& discovery, std::size_t number) {
  const Members::Program& program = members_.discoveries()[number];
  const auto& brokers = members_.brokers();
  const bool somebody =
      members_.lists_others() || std::any_of(brokers.begin(), brokers.end(), [&](const Members::Broker& broker) {
        return broker.process->running() || stage_.world.now() - broker.since <= kSilenceNs;
      });
  // A Service whose Pods are all deleted has no endpoints, and then nobody is the right answer.
  const bool listed =
      stage_.plan.kube == 0 || std::any_of(brokers.begin(), brokers.end(), [](const auto& one) { return !one.leaving; });
  if (!somebody && listed && discovery.ready())
    stage_.fail("W3: " + program.name + " answers although no Broker has been there for a long time");
  for (std::int64_t t = 0; t < stage_.plan.topics; ++t) {
    const std::string topic = topic_name(static_cast<std::uint64_t>(t));
    std::string owners;
    discovery.catalog().put_owners(owners, topic);
    const auto names = [&](const BrokerProcess& process) {
      return owners.find("\"" + process.config.node.broadcast_address + "\"") != std::string::npos;
    };
    for (const Members::Broker& broker : members_.brokers()) {
      if (!undisturbed(broker.since) ||
          !stage_.availability.lists(number, broker.process->config.node.id - 1, settled(), stage_.world.now()))
        continue;
      const bool named = names(*broker.process);
      const bool running = broker.process->running();
      if (named && !running)
        stage_.fail(fmt::format("W2: {} names {} for {}, which is long gone", program.name, broker.name, topic));
      if (!named && has_served(broker, topic))
        stage_.fail(fmt::format("W1: {} does not name {} for {}", program.name, broker.name, topic));
      const bool stale = stage_.plan.moves == 2 && std::any_of(broker.former.begin(), broker.former.end(),
                                                               [&](const auto& process) { return names(*process); });
      if (stale)
        stage_.fail(fmt::format("W2: {} names an address for {} that {} left long ago", program.name, topic, broker.name));
    }
  }
}

void Watch::note_served_topics() {
  for (const Members::Broker& broker : members_.brokers()) {
    for (std::int64_t t = 0; t < stage_.plan.topics; ++t) {
      const std::string topic = topic_name(static_cast<std::uint64_t>(t));
      if (broker.steady() && broker.process->broker().engine().has_topic(topic)) {
        topics_.try_emplace({broker.name, topic}, stage_.world.now());
      } else {
        topics_.erase({broker.name, topic});
      }
    }
  }
}

bool Watch::has_served(const Members::Broker& broker, const std::string& topic) const {
  const auto since = topics_.find({broker.name, topic});
  return since != topics_.end() && undisturbed(since->second);
}

bool Watch::is_told_everything(std::size_t proxy) const {
  const Availability& record = stage_.availability;
  for (std::size_t i = 0; i < members_.discoveries().size(); ++i) {
    if (record.faults.troubled(Excuses::way(proxy_name(proxy), discovery_name(i)), settled(), stage_.world.now())) return false;
    for (std::size_t broker = 0; broker < members_.brokers().size(); ++broker) {
      if (!record.lists(i, broker, settled(), stage_.world.now())) return false;
    }
  }
  return true;
}

void Watch::look_at(const proxy::Proxy& proxy, std::size_t number) {
  const std::uint64_t ended = proxy.tcp().counters().rotations;
  const bool more = ended > rotations_[number];
  rotations_[number] = ended;
  const auto& brokers = members_.brokers();
  const bool reason = std::any_of(brokers.begin(), brokers.end(),
                                  [&](const auto& broker) { return broker.leaving || !undisturbed(broker.since); });
  if (!is_told_everything(number)) return;
  // A fault is followed by a pause, and by the publish that tests the Broker.
  const Instant now = stage_.world.now();
  const auto has_had_a_fault = [&](Instant since) {
    return stage_.availability.any_fault_behind(number, since, now) || stage_.availability.faults.troubled("volumes", since, now);
  };
  if (more && stage_.plan.age_s == 0 && !reason && !has_had_a_fault(settled() + -45 * kSecond))
    stage_.fail("W4: " + members_.proxies()[number].name + " moved a connection without a reason");
  if (has_had_a_fault(settled()) || stage_.availability.faults.troubled("auth", settled(), now)) return;
  if (std::ranges::none_of(brokers, [&](const auto& broker) { return broker.steady() && undisturbed(broker.since); })) return;
  for (const Members::Broker& broker : brokers) {
    const std::uint64_t node_id = broker.process->config.node.id;
    if (broker.leaving && broker.process->running() && undisturbed(std::max(broker.since, members_.proxies()[number].since)) &&
        proxy.balancer().connections_to(node_id) > 0)
      stage_.fail(
          fmt::format("W5: {} still has a connection to {}, which left long ago", members_.proxies()[number].name, broker.name));
  }
}

}  // namespace rq::sim::cluster
