// Requests to the HTTP ports of the Brokers, directly or through the API server. Each Broker has at most one.
//
//  I1 Nothing but a request for its identity goes to an address directly until it has identified itself as the expected Broker.
//     A Pod IP may belong to an unrelated host of the local network, which must not see a token.
//  I2 With Route::either, the other way is tried when the first one does not reach the Broker. The way that worked is kept.
//  I3 A request that may have had its effect is sent again only if it is repeatable.
//  I4 Every question gets exactly one answer, which may say why there is no response.
//  I5 With a CA or a certificate, nothing for a Broker crosses the network in clear text.
#pragma once

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/admin/broker_client.h"
#include "core/admin/changes.h"
#include "core/ctl/common/brokers.h"
#include "core/kube/pod_client.h"

namespace rq::ctl {

struct Question {
  std::string method = "GET", target = "/";
  std::string body{};
  bool json = false;                     // the body is JSON
  std::string token{};                   // empty: none is sent
  std::int64_t limit_ns = 30 * kSecond;  // of each attempt; CallLimits::kNone: as long as it takes
  bool repeatable = true;
  Instant retry_until{};  // a temporary failure before this time is followed by another attempt
  bool of_proxy = false;  // It has no token and changes nothing, so it needs no identity (I1).
};

struct Answer {
  std::string broker;
  kube::Json document{};  // of the response, or of the Broker's refusal
  std::string failure{};  // empty: the Broker has done it
  int status = 0;         // 0 unless the Broker responded
  std::string code{};     // of a refusal, such as "E_THROTTLED"
  bool temporary = false, may_have_happened = false;

  bool target_missing() const { return code == "TOPIC_NOT_FOUND" || code == "CHANNEL_NOT_FOUND"; }
};

using admin::target_of;

class BrokerCalls {
 public:
  static constexpr std::size_t kAtOnceMax = 16;
  static constexpr std::int64_t kConnectNs = 2 * kSecond, kIdentityNs = 5 * kSecond, kPauseNs = 500 * kMillisecond;

  BrokerCalls(io::Host& host, const kube::Config& api, const Command& command);

  void set_brokers(std::span<const Broker> brokers);  // adds new ones, and takes the new addresses of known ones
  void ask(const std::string& broker, Question question, Now now);
  std::optional<Answer> next();
  std::string awaited() const;  // the Brokers that owe an answer, each with its last failure
  bool refused() const;         // The latest answer of some Broker was its own refusal.
  std::string all_failed_text() const { return refused() ? "no Broker accepted the request" : "no Broker could be asked"; }
  // For one connection, from a direct answer to /v1/stats. The Broker may have other ports by the next one.
  NsqPort take_nsq_port(const Answer& stats);

  // --- the turn
  void expire(Now now) { direct_.expire(now); }
  void settle(Now now);
  Instant next_deadline() const;

 private:
  enum class Way : std::uint8_t { direct, proxied };
  enum class Step : std::uint8_t { idle, due, health, identity, asking };
  struct Link {
    Broker broker;
    Way way;
    Step step = Step::idle;
    Instant due_at{};
    Question question{};
    bool identified = false;  // at its direct address
    bool uncertain = false;   // an attempt at this question may have had its effect
    bool refused = false;
    NsqPort nsq_port{};
    std::string other_failure{};  // of the way that this attempt took first
    std::string last_failure{};
  };

  std::size_t in_flight() const;
  void send(Link& link, Now now);
  void send_forwarded(Link& link, Now now);
  void send_direct(Link& link, Step step);
  void take_direct(const admin::Reply& reply, Now now);
  void check_identity(Link& link, Answer answer, Now now);
  void conclude(Link& link, Answer answer, Now now);

  const kube::Config& api_;
  const Command& command_;
  admin::BrokerClient direct_;
  kube::PodClient forwarded_;
  std::map<std::string, Link> links_;
  std::deque<Answer> answers_;
};

}  // namespace rq::ctl
