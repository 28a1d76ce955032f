// The findings about one Channel.
#include <fmt/format.h>

#include <algorithm>

#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/http_flow.h"
#include "core/diagnosis/nsq_flow.h"
#include "core/diagnosis/words.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kFinishesPerTimeoutMin = 10;
constexpr std::uint64_t kGracesWithoutConsumer = 2;  // A deployment may leave a Channel alone for longer than one.

// The Channel's state over the owners on which it is not paused.
struct Symptoms {
  bool paused = true;  // on every owner
  std::uint64_t waiting_seconds = 0, paused_seconds = 0, blocked_seconds = 0;
  bool blocked = false, blocked_by_gaps = false;
};

Symptoms symptoms_of(std::span<const Share> shares) {
  Symptoms is;
  for (const Share& share : shares) {
    if (share.paused) {
      is.paused_seconds = std::max(is.paused_seconds, share.waited_seconds);
      continue;
    }
    const wire::ChannelCounts& counts = *share.counts;
    is.paused = false;
    if (share.stalled) continue;
    is.waiting_seconds = std::max(is.waiting_seconds, share.waited_seconds);
    is.blocked = is.blocked || counts.blocked_by_ack_window;
    is.blocked_by_gaps = is.blocked_by_gaps || blocked_by_gaps(counts);
    if (counts.blocked_by_ack_window) is.blocked_seconds = std::max(is.blocked_seconds, share.age_seconds);
  }
  return is;
}

bool has_dead_worker(const wire::ChannelCounts* share) {
  return std::ranges::any_of(share->lost_workers,
                             [](const wire::LostWorker& lost) { return lost.heard_at_ms <= lost.missed_at_ms; });
}

Text waiting_text(const wire::MergedChannel& channel) {
  const Text count = counted(channel.waiting, "waiting message", "条等待的消息");
  return channel.missing.owners.empty() ? count : say("at least {}", "至少 {}", count);
}

}  // namespace

// A pool of HTTP workers reads Channels of the same name in several Topics, and asks for nothing while all of its slots are busy.
Diagnoser::TopicsByChannel Diagnoser::topics_with_leases(std::span<const Topic> topics) {
  const auto has_lease = [](const wire::ChannelCounts* share) { return share->oldest_lease_seconds.has_value(); };
  TopicsByChannel out;
  for (const Topic& topic : topics)
    for (const Channel& channel : topic.channels)
      if (std::ranges::any_of(channel.shares, has_lease)) out.emplace(channel.name, topic.name);
  return out;
}

void Diagnoser::judge_channel_owners(const Topic& topic, const Channel& channel) {
  const std::string names = fmt::format("{} {}", topic.name, channel.name);
  const auto paused = static_cast<std::size_t>(std::ranges::count_if(channel.shares, &wire::ChannelCounts::paused));
  const auto runs = [](const wire::ChannelCounts* share) {
    return !share->paused && !share->pause_pending && !share->provisional;
  };
  if (paused > 0 && std::ranges::any_of(channel.shares, runs))
    return report("owners_differ", topic.name, channel.name, channel.waiting, partly_paused_text(paused, channel.shares.size()),
                  {"channel pause " + names});
  // A new Channel needs a moment to reach all owners. One that has rates already existed at the reading before.
  if (channel.ephemeral || !channel.rates) return;
  for (std::size_t i = 0; i < topic.owners.size(); ++i) {
    const wire::TopicCounts& share = *topic.shares[i];
    if (share.message_count == 0 || !share.publish_rate || std::ranges::count(channel.owners, topic.owners[i]) > 0) continue;
    return report("owners_differ", topic.name, channel.name, share.message_count,
                  say("it exists on {0} of {1} owners, and does not receive the messages on {2}",
                      "它只存在于 {1} 个所有者中的 {0} 个上，收不到 {2} 上的消息", channel.owners.size(), topic.owners.size(),
                      topic.owners[i]),
                  {"channel create " + names});
  }
}

