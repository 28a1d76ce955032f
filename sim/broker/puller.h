// A worker that pulls over HTTP on a kept connection, one job or one batch at a time. It finishes, requeues, gives back, extends,
// answers late or not at all, leaves while it waits, repeats requests that have failed, and tries receipts that must not count.
// It names its receipts one by one or in lists, and each result must be what a request of its own would get.
//
//  BP1 A batch has at most `max` jobs and 256 KiB of bodies. With `max`, only a larger job comes in the raw form. Each job has
//      the key that it was published with.
//  BP2 A 410 says `answered` only after a finish, requeue or reject of that receipt, which is durable then.
//  BP3 A receive that comes before its Topic, or after its deletion, creates it. So no 204 says that the Topic is missing.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/broker/actor.h"
#include "sim/kit/pull_replies.h"

namespace rq::sim {

class Puller final : public Actor {
 public:
  Puller(Stage& stage, io::Host& host, std::string address, std::string topic, std::string channel);
  void doubt();  // The network is cut, so nothing can be said about times until a later request has its response.

 private:
  enum class Deed : std::uint8_t { receive, watch, finish, requeue, give_back, reject, extend };
  struct Step {
    Deed deed;
    Instant at;
    std::vector<std::string> receipts{};
    bool listed = false;
    std::int64_t ms = 0;                              // its `defer`, or the `lease` of an extension; 0: none
    std::map<std::string, std::string_view> stale{};  // the receipts that must be refused, and why
    std::string channel{};                            // if it names another one
    bool pauses_key = false;

    bool waits() const { return deed == Deed::receive || deed == Deed::watch; }
  };
  struct Job {
    std::string id;
    ledger::ConsumerRef consumer;
    bool answer_lost = false, extension_lost = false;  // Such a request has failed, and may have had its effect.
  };
  struct Requeued {
    ledger::ConsumerRef consumer;
    Instant judged_at;
  };

  void on_connected(Now) override {}
  void on_bytes(Now now) override;
  void on_frame(Frame&, Now) override {}
  void on_closed(Now now) override;
  void on_time(Now now) override;
  Instant next_time() const override;
  std::int64_t silence_ns() const override { return 60 * kSecond; }

  bool chance(std::int64_t per_1024) { return !stage_.calm && random_.chance(static_cast<std::uint32_t>(per_1024)); }
  std::int64_t up_to(std::int64_t ns) { return static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(ns) + 1)); }

  // puller.cc
  bool may_ask() const;
  std::string target(const Step& step) const;
  void ask(const Step& step, Now now);
  std::string begin_wait(const Step& step, Now now);
  std::string begin_receipts(const Step& step, Now now);
  void on_reply(const HttpReply& reply, Now now);
  void on_received(const HttpReply& reply, Now now);
  void on_results(const Step& step, const HttpReply& reply, Now now);
  void on_failure(Step step, int status, Now now);
  void on_result(const Step& step, const std::string& receipt, const ReceiptResult& result, Now now);

  // puller_plans.cc
  void plan_jobs(const std::vector<PulledJob>& jobs, Now now);
  std::int64_t draw_work_ns(std::uint16_t attempts);
  Deed draw_answer();
  void plan_requests(Deed deed, const std::vector<std::string>& receipts, Instant at);
  void plan_misuse(const std::string& receipt, Instant at);
  void add_stale_receipt(Step& step, const std::string& live);

  const std::string topic_, channel_;
  std::deque<Step> steps_;  // The first is under way while `asking_`.
  bool asking_ = false, doubted_ = false, asked_in_doubt_ = false;
  Instant asked_at_{}, leave_at_ = Instant::never();
  std::uint64_t asked_after_crashes_ = 0, received_after_crashes_ = 0;
  std::size_t max_ = 0;                         // of the latest receive; 0: none
  std::optional<ledger::ConsumerRef> receive_;  // that is under way
  std::set<std::string> batch_;                 // all receipts of the latest response
  std::map<std::string, Job> jobs_;             // those that it will still answer
  std::vector<std::string> spent_;              // receipts
  std::deque<Requeued> requeued_;               // The ledger watches them until their delay is over.
};

}  // namespace rq::sim
