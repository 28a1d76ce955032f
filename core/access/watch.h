// Records the NSQ clients that a Broker or a proxy turns away, for any cause but a drain, and watches its certificate. Such a
// program passes its health checks while no new client can use it, so `doctor` and the alerts judge this record instead.
//
//  I1 One admitted client ends a series of refusals, and so do kMemoryNs without a refusal. A cure that the program can see
//     ends it too: a tenth of its connections has become free, its expired certificate is renewed, or the auth server that failed
//     renews a grant.
//  I2 A misconfigured client that keeps trying is no outage while others are connected. Then a series is an outage only if its
//     cause is on the server's side, or if handshakes fail for kHostsMin hosts.
//  I3 Refusals that are the client's own fault have a series of their own, so they neither hide an outage nor add to one.
//  I4 A client without TLS proves nothing about TLS. Refusals of clients with TLS are reported once they have lasted for
//     kTlsPatienceNs, whoever else is admitted.
//  I5 HTTP publishes without a valid token have a series that only an HTTP publish with one ends. It is never an outage.
//  I6 Failed HTTPS handshakes have a series that only a successful one ends. Anybody can cause them, so it is never an outage.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/access/request_failures.h"
#include "core/io/listener.h"
#include "core/io/ports.h"
#include "core/wire/access_state.h"

namespace rq::access {

enum class Blame : std::uint8_t { client, either_side, server };

struct Refusal {
  std::string_view peer;   // "ip:port"; it may be empty if the server is to blame
  std::string_view cause;  // for people; it never repeats what the client has sent
  Blame blame = Blame::server;
  bool tls = false;  // The client has asked for TLS.
  bool auth_server_failed = false;
};

class Watch {
 public:
  static constexpr std::uint64_t kRefusalsMin = 3, kHostsMin = 3;
  static constexpr std::int64_t kMemoryNs = 300 * kSecond, kTlsPatienceNs = 60 * kSecond, kReminderNs = 3'600 * kSecond;

  struct Settings {
    std::uint64_t connections_max = 0;
    std::string_view limit_key, certificate_key;  // the names of the program's settings, as literals
    bool checks_credentials = false;              // Otherwise their denial is never its own outage.
    std::string host{};                           // that its certificate has to prove, if it knows one
  };
  Watch(io::Host& host, Settings settings) : host_(host), settings_(std::move(settings)) {}

  using Holders = std::map<std::string, std::uint64_t>;  // how many connections each host has open
  // Whether a new connection fits beside the `open` ones. `count(Holders&)` is called now and then while none does.
  template <class Count>
  bool has_room(io::StreamId stream, std::uint64_t open, const Count& count, Instant now);

  void admitted(bool tls);  // once for each connection
  void refused(const Refusal& refusal, Instant now);
  void grant_renewed();
  void checked_http_publish(std::string_view peer, bool has_valid_token, Instant now);
  void checked_https_handshake(std::string_view peer, std::string_view failure, Instant now);  // empty: it has succeeded
  void tick(const io::Listener& listener, std::uint64_t open, Now now);  // in every turn; it works once a second

  RequestFailures& requests() { return requests_; }  // of the clients that were admitted

  bool refusing() const;  // Otherwise state() does not need `has_clients`.
  wire::AccessState state(bool has_clients) const;

 private:
  static constexpr std::int64_t kRecountNs = 5 * kSecond, kStaleNs = 30 * kSecond;

  struct Series {
    std::uint64_t refusals = 0;
    std::set<std::string> hosts;  // at most kHostsMin
    std::string cause;            // of the latest, like the next two
    Blame blame = Blame::client;
    bool auth_server_failed = false;
    Instant began{}, latest{};

    void add(const Refusal& refusal, Instant now);
    bool counts() const { return refusals >= kRefusalsMin; }
  };

  void note_holders(const Holders& holders, Instant now);
  void refuse_at_limit(io::StreamId stream, Instant now);
  void remind_of_certificate(Now now);
  wire::AccessState certificate_state() const;

  io::Host& host_;
  const Settings settings_;
  Series failures_, denials_, with_tls_, over_http_, over_https_;
  RequestFailures requests_;
  std::uint64_t refusals_total_ = 0;
  std::string holder_;  // of the most connections, at the latest count
  std::uint64_t held_ = 0;
  bool at_limit_ = false, expired_ = false;  // and that was logged
  Instant recount_at_{}, ticked_at_{}, tick_at_{}, remind_at_{};
};

template <class Count>
bool Watch::has_room(io::StreamId stream, std::uint64_t open, const Count& count, Instant now) {
  if (open < settings_.connections_max) {
    at_limit_ = false;
    return true;
  }
  if (now >= recount_at_) {
    Holders holders;
    count(holders);
    note_holders(holders, now);
  }
  refuse_at_limit(stream, now);
  return false;
}

}  // namespace rq::access
