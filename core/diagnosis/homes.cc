// The findings about Topics that have a home, and about their limits, keys and schedules.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "core/base/utc.h"
#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/flow.h"
#include "core/diagnosis/words.h"
#include "core/nsq/dead_letter_name.h"
#include "core/wire/shares.h"

namespace rq::diagnosis {
namespace {

bool is_home(const BrokerReport& broker, std::uint64_t node_id) {
  return broker.health != nullptr &&
         std::ranges::any_of(broker.health->homes, [&](const wire::Home& home) { return home.here && home.node_id == node_id; });
}

bool name_the_same_homes(const wire::Health& one, const wire::Health& other) {
  return std::ranges::equal(one.homes, other.homes, [](const wire::Home& a, const wire::Home& b) {
    return a.node_id == b.node_id && a.topic == b.topic;
  });
}

std::uint64_t unfinished_on(const wire::TopicCounts& share) {
  const wire::ChannelCounts* last = share.furthest_behind();
  return share.unrouted() + (last != nullptr ? last->depth : 0);
}

// The most telling of what the owners wait for. Every Channel with limits has its own permit.
std::optional<Text> obstacle_of(const wire::MergedTopic& topic) {
  std::optional<Text> text;
  for (const wire::TopicCounts* share : topic.shares) {
    for (const wire::ChannelCounts& channel : share->channels) {
      if (channel.move_waits_for == wire::kWaitsForFile)
        return say("{} waits until node ID {} has the same topics file", "{} 正在等待节点 ID {} 读到相同的 Topic 配置文件",
                   channel.name, channel.move_node_id);
      if (channel.move_waits_for == wire::kWaitsForBroker)
        return say("{} waits for a Broker that discovery doesn't see", "{} 正在等待一个发现服务看不到的 Broker", channel.name);
      if (channel.move_waits_for == wire::kWaitsForJobs)
        text = say("{} waits for the jobs on node ID {}", "{} 正在等待节点 ID {} 上的任务", channel.name, channel.move_node_id);
      if (channel.move_waits_for == wire::kWaitsForDiscovery && !text)
        text = say("{} waits for the next poll of discovery", "{} 正在等待发现服务的下一轮查询", channel.name);
    }
  }
  return text;
}

// A Broker of 0.17.0 names only the first entry, which is the finding's subject.
Text entries_text(const wire::Home& home) {
  constexpr std::size_t kNamedMax = 10;
  const std::span named = std::span(home.entries).first(std::min(home.entries.size(), kNamedMax));
  if (named.empty()) return say("", " ");
  const std::uint64_t more = home.entry_count - std::min<std::uint64_t>(home.entry_count, named.size());
  return say(" ({}{})", "（{}{}）", fmt::format("{}", fmt::join(named, ", ")),
             more > 0 ? say(" and {} more", " 及另外 {} 个", grouped(more)) : Text{});
}

Text time_text(std::uint64_t ms) { return say("{}", "{}", rfc3339_seconds(static_cast<std::int64_t>(ms / 1'000))); }

}  // namespace

// A home that is away reports none of its Topics, so this goes by what the other Brokers have in their files.
void Diagnoser::judge_homes(std::vector<Finding>& out) const {
  const BrokerReport* first = nullptr;
  const BrokerReport* dissenter = nullptr;
  std::map<std::uint64_t, const wire::Home*> homes;
  for (const BrokerReport& broker : brokers_) {
    if (broker.health == nullptr) continue;
    if (first == nullptr) first = &broker;
    if (!name_the_same_homes(*first->health, *broker.health)) dissenter = &broker;
    for (const wire::Home& home : broker.health->homes) homes.try_emplace(home.node_id, &home);
  }
  const std::size_t before = out.size();
  for (const auto& [node_id, named] : homes) {
    const auto home = std::ranges::find_if(brokers_, [id = node_id](const BrokerReport& each) { return is_home(each, id); });
    if ((home != brokers_.end() && home->health->publish_ready) || out.size() - before == kFindingsPerCodeMax) continue;
    const Text state =
        home == brokers_.end() ? say("no Broker responds as that home; start it", "没有 Broker 以该身份应答；请启动它")
        : home->health->draining
            ? say("{0} takes no publishes while it drains; end the drain", "{0} 正在排空，不接受发布；请结束排空", home->name)
            : say("{0} takes no publishes; fix that", "{0} 不接受发布；请解决该问题", home->name);
    out.push_back(about(
        {.name = named->topic}, kCritical, "home_unavailable",
        say("publishes fail for every Topic whose home is node ID {0}{1}, because {2}, or change `home`",
            "以节点 ID {0} 为主 Broker 的 Topic{1}都无法发布，因为{2}，或修改 `home`", node_id, entries_text(*named), state),
        "brokers"));
  }
  if (dissenter != nullptr)
    out.push_back(about(*dissenter, kWarning, "home_unavailable",
                        say("its topics file names other homes than that of {}, so a Topic may have two homes or none; give all "
                            "Brokers the same file",
                            "其 Topic 配置文件指定的主 Broker 与 {} 的不同，Topic 可能有两个主 Broker，或一个也没有；"
                            "请让所有 Broker 使用同一份文件",
                            first->name),
                        "brokers"));
}

std::optional<Finding> Diagnoser::judge_unique_ids(const BrokerReport& broker) const {
  constexpr std::uint64_t kRequestIdsEndPercent = 50;
  const std::uint64_t percent = broker.health != nullptr ? broker.health->unique_percent : 0;
  if (percent < kRequestIdsEndPercent) return std::nullopt;
  const Text effect = percent >= 100 ? say("it refuses new ones", "它会拒绝新的唯一 ID")
                                     : say("a library's retry can store a job without one twice",
                                           "客户端库重试时，没有唯一 ID 的任务可能被存入两次");
  return about(
      broker, percent >= 100 ? kCritical : kWarning, "unique_ids_filling",
      say("its unique IDs take {}% of their memory, so {}; let the workers catch up, shorten unique_seconds, or raise "
          "limits.node_unique_bytes",
          "其唯一 ID 已占用内存预算的 {}%，因此{}；请让消费者赶上进度、缩短 unique_seconds，或提高 limits.node_unique_bytes",
          percent, effect),
      fmt::format("topics --broker {}", broker.name));
}

void Diagnoser::judge_strays(const Topic& topic) {
  if (!topic.declared || topic.declared->home == 0) return;
  std::vector<std::string_view> owners;
  const auto count_away = [&](const Topic& of) {
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < of.owners.size(); ++i) {
      const auto broker = std::ranges::find(brokers_, of.owners[i], &BrokerReport::name);
      const std::uint64_t here = unfinished_on(*of.shares[i]);
      if (here == 0 || broker == brokers_.end() || is_home(*broker, topic.declared->home)) continue;
      count += here;
      if (std::ranges::count(owners, of.owners[i]) == 0) owners.push_back(of.owners[i]);
    }
    return count;
  };
  const std::uint64_t jobs = count_away(topic);
  std::uint64_t letters = 0;
  std::string fix = fmt::format("topics {}", topic.name);
  for (const Channel& channel : topic.channels) {
    const std::string name = nsq::dead_letter_target(topic.name, channel.name, dead_letter_suffix_);
    const auto stored_in = std::ranges::lower_bound(topics_, std::string_view(name), {}, &Topic::name);
    const std::uint64_t count = stored_in != topics_.end() && stored_in->name == name ? count_away(*stored_in) : 0;
    if (count > 0 && jobs == 0) fix = fmt::format("dead-letters list {} {}", topic.name, channel.name);
    letters += count;
  }
  if (const std::optional<Text> obstacle = obstacle_of(topic))
    return report(
        "home_moving", topic.name, {}, jobs,
        say("it is moving to node ID {0}, and {1}; the old jobs go first, and no Broker waits for more than five minutes "
            "in which none is finished",
            "它正在迁往节点 ID {0}，{1}；旧任务先行，若五分钟内没有任务完成，各 Broker 将不再等待", topic.declared->home,
            *obstacle),
        {fmt::format("topics {}", topic.name)});
  if (owners.empty()) return;
  report("away_from_home", topic.name, {}, jobs + letters,
         say("its home is node ID {0}, but it has {1} and {2} on {3}; let the workers finish "
             "them, and redrive the dead letters",
             "其主 Broker 是节点 ID {0}，但 {3} 上还有 {1}和 {2}；请让消费者处理完这些消息，并送回死信", topic.declared->home,
             counted(jobs, "unfinished message", "条未完成消息"), counted(letters, "dead letter", "条死信"), listed(owners)),
         {fix});
}

void Diagnoser::judge_schedule(const Topic& topic) {
  const std::uint64_t grace = std::max<std::uint64_t>(options_.grace_seconds, 1);
  for (std::size_t i = 0; i < topic.owners.size(); ++i) {
    const std::optional<wire::DeclaredFigures>& figures = topic.shares[i]->declared;
    const auto now_ms = counted_at_ms_.find(topic.owners[i]);
    if (!figures || figures->schedule.empty() || now_ms == counted_at_ms_.end()) continue;
    const std::string show = fmt::format("topics {}", topic.name);
    if (const std::uint64_t late = age_seconds(topic.owners[i], figures->next_tick_at_ms); late >= grace)
      return report("schedule_stalled", topic.name, {}, 0,
                    say("{0} has not published its tick of {1}; look for a drain, a full disk or the Topic's size limit",
                        "{0} 尚未发布 {1} 的定时消息；请检查是否正在排空、磁盘已满或该 Topic 达到了容量上限", topic.owners[i],
                        time_text(figures->next_tick_at_ms.value_or(0))),
                    {show, {}, late});
    if (const std::uint64_t last_ms = figures->last_timestamp_ms.value_or(0); last_ms / 1'000 >= now_ms->second / 1'000 + grace)
      return report(
          "schedule_stalled", topic.name, {}, 0,
          say("it gets no tick before {0}, because the clock of {1} was ahead when it stored the last message; wait, or "
              "move the schedule to a new Topic",
              "它在 {0} 之前不会有定时消息，因为 {1} 存入上一条消息时时钟偏快；请等待，或把定时计划移到新的 Topic",
              time_text(last_ms), topic.owners[i]),
          {show});
  }
}

// A job that fails for good keeps its Topic's files and its Broker even if nothing waits behind it.
bool Diagnoser::judge_keys(const Topic& topic, const Channel& channel, std::span<const Share> shares) {
  const Share* worst = nullptr;
  for (const Share& share : shares)
    if ((share.counts->blocked_keys > 0 || share.counts->key_blocker_attempts >= wire::kBlockerAttemptsMin) && !share.paused &&
        !share.stalled && (worst == nullptr || share.counts->key_blocker_waiting > worst->counts->key_blocker_waiting))
      worst = &share;
  if (worst == nullptr || worst->age_seconds < options_.grace_seconds) return false;
  const wire::ChannelCounts& counts = *worst->counts;
  const Text others = channel.blocked_keys > 1
                          ? say(", and {} keys are blocked in all", "，共有 {} 个键被阻塞", grouped(channel.blocked_keys))
                          : say("", "");
  report("key_blocked", topic.name, channel.name, counts.key_blocker_waiting + 1,
         say("job {0} has had {1}, with {2} of the same key behind it{3}; until it ends, they count against the size "
             "limit and hold up a scale-down; fix what makes it fail, or give it up with `keys skip`",
             "任务 {0} 已尝试 {1}，其后有 {2}使用同一个键{3}；在它结束前，这些消息会占用容量上限并阻碍缩容；"
             "请排除它失败的原因，或用 `keys skip` 放弃它",
             counts.key_blocker_id, counted(counts.key_blocker_attempts, "attempt", "次"),
             counted(counts.key_blocker_waiting, "waiting message", "条等待中的消息"), others),
         {fmt::format("keys blocked {} {}", topic.name, channel.name), {}, worst->age_seconds});
  return true;
}

static Text limit_of(const wire::MergedChannel& channel) {
  return say("{} of {}", "`{}`（{}）", channel.limited_by, channel.limit_value());
}

Text Diagnoser::limit_text(const Channel& channel) {
  if (channel.limited_by == wire::kLimitedByKeys && channel.max_running_per_key == 1)
    return say("they wait for earlier jobs of their keys, which keeps them in order; only faster jobs or more keys would help",
               "它们在等待同一个键的更早任务，以保持顺序；只有加快任务或使用更多的键才有帮助");
  return say("its {} holds them back; raise that limit if they shouldn't wait", "受其 {}限制；若不应等待，请提高该限额",
             limit_of(channel));
}

Text Diagnoser::held_slots_text(const Channel& channel, const Text& trouble) {
  return say("its {} holds them back, and {}", "受其 {}限制，而且{}", limit_of(channel), trouble);
}

}  // namespace rq::diagnosis
