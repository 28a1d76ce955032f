// Whether an image, the Brokers that run and their volumes allow the next step.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"

namespace rq::op {

struct Verdict {
  enum class Gate : std::uint8_t {
    ready,
    pending,  // it is being found out, or is on its way
    blocked,  // somebody has to change something
    error,    // what there is makes no sense: the pass fails
  } gate = Gate::ready;
  std::string message{};
  std::vector<Step> steps{};
};

// A Pod that runs the image once and is read when it has ended. Each set of demands has a Pod of its own.
Verdict judge_image(const Blueprint& blueprint, const Observation& seen);
// Pods of earlier demands.
std::vector<Step> remove_old_probes(const Blueprint& blueprint, const Observation& seen);

// Every Broker that runs must already be able to do what is asked for: a level or size that a new image brings comes after it.
struct BrokersVerdict : Verdict {
  std::vector<const Pod*> unreachable;  // Pods that did not answer
};
BrokersVerdict judge_brokers(const Blueprint& blueprint, const Observation& seen, std::string_view skipped);
std::string silence_of(const Observation& seen, const Pod& pod);  // for people: that it has not answered, and why

struct VolumesVerdict : Verdict {
  std::vector<std::string> orphans;  // claims of Brokers beyond the target
  std::set<std::string> to_restart;  // Pods whose file system grows when they start
};
VolumesVerdict judge_volumes(const Blueprint& blueprint, const Observation& seen, std::int64_t desired);
// Why a claim waits for its volume for ever: nobody says which class it has; empty: none does.
std::string claim_without_class(const Observation& seen);

}  // namespace rq::op
