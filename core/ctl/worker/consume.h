// `consume`: gives each message of a Channel to a Handler, from every owner of its Topic.
//
// Each free place for a run is offered to one owner, as one more RDY. An offer that brings no message is withdrawn, and goes to
// the next owner when the first has confirmed that.
//
//  I1 A message is finished only after its run has succeeded, and is touched until then.
//  I2 It asks for no message that it cannot start at once. One that comes all the same waits for a place and for --rate, and is
//     given back beyond --count or at a stop.
//  I3 At most --parallel runs are under way, and only the other places are offered. An owner without an offer has RDY 0, because
//     a Broker can take a message back without a word, and would refill any other count.
//  I4 A busy owner keeps a place for kTurnNs, so it starves no other. A silent one loses it within two seconds.
//  I5 A run that succeeds after the Broker's limit on touching would do so at every delivery. Its message is finished without
//     another run when it comes again.
//  I6 It ends when every run has ended and the Brokers have confirmed the answers.
//  I7 A message that has waited here is run, or posted again, only after its Broker has accepted a TOUCH, because it may
//     have been cancelled meanwhile. While that Broker is silent, the message takes no place.
//  I8 A refused message is given back with RET, which uses no attempt. If its Broker is older than that command, the message is
//     *parked* instead: it waits here for its delay, without a place. Parked and new messages take turns, as at a Broker, so
//     good ones get past a run of bad ones. That ends at kTurnsParkedMax, because a long outage costs each parked one attempts.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/ctl/common/subscription.h"
#include "core/ctl/common/task.h"
#include "core/ctl/worker/handler.h"
#include "core/ctl/worker/rate_limit.h"

namespace rq::ctl {

class Consume final : public Task {
 public:
  static constexpr std::uint64_t kParallelMax = 1'000;
  static constexpr std::int64_t kBackoffMsMax = 600'000;  // unless the first one is longer

  explicit Consume(Session& session);

  void start(Now now) override;
  void on_brokers(Now now) override;
  void on_answer(Answer answer, Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;
  void interrupt() override;
  bool winds_down() const override { return true; }
  void check_invariants() const override;

 private:
  static constexpr std::int64_t kOfferNs = 100 * kMillisecond, kTurnNs = 2 * kSecond, kRetryNs = kSecond;
  static constexpr std::int64_t kLoneOfferNs = 400 * kMillisecond, kWithdrawNs = 1'500 * kMillisecond;
  static constexpr std::int64_t kTouchNsMax = 5 * kSecond;       // so that a lost message is noticed soon
  static constexpr std::int64_t kConfirmNs = 20 * kMillisecond;  // The answers of this time share one receipt.
  static constexpr std::int64_t kReceiptNs = 10 * kSecond;       // then a Broker counts as hung
  static constexpr std::int64_t kStatsNs = 10 * kSecond;         // While runs fail, a Channel's limit is read again so often.
  static constexpr std::uint64_t kTurnsParkedMax = 256, kParkedMax = 2 * kParallelMax, kParkedBytesMax = 256 << 20;

  struct Owner {
    std::string name;
    NsqPort port{};    // if the lookup has said that it has the Topic; otherwise the Broker is asked
    Instant ask_at{};  // whether it has the Topic; never during a request or a connection
    std::unique_ptr<Subscription> link{};
    bool tried = false, listed = true, limits_known = false, asking = false;
    bool unconfirmed = false;               // It has been sent answers, and no receipt has followed.
    Instant confirm_at = Instant::never();  // when that receipt is asked for
    std::string trouble{};                  // as it was last reported
    // The Channel's limit, where 0 is none. A Broker tells only one that is declared, and only on its HTTP port.
    std::optional<std::uint64_t> max_deliveries{};
    Instant stats_until = Instant::never();
    bool serves() const { return link && link->subscribed() && link->failure().empty(); }
  };
  struct Offer {
    Owner* owner;
    Instant until, turn_end;
    bool withdrawn = false;
  };
  struct Job {
    Owner* owner;
    Message message;
    Instant turn_end;
    Instant touch_at{}, kept_until{};  // The Broker takes the message back at `kept_until`, however it is touched.
    std::uint64_t run = 0;             // 0 until it starts
    bool held = true;                  // as far as this worker knows
    Instant confirmed_at{};            // when its Broker last showed that, by a delivery or a receipt
    std::uint64_t receipt = 0;         // the one that follows the TOUCH of I7, while it is awaited
    bool postponed = false;            // That receipt is late.
    std::optional<Instant> parked_until{};
  };

  // The owners (consume.cc).
  void tend(Owner& owner, Now now);
  void ask_for_stats(Owner& owner, Now now);
  void connect(Owner& owner, const NsqPort& port, Now now);
  void disconnect(Owner& owner, Now now);
  void note(Owner& owner, const std::string& trouble);
  void take_limits(const Owner& owner);
  void announce();
  void end_when_done(Now now);

  // The messages (consume_jobs.cc).
  void take(Owner& owner, Message message, Now now);
  static std::string loss_text(const Job& job, Now now);
  void take_loss(Owner& owner, const std::string& id, Now now);
  void touch(Job& job, Now now);
  void check(Job& job, Now now);
  void take_receipts(Now now);
  void give_back_unstarted(Now now);
  bool wants_place(const Job& job, Now now) const;
  bool can_start(const Job& job, Now now) const;
  void tend_jobs(Now now);
  void take_outcome(const Handler::Outcome& outcome, Now now);
  bool can_park(const Job& job) const;
  void park(Job job, const Handler::Outcome& outcome, Now now);
  static std::string next_attempt_text(const Job& job, bool rejects, std::int64_t delay_ms);
  void log_loss(const Message& message, std::string sentence);
  void requeue(const Job& job, const Handler::Outcome& outcome, Now now);
  void give_back(Owner& owner, const std::string& id, std::int64_t delay_ns, Now now);
  std::uint64_t unstarted(Now now) const;  // those that want a place
  void answer(Owner& owner, const std::string& line, Now now);

  // The offers (consume_offers.cc).
  std::uint64_t offers_max(Now now) const;
  void tend_offers(Now now);
  void offer_behind(const Owner* previous, Now now);
  void offer_spare_place(Now now);
  void update_ready(Owner& owner);

  RateLimit rate_;
  const std::unique_ptr<Handler> handler_;
  std::map<std::string, Owner> owners_;
  std::vector<Offer> offers_;
  std::list<Job> jobs_;          // in the order of their arrival
  std::deque<Message> overdue_;  // the latest messages of I5, without their bodies
  std::uint64_t started_ = 0;    // of the jobs
  Owner* supplier_ = nullptr;    // of the latest message
  Instant supplier_turn_end_{};
  std::set<std::string> warned_;  // the flags that an owner cannot honour
  Now settled_{};
  Instant begin_at_{}, end_at_ = Instant::never();
  std::uint64_t taken_ = 0, runs_ = 0, failed_ = 0;
  bool announced_ = false, served_ = false, stopping_ = false, in_doubt_ = false, taken_back_ = false;
  bool exclusive_ = false;       // A message runs alone, or waits until it can.
  bool new_goes_first_ = false;  // before the parked ones, until a message comes or an offer ends
  bool channel_known_ = false;   // An owner had the Channel, or the user was told that it is new.
  std::string new_channel_note_, hopeless_, fatal_;
};

}  // namespace rq::ctl
