// The storage feature level of a queue.
//
//  I1 It never goes down.
//  I2 In a StatefulSet that adopts, a Broker opens data of a higher level at that level. The queue takes a level only if every
//     Broker has it, so one retained volume raises no other. In an older StatefulSet it takes the highest.
//  I3 Taking a level that every Broker has keeps the revision, and so replaces no Pod.
//  I4 Unless the spec has a level, an empty volume gets that of the other Brokers, or the highest if there are none. The queue
//     then takes it by I2. The level for new data never rises, and falls to that of retained volumes once they have answered.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"
#include "core/operator/objects/report.h"

namespace rq::op {

class StorageLevel {
 public:
  // `set`: the Brokers' StatefulSet, or null. Of `blueprint` it reads the spec as it was given, and `has_had_brokers`.
  StorageLevel(const Observation& seen, const Json* set, const Blueprint& blueprint);

  std::int64_t floor() const { return floor_; }  // below which the Brokers are not configured, whatever the spec says
  std::int64_t expected() const;                 // of a Broker with new data, if the spec asks for no more
  void describe(Blueprint& blueprint) const;     // after its `secret` is known
  std::optional<Event> change() const;           // of the level that the Brokers are told
  std::optional<Condition> condition() const;    // Nothing leaves the condition as it is.

 private:
  std::int64_t wanted() const;
  std::int64_t annotation(std::string_view name) const;  // 0: there is none
  std::string levels_text() const;

  const Observation& seen_;
  const Json* const set_;
  const std::int64_t asked_, told_;
  const bool is_stated_, adopts_;
  std::int64_t floor_ = 1, new_data_ = 0;
  std::int64_t lowest_ = 0, highest_ = 0;  // of the Brokers. The lowest is 0 unless all of them have answered.
  std::int64_t adopted_from_ = 0;          // the level of which the revision is computed; 0: the wanted one
};

}  // namespace rq::op
