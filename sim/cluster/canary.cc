#include "sim/cluster/canary.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/kit/http_text.h"
#include "sim/kit/nsq_wire.h"

namespace rq::sim::cluster {

void Canary::settle(Now now) {
  if (now.mono >= next_at_) begin(now.mono);
  for (Attempt& attempt : attempts_) {
    role_.kind == Kind::lookup ? follow_lookup(attempt, now.mono) : follow_nsq(attempt, now.mono);
    if (now.mono >= attempt.give_up_at) attempt.link.close();
    attempt.link.submit();
  }
  attempts_.remove_if([&](const Attempt& attempt) {
    if (!attempt.link.ended() || !attempt.link.idle()) return false;
    if (!attempt.served) ++failures_;
    if (!attempt.served || role_.kind != Kind::leaker) next_at_ = now.mono + role_.pause_ns;
    return true;
  });
}

Instant Canary::next_deadline() const {
  Instant next = next_at_;
  for (const Attempt& attempt : attempts_)
    if (!attempt.link.ended()) next = std::min(next, attempt.give_up_at);
  return next;
}

void Canary::begin(Instant now) {
  next_at_ = Instant::never();
  Attempt& attempt = attempts_.emplace_back(host_);
  attempt.give_up_at = now + kAttemptNs;
  attempt.link.open(role_.address(), attempt.give_up_at);
  if (role_.kind == Kind::lookup)
    return attempt.link.send(http_request("GET", fmt::format("/lookup?topic={}", role_.topic), "", {}));
  attempt.link.send("  V2" + role_.credentials->identify());
  attempt.login = Login(*role_.credentials);
}

void Canary::follow_lookup(Attempt& attempt, Instant now) {
  const auto reply = parse_reply(attempt.link.inbox, attempt.link.ended());
  if (!reply || attempt.served) return;
  if (reply->status == 200 && reply->body.find(fmt::format(R"("{}")", role_.broker())) != std::string::npos)
    on_served(attempt, now);
  attempt.link.close();
}

void Canary::follow_nsq(Attempt& attempt, Instant now) {
  Link& link = attempt.link;
  const bool consumes = role_.kind == Kind::consumer;
  if (consumes && attempt.login.is_outdated(*role_.credentials)) link.close();
  if (link.ended() || !attempt.login.run(link, now)) return;
  if (!std::exchange(attempt.sent, true))
    link.send(consumes ? fmt::format("SUB {} {}\nRDY 100\n", role_.topic, kChannel) : pub_command(role_.topic, "alive"));
  bool broken = false;
  while (const auto frame = take_frame(link.inbox, now, broken)) {
    if (consumes || attempt.served) attempt.give_up_at = now + kSilenceNs;
    if (const auto message = message_of(*frame)) {
      link.send("FIN " + message->id + "\n");
      on_served(attempt, now);
    } else if (frame->type != 0) {
      link.close();
    } else if (frame->payload == "_heartbeat_") {
      link.send("NOP\n");
    } else if (!consumes) {
      on_served(attempt, now);
    }
  }
}

void Canary::on_served(Attempt& attempt, Instant now) {
  served_at_ = now;
  attempt.served = true;
  attempt.give_up_at = now + kSilenceNs;
  if (role_.kind == Kind::producer) attempt.link.close();
  if (role_.kind == Kind::leaker) next_at_ = now;
}

}  // namespace rq::sim::cluster
