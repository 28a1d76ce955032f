// An application that publishes reminders over HTTP and cancels them. It also cancels what others have published, once a delivery
// has shown the id. It runs beside the administrator, so its cancels race moves, rewinds, removals and new Channels.
// The one with keys publishes far more, and delays and cancels less. It also lists blocked keys, and retries their jobs.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/broker/actor.h"
#include "sim/kit/http_text.h"

namespace rq::sim {

class Canceller final : public Actor {
 public:
  Canceller(Stage& stage, io::Host& host, std::string address, bool keyed)
      : Actor(stage, host, std::move(address)), keyed_(keyed) {}
  static std::string key_of(const std::string& body);  // of any client's message; empty without one
  bool idle() const { return target_.empty(); }

 private:
  struct Named {
    ledger::MessageRef message;
    std::string topic, id;
    ledger::CancelRef cancel = 0;
  };

  void on_connected(Now now) override;
  void on_bytes(Now now) override;
  void on_frame(Frame&, Now) override {}
  void on_closed(Now now) override;
  void on_time(Now now) override;
  Instant next_time() const override { return !idle() || stage_.calm ? Instant::never() : next_; }
  bool wants_connection() const override { return !idle(); }
  std::int64_t silence_ns() const override { return 20 * kSecond; }

  void choose_reminder();
  void choose_cancel();
  void choose_retry();
  void on_reply(const HttpReply& reply, Now now);
  void on_published(const HttpReply& reply, Now now);
  void on_cancelled(const HttpReply& reply, Now now);

  const bool keyed_;
  std::string target_, topic_, channel_;  // of the request under way
  bool sent_ = false;
  std::string body_;  // of a reminder
  std::int64_t defer_ms_ = 0;
  ledger::PublishRef publish_ = 0;
  std::vector<Named> named_;      // by the cancel
  std::vector<Named> reminders_;  // the latest ones
  std::uint64_t bodies_ = 0;
  Instant next_{};
};

}  // namespace rq::sim