void Diagnoser::judge_absent_owner(const Topic& topic, const Channel& channel) {
  std::uint64_t kept = 0, age = 0;
  for (std::size_t i = 0; i < channel.owners.size(); ++i) {
    if (!channel.shares[i]->owner_absent) continue;
    kept += channel.shares[i]->depth;
    age = std::max(age, age_seconds(channel.owners[i], channel.shares[i]->oldest_unfinished_ms));
  }
  if (kept == 0 || age < options_.grace_seconds) return;
  report("owner_absent", topic.name, channel.name, kept,
         say("the Brokers keep {} for it, because it exists on a Broker that discovery can't reach; start its workers, or bring "
             "that Broker back; removing that Broker from the cluster or deleting the Channel discards them",
             "它存在于发现服务无法访问的 Broker 上，因此其他 Broker 为它保留了 {}；请启动它的消费者，或恢复该 Broker；"
             "从集群中移除该 Broker 或删除此 Channel 会丢弃这些消息",
             counted(kept, "message", "条消息")),
         {"brokers", {}, age});
}

std::vector<Share> Diagnoser::shares_of(const Topic& topic, const Channel& channel) const {
  std::vector<Share> out;
  for (std::size_t i = 0; i < channel.owners.size(); ++i) {
    const wire::ChannelCounts& counts = *channel.shares[i];
    const auto owner = static_cast<std::size_t>(std::ranges::find(topic.owners, channel.owners[i]) - topic.owners.begin());
    const std::uint64_t age = age_seconds(channel.owners[i], counts.oldest_unfinished_ms);
    const bool paused = counts.paused || topic.shares[owner]->paused || (counts.provisional && channel.paused);
    out.push_back({channel.owners[i], &counts, paused, !not_serving_.contains(channel.owners[i]), age,
                   counts.waiting() == 0 ? 0 : counts.waiting_seconds,
                   stalled_.contains(channel.owners[i]) || out_of_space_.contains(channel.owners[i])});
  }
  return out;
}

void Diagnoser::judge_delivery(const Topic& topic, const Channel& channel) {
  const auto has_lost = [](const wire::ChannelCounts* share) { return share->lost_consumers > 0; };
  const auto has_lost_workers = [](const wire::ChannelCounts* share) { return !share->lost_workers.empty(); };
  const bool is_calm = channel.depth == 0 && std::ranges::none_of(channel.shares, has_lost);
  if (is_calm && std::ranges::none_of(channel.shares, has_lost_workers)) return;
  const std::vector<Share> shares = shares_of(topic, channel);
  const Symptoms is = symptoms_of(shares);
  const std::string names = fmt::format("{} {}", topic.name, channel.name);
  const auto tell = [&](std::string_view code, std::uint64_t count, const Text& detail, const Advice& advice) {
    report(code, topic.name, channel.name, count, detail, advice);
  };
  const std::uint64_t grace = options_.grace_seconds;
  if (is.paused) {
    if (is.paused_seconds < grace || channel.waiting == 0) return;
    const Text who = topic.paused ? say("its Topic", "其 Topic ") : say("it", "它");
    return tell("paused", channel.waiting, say("{} is paused, with {}", "{}已暂停，有 {}", who, waiting_text(channel)),
                {topic.paused ? fmt::format("topic unpause {}", topic.name) : "channel unpause " + names, {}, is.paused_seconds});
  }
  const auto owned = Flow::of(shares, grace);
  const Flow& flow = *owned;
  if (is_calm && flow.verdict().fault != Flow::Fault::crashing) return;
  const bool owners_left_out = judge_readers(topic, channel, shares, flow);
  const bool key_blocked = judge_keys(topic, channel, shares);
  if (judge_consumers(topic, channel, flow)) return;
  if (is.blocked_by_gaps) return;  // judge_gaps() names the cause.
  if (is.blocked && is.blocked_seconds >= grace && channel.waiting_for_key > 0)
    return tell("channel_blocked", channel.waiting,
                say("{} wait for their keys, and it has no room to look for other keys behind them; release the blocked keys, or "
                    "raise limits.node_gap_bytes, or queue.max_ack_gap if that is set",
                    "{}在等待各自的键，已没有空间查找其后的其他键；请解除被阻塞的键，或提高 limits.node_gap_bytes；"
                    "若设置了 queue.max_ack_gap，也请提高它",
                    messages(channel.waiting_for_key)),
                {"keys blocked " + names, {}, is.blocked_seconds});
  if (is.blocked && is.blocked_seconds >= grace)
    return tell("channel_blocked", channel.waiting,
                say("its oldest unfinished message holds the ack window, with {} behind it; peek shows that message first, and "
                    "`dead-letters move` releases it",
                    "最早的未完成消息占住了确认窗口，其后有 {}；`dead-letters move` 可以将它移走", waiting_text(channel)),
                {"peek " + names, {}, is.blocked_seconds});
  if (channel.limited_by == wire::kLimitedByMove || (key_blocked && channel.limited_by == wire::kLimitedByKeys)) return;
  if (!owners_left_out && channel.waiting > 0 && is.waiting_seconds >= grace)
    judge_backlog(topic, channel, shares, flow, is.waiting_seconds);
}

