// Topics and Channels as the topics file declares them. They are configuration and not state: only a declared TTL is stored.
//
//  I1 The entry with a Topic's exact name wins, and then the one with the longest prefix. Entries never merge.
//  I2 No entry matches an ephemeral name, and no prefix matches a dead-letter Topic. That has only its source's size limit.
//  I3 An entry with a schedule, with unique IDs, or with a Channel that has a limit, has a home.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/rate.h"
#include "core/declared/schedule.h"

namespace rq::declared {

struct Channel {
  std::string name;
  std::optional<std::uint64_t> max_deliveries{};  // 0 means no limit, and without a value the Broker's own limit applies.
  Rate rate{};                                    // of deliveries to all its consumers
  std::uint64_t max_running = 0;                  // messages with a lease; 0 means no limit.
  std::uint64_t max_running_per_key = 0;          // started and unfinished messages; likewise
  Rate rate_per_key{};
  bool operator==(const Channel&) const = default;

  bool has_limit() const { return rate.runs > 0 || max_running > 0 || max_running_per_key > 0 || rate_per_key.runs > 0; }
};

enum class Overflow : std::uint8_t { refuse, drop_oldest };

// The files or ConfigMaps that an entry comes from. They are only shown, so entries are equal whatever their origins.
struct Origins {
  std::vector<std::string> names{};
  bool operator==(const Origins&) const { return true; }
};

struct Entry {
  std::string name;                     // a Topic's name, or a prefix and "*"
  std::uint64_t max_backlog_bytes = 0;  // 0 means no limit.
  Overflow overflow = Overflow::refuse;
  std::uint64_t keep_finished_seconds = 0;
  std::optional<std::uint64_t> ttl_seconds{};     // 0 declares RELIABLE, and without a value nothing is declared.
  std::vector<Channel> channels{};                // sorted by name
  std::uint64_t max_defer_seconds = 0;            // of a publish; 0 leaves it to the Broker.
  std::uint64_t max_lease_seconds = 0;            // of an HTTP worker; likewise
  std::uint64_t home = 0;                         // a node ID; 0 means any Broker. Under --dev it is always 0.
  std::string schedule{};                         // as written; empty without one
  std::optional<Schedule> ticks{};                // what it says
  std::optional<std::uint64_t> unique_seconds{};  // Without a value, the Topic takes no unique IDs.
  bool on_dev_broker = false;                     // That is every Topic's home.
  Origins origins{};
  bool operator==(const Entry&) const = default;

  bool exact() const { return !name.ends_with('*'); }
  const io::Zone* time_zone() const { return ticks ? ticks->zone() : nullptr; }
  bool has_home() const { return home != 0 || on_dev_broker; }
  bool at_home_on(std::uint64_t node_id) const { return home == 0 || home == node_id; }
  const Channel* channel(std::string_view channel_name) const;
};

using Homes = std::map<std::uint64_t, std::string>;  // for each node ID that is a home, the first entry that says so

class Declarations {
 public:
  Declarations() = default;
  explicit Declarations(std::vector<Entry> entries);  // Their names are valid and differ.

  const std::vector<Entry>& entries() const { return entries_; }  // sorted by name
  const Entry* find(std::string_view topic, std::string_view dead_letter_suffix) const;
  Homes homes() const;
  void set_origins(std::string_view entry, std::vector<std::string> names);
  void set_missing_origins(std::string_view name);
  bool operator==(const Declarations&) const = default;

 private:
  const Entry* named(std::string_view name) const;

  std::vector<Entry> entries_;
  bool has_prefixes_ = false;
};

}  // namespace rq::declared
