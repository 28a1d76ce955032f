// The way of the declared Topics to the Brokers: a file in their ConfigMap, which they reload without a restart.
//
//  I1 A new queue's Brokers read the file from the start. In an older one, the first entry changes the revision. A Broker that
//     reads the file keeps it in use, also when it has no entries.
//  I2 Invalid entries are never written, so the last valid ones stay. Only those of spec.topics are a defect of the queue.
//  I3 A change waits for no silent Broker and no preflight, because somebody may be raising a limit during an incident.
//  I4 TopicsApplied follows what the Brokers report, and not what was written.
//  I5 A Broker of 0.17.0 cannot start with a schedule that has a time zone. Such a schedule is left out until every Broker reads
//     it, and from then on the preflight blocks that image.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/declared/declarations.h"
#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"
#include "core/operator/objects/report.h"

namespace rq::op {

class TopicsFile {
 public:
  TopicsFile(const Observation& seen, const Spec& spec);

  const std::string& defect() const { return defect_; }             // names the entry and the key; empty: none
  const std::optional<std::string>& text() const { return text_; }  // while it is valid and in use
  std::string_view record() const;                                  // of the sources, which goes with the text; empty: none
  bool keeps_history() const { return keeps_history_; }
  bool has_time_zones() const { return has_time_zones_; }  // The text has.
  const declared::Homes& homes() const { return homes_; }  // A Broker's node ID is its ordinal plus one.

  // For a pass that does not write the whole ConfigMap, and to make kubelets refresh it.
  std::vector<Step> steps(bool writes_config_map) const;
  std::optional<Condition> condition(std::int64_t brokers) const;

 private:
  enum class Lag : std::uint8_t { none, pending, rejected };  // from the least to the most lasting
  struct Standing {
    Lag lag = Lag::none;
    std::string why{};
  };
  std::optional<declared::Declarations> read_spec_topics(const Spec& spec);
  Standing standing_of(const Pod& pod) const;
  bool is_stored() const;

  const Observation& seen_;
  const Json* const config_map_;
  std::string defect_, warning_;
  std::optional<std::string> text_;
  declared::Homes homes_;
  std::int64_t crc32c_ = 0;
  bool has_entries_ = false, keeps_history_ = false;
  bool has_time_zones_ = false, withholds_schedules_ = false;  // I5
};

}  // namespace rq::op
