// Remembers on which Brokers a Topic has just been at its size limit. Such a Broker is healthy, and takes every other Topic.
//
//  I1 A pair is avoided for kAvoidNs after its latest refusal. The time is short and fixed, because consumers make room at any
//     moment.
//  I2 At most kTopicsMax Topics are remembered. A Topic beyond that is tried on every Broker.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/wire/producers.h"

namespace rq::proxy {

class FullTopics {
 public:
  static constexpr std::int64_t kAvoidNs = kSecond;
  static constexpr std::size_t kTopicsMax = 4'096;

  void note(std::string_view topic, const wire::Producer& broker, Instant now);
  bool any(Instant now) const { return now < last_until_; }
  bool is_full(std::string_view topic, const wire::Producer& broker, Instant now) const;

 private:
  struct Refusal {
    wire::Producer broker;
    Instant until;
  };

  std::map<std::string, std::vector<Refusal>, std::less<>> topics_;
  Instant last_until_{}, sweep_at_{};
};

}  // namespace rq::proxy
