// The questions about a new Topic's Channels that one nsqlookupd server has failed to answer.
//
//  I1 While it fails, one question is repeated at a time, after a pause that doubles. Any answer lets all the others follow.
//  I2 At most kTopicsMax Topics wait.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "core/base/time.h"

namespace rq::broker {

class LookupRetries {
 public:
  static constexpr std::int64_t kPauseNsMin = kSecond, kPauseNsMax = 15 * kSecond;
  static constexpr std::size_t kTopicsMax = 16'384;

  void on_failure(std::string topic, Instant now) {
    if (topics_.size() < kTopicsMax) topics_.push_back(std::move(topic));
    if (pause_ns_ == 0) pause_ns_ = kPauseNsMin;
    if (next_at_ <= now) next_at_ = now + pause_ns_;
  }
  void on_answer(Instant now) {
    pause_ns_ = 0;
    next_at_ = now;
  }

  bool empty() const { return topics_.empty(); }
  Instant next_at() const { return empty() ? Instant::never() : next_at_; }
  std::string take(Instant now) {  // when next_at() has come
    pause_ns_ = std::min(2 * pause_ns_, kPauseNsMax);
    next_at_ = now + pause_ns_;
    std::string topic = std::move(topics_.front());
    topics_.pop_front();
    return topic;
  }

 private:
  std::deque<std::string> topics_;
  std::int64_t pause_ns_ = 0;
  Instant next_at_{};
};

}  // namespace rq::broker
