// A worker that pulls over HTTP, one job at a time on a kept connection. It finishes, requeues, extends, answers late or not at
// all, leaves while it waits, repeats requests that have failed, and tries receipts that must not count.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "sim/broker/actor.h"
#include "sim/kit/http_text.h"

namespace rq::sim {

class Puller final : public Actor {
 public:
  Puller(Stage& stage, io::Host& host, std::string address, std::string topic, std::string channel);
  void doubt();  // The network is cut, so nothing can be said about times until a later request has its response.

 private:
  enum class Deed : std::uint8_t { receive, watch, finish, requeue, reject, extend, misuse };
  struct Step {
    Deed deed;
    Instant at;
    std::string target{};      // of a misuse
    std::string_view stale{};  // why that must be refused
  };
  struct Job {
    std::string id, receipt;
    std::uint64_t broker_ends;  // before its receive
    std::int64_t defer_ns = 0;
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
  std::string target(std::string_view verb, std::string_view receipt, std::string_view channel = {}) const;
  bool may_ask() const;
  void ask(const Step& step, Now now);
  std::string begin_wait(Deed deed, Now now);
  std::string begin_answer(Deed deed, Now now);
  void on_reply(const HttpReply& reply, Now now);
  void on_received(const HttpReply& reply, Now now);
  void plan_job(std::uint16_t attempts, Now now);
  void plan_misuse(Instant at);
  void on_answered(Deed deed, const HttpReply& reply, Now now);

  const std::string topic_, channel_;
  std::deque<Step> steps_;  // The first is under way while `asking_`.
  bool asking_ = false, doubted_ = false, asked_in_doubt_ = false;
  std::uint64_t asked_after_ends_ = 0;
  Instant leave_at_ = Instant::never();
  std::optional<ledger::ConsumerRef> consumer_;
  std::optional<Job> job_;
  std::vector<std::string> spent_;  // receipts
  std::deque<Requeued> requeued_;   // The ledger watches them until their delay is over.
};

}  // namespace rq::sim
