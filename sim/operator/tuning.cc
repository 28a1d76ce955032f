// A user sets the fields that no other part needs, and later takes some of them back, beside the load and the faults.
//
//  JT3 At rest, each of these fields shows in the running Brokers or in its object exactly if the spec has it.
#include <fmt/format.h>

#include <boost/json/serialize.hpp>

#include "sim/broker/drawn_keys.h"
#include "sim/operator/drawn_fields.h"
#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

struct Knob {
  std::string field, value;   // a dotted path in the spec, and JSON
  std::string place;          // a key of the Broker, or "Kind/name"
  std::string mark{};         // what stands there while the field is set, if that is not the value itself
  std::string needs{};        // a switch of the spec that is turned with it
  std::string back = "null";  // what takes the value back
  bool is_set = false;
};

std::vector<Knob> all_knobs(const Plan& plan) {
  std::vector<Knob> knobs = {
      {"messageIndexCacheBytes", "33554433", "storage.message_index_cache_bytes"},
      {"nodeDeliveryInflightBytes", "536870913", "limits.node_delivery_inflight_bytes"},
      {"connectionDeliveryInflightBytes", "104857601", "limits.connection_delivery_inflight_bytes"},
      {"diskHighWatermarkPercent", "91", "storage.disk_high_watermark_percent"},
      {"diskLowWatermarkPercent", "71", "storage.disk_low_watermark_percent"},
      {"diskPressureGraceSeconds", "77", "storage.disk_pressure_grace_seconds"},
      {"maxPublishWorkers", "333", "queue.max_publish_workers"},
      {"publishWorkerIdleSeconds", "7", "queue.publish_worker_idle_seconds"},
      {"relaxedSyncMessages", "77", "queue.relaxed_sync_messages"},
      {"relaxedSyncBytes", "77777", "queue.relaxed_sync_bytes"},
      {"relaxedSyncIntervalMs", "7", "queue.relaxed_sync_interval_ms"},
      {"detailedQueueMetrics", "true", "metrics.detailed_queue_metrics"},
      {"maxDetailedMetricSeries", "77", "metrics.max_detailed_series"},
      {"brokerConfig", R"({"limits.max_rdy_count":"2777"})", "limits.max_rdy_count", "2777"},
      {"websocket",
       R"({"enabled":true,"maxConnections":77,"maxConnectionsPerTopic":7,"frameInflightBytes":134217777,"allowedOrigins":["https://a.example"]})",
       "websocket.max_connections", "77"},
      {"imagePullSecrets", R"([{"name":"pull"}])", "StatefulSet/q"},
      {"brokerScheduling.tolerations", R"([{"key":"tuned-storage","operator":"Exists"}])", "StatefulSet/q", "tuned-storage"},
      {"brokerResources.cpuLimit", R"("1777m")", "StatefulSet/q"},
      {"brokerResources.memoryLimit", R"("7Gi")", "StatefulSet/q"},
      {"discoveryReplicas", "3", "Deployment/q-discovery", R"("replicas":3)"},
      {"ipFamilyPolicy", R"("PreferDualStack")", "Service/q-proxy"},
      {"proxyService",
       R"({"type":"LoadBalancer","annotations":{"tuned":"1"},"sourceRanges":["192.0.2.0/24"],"loadBalancerClass":"a.example/lb"})",
       "Service/q-external", "192.0.2.0/24"},
      {.field = "networkPolicy.allowedFrom",
       .value = R"([{"podSelector":{"matchLabels":{"app":"tuned-client"}}}])",
       .place = "NetworkPolicy/q-internal",
       .mark = "tuned-client",
       .back = R"([{"namespaceSelector":{}}])"},  // Removing the list would need a confirmation.
      {"networkPolicy.extraFrom", R"([{"ipBlock":{"cidr":"198.51.100.0/24"}}])", "NetworkPolicy/q-broker-ingress",
       "198.51.100.0/24"},
  };
  for (const auto& [pods, place] : {std::pair("broker", "StatefulSet/q"), std::pair("discovery", "Deployment/q-discovery"),
                                    std::pair("proxy", "DaemonSet/q-proxy")}) {
    const std::string of = fmt::format("podTemplate.{}.", pods);
    knobs.push_back({of + "labels", R"({"tuned-label":"1"})", place, "tuned-label"});
    knobs.push_back({of + "annotations", R"({"tuned-note":"1"})", place, "tuned-note"});
    knobs.push_back({of + "tolerations", R"([{"key":"tuned-taint","operator":"Exists"}])", place, "tuned-taint"});
    knobs.push_back({of + "priorityClassName", R"("tuned-priority")", place});
  }
  if (plan.kodo == 0) knobs.push_back({"proxyPreferSameNode", "true", "Service/q-proxy", "PreferSameNode"});
  knobs.push_back(
      {.field = "consoleDeadLetterErrors", .value = "true", .place = "security.console_errors", .needs = "consoleDeadLetters"});
  if ((plan.webhook & 2) != 0) return knobs;  // That webhook sets these two fields itself.
  knobs.push_back({"imagePullPolicy", R"("Always")", "StatefulSet/q", R"("imagePullPolicy":"Always")"});
  knobs.push_back({"brokerResources.cpuRequest", R"("77m")", "StatefulSet/q"});
  return knobs;
}

