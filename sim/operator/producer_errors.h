// Judges the errors that producers without any retry logic see. The run reports each unplanned event; every error that none of
// them explains is a finding.
//
//  I1 With only planned Broker changes and one publish-ready Broker, no publish fails and no connection closes.
//  I2 After a crash, only a connection with a publish outstanding at that Broker sees an error, and that error is E_AMBIGUOUS.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace rq::sim::ops {

class ProducerErrors {
 public:
  void add_producer(const std::string& client_id) { producers_.insert(client_id); }
  // A Broker has crashed. `connected` says whether a producer had a connection to it, and by `noticed_by` the proxy must know.
  void on_crash(const std::function<bool(const std::string& client_id)>& connected, Instant noticed_by);

  // The first error on an established connection. `sent_at`: when the publish that got it was sent.
  void on_tcp_error(const std::string& client_id, std::string_view text, Instant sent_at);
  void on_http_error(std::string_view text, Instant sent_at);

  const std::string& finding() const { return finding_; }

 private:
  void find(std::string_view who, std::string_view text);

  std::set<std::string> producers_;
  std::map<std::string, Instant> exposed_;  // by client id: publishes sent until then may have met a crash
  Instant last_crash_noticed_by_{-1};
  std::string finding_;
};

}  // namespace rq::sim::ops
