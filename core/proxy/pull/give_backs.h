// Gives back the jobs that a Broker has leased to a receive for which nobody waits any more, because its time was up or its
// worker has left. Otherwise each would lose an attempt and wait for its lease, without ever having run.
//
//  I1 Such a receive is half-closed, so a Broker that has not responded yet leases nothing. It is then read for kLateNs.
//  I2 No byte of these jobs has gone to a worker. So nobody else has their receipts.
//  I3 This is best effort. Beyond kCallsMax calls and after an error, the leases simply run out.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/http/client.h"
#include "core/proxy/brokers/broker_tls.h"

namespace rq::proxy {

std::string_view receipts_in(const http::ResponseHead& head);  // Empty unless the response has a message or a batch.

class GiveBacks {
 public:
  static constexpr std::int64_t kLateNs = 30 * kSecond;
  static constexpr std::size_t kCallsMax = 1'024;  // of either kind

  struct Source {
    std::string broker, topic, channel;
    http::Headers headers;  // with the worker's credentials
    bool tls;
  };

  GiveBacks(http::Client& client, const BrokerTls& broker_tls) : client_(client), broker_tls_(broker_tls) {}

  // From now on the call's events belong in on_event(). If its head was told before, pass that to give_back().
  void adopt(http::CallId receive, Source source, Now now);
  void give_back(const Source& source, const http::ResponseHead& head, Now now);
  void on_event(const http::CallEvent& event, Now now);  // It ignores the calls of others.
  void clear();                                          // after the client has closed all calls

  std::uint64_t messages() const { return messages_; }  // that Brokers have taken back

 private:
  http::Client& client_;
  const BrokerTls& broker_tls_;
  std::map<http::CallId, Source> receives_;
  std::set<http::CallId> requeues_;
  std::uint64_t messages_ = 0;
};

}  // namespace rq::proxy
