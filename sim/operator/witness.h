// Follows the operators pass by pass, and holds each request to the rules as it leaves: guard.h, gates.h, status_rules.h,
// access_rules.h and those of the parts. An operator answers for what its pass can have known, however long that pass or the
// network takes.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "sim/operator/gates.h"
#include "sim/operator/guard.h"
#include "sim/operator/part.h"

namespace rq::sim::ops {

class Witness {
 public:
  Witness(Site& site, Traffic& traffic, const Parts& parts)
      : site_(site), traffic_(traffic), parts_(parts), guard_(site), gates_(site) {}
  void begin();

  std::uint64_t writes() const { return writes_; }  // of operators, those of their Lease apart
  const std::string& last_write() const { return last_write_; }
  // A Pod or an object of the cluster about which an operator and the server differ; empty: none.
  std::string illusion();

 private:
  void on_request(const std::string& agent, const Tap::Request& request);
  std::string defect_of(const Deed& deed, const kube::Json& queue);
  std::string defect_of(const Tap::Request& call, const SeenPass& pass, const kube::Json& queue);
  template <class Rule>
  void hold(const SeenPass& pass, const Rule& rule);

  Site& site_;
  Traffic& traffic_;
  const Parts& parts_;
  Guard guard_;
  Gates gates_;
  std::map<std::string, SeenPass> passes_;  // the latest of each operator
  std::uint64_t writes_ = 0;
  std::string last_write_;
};

}  // namespace rq::sim::ops
