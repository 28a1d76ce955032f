// The provisional Channels of one Topic: durable Channels that other Brokers have and this one lacks. Each is a name and a start
// position, which the owners file saves. The rules that protect or count the messages of a durable Channel cover it too.
//
//  I1 A provisional Channel has no checkpoint and is not in the registry, so it cannot spread to other Brokers.
//  I2 While the Topic has an unrouted boundary, that lies at the first message that any of them holds.
//  I3 It becomes ordinary after kProbationNs of being listed without a break, which no stale answer lasts.
//  I4 It is removed when two complete answers lack it, the second dated after the first arrived. One answer is not a snapshot: it
//     can miss a Channel that was created on one Broker and deleted on another between their polls.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/queue/channel/view.h"

namespace rq::queue {

class ProvisionalChannels {
 public:
  static constexpr std::int64_t kProbationNs = 300 * kSecond;

  struct Entry {
    Position start = 0;  // it holds the messages behind this position
    std::optional<Instant> listed_since;
    std::optional<Instant> missed_at;  // when the first complete answer without it arrived
    bool fitted = false;               // Its start fits the size limit. Until then, its messages are kept but are no backlog.
    bool owner_absent = false;         // The latest answer was incomplete, and showed no Broker that has the Channel.
  };
  const std::map<std::string, Entry, std::less<>>& entries() const { return entries_; }
  bool empty() const { return entries_.empty(); }
  bool contains(std::string_view name) const { return entries_.contains(name); }
  std::optional<Position> start_of(std::string_view name) const;
  Position lowest_start() const;         // beyond every position if there is none
  Position lowest_fitted_start() const;  // likewise
  std::optional<Position> lowest_unfitted_start() const;
  void fit(Position earliest);  // Those that were not fitted yet start there or later.

  // Does nothing if it is there already, or if the answer may predate its deletion. True if it was added.
  bool add(const std::string& name, Position start, Instant dated);
  bool remove(std::string_view name);
  void note_deleted(const std::string& name, Instant now);
  void start_at(Position boundary);  // the unrouted boundary was set or has risen
  void give_up_through(Position position);

  // The last ordinary Channel was deleted without a current answer of discovery. The unrouted messages up to this id are kept
  // only for Channels that the next complete answer may list.
  std::optional<MessageId> kept_for_unknown;

  struct Review {
    std::vector<std::string> proven, removed;
    std::vector<std::string> orphaned;  // Their owner has just become absent.
  };
  // Applies one answer of discovery (I3, I4). `listed` is sorted.
  Review review(std::span<const std::string> listed, bool complete, Instant dated, Instant now);

 private:
  std::map<std::string, Entry, std::less<>> entries_;
  std::map<std::string, Instant, std::less<>> deleted_;
};

}  // namespace rq::queue
