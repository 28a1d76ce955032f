// The Brokers that the topics file names as homes, and whether each takes publishes.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "core/base/json_writer.h"
#include "core/console/snapshot.h"

namespace rq::console {

// It points into the view.
class Homes {
 public:
  explicit Homes(const Snapshot::View& view);

  std::string_view trouble_of(std::uint64_t node_id) const;  // draining, refusing or down; empty if it is ready, or is no home
  void put(JsonWriter& json) const;

 private:
  struct Row {
    const wire::Home* home;
    std::string_view broker{}, trouble = "down";
  };
  std::map<std::uint64_t, Row> rows_;
};

}  // namespace rq::console
