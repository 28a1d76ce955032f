// The injector's record: which part of the world was troubled, and from when until when. The rule of availability takes its
// excuses from here alone, so the product cannot excuse itself with a status or a metric.
//
//  I1 Only code that injects a fault or gives a user's command writes to it.
//  I2 An entry covers one part, such as a Broker or the way between two programs, for one span of time.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "io/sim/recorder.h"

namespace rq::sim::cluster {

class Excuses {
 public:
  Excuses(Recorder& recorder, const char* state) : recorder_(recorder), state_(state) {}  // It records "PART is STATE".

  // The name of the way between two parts, in either direction.
  static std::string way(const std::string& one, const std::string& other) {
    return std::min(one, other) + " <-> " + std::max(one, other);
  }

  // Without `until`, the trouble lasts until end().
  void add(const std::string& part, Instant from, Instant until = Instant::never()) {
    recorder_.fault(fmt::format("{} is {}{}", part, state_,
                                until == Instant::never() ? "" : fmt::format(" for {} ms", (until - from) / kMillisecond)));
    spans_[part].push_back({from, until});
  }
  void end(const std::string& part, Instant now) {
    for (Span& span : spans_[part]) {
      if (span.until != Instant::never()) continue;
      span.until = now;
      recorder_.fault(fmt::format("{} is no longer {}", part, state_));
    }
  }

  // Whether the part was troubled at any time from `from` to `until`.
  bool troubled(std::string_view part, Instant from, Instant until) const {
    const auto at = spans_.find(part);
    return at != spans_.end() &&
           std::ranges::any_of(at->second, [&](const Span& span) { return span.from <= until && span.until >= from; });
  }

 private:
  struct Span {
    Instant from, until;
  };
  Recorder& recorder_;
  const char* state_;
  std::map<std::string, std::vector<Span>, std::less<>> spans_;
};

}  // namespace rq::sim::cluster
