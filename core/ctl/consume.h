// `consume`: runs a program for each message of a Channel, on every owner of its Topic.
//
// Each free place for a run is offered to one owner, as one more RDY. An offer that brings no message is withdrawn, and goes to
// the next owner when the first has confirmed that.
//
//  I1 A message is finished only after its run has ended with the status 0, and is touched until then.
//  I2 It asks for no message that it cannot start at once, because a message that is handed back has used up a delivery. One that
//     comes all the same waits for a place, and is handed back only beyond --count.
//  I3 A busy owner keeps a place for kTurnNs, so it starves no other.
//  I4 It ends when every run has ended and the Brokers have confirmed the answers.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/ctl/subscription.h"
#include "core/ctl/task.h"

namespace rq::ctl {

class Consume final : public Task {
 public:
  static constexpr std::uint64_t kParallelMax = 1'000;
  static constexpr std::int64_t kBackoffMsMax = 600'000;  // unless the first one is longer

  using Task::Task;

  void start(Now now) override;
  void on_brokers(Now now) override;
  void on_answer(Answer answer, Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;
  void interrupt() override;
  bool winds_down() const override { return true; }

 private:
  static constexpr std::int64_t kOfferNs = 100 * kMillisecond, kTurnNs = 2 * kSecond, kRetryNs = kSecond;
  static constexpr std::int64_t kReceiptNs = 10 * kSecond;  // then a Broker counts as hung

  struct Owner {
    std::string name;
    Instant ask_at{};  // whether it has the Topic; never during a request or a connection
    std::unique_ptr<Subscription> link{};
    bool tried = false, listed = true;
    bool unconfirmed = false;  // It has been sent answers, and no receipt has followed.
    std::string trouble{};     // as it was last reported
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
    Instant touch_at, turn_end;
    std::uint64_t run = 0;  // 0 until it starts
    bool held = true;       // Its connection is still the one that brought it.
  };

  bool wants_more() const {
    return !stopping_ && taken_ + offers_.size() < command_.limit && jobs_.size() + offers_.size() < command_.parallel;
  }
  void tend(Owner& owner, Now now);
  void note(Owner& owner, const std::string& trouble);
  void take(Owner& owner, Message message, Now now);
  void take_exit(const Terminal::Exit& exit, Now now);
  void answer(Owner& owner, const std::string& line);
  void tend_jobs(Now now);
  void tend_offers(Now now);
  void offer_behind(const Owner* previous, Now now);
  void update_ready(Owner& owner);
  void end_when_done(Now now);

  std::map<std::string, Owner> owners_;
  std::vector<Offer> offers_;
  std::list<Job> jobs_;
  Instant begin_at_{}, end_at_ = Instant::never();
  std::uint64_t taken_ = 0, runs_ = 0, failed_ = 0;
  bool announced_ = false, stopping_ = false, in_doubt_ = false;
  std::string fatal_;
};

}  // namespace rq::ctl
