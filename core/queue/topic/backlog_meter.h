// The stored bytes of a Topic's backlog, for its size limit. At feature level 3 these are the messages that are unrouted, or
// unfinished in a durable or provisional Channel. Lower levels cannot free what lies behind such a message, so all of that
// counts.
//
// The backlog is covered by parts, each with the bytes that it had when it was last counted. A publish extends the last part, and
// a FIN only makes its part stale. Counting reads the offsets at both ends of each run of unfinished messages, in stale parts
// alone.
//
//  I1 The sum of all parts is an upper bound, and that of the fresh ones a lower bound.
//  I2 The runs of a fresh part begin within kPartPositions, so counting it again needs at most three metadata pages.
//  I3 Whatever waits for a page has kept its progress, because a small cache has each page for one turn only.
//  I4 A turn begins no further part after kRunsPerTurn runs.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>

#include "core/queue/node/shared.h"

namespace rq::queue {

class BacklogMeter {
 public:
  static constexpr Position kPartPositions = storage::kMetadataPageEntries;
  static constexpr std::uint64_t kRunsPerTurn = 8'192;

  BacklogMeter(Shared& shared, Topic& topic);
  bool end_turn();  // of a Topic in Shared::metered; true if a count may be waiting for the next turn

  void on_appended(storage::Range positions, std::uint64_t bytes);
  void on_changed(storage::Range positions);  // Some Channel has finished them, or their file was rewritten.

  std::uint64_t at_most();
  std::uint64_t at_least() const { return total_ - stale_bytes_; }  // since the last count()
  std::uint64_t waits() const { return waits_; }                    // for pages or turns, since the count was last exact
  void rest() { waits_ = 0; }                                       // Nobody waits for the count any more. It keeps its progress.

  // Each of these is false or empty while a page is being read or the turn's slice is used up. The Topic is marked afterwards.
  bool count();  // It makes both bounds exact.
  // The lowest position behind which at most so many bytes are left.
  std::optional<Position> cut_for(std::uint64_t bytes);
  // The backlog if every message behind this position were unfinished.
  std::optional<std::uint64_t> with_all_behind(Position after);
  // Narrows the bounds down to the earliest position for which that is at most `bytes`, or no more than the backlog is anyway.
  bool find_start(std::uint64_t bytes, Position& too_early, Position& late_enough);

 private:
  struct Part {
    Position first = 0;
    std::uint64_t bytes = 0;
  };
  using Parts = std::map<Position, Part>;  // by their last position
  // While these are equal, the backlog grows only by publishes.
  struct Holders {
    std::uint64_t lanes = 0, newest_lane = 0;
    Position unrouted_from = 0, provisional_start = 0;
    bool operator==(const Holders&) const = default;
  };
  struct Offset {
    Position position = 0;
    std::uint64_t replacements = 0, bytes = 0;
  };

  void follow_holders();
  void put(storage::Range positions, std::uint64_t bytes, bool stale);
  Part take(Position last);
  void split_behind(Position position);
  bool count_part(Position last);
  std::optional<std::uint64_t> bytes_of(storage::Range positions);
  std::optional<std::uint64_t> bytes_before(Position position, Offset& known);

  Shared& shared_;
  const Topic& topic_;
  WorkList<Topic>::Link metered_;
  const bool counts_gaps_;
  std::optional<Holders> holders_;
  Parts parts_;
  std::set<Position> stale_;
  std::uint64_t total_ = 0, stale_bytes_ = 0;
  std::array<Offset, 2> ends_{};  // of the run that was measured last (I3)
  Position awaited_ = 0;
  std::uint64_t waits_ = 0;
  std::uint64_t runs_ = 0;  // counted in this turn
};

}  // namespace rq::queue
