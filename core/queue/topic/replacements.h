// Cancels the jobs that newer ones with the same unique ID have replaced.
//
//  I1 The old job is cancelled in every Channel in the turn in which the new one becomes durable, before anything is delivered.
//     So the caller never hears of the new job while the old one can still start, and a crash before that leaves the old one.
//  I2 The new job's record names the old one, so a start completes what a crash has interrupted. A replacement stays here, and
//     in a rewritten log of IDs, until the log of cancellations has it for good.
//  I3 Whatever can refuse or delay a cancellation does so before the new job is appended.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/queue/topic/unique_ids.h"

namespace rq::queue {

class Replacements {
 public:
  Replacements(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  void load(std::span<const storage::UniqueEntry> interrupted);

  bool may_run(Position position) const;  // The job is unfinished, or a crash could make it so.
  void read_ahead(const PublishNames& names);
  // I3, for a publish that replaces a job. Empty while it has to wait, and the Topic is marked afterwards.
  std::optional<Outcome> admit(Naming& naming, Now now);
  bool holds_publishes() const { return holds_publishes_; }
  void release_publishes() { holds_publishes_ = false; }
  void on_appended(const MessageMeta& old, Position successor);

  void pump(Now now);
  bool idle() const { return replacements_.empty(); }
  bool awaits_dead_letter() const;  // One is being written for a job whose successor is durable.
  bool all_recorded() const;
  std::vector<storage::UniqueEntry> unfinished() const;  // I2
  std::uint64_t count() const { return count_; }         // since the start

 private:
  struct Replacement {
    MessageMeta old;
    Position successor = 0;
    std::optional<std::vector<std::string>> too_late{};  // the Channels that had finished it, once the successor is durable
    std::optional<std::uint64_t> recorded{};             // as CancelledMessages::recorded()
  };
  Outcome refusal(const MessageMeta& old, Now now);
  bool advance(Replacement& replacement, Now now);  // True when it is over.
  void record(Replacement& replacement);

  Shared& shared_;
  Topic& topic_;
  std::vector<Replacement> replacements_;
  std::uint64_t count_ = 0;
  bool holds_publishes_ = false;
};

}  // namespace rq::queue
