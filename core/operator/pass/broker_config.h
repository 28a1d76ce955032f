// spec.brokerConfig: the Broker's keys that have no field of their own.
//
//  I1 The Broker's own table and rules judge them, together with what the operator sets. A new key needs no edit here.
//  I2 They reach a Broker as variables with plain numbers, because old and new Pods share the file and refuse unknown keys.
//  I3 Another spelling or order of the same values gives the same variables, and so restarts nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/operator/objects/blueprint.h"
#include "core/operator/objects/observation.h"
#include "core/operator/objects/report.h"

namespace rq::op {

struct BrokerConfig {
  std::string defect{}, doubt{};
  Array variables{};
  std::int64_t shutdown_seconds = 0;

  // BrokerConfigApplied, for a cluster that should have so many Brokers. Nothing if it has never used the field.
  std::optional<Condition> condition(const Observation& seen, std::int64_t brokers) const;
};

// `level`: the feature level that the Brokers already have.
BrokerConfig read_broker_config(const Spec& spec, std::int64_t level);

// Why a program would refuse to start with the variables of spec.podTemplate, or empty. The rest of the spec must be valid.
std::string defect_of_extra_variables(const Spec& spec, std::int64_t level);

}  // namespace rq::op
