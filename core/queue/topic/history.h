// How long one Topic keeps finished messages for a rewind.
//
//  I1 A history that the topics file shortens stays as it was for kGraceMs, because the change may be a slip. If it is shortened
//     again meanwhile, that time starts anew.
//  I2 A lack of space and a TTL take history at any time. A drain neither takes it nor waits for it.
#pragma once

#include "core/queue/node/shared.h"
#include "core/storage/format/retention_files.h"

namespace rq::queue {

class History {
 public:
  static constexpr std::int64_t kGraceMs = 3'600'000;

  History(Shared& shared, const Topic& topic) : shared_(shared), topic_(topic) {}

  void restore(const storage::AppliedHistory& saved);
  void review();  // It follows the Topic's entry and the clock.
  const storage::AppliedHistory& applied() const { return applied_; }

  Position first(Now now) const;                   // beyond every position if there is no history
  std::uint64_t replay_only_count(Now now) const;  // of the stored messages that would be collected without a history
  void give_up_through(Position through) { given_up_through_ = std::max(given_up_through_, through); }
  void note_release(std::int64_t timestamp_ns) { released_ms_ = std::max(released_ms_, timestamp_ns / kMillisecond); }
  // The time of the newest message that a lack of space has taken, for as long as the history would still have had it.
  std::optional<std::uint64_t> released_through_ms() const;

 private:
  Shared& shared_;
  const Topic& topic_;
  storage::AppliedHistory applied_;
  Position given_up_through_ = 0;
  std::int64_t released_ms_ = 0;
};

}  // namespace rq::queue
