// What the latest round over the Brokers saw, as far as it decides about changes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/manage/resource.h"

namespace rq::manage {

struct SeenChannel {
  std::string name;
  std::vector<std::string> owners;
  std::uint64_t depth = 0, in_flight = 0, deferred = 0;
  bool paused = false, ephemeral = false;
  bool declared = false;  // by the topics file
};

struct SeenTopic {
  std::string name;
  std::vector<std::string> owners;
  bool paused = false;
  DeliveryPolicy policy{};
  bool policies_differ = false;  // among its owners
  bool declared = false;         // by its exact name in the topics file
  std::optional<DeliveryPolicy> declared_policy{};
  std::uint64_t stored = 0, depth = 0, in_flight = 0, deferred = 0;
  std::vector<SeenChannel> channels;  // in the order of their names
};
using SeenTopics = std::vector<SeenTopic>;  // in the order of their names

struct SeenBroker {
  std::string name, address;
  std::uint64_t revision = 0;  // of its registry
  std::string tail{};          // as in core/wire/tail.h
  std::string trouble{};       // why nothing can be changed there; empty: it can
  bool has_room = false;       // for a new Topic: it neither drains nor is short of disk space
  std::uint64_t available_bytes = 0, topics = 0, connections = 0;
  std::string start_id{};  // that the revision belongs to
};

struct Seen {
  Instant began{};  // the round
  WallTime at{};
  std::string trouble{};            // why it is not complete; empty: every Broker answered
  std::uint64_t fences = 0;         // that every Broker had been given by then: Fences::serial
  std::vector<SeenBroker> brokers;  // in the order of their names
  SeenTopics topics;
  bool same_topics = false;  // as in the round before: they are left out

  const SeenBroker* broker(std::string_view name) const { return find(brokers, name); }
  std::vector<std::string> broker_names() const {
    std::vector<std::string> names;
    for (const SeenBroker& one : brokers) names.push_back(one.name);
    return names;
  }
  const SeenTopic* topic(std::string_view name) const { return find(topics, name); }
  const SeenChannel* channel(const Target& target) const {
    const SeenTopic* in = topic(target.topic);
    return in == nullptr ? nullptr : find(in->channels, target.channel);
  }

 private:
  template <class Row>
  static const Row* find(const std::vector<Row>& rows, std::string_view name) {
    const auto at = std::lower_bound(rows.begin(), rows.end(), name,
                                     [](const Row& row, std::string_view wanted) { return row.name < wanted; });
    return at == rows.end() || at->name != name ? nullptr : &*at;
  }
};

}  // namespace rq::manage
