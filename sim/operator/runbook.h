// The person who looks after the cluster once the faults have ended. They take back their own mistakes, and otherwise act only
// when the status asks for it, as docs/operations/kubernetes.md says. Each action is counted as "manual: ...".
#pragma once

#include <string>

#include "sim/operator/site.h"

namespace rq::sim::ops {

class Runbook {
 public:
  explicit Runbook(Site& site) : site_(site) {}

  void begin();             // ends the faults, the maintenance and the mistakes
  void follow();            // reads the status, and does what the manual says for it
  std::string unsettled();  // how the cluster differs from its spec; empty: it does not

 private:
  void act(const char* name, std::string_view spec);
  void mend_nodes();
  void call_off_scale_down();
  std::string unsettled_brokers();
  std::string unsettled_front();

  Site& site_;
  std::int64_t retries_ = 0;
};

// Between the storms of a walk: ends the faults, and sets every control so that a rollout can run.
void reset(Site& site);

}  // namespace rq::sim::ops
