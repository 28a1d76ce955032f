// Remembers which Broker was last named as a Topic's home. That is only a guess: the Brokers enforce homes, so a wrong one costs
// a hop and breaks nothing.
//
//  I1 A guess lasts until a refusal names another home, or another Broker stores a publish of the Topic.
//  I2 A home whose setting was removed refuses nothing, so one in kRecheckEvery publishes goes to another Broker to find out.
//  I3 While a home takes no publishes, one of them in each kAskNs may ask another Broker whether the Topic has moved.
//  I4 At most kTopicsMax Topics are remembered, and the latest is always among them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace rq::proxy {

class Homes {
 public:
  static constexpr std::size_t kTopicsMax = 4'096;
  static constexpr std::uint32_t kRecheckEvery = 1'024;
  static constexpr std::int64_t kAskNs = kSecond;

  std::uint64_t of(std::string_view topic) const;  // a node ID; 0 if none is known
  std::size_t size() const { return topics_.size(); }

  void note(std::string_view topic, std::uint64_t home, Instant now);
  void on_stored(std::string_view topic, std::uint64_t node_id);

  // Both say whether this publish should go to another Broker than the home, which must be known.
  bool take_recheck(std::string_view topic);               // I2
  bool take_request(std::string_view topic, Instant now);  // I3

 private:
  struct Guess {
    std::uint64_t home = 0;
    Instant ask_at;
    std::uint32_t publishes = 0;
  };
  Guess& known(std::string_view topic);

  std::map<std::string, Guess, std::less<>> topics_;
};

}  // namespace rq::proxy
