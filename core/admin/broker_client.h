// Sends requests to the HTTP ports of many Brokers, a bounded number at a time, and reports what became of each:
//
//   admin::BrokerClient client(host, {});
//   client.start({.target = "/v1/stats", .token = token}, brokers);   // the same request for each of them
//   client.expire(now); client.settle(now);                           // in every turn
//   while (auto reply = client.next())
//     if (reply->done()) take(reply->broker, reply->body); else report(reply->broker, reply->failure());
//
//  I1 Every request gets exactly one reply, unless cancel_all() is called first.
//  I2 At most `in_flight_max` requests are in flight. The others wait in order, and their time limits start when they are sent.
//  I3 Outcome::not_sent guarantees that no byte of the request reached the Broker.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/http/client.h"

namespace rq::admin {

struct Broker {
  std::string name;
  std::string address;                        // "host:port" of its HTTP port; empty while its Pod has no IP address
  std::optional<io::TlsClientOptions> tls{};  // if that port speaks HTTPS
};

struct Request {
  std::uint64_t tag = 0;  // for the caller; the reply carries it
  std::string method = "GET", target = "/";
  Slice body{};
  std::string_view content_type = "application/json";  // of a body that is not empty; a literal
  std::string token{};                                 // sent as a bearer token unless it is empty
  bool idempotent = false;  // It may be sent again when a kept connection turns out to be closed. A GET always may.
  std::uint32_t response_bytes_max = 64 * 1024;
  std::int64_t connect_ns = kSecond, timeout_ns = 3 * kSecond;  // http::CallLimits::kNone: no limit
};

enum class Outcome : std::uint8_t {
  done,      // The Broker responded with 2xx.
  refused,   // The Broker responded with another status.
  not_sent,  // The request did not leave, so it had no effect.
  unknown,   // The request left but no complete response came, so it may have had its effect.
};

struct Reply {
  std::uint64_t tag = 0;
  std::string broker;
  Outcome outcome = Outcome::not_sent;
  int status = 0;             // of HTTP; 0 without a response
  Slice body{};               // It must not outlive the client.
  std::string_view reason{};  // why there is no response; a literal

  bool done() const { return outcome == Outcome::done; }
  bool responded() const { return status != 0; }
  std::string code() const;     // the error code in the body of a refusal, such as "E_THROTTLED"; empty if it has none
  std::string failure() const;  // `reason`, or "HTTP 409 CODE: detail"; empty when done
};

struct ClientLimits {
  std::size_t in_flight_max = 32;
  std::size_t connections_max = 1'024, connections_per_broker_max = 1;  // Connections are kept between requests.
};

class BrokerClient {
 public:
  BrokerClient(io::Host& host, const ClientLimits& limits);

  // The next settle() sends them.
  void start(Request request, Broker broker);
  void start(const Request& request, std::span<const Broker> brokers);
  std::optional<Reply> next();
  std::size_t open() const { return waiting_.size() + in_flight_.size() + replies_.size(); }  // replies that next() still owes
  std::vector<std::string> in_flight() const;                                                 // names of Brokers

  // --- the turn
  void expire(Now now) { http_.expire(now); }
  void settle(Now now);
  Instant next_deadline() const;
  void cancel_all();
  bool at_rest() const { return http_.at_rest(); }

 private:
  struct Waiting {
    Request request;
    Broker broker;
  };
  void collect();
  void send(Waiting waiting, Now now);
  bool can_send() const { return !waiting_.empty() && in_flight_.size() < in_flight_max_; }

  const std::size_t in_flight_max_;
  http::Client http_;
  std::deque<Waiting> waiting_;
  std::map<http::CallId, Reply> in_flight_;  // with tag and Broker filled in
  std::deque<Reply> replies_;
};

}  // namespace rq::admin
