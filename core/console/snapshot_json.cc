// The snapshot as JSON. What the Console makes itself is in snake_case; what comes from a RustQueue object stays as it is there.
#include <fmt/format.h>

#include <array>

#include "core/base/histogram.h"
#include "core/console/homes.h"
#include "core/console/pick.h"
#include "core/console/snapshot.h"
#include "core/console/topics_json.h"

namespace rq::console {
namespace {

using View = Snapshot::View;

// Of all Brokers that answer, added up bucket by bucket.
void put_histogram(JsonWriter& json, const View& view, std::string_view name) {
  Histogram sum;
  bool any = false;
  for (const auto& [broker_name, broker] : view.brokers) {
    if (!broker.answers || !broker.catalog) continue;
    const kube::Json* one = kube::find(broker.catalog->queue, {"latency", name});
    if (one == nullptr) continue;
    const auto& buckets = kube::list_at(*one, {"buckets"});
    if (buckets.size() != sum.buckets.size()) continue;
    any = true;
    for (std::size_t i = 0; i < buckets.size(); ++i) sum.buckets[i] += count_at(buckets[i], {});
    sum.count += count_at(*one, {"count"});
    sum.sum_us += count_at(*one, {"sum_us"});
  }
  json.key(name).begin_object().key("buckets").begin_array();
  if (any)
    for (const std::uint64_t count : sum.buckets) json.value(count);
  json.end_array().key("count").value(sum.count).key("sum_us").value(sum.sum_us).end_object();
}

void put_time_or_null(JsonWriter& json, std::int64_t ms) { ms == 0 ? json.null() : json.value(ms); }

bool serves(const Snapshot::Broker& broker) {
  return broker.answers && kube::flag_at(broker.head->members, {"readiness", "publish_ready"}) &&
         kube::flag_at(broker.head->members, {"readiness", "consume_ready"});
}

std::string dead_letter_suffix(const View& view) {
  std::string out = wire::Health{}.dead_letter_suffix;
  for (const auto& [name, broker] : view.brokers)
    if (broker.head && !broker.head->health.dead_letter_suffix.empty()) out = broker.head->health.dead_letter_suffix;
  return out;
}

void put_members(JsonWriter& json, const kube::Json& object) {
  for (const auto& [key, value] : object.get_object()) {
    json.key({key.data(), key.size()});
    put_json(json, value);
  }
}

void put_cluster(JsonWriter& json, const View& view) {
  json.key("cluster").begin_object().key("name").value(view.site.name).key("namespace").value(view.site.name_space);
  json.key("source").value(view.site.listed ? "list" : "kubernetes").key("ctl_flags").value(ctl_flags(view.site));
  if (!view.site.listed) {
    put_members(json, view.site.cluster);
    json.end_object();
    return;
  }
  std::uint64_t ready = 0;
  for (const auto& [name, broker] : view.brokers) ready += serves(broker) ? 1 : 0;
  for (const auto& [key, value] : view.site.cluster.get_object()) {
    json.key({key.data(), key.size()});
    if (key == "phase") {
      json.value(ready == view.brokers.size() ? "Ready" : "Degraded");
    } else if (key == "ready_brokers") {
      json.value(ready);
    } else {
      put_json(json, value);
    }
  }
  json.end_object();
}

void put_letters(JsonWriter& json, const Snapshot::Letters& letters) {
  json.key("dead_letters").value(letters.kept).key("waiting_letters").value(letters.waiting);
}

void put_summary(JsonWriter& json, const View& view) {
  const Snapshot::Sums& sums = view.sums;
  const auto& samples = view.trend.samples();
  const Sample latest = samples.empty() ? Sample() : samples.back();
  std::uint64_t retries = 0, dead_letters = 0;
  for (const Sample& sample : samples) {
    retries += sample.requeued;
    dead_letters += sample.dead_letters;
  }
  std::int64_t counted_at_ms = 0;  // the earliest
  for (const auto& [name, broker] : view.brokers)
    if (broker.answers && broker.catalog && (counted_at_ms == 0 || broker.catalog_at_ms < counted_at_ms))
      counted_at_ms = broker.catalog_at_ms;
  json.key("summary").begin_object().key("stored_messages").value(sums.stored).key("depth").value(sums.depth);
  json.key("in_flight").value(sums.in_flight).key("deferred").value(sums.deferred).key("connections").value(sums.connections);
  json.key("publish_per_second").thousandths(latest.publish);
  json.key("deliver_per_second").thousandths(latest.deliver);
  json.key("finish_per_second").thousandths(latest.finish);
  json.key("publish_bytes_per_second").thousandths(latest.publish_bytes);
  json.key("rates_partial").value(latest.gap || latest.partial);
  json.key("retry_total").value(sums.retries).key("dead_letter_total").value(sums.dead_letters);
  json.key("throttled_total").value(sums.throttled).key("waiting").value(sums.waiting);
  put_letters(json, sums.letters);
  json.key("missing").begin_object().key("stored_messages").value(sums.missing.stored).key("waiting").value(sums.missing.waiting);
  json.key("in_flight").value(sums.missing.in_flight).key("deferred").value(sums.missing.deferred);
  put_letters(json, sums.missing_letters);
  json.key("retry_total").value(sums.missing_retries).key("dead_letter_total").value(sums.missing_dead_letters).end_object();
  put_time_or_null(json.key("counted_at_ms"), counted_at_ms);
  json.key("retries_in_window").value(retries).key("dead_letters_in_window").value(dead_letters).key("window_seconds");
  json.value(samples.empty() ? 0 : (samples.back().at_ms - samples.front().at_ms) / 1'000).end_object();
}

void put_observation(JsonWriter& json, const Snapshot::Broker& broker, bool with_topics) {
  json.key("observation");
  if (!broker.answers || !broker.catalog) {
    json.null();
    return;
  }
  const Catalog& catalog = *broker.catalog;
  json.begin_object().key("catalog_collected_at_ms").value(catalog.collected_at_ms);
  put_members(json, broker.head->members);
  json.key("storage");
  put_json(json, catalog.storage);
  json.key("queue").begin_object();
  put_members(json, catalog.queue);
  json.key("topics").begin_array();
  if (with_topics)
    for (const TopicCounts& topic : catalog.topics) put_observed(json, topic);
  json.end_array().end_object().end_object();
}

void put_brokers(JsonWriter& json, const View& view, Form form) {
  json.key("brokers").begin_array();
  for (const auto& [name, broker] : view.brokers) {
    json.begin_object().key("name").value(name).key("node_id").or_null(broker.node_id());
    for (const auto& [key, value] : broker.place.about.get_object()) {
      json.key({key.data(), key.size()});
      if (view.site.listed && key == "ready") {
        json.value(serves(broker));
      } else {
        put_json(json, value);
      }
    }
    put_observation(json, broker, form == Form::whole);
    json.key("error").text_or_null(broker.answers ? std::string_view() : broker.error);
    put_time_or_null(json.key("last_seen_at_ms"), broker.seen_at_ms);
    json.end_object();
  }
  json.end_array();
}

void put_storage(JsonWriter& json, const View& view) {
  const Snapshot::Sums& sums = view.sums;
  json.key("storage").begin_object().key("total_bytes").value(sums.disk_total).key("available_bytes").value(sums.disk_available);
  json.key("used_percent");
  sums.disk_total == 0 ? json.null() : json.thousandths(sums.disk_used());
  json.key("segment_count").value(sums.segments).key("segment_bytes").value(sums.segment_bytes);
  json.key("pressure_brokers").begin_array();
  for (const auto& [name, broker] : view.brokers)
    if (broker.answers && kube::flag_at(broker.head->members, {"disk", "pressure"})) json.value(name);
  json.end_array();
  for (const char* name : {"fsync", "group_commit_wait", "payload_read", "scrub", "gc"}) put_histogram(json, view, name);
  json.end_object();
}

void put_anomalies(JsonWriter& json, const View& view) {
  json.key("anomalies").begin_array();
  for (const Anomaly& anomaly : view.anomalies) {
    json.begin_object().key("severity").value(anomaly.severity).key("code").value(anomaly.code);
    json.key("subject").value(anomaly.subject).key("detail").value(anomaly.detail);
    json.key("detail_zh").value(anomaly.detail_zh).key("quote").text_or_null(anomaly.quote);
    json.key("topic").text_or_null(anomaly.topic);
    json.key("channel").text_or_null(anomaly.channel);
    json.key("fix").text_or_null(anomaly.fix);
    json.key("last_resort").text_or_null(anomaly.last_resort);
    json.key("count").value(anomaly.count).key("seconds").value(anomaly.seconds).end_object();
  }
  json.end_array();
}

void put_history(JsonWriter& json, const Trend& trend) {
  json.key("history").begin_array();
  for (const Sample& sample : trend.samples()) {
    json.begin_object().key("at_ms").value(sample.at_ms);
    json.key("publish_per_second").thousandths(sample.publish);
    json.key("deliver_per_second").thousandths(sample.deliver);
    json.key("finish_per_second").thousandths(sample.finish);
    json.key("publish_bytes_per_second").thousandths(sample.publish_bytes);
    json.key("depth").value(sample.levels.depth).key("in_flight").value(sample.levels.in_flight);
    json.key("disk_used_percent").thousandths(sample.levels.disk_used);
    json.key("waiting").value(sample.levels.waiting).key("deferred").value(sample.levels.deferred);
    if (sample.partial) json.key("missing_waiting").value(sample.levels.missing_waiting);
    json.key("waiting_letters").value(sample.levels.waiting_letters);
    json.key("gap").value(sample.gap).key("partial").value(sample.partial).end_object();
  }
  json.end_array();
}

}  // namespace

std::string snapshot_json(const View& view, Form form) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("schema_version").value(1).key("collected_at_ms").value(view.at_ms);
  json.key("complete").value(view.complete).key("errors").begin_array();
  for (const std::string& error : view.errors) json.value(error);
  json.end_array();
  put_cluster(json, view);
  put_summary(json, view);
  put_brokers(json, view, form);
  Homes(view).put(json.key("homes"));
  json.key("catalog").value(view.stamp);
  if (form != Form::without_topics) {
    const TopicsJson rows(view, dead_letter_suffix(view));
    json.key("topics").begin_array();
    for (const Topic& topic : view.topics)
      if (!topic.owners.empty()) rows.put_topic(json, topic);
    json.end_array().key("missing_topics").begin_array();
    for (const Topic& topic : view.topics)
      if (topic.owners.empty()) rows.put_topic(json, topic);
    json.end_array();
  }
  put_storage(json, view);
  put_json(json.key("conditions"), view.site.conditions);
  put_json(json.key("current_operation"), view.site.current_operation);
  put_json(json.key("operation_history"), view.site.operation_history);
  put_json(json.key("events"), view.site.events);
  put_anomalies(json, view);
  put_history(json, view.trend);
  const auto& managed = view.managed;
  json.key("management").begin_object().key("enabled").value(managed.has_value());
  json.key("registry_available").value(managed && managed->registry_trouble.empty());
  json.key("crd_fresh").value(managed && managed->fresh).end_object().end_object();
  return out;
}

}  // namespace rq::console
