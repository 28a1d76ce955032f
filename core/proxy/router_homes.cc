// Publishes to a Topic that has a home. The connection moves there, and only the Brokers' refusals say when it has to.
#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/proxy/router.h"

namespace rq::proxy {

void Router::on_home_named(Publish& publish, Upstream::Reply refusal, Instant now) {
  RQ_SOMETIMES(true, "proxy.home: a Broker redirects an NSQ publish");
  publish.redirected = true;
  if (publish.kept) {
    context_.balancer.homes().note(publish.topic(), refusal.home, now);
  } else {
    home_to_follow_ = refusal.home;
  }
  // If the home itself has refused the publish, the client should hear why.
  const bool tried = std::ranges::count(publish.tried, refusal.home, &wire::Producer::node_id) > 0;
  if (tried && publish.met_overload()) return;
  publish.outcome = {.text = std::move(refusal.text), .subcode = refusal.subcode};
}

// A home in backoff is dialled too, unless that is for a failed dial: the client's other Topics would wait for each attempt.
bool Router::dial_home(std::uint64_t home, std::vector<wire::Producer> excluded, Instant now) {
  if (!dial(std::move(excluded), {.need = Balancer::Need::responsive, .home = home}, now)) return false;
  home_ = home;
  home_used_at_ = now;
  return true;
}

// A publish without a copy cannot be retried, so the connection moves for the sake of the client's next one.
void Router::follow_home(Instant now) {
  if (!may_dial()) return;
  voluntary_ = false;
  const std::uint64_t home = std::exchange(home_to_follow_, 0);
  if (current_ == nullptr || current_->broker().node_id != home) dial_home(home, {}, now);
  unreachable_.clear();
}

// True: `publish` has nowhere to go. Otherwise any Broker will do, since it either stores the publish or names the home.
bool Router::ends_without_home(const Publish& publish, Instant now) {
  if (publish.redirected) return true;
  return publish.met_overload() && !context_.balancer.homes().take_request(publish.topic(), now);
}

// A connection that left a slow home would come back with its next publish.
bool Router::stays_at_home(Instant now) {
  return current_->broker().node_id == home_ && now - home_used_at_ < kStayAtHomeNs &&
         !context_.balancer.may_hang(current_->broker());
}

}  // namespace rq::proxy
