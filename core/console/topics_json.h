// Rows of the snapshot: a Topic over all Brokers, and as one of them has it.
#pragma once

#include <string>
#include <vector>

#include "core/base/json_writer.h"
#include "core/console/homes.h"
#include "core/console/managed.h"
#include "core/console/snapshot.h"

namespace rq::console {

class TopicsJson {
 public:
  // `suffix` ends the names of dead-letter Topics.
  TopicsJson(const Snapshot::View& view, std::string suffix);
  void put_topic(JsonWriter& json, const Topic& topic) const;

 private:
  void put_channel(JsonWriter& json, const Topic& topic, const Channel& channel) const;
  bool is_complete(const wire::Missing& missing) const;
  void put_declared(JsonWriter& json, const Topic& topic) const;
  void put_missing(JsonWriter& json, const wire::Missing& missing) const;
  std::optional<std::uint64_t> oldest_waiting_ms(const Channel& channel) const;

  const Snapshot::View& view_;
  const Homes homes_;
  const std::string suffix_;
  // A Broker that was never read may hold any Topic, and so may one without a Pod, which has no name.
  std::vector<std::string_view> unread_;
  bool lacks_pod_;
};

void put_observed(JsonWriter& json, const TopicCounts& topic);

}  // namespace rq::console
