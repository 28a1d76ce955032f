// The administrator of a secured cluster, who rotates the application's secret and token, and removes another user. Neither is
// a fault, so the rule of availability holds meanwhile. Only a failing auth server goes into its record.
//
//  CS1 Nothing is stored or delivered without a grant. A revocation counts once the Brokers have had kReloadNs to learn of it.
//  CS2 No secret, token or hash appears in a log or a status.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

class Security {
 public:
  static constexpr std::int64_t kReloadNs = 5 * kSecond;

  Security(Stage& stage, Members& members);  // before the members boot
  ~Security() { stage_.world.set_log({}); }
  Security(const Security&) = delete;

  void fail_auth_server(Random& draws);  // It dies, hangs or answers with errors for a while.
  void fail_auth_server(std::int64_t outage_ns, Random& draws);
  void misspell_grant(bool misspelt);  // The application may then publish only to the Topics of the seed's load.
  void read_statuses();

 private:
  std::string answer(const std::string& request) const;
  void write_users();
  void after_reload(const std::function<void()>& next);
  void rotate();
  void remove_once_unused(const std::weak_ptr<const std::string>& old);
  void look_for_secrets(std::string_view where, std::string_view text);

  Stage& stage_;
  Members& members_;
  std::unique_ptr<WebServer> server_;
  std::vector<std::string> secrets_;  // of the application
  std::uint64_t generation_ = 0;
  bool has_leaver_ = true, server_hangs_ = false, misspelt_ = false;
  Instant server_fails_until_;
};

}  // namespace rq::sim::cluster
