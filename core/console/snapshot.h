// What a cluster looks like: the latest of its site and its Brokers, what follows from it, and the trend. Pure; it lives on a
// worker (core/console/pages.h).
//
//  I1 A Broker that does not answer keeps what it said last, which is only in the sums named `missing`.
//  I2 A round that could not learn who the Brokers are changes nothing but that: it is not complete, and why.
//  I3 Catalogs of different rounds may show a state that never was, such as consumers on only some owners. So a new anomaly of
//     a Topic appears only once each of its owners has been read in the round that raised it, or later.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/console/managed.h"
#include "core/console/observation.h"
#include "core/console/site.h"
#include "core/console/trend.h"
#include "core/diagnosis/diagnosis.h"

namespace rq::console {

// What one Broker said in a round.
struct Heard {
  std::string name;
  std::optional<Head> head;        // nothing: `error` says why
  std::optional<Catalog> catalog;  // when it was asked for
  std::string error;
  bool unmanaged = false;  // it takes no changes: that is switched off
};

struct Round {
  WallTime at;
  std::string failure;  // why nobody knows who the Brokers are; then there is no more
  Site site;
  std::vector<Heard> heard;          // one for each place, in their order
  std::optional<Managed> managed{};  // where Topics can be changed
};

using Anomaly = diagnosis::Finding;

enum class Form : std::uint8_t {
  whole,          // everything, the Topics once more in what each Broker said
  topics_once,    // without those
  without_topics  // for who has them already
};
inline constexpr std::size_t kForms = 3;

class Snapshot {
 public:
  static constexpr std::uint64_t kRateIntervalMsMin = 900;  // Two counts that are closer together give no meaningful rate.

  // `serial`: of this process, so that what a page keeps from an earlier one never looks current.
  Snapshot(std::size_t samples_max, std::string serial, std::uint64_t grace_seconds = diagnosis::Options{}.grace_seconds);

  void take(Round round);
  bool known() const { return known_; }
  const std::string& stamp() const { return stamp_; }  // of the Topics: another one when they changed
  std::string json(Form form) const;
  std::optional<manage::Seen> take_seen() { return std::exchange(seen_, std::nullopt); }  // of a round with `managed`
  const std::set<std::string>& outdated() const { return outdated_; }  // Brokers for whose next catalog an anomaly waits (I3)

  struct Broker {
    Place place;
    std::optional<Head> head;
    std::optional<Catalog> catalog;
    std::int64_t seen_at_ms = 0, catalog_at_ms = 0;
    std::uint64_t catalog_round = 0;
    std::uint64_t finished = 0, dead_letters = 0;  // when the catalog was read
    bool answers = false, unmanaged = false;
    std::string error;

    std::optional<std::uint64_t> node_id() const;  // as it last said
  };

  // What the dead-letter Topics hold. A letter is kept once, but waits in each Channel of its Topic.
  struct Letters {
    std::uint64_t kept = 0, waiting = 0;
  };

  // For who writes it.
  struct Sums {
    std::uint64_t stored = 0, depth = 0, waiting = 0, in_flight = 0, deferred = 0;
    std::uint64_t connections = 0, retries = 0, dead_letters = 0, throttled = 0;
    std::uint64_t disk_total = 0, disk_available = 0, segments = 0, segment_bytes = 0;
    wire::BacklogTotals missing;
    std::uint64_t missing_retries = 0, missing_dead_letters = 0;
    Letters letters, missing_letters;
    std::uint64_t disk_used() const;  // thousandths of a percent
  };
  struct View {
    const Site& site;
    const std::map<std::string, Broker>& brokers;
    const std::vector<Topic>& topics;
    const std::vector<Anomaly>& anomalies;
    const std::vector<std::string>& errors;
    const Trend& trend;
    const Sums& sums;
    const std::string& stamp;
    const std::optional<Managed>& managed;
    const manage::Listed& objects;
    std::int64_t at_ms;
    bool complete;
  };

 private:
  void take_broker(const Place& place, Heard heard, std::int64_t at_ms);
  void add_up();
  void look_at_management(Managed managed, bool counted);
  void judge();
  void add_confirmed(std::vector<Anomaly> suspected);
  void add_sample();

  const std::string serial_;
  const std::uint64_t grace_seconds_;
  bool known_ = false, complete_ = false;
  std::int64_t at_ms_ = 0;
  Site site_;
  std::map<std::string, Broker> brokers_;
  std::vector<Topic> topics_;  // of names in brokers_
  std::uint64_t changes_ = 0;  // of the Topics
  std::string stamp_;
  std::vector<std::string> errors_;
  std::vector<Anomaly> anomalies_;
  std::uint64_t round_ = 0;
  std::map<std::string, std::uint64_t> raised_in_;  // "code subject": the newest catalog's round when it was first suspected
  std::set<std::string> outdated_;
  Sums sums_;
  Trend trend_;
  std::optional<Managed> managed_;
  manage::Listed rows_;  // that topics_ point to
  std::optional<manage::Seen> seen_;
  bool topics_told_ = false;  // by the latest seen_
};

std::string snapshot_json(const Snapshot::View& view, Form form);

}  // namespace rq::console
