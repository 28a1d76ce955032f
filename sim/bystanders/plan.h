// What one seed of the bystander simulation does. Sizes are scaled down, and the Broker's times and rules are the defaults.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/base/random.h"
#include "core/config/config.h"
#include "sim/kit/plan_text.h"

namespace rq::sim::bystanders {

struct Plan : WrittenPlan<Plan> {
  static constexpr std::int64_t kBodyBytes = 200, kExportBytes = 4'000;
  static constexpr std::int64_t kAgeSeconds = 20;  // queue.message_retention_seconds, with `aged`
  static constexpr std::int64_t kBeginMs = 10'000;
  static constexpr std::int64_t kVolumeBytes = 12 << 20;  // of a short volume

  // The installation and its ordinary workload.
  std::int64_t level = 3, unsynced_finishes = 0;
  std::int64_t rdy = 32, batch = 2, deliveries = 2, retry_ms = 0;
  std::int64_t iops = 3'000, disk_mib = 125;  // per second, as on gp3
  std::int64_t segments = 4, eviction = 0;    // A short volume has room for so many segments.

  // The troubles, which are off at 0. The first three are numbers of messages that come at once.
  std::int64_t poison = 0;                       // The handler of orders/billing always fails on these.
  std::int64_t aged = 0;                         // They pass their age while the consumer of orders/billing is away.
  std::int64_t delays = 0;                       // They are due when the trouble ends. Each Topic of `history` gets a few too.
  std::int64_t outage = 0;                       // The handler of orders/billing fails on everything.
  std::int64_t abandoned = 0;                    // Nobody reads orders/legacy.
  std::int64_t full_topic = 0;                   // Nobody reads exports, whose limit refuses (1) or drops (2).
  std::int64_t full_letters = 0;                 // The letters of `poison` have a limit (1), and so has their own Topic (2).
  std::int64_t heavy_letters = 0;                // Large letters fill a short volume.
  std::int64_t failing = 0;                      // So many Channels of reports fail on a backlog of two fifths of a short volume.
  std::int64_t own_topics = 0;                   // Each of those Channels has a Topic, and their backlogs take two thirds.
  std::int64_t crowded = 0;                      // Other files take 77 % of a large volume.
  std::int64_t history = 0, history_s = 86'400;  // So many Topics get more than a short volume holds, and are consumed.
  std::int64_t restart = 0, restart_ms = 0;      // A stop (1), a kill (2) or a power loss (3), so long after the peak.

  std::int64_t late_peak = 0;  // The other troubles wait until the volume is short.
  std::int64_t discards = 0;   // The person on call discards what is stuck: refused messages by emptying (1) or purging (2).

  static std::span<const Key> keys();
  static Plan draw(const Random& random);

  bool short_volume() const { return history > 0 || heavy_letters > 0 || failing > 0; }
  // The manual warns of these: letters stay until somebody takes them, and below level 3 a delay keeps all that follows it.
  bool publishes_may_fill_volume() const {
    const bool much_follows = history > 0 || poison + aged + delays > 0 || full_topic > 1;  // It gets what the letters have left.
    return heavy_letters > 0 || (failing > 0 && much_follows) || (history > 0 && delays > 0 && level < 3);
  }
  // The copies of letters may cause disk pressure too, but never an eviction.
  bool may_fill_volume() const { return publishes_may_fill_volume() || (failing > 0 && eviction == 0); }
  bool may_evict() const { return eviction > 0 && publishes_may_fill_volume(); }
  bool long_history() const { return history > 0 && history_s > 90; }  // It outlasts the bootstrap window.
  std::int64_t peak_ms() const { return late_peak > 0 ? end_ms() - 100'000 : 35'000; }
  std::int64_t end_ms() const { return short_volume() ? 335'000 : 135'000; }

  std::string topic_of_report(std::int64_t channel) const;  // of `failing`
  std::int64_t limit_of(std::string_view topic) const;      // in bytes, or 0
  broker::Config config() const;
  std::string topics_file() const;
};

}  // namespace rq::sim::bystanders
