#include "sim/cluster/crowd.h"

#include <algorithm>

#include "sim/kit/http_text.h"

namespace rq::sim::cluster {

void Crowd::settle(Now now) {
  constexpr std::int64_t kPauseNs = 5 * kSecond;
  const auto send_watch = [](Link& link) {
    link.inbox.clear();
    link.send(http_request("GET", "/v1/waiting?topic=elsewhere&channel=c&wait=20000", "", {{"Connection", "keep-alive"}}));
  };
  for (auto& [link, opens_at] : watches_) {
    if (link == nullptr) {
      if (now.mono < opens_at) continue;
      link = std::make_unique<Link>(host_);
      link->open(broker_name(0) + ":4151", now.mono + kPauseNs);
      send_watch(*link);
    }
    if (const std::optional<HttpReply> reply = parse_reply(link->inbox, false); reply && !link->ended())
      reply->status == 200 ? send_watch(*link) : link->close();
    link->submit();
    if (!link->ended() || !link->idle()) continue;
    link.reset();
    opens_at = now.mono + kPauseNs;
  }
}

Instant Crowd::next_deadline() const {
  Instant earliest = Instant::never();
  for (const Watch& watch : watches_)
    if (watch.link == nullptr) earliest = std::min(earliest, watch.opens_at);
  return earliest;
}

}  // namespace rq::sim::cluster
