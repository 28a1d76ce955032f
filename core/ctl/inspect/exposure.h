// What the configuration of a cluster leaves open or unprotected, although its owner may take it for safe.
//
//  I1 The running Brokers count, not the spec, which may not have reached them yet.
//  I2 These are warnings and no findings: a cluster on a trusted network is healthy with them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/kube/json.h"
#include "core/wire/proxy_status.h"

namespace rq::ctl {

class Exposure {
 public:
  void add(const std::string& broker, const kube::Json& observation);  // its response to GET /v1/observe
  void add_proxy(const std::string& proxy, const wire::ProxyStatus& status);
  // One sentence each. `queue` is the RustQueue object, or null without Kubernetes.
  std::vector<std::string> warnings(const kube::Json& queue) const;
  // What no setting encrypts. It is empty unless a Broker has a certificate, because only then would somebody expect otherwise.
  std::string clear_text() const;

 private:
  void note_expiry(const std::string& name, const wire::AccessState& access, std::int64_t now_ms);
  void warn_of_access(const kube::Json& queue, std::vector<std::string>& out) const;

  std::map<std::string, kube::Json> access_;  // by Broker
  std::set<std::string> following_nobody_, following_names_only_;
  std::map<std::string, std::set<std::string>> doubts_;  // the programs of each sentence
};

}  // namespace rq::ctl
