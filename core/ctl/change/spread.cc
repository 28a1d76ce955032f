#include "core/ctl/change/spread.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

namespace rq::ctl {

Spread::Spread(Session& session, std::set<std::string> brokers, Now now)
    : session_(session), paused_at_(now.mono), behind_(std::move(brokers)) {
  ask(now);
}

void Spread::ask(Now now) {
  asked_at_ = now.mono;
  busy_ = behind_.size();
  for (const std::string& broker : behind_) session_.calls.ask(broker, {.target = "/info", .limit_ns = kPatienceNs}, now);
}

void Spread::on_answer(const Answer& answer) {
  --busy_;
  if (!answer.failure.empty()) return;
  const bool follows = kube::flag_at(answer.document, {"follows_owners"});
  const auto age_ms = kube::number_at(answer.document, {"owners_age_ms"});
  const bool knows = age_ms && *age_ms <= (asked_at_ - paused_at_) / kMillisecond;
  if (!follows) deaf_.insert(answer.broker);
  if (!follows || knows) behind_.erase(answer.broker);
}

bool Spread::settle(Now now) {
  if (busy_ > 0) return false;
  if (!behind_.empty() && now.mono - paused_at_ < kPatienceNs) {
    if (now.mono >= next_deadline()) ask(now);
    return false;
  }
  warn(behind_, "no complete answer from discovery");
  warn(deaf_, "not following discovery for pauses");
  return true;
}

void Spread::warn(const std::set<std::string>& brokers, const char* why) {
  if (brokers.empty()) return;
  session_.terminal.complain(
      fmt::format("Warning: could not confirm the pause on {} ({}). Messages that arrive there may be delivered.",
                  fmt::join(brokers, ", "), why));
}

}  // namespace rq::ctl
