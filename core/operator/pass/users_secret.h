// The Secret of spec.usersSecretName, from which Brokers read their users file.
//
//  I1 A Broker refuses to start with an invalid file. So a defect ends the pass before anything is written or replaced.
//  I2 Only the Secret's name is part of the Brokers' revision, so an edit restarts nothing.
//  I3 UsersApplied follows what the Brokers report, and not what the Secret holds.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"
#include "core/operator/objects/report.h"

namespace rq::op {

class UsersSecret {
 public:
  explicit UsersSecret(const Observation& seen);

  const std::string& defect() const { return defect_; }
  bool awaits_template() const;  // The spec has users, but they have not passed the preflight and reached the StatefulSet yet.
  std::vector<Step> steps() const;
  void add_conditions(std::int64_t brokers, std::vector<Condition>& out) const;

 private:
  Condition applied(std::int64_t brokers) const;

  const Observation& seen_;
  const std::string name_;
  std::string defect_, version_;
  std::int64_t crc32c_ = 0;
};

}  // namespace rq::op