bool Diagnoser::judge_consumers(const Topic& topic, const Channel& channel, const Flow& flow) {
  const Flow::Verdict verdict = flow.verdict();
  const std::string show_holders = fmt::format("peek {} {} --state in-flight", topic.name, channel.name);
  const std::string show_consumers = fmt::format("clients {} {}", topic.name, channel.name);
  const auto tell = [&](std::string_view code, std::uint64_t count, const Text& detail, const std::string& fix) {
    report(code, topic.name, channel.name, count, detail, {fix, {}, verdict.seconds});
    return true;
  };
  switch (verdict.fault) {
    case Flow::Fault::dying:
      return tell(
          "consumers_die", channel.depth,
          say("its consumers have disconnected {0} times in {1} while they held messages, which uses up attempts; look in their "
              "log for a crash, a memory limit or missed heartbeats",
              "消费者在 {1}内有 {0} 次在持有消息时断开连接，这会消耗投递次数；请在其日志中查找崩溃、内存超限或心跳超时",
              verdict.count, period(verdict.seconds)),
          show_consumers);
    case Flow::Fault::crashing:
      return tell(
          "consumers_die", channel.depth,
          say("its HTTP workers have died at least {0} times in {1} while they held jobs, which uses up attempts; look in "
              "their log for a crash, a memory limit, or a handler that keeps them from renewing their leases",
              "HTTP 消费者在 {1}内至少有 {0} 次在持有任务时退出，这会消耗投递次数；"
              "请在其日志中查找崩溃、内存超限，或阻碍续租的处理程序",
              verdict.count, period(verdict.seconds)),
          show_consumers);
    case Flow::Fault::timing_out:
      return tell(
          "consumers_hung", channel.in_flight,
          say("its consumers hold {} and finish none in time ({} since the last finish); read their log, restart them unless "
              "they wait for another service, and do not raise RDY",
              "消费者持有 {}，没有一条按时完成（上次完成后已有 {}）；请先查看其日志，不要提高 RDY", messages(channel.in_flight),
              counted(verdict.count, "timeout", "次超时")),
          show_holders);
    case Flow::Fault::unanswered:
      return tell(
          "consumers_hung", channel.in_flight,
          say("a consumer has held messages for {} without finishing one; read its log, restart it unless it waits for another "
              "service or its handler takes that long, and do not raise RDY",
              "有消费者持有消息已达 {}，却没有完成任何一条；请先查看其日志，"
              "除非它在等待其他服务或处理本就需要这么久，否则请重启它，不要提高 RDY",
              period(verdict.seconds)),
          show_consumers);
    case Flow::Fault::requeuing:
      return tell("consumers_requeue", channel.depth,
                  say("its consumers have requeued {0} in {1} and finished none; their log should say why the handler fails",
                      "消费者在 {1}内将 {0}重新入队，没有完成任何一条", messages(verdict.count), period(verdict.seconds)),
                  show_consumers);
    case Flow::Fault::expiring:
    case Flow::Fault::none:
      break;
  }
  if (judge_expiries(topic, channel, flow) || judge_hung_jobs(topic, channel, flow, false)) return true;
  if (flow.http()) return false;
  const wire::ChannelRates rates = channel.rates.value_or(wire::ChannelRates{});
  if (rates.timed_out <= rates.finished / kFinishesPerTimeoutMin || channel.in_flight == 0 || flow.lost_consumer()) return false;
  return tell(
      "messages_time_out", channel.in_flight,
      say("more than one message in ten times out and is redelivered; a consumer hangs, dies, or needs a longer msg_timeout",
          "超过十分之一的消息超时并被重新投递；有消费者卡住、退出，或需要更长的 msg_timeout"),
      show_holders);
}

