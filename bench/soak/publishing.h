// Which number is published when, and by whom.
//
//  I1 A number is published by one address after another until one acknowledges it, beginning with the one at number mod count.
//  I2 No number is used twice, and none above what allow() said.
//  I3 What a front refused or left unanswered is published again for kAgainNs, since there are other Brokers behind it.
//  I4 At most kWindow publishes wait for an answer; a tick that finds no room is left out, so the rate is a ceiling.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "bench/load/schedule.h"
#include "bench/soak/options.h"
#include "bench/soak/publisher.h"
#include "bench/soak/record.h"

namespace rq::soak {

class Publishing {
 public:
  static constexpr std::size_t kWindow = 1'000;
  static constexpr std::int64_t kAgainNs = 5 * kSecond;

  Publishing(io::Host& host, ChunkPool& pool, const SoakOptions& options, Record& record);

  bool name_addresses();  // in the record, once it was loaded; false: it has no room for them
  void allow(std::uint64_t last) { last_allowed_ = last; }
  void skip_to(std::uint64_t number) { number_ = number; }
  void begin(Now now) { ticks_since_ = now.mono; }

  void expire(Now now);
  void receive(Now now);      // answers go into the record
  void publish_due(Now now);  // between begin() and the end
  void publish_one(Now now);  // unless one is on its way
  void submit();

  Instant next_answer(Now now) const;   // or the lack of one
  Instant next_attempt(Now now) const;  // when somebody takes a publish: now, or when one that is down has rested
  Instant next_publish(Now now) const;  // when publish_due() has something to do

  std::string trouble() const;  // of the first address that has one

  std::uint64_t number() const { return number_; }  // the latest that was used
  std::size_t waiting() const { return waiting_; }
  std::uint64_t first_attempt_errors() const { return first_attempt_errors_; }
  std::size_t addresses() const { return publishers_.size(); }

 private:
  bool can_publish(Now now) const;
  void publish_next(Now now);
  void place(Publish publish, Now now);
  void place_again(Now now);

  Record& record_;
  const std::int64_t rate_;
  const bool fronts_;
  const load::Schedule schedule_;
  std::vector<std::unique_ptr<Publisher>> publishers_;
  std::vector<std::uint32_t> names_;             // of each, its number in the record
  std::vector<Publish> acknowledged_, refused_;  // in this turn
  std::vector<Publish> again_;                   // found nobody who takes them; counted in waiting_
  std::uint64_t number_ = 0, last_allowed_ = UINT64_MAX;
  std::size_t waiting_ = 0;
  std::uint64_t first_attempt_errors_ = 0;
  Instant ticks_since_{}, looked_{};
  std::uint64_t ticks_ = 0;  // since then
};

}  // namespace rq::soak
