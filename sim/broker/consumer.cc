#include "sim/broker/consumer.h"

#include <utility>

#include "core/base/hash.h"

namespace rq::sim {

Consumer::Consumer(Stage& stage, io::Host& host, std::string address, std::string topic, std::string channel)
    : Actor(stage, host, std::move(address)),
      topic_(std::move(topic)),
      channel_(std::move(channel)),
      late_draws_(host.random.split("late")) {}

std::int64_t Consumer::silence_ns() const { return 3 * stage_.swarm.heartbeat_ms * kMillisecond; }

void Consumer::doubt() {
  if (subscription_) stage_.ledger.doubtful(*subscription_);
}

void Consumer::ask_for_a_frame() { plans_.emplace(stage_.world.now().ns, Plan{Deed::touch, std::string(16, 'f')}); }

bool Consumer::is_library() const {
  return stage_.swarm.library != 0 && topic_.find('.') == std::string::npos && !channel_.ends_with("#ephemeral");
}

std::string Consumer::choose_user_agent() {
  constexpr const char* kLibraries[] = {"", "go-nsq/1.1.0", "pynsq/0.9.1", "gnsq/1.0.2", "nsqjs/1.0.0"};
  if (!is_library()) return "w";
  gives_up_ = stage_.swarm.library == 1 || random_.chance(512);
  return stage_.swarm.library == 1 ? kLibraries[random_.below(std::size(kLibraries))] : "go-nsq/1.1.0";
}

void Consumer::on_connected(Now) {
  step_ = Step::identify;
  introduce(R"("client_id":"c","user_agent":")" + choose_user_agent() + R"(","heartbeat_interval":)" +
            std::to_string(stage_.swarm.heartbeat_ms) + R"(,"msg_timeout":)" + std::to_string(stage_.swarm.timeout_ms) +
            (rejects() ? R"(,"feature_negotiation":true,"reject":true)" : ""));
}

void Consumer::on_frame(Frame& frame, Now now) {
  if (subscription_) stage_.ledger.heard(*subscription_, now);
  if (frame.payload == "_heartbeat_" && frame.type == 0) return;
  if (frame.is_error("E_INVALID") && frame.payload.ends_with("timed out")) return;  // a slow network; the connection closes
  switch (step_) {
    case Step::identify:
      if (frame.type != 0) return stage_.complain("IDENTIFY was refused: " + frame.payload);
      step_ = Step::subscribe;
      stage_.ledger.subscribe_sent(topic_, channel_, now);
      say("SUB " + topic_ + " " + channel_ + "\n");
      return;
    case Step::subscribe:
      if (frame.type != 0 || frame.payload != "OK") {
        // Limits, a Topic on its way out, draining: the Broker closes, and this tries again.
        if (!frame.is_error("E_SUB_FAILED") && !frame.is_error("E_DRAINING")) stage_.complain("SUB: " + frame.payload);
        return;
      }
      step_ = Step::consume;
      subscription_ = stage_.ledger.subscribed(topic_, channel_, stage_.swarm.timeout_ms * kMillisecond, now);
      send_ready();
      return;
    case Step::consume:
      if (frame.type == 2) {
        const std::optional<Message> message = message_of(frame);
        if (!message) return stage_.complain("a message frame without a header");
        return on_message(*message, now);
      }
      if (frame.type == 1) return on_error(frame, now);
      stage_.complain("a consumer got " + frame.payload);
      return;
  }
}

void Consumer::send_ready() {
  const auto most = static_cast<std::uint64_t>(stage_.swarm.rdy);
  const std::uint64_t rdy = stage_.swarm.ready_changes == 0 ? most : 1 + random_.below(most);
  stage_.ledger.ready(*subscription_, static_cast<std::uint32_t>(rdy));
  say("RDY " + std::to_string(rdy) + "\n");
}

void Consumer::on_message(const Message& message, Now now) {
  const Swarm& swarm = stage_.swarm;
  stage_.ledger.delivered(*subscription_, message.id, message.timestamp_ns, message.attempts, message.body, now);
  const auto chance = [&](std::int64_t per_1024) { return !stage_.calm && random_.chance(static_cast<std::uint32_t>(per_1024)); };
  if (gives_up_ && message.attempts > 5) {
    plans_.emplace(now.mono.ns, Plan{Deed::give_up, message.id});
    return;
  }
  const bool poisoned = is_library() && !stage_.calm && std::cmp_less(hash64(message.body) % 1'024, swarm.poison);
  const bool hang = chance(swarm.hang_up);
  const bool ignore = chance(swarm.ignore);
  const bool requeue = chance(swarm.req) || poisoned;
  const bool touch = chance(swarm.touch);
  if (chance(swarm.ready_changes)) send_ready();
  if (hang) return hang_up(now, static_cast<std::int64_t>(random_.below(2 * kSecond)));
  if (ignore) return;
  if (!poisoned && late(message, now)) return;
  const std::uint64_t think_us = stage_.calm ? 0 : 2 * static_cast<std::uint64_t>(swarm.think_ms) * 1'000;
  const std::int64_t at = now.mono.ns + static_cast<std::int64_t>(random_.below(think_us + 1)) * kMicrosecond;
  if (touch) plans_.emplace(at, Plan{Deed::touch, message.id});
  plans_.emplace(touch ? at + 50 * kMillisecond : at, Plan{requeue ? Deed::requeue : Deed::finish, message.id});
}

// Answers after the lease; or, for a message that comes again, late enough that the one who had it before may try that meanwhile.
bool Consumer::late(const Message& message, Now now) {
  if (stage_.calm || stage_.swarm.late == 0) return false;
  const std::int64_t lease_ns = stage_.swarm.timeout_ms * kMillisecond;
  const auto share = [&](std::int64_t divisor) {
    return static_cast<std::int64_t>(late_draws_.below(static_cast<std::uint64_t>(lease_ns / divisor)));
  };
  if (message.attempts > 1 && late_draws_.chance(700)) {
    plans_.emplace(now.mono.ns + lease_ns / 10 + share(4), Plan{Deed::finish, message.id});
    return true;
  }
  if (!late_draws_.chance(static_cast<std::uint32_t>(stage_.swarm.late))) return false;
  plans_.emplace(now.mono.ns + lease_ns + share(8), Plan{Deed::finish_late, message.id});
  return true;
}

void Consumer::on_error(const Frame& frame, Now now) {
  // "E_FIN_FAILED FIN <id> failed <reason>"
  const bool fin = frame.is_error("E_FIN_FAILED"), req = frame.is_error("E_REQ_FAILED") || frame.is_error("E_REJ_FAILED");
  if (fin || req) {
    // After a storage fault it may be durable nevertheless.
    const bool definite = frame.payload.ends_with("ID not in flight") || frame.payload.ends_with("client does not own message");
    const std::string id = frame.payload.size() >= 33 ? frame.payload.substr(17, 16) : "";
    if (!definite) return stage_.ledger.command_failed(*subscription_, id);
    return stage_.ledger.command_refused(*subscription_, id, fin && !is_library(), now);
  }
  if (frame.is_error("E_TOUCH_FAILED")) {  // "E_TOUCH_FAILED TOUCH <id> failed <reason>"
    if (frame.payload.size() >= 37) stage_.ledger.touch_refused(*subscription_, frame.payload.substr(21, 16), now);
    return;
  }
  if (frame.is_error("E_DELIVERY_FAILED") || frame.is_error("E_DRAINING")) return;
  stage_.complain("a consumer got " + frame.payload);
}

void Consumer::note_fin(const Plan& plan, Now now) {
  if (is_library()) return stage_.ledger.library_fin_sent(*subscription_, plan.id, plan.deed != Deed::give_up, now);
  stage_.ledger.fin_sent(*subscription_, plan.id, now);
}

void Consumer::act(const Plan& plan, Now now) {
  if (!subscription_ || !ready()) return;
  switch (plan.deed) {
    case Deed::finish:
    case Deed::give_up:
      note_fin(plan, now);
      say("FIN " + plan.id + "\n");
      return;
    case Deed::requeue: {
      const std::uint64_t delay_ms = stage_.calm ? 0 : random_.below(static_cast<std::uint64_t>(stage_.swarm.req_ms) + 1);
      const std::int64_t delay_ns = static_cast<std::int64_t>(delay_ms) * kMillisecond;
      const bool reject = rejects() && random_.chance(static_cast<std::uint32_t>(stage_.swarm.rejects));
      reject ? stage_.ledger.rejection_sent(*subscription_, plan.id, delay_ns, now)
             : stage_.ledger.req_sent(*subscription_, plan.id, delay_ns, now);
      say((reject ? "REJ " : "REQ ") + plan.id + " " + std::to_string(delay_ms) + "\n");
      return;
    }
    case Deed::finish_late:
      // A FIN that is taken has no answer; the TOUCH behind it always fails, and says that the FIN was judged.
      note_fin(plan, now);
      say("FIN " + plan.id + "\nTOUCH " + plan.id + "\n");
      return;
    case Deed::touch:
      say("TOUCH " + plan.id + "\n");
      return;
  }
}

void Consumer::on_time(Now now) {
  while (!plans_.empty() && plans_.begin()->first <= now.mono.ns) {
    const Plan plan = plans_.begin()->second;
    plans_.erase(plans_.begin());
    act(plan, now);
  }
  if (stage_.calm && !was_calm_ && subscription_ && ready()) send_ready();
  was_calm_ = stage_.calm;
}

Instant Consumer::next_time() const { return plans_.empty() ? Instant::never() : Instant{plans_.begin()->first}; }

void Consumer::on_closed(Now now) {
  if (subscription_) stage_.ledger.closed(*subscription_, now);
  subscription_.reset();
  plans_.clear();
}

}  // namespace rq::sim
