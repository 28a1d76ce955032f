// Applies discovery's answers about the other owners of this Broker's Topics: provisional Channels, pauses, inherited settings
// and the bootstrap window.
//
//  I1 The window moves only after every Topic has the provisional Channels of that answer. A listed Channel therefore starts no
//     later than the first message that was published after discovery knew it.
//  I2 An answer that is older than the last complete one changes nothing, whichever replica of discovery gave it.
#pragma once

#include <optional>
#include <vector>

#include "core/queue/topic/backlog.h"

namespace rq::queue {

class OtherOwners {
 public:
  OtherOwners(Shared& shared, const TopicTable& topics) : shared_(shared), topics_(topics) {}

  void open(Now now);  // once the Topics are recovered
  void apply(const OwnersAnswer& answer, Now now);
  // Gives up what a deletion has kept for unknown Channels, once there is a complete answer or no hope for one.
  void release_unclaimed(Topic& topic, Now now) const;
  // Adds a row for each provisional Channel of the Topic, or only for `channel` if that is not empty.
  void add_stats(Topic& topic, std::string_view channel, TopicStats& stats) const;
  // Shows a Topic or Channel that the pause of other owners holds as paused. Call it after add_stats().
  void add_pauses(const Topic& topic, TopicStats& stats) const;

 private:
  std::vector<ChannelsElsewhere::Listing> lacking(const OwnersAnswer& answer) const;
  void keep_channels(Topic& topic, const ListedTopic& listed, const OwnersAnswer& answer, Now now);
  void inherit_policy(Topic& topic, const std::optional<DeliveryPolicy>& policy, Instant dated, Now now);
  void inherit_pause(Topic& topic, Instant dated, Now now);
  void inherit_channel_pauses(Topic& topic, Instant dated, Now now);

  Shared& shared_;
  const TopicTable& topics_;
  std::optional<Instant> complete_;  // the date of the last complete answer
};

}  // namespace rq::queue
