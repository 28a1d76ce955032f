// The state of an imported Topic's Channels. They share one log, so each has finished the messages that its queue lacked.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "core/migration/topic_messages.h"
#include "core/storage/format/image.h"

namespace rq::migration {

class ChannelMarks {
 public:
  ChannelMarks(Job& job, const SourceTopic& topic);

  void add(const SourceMessage& message);  // at the next position
  bool finish();                           // false if it has refused the import
  storage::ChannelImage take(std::size_t channel) { return std::move(channels_[channel].image); }

 private:
  struct Marks {
    storage::ChannelImage image;
    storage::Position last = 0;  // the newest position that the Channel has to deliver
    std::uint64_t ranges = 0;
  };
  void hold(Marks& channel);
  void skip_to(Marks& channel, storage::Position position);
  void keep_attempts(Marks& channel, std::uint16_t attempts);

  Job& job_;
  const SourceTopic& topic_;
  std::vector<Marks> channels_;
  storage::Position position_ = 0;
};

}  // namespace rq::migration
