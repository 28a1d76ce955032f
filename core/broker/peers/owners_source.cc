#include "core/broker/peers/owners_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/json_writer.h"
#include "core/wire/registry.h"

namespace rq::broker {

OwnersSource::OwnersSource(io::Host& host) : host_(host), client_(host, {}) {
  read_op_.done = [](io::Op&) noexcept {};  // settle() comes next and looks
}

void OwnersSource::begin(std::vector<http::Url> urls) {
  RQ_CHECK(!urls.empty() && !active_ && !reading());
  urls_ = std::move(urls);
  active_ = true;
  url_ = failures_ = 0;
  next_at_ = {};
  reading_.reset();
  trouble_.clear();
}

void OwnersSource::end() {
  active_ = answered_ = false;
  answer_ = {};
  revision_ = 0;
  client_.close_all();
}

bool OwnersSource::settle(Now now) {
  while (const auto event = client_.next()) {
    if (!active_) continue;
    if (event->what == http::CallEvent::What::end) on_response(client_.head(event->id).status, client_.body(event->id));
    if (event->what != http::CallEvent::What::failed) continue;
    ++failures_;
    fail(std::string(event->failure.reason));
  }
  const bool has_read = active_ && reading_ && !reading();
  if (has_read) take(*std::exchange(reading_, std::nullopt));
  if (active_ && client_.calls() == 0 && !reading_ && now.mono >= next_at_) ask(now);
  client_.settle(now);
  return has_read && answered_;
}

Instant OwnersSource::next_deadline() const {
  if (!active_) return Instant::never();
  return client_.calls() > 0 || reading_ ? client_.next_deadline() : next_at_;
}

void OwnersSource::ask(Now now) {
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

void OwnersSource::on_response(int status, Slice body) {
  failures_ = 0;
  if (status == 404) return fail("it has no route /v1/owners (HTTP 404): it is not rustqueue-discovery");
  if (status == 507) return fail("its list of Topics and Channels is longer than 16 MiB (HTTP 507)");
  if (status != 200) return fail(fmt::format("HTTP {}", status));
  reading_.emplace(Reading{}).text = std::move(body);
  host_.offload.run(read_op_, &OwnersSource::read, &*reading_);
}

void OwnersSource::read(void* job) noexcept {
  Reading& reading = *static_cast<Reading*>(job);
  auto owners = wire::read_owners(reading.text.bytes());
  if (!owners) {
    reading.defect = owners.error();
    return;
  }
  reading.revision = owners->revision;
  reading.age_ms = owners->age_ms;
  reading.complete = owners->complete;
  reading.brokers = owners->brokers;
  if (!owners->topics) return;
  reading.topics.emplace();
  for (wire::RegistryTopic& topic : *owners->topics) {
    const queue::AgreedSettings settings{topic.policy, topic.paused};
    reading.topics->push_back({std::move(topic.name), std::move(topic.channels), settings, topic.pause_pending,
                               std::move(topic.paused_channels), std::move(topic.pause_pending_channels),
                               std::move(topic.absent_channels), std::move(topic.shares)});
  }
}

void OwnersSource::take(Reading reading) {
  constexpr std::uint64_t kAgeMsMax = 1ull << 40;  // More would overflow a date.
  if (!reading.defect.empty()) return fail("its answer is invalid: " + reading.defect);
  if (!reading.topics && reading.revision != revision_) return fail("its answer has a new revision and no Topics");
  if (reading.topics) answer_.topics = std::move(*reading.topics);
  revision_ = reading.revision;
  answer_.complete = reading.complete;
  answer_.brokers = reading.brokers;
  answer_.dated = {asked_at_.ns - static_cast<std::int64_t>(std::min(reading.age_ms, kAgeMsMax)) * kMillisecond};
  answered_ = true;
  report(reading.complete ? "" : "its answer does not cover every Broker");
}

void OwnersSource::fail(std::string why) {
  answered_ = false;
  report(std::move(why));
}

// A trouble is logged when it is new, and so is its end.
void OwnersSource::report(std::string trouble) {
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
