// Asks HTTP/1.1 servers, on connections that it keeps. Its owner drives it with the turn and takes from it what became of its
// calls, one thing after another:
//
//   http::Client client(host, {});
//   const http::CallId id = client.start({.origin = {"10.0.0.7:4151"}, .target = "/v1/registry", .gather_bytes_max = 1 << 24,
//                                         .repeatable = true, .limits = {.connect_ns = 300 * kMillisecond}}, now);
//   void expire(Now now) { client.expire(now); serve(now); }                 // io::Shard
//   void settle(Now now) { serve(now); client.settle(now); }
//   void serve(Now now) {
//     while (const auto event = client.next())
//       if (event->what == http::CallEvent::What::end) take(client.head(event->id), client.body(event->id));
//   }
//
// Events are drained, as those of http::Server are: a machine never calls its owner, and a proxy, which has one of each, gives
// what one told to the other in one loop.
//
//  I1 There are at most calls_max calls and connections_max connections, connections_by_origin_max to one origin. A call waits
//     for its turn, the oldest first; an idle connection to elsewhere makes room.
//  I2 Each id that start() gave ends with `end`, `failed` or cancel(). From then on it means nobody, and calls for it do nothing.
//  I3 While a part is with the owner nothing is read for its call; while the server takes nothing the owner hears no `sent`.
//  I4 A request is sent a second time only on a new connection, when a kept one ended before a byte of the answer came, all of
//     the request is still here, and either none of it was taken or the caller said `repeatable`.
//  I5 At most handshakes_by_origin_max TLS handshakes run with one origin. Further connections wait, the oldest first, and their
//     connect_ns and all_ns start again with each one that succeeds. So a server that works through a burst isn't blamed for it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/deadline_lanes.h"
#include "core/base/slice.h"
#include "core/http/forward_proxy.h"
#include "core/http/headers.h"
#include "core/http/response_parser.h"
#include "core/io/ports.h"

namespace rq::http {

enum class CallId : std::uint64_t { none = 0 };

// Calls share connections when all of this is equal.
struct Origin {
  std::string address;  // "host:port"
  bool tls = false;
  io::TlsClientOptions tls_options{};  // without a server_name that of `address` is taken
  ForwardProxy proxy{};
  bool operator==(const Origin&) const = default;
};

struct CallLimits {
  static constexpr std::int64_t kNone = INT64_MAX;
  std::int64_t connect_ns = kNone;  // until a connection stands: its turn, the look-up of the name, TCP and TLS
  std::int64_t tcp_ns = kNone;      // of that, the look-up of the name and TCP alone
  std::int64_t head_ns = kNone;     // from the end of the request to the head of the answer
  std::int64_t silence_ns = kNone;  // in which the server takes nothing of the request, or gives nothing of the body
  std::int64_t all_ns = kNone;      // from start() to the end of the answer
};

struct Call {
  Origin origin;
  std::string method = "GET";
  std::string target = "/";
  // Further ones, as they are; those about length, transfer coding and connection are the client's. Host is that of the origin
  // unless it is among them.
  Headers headers{};
  Slice body{};
  // The body comes by send() instead, as long as body_bytes says, or in chunks when that is absent.
  bool streamed = false;
  std::optional<std::uint64_t> body_bytes{};
  // The body of the answer is gathered and comes with `end`; a longer one is a failure. 0: it comes in parts.
  std::uint32_t gather_bytes_max = 0;
  bool repeatable = false;  // it does no harm when the server gets it twice
  bool closes = false;      // The request says "Connection: close", and the connection is not kept.
  CallLimits limits{};
};

// The reasons by which callers decide.
inline constexpr const char *kTimedOut = "timed out", *kAnswerTooLong = "the answer is too long",
                            *kUnusableAnswer = "no usable answer";

struct CallFailure {
  enum class Stage : std::uint8_t { connecting, securing, sending, head, body } stage = Stage::connecting;
  std::string_view reason;          // a literal
  std::uint64_t request_bytes = 0;  // that the network took, or may have taken, of the request and its head
  io::Errc errc = io::Errc::ok;     // if a call to the network has failed
  bool may_have_arrived() const { return request_bytes > 0; }
};

struct CallEvent {
  enum class What : std::uint8_t {
    sent,    // of a streamed request: all that was given is with the network. send() more, or end_request()
    head,    // of the answer: head(). Not told when the body is gathered
    part,    // of its body: take_part(), now or later; otherwise nothing more comes
    end,     // the answer is whole. head() and body() are there until next() or settle() is called
    failed,  // `failure` says how far it came
  };
  What what;
  CallId id;
  CallFailure failure{};
};

struct ClientLimits {
  std::size_t connections_max = 512;
  std::size_t connections_by_origin_max = 64;
  std::size_t calls_max = 4'096;  // one more fails at once
  std::size_t head_bytes_max = 16 * 1024;
  std::int64_t idle_ns = 10 * kSecond;  // then a kept connection is closed
  std::size_t handshakes_by_origin_max = SIZE_MAX;
};

class ClientCall;
class ClientConnection;
struct ClientPool;

class Client {
 public:
  Client(io::Host& host, const ClientLimits& limits);
  ~Client();  // at_rest()
  Client(const Client&) = delete;

