#include "core/console/topics_json.h"

#include "core/nsq/dead_letter_name.h"
#include "core/wire/oldest_wait.h"
#include "core/wire/tables.h"

namespace rq::console {
namespace {

void put_rate(JsonWriter& json, const std::optional<std::uint64_t>& rate) { rate ? json.thousandths(*rate) : json.null(); }

void put_names(JsonWriter& json, const std::vector<std::string_view>& names) {
  json.begin_array();
  for (const std::string_view name : names) json.value(name);
  json.end_array();
}

// Of one without an object of its own in Kubernetes everything is empty.
void put_managed(JsonWriter& json, const manage::Resource* resource) {
  static const manage::Resource kNone;
  const manage::Resource& from = resource == nullptr ? kNone : *resource;
  json.key("managed_phase").value(resource == nullptr ? std::string_view() : phase_name(from.phase));
  json.key("management_revision").value(from.revision);
  json.key("tombstone_until_ms").or_null(from.tombstone_ms);
  json.key("management_error").text_or_null(from.error);
  json.key("resource_uid").value(from.uid).key("resource_version").value(from.version);
}

// At the pace of the last interval; nothing while it does not shrink, or while a key is blocked.
std::optional<std::uint64_t> seconds_until_empty(const Channel& channel) {
  if (!channel.rates || channel.rates->depth >= 0 || channel.blocked_keys > 0) return std::nullopt;
  const auto pace = static_cast<std::uint64_t>(-channel.rates->depth);
  return static_cast<std::uint64_t>(static_cast<double>(channel.depth) * 1'000 / static_cast<double>(pace));
}

std::optional<std::uint64_t> earlier(std::optional<std::uint64_t> a, std::optional<std::uint64_t> b) {
  return !a || (b && *b < *a) ? b : a;
}

}  // namespace

TopicsJson::TopicsJson(const Snapshot::View& view, std::string suffix)
    : view_(view), homes_(view), suffix_(std::move(suffix)), lacks_pod_(view.brokers.size() < view.site.desired_brokers) {
  for (const auto& [name, broker] : view.brokers)
    if (!broker.catalog) unread_.push_back(name);
}

bool TopicsJson::is_complete(const wire::Missing& missing) const {
  return missing.owners.empty() && unread_.empty() && !lacks_pod_;
}

// It is null if the figures beside it are complete. Otherwise it has what the silent Brokers reported last.
void TopicsJson::put_missing(JsonWriter& json, const wire::Missing& missing) const {
  json.key("missing");
  if (is_complete(missing)) {
    json.null();
    return;
  }
  std::vector<std::string_view> owners = missing.owners;
  owners.insert(owners.end(), unread_.begin(), unread_.end());
  put_names(json.begin_object().key("owners"), owners);
  json.key("last_seen_at_ms").or_null(missing.owners.empty() ? std::nullopt : std::optional(missing.seen_at_ms));
  json.key("counted_at_ms").or_null(missing.owners.empty() ? std::nullopt : std::optional(missing.counted_at_ms));
  json.key("stored_messages").value(missing.stored).key("waiting").value(missing.waiting);
  json.key("in_flight").value(missing.in_flight).key("deferred").value(missing.deferred).end_object();
}

// Each Broker has given a duration, which counts back from when it was read.
std::optional<std::uint64_t> TopicsJson::oldest_waiting_ms(const Channel& channel) const {
  std::optional<std::uint64_t> oldest;
  for (std::size_t i = 0; i < channel.shares.size(); ++i) {
    const std::int64_t read_at_ms = view_.brokers.at(std::string(channel.owners[i])).catalog_at_ms;
    oldest = earlier(oldest, wire::OldestWait(*channel.shares[i]).since_ms(read_at_ms));
  }
  return oldest;
}

void TopicsJson::put_channel(JsonWriter& json, const Topic& topic, const Channel& channel) const {
  json.begin_object().key("name").value(channel.name);
  put_names(json.key("owners"), channel.owners);
  json.key("depth").value(channel.depth).key("in_flight").value(channel.in_flight).key("deferred").value(channel.deferred);
  json.key("ack_gap").value(channel.ack_gap).key("paused").value(channel.paused).key("ephemeral").value(channel.ephemeral);
  put_managed(json, find_object(view_.objects, topic.name, channel.name));
  json.key("waiting").value(channel.waiting).key("requeue_count").value(channel.requeued);
  json.key("timeout_count").value(channel.timed_out);
  json.key("client_count").or_null(channel.clients);
  std::uint64_t http_clients = 0;
  for (const wire::ChannelCounts* share : channel.shares) http_clients += share->http_clients;
  if (http_clients > 0) json.key("http_clients").value(http_clients);
  const auto rate = [&](std::uint64_t ChannelRates::* which) {
    return channel.rates ? std::optional((*channel.rates).*which) : std::nullopt;
  };
  put_rate(json.key("finished_per_second"), rate(&ChannelRates::finished));
  put_rate(json.key("requeued_per_second"), rate(&ChannelRates::requeued));
  put_rate(json.key("timed_out_per_second"), rate(&ChannelRates::timed_out));
  json.key("depth_change_per_second");
  if (channel.rates) {
    json.thousandths(channel.rates->depth);
  } else {
    json.null();
  }
  if (channel.rates && channel.rates->deferred != 0) json.key("deferred_change_per_second").thousandths(channel.rates->deferred);
  json.key("empty_in_seconds").or_null(is_complete(channel.missing) ? seconds_until_empty(channel) : std::nullopt);
  json.key("oldest_unfinished_at_ms").or_null(channel.oldest_ms);
  json.key("oldest_waiting_at_ms").or_null(oldest_waiting_ms(channel));
  json.key("dead_letter_topic").value(nsq::dead_letter_target(topic.name, channel.name, suffix_));
  if (channel.declared) json.key("declared").value(true);
  if (channel.max_deliveries) json.key("max_deliveries").value(*channel.max_deliveries);
  if (!channel.rate.empty()) json.key("rate").value(channel.rate);
  if (channel.max_running > 0) json.key("max_running").value(channel.max_running);
  if (channel.max_running_per_key > 0) json.key("max_running_per_key").value(channel.max_running_per_key);
  if (!channel.rate_per_key.empty()) json.key("rate_per_key").value(channel.rate_per_key);
  if (channel.limits_keys() && is_complete(channel.missing)) json.key("waiting_for_key").value(channel.waiting_for_key);
  if (channel.blocked_keys > 0) json.key("blocked_keys").value(channel.blocked_keys);
  if (channel.job_times.known())
    json.key("job_ms").or_null(channel.job_times.usual_ms()).key("longest_job_ms").or_null(channel.job_times.longest_ms());
  if (!channel.limited_by.empty()) json.key("limited_by").value(channel.limited_by);
  put_missing(json, channel.missing);
  json.end_object();
}

// What a silent owner has declared stays visible. So do its ticks, unless another Broker has become the home.
void TopicsJson::put_declared(JsonWriter& json, const Topic& topic) const {
  const wire::DeclaredFigures* last = topic.last_declared;
  if (!topic.declared && last == nullptr) return;
  wire::DeclaredFigures figures = topic.declared ? *topic.declared : *last;
  if (last != nullptr && !figures.next_tick_at_ms && figures.home == last->home && figures.schedule == last->schedule) {
    figures.next_tick_at_ms = last->next_tick_at_ms;
    figures.last_tick_at_ms = last->last_tick_at_ms;
    figures.last_tick_id = last->last_tick_id;
    figures.skipped_ticks = last->skipped_ticks;
    figures.last_skipped_at_ms = last->last_skipped_at_ms;
  }
  json.key("fullest_owner").value(topic.declared ? topic.fullest : topic.last_declared_by).key("declared");
  wire::put_value(json, figures, wire::kIfSet);
  if (const std::string_view trouble = homes_.trouble_of(figures.home); !trouble.empty()) json.key("home_state").value(trouble);
}

void TopicsJson::put_topic(JsonWriter& json, const Topic& topic) const {
  json.begin_object().key("name").value(topic.name);
  put_names(json.key("owners"), topic.owners);
  json.key("paused").value(topic.paused);
  topic.policy.put(json, DeliveryPolicy::NoTtl::null);
  json.key("ttl_discarded_messages").value(topic.ttl_discarded).key("stored_messages").value(topic.stored);
  json.key("segment_count").value(topic.segments).key("segment_bytes").value(topic.segment_bytes).key("channels").begin_array();
  std::optional<std::uint64_t> oldest_waiting;
  for (const TopicCounts* share : topic.shares) oldest_waiting = earlier(oldest_waiting, share->oldest_unrouted_ms);
  for (const Channel& channel : topic.channels) {
    put_channel(json, topic, channel);
    oldest_waiting = earlier(oldest_waiting, oldest_waiting_ms(channel));
  }
  json.end_array();
  put_managed(json, find_object(view_.objects, topic.name));
  json.key("depth").value(topic.depth).key("waiting").value(topic.waiting).key("in_flight").value(topic.in_flight);
  json.key("deferred").value(topic.deferred).key("published_count").value(topic.published);
  json.key("unrouted").value(topic.unrouted).key("policies_differ").value(topic.policies_differ);
  if (topic.name.ends_with(suffix_)) json.key("holds_dead_letters").value(true);
  put_rate(json.key("published_per_second"), topic.publish_rate);
  json.key("oldest_unfinished_at_ms").or_null(topic.oldest_ms);
  json.key("oldest_waiting_at_ms").or_null(oldest_waiting);
  put_declared(json, topic);
  put_missing(json, topic.missing);
  json.end_object();
}

void put_observed(JsonWriter& json, const TopicCounts& topic) { wire::put_value(json, topic, wire::kStandard); }

}  // namespace rq::console
