// Decides where the provisional Channels of one Topic start: when they are added, and when they have to give way.
//
//  I1 A Channel that an unverified discovery has named could be anybody's invention. It leaves room for real Channels, and gives
//     up its oldest messages before they make the Broker refuse or evict anything. Any other one keeps them, like any backlog.
#pragma once

#include <optional>
#include <string>

#include "core/queue/node/shared.h"

namespace rq::queue {

class ProvisionalKeeper {
 public:
  ProvisionalKeeper(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  // Does nothing if the Topic has that Channel or may not get it. `dated`: another Broker had it then.
  void keep(const std::string& name, Instant dated, Now now, std::optional<Position> saved_start = {});
  void keep_remembered(Instant dated, Now now);  // all that Shared::channels_elsewhere has for this Topic
  // Gives up a part of what only unverified Channels hold. False if there is nothing.
  bool give_way();

 private:
  Shared& shared_;
  Topic& topic_;
};

}  // namespace rq::queue
