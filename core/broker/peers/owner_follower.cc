#include "core/broker/peers/owner_follower.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/config/values.h"
#include "core/wire/registry.h"

namespace rq::broker {

OwnerFollower::OwnerFollower(io::Host& host, const Config& config, ChunkPool& pool, queue::Engine& engine)
    : Fetch(host, pool, wire::kRegistryBytesMax), engine_(engine) {
  for (const std::string& text : config.node.discovery_urls) urls_.push_back(parse_discovery_url(text).value());
  read_op_.done = [](io::Op&) noexcept {};  // settle() comes next and looks
}

void OwnerFollower::begin() { active_ = !urls_.empty(); }

void OwnerFollower::end() {
  active_ = false;
  stop();
}

void OwnerFollower::on_volume(bool disk_short, bool emptying, Now now) {
  emptying_since_ = emptying ? std::min(emptying_since_, now.mono) : Instant::never();
  engine_.set_disk_short(disk_short || (emptying && now.mono - emptying_since_ >= kDrainPatienceNs));
}

void OwnerFollower::settle(Now now) {
  if (!active_) return;
  if (reading_ && !read_op_.in_flight) take(*std::exchange(reading_, std::nullopt), now);
  if (!running() && idle() && !reading_ && now.mono >= next_at_) ask(now);
  Fetch::settle(now);
}

Instant OwnerFollower::next_deadline() const {
  if (!active_) return Instant::never();
  return running() || !idle() || reading_ ? Fetch::next_deadline() : next_at_;
}

void OwnerFollower::ask(Now now) {
  if (engine_.extension_ended() != extension_ended_) {
    extension_ended_ = !extension_ended_;
    host_.log.log(extension_ended_ ? io::Level::warn : io::Level::info,
                  extension_ended_ ? "bootstrap_extension_ended" : "bootstrap_extension_resumed", "");
  }
  asked_at_ = now.mono;
  next_at_ = now.mono + kPeriodNs;
  const http::Url& url = urls_[url_];
  std::string request = fmt::format("GET {}/v1/owners?revision={} HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n", url.target,
                                    revision_, url.authority);
  start({url.address(), url.https, std::move(request), kConnectNs, kLimitNs}, now);
}

void OwnerFollower::on_answer(int status, const std::string& body) {
  failures_ = 0;
  if (status == 404) return report("it has no route /v1/owners (HTTP 404): it is not rustqueue-discovery, or an older one");
  if (status == 507) return report("its list of Topics and Channels is longer than 16 MiB (HTTP 507)");
  if (status != 200) return report(fmt::format("HTTP {}", status));
  reading_.emplace(Reading{}).text = body;
  host_.offload.run(read_op_, &OwnerFollower::read, &*reading_);
}

void OwnerFollower::on_failure(std::string_view why) {
  ++failures_;
  report(std::string(why));
}

void OwnerFollower::read(void* job) noexcept {
  Reading& reading = *static_cast<Reading*>(job);
  auto owners = wire::read_owners(bytes_of(reading.text));
  if (!owners) {
    reading.defect = owners.error();
    return;
  }
  reading.revision = owners->revision;
  reading.age_ms = owners->age_ms;
  reading.complete = owners->complete;
  if (!owners->topics) return;
  reading.topics.emplace();
  for (wire::RegistryTopic& topic : *owners->topics) {
    const queue::AgreedSettings settings{topic.policy, topic.paused};
    // An older discovery does not tell owners that deliver from owners that are deciding.
    if (!owners->channel_pauses) topic.pause_pending_channels = topic.channels;
    reading.topics->push_back({std::move(topic.name), std::move(topic.channels), settings,
                               topic.pause_pending || !owners->channel_pauses, std::move(topic.paused_channels),
                               std::move(topic.pause_pending_channels)});
  }
}

void OwnerFollower::take(Reading reading, Now now) {
  if (!reading.defect.empty()) return report("its answer is invalid: " + reading.defect);
  if (!reading.topics && reading.revision != revision_) return report("its answer has a new revision and no Topics");
  if (reading.topics) answer_.topics = std::move(*reading.topics);
  revision_ = reading.revision;
  answer_.complete = reading.complete;
  answer_.dated = {asked_at_.ns - static_cast<std::int64_t>(reading.age_ms) * kMillisecond};
  engine_.follow_owners(answer_, now);
  if (reading.complete) known_until_ = std::max(known_until_.value_or(answer_.dated), answer_.dated);
  report(reading.complete ? "" : "its answer does not cover every Broker");
}

// A trouble is logged when it is new, and so is its end.
void OwnerFollower::report(std::string trouble) {
  const std::string address = "address=" + json_quoted(urls_[url_].address());
  if (!trouble.empty()) url_ = (url_ + 1) % urls_.size();
  if (trouble.empty() == trouble_.empty() && (trouble == trouble_ || urls_.size() > 1)) return;
  if (trouble.empty()) {
    host_.log.log(io::Level::info, "owners_known", address);
  } else {
    host_.log.log(io::Level::warn, "owners_unknown", address + " reason=" + json_quoted(trouble));
  }
  trouble_ = std::move(trouble);
}

}  // namespace rq::broker
