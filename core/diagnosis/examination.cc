#include "core/diagnosis/examination.h"

#include <algorithm>
#include <utility>

#include "core/wire/tables.h"

namespace rq::diagnosis {

void Examination::add(const std::string& broker, ConstBuf observation) {
  Reading now{.health = wire::read_health(observation)};
  JsonObject document, node, queue;
  node.add("id", now.node_id);
  document.add("node", node, JsonObject::Need::optional);
  queue.add("topics", now.topics);
  document.add("queue", queue);
  if (!now.health || read_json(observation, document)) return add_failure(broker, "its response to /v1/observe is invalid");
  wire::sort_by_name(now.topics);
  Reading& before = readings_[broker];
  if (before.health && now.health->start_id == before.health->start_id &&
      now.health->collected_at_ms > before.health->collected_at_ms) {
    const std::uint64_t finished = now.health->finished_messages;
    wire::set_rates(now.topics, before.topics, now.health->collected_at_ms - before.health->collected_at_ms,
                    finished - std::min(finished, before.health->finished_messages));
  }
  before = std::move(now);
}

void Examination::add_failure(const std::string& broker, std::string why, std::string node) {
  readings_[broker] = {.error = std::move(why), .node = std::move(node)};
}

std::vector<Finding> Examination::findings(const Options& options) const {
  std::vector<BrokerReport> brokers;
  std::vector<wire::Part> parts;
  for (const auto& [name, reading] : readings_) {
    if (reading.health) {
      brokers.push_back({name, &*reading.health, {}, reading.health->collected_at_ms, reading.node_id});
      parts.push_back({name, &reading.topics});
    } else {
      brokers.push_back({.name = name, .error = reading.error, .node = reading.node});
    }
  }
  return diagnose(brokers, wire::merge_by_topic(parts), options, proxies_);
}

}  // namespace rq::diagnosis
