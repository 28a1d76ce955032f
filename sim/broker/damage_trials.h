// Trials in which one file of a data directory is damaged and a person follows the manual: start, scrub, and salvage when the
// Broker reports damage. Consumers then drain every Channel, and the result is compared with that of an undamaged copy.
//
//  BD1 `--verify` does not pass a directory that the Broker refuses, and a refusal names the damaged file or its directory.
//  BD2 After one salvage the Broker starts and passes a scrub, and a second salvage finds nothing.
//  BD3 Every delivered body was stored in that Topic.
//  BD4 Only damage to a segment or to the journal loses messages, and only those in that file.
//  BD5 A loss or a redelivery is reported, except in the cases that docs/operations/repair.md lists as undetectable.
//  BD6 A message that is published afterwards reaches every Channel.
//  BD7 A journal from before the last start is refused, and salvage does not replay it.
//  BD8 A start cuts no record that is known to have been durable, and saves the intact ones that it cuts.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "sim/broker/damage.h"

namespace rq::sim {

struct DamageSetting {
  std::uint64_t seed = 0;
  std::uint64_t feature_level = 1;
};

// Returns the first finding, or an empty string.
std::string run_damage_trials(const DataFiles& files, const DamageSetting& setting, Random draws, std::int64_t trials);

}  // namespace rq::sim
