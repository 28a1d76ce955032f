#include "core/access/request_failures.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "core/base/check.h"
#include "core/base/utf8.h"
#include "core/nsq/names.h"

namespace rq::access {
namespace {

std::uint16_t fingerprint_of(std::uint64_t hash) { return static_cast<std::uint16_t>(hash >> 48 | 1); }

std::uint64_t whole_seconds(std::int64_t ns) { return static_cast<std::uint64_t>(std::max<std::int64_t>(0, ns) / kSecond); }

std::string shown_name(std::string_view name) { return nsq::valid_name(name) ? std::string(name) : fmt::format("{:?}", name); }

}  // namespace

RequestFailures::Key RequestFailures::key_of(const Request& request, bool with_user) {
  return {request.operation, request.topic.substr(0, kNameBytesMax), request.channel.substr(0, kNameBytesMax),
          request.user.substr(0, with_user ? kNameBytesMax : 0)};
}

std::uint64_t RequestFailures::hash_of(const Key& key) {
  constexpr std::uint64_t kOddMultiplier = 0x9e3779b97f4a7c15;
  const auto& [operation, topic, channel, user] = key;
  auto hash = static_cast<std::uint64_t>(operation);
  for (const std::string_view part : {topic, channel, user}) hash = hash * kOddMultiplier + std::hash<std::string_view>{}(part);
  return hash;
}

void RequestFailures::failed(const Request& request, std::string_view error, Cause cause, Instant now) {
  if (cause == Cause::covered) return;
  const Key key = key_of(request, cause == Cause::denied);
  const auto found = series_.find(key);
  Series* series = found != series_.end() ? &found->second : begin_series(key, now);
  if (series == nullptr) return;
  ++series->failures;
  series->latest = now;
  series->only_watches = series->only_watches && request.is_watch;
  series->error = error.substr(0, kErrorBytesMax);
  RQ_CHECK(series_.size() <= kSeriesMax);  // I2
}

// Once all series are in use, a name has to fail again in a later second, and to have lasted longer than the one it replaces.
RequestFailures::Series* RequestFailures::begin_series(const Key& key, Instant now) {
  Series series{.began = now, .latest = now};
  if (series_.size() == kSeriesMax) {
    crowded_at_ = now;
    candidates_.resize(kCandidates);
    const std::uint64_t hash = hash_of(key);
    Candidate& place = candidates_[hash % kCandidates];
    const Candidate current{fingerprint_of(hash), static_cast<std::uint16_t>(now.ns / kSecond)};
    // Both times are rounded down, so the name has lasted for at least a second less than their difference.
    const std::int64_t lasted_ns = (static_cast<std::uint16_t>(current.second - place.second) - 1) * kSecond;
    if (place.fingerprint != current.fingerprint || lasted_ns >= kMemoryNs) {
      place = current;
      return nullptr;
    }
    if (lasted_ns <= 0) return nullptr;
    const auto shortest = std::ranges::min_element(series_, {}, [](const auto& entry) { return entry.second.span_ns(); });
    if (shortest->second.span_ns() >= lasted_ns) return nullptr;  // I3
    series_.erase(shortest);
    place = {};
    series = {.failures = 1, .began = now + -lasted_ns, .latest = now};
  }
  return &series_.emplace(key, std::move(series)).first->second;
}

void RequestFailures::end_series(const Request& request) {
  for (const bool with_user : {false, true}) {
    const Key key = key_of(request, with_user);
    const auto found = series_.find(key);
    if (found != series_.end() && (!request.is_watch || found->second.only_watches)) series_.erase(found);
    if (candidates_.empty() || request.is_watch) continue;
    const std::uint64_t hash = hash_of(key);
    if (Candidate& place = candidates_[hash % kCandidates]; place.fingerprint == fingerprint_of(hash)) place = {};
  }
}

void RequestFailures::expire(Instant now) {
  std::erase_if(series_, [&](const auto& entry) { return now - entry.second.latest >= kMemoryNs; });
  if (now - crowded_at_ >= kMemoryNs) candidates_ = std::vector<Candidate>();
}

std::vector<wire::FailingRequests> RequestFailures::report(Instant now) const {
  std::vector<wire::FailingRequests> out;
  for (const auto& [key, series] : series_) {
    if (series.failures < kFailuresMin || series.span_ns() < kSpanNs) continue;
    const auto& [operation, topic, channel, user] = key;
    const bool publishes = operation == Request::Operation::publish;
    out.push_back({.operation = publishes ? wire::FailingRequests::kPublish : wire::FailingRequests::kSubscribe,
                   .topic = shown_name(topic),
                   .channel = publishes ? "" : shown_name(channel),
                   .user = escaped_controls(user),
                   .error = escaped_controls(series.error),
                   .failures = series.failures,
                   .seconds = whole_seconds(series.span_ns()),
                   .idle_seconds = whole_seconds(now - series.latest)});
  }
  std::ranges::stable_sort(out, std::greater(), &wire::FailingRequests::failures);
  out.resize(std::min(out.size(), kReportedMax));
  return out;
}

}  // namespace rq::access
