// Judges the errors that producers without any retry logic see. The run reports each unplanned event; every error that none of
// them explains is a finding.
//
//  E1 With only planned Broker changes and one publish-ready Broker, no publish fails and no connection closes.
//  E2 After a crash, only a connection with a publish outstanding at that Broker sees an error, and that error is E_AMBIGUOUS.
//  E3 A fence explains its own error, and no other.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace rq::sim::cluster {

inline bool names_a_fence(std::string_view error) { return error.ends_with(" failed topic is tombstoned"); }

class ProducerErrors {
 public:
  // Every error until then is explained, for example by a network fault or because no Broker is ready.
  void excuse_until(Instant until) { excused_until_ = std::max(excused_until_, until); }
  bool excused(Instant now) const { return now <= excused_until_; }

  void add_producer(const std::string& client_id) { producers_.insert(client_id); }
  // A Broker has crashed. `connected` says whether a producer had a connection to it, and by `noticed_by` the proxy must know.
  void on_crash(const std::function<bool(const std::string& client_id)>& connected, Instant noticed_by);

  // The first error on an established connection. `sent_at`: when the publish that got it was sent.
  void on_tcp_error(const std::string& client_id, std::string_view text, Instant sent_at, Instant now);
  void on_http_error(std::string_view text, Instant sent_at, Instant now);

  std::uint64_t judged() const { return judged_; }  // publishes that succeeded while an error would have been a finding
  void on_success(Instant now) { judged_ += excused(now) ? 0 : 1; }
  const std::string& finding() const { return finding_; }

 private:
  void find(std::string_view who, std::string_view text);

  std::set<std::string> producers_;
  std::map<std::string, Instant> exposed_;  // by client id: publishes sent until then may have met a crash
  Instant excused_until_{-1}, last_crash_noticed_by_{-1};
  std::uint64_t judged_ = 0;
  std::string finding_;
};

}  // namespace rq::sim::cluster