  // --- the turn
  void expire(Now now);
  std::optional<CallEvent> next();
  void settle(Now now);
  Instant next_deadline() const;

  // --- a call
  CallId start(Call call, Now now);
  void send(CallId id, Slice part);           // at any time; who gives faster than the server takes waits for `sent`
  void end_request(CallId id);                // before body_bytes are given the call fails
  const ResponseHead& head(CallId id) const;  // of one whose head or end was told
  Slice take_part(CallId id);                 // once after each `part`; the next one is read from then on
  Slice body(CallId id);                      // gathered; once, after `end`
  Instant connected_at(CallId id) const;      // when it got a usable connection; never() until then
  void cancel(CallId id);                     // nothing more is told of it
  // Closes our half of the connection, which tells the server that nobody waits any more. An answer that crosses that is still
  // told, for `ns` at most. If the server cannot have the whole request yet, the call fails with kTimedOut now.
  void withdraw(CallId id, std::int64_t ns, Now now);
  void stop_repeating(CallId id);  // It is no longer `repeatable`.
  // The call fails with kTimedOut now, unless it has started or moved a byte after `since`.
  void time_out_if_silent(CallId id, Instant since);

  // --- all of them
  void close_all();  // cancels every call
  // Nothing is on its way to a port. Slices that it gave are gone before it is.
  bool at_rest() const { return connections_.empty(); }
  std::size_t calls() const { return calls_.size() - free_.size(); }
  std::size_t connections() const { return open_; }
  void check_invariants() const;

 private:
  struct Shared;
  ClientCall* find(CallId id) const;
  ClientCall& current(CallId id) const;
  ClientPool& pool_of(const Origin& origin);
  void leave(ClientPool& pool);  // by one of its users
  void forget(CallId id);
  void look_after(ClientConnection& connection, Now now);
  void assign();
  ClientConnection* connection_for(ClientPool& pool, bool fresh);
  void take_from_idle(ClientConnection& connection);
  void bury();
  void watch(ClientCall& call, Now now);

  const ClientLimits limits_;
  std::unique_ptr<Shared> shared_;
  std::multimap<std::string, std::unique_ptr<ClientPool>, std::less<>> pools_;  // by address
  std::vector<std::unique_ptr<ClientConnection>> connections_;
  std::size_t open_ = 0;  // of them
  std::vector<std::unique_ptr<ClientCall>> calls_;
  std::vector<std::uint32_t> generations_, free_;  // of the slots in calls_
  std::vector<CallId> waiting_;                    // for a connection, the oldest first
  bool asked_ = false;                             // since the last settle()
  CallId over_ = CallId::none;                     // its end was told last
  DeadlineLanes<ClientCall> deadlines_;
  DeadlineLanes<ClientConnection> idle_;  // the one that is idle longest comes first
};

}  // namespace rq::http