class Tuning final : public Part {
 public:
  using Part::Part;

  void begin() override {
    note_fields(*site_.queue());
    site_.on_change.emplace_back([](const Change& change) {
      if (change.place.kind->name != "RustQueue" || change.before == nullptr || change.after == nullptr) return;
      change.before->at("spec") == change.after->at("spec") ? note_conditions(*change.after) : note_fields(*change.after);
    });
    site_.timetable().every("tuning", site_.plan().tune_ms, [this](Random& draws) {
      traffic_.stir();
      for (Knob& knob : knobs_)
        if (draws.chance(knob.is_set ? 400 : 800)) turn(knob);
    });
  }

  void audit() override {
    for (const std::string& pod : site_.broker_pods())
      if (const broker::Broker* broker = site_.broker(pod)) note_keys(broker->config());
    if (site_.plan().tune_ms == 0) return;
    for (const Knob& knob : knobs_)
      for (const std::string& text : texts_at(knob.place))
        if ((text.find(knob.mark.empty() ? knob.value : knob.mark) != text.npos) != knob.is_set)
          site_.fail(fmt::format("JT3: spec.{} is {}, and {} does not follow it", knob.field, knob.is_set ? "set" : "unset",
                                 knob.place));
  }

 private:
  void turn(Knob& knob) {
    knob.is_set = !knob.is_set;
    std::string patch = knob.is_set ? knob.value : knob.back;
    for (std::string path = "." + knob.field; !path.empty(); path.resize(path.rfind('.')))
      patch = fmt::format(R"({{"{}":{}}})", path.substr(path.rfind('.') + 1), patch);
    if (!knob.needs.empty()) patch.insert(1, fmt::format(R"("{}":{},)", knob.needs, knob.is_set));
    site_.patch(patch);
  }

  std::vector<std::string> texts_at(const std::string& place) {
    if (const std::size_t slash = place.find('/'); slash != place.npos) {
      const Object object = site_.k8s().find(place.substr(0, slash), place.substr(slash + 1));
      return {object == nullptr ? "" : boost::json::serialize(object->at("spec"))};
    }
    std::vector<std::string> values;
    for (const std::string& pod : site_.broker_pods())
      if (const broker::Broker* broker = site_.broker(pod)) values.push_back(broker::config_value_text(broker->config(), place));
    return values;
  }

  std::vector<Knob> knobs_ = all_knobs(site_.plan());
};

}  // namespace

std::unique_ptr<Part> tuning(Site& site, Traffic& traffic) { return std::make_unique<Tuning>(site, traffic); }

}  // namespace rq::sim::ops
