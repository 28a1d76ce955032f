// Whether this Broker may start jobs of a Channel with limits, while other Brokers may have a backlog of it too. Pure.
//
// Brokers never talk to each other, but discovery shows each one the claims of all. A Broker first says that it holds the permit,
// and takes it only if a later poll of the others shows that none of them says so. Of two that do this at once, at least one sees
// the other.
//
//  I1 One Broker at a time starts jobs, and only once the previous one has none in flight.
//  I2 A Broker that isn't the home asks with a ticket while it has jobs. The lowest ticket goes next, and the home goes last. The
//     home stops as soon as anybody asks, and any other Broker keeps the permit until it has run out of jobs.
//  I3 Nobody takes the permit while an owner's file has another home, or no limit for this Channel.
//  I4 If workers have waited for OtherShares::kPatienceNs and no job was finished, the waiting Brokers deliver without the permit
//     until another one finishes a job. A holder that has finished nothing for so long stops asking, and delivers without it.
//  I5 A home that has never had to wait needs no new poll, so a Topic that isn't moving depends on discovery only at a start.
//  I6 Each part of a backlog (backlog_parts.h) needs the permit anew. For all but the last, the home asks like any other Broker.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/queue/node/other_shares.h"

namespace rq::queue {

class Permit {
 public:
  // Delayed jobs come due one by one, and each turn idles the Channel for a few seconds.
  static constexpr std::int64_t kAskAgainNs = 60 * kSecond;
  static constexpr std::int64_t kBeatNs = 10 * kSecond;

  struct Subject {
    std::string_view topic, channel;
    std::uint64_t node_id = 0, home = 0;
    bool has_moved = false;  // as in OtherShares
  };
  // This Broker's part of the Channel.
  struct Work {
    bool has_jobs = false;     // that could start, or that their key's next jobs must wait for
    bool in_flight = false;    // or their end is not durable yet
    bool has_workers = false;  // and no pause
    bool paced = false;        // Its jobs wait only for a rate, and none is failing.
    std::optional<Instant> finished_at{};
    WallTime last_publish{};  // of the current part
  };
  struct Obstacle {
    std::string_view what{};  // as in wire/shares.h; empty if there is none
    std::uint64_t node_id = 0;
  };

  explicit Permit(const Subject& subject);

  void review(const Work& work, const OtherShares& shares, Now now);
  void grant();                              // Nobody can be asked.
  void begin_part(bool is_last);             // I6
  void resume_move() { has_moved_ = true; }  // A restart has interrupted one, so I5 doesn't apply.

  bool may_start() const { return step_ == Step::running || has_lost_patience_ || has_given_up_; }
  bool is_settled() const { return at_home() && step_ == Step::running; }  // Only an answer of discovery can change that.
  bool is_in_a_move() const { return !is_settled() && (has_waited_ || has_moved_); }
  bool has_waited() const { return has_waited_; }
  bool has_given_up() const { return has_given_up_; }
  bool is_in_last_part() const { return is_in_last_part_; }
  const wire::Claim& claim() const { return claim_; }
  const Obstacle& obstacle() const { return obstacle_; }

 private:
  enum class Step : std::uint8_t { waiting, entering, running };
  // Node IDs, or 0 for nobody.
  struct Others {
    std::uint64_t disagrees = 0, goes_first = 0, holds = 0;
    bool asks = false, has_finished_a_job = false;
  };

  bool at_home() const { return node_id_ == home_ && is_in_last_part_; }
  Others look_at(std::span<const wire::Share> shares, Instant now);
  void ask(const Work& work, Now now);
  void advance(const Others& others, const OtherShares& shares, Instant now);
  static Obstacle obstacle_among(const Others& others, const OtherShares& shares, Instant now);
  bool needs_no_poll(const OtherShares& shares, Instant now) const;
  void note_progress(const Work& work, const Others& others, Instant now);

  std::string topic_;
  std::uint64_t node_id_, home_;
  bool has_moved_;
  wire::Claim claim_;
  Obstacle obstacle_;
  Step step_ = Step::waiting;
  bool has_waited_ = false, has_asked_ = false, is_in_last_part_ = true;
  bool has_lost_patience_ = false, has_given_up_ = false;  // I4
  Instant entered_at_{}, ask_at_{}, disagreed_since_ = Instant::never();

  std::map<std::uint64_t, std::uint64_t> beats_;  // by node ID
  std::optional<Instant> finished_at_;
  bool owes_beat_ = false;
  Instant beat_at_{}, reviewed_at_ = Instant::never();
  std::int64_t stalled_ns_ = 0;  // while workers have waited
};

}  // namespace rq::queue
