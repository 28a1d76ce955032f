// When an operator may change the Brokers' objects: their StatefulSet, configuration, budget and NetworkPolicy.
//
//  JP1 After a probe of its own has shown that the image will do, for this retryNonce, size of messages and storage level.
//  JP2 Not while a Broker is down, unless that one cannot start and gets a new template by it.
//  JP3 Not while a volume that it asked to grow is too small.
//  JP4 Not in a pass that says that it waits for a preflight, for storage, or for the answer of a replaced Broker.
//
// Two changes wait for less: a configuration that is gone is put back at any time, and another number of Brokers needs JP1 alone.
// The budget also follows at any time which Broker a scale-down is emptying, and whether that one lacks a Node.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/operator/deed.h"
#include "sim/operator/site.h"

namespace rq::sim::ops {

// Which Broker the budget leaves out, and for which one it refuses evictions.
std::string exceptions_of(const kube::Json& budget);

class Gates {
 public:
  explicit Gates(Site& site) : site_(site) {}

  void on_change(const Change& change);  // of the API server
  void begin(SeenPass& pass);
  std::string defect_of(const Deed& deed, const kube::Json& queue);  // empty: none. `queue`: as the pass read it

 private:
  static bool is_for_brokers(const Deed& deed);
  static bool changes_exclusion(const Deed& deed);
  std::string defect_of_image(const Deed& deed, const kube::Json& queue) const;
  std::string defect_of_brokers(const Deed& deed) const;
  std::string defect_of_volume(const Deed& deed, const kube::Json& queue) const;
  std::pair<std::string, std::uint64_t> life_of(const Deed& deed) const;

  Site& site_;
  std::map<std::string, std::set<std::string>> probes_;      // their names, by what they were made for
  std::map<std::string, std::int64_t> passed_;               // by name: the highest storage level that the image writes
  std::set<std::pair<std::string, std::uint64_t>> growers_;  // processes that asked the first Broker's volume to grow
};

}  // namespace rq::sim::ops
