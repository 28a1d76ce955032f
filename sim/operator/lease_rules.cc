// The operators' Lease, by the simulation's clock and whatever the operators' own clocks say:
//
//  JL1 Nobody takes the Lease from its holder before its duration has passed since the last renewal.
//  JL2 The holder changes nothing once that duration has passed.
#include <fmt/format.h>

#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

class LeaseRules final : public Part {
 public:
  using Part::Part;

  void begin() override {
    site_.on_change.emplace_back([this](const Change& change) {
      if (change.place.kind->name != "Lease" || change.place.name != "rustqueue-operator-leader" || change.after == nullptr)
        return;
      const Instant now = site_.world().now();
      const std::string_view holder = kube::text_at(*change.after, {"spec", "holderIdentity"});
      if (!holder_.empty() && !holder.empty() && holder != holder_ && now < expires_)
        site_.fail(fmt::format("JL1: {} takes the Lease of {} {} ms early", holder, holder_, (expires_ - now) / kMillisecond));
      holder_ = holder;
      expires_ = now + kube::number_at(*change.after, {"spec", "leaseDurationSeconds"}).value_or(0) * kSecond;
    });
  }

  std::string defect_of(const Deed& deed, const kube::Json&) override {
    const bool late = deed.agent == holder_ && site_.world().now() > expires_ + kSecond;
    return late ? fmt::format("JL2: {} after the Lease of {} has expired", deed.text(), holder_) : "";
  }

 private:
  std::string holder_;
  Instant expires_{};
};

}  // namespace

std::unique_ptr<Part> lease_rules(Site& site, Traffic& traffic) { return std::make_unique<LeaseRules>(site, traffic); }

}  // namespace rq::sim::ops
