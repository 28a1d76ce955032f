// Every refusal ends. A drill brings about one cause again and again, at times for longer than any timer of the product. Each
// time the same clients must be refused while it lasts, and be served again within a bound after it has gone.
#pragma once

#include <functional>

#include "sim/drills/scene.h"

namespace rq::sim::drills {

struct Refusal {
  std::function<void(bool present)> cause;
  std::function<bool()> serves;  // one attempt of the clients
  Number onset = kAtOnce, bound = kAtOnce;
  Number longest = 400'000;  // for which the cause can be kept up
};

void check_that_it_ends(Scene& s, const Refusal& refusal);

// One attempt of a new producer. `reported` is the length of the series of refusals that the program reports, from the third on.
std::function<bool()> admission_at(Scene& s, const std::string& host, const std::function<std::uint64_t()>& reported);

bool is_accepted(Client& producer, Text topic = "t", Text body = "m");
int status_of(Scene& s, const std::string& host, Text method, Text target, Text token = "");  // 0: no response
std::string auth_with(Text secret);

}  // namespace rq::sim::drills
