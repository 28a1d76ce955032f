#include "core/broker/peers/owner_follower.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/config/values.h"
#include "core/wire/registry.h"

namespace rq::broker {

OwnerFollower::OwnerFollower(io::Host& host, const Config& config, queue::Engine& engine)
    : host_(host), client_(host, {}), engine_(engine) {
  for (const std::string& text : config.node.discovery_urls) urls_.push_back(parse_discovery_url(text).value());
  read_op_.done = [](io::Op&) noexcept {};  // settle() comes next and looks
}

void OwnerFollower::begin() { active_ = !urls_.empty(); }

void OwnerFollower::end() {
  active_ = false;
  client_.close_all();
}

void OwnerFollower::on_volume(bool disk_short, bool emptying, Now now) {
  emptying_since_ = emptying ? std::min(emptying_since_, now.mono) : Instant::never();
  engine_.set_disk_short(disk_short || (emptying && now.mono - emptying_since_ >= kDrainPatienceNs));
}

void OwnerFollower::settle(Now now) {
  while (const auto event = client_.next()) {
    if (event->what == http::CallEvent::What::failed) on_failure(event->failure.reason);
    if (event->what == http::CallEvent::What::end) on_response(client_.head(event->id).status, client_.body(event->id));
  }
  if (active_ && reading_ && !read_op_.in_flight) take(*std::exchange(reading_, std::nullopt), now);
  if (active_ && client_.calls() == 0 && !reading_ && now.mono >= next_at_) ask(now);
  client_.settle(now);
}

Instant OwnerFollower::next_deadline() const {
  if (!active_) return Instant::never();
  return client_.calls() > 0 || reading_ ? client_.next_deadline() : next_at_;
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
  http::Call call{.origin = {url.address(), url.https},
                  .target = fmt::format("{}/v1/owners?revision={}", url.target, revision_),
                  .gather_bytes_max = wire::kRegistryBytesMax,
                  .closes = true,
                  .limits = {.tcp_ns = kConnectNs, .all_ns = kLimitNs}};
  call.headers.add("Host", url.authority);
  client_.start(std::move(call), now);
}

void OwnerFollower::on_response(int status, Slice body) {
  failures_ = 0;
  if (status == 404) return report("it has no route /v1/owners (HTTP 404): it is not rustqueue-discovery");
  if (status == 507) return report("its list of Topics and Channels is longer than 16 MiB (HTTP 507)");
  if (status != 200) return report(fmt::format("HTTP {}", status));
  reading_.emplace(Reading{}).text = std::move(body);
  host_.offload.run(read_op_, &OwnerFollower::read, &*reading_);
}

void OwnerFollower::on_failure(std::string_view why) {
  ++failures_;
  report(std::string(why));
}

void OwnerFollower::read(void* job) noexcept {
  Reading& reading = *static_cast<Reading*>(job);
  auto owners = wire::read_owners(reading.text.bytes());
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
    reading.topics->push_back({std::move(topic.name), std::move(topic.channels), settings, topic.pause_pending,
                               std::move(topic.paused_channels), std::move(topic.pause_pending_channels)});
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
