// What the controller remembers of each Broker between passes, since no Broker says it: for how long it has been draining, and
// whether it was unready before that. A drain hides every other reason.
//
//  I1 Forgetting is safe. A new leader waits longer than its predecessor would have, and never less.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"

namespace rq::op {

class BrokerHistory {
 public:
  // Learns from the answers of this pass, and fills in their `draining_ns` and `ailing`.
  void recall(const std::vector<Pod>& brokers, std::map<std::string, Answer>& answers, Instant now);
  void note(const Pod& pod, const Command& obeyed, Instant now);
  void clear() { by_uid_.clear(); }

 private:
  struct Entry {
    std::optional<Instant> draining_since;
    bool frozen = false, ailing = false;
  };
  std::map<std::string, Entry> by_uid_;
};

}  // namespace rq::op
