// AUTH for all connections: the users of the users file, or questions to the auth servers, what they granted for a while,
// and one bounded memory for both.
//
//  I1 One budget, auth_memory_bytes in units of 4,096: three answers' worth while a question is asked, and grants for as long as
//     a session or the cache holds them. When it is short the oldest cached grants go first.
//  I2 The cache holds successes only, until their TTL, first in first out, at most auth_cache_max_entries; secrets are in its
//     keys as a hash only.
//  I3 An answer is taken by settle() of a turn at the earliest, so the asker never meets it inside its own call; a cancelled
//     question is answered to nobody but still fills the cache.
//  I4 Equal questions share one request. Requests take at most half of the budget, so that their grants find room. Further
//     questions wait in order, and fail only after kWaitNs, or if no request runs that could make room.
//  I5 A user's lease never expires and is not charged. Its holder calls review() after each change of the users.
//  I6 A subscription's holder calls renew() at its lease's renew_at(). At most kRenewalsMax such questions wait or run beside the
//     logins, so grants that expire together neither flood a server nor hold up a login. A renewal that finds no memory runs
//     alone and uncharged, or a full budget would keep every revoked client.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/base/byte_budget.h"
#include "core/broker/peers/auth_query.h"
#include "core/broker/peers/user_directory.h"

namespace rq::broker {

// Grants with their charge and their end, as a session holds them. Moved, never copied.
class AuthLease {
 public:
  AuthLease() = default;
  AuthLease(ByteBudget& memory, AuthGrants::Ref grants, Instant expires, std::uint64_t charge)
      : memory_(&memory), grants_(std::move(grants)), expires_(expires), charge_(charge) {}
  AuthLease(AuthLease&& other) noexcept { *this = std::move(other); }
  AuthLease& operator=(AuthLease&& other) noexcept;
  ~AuthLease() { reset(); }
  void reset();

  explicit operator bool() const { return static_cast<bool>(grants_); }
  const AuthGrants* operator->() const { return &*grants_; }
  Instant expires() const { return expires_; }
  Instant renew_at() const { return std::max(expires_, retry_at_); }
  void postpone_renewal(Instant now);  // No server could answer. The pause doubles from 1 s to 30 s.
  bool revoked() const { return revoked_; }
  const users::Digest& secret_hash() const { return secret_hash_; }  // of a user's lease

 private:
  friend class AuthService;
  users::Digest secret_hash_{};
  bool revoked_ = false;
  ByteBudget* memory_ = nullptr;
  AuthGrants::Ref grants_;
  Instant expires_{}, retry_at_{};
  std::int64_t pause_ns_ = 0;
  std::uint64_t charge_ = 0;
};

struct AuthAnswer {
  std::uint32_t slot = 0;
  AuthVerdict verdict = AuthVerdict::failed;
  AuthLease lease;  // when granted
};

class AuthService {
 public:
  static constexpr std::uint64_t kAnswersCharged = 3;
  static constexpr std::uint64_t kSecretsCharged = 6;  // if that is more: the request has it twice, percent-encoded
  static constexpr std::int64_t kWaitNs = 30 * kSecond;
  static constexpr std::size_t kRenewalsMax = 4;

  AuthService(io::Host& host, const Config& config);
  ~AuthService();

  bool enabled() const { return config_.security.requires_auth(); }
  void ask(std::uint32_t slot, AuthQuestion question, Now now);    // one at a time for a slot
  void renew(std::uint32_t slot, AuthQuestion question, Now now);  // the same, but no client waits for the answer
  void cancel(std::uint32_t slot);
  // Logs a denial with the missing grant, since NSQ fixes the text that the client gets.
  bool permits(const AuthLease& lease, AuthGrants::Permission permission, std::string_view topic, std::string_view channel,
               std::string_view peer);
  void log_denial(std::string_view peer, std::string_view user, std::string_view reason);

  UserDirectory& users() { return users_; }
  void review(AuthLease& lease) const;
  void release(AuthLease& lease, WallTime now);  // A secret is in use until its connection ends.

  // Ends questions and gives their answers; then starts what can be started.
  std::vector<AuthAnswer> take_answers(Now now);
  void settle(Now now);
  void expire(Now now);
  Instant next_deadline() const;
  bool has_answers() const;

  std::uint64_t memory_used() const { return memory_.used(); }
  std::size_t cached() const { return cache_.size(); }

 private:
  using Key = std::array<std::uint8_t, 32>;
  struct Cached {
    AuthLease lease;
    AuthGrants::Ref grants;
    std::uint64_t order = 0;
  };
  struct Askers {
    std::set<std::uint32_t> slots;
    std::uint64_t order = 0;
  };
  struct Waiting {
    Key key{};
    AuthQuestion question;
    Instant until;
  };
  struct Running {
    std::uint64_t charge = 0;
    Key key{};
    std::unique_ptr<AuthQuery> query;
  };

  static Key key_of(const AuthQuestion& question);
  std::optional<Key> add_asker(std::uint32_t slot, AuthQuestion question, Now now);  // nothing if the cache has answered
  void line_up(std::uint64_t order, Now now);                                        // from postponed_ to waiting_
  bool reserve(std::uint64_t bytes);                                                 // drops cached grants as far as needed
  void drop_oldest();
  AuthLease lease_of(const AuthGrants::Ref& grants, Instant expires);
  void remember(const Key& key, const AuthGrants::Ref& grants, Instant expires);
  AuthAnswer look_up_user(std::uint32_t slot, const AuthQuestion& question, Now now);
  void start_waiting(Now now);
  void finish(Running& running, Now now);
  void answer_all(Key key, AuthVerdict verdict, const AuthGrants::Ref& grants = {}, Instant expires = {});

  io::Host& host_;
  const Config& config_;
  ByteBudget memory_;
  std::map<Key, Cached> cache_;
  std::map<std::uint64_t, Key> oldest_;  // by order
  std::uint64_t next_order_ = 0;
  UserDirectory users_;
  std::map<Key, Askers> askers_;                // of each question that waits or runs
  std::map<std::uint32_t, Key> asked_;          // by slot
  std::map<std::uint64_t, Waiting> waiting_;    // by order
  std::map<std::uint64_t, Waiting> postponed_;  // by order: the renewals beyond kRenewalsMax
  std::set<Key> renewals_;                      // those that wait or run
  std::vector<Running> running_;
  std::uint64_t running_bytes_ = 0;
  std::vector<AuthAnswer> ready_;
};

}  // namespace rq::broker
