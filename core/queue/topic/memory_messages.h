// The messages of a Topic without files. Each stays while a Channel holds it. A full queue drops the newest message, and the
// publish succeeds. For a Topic with files, every function but append() does nothing.
//
//  I1 While the Topic is opening, it holds each message that was kept, from the first on, so every Channel that is created
//     meanwhile gets all of them. The opening ends before a Channel goes or messages are discarded.
#pragma once

#include <memory>
#include <vector>

#include "core/queue/topic/publisher.h"
#include "core/storage/memory_log.h"

namespace rq::queue {

class MemoryMessages {
 public:
  MemoryMessages(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  std::unique_ptr<storage::MessageLog> make_log();
  bool in_use() const { return log_ != nullptr; }
  void forget_log() { log_ = nullptr; }

  void append(const Publish& request, MessageId first_id, Now now);
  void hold_for(ChannelLane& lane);                  // a new Channel
  void let_go(ChannelLane& lane, Position through);  // of everything up to there, finished or not
  void let_go_of_finished(ChannelLane& lane);
  void drop_unheld(Position through);

  // --- waiting for the Channels that others know (Engine::keep_for_known_channels)
  bool opening() const { return opening_; }
  void want_open();  // once the operations that wait are done
  bool open_wanted() const { return open_wanted_; }
  void end_opening();
  std::size_t held_for_opening() const { return opening_held_.size(); }

 private:
  bool has_queue_room(const ChannelLane& lane) const;

  Shared& shared_;
  Topic& topic_;
  storage::MemoryLog* log_ = nullptr;  // the Topic owns it
  bool opening_ = false, open_wanted_ = false;
  std::vector<Position> opening_held_;
};

}  // namespace rq::queue
