// Neighbouring positions that went to one consumer together, each for the first time: one lease for all, and a bit for each that
// is still held. Most messages are finished from here. One that anything else happens to is handed to Outstanding, where it has
// the entry that it would have had from the start.
//
//  I1 Positions and ids rise, within a batch and from one to the next. Tokens follow each other as positions do.
//  I2 A batch holds at least one message, and its deadline is armed.
#pragma once

#include <bit>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "core/base/deadline_lanes.h"
#include "core/queue/channel/outstanding.h"

namespace rq::queue {

class BatchLeases {
 public:
  explicit BatchLeases(Outstanding& singles) : singles_(singles) {}

  std::uint64_t in_flight() const { return in_flight_; }
  std::uint64_t held_by(ConsumerId owner) const;
  bool contains(Position position) const;
  Channel::Standing standing(Position position) const;  // the default one unless it is here
  std::optional<Instant> deadline_of(MessageId id);
  std::optional<Position> lowest() const;
  MessageId highest_id() const { return batches_.empty() ? 0 : batches_.rbegin()->second.messages.back().id; }
  Instant earliest_deadline() const { return deadlines_.earliest(); }

  // 1 to Channel::kBatchMax of them, behind all that are here.
  void add(std::span<const Reservation> reserved, ConsumerId owner, Instant now, std::int64_t lease_ns);
  // Lets go of the first of `ids` and of those that follow it in id and position, as far as `owner` holds them in one batch.
  std::optional<storage::Range> finish(ConsumerId owner, std::span<const MessageId> ids);
  // As Channel::touch_batch().
  std::size_t renew(const Reservation& first, Instant now, std::int64_t max_timeout_ns);

  // --- handing to Outstanding: one message (null: it is not here), or the batches that have any such
  Outstanding::Entry* single_out(MessageId id);
  void single_out_through(Position through);
  void single_out_overdue(Instant now);

  // f(position, token, owner, deadline), ascending.
  template <class F>
  void for_each(F&& f) const {
    for (const auto& [first, batch] : batches_) {
      for (std::uint64_t bits = batch.held; bits != 0; bits &= bits - 1) {
        const auto index = static_cast<std::size_t>(std::countr_zero(bits));
        f(first.position + index, batch.first_token + index, batch.owner, batch.deadline());
      }
    }
  }
  void check_invariants() const;

 private:
  struct Message {
    MessageId id = 0;
    std::int64_t timestamp_ns = 0;
  };
  struct Batch : DeadlineNode {
    ConsumerId owner = ConsumerId::none;
    Token first_token = 0;
    Instant delivered;
    std::int64_t lease_ns = 0;
    std::uint64_t held = 0;  // bit i: messages[i]
    std::vector<Message> messages;
    bool holds(std::size_t index) const { return index < messages.size() && (held >> index & 1) != 0; }
    std::optional<std::size_t> index_of(MessageId id) const;  // if it is held
  };
  // By I1 one order serves searches by position and by id.
  struct Id {
    MessageId value;
  };
  struct First {
    Position position;
    MessageId id;
    bool operator<(const First& other) const { return position < other.position; }
    friend bool operator<(Id wanted, const First& first) { return wanted.value < first.id; }
  };
  using Batches = std::map<First, Batch, std::less<>>;

  Batches::iterator around(MessageId id);  // the only one that may have it, or the end
  Outstanding::Entry& make_entry(Batches::iterator at, std::size_t index);
  void single_out_all(Batches::iterator at);
  void let_go(Batches::iterator at, std::uint64_t bits);

  Outstanding& singles_;
  Batches batches_;
  DeadlineLanes<Batch> deadlines_;
  std::uint64_t in_flight_ = 0;
};

}  // namespace rq::queue
