// Hands the messages of one Topic's Channels to their consumers, and takes them back. dispatcher_batch.cc fills one batch.
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "core/queue/node/shared.h"
#include "core/queue/topic/fetch.h"

namespace rq::queue {

class Dispatcher {
 public:
  Dispatcher(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  // --- the turn
  void mark(ChannelLane& lane);  // it may have something to deliver or to write
  void mark_all();
  void finish_fetches(Now now);
  void run(Now now);
  void expire(ChannelLane& lane, Now now);  // its deadline has come

  Consumer& attach(ChannelLane& lane, const SubscribeOptions& options);
  void open_lease(const Consumer& lease);                     // It has its messages, and takes no more turns.
  std::int64_t lease_cap_ns(const Consumer& consumer) const;  // how long it may hold a message, with all extensions

  // --- the Channel's limits
  std::uint64_t supply(ChannelLane& lane, Now now) const;  // the most messages that its consumers could get now
  std::string_view limited_by(const ChannelLane& lane, Now now) const;

  // --- ends
  void take_back(std::span<const Channel::Released> released);
  void detach(Consumer& consumer, bool abandons, Now now);  // it has disconnected
  void close_consumers(ChannelLane& lane);
  void drop_fetches(const ChannelLane& lane);
  void unmark(ChannelLane& lane) { std::erase(marked_, &lane); }

  // --- the batches that are being read
  bool fetching() const { return !fetches_.empty(); }
  std::uint64_t fetch_bytes() const;  // of the byte budget
  Position lowest_fetched() const;    // beyond every position without any

 private:
  void dispatch(ChannelLane& lane, Now now);
  Consumer* next_ready(ChannelLane& lane);
  std::uint64_t starts_left(const ChannelLane& lane, Now now) const;
  std::uint64_t fair_share(ChannelLane& lane, Now now);
  void refuse_consumers(ChannelLane& lane, Code code);
  void report_supply(ChannelLane& lane, bool delivers, Now now);
  void note_expired_lease(ChannelLane& lane, const Channel::Released& entry);
  void note_window(ChannelLane& lane, Now now);

  struct Batch;
  enum class Taken : std::uint8_t { one, batch_full, nothing };
  static constexpr std::size_t kLongBatchMessages = 256;
  bool fill(ChannelLane& lane, Consumer& consumer, std::uint64_t share, Now now);
  bool take_many(ChannelLane& lane, Consumer& consumer, Batch& batch, std::size_t most, Now now);
  Taken take_one(ChannelLane& lane, Consumer& consumer, Batch& batch, Now now);
  void admit(ChannelLane& lane, Consumer& consumer, Batch& batch, const Reservation& reservation, Slice body, Now now);
  void pass_on(ChannelLane& lane, Consumer& consumer, Batch& batch, const Reservation& reservation, Slice body, Now now);
  void note_fetch(std::uint64_t messages, std::uint64_t bytes, bool reads);
  bool set_aside_if_dead(ChannelLane& lane, const Reservation& reservation, Now now);
  bool sampled_out(ChannelLane& lane, Consumer& consumer, const Reservation& reservation, Now now);
  // Returns the part of the charge that was for the envelope, which no receiver pays back.
  [[nodiscard]] std::uint64_t hand_over(ChannelLane& lane, ConsumerId consumer, const Reservation& reservation, Slice body,
                                        Now now);
  bool limit_lease(ChannelLane& lane, const MessageMeta& message, Now now);
  bool must_cancel(const Fetch& fetch, Now now);
  void put_back(Fetch& fetch);
  void give_up_fetches(ConsumerId consumer);
  void fetch_done(Fetch& fetch, Now now);

  Shared& shared_;
  Topic& topic_;
  std::vector<ChannelLane*> marked_;
  std::vector<std::unique_ptr<Fetch>> fetches_;
};

}  // namespace rq::queue
