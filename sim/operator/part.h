// A part of the joint simulation: an oracle, a fault or an actor, in a file of its own. To add one, derive from Part, override
// the steps that it needs, and list its factory in parts.cc. A part reports with Site::fail(), keeps figures with Site::count()
// and Site::peak(), and takes its rates from keys in plan.h.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/operator/deed.h"
#include "sim/operator/site.h"
#include "sim/operator/traffic.h"

namespace rq::sim::ops {

class Part {
 public:
  Part(Site& site, Traffic& traffic) : site_(site), traffic_(traffic) {}
  virtual ~Part() = default;
  Part(const Part&) = delete;

  // The steps of a seed, in their order. The last two may run the world with Site::wait() and Site::get().
  virtual void begin() {}  // The RustQueue exists and has no Pods yet. Put faults on Site::timetable() here.
  virtual void heal() {}   // The faults end. Undo only what the manual tells a person to undo, and count it.
  virtual void probe() {}  // The cluster has settled. Consumers run, and the regular producers have stopped.
  virtual void audit() {}  // Every message is delivered, the clients have left, and the operators are quiet.

  virtual bool busy() const { return false; }  // The faults go on past safety_ms while a part says so.

  // What is wrong with an operator's write to the API server, or with its request to a Broker; empty: nothing. `queue` is the
  // RustQueue as that reconcile pass read it.
  virtual std::string defect_of(const Deed&, const kube::Json& /*queue*/) { return {}; }
  virtual std::string defect_of_call(const Tap::Request&, const SeenPass&, const kube::Json& /*queue*/) { return {}; }

 protected:
  Site& site_;
  Traffic& traffic_;
};

using Parts = std::vector<std::unique_ptr<Part>>;
Parts make_parts(Site& site, Traffic& traffic);

}  // namespace rq::sim::ops
