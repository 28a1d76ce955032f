#include "bench/soak/publisher.h"

#include <algorithm>

#include "core/base/check.h"

namespace rq::soak {

void Publisher::publish(Publish publish, Now now) {
  RQ_CHECK(takes(now));
  if (peer_.down()) peer_.connect(now);
  publish.since = now.mono;
  waiting_.push_back(publish);
  if (greeted_) send(publish.number);
}

void Publisher::send(std::uint64_t number) {
  std::string& out = peer_.text();
  const std::string digits = std::to_string(number);
  out.append("PUB ").append(topic_).append("\n");
  put32(out, static_cast<std::uint32_t>(topic_.size() + 1 + digits.size()));
  out.append(topic_).append(":").append(digits);
}

void Publisher::receive(Now now, std::vector<Publish>& acknowledged, std::vector<Publish>& refused) {
  peer_.receive(now, [&](const nsq::Frame& frame) {
    const std::string_view payload = text_of(frame.payload);
    if (waiting_.empty() || frame.type > 1) return peer_.drop("it sent an answer to nothing");
    const bool ok = frame.type == 0 && payload == nsq::kOk;
    (ok ? acknowledged : refused).push_back(waiting_.front());
    waiting_.pop_front();
    refusal_ = ok ? std::string_view() : payload.substr(0, 200);
    if (!ok && front_) leaving_ = true;
  });
  if (leaving_ && waiting_.empty()) peer_.drop("it refused a publish");
  if (peer_.up() && !greeted_) {
    greeted_ = true;
    for (const Publish& each : waiting_) send(each.number);
  }
  if (!peer_.down()) return;
  greeted_ = leaving_ = false;
  refused.insert(refused.end(), waiting_.begin(), waiting_.end());
  waiting_.clear();
}

const std::string& Publisher::trouble() const { return peer_.down() ? peer_.trouble() : refusal_; }

void Publisher::expire(Now now) {
  peer_.expire(now);
  if (!waiting_.empty() && now.mono >= waiting_.front().since + kAnswerNs) peer_.drop("it does not answer a publish");
}

Instant Publisher::next_deadline() const {
  return waiting_.empty() ? peer_.next_deadline() : std::min(peer_.next_deadline(), waiting_.front().since + kAnswerNs);
}

}  // namespace rq::soak
