// The unfinished messages of one Channel, or the messages of a Topic that no Channel holds. This is a view for one step of a
// turn: whoever waits looks it up again, because the Topic or the Channel may be gone by then.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "core/queue/topic/topic_table.h"
#include "core/queue/topic/withheld.h"

namespace rq::queue {

class Backlog {
 public:
  // Without a Channel it is the unrouted backlog. Fails for a name that is missing or fenced.
  static std::expected<Backlog, Outcome> find(const Shared& shared, const TopicTable& topics, std::string_view topic,
                                              std::string_view channel, Now now);
  // The letters in a dead-letter Topic. As find(), but it refuses to ignore the durable Channels that hold them.
  static std::expected<Backlog, Outcome> find_letters(const Shared& shared, const TopicTable& topics, std::string_view topic,
                                                      std::string_view via, Now now);
  // Fails if another Channel has the same dead-letter Topic as this one.
  static Outcome letter_ambiguity(const Shared& shared, const TopicTable& topics, std::string_view topic,
                                  std::string_view channel);
  // As letter_ambiguity(), but the Channel must also exist.
  static Outcome check_letter_owner(const Shared& shared, const TopicTable& topics, std::string_view topic,
                                    std::string_view channel, Now now);
  static Backlog of_lane(ChannelLane& lane) { return {lane.topic(), &lane, lane.channel().ack_floor()}; }
  static Backlog of_provisional(Topic& topic, Position start, std::string_view channel);
  // Every stored message, finished or not.
  static Backlog whole_log(Topic& topic) {
    Backlog backlog(topic, nullptr, topic.manifest->expired_through);
    backlog.withheld_.reset();
    return backlog;
  }

  Topic& topic() const { return *topic_; }
  storage::MessageLog& log() const { return *topic_->log(); }
  ChannelLane* lane() const { return lane_; }  // null unless it belongs to an ordinary Channel

  bool provisional() const { return provisional_; }
  Position floor() const { return floor_; }

  // The lowest position from `from` on that belongs to it; above log().deliverable() if there is none.
  Position next(Position from) const;
  bool contains(Position position) const { return position <= log().deliverable() && next(position) == position; }
  std::uint64_t count_through(Position last) const;

 private:
  Backlog(Topic& topic, ChannelLane* lane, Position floor) : topic_(&topic), lane_(lane), floor_(floor) {
    if (lane == nullptr) withheld_.emplace(topic, std::string_view());
  }

  Topic* topic_;
  ChannelLane* lane_;
  Position floor_;  // it begins behind this position
  bool provisional_ = false;
  std::optional<Withheld> withheld_;  // An ordinary Channel has finished them itself.
};

}  // namespace rq::queue
