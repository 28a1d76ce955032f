// Publishes to a Topic that has a home. The connection moves there, and only the Brokers' refusals say when it has to.
#include <utility>

#include "core/base/probe.h"
#include "core/proxy/router.h"

namespace rq::proxy {

void Router::on_home_named(const Publish& publish, std::uint64_t home, Instant now) {
  RQ_SOMETIMES(true, "proxy.home: a Broker redirects an NSQ publish");
  if (publish.kept) {
    context_.balancer.homes().note(publish.topic(), home, now);
  } else {
    home_to_follow_ = home;
  }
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

// False: any Broker will do, since it either stores the publish or names the home.
bool Router::needs_home(const Publish& publish, Instant now) {
  if (publish.setbacks.redirected()) return true;
  return publish.setbacks.lasting() && !context_.balancer.homes().take_request(publish.topic(), now);
}

// A connection that left a slow home would come back with its next publish.
bool Router::stays_at_home(Instant now) {
  return current_->broker().node_id == home_ && now - home_used_at_ < kStayAtHomeNs &&
         !context_.balancer.may_hang(current_->broker());
}

}  // namespace rq::proxy
