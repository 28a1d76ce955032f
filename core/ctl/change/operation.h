// Changes a Topic, a Channel or its dead letters on every Broker:
//
//   read what each Broker holds -> plan (plan.h) -> ask for confirmation -> send each Broker its requests -> report
//
//  I1 Nothing changes before every Broker has answered or failed, and the user has confirmed the impact.
//  I2 A Broker that fails does not stop the others. It is named, the exit status is 1, and the command that resumes is printed.
//  I3 The command that resumes carries every tail that is known, and the time for all other Brokers (cutoff.h), so it affects
//     no message that was published since.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/ctl/change/cutoff.h"
#include "core/ctl/change/plan.h"
#include "core/ctl/common/task.h"

namespace rq::ctl {

class Operation final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
  void on_brokers(Now now) override { session_.find_brokers_at = now.mono + kRefreshNs; }
  void settle(Now now) override;
  std::string progress(Now now) const override;
  void interrupt() override;

 private:
  static constexpr std::int64_t kRetryNs = 5 * kSecond;   // for which a failing change is repeated, without --wait
  static constexpr std::int64_t kPromptNs = 2 * kSecond;  // With --wait, a tail that is read later is not that of the beginning.

  static constexpr std::uint64_t kSmallRedrive = 1'000;  // letters; it ends before anybody could want to interrupt it

  enum class Step : std::uint8_t { reading, bounding, confirming, changing, recounting };
  struct Share {  // of one Broker
    Holding holding;
    bool counting = false;  // the count request is the one in flight
    std::vector<Question> requests{};
    std::size_t done = 0;                         // of the requests
    std::uint64_t moved = 0, in_place = 0;        // The second counts the refused messages among them.
    std::uint64_t pending = 0;                    // messages that are on their way to the dead letters
    std::optional<std::uint64_t> letters_left{};  // after the change
    std::optional<Skew> skew{};
    std::string late_tail{};  // that was read too late to bound the command
    std::string letter_topic{};
    std::optional<TailSearch> search{};  // for the tail that does
    bool failed() const { return !holding.failure.empty(); }
  };

  void send(const Share& share, Question request, Now now);
  void take_holding(Share& share, const Answer& answer, Now now);
  void take_count(Share& share, const Answer& answer, Now now);
  void take_rewound(Share& share, const Answer& answer);
  void take_clock(Share& share, const kube::Json& stats, Now now);
  void find_tails(Now now);
  void find_tail(Share& share, std::span<const Skew> witnesses, Now now);
  void take_page(Share& share, const Answer& answer, Now now);
  void make_plan(Now now);
  void begin_changes(Now now);
  void take_result(Share& share, const Answer& answer, Now now);
  void fail(Share& share, std::string why);
  void note_missing(const Answer& answer, const Question& request);
  bool recount(Now now);
  void finish();
  std::uint64_t messages_of(const Share& share) const;
  std::string replaced_policies() const;
  std::string creation_summary() const;
  std::string rewind_summary() const;
  std::string summary() const;
  std::vector<std::string> ids_not_found() const;
  std::string json() const;
  std::string resume_command() const;

  Step step_ = Step::reading;
  Now began_{};
  std::int64_t agreed_ms_ = 0;  // when the original command began; 0 if that is unknown
  Instant wait_until_{};
  std::int64_t since_ms_ = 0;  // of a rewind
  std::vector<Share> shares_;
  std::vector<std::string> not_found_;  // the ids of which Brokers have said so
  std::size_t busy_ = 0;                // shares with a request in flight
};

}  // namespace rq::ctl
