#include "core/console/homes.h"

#include <algorithm>

namespace rq::console {

// The files of the responding Brokers count, because a silent one may have missed a change.
Homes::Homes(const Snapshot::View& view) {
  const bool any_answers = std::ranges::any_of(view.brokers, [](const auto& each) { return each.second.answers; });
  for (const auto& [name, broker] : view.brokers)
    if (broker.head && broker.answers == any_answers)
      for (const wire::Home& home : broker.head->health.homes) rows_.try_emplace(home.node_id, Row{&home});
  for (const auto& [name, broker] : view.brokers) {
    const auto row = rows_.find(broker.node_id().value_or(0));
    if (row == rows_.end() || (!broker.answers && !row->second.broker.empty())) continue;
    row->second.broker = name;
    if (!broker.answers) continue;
    const wire::Health& health = broker.head->health;
    row->second.trouble = health.publish_ready ? "" : health.draining ? "draining" : "refusing";
  }
}

std::string_view Homes::trouble_of(std::uint64_t node_id) const {
  const auto row = rows_.find(node_id);
  return row == rows_.end() ? "" : row->second.trouble;
}

void Homes::put(JsonWriter& json) const {
  json.begin_array();
  for (const auto& [node_id, row] : rows_) {
    json.begin_object().key("node_id").value(node_id).key("broker").text_or_null(row.broker);
    json.key("state").value(row.trouble.empty() ? "ready" : row.trouble).key("entries").begin_array();
    if (row.home->entries.empty()) json.value(row.home->topic);  // That is all that a Broker of 0.17.0 says.
    for (const std::string& entry : row.home->entries) json.value(entry);
    json.end_array().key("entry_count").value(std::max<std::uint64_t>(row.home->entry_count, 1)).end_object();
  }
  json.end_array();
}

}  // namespace rq::console
