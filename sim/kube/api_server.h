// An API server of Kubernetes as a simulated process: kube::Client talks to it as to a real one. tests/kube holds both to the
// same behaviour.
//
//  I1 What it keeps survives the process, as in etcd; connections, watches and answers on their way do not.
//  I2 Without faults it answers at once. With them it is as bad as a network, an overloaded server and a failover make it, but it
//     never says of a change that it was made when it was not, or the other way round.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "core/base/random.h"
#include "io/sim/world.h"
#include "sim/kube/api_request.h"
#include "sim/kube/store.h"

namespace rq::sim {

// Rates are per 1024 requests, or changes that a watch is told.
struct ApiFaults {
  std::uint32_t lose_request = 0;  // the connection ends and nothing was done
  std::uint32_t lose_answer = 0;   // it was done, and the connection ends
  std::uint32_t cut_answer = 0;    // in the middle of it
  std::uint32_t late = 0;          // by up to late_ns_max
  std::int64_t late_ns_max = 2 * kSecond;
  std::uint32_t overtaken = 0;  // the answer to a write waits until every watch has told of it, and up to late_ns_max more
  std::uint32_t throttle = 0;   // 429 with Retry-After
  std::uint32_t fail = 0;       // 503 before, or 504 after it was done
  std::uint32_t forget = 0;     // versions and pages are too old before their time: 410
  std::uint32_t end_watch = 0;  // in mid-stream
  std::int64_t lag_ns_max = 0;  // until a change is told to a watch, and how old a read with resourceVersion=0 may be
};

class ApiServer {
 public:
  ApiServer(World& world, SimDisk& disk, std::string_view name, std::string address);

  void start() { process_.start(); }
  Process& process() { return process_; }
  Store& store() { return store_; }
  std::uint64_t requests() const { return requests_; }

  // Just before a request is answered: who asks (its User-Agent), how, for what, and with which body.
  std::function<void(std::string_view agent, std::string_view method, const ApiRequest& asked, const kube::Json& body)> on_ask;
  // When a fault takes a request, its answer or a watch from the client with this User-Agent.
  std::function<void(std::string_view agent)> on_loss;
  ApiFaults faults;
  // That requests have to show; empty: none. Who shows it may do everything, and say by Impersonate-User whose rights he wants.
  // The token of a ServiceAccount is its name (rights.h). Requests that are passed on to Pods are everybody's.
  std::string token;
  std::int64_t bookmark_ns = 60 * kSecond;

 private:
  class Shard;
  std::string address_;
  Random random_;
  Store store_;
  std::uint64_t requests_ = 0;
  Process& process_;
};

}  // namespace rq::sim
