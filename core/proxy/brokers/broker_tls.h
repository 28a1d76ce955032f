// The second hop of requests that came over HTTPS. They continue over TLS, on the Broker's ordinary HTTP port.
//
//  I1 Such a request never falls back to plain text, and neither does a call that the proxy makes with its credentials.
//  I2 The certificate must prove the name that the Broker broadcasts, and not the Pod's IP address that is dialled.
//  I3 A failed handshake says nothing about the Broker's health. Only HTTPS requests avoid it, and only for kPauseNs.
//  I4 A series of failures is reported once it spans kReportedNs, so one that crosses a restart isn't. A response over TLS ends
//     it, and so do kMemoryNs without a failure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/http/client.h"
#include "core/proxy/brokers/inventory.h"
#include "core/wire/proxy_status.h"

namespace rq::proxy {

class BrokerTls {
 public:
  static constexpr std::size_t kHandshakesMax = 8;  // of one http::Client with one Broker
  static constexpr std::int64_t kHandshakeNs = 2 * kSecond;
  static constexpr std::int64_t kPauseNs = kSecond, kReportedNs = 2 * kSecond, kStaleNs = 5 * kSecond, kMemoryNs = 300 * kSecond;

  BrokerTls(io::LogSink& log, const Inventory& inventory) : log_(log), inventory_(inventory) {}

  // Both make a plain call, whose limits are set, one over TLS. Its connect_ns then applies to TCP alone.
  void secure(http::Call& call, const wire::Producer& broker) const;
  void secure(http::Call& call) const;  // for the Broker that is, or last was, at its address

  // `address` is "host:port" here. A failure must be one of Stage::securing, and the result explains it to the client.
  std::string on_failure(const std::string& address, const http::CallFailure& failure, Instant now);
  void on_response(const std::string& address);

  std::vector<wire::Producer> paused(Instant now) const;
  bool fails_everywhere(Instant now) const;  // Then a request gains nothing by waiting.
  std::optional<wire::AvoidedBroker> report(const wire::Producer& broker, Instant now) const;

 private:
  struct Series {
    Instant began{}, latest{};
    std::string cause{};
    bool is_about_tls = false;  // Otherwise the connection broke or timed out, which the proxy's checks notice too.
  };

  const Series* series_of(const wire::Producer& broker) const;

  io::LogSink& log_;
  const Inventory& inventory_;
  std::map<std::string, Series> failures_;  // by address
};

}  // namespace rq::proxy
