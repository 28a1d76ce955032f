// The messages of a Topic without files. Each stays while a Channel holds it. A full queue drops the newest message, and the
// publish succeeds. For a Topic with files, every function but append() does nothing.
//
//  I1 While the Topic is opening, it holds each message that was kept, from the first on, so every Channel that is created
//     meanwhile gets all of them. The opening ends before a Channel goes or messages are discarded.
//  I2 At the node's budget, the Topic that holds most loses messages. Its rank is an upper bound of what it holds, and is
//     corrected only when it comes first, so a Topic whose consumers keep up does not touch the ranking.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "core/queue/topic/publisher.h"
#include "core/storage/log/memory_log.h"

namespace rq::queue {

class MemoryMessages {
 public:
  MemoryMessages(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}
  MemoryMessages(const MemoryMessages&) = delete;
  ~MemoryMessages() { rank(0); }

  std::unique_ptr<storage::MessageLog> make_log();
  bool in_use() const { return log_ != nullptr; }
  void forget_log();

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
  struct Taker {
    ChannelLane* lane;
    std::uint64_t room;  // for the rest of one publish
  };
  bool append_one(const Slice& body, const MessageMeta& meta, Instant due, std::span<Taker> takers);  // false if nobody keeps it
  bool make_room(const Slice& body, std::span<const Taker> takers);
  MemoryMessages* largest() const;
  void rank(std::uint64_t bytes);
  void shed(Position position);

  Shared& shared_;
  Topic& topic_;
  storage::MemoryLog* log_ = nullptr;  // the Topic owns it
  std::uint64_t ranked_bytes_ = 0;
  bool opening_ = false, open_wanted_ = false;
  std::vector<Position> opening_held_;
};

}  // namespace rq::queue
