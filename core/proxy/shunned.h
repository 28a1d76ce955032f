// The Brokers that have not taken one client's handshake. That says nothing about their health, so each client keeps its own
// list.
//
//  I1 After a denial the secret is not shown again. The other Brokers are tried again after a backoff.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "core/proxy/upstream.h"

namespace rq::proxy {

class Shunned {
 public:
  static constexpr std::int64_t kFirstNs = 500 * kMillisecond, kLongestNs = 8 * kSecond;

  void add(const Upstream& ended, Instant now) {
    if (now >= until_) {
      brokers_.clear();
      only_mismatches_ = true;
      length_ns_ = std::clamp(2 * length_ns_, kFirstNs, kLongestNs);
    }
    until_ = now + length_ns_;
    brokers_.push_back(ended.broker());
    only_mismatches_ = only_mismatches_ && ended.how() == Upstream::End::mismatch;
    if (ended.how() == Upstream::End::denied) denial_ = ended.auth_reply().text;
  }

  bool any() const { return !brokers_.empty(); }  // also if their backoff has ended
  std::span<const wire::Producer> brokers(Instant now) const {
    return std::span(brokers_).first(now < until_ ? brokers_.size() : 0);
  }
  bool are_of_another_kind(Instant now) const { return only_mismatches_ && now < until_; }
  const std::string& denial() const { return denial_; }  // the Broker's error; empty: there was none

 private:
  std::vector<wire::Producer> brokers_;
  std::int64_t length_ns_ = 0;
  Instant until_;
  bool only_mismatches_ = false;
  std::string denial_;
};

}  // namespace rq::proxy
