// The Broker Pods of one RustQueue object.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/resources.h"
#include "core/ctl/command.h"
#include "core/kube/json.h"

namespace rq::ctl {

using api::kPods;

struct Broker {
  std::string name, node, ip, revision;  // empty: it has none yet
  std::string state;                     // "Running", or what keeps it from that: "ImagePullBackOff"
  bool ready = false;
};

std::string labels_of_brokers(std::string_view queue);  // a selector
// By name, q-2 before q-10.
std::vector<Broker> read_brokers(std::span<const kube::Json> pods);
std::string brokers_text(std::span<const Broker> brokers, Format format);

}  // namespace rq::ctl
