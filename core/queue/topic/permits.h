// A Topic's part in moves: a Permit for each Channel that has limits, and the share that the registry reports.
//
//  I1 The registry gets a new revision in the turn in which that share changes, so any later poll sees it.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "core/queue/node/shared.h"
#include "core/queue/topic/backlog_parts.h"
#include "core/queue/topic/permit.h"

namespace rq::queue {

class Permits {
 public:
  Permits(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  void adopt();          // Call it when the Topic's entry may have changed.
  bool review(Now now);  // True if time alone can change something.
  void restore(const storage::Moves& saved);
  const storage::Moves& moves() const { return moves_; }  // what a restart must remember

  void confine(ChannelLane& lane) const;  // to the part of the backlog that its permit is for
  bool allow(std::string_view channel) const;
  Permit::Obstacle obstacle(std::string_view channel) const;
  const wire::Share& share() const { return share_; }

 private:
  void end_part();
  void note_moves();
  void pass_finished_parts(const std::string& channel, Permit& permit, Now now);
  std::optional<storage::PartEnd> part_end(std::string_view channel) const;
  Permit::Work work_of(std::string_view channel, Now now);
  void review(const std::string& channel, Permit& permit, Now now);
  void report(bool arriving);

  Shared& shared_;
  Topic& topic_;
  std::uint64_t home_ = 0;
  std::map<std::string, Permit, std::less<>> permits_;  // by Channel
  BacklogParts parts_;
  storage::Moves moves_;
  wire::Share share_;
};

}  // namespace rq::queue
