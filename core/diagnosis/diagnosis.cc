#include "core/diagnosis/diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/diagnosis/diagnoser.h"
#include "core/nsq/names.h"

namespace rq::diagnosis {
namespace {

// A loss or an outage that is coming, then messages that stand still, then messages that are slow. Other warnings follow.
constexpr std::string_view kWarningsByHarm[] = {"history_shortened",
                                                "bootstrap_extension_ended",
                                                "discovery_unreachable",
                                                "owner_absent",
                                                "proxy_without_discovery",
                                                "proxy_without_dns",
                                                "certificate_lacks_name",
                                                "clients_refused",
                                                "broker_slow",
                                                "broker_avoided",
                                                "topic_full",
                                                "disk_filling",
                                                "topic_filling",
                                                "gaps_filling",
                                                "unique_ids_filling",
                                                "users_file_invalid",
                                                "users_file_differs",
                                                "topics_file_invalid",
                                                "topics_file_doubtful",
                                                "schedule_stalled",
                                                "home_moving",
                                                "away_from_home",
                                                "owners_differ",
                                                "consumers_die",
                                                "consumers_hung",
                                                "consumers_requeue",
                                                "dead_letters_refused",
                                                "channel_blocked",
                                                "owner_unread",
                                                "consumer_via_proxy",
                                                "no_consumer",
                                                "backlog_stalled",
                                                "paused",
                                                "owner_unready",
                                                "messages_time_out",
                                                "consumers_wait_for_fsync",
                                                "backlog_growing",
                                                "backlog_limited"};

std::ptrdiff_t rank_of(const Finding& finding) {
  return finding.severity == kCritical ? -1 : std::ranges::find(kWarningsByHarm, finding.code) - std::begin(kWarningsByHarm);
}

Text policy_text(const wire::TopicCounts& share) {
  return share.policy.ttl_discard ? say("a TTL of {} s", "的 TTL 为 {} 秒", share.policy.ttl_seconds) : say("no TTL", "没有 TTL");
}

}  // namespace

std::vector<Finding> diagnose(std::span<const BrokerReport> brokers, std::span<const wire::MergedTopic> topics,
                              const Options& options, std::span<const ProxyReport> proxies) {
  return Diagnoser(brokers, topics, options).run(proxies);
}

Diagnoser::Diagnoser(std::span<const BrokerReport> brokers, std::span<const Topic> topics, const Options& options)
    : brokers_(brokers), topics_(topics), options_(options) {
  constexpr std::uint64_t kRoomForAnyCheckpointBytes = 96 << 20;
  for (const BrokerReport& broker : brokers) {
    if (broker.health == nullptr) continue;
    counted_at_ms_[broker.name] = broker.counted_at_ms;
    if (broker.health->vitals.stalled_seconds) stalled_.insert(broker.name);
    const wire::Volume& volume = broker.health->volume;
    if (volume.awaited_bytes > 0) out_of_space_.insert(broker.name);
    if (volume.total_bytes > 0 && volume.available_bytes < kRoomForAnyCheckpointBytes) short_for_checkpoints_.insert(broker.name);
    if (broker.health->vitals.stalled_seconds || broker.health->frozen || !broker.health->fences_ready ||
        !broker.health->storage_healthy || volume.awaited_bytes > 0)
      not_serving_.insert(broker.name);
    if (!broker.health->dead_letter_suffix.empty()) dead_letter_suffix_ = broker.health->dead_letter_suffix;
  }
}

std::vector<Finding> Diagnoser::run(std::span<const ProxyReport> proxies) {
  std::vector<Finding> out;
  if (std::optional<Finding> outage = judge_outage()) out.push_back(std::move(*outage));
  if (std::optional<Finding> silence = judge_discovery()) out.push_back(std::move(*silence));
  // Each cause with a cure of its own is a finding of its own. A full disk, for example, cannot be cured by consumers while the
  // Broker is also frozen.
  for (const BrokerReport& broker : brokers_)
    for (std::optional<Finding> finding :
         {judge_return(broker), judge_stall(broker), judge_speed(broker), judge_loop(broker), judge_timestamps(broker),
          judge_fences(broker), judge_broker(broker), judge_disk(broker), judge_extension(broker), judge_evictions(broker),
          judge_declared(broker), judge_unique_ids(broker), judge_level(broker), judge_topics_file(broker),
          judge_admission(broker), judge_users_file(broker)})
      if (finding) out.push_back(std::move(*finding));
  judge_homes(out);
  judge_requests(out);
  judge_names(proxies, out);
  judge_proxies(proxies, out);
  judge_proxy_admission(proxies, out);
  judge_avoided(proxies, out);
  for (const Topic& topic : topics_) {
    judge_limit(topic);
    judge_history(topic);
    if (topic.owners.empty() || topic.name.ends_with(dead_letter_suffix_)) continue;
    judge_topic(topic);
    judge_strays(topic);
    judge_schedule(topic);
    for (const Channel& channel : topic.channels) {
      if (channel.owners.empty()) continue;
      judge_channel_owners(topic, channel);
      judge_absent_owner(topic, channel);
      judge_gaps(topic, channel);
      judge_proxied(topic, channel);
      judge_refused_letters(topic, channel);
      judge_delivery(topic, channel);
    }
  }
  for (const DeadLetters& letters : find_dead_letters(topics_, dead_letter_suffix_)) judge_dead_letters(letters);
  for (auto& [code, findings] : by_code_) {
    std::ranges::stable_sort(findings, std::greater(),
                             [](const Finding& one) { return std::pair(one.severity == kCritical, one.count); });
    findings.resize(std::min(findings.size(), kFindingsPerCodeMax));
    std::ranges::move(findings, std::back_inserter(out));
  }
  for (const Finding& finding : out)
    RQ_CHECK(finding.severity != kCritical || std::ranges::count(kCriticalCodes, finding.code) == 1);
  std::ranges::stable_sort(out, {}, rank_of);
  return out;
}

void Diagnoser::judge_dead_letters(const DeadLetters& letters) {
  const Text count = counted(letters.count, "dead letter", "条死信");
  const bool via = !letters.via.empty();
  if (letters.topic.empty())
    return report("dead_letters", letters.stored_in, {}, letters.count,
                  say("it holds {} of a Channel that no longer exists", "其中有 {}，它们所属的 Channel 已不存在", count),
                  {fmt::format("peek {}{}{}", letters.stored_in, via ? " " : "", letters.via),
                   fmt::format("topic delete {}", letters.stored_in)});
  report("dead_letters", letters.topic, letters.channel, letters.count,
         say("it has {0} in {1}; find the cause in their list or in the consumer's log, and fix it before a redrive",
             "{1} 中有 {0}", count, letters.stored_in),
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
  if (age < options_.grace_seconds || judge_held_topic(topic, age)) return;
  const Text cure =
      topic.channels.empty()
          ? say("subscribe to it, or correct the producer if the name is a mistake", "请订阅它；如果名称有误，请修正生产者")
          : say("its ephemeral Channels free only what they finish, and only with queue.ephemeral_channels_consume; "
                "set that key, or give the Topic a TTL",
                "临时 Channel 只在设置了 queue.ephemeral_channels_consume 时才释放其完成的消息；请设置该键或 TTL");
  report("no_channel", topic.name, {}, topic.unrouted,
         say("it has no durable Channel, and has kept {} for up to {}; {}", "它没有持久 Channel，{}已保留最长 {}；{}",
             messages(topic.unrouted), period(age), cure),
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
         say("it has {0} on {1} but {2} on {3}; remove the TTL with `topic configure --reliable`, or set it everywhere",
             "它在 {1} 上{0}，而在 {3} 上{2}；请用 `topic configure --reliable` 移除 TTL，或统一设置", policy_text(first),
             topic.owners[one], policy_text(*topic.shares[other]), topic.owners[other]),
         {fmt::format("topics {}", topic.name), fmt::format("topic configure {} --ttl {}s", topic.name, longest)});
}

void Diagnoser::report(std::string_view code, std::string_view topic, std::string_view channel, std::uint64_t count,
                       const Text& detail, const Advice& advice) {
  // People paste the command into a shell, so it never contains a name that a Broker could not have accepted.
  const bool safe = nsq::valid_name(topic) && (channel.empty() || nsq::valid_name(channel));
  const auto command_of = [&](const std::string& arguments) -> std::string {
    if (!safe || arguments.empty()) return "";
    if (!topic.starts_with('-') && !channel.starts_with('-')) return command(arguments);
    // Such names look like options, so they go behind "--".
    for (const std::string& names : {fmt::format(" {} {} ", topic, channel), fmt::format(" {} ", topic)})
      if (const std::size_t at = (arguments + " ").find(names); at != std::string::npos)
        return command(std::string(arguments).erase(at, names.size() - 1)) + " --" + names.substr(0, names.size() - 1);
    return "";
  };
  by_code_[code].push_back({advice.severity, code, channel.empty() ? std::string(topic) : fmt::format("{}/{}", topic, channel),
                            detail.en, std::string(topic), std::string(channel), command_of(advice.fix), count, advice.seconds,
                            command_of(advice.last_resort), detail.zh, detail.quote});
}

Finding Diagnoser::about(const BrokerReport& broker, std::string_view severity, std::string_view code, const Text& detail,
                         const std::string& fix) const {
  return {.severity = severity,
          .code = code,
          .subject = std::string(broker.name),
          .detail = detail.en,
          .fix = command(fix),
          .detail_zh = detail.zh,
          .quote = detail.quote};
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
Text Diagnoser::partly_paused_text(std::size_t paused, std::size_t owners) {
  return say("it is paused on {0} of {1} owners, and the others deliver; pause it everywhere, or unpause it",
             "它在 {1} 个所有者中的 {0} 个上已暂停，其余仍在投递；请全部暂停或全部恢复", paused, owners);
}

}  // namespace rq::diagnosis
