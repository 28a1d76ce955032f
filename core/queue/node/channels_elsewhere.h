// The durable Channels that other Brokers have and this one lacks, also in Topics that it lacks. It remembers them while their
// owner is away, and while discovery is down or has restarted.
//
//  I1 Only a complete answer removes a name. An incomplete one that lacks it may lack its owner.
//  I2 A deletion here outweighs every memory of the name. Only an owner that is present brings the Channel back.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"

namespace rq::queue {

// After a Channel is deleted here, answers still list it until the other Brokers have deleted it and were polled.
inline constexpr std::int64_t kDeletionSpreadsNs = 10 * kSecond;

class ChannelsElsewhere {
 public:
  static constexpr std::size_t kNamesMax = 65'536;  // Further ones count only while they are listed.

  struct Entry {
    std::string topic, channel;
    bool owner_absent = true;  // The latest answer showed no Broker that has it.
    std::optional<Instant> deleted_at{};
  };
  std::span<const Entry> entries() const { return entries_; }  // sorted by Topic and Channel
  std::span<const Entry> of(std::string_view topic) const;
  const Entry* find(std::string_view topic, std::string_view channel) const;  // null for a deleted one too

  struct Listing {
    std::string_view topic, channel;
    bool owner_absent = false;
  };
  // `listed` is sorted like the entries. True if they have changed.
  bool take(std::span<const Listing> listed, bool complete, Instant dated);
  void restore(std::string_view topic, std::string_view channel) { entry_for(topic, channel); }
  void note_deleted(std::string_view topic, std::string_view channel, Instant now);
  void clear() { entries_.clear(); }

 private:
  Entry* entry_for(std::string_view topic, std::string_view channel);  // null if there is no room

  std::vector<Entry> entries_;
};

}  // namespace rq::queue
