#include "core/diagnosis/diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/words.h"
#include "core/nsq/names.h"

namespace rq::diagnosis {
namespace {

std::string policy_text(const wire::TopicCounts& share) {
  return share.policy.ttl_discard ? fmt::format("a TTL of {} s", share.policy.ttl_seconds) : "no TTL";
}

}  // namespace

std::vector<Finding> diagnose(std::span<const BrokerReport> brokers, std::span<const wire::MergedTopic> topics,
                              const Options& options) {
  return Diagnoser(brokers, topics, options).run();
}

Diagnoser::Diagnoser(std::span<const BrokerReport> brokers, std::span<const Topic> topics, const Options& options)
    : brokers_(brokers), topics_(topics), options_(options) {
  for (const BrokerReport& broker : brokers) {
    if (broker.health == nullptr) continue;
    counted_at_ms_[broker.name] = broker.counted_at_ms;
    if (!broker.health->dead_letter_suffix.empty()) dead_letter_suffix_ = broker.health->dead_letter_suffix;
  }
}

std::vector<Finding> Diagnoser::run() {
  std::vector<Finding> out;
  for (const BrokerReport& broker : brokers_)
    for (std::optional<Finding> finding : {judge_broker(broker), judge_level(broker), judge_topics_file(broker)})
      if (finding) out.push_back(std::move(*finding));
  for (const Topic& topic : topics_) {
    judge_limit(topic);
    judge_history(topic);
    if (topic.owners.empty() || topic.name.ends_with(dead_letter_suffix_)) continue;
    judge_topic(topic);
    for (const Channel& channel : topic.channels) {
      if (channel.owners.empty()) continue;
      judge_channel_owners(topic, channel);
      judge_delivery(topic, channel);
    }
  }
  for (const DeadLetters& letters : find_dead_letters(topics_, dead_letter_suffix_)) judge_dead_letters(letters);
  for (auto& [code, findings] : by_code_) {
    std::ranges::stable_sort(findings, std::greater(), &Finding::count);
    findings.resize(std::min(findings.size(), kFindingsPerCodeMax));
    std::ranges::move(findings, std::back_inserter(out));
  }
  return out;
}

std::optional<Finding> Diagnoser::judge_broker(const BrokerReport& broker) const {
  const auto finding = [&](std::string_view severity, std::string_view code, std::string_view detail, const std::string& fix) {
    return Finding{severity, code, std::string(broker.name), std::string(detail), {}, {}, command(fix)};
  };
  const std::string show_pods = options_.kubernetes ? "brokers" : "";
  if (broker.health == nullptr) return finding("critical", "broker_unreachable", broker.error, show_pods);
  const wire::Health& health = *broker.health;
  if (health.disk_pressure) return judge_disk(broker);
  if (!health.storage_healthy)
    return finding("critical", "storage_unhealthy", "its storage has failed; its log says how", show_pods);
  const std::string undrain = fmt::format("{} {} disable", options_.kubernetes ? "maintenance" : "drain", broker.name);
  if (health.frozen)
    return finding("critical", "broker_frozen", "it is frozen: it accepts no publishes and delivers no messages",
                   options_.kubernetes ? "rollout status" : undrain);
  if (health.draining)
    return finding("warning", "broker_draining", "it is draining: it delivers its backlog but accepts no publishes", undrain);
  if (!health.fences_ready)
    return finding("critical", "broker_fences_stale",
                   "it refuses all clients until a Console with management sends it the list of deleted names; start that "
                   "Console, or turn off security.console_management_enabled",
                   "");
  if (!health.process_ready || !health.publish_ready || !health.consume_ready)
    return finding("critical", "broker_not_ready", "it is not ready to serve clients; its /v1/health says why", show_pods);
  if (health.bootstrap_extension_ended)
    return finding(
        "warning", "bootstrap_extension_ended",
        "it has had no complete answer from discovery for too long, so a Channel that exists only on other Brokers may "
        "miss messages",
        show_pods);
  return judge_disk(broker);
}

std::optional<Finding> Diagnoser::judge_level(const BrokerReport& broker) const {
  if (broker.health == nullptr || (!broker.health->needs_journal && !broker.health->needs_compaction)) return std::nullopt;
  const std::string_view cause =
      broker.health->needs_compaction
          ? "delayed messages keep finished ones on more than a tenth of its disk, which compaction would free"
          : "its commits take more than 15 ms on average, and one journal would need far fewer disk writes";
  return Finding{"warning", "feature_level_low", std::string(broker.name),
                 fmt::format("{}; set {} to 3, which cannot be undone", cause,
                             options_.kubernetes ? "queue.storageFeatureLevel" : "storage.feature_level")};
}

void Diagnoser::judge_dead_letters(const DeadLetters& letters) {
  const std::string count = count_of(letters.count, "dead letter");
  const bool via = !letters.via.empty();
  if (letters.topic.empty())
    return report("dead_letters", letters.stored_in, {}, letters.count,
                  fmt::format("it holds {} of a Channel that no longer exists", count),
                  {fmt::format("peek {}{}{}", letters.stored_in, via ? " " : "", letters.via),
                   fmt::format("topic delete {}", letters.stored_in)});
  report("dead_letters", letters.topic, letters.channel, letters.count,
         fmt::format("it has {} in {}; see why, and fix the consumer before a `dead-letters redrive`", count, letters.stored_in),
         {fmt::format("dead-letters list {} {}{}{}", letters.topic, letters.channel, via ? " --via " : "", letters.via)});
}

void Diagnoser::judge_topic(const Topic& topic) {
  if (topic.policies_differ) judge_policies(topic);
  const auto paused = static_cast<std::size_t>(std::ranges::count_if(topic.shares, &wire::TopicCounts::paused));
  const auto runs = [](const wire::TopicCounts* share) { return !share->paused && !share->pause_pending; };
  if (paused > 0 && std::ranges::any_of(topic.shares, runs))
    report("owners_differ", topic.name, {}, topic.waiting, partly_paused_text(paused, topic.shares.size()),
           {fmt::format("topic pause {}", topic.name)});
  // A TTL Topic may have live feeds instead of Channels, and an ephemeral Topic is bounded.
  if (topic.policy.ttl_discard || nsq::ephemeral_name(topic.name) || !topic.missing.owners.empty()) return;
  if (topic.unrouted == 0 || !std::ranges::all_of(topic.channels, &Channel::ephemeral)) return;
  std::uint64_t age = 0;
  for (std::size_t i = 0; i < topic.owners.size(); ++i)
    age = std::max(age, age_seconds(topic.owners[i], topic.shares[i]->oldest_unrouted_ms));
  if (age < options_.grace_seconds) return;
  const std::string_view cure =
      topic.channels.empty()
          ? "subscribe to it, or correct the producer if the name is a mistake"
          : "its ephemeral Channels free only what they finish, and only with queue.ephemeral_channels_consume; "
            "set that key, or give the Topic a TTL";
  report("no_channel", topic.name, {}, topic.unrouted,
         fmt::format("it has no durable Channel, and has kept {} for up to {}; {}", count_of(topic.unrouted, "message"),
                     age_text(age), cure),
         {fmt::format("peek {}", topic.name),
          fmt::format("topic {} {}", topic.declared && topic.declared->exact() ? "empty" : "delete", topic.name), age});
}

void Diagnoser::judge_policies(const Topic& topic) {
  std::size_t one = 0;
  while (topic.shares[one]->policy_pending) ++one;
  const wire::TopicCounts& first = *topic.shares[one];
  std::size_t other = one + 1;
  while (topic.shares[other]->policy_pending || topic.shares[other]->policy == first.policy) ++other;
  std::uint64_t longest = 0;  // The longest TTL discards the least.
  for (const wire::TopicCounts* share : topic.shares) longest = std::max(longest, share->policy.ttl_seconds);
  report("owners_differ", topic.name, {}, topic.stored,
         fmt::format("it has {} on {} but {} on {}; remove the TTL with `topic configure --reliable`, or set it everywhere",
                     policy_text(first), topic.owners[one], policy_text(*topic.shares[other]), topic.owners[other]),
         {fmt::format("topics {}", topic.name), fmt::format("topic configure {} --ttl {}s", topic.name, longest)});
}

void Diagnoser::report(std::string_view code, std::string_view topic, std::string_view channel, std::uint64_t count,
                       std::string detail, const Advice& advice) {
  // People paste the command into a shell, so it never contains a name that a Broker could not have accepted.
  const bool safe = nsq::valid_name(topic) && (channel.empty() || nsq::valid_name(channel)) && !topic.starts_with('-') &&
                    !channel.starts_with('-');
  by_code_[code].push_back({"warning", code, channel.empty() ? std::string(topic) : fmt::format("{}/{}", topic, channel),
                            std::move(detail), std::string(topic), std::string(channel), safe ? command(advice.fix) : "", count,
                            advice.seconds, safe ? command(advice.last_resort) : ""});
}

std::string Diagnoser::command(const std::string& arguments) const {
  return arguments.empty() ? ""
                           : fmt::format("rustqueuectl {}{}{}", arguments, options_.flags.empty() ? "" : " ", options_.flags);
}

std::uint64_t Diagnoser::age_seconds(std::string_view broker, std::optional<std::uint64_t> since_ms) const {
  const auto now = counted_at_ms_.find(broker);
  if (!since_ms || now == counted_at_ms_.end()) return 0;
  return (now->second - std::min(now->second, *since_ms)) / 1'000;
}

// The suggested command is the pause, because a delivery cannot be taken back.
std::string Diagnoser::partly_paused_text(std::size_t paused, std::size_t owners) {
  return fmt::format("it is paused on {} of {} owners, and the others deliver; pause it everywhere, or unpause it", paused,
                     owners);
}

}  // namespace rq::diagnosis
