#include "core/kube/election.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/json_writer.h"
#include "core/base/utc.h"

namespace rq::kube {
namespace {

namespace json = boost::json;

// As Kubernetes writes the times of a lease: 2026-11-29T23:17:13.000123Z.
std::string micro_time(WallTime at) {
  std::string text = rfc3339_seconds(at.ns / kSecond);
  text.pop_back();
  return text + fmt::format(".{:06}Z", at.ns % kSecond / kMicrosecond);
}

}  // namespace

Election::Election(Client& client, ElectionOptions options) : client_(client), options_(std::move(options)) {
  RQ_CHECK(!options_.identity.empty() && !options_.lease.empty());
  RQ_CHECK(options_.attempt_ns + options_.pause_ns < options_.lease_ns);
}

Instant Election::next_deadline() const {
  const Instant attempt = request_ == RequestId::none ? next_at_ : Instant::never();
  return leads_until_ == Instant{} ? attempt : std::min(attempt, leads_until_);
}

void Election::settle(Now now) {
  if (now.mono >= leads_until_) leads_until_ = {};
  if (request_ != RequestId::none || now.mono < next_at_) return;
  begun_ = now.mono;
  writing_ = false;
  request_ = client_.start({.verb = Verb::get,
                            .resource = kLeases,
                            .name_space = options_.name_space,
                            .name = options_.lease,
                            .limit_ns = options_.attempt_ns},
                           now);
}

bool Election::take(const Event& event, Now now) {
  if (event.id != request_ || request_ == RequestId::none) return false;
  request_ = RequestId::none;
  const bool done = event.what == Event::What::done;
  if (!done) note_failure(event.failure);
  if (done && writing_) trouble_.clear();
  if (writing_) {
    end_attempt(done, now);
  } else if (done) {
    take_lease(event.object, now);
  } else if (event.failure.kind == Failure::Kind::not_found) {
    write(Verb::create, json::object{{"metadata", json::object{{"name", options_.lease}}}}, now);
  } else {
    end_attempt(false, now);
  }
  return true;
}

// A lease that is absent, or that another process wrote first, is part of every election.
void Election::note_failure(const Failure& failure) {
  if (failure.kind == Failure::Kind::not_found || failure.kind == Failure::Kind::conflict ||
      failure.kind == Failure::Kind::exists)
    return;
  if (trouble_ == failure.text()) return;
  trouble_ = failure.text();
  client_.host().log.log(io::Level::warn, "lease_failed",
                         fmt::format("lease={} reason={}", options_.lease, json_quoted(trouble_)));
}

void Election::take_lease(const Json& lease, Now now) {
  const bool own = text_at(lease, {"spec", "holderIdentity"}) == options_.identity;
  if (!own && !is_free(lease, now)) return end_attempt(false, now);
  write(Verb::replace, lease, now);
}

// True as well when nobody holds it.
bool Election::is_free(const Json& lease, Now now) {
  const std::string_view holder = text_at(lease, {"spec", "holderIdentity"});
  if (holder.empty()) return true;
  std::string seen = fmt::format("{} {} {}", version_of(lease), text_at(lease, {"spec", "renewTime"}), holder);
  if (seen != seen_) {
    seen_ = std::move(seen);
    seen_since_ = now.mono;
  }
  const std::int64_t said = number_at(lease, {"spec", "leaseDurationSeconds"}).value_or(options_.lease_ns / kSecond);
  return now.mono - seen_since_ >= std::clamp<std::int64_t>(said, 1, 3'600) * kSecond;
}

void Election::write(Verb verb, Json lease, Now now) {
  const std::int64_t left = options_.attempt_ns - (now.mono - begun_);
  if (left <= 0) return end_attempt(false, now);
  Json& spec = lease.as_object()["spec"];
  if (!spec.is_object()) spec = json::object();
  json::object& members = spec.get_object();
  const json::string identity(options_.identity.data(), options_.identity.size());
  const std::string time = micro_time(now.wall);
  if (const bool taken_over = text_at(lease, {"spec", "holderIdentity"}) != options_.identity; taken_over) {
    members["acquireTime"] = time;
    members["leaseTransitions"] =
        verb == Verb::create ? 0 : std::max<std::int64_t>(number_at(lease, {"spec", "leaseTransitions"}).value_or(0), 0) + 1;
  }
  members["holderIdentity"] = identity;
  members["leaseDurationSeconds"] = options_.lease_ns / kSecond;
  members["renewTime"] = time;
  writing_ = true;
  begun_ = now.mono;
  request_ = client_.start({.verb = verb,
                            .resource = kLeases,
                            .name_space = options_.name_space,
                            .name = verb == Verb::create ? "" : options_.lease,
                            .body = std::move(lease),
                            .limit_ns = left},
                           now);
}

void Election::end_attempt(bool leads, Now now) {
  leads_until_ = leads ? begun_ + options_.lease_ns : Instant{};
  next_at_ = now.mono + options_.pause_ns;
}

}  // namespace rq::kube
