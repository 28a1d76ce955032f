#include "bench/soak/publishing.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace rq::soak {
namespace {

constexpr std::int64_t kLateNs = 50 * kMillisecond;  // a tick that is later is left out
constexpr std::int64_t kTogetherNs = kMillisecond;   // ticks of a fast run are served together

}  // namespace

Publishing::Publishing(io::Host& host, ChunkPool& pool, const SoakOptions& options, Record& record)
    : record_(record),
      rate_(options.rate),
      fronts_(!options.publish.empty()),
      schedule_(static_cast<std::uint64_t>(std::max<std::int64_t>(options.rate, 1)), 1) {
  for (const std::string& address : options.publishers()) {
    const bool front = std::ranges::find(options.publish, address) != options.publish.end();
    publishers_.push_back(std::make_unique<Publisher>(host, pool, address, options.credentials, record.topic(), front));
  }
}

bool Publishing::name_addresses() {
  for (const auto& each : publishers_) {
    const std::optional<std::uint32_t> name = record_.number_of(each->peer().address());
    if (!name) return false;
    names_.push_back(*name);
  }
  return true;
}

void Publishing::expire(Now now) {
  for (const auto& each : publishers_) each->expire(now);
}

void Publishing::receive(Now now) {
  for (std::size_t i = 0; i < publishers_.size(); ++i) {
    acknowledged_.clear();
    publishers_[i]->receive(now, acknowledged_, refused_);
    waiting_ -= acknowledged_.size();
    for (const Publish& each : acknowledged_) record_.acknowledged(each.number, names_[i], now.wall.ms());
  }
  for (Publish each : std::exchange(refused_, {})) {
    --waiting_;
    ++each.tried;
    if (!std::exchange(each.failed, true)) ++first_attempt_errors_;
    place(each, now);
  }
  place_again(now);
}

void Publishing::place_again(Now now) {
  if (again_.empty() || (next_attempt(now) > now.mono && again_.front().first + kAgainNs > now.mono)) return;
  for (Publish each : std::exchange(again_, {})) {
    --waiting_;
    each.tried = 0;
    place(each, now);
  }
}

void Publishing::submit() {
  for (const auto& each : publishers_) each->submit();
}

bool Publishing::can_publish(Now now) const {
  return waiting_ < kWindow && number_ < last_allowed_ &&
         std::any_of(publishers_.begin(), publishers_.end(), [&](const auto& each) { return each->takes(now); });
}

void Publishing::publish_one(Now now) {
  if (waiting_ == 0 && can_publish(now)) publish_next(now);
}

void Publishing::publish_due(Now now) {
  looked_ = now.mono;
  while (rate_ == 0 && can_publish(now)) publish_next(now);
  if (rate_ == 0) return;
  for (; ticks_since_ + schedule_.due_ns(ticks_ + 1) <= now.mono; ++ticks_) {
    if (now.mono - ticks_since_ - schedule_.due_ns(ticks_ + 1) > kLateNs) {
      ticks_since_ = now.mono;
      ticks_ = 0;
      return;
    }
    if (can_publish(now)) publish_next(now);
  }
}

void Publishing::publish_next(Now now) { place({.number = ++number_, .first = now.mono}, now); }

void Publishing::place(Publish publish, Now now) {
  const std::size_t count = publishers_.size();
  for (; publish.tried < count; ++publish.tried) {
    Publisher& next = *publishers_[(publish.number + publish.tried) % count];
    if (!next.takes(now)) continue;
    ++waiting_;
    return next.publish(publish, now);
  }
  if (fronts_ && now.mono < publish.first + kAgainNs) {
    ++waiting_;
    again_.push_back(publish);
  } else {
    ++record_.totals.publish_errors;
  }
}

std::string Publishing::trouble() const {
  for (const auto& each : publishers_)
    if (!each->trouble().empty()) return each->peer().address() + ": " + each->trouble();
  return {};
}

Instant Publishing::next_answer(Now now) const {
  Instant next = again_.empty() ? Instant::never() : std::min(next_attempt(now), again_.front().first + kAgainNs);
  for (const auto& each : publishers_) next = std::min(next, each->next_deadline());
  return next;
}

Instant Publishing::next_attempt(Now now) const {
  Instant next = Instant::never();
  for (const auto& each : publishers_) next = std::min(next, each->takes(now) ? now.mono : each->peer().next_attempt());
  return next;
}

Instant Publishing::next_publish(Now now) const {
  if (number_ >= last_allowed_ || waiting_ >= kWindow) return Instant::never();
  if (rate_ == 0) return next_attempt(now);
  return std::max({next_attempt(now), ticks_since_ + schedule_.due_ns(ticks_ + 1), looked_ + kTogetherNs});
}

}  // namespace rq::soak
