#include "core/console/snapshot.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "core/api/phase.h"
#include "core/api/scale_down.h"
#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/console/pick.h"
#include "core/diagnosis/text.h"
#include "core/io/ports.h"
#include "core/wire/tail.h"

namespace rq::console {
namespace {

// What keeps a Broker from being changed, as the end of a sentence about it. A drain or a full disk does not, since an empty or
// an unpause may be what ends it.
std::string trouble_of(const Snapshot::Broker& broker) {
  if (!broker.answers) return "does not answer";
  const kube::Json& head = broker.head->members;
  const auto ready = [&](std::string_view flag) { return kube::flag_at(head, {"readiness", flag}); };
  if (!ready("storage_healthy")) return "has a fault of its storage";
  if (!ready("management_fences_ready")) return "does not know yet which names are deleted";
  if (broker.head->revision == 0) return "is not ready";
  if (ready("draining") || !ready("disk_ready")) return {};
  if (!ready("process_ready") || !kube::flag_at(broker.place.about, {"ready"})) return "is not ready";
  return {};
}

std::uint64_t redeliveries_of(const kube::Json& head) {
  return count_at(head, {"runtime", "requeued_messages"}) + count_at(head, {"runtime", "timed_out_messages"});
}

// The head is of this round, while the catalog may be half a minute old.
wire::BacklogTotals backlog_of(const Snapshot::Broker& broker) {
  if (broker.head->backlog || !broker.catalog) return broker.head->backlog.value_or(wire::BacklogTotals{});
  wire::BacklogTotals out;
  for (const TopicCounts& topic : broker.catalog->topics) {
    out.stored += topic.message_count;
    out.waiting += topic.unrouted();
    for (const ChannelCounts& channel : topic.channels) {
      out.waiting += channel.waiting();
      out.in_flight += channel.in_flight_count;
      out.deferred += channel.deferred_count;
    }
  }
  return out;
}

// A silent Broker's last head is newer than its catalog, and no Channel can have had more than all of them together.
void limit_by_head(Snapshot::Broker& broker) {
  if (!broker.catalog || !broker.head->backlog || broker.catalog_at_ms == broker.seen_at_ms) return;
  const wire::BacklogTotals& all = *broker.head->backlog;
  for (TopicCounts& topic : broker.catalog->topics) {
    topic.unrouted_depth = std::min(topic.unrouted_depth, all.waiting);
    for (ChannelCounts& channel : topic.channels) {
      const std::uint64_t waiting = std::min(channel.waiting(), all.waiting);
      channel.in_flight_count = std::min(channel.in_flight_count, all.in_flight);
      channel.deferred_count = std::min(channel.deferred_count, all.deferred);
      channel.depth = waiting + channel.in_flight_count + channel.deferred_count;
    }
  }
}

// Only the catalog tells dead letters from other messages, so the head corrects its count as far as it can.
Snapshot::Letters letters_of(const Snapshot::Broker& broker) {
  Snapshot::Letters out;
  if (!broker.head || !broker.catalog) return out;
  std::string suffix = broker.head->health.dead_letter_suffix;
  if (suffix.empty()) suffix = wire::Health{}.dead_letter_suffix;
  bool has_channels = false;
  for (const TopicCounts& topic : broker.catalog->topics) {
    if (!topic.name.ends_with(suffix)) continue;
    std::uint64_t deepest = 0;
    for (const ChannelCounts& channel : topic.channels) {
      has_channels = true;
      out.waiting += channel.waiting();
      if (!channel.ephemeral) deepest = std::max(deepest, channel.depth);
    }
    out.waiting += topic.unrouted();
    out.kept += topic.unrouted() + deepest;
  }
  if (!broker.answers || !broker.head->backlog) return out;
  // Without a Channel nobody consumes letters, so those that were made since the catalog are still there.
  const std::uint64_t made = count_at(broker.head->members, {"runtime", "dead_letter_messages"});
  const std::uint64_t newer = has_channels ? 0 : made - std::min(made, broker.dead_letters);
  out.kept += newer;
  out.waiting += newer;
  const std::uint64_t gone = out.waiting - std::min(out.waiting, broker.head->backlog->waiting);
  return {out.kept - std::min(out.kept, gone), out.waiting - gone};
}

manage::SeenBroker seen_broker(const std::string& name, const Snapshot::Broker& broker) {
  manage::SeenBroker out{.name = name, .address = broker.place.address};
  out.trouble = trouble_of(broker);
  if (!broker.head) return out;
  const kube::Json& head = broker.head->members;
  out.revision = broker.head->revision;
  out.start_id = broker.head->health.start_id;
  out.tail = wire::tail_text(broker.head->health.tail, out.start_id);
  out.available_bytes = count_at(head, {"disk", "available_bytes"});
  out.has_room = !broker.head->health.draining && !broker.head->health.disk_pressure &&
                 out.available_bytes > count_at(head, {"disk", "min_free_bytes"});
  out.topics = broker.catalog ? broker.catalog->topics.size() : 0;
  out.connections = count_at(head, {"runtime", "tcp_connections"});
  return out;
}

}  // namespace

std::optional<std::uint64_t> Snapshot::Broker::node_id() const {
  return head ? std::optional(count_at(head->members, {"node", "id"})) : std::nullopt;
}

std::uint64_t Snapshot::Sums::disk_used() const {
  if (disk_total == 0) return 0;
  return static_cast<std::uint64_t>(static_cast<double>(disk_total - std::min(disk_total, disk_available)) * 1e5 /
                                    static_cast<double>(disk_total));
}

Snapshot::Snapshot(std::size_t samples_max, std::string serial, std::uint64_t grace_seconds)
    : serial_(std::move(serial)), grace_seconds_(grace_seconds), stamp_(serial_ + "-0"), trend_(samples_max) {}

void Snapshot::take(Round round) {
  if (!round.failure.empty()) {
    complete_ = false;
    errors_ = {std::move(round.failure)};
    seen_.reset();
    return;
  }
  RQ_CHECK(round.heard.size() == round.site.places.size());
  known_ = true;
  ++round_;
  at_ms_ = round.at.ms();
  const std::uint64_t changes = changes_;
  if (round.site.desired_brokers != site_.desired_brokers || round.site.places.size() != site_.places.size()) ++changes_;
  site_ = std::move(round.site);
  std::set<std::string_view> names;
  for (const Place& place : site_.places) names.insert(place.name);
  if (std::erase_if(brokers_, [&](const auto& entry) { return !names.contains(entry.first); }) > 0) ++changes_;
  for (std::size_t i = 0; i < site_.places.size(); ++i) take_broker(site_.places[i], std::move(round.heard[i]), at_ms_);
  const bool counted = changes_ != changes;
  if (round.managed && round.managed->rows) ++changes_;
  if (changes_ != changes) stamp_ = fmt::format("{}-{}", serial_, changes_);
  add_up();
  judge();
  add_sample();
  if (round.managed) look_at_management(std::move(*round.managed), counted);
}

void Snapshot::take_broker(const Place& place, Heard heard, std::int64_t at_ms) {
  const auto [at, fresh] = brokers_.try_emplace(place.name);
  Broker& broker = at->second;
  if (!fresh && broker.place.identity != place.identity) broker.catalog.reset();
  broker.place = place;
  broker.error = std::move(heard.error);
  if (broker.answers != heard.head.has_value()) ++changes_;
  if (broker.answers && !heard.head) limit_by_head(broker);
  broker.answers = heard.head.has_value();
  broker.unmanaged = heard.unmanaged;
  if (!broker.answers) return;
  const bool restarted = broker.head && broker.head->health.start_id != heard.head->health.start_id;
  // The Topics of a home say whether it takes publishes.
  const auto readiness = [](const Head& head) { return std::pair(head.health.publish_ready, head.health.draining); };
  if (broker.head && !heard.head->health.homes.empty() && readiness(*broker.head) != readiness(*heard.head)) ++changes_;
  broker.head = std::move(heard.head);
  broker.seen_at_ms = at_ms;
  if (!heard.catalog) return;
  const std::uint64_t finished = count_at(broker.head->members, {"runtime", "finished_messages"});
  if (broker.catalog && !restarted && heard.catalog->collected_at_ms >= broker.catalog->collected_at_ms + kRateIntervalMsMin)
    wire::set_rates(heard.catalog->topics, broker.catalog->topics,
                    heard.catalog->collected_at_ms - broker.catalog->collected_at_ms,
                    finished - std::min(finished, broker.finished));
  broker.finished = finished;
  broker.dead_letters = count_at(broker.head->members, {"runtime", "dead_letter_messages"});
  broker.catalog = std::move(heard.catalog);
  broker.catalog_at_ms = at_ms;
  broker.catalog_round = round_;
  ++changes_;
}

void Snapshot::add_up() {
  std::vector<wire::Part> parts;
  errors_.clear();
  sums_ = {};
  std::set<std::pair<std::string_view, std::uint64_t>> volumes;  // A quota gives a part of a file system a size of its own.
  for (const auto& [name, broker] : brokers_) {
    parts.push_back(
        {name, broker.catalog ? &broker.catalog->topics : nullptr, broker.seen_at_ms, broker.answers, broker.catalog_at_ms});
    const Letters letters = letters_of(broker);
    Letters& all_letters = broker.answers ? sums_.letters : sums_.missing_letters;
    all_letters.kept += letters.kept;
    all_letters.waiting += letters.waiting;
    if (!broker.answers) {
      errors_.push_back(fmt::format("{}: {}", name, broker.error));
      if (!broker.head) continue;
      sums_.missing_retries += redeliveries_of(broker.head->members);
      sums_.missing_dead_letters += count_at(broker.head->members, {"runtime", "dead_letter_messages"});
      continue;
    }
    const kube::Json& head = broker.head->members;
    sums_.connections += count_at(head, {"runtime", "tcp_connections"});
    sums_.retries += redeliveries_of(head);
    sums_.dead_letters += count_at(head, {"runtime", "dead_letter_messages"});
    sums_.throttled += count_at(head, {"runtime", "publish_throttled_requests"});
    if (const wire::Volume& volume = broker.head->health.volume;
        volume.id.empty() || volumes.emplace(volume.id, volume.total_bytes).second) {
      sums_.disk_total += volume.total_bytes;
      sums_.disk_available += volume.available_bytes;
    }
    const wire::BacklogTotals backlog = backlog_of(broker);
    sums_.stored += backlog.stored;
    sums_.depth += backlog.waiting + backlog.in_flight + backlog.deferred;
    sums_.waiting += backlog.waiting;
    sums_.in_flight += backlog.in_flight;
    sums_.deferred += backlog.deferred;
    if (!broker.catalog) continue;
    sums_.segments += count_at(broker.catalog->storage, {"segment_count"});
    sums_.segment_bytes += count_at(broker.catalog->storage, {"segment_bytes"});
  }
  topics_ = wire::merge_by_topic(parts);
  for (const Topic& topic : topics_) {
    sums_.missing.stored += topic.missing.stored;
    sums_.missing.waiting += topic.missing.waiting;
    sums_.missing.in_flight += topic.missing.in_flight;
    sums_.missing.deferred += topic.missing.deferred;
  }
  complete_ = !brokers_.empty() && errors_.empty() && brokers_.size() >= site_.desired_brokers;
}

void Snapshot::look_at_management(Managed managed, bool counted) {
  manage::Seen seen;
  seen.same_topics = std::exchange(topics_told_, true) && !counted;
  if (!seen.same_topics) seen.topics = seen_topics(topics_);
  if (managed.rows) rows_ = std::move(*managed.rows);
  join(topics_, rows_, at_ms_);
  seen.began = managed.began;
  seen.fences = managed.fences;
  if (!errors_.empty()) {
    seen.trouble = errors_.front();
  } else if (!complete_) {
    seen.trouble = fmt::format("there are {} of {} Brokers", brokers_.size(), site_.desired_brokers);
  }
  for (const auto& [name, broker] : brokers_) {
    seen.brokers.push_back(seen_broker(name, broker));
    // It would take a name that was deleted everywhere else.
    if (broker.unmanaged && seen.trouble.empty()) seen.trouble = fmt::format("{} was started without management", name);
  }
  seen_ = std::move(seen);
  if (!managed.registry_trouble.empty()) {
    errors_.push_back("discovery: " + managed.registry_trouble);
    complete_ = false;
  }
  managed_ = std::move(managed);
}

void Snapshot::judge() {
  anomalies_.clear();
  if (!site_.listed && api::parse_phase(kube::text_at(site_.cluster, {"phase"})) != api::Phase::ready) {
    const std::string_view phase = kube::text_at(site_.cluster, {"phase"}), message = kube::text_at(site_.cluster, {"message"});
    const diagnosis::Text why = phase.empty()
                                    ? diagnosis::say("the operator has not reported on it yet", "Operator 尚未报告其状态")
                                    : diagnosis::quoting({}, fmt::format("{}: {}", phase, message));
    anomalies_.push_back({.severity = diagnosis::kWarning,
                          .code = "cluster_not_ready",
                          .subject = site_.name,
                          .detail = why.en,
                          .fix = "rustqueuectl status " + ctl_flags(site_),
                          .detail_zh = why.zh,
                          .quote = why.quote});
  }
  std::vector<diagnosis::BrokerReport> reports;
  for (const auto& [name, broker] : brokers_)
    reports.push_back({name, broker.answers ? &broker.head->health : nullptr, broker.error,
                       broker.catalog ? broker.catalog->collected_at_ms : 0, 0,
                       kube::text_at(broker.place.about, {"node_name"})});
  const diagnosis::Options options{.grace_seconds = grace_seconds_,
                                   .kubernetes = !site_.listed,
                                   .flags = ctl_flags(site_),
                                   .leaving = std::string(api::leaving_broker(kube::list_at(site_.conditions, {})))};
  add_confirmed(diagnosis::diagnose(reports, topics_, options));
  std::stable_partition(anomalies_.begin(), anomalies_.end(),
                        [](const Anomaly& anomaly) { return anomaly.severity == "critical"; });
}

void Snapshot::add_confirmed(std::vector<Anomaly> suspected) {
  const auto before = std::exchange(raised_in_, {});
  outdated_.clear();
  for (Anomaly& anomaly : suspected) {
    std::vector<const Broker*> owners;
    if (const auto topic = std::ranges::lower_bound(topics_, anomaly.topic, {}, &Topic::name);
        topic != topics_.end() && topic->name == anomaly.topic)
      for (const std::string_view owner : topic->owners) owners.push_back(&brokers_.at(std::string(owner)));
    const std::string key = fmt::format("{} {}", anomaly.code, anomaly.subject);
    std::uint64_t& raised = raised_in_[key];
    for (const Broker* owner : owners) raised = std::max(raised, owner->catalog_round);
    if (const auto known = before.find(key); known != before.end()) raised = known->second;
    std::erase_if(owners, [&](const Broker* owner) { return owner->catalog_round >= raised; });
    for (const Broker* owner : owners) outdated_.insert(owner->place.name);
    if (owners.empty()) anomalies_.push_back(std::move(anomaly));
  }
}

void Snapshot::add_sample() {
  Trend::ByProcess counters;
  for (const auto& [name, broker] : brokers_) {
    if (!broker.answers) continue;
    const kube::Json& head = broker.head->members;
    counters[hash64(name, hash64(broker.head->health.start_id) ^ *broker.node_id())] = {
        .publish_messages = count_at(head, {"runtime", "publish_messages"}),
        .delivered_messages = count_at(head, {"runtime", "delivered_messages"}),
        .finished_messages = count_at(head, {"runtime", "finished_messages"}),
        .publish_bytes = count_at(head, {"runtime", "publish_bytes"}),
        .requeued_messages = redeliveries_of(head),
        .dead_letter_messages = count_at(head, {"runtime", "dead_letter_messages"})};
  }
  trend_.add(at_ms_, std::move(counters),
             {sums_.depth, sums_.waiting, sums_.in_flight, sums_.deferred, sums_.disk_used(), sums_.missing.waiting,
              sums_.letters.waiting + sums_.missing_letters.waiting},
             !errors_.empty());
}

std::string Snapshot::json(Form form) const {
  return snapshot_json({site_, brokers_, topics_, anomalies_, errors_, trend_, sums_, stamp_, managed_, rows_, at_ms_, complete_},
                       form);
}

}  // namespace rq::console