void Diagnoser::judge_backlog(const Topic& topic, const Channel& channel, std::span<const Share> shares, const Flow& flow,
                              std::uint64_t seconds) {
  const std::string names = fmt::format("{} {}", topic.name, channel.name);
  const auto tell = [&](std::string_view code, const Text& cause, std::string fix, std::string last_resort = {}) {
    report(code, topic.name, channel.name, channel.waiting,
           say("it has {}, up to {} old, and {}", "它有 {}，最长已等待 {}，{}", waiting_text(channel), period(seconds), cause),
           {std::move(fix), std::move(last_resort), seconds});
  };
  // Delays that come due faster than they are finished are a growing backlog too, although the depth falls.
  const bool grows = channel.rates && channel.rates->depth > std::min<std::int64_t>(0, channel.rates->deferred);
  if (channel.clients == std::uint64_t{0}) {
    if (seconds / kGracesWithoutConsumer < options_.grace_seconds) return;
    if (refuses_subscription(topic.name, channel.name))
      return tell("no_consumer",
                  say("no consumer, because its subscriptions are refused; see clients_refused",
                      "但没有消费者，因为其订阅被拒绝；请查看 clients_refused"),
                  "peek " + names);
    if (std::ranges::any_of(channel.shares, has_dead_worker))
      return tell("no_consumer",
                  say("no consumer since an HTTP worker has died; read its log, and start it again",
                      "但自一个 HTTP 消费者退出后就没有消费者了；请查看其日志并重新启动它"),
                  "clients " + names);
    if (const auto busy = busy_topics_.find(channel.name); busy != busy_topics_.end())
      return tell(
          "no_consumer",
          say("no worker asks for them; if the HTTP workers of {}/{} also serve this Topic, their slots are all busy, so "
              "add workers or give this Topic its own; otherwise start a consumer",
              "但没有消费者来请求；若 {}/{} 的 HTTP 消费者也处理该 Topic，说明其并发已占满，请增加消费者或为该 Topic 单独部署；"
              "否则请启动一个消费者",
              busy->second, channel.name),
          fmt::format("clients {} {}", busy->second, channel.name));
    // Its consumers may be connected to a Broker that does not respond.
    const bool sees_all = std::ranges::none_of(brokers_, [](const BrokerReport& broker) { return broker.health == nullptr; });
    return tell("no_consumer",
                say("no consumer; start one, or read the log of the one that is running",
                    "但没有消费者；请启动一个，若已在运行，请查看其日志"),
                "peek " + names, sees_all ? (channel.declared ? "channel empty " : "channel delete ") + names : "");
  }
  if (judge_hung_jobs(topic, channel, flow, true)) return;
  const NsqFlow* nsq = flow.nsq();
  const HttpFlow* http = flow.http();
  // A dead worker keeps its slots until its leases expire, and a higher limit doesn't fix that.
  const bool lacks_slots = channel.limited_by == wire::kLimitedByRunning || channel.limited_by == wire::kLimitedByKeys;
  const std::optional<Text> trouble = http ? lease_trouble_text(flow) : std::nullopt;
  if (lacks_slots && trouble) return tell("backlog_limited", held_slots_text(channel, *trouble), "clients " + names);
  if (!channel.limited_by.empty()) return tell("backlog_limited", limit_text(channel), fmt::format("topics {}", topic.name));
  if (judge_pace(topic, channel, shares, flow) || !grows) return;
  if (nsq && nsq->rate_limited()) {
    tell("backlog_growing",
         say("its workers are rate limited to {} in all, which is slower than its producers; raise their --rate",
             "消费者被限速为总共 {}，比生产者慢；请提高其 --rate", rate_text(nsq->rate_per_hour())),
         fmt::format("topics {}", topic.name));
  } else if (http && http->holds_nothing()) {
    tell("backlog_growing", idle_workers_text(topic, channel), "clients " + names);
  } else if (trouble) {
    tell("backlog_growing", *trouble, "clients " + names);
  } else if (flow.works()) {
    tell("backlog_growing", busy_workers_text(flow), fmt::format("topics {}", topic.name));
  }
}

}  // namespace rq::diagnosis
