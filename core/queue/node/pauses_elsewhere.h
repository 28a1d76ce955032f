// The Topics and Channels that at least one other owner has paused and none has not, according to discovery. It also covers those
// that this Broker lacks, so one that is created here is held from its first moment.
//
//  I1 A pause ends with a complete answer without it, or with any answer that shows an owner that delivers. An incomplete answer
//     that merely lacks it may lack the owner that has paused.
//  I2 An answer that is older than an earlier one ends no pause.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/queue/api/requests.h"

namespace rq::queue {

class PausesElsewhere {
 public:
  // Beyond this many, an incomplete answer also ends the pauses that it merely lacks.
  static constexpr std::size_t kNamesMax = 65'536;

  // `channel` is empty for the pause of the Topic itself.
  bool has(std::string_view topic, std::string_view channel) const;
  struct Change {
    bool began = false, ended = false;  // some pause
  };
  Change take(const OwnersAnswer& answer);
  void restore(const std::string& topic, const std::string& channel) {
    names_ += paused_[topic].insert(channel).second ? 1u : 0u;
  }

  using Names = std::set<std::string, std::less<>>;
  const std::map<std::string, Names, std::less<>>& names() const { return paused_; }

 private:
  std::map<std::string, Names, std::less<>> paused_;  // by Topic
  std::size_t names_ = 0;
  std::optional<Instant> newest_;
};

}  // namespace rq::queue
