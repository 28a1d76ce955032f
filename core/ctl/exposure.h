// What stays open in a cluster that uses TLS, AUTH or Console management, whose owner may therefore take it for closed.
//
//  I1 The running Brokers count, not the spec, which may not have reached them yet.
//  I2 These are warnings and no findings: a cluster on a trusted network is healthy with them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/kube/json.h"

namespace rq::ctl {

class Exposure {
 public:
  void add(const std::string& broker, const kube::Json& observation);  // its response to GET /v1/observe
  // One sentence each. `queue` is the RustQueue object, or null without Kubernetes.
  std::vector<std::string> warnings(const kube::Json& queue) const;

 private:
  std::map<std::string, kube::Json> access_;  // by Broker; null: it has neither TLS nor AUTH, or is too old to say
};

}  // namespace rq::ctl
