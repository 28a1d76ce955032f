#include "core/broker/peers/owner_follower.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/json_writer.h"
#include "core/config/values.h"

namespace rq::broker {

void OwnerFollower::begin() {
  std::vector<http::Url> urls;
  for (const std::string& text : config_.node.discovery_urls) urls.push_back(parse_discovery_url(text).value());
  if (!urls.empty()) configured_.begin(std::move(urls));
  heeds_polls_ = config_.heeds_pollers();
  polled_at_ = host_.clock.now();
}

void OwnerFollower::end() {
  heeds_polls_ = false;
  configured_.end();
  pollers_.end();
}

void OwnerFollower::on_poll(const std::string& address, bool has_registry_token, Now now) {
  if (!heeds_polls_) return;
  if (config_.security.registry_token_file && !has_registry_token) {  // I1
    if (!std::exchange(refusal_logged_, true))
      host_.log.log(io::Level::warn, "discovery_not_followed",
                    "address=" + json_quoted(address) + R"( reason="the poll lacks the token in security.registry_token_file")");
    return;
  }
  polled_at_ = now.mono;
  engine_.set_following(true, now);
  pollers_.on_poll(address, now);
}

void OwnerFollower::on_volume(bool disk_short, bool emptying, Now now) {
  emptying_since_ = emptying ? std::min(emptying_since_, now.mono) : Instant::never();
  engine_.set_disk_short(disk_short || (emptying && now.mono - emptying_since_ >= kDrainPatienceNs));
  if (heeds_polls_ && engine_.following() && now.mono - polled_at_ >= kForgetNs) {
    host_.log.log(io::Level::warn, "discovery_forgotten", R"(reason="no discovery has polled this Broker for a day")");
    pollers_.end();
    engine_.set_following(false, now);
    extension_ended_ = false;
  }
  if (engine_.extension_ended() == extension_ended_) return;
  extension_ended_ = !extension_ended_;
  host_.log.log(extension_ended_ ? io::Level::warn : io::Level::info,
                extension_ended_ ? "bootstrap_extension_ended" : "bootstrap_extension_resumed", "");
}

void OwnerFollower::expire(Now now) {
  configured_.expire(now);
  pollers_.expire(now);
}

void OwnerFollower::settle(Now now) {
  if (pollers_.settle(now)) engine_.follow_owners(pollers_.united(), now);
  if (configured_.settle(now)) engine_.follow_owners(*configured_.answer(), now);
}

Instant OwnerFollower::next_deadline() const { return std::min(configured_.next_deadline(), pollers_.next_deadline()); }

}  // namespace rq::broker
