// What discovery has last said about the other owners of Topics with a home, and which homes have just changed here. Pure.
//
//  I1 Nothing waits for longer than kPatienceNs for a Broker that is absent or has another topics file, or for discovery.
//  I2 An absent Broker's time counts from when it was last seen. So one that has been dead for a while holds up nothing.
//  I3 A new home is arriving until it has seen that no other Broker acts as the home. One that is arriving does not count as
//     that, so two never wait for each other.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/declared/declarations.h"
#include "core/queue/api/requests.h"

namespace rq::queue {

class OtherShares {
 public:
  // With the time that news takes to get around, this stays under five minutes.
  static constexpr std::int64_t kPatienceNs = 280 * kSecond;
  static constexpr std::int64_t kRecentNs = 10 * kSecond;

  explicit OtherShares(std::uint64_t node_id) : node_id_(node_id) {}

  void open(Instant now) { opened_ = thinned_ = now; }
  void take(const OwnersAnswer& answer, Instant now);
  void note_homes(const declared::Declarations& before, const declared::Declarations& after, Instant now);

  bool are_listed() const { return !answered_ || brokers_.has_value(); }  // Discovery is not of 0.17.0.
  bool answered() const { return answered_; }
  bool awaits_first_answer(Instant now) const { return !answered_ && now - opened_ < kRecentNs; }
  Instant dated() const { return dated_; }                                                  // No Broker was polled earlier.
  bool cover_all(Instant now) const { return complete_ || now - thinned_ >= kPatienceNs; }  // I2
  std::span<const wire::Share> of(std::string_view topic) const;
  bool may_have_other_owners(std::string_view topic) const;

  bool has_moved(const declared::Entry& entry, Instant now) const;  // A recent edit has changed its home.
  // These are for a Topic whose home is this Broker.
  bool is_arriving(std::string_view topic, const declared::Entry& entry, Instant now) const;                       // I3
  std::uint64_t takes_publishes_instead(std::string_view topic, const declared::Entry& entry, Instant now) const;  // or 0

 private:
  struct Listed {
    std::vector<wire::Share> others;
    bool has_shares = false;  // Otherwise its owners are unknown.
  };
  bool is_new_here(const declared::Entry& entry, Instant now) const;
  std::uint64_t acting_home(std::string_view topic) const;

  const std::uint64_t node_id_;
  std::map<std::string, Listed, std::less<>> topics_;
  std::map<std::string, Instant, std::less<>> moved_at_;  // by the name of the entry
  std::optional<std::uint64_t> brokers_;
  bool answered_ = false, complete_ = false;
  Instant dated_{INT64_MIN / 2};
  Instant opened_{}, thinned_{};  // The second is when an answer last had fewer Brokers than the one before.
};

}  // namespace rq::queue
