// Asks the Brokers of a cluster for their capabilities, their drain state and why they are unready, and starts or ends a drain.
//
//  I1 The admin token is sent only with a command.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/admin/broker_client.h"
#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"
#include "core/operator/pass/reconcile.h"

namespace rq::op {

class Interview {
 public:
  explicit Interview(io::Host& host) : client_(host, {}) {}

  static std::string address_of(const std::string& ip);  // of a Broker's HTTP port

  // Asks every Broker that has an address and tokens. `tokens` is keyed by Pod.
  // With `hands_over`, it also reads their registries if one of them is drained and empty.
  void ask(const std::vector<Pod>& brokers, const std::map<std::string, Tokens>& tokens, bool hands_over,
           std::string_view letters_suffix);
  void tell(const Command& command, const std::string& ip, const Tokens& tokens);
  bool busy() const { return client_.open() > 0; }

  std::map<std::string, Answer> take_answers() { return std::exchange(answers_, {}); }
  bool commanded() const { return commanded_; }  // A command has ended, and take_refusal() has its result.
  std::string take_refusal() { return commanded_ = false, std::exchange(refusal_, {}); }  // empty: the Broker obeyed

  // --- the turn
  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const { return client_.next_deadline(); }
  void stop();
  bool at_rest() const { return client_.at_rest(); }

 private:
  enum About : std::uint64_t { kCapabilities, kDrain, kHealth, kRegistry, kCommand };  // the tag of a request
  void serve();
  void take(const admin::Reply& reply);

  admin::BrokerClient client_;
  std::map<std::string, Answer> answers_;
  std::vector<std::pair<admin::Request, admin::Broker>> registry_requests_;  // not sent yet
  std::set<std::string> ready_;                                              // Pods, when they were asked
  std::string letters_suffix_;
  std::string refusal_;
  bool commanded_ = false;
};

}  // namespace rq::op
