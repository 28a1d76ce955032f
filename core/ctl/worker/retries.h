// The messages that `consume --post` holds: when a refused one is posted again, and when it is handed back. Pure.
//
// A refusal may concern the message or the whole endpoint. It is a *strike* against the message if the next new message, its
// *witness*, was posted just after it and succeeded. Enough strikes *single it out*, and it is handed back.
//
//  I1 A message that waits for its retry has no place, and gets one before a new message does. After kInARowMax retries a new
//     message has its chance, because retries alone prove nothing. A quick probe that is late has that chance for the last place
//     after every retry.
//  I2 A message is handed back only if it is refused after its hold, at a stop, or once it is singled out.
//  I3 A rate limit causes strikes by chance. So a witness counts only while the endpoint serves most new messages, or no retries.
//     A refused message that gets through takes a strike from all others, and raises the number that is needed.
//  I4 A broken connection or a 502 that no other request survives makes a *suspect*, which may have killed the endpoint or been
//     beside one that has. Suspects take turns, one at first and one more with each answer. Requests that break together get no
//     strike. After the second time they share no turn, and after the third they run alone. A restart leaves no witness, so the
//     next answer takes that role.
//  I5 The list is bounded. When it is half full, Retry-After holds back no post, and each success lets some messages go early, so
//     that they are singled out as fast as others come. The last quarter is kept for probes that can be witnesses.
//  I6 After a request has broken alone, all messages that did so wait until another one has had its turn, or for kOthersTurnNs if
//     none comes. Otherwise they could keep the endpoint down between them, and no answer would ever single them out. A full list
//     admits no other message, so they do not wait then. Of messages that become due together, the one that was posted longest
//     ago goes first, because a healthy message can be among them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/ctl/worker/intake.h"

namespace rq::ctl {

class Retries {
 public:
  using Number = std::uint64_t;
  static constexpr int kStrikesMin = 4, kStrikesPerError = 4, kStrikesMax = 24;
  static constexpr std::uint64_t kRoomMin = 8, kRoomMax = 512, kBytesMax = 256 << 20;  // beyond the places

  enum class Refusal : std::uint8_t { unreachable, busy, crash };
  struct HandedBack {
    Number number;
    bool singled_out;
  };

  // `interval_ns` is the time that --rate leaves between two posts.
  Retries(std::uint64_t places, std::int64_t hold_ns, std::int64_t interval_ns, Random random)
      : places_(places), hold_ns_(hold_ns), interval_ns_(interval_ns), random_(random) {}

  // Each post ends with refused(), answered() or timed_out().
  void post_new(Number number, std::uint64_t bytes, bool singled_out_before, Instant now);
  // A retry takes its place first, and is then either posted or put back. A postponed one is not due until resume().
  std::optional<Number> take_retry(Instant now);
  void post_again(Number number, Instant now);
  void put_back(Number number, bool postponed);
  void resume(Number number);
  void refused(Number number, Refusal kind, Instant not_before, Instant now);
  void answered(Number number, bool succeeded, Instant now);
  void timed_out(Number number, Instant now);

  void give_up(Number number);
  void let_new_go_first(Instant possible_at);
  void hold_at_most(std::uint64_t messages, std::int64_t ns);
  std::vector<HandedBack> take_handed_back(Instant now);

  std::uint64_t open() const { return open_; }
  std::uint64_t size() const { return entries_.size(); }
  std::uint64_t intake(Instant now) const;
  bool narrowed() const { return intake_.narrowed(held()); }
  Instant post_at(Instant now) const;        // when take_retry() has the next message
  Instant next_deadline(Instant now) const;  // of everything else
  void check_invariants() const;

 private:
  static constexpr std::int64_t kPauseNsFirst = 250 * kMillisecond, kPauseNsMax = 5 * kSecond;
  static constexpr std::int64_t kOthersTurnNs = kSecond;
  static_assert(kOthersTurnNs > Intake::kQuickNs);
  static constexpr int kInARowMax = 8;

  enum class Witness : std::uint8_t { none, wanted, open, succeeded };
  struct Entry {
    std::uint64_t bytes = 0;
    bool singled_out_before = false;  // in an earlier delivery, so that one more refusal is enough
    bool open = false, given_up = false, postponed = false;
    int refusals = 0, busy_refusals = 0, strikes = 0;
    Instant sent_at{}, hold_until = Instant::never();
    Instant retry_at{}, not_before{};  // The second is that of Retry-After.
    Instant early_at{};                // From then on, it takes the place that an answer frees.
    std::int64_t pause_ns = kPauseNsFirst;

    Witness witness = Witness::none;  // of its latest post
    Number witness_number = 0;

    bool suspect = false, has_turn = false, broke_alone = false;
    int shared_crashes = 0;
    std::optional<Instant> unjudged_crash{};

    bool crashes() const { return suspect && broke_alone; }
    bool needs_own_turn() const { return suspect && shared_crashes >= 2; }
    bool runs_alone() const { return suspect && shared_crashes >= 3; }
  };

  // retries.cc
  void take_place(Entry& entry);
  void post(Entry& entry, Instant now);
  Entry remove(Number number);
  Instant due_at(const Entry& entry) const;
  bool is_urgent(const Entry& entry, Instant now) const;
  bool clears_the_way(Instant now) const;
  bool rests(Instant now) const;
  Instant hand_back_at(const Entry& entry) const;
  void let_go_first(int count, Instant early_by);
  void note_work(const Entry& entry, Instant now);
  Intake::Held held() const;
  std::uint64_t percent_full() const;
  bool is_full() const;

  // retries_strikes.cc
  void find_witnessed(std::optional<Number> witness, Instant now);
  void hear_witness(Number witness, bool succeeded);
  void doubt_strikes(const Entry& answered);
  void note_crash(Entry& entry, Instant now);
  void judge_crashes(const Entry& answered, bool succeeded);
  bool believes_witnesses() const;
  bool is_singled_out(const Entry& entry) const;
  bool awaits_verdict(const Entry& entry) const;

  const std::uint64_t places_;
  const std::int64_t hold_ns_, interval_ns_;
  Random random_;
  Intake intake_;
  std::map<Number, Entry> entries_;
  std::uint64_t room_ = kRoomMax;
  std::int64_t work_ns_ = 0,
               work_ns_max_ = INT64_MAX;  // The first is the recent mean for one message, and the second is for all.
  std::uint64_t open_ = 0, refused_ = 0, refused_bytes_ = 0;  // of the entries
  std::uint64_t turns_ = 1, turns_taken_ = 0;
  int strikes_needed_ = kStrikesMin, in_a_row_ = 0;
  std::uint16_t served_ = 0x5555;  // A bit for each of the latest new messages says that it was not refused.
  Instant rest_until_{};           // after kInARowMax retries
  Instant others_turn_until_{};
  Instant refused_at_{}, answered_at_{}, crashed_at_{}, known_crash_at_{};
  std::uint64_t futile_retries_ = 0;  // since one has got through
};

}  // namespace rq::ctl
