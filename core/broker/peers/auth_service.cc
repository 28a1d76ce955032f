#include "core/broker/peers/auth_service.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/json_writer.h"
#include "core/base/probe.h"
#include "core/broker/node/admission.h"

namespace rq::broker {

AuthLease& AuthLease::operator=(AuthLease&& other) noexcept {
  if (this == &other) return *this;
  reset();
  memory_ = std::exchange(other.memory_, nullptr);
  grants_ = std::exchange(other.grants_, AuthGrants::Ref());
  expires_ = other.expires_;
  retry_at_ = other.retry_at_;
  pause_ns_ = other.pause_ns_;
  secret_hash_ = other.secret_hash_;
  revoked_ = other.revoked_;
  charge_ = std::exchange(other.charge_, 0);
  return *this;
}

void AuthLease::reset() {
  if (memory_ != nullptr) memory_->give(charge_);
  memory_ = nullptr;
  grants_ = AuthGrants::Ref();
}

void AuthLease::postpone_renewal(Instant now) {
  pause_ns_ = std::clamp(2 * pause_ns_, kSecond, 30 * kSecond);
  retry_at_ = now + pause_ns_;
}

AuthService::AuthService(io::Host& host, const Config& config)
    : host_(host), config_(config), memory_(config.limits.auth_memory_bytes) {}

AuthService::~AuthService() = default;

AuthService::Key AuthService::key_of(const AuthQuestion& question) {
  std::string text;
  for (const std::string_view part : {std::string_view(question.remote_ip), std::string_view(question.tls ? "true" : "false"),
                                      std::string_view(question.common_name), std::string_view(question.secret)}) {
    put64(text, part.size());
    text += part;
  }
  return users::digest_of(text);
}

void AuthService::drop_oldest() {
  const auto oldest = oldest_.begin();
  cache_.erase(oldest->second);
  oldest_.erase(oldest);
}

bool AuthService::reserve(std::uint64_t bytes) {
  while (!memory_.take(bytes)) {
    if (cache_.empty()) return false;
    drop_oldest();
  }
  return true;
}

AuthLease AuthService::lease_of(const AuthGrants::Ref& grants, Instant expires) {
  const std::uint64_t charge = admission_units(grants->memory_bytes());
  if (!reserve(charge)) return {};
  return AuthLease(memory_, grants, expires, charge);
}

AuthAnswer AuthService::look_up_user(std::uint32_t slot, const AuthQuestion& question, Now now) {
  AuthLease lease;
  lease.secret_hash_ = users::digest_of(question.secret);
  lease.grants_ = users_.use(UserDirectory::Kind::secret, lease.secret_hash_, now.wall);
  lease.expires_ = Instant::never();
  if (lease && !lease->empty()) return {slot, AuthVerdict::granted, std::move(lease)};
  if (lease) {
    log_denial(question.remote_ip, lease->identity(), "the user has no grant to publish or subscribe");
  } else if (const AuthGrants::Ref owner = users_.find(UserDirectory::Kind::token, lease.secret_hash_)) {
    log_denial(question.remote_ip, owner->identity(), "AUTH needs the user's secret, not the token");
  } else {
    log_denial(question.remote_ip, "", "no user has this secret");
  }
  return {slot, AuthVerdict::denied, {}};
}

void AuthService::review(AuthLease& lease) const {
  RQ_CHECK(lease && lease->user() != nullptr);
  AuthGrants::Ref current = users_.find(UserDirectory::Kind::secret, lease.secret_hash_);
  lease.revoked_ = !current;
  lease.grants_ = current ? std::move(current) : AuthGrants::of_user({.name = lease->identity()}, {});
}

void AuthService::release(AuthLease& lease, WallTime now) {
  if (lease) users_.use(UserDirectory::Kind::secret, lease.secret_hash_, now);
  lease.reset();
}

bool AuthService::permits(const AuthLease& lease, AuthGrants::Permission permission, std::string_view topic,
                          std::string_view channel, std::string_view peer) {
  if (lease->allows(permission, topic, channel)) return true;
  log_denial(peer, lease->identity(),
             lease.revoked() ? "the secret was revoked" : "missing grant: " + AuthGrants::grant_text(permission, topic, channel));
  return false;
}

void AuthService::log_denial(std::string_view peer, std::string_view user, std::string_view reason) {
  constexpr std::size_t kUserBytesMax = 128;  // An auth server can send any identity.
  host_.log.log(io::Level::warn, "access_denied",
                fmt::format("peer={} user={} reason={}", peer, json_quoted(user.substr(0, kUserBytesMax)), json_quoted(reason)));
}

void AuthService::ask(std::uint32_t slot, AuthQuestion question, Now now) {
  if (config_.security.users_file) return ready_.push_back(look_up_user(slot, question, now));
  if (const std::optional<Key> key = add_asker(slot, std::move(question), now)) line_up(askers_.at(*key).order, now);
  start_waiting(now);
}

void AuthService::renew(std::uint32_t slot, AuthQuestion question, Now now) {
  RQ_CHECK(!config_.security.users_file);
  add_asker(slot, std::move(question), now);
  start_waiting(now);
}

std::optional<AuthService::Key> AuthService::add_asker(std::uint32_t slot, AuthQuestion question, Now now) {
  const Key key = key_of(question);
  const auto found = cache_.find(key);
  if (found != cache_.end() && found->second.lease.expires() > now.mono) {
    const AuthGrants::Ref grants = found->second.grants;
    AuthLease lease = lease_of(grants, found->second.lease.expires());
    const AuthVerdict verdict = lease ? AuthVerdict::granted : AuthVerdict::overloaded;
    ready_.push_back({slot, verdict, std::move(lease)});
    return std::nullopt;
  }
  if (found != cache_.end()) {
    oldest_.erase(found->second.order);
    cache_.erase(found);
  }
  const auto [askers, is_new] = askers_.try_emplace(key);
  askers->second.slots.insert(slot);
  asked_[slot] = key;
  if (!is_new) return key;
  askers->second.order = next_order_++;
  postponed_.emplace(askers->second.order, Waiting{key, std::move(question), Instant::never()});
  return key;
}

void AuthService::line_up(std::uint64_t order, Now now) {
  auto node = postponed_.extract(order);
  if (!node) return;
  node.key() = askers_.at(node.mapped().key).order = next_order_++;
  node.mapped().until = now.mono + kWaitNs;
  waiting_.insert(std::move(node));
}

void AuthService::start_waiting(Now now) {
  while (!postponed_.empty() && renewals_.size() < kRenewalsMax) {
    renewals_.insert(postponed_.begin()->second.key);
    line_up(postponed_.begin()->first, now);
  }
  for (; !waiting_.empty(); waiting_.erase(waiting_.begin())) {
    Waiting& next = waiting_.begin()->second;
    const std::uint64_t charge = admission_units(std::max<std::uint64_t>(kAnswersCharged * config_.limits.auth_response_bytes,
                                                                         kSecretsCharged * next.question.secret.size()));
    const bool fits = (running_.empty() || running_bytes_ + charge <= config_.limits.auth_memory_bytes / 2) && reserve(charge);
    if (fits || (running_.empty() && renewals_.contains(next.key))) {
      const std::uint64_t charged = fits ? charge : 0;
      running_bytes_ += charged;
      running_.push_back({charged, next.key, std::make_unique<AuthQuery>(host_, config_, std::move(next.question))});
      continue;
    }
    RQ_SOMETIMES(true, "broker.auth_memory_short");
    if (!running_.empty() && now.mono < next.until) return;
    host_.log.log(io::Level::warn, "auth_overloaded", "key=limits.auth_memory_bytes");
    answer_all(next.key, AuthVerdict::overloaded);
  }
}

void AuthService::answer_all(Key key, AuthVerdict verdict, const AuthGrants::Ref& grants, Instant expires) {
  const auto askers = askers_.extract(key);
  RQ_CHECK(!askers.empty());
  renewals_.erase(key);
  for (const std::uint32_t slot : askers.mapped().slots) {
    asked_.erase(slot);
    AuthLease lease = grants ? lease_of(grants, expires) : AuthLease();
    const bool lacks_memory = grants && !lease;
    ready_.push_back({slot, lacks_memory ? AuthVerdict::overloaded : verdict, std::move(lease)});
  }
}

void AuthService::cancel(std::uint32_t slot) {
  if (const auto asked = asked_.extract(slot)) {
    const auto askers = askers_.find(asked.mapped());
    RQ_CHECK(askers != askers_.end());
    askers->second.slots.erase(slot);
    if (askers->second.slots.empty() && waiting_.erase(askers->second.order) + postponed_.erase(askers->second.order) > 0) {
      renewals_.erase(askers->first);
      askers_.erase(askers);
    }
  }
  std::erase_if(ready_, [&](const AuthAnswer& answer) { return answer.slot == slot; });
}

void AuthService::remember(const Key& key, const AuthGrants::Ref& grants, Instant expires) {
  const auto found = cache_.find(key);
  if (found != cache_.end()) {
    oldest_.erase(found->second.order);
    cache_.erase(found);
  }
  if (cache_.size() >= config_.limits.auth_cache_max_entries) drop_oldest();
  // Never at the expense of what is cached already.
  const std::uint64_t charge = admission_units(grants->memory_bytes());
  if (!memory_.take(charge)) return;
  const std::uint64_t order = next_order_++;
  cache_.emplace(key, Cached{AuthLease(memory_, grants, expires, charge), grants, order});
  oldest_.emplace(order, key);
}

void AuthService::finish(Running& running, Now now) {
  memory_.give(running.charge);
  running_bytes_ -= running.charge;
  if (running.query->verdict() != AuthVerdict::granted) return answer_all(running.key, running.query->verdict());
  const AuthGrants::Ref& grants = running.query->grants();
  const auto most =
      static_cast<std::int64_t>(std::min<std::uint64_t>(config_.limits.auth_max_ttl_seconds, INT64_MAX / kSecond / 4));
  const Instant expires = now.mono + std::min(grants->ttl_seconds(), most) * kSecond;
  answer_all(running.key, AuthVerdict::granted, grants, expires);
  remember(running.key, grants, expires);
}

bool AuthService::has_answers() const {
  return !ready_.empty() || std::any_of(running_.begin(), running_.end(), [](const Running& each) { return each.query->over(); });
}

std::vector<AuthAnswer> AuthService::take_answers(Now now) {
  for (Running& running : running_) {
    if (!running.query->over()) continue;
    finish(running, now);
    running.query.reset();
  }
  std::erase_if(running_, [](const Running& running) { return running.query == nullptr; });
  return std::exchange(ready_, {});
}

void AuthService::settle(Now now) {
  start_waiting(now);
  for (Running& running : running_) running.query->settle(now);
}

void AuthService::expire(Now now) {
  for (Running& running : running_) running.query->expire(now);
}

Instant AuthService::next_deadline() const {
  Instant earliest = waiting_.empty() ? Instant::never() : waiting_.begin()->second.until;
  for (const Running& running : running_) earliest = std::min(earliest, running.query->next_deadline());
  return earliest;
}

}  // namespace rq::broker
