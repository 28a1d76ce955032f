// Asks one API server of Kubernetes. Its owner drives it with the turn and takes from it what became of its requests:
//
//   kube::Client client(host, config, {});
//   client.start({.verb = Verb::list, .resource = kube::kEndpointSlices, .name_space = "prod",
//                 .labels = "kubernetes.io/service-name=queue", .limit_ns = 1'500 * kMillisecond}, now);
//   void expire(Now now) { client.expire(now); serve(); }                    // io::Shard
//   void settle(Now now) { serve(); client.settle(now); }
//   void serve() {
//     while (const auto event = client.next())
//       if (event->what == kube::Event::What::done) take(event->items); else log(event->failure.text());
//   }
//
//  I1 A request ends with `done`, `failed` or cancel(); a watch fails only where nothing was asked of the server. From then on
//     its id means nobody.
//  I2 A request leaves a second time only when the server said that it did nothing about it (429), when it changes nothing, or
//     when nothing of it had left. Whoever hears that a change may have happened looks before trying again.
//  I3 What a watch tells is what the server has, in its order: a list, then each change behind it. After a gap that the server
//     no longer remembers comes another list.
//  I4 Everything a server can send has a bound: an object, a list, the pages of one, how long it says nothing, how long it asks
//     to wait.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/deadline_heap.h"
#include "core/base/slots.h"
#include "core/http/client.h"
#include "core/io/ports.h"
#include "core/io/token_file.h"
#include "core/kube/config.h"
#include "core/kube/failure.h"
#include "core/kube/request.h"

namespace rq::kube {

enum class RequestId : std::uint64_t { none = 0 };

struct Event {
  enum class What : std::uint8_t {
    done,      // `object` is what the server answered; of a list `items` and `version`
    failed,    // `failure` says why
    listed,    // of a watch: `items` are all there is; what is not among them is gone
    changed,   // of a watch: `object` is new, or another than it was
    deleted,   // of a watch: `object` as it was last
    troubled,  // of a watch: `failure`; it goes on by itself
    resumed,   // of a watch that was troubled: nothing was missed, and what changes is told again
  };
  What what;
  RequestId id;
  Json object{};
  std::vector<Json> items{};  // without apiVersion and kind, as servers list them
  std::string version{};
  Failure failure{};
};

struct ClientLimits {
  std::size_t requests_max = 256;          // one more fails at once
  std::size_t object_bytes_max = 8 << 20;  // etcd takes 1.5 MiB in a form that is shorter than JSON
  std::size_t list_bytes_max = 64 << 20;   // all pages together
};

class ClientTask;

class Client {
 public:
  static constexpr std::int64_t kTokenNs = 10 * kSecond;  // between two readings of the token's file

  Client(io::Host& host, Config config, const ClientLimits& limits);
  ~Client();  // at_rest()
  Client(const Client&) = delete;

  // --- the turn
  void expire(Now now);
  std::optional<Event> next();
  void settle(Now now);
  Instant next_deadline() const;

  RequestId start(Request request, Now now);
  void cancel(RequestId id);  // nothing more is told of it. A change may happen all the same

  void close();  // cancels everything
  bool at_rest() const { return http_.at_rest() && !token_op_.in_flight; }
  std::size_t requests() const { return tasks_.size(); }
  const Config& config() const { return config_; }
  const io::Host& host() const { return host_; }
  void check_invariants() const;

 private:
  ClientTask* find(RequestId id) const;
  void take(const http::CallEvent& event);
  void look_at(std::uint32_t slot);
  void go_on(std::uint32_t slot, Now now);
  void ask(std::uint32_t slot, ClientTask& task, Now now);
  void remove(std::uint32_t slot);
  void read_token(Now now);
  void on_token(io::Op& op);

  io::Host& host_;
  const Config config_;
  const std::string prefix_;  // of every path
  const ClientLimits limits_;
  http::Client http_;
  Random random_;
  Slots<ClientTask> tasks_;
  std::uint32_t started_ = 0;
  std::map<http::CallId, std::uint32_t> calls_;  // whose they are
  std::vector<std::uint32_t> touched_;           // tasks that have no call
  DeadlineHeap waiting_;
  std::deque<Event> events_;

  io::Op token_op_;
  io::TokenFile token_file_;
  std::string token_;  // the last good one: the server knows whether it still counts
  bool token_known_ = false, closed_ = false;
  Instant token_at_{};
};

}  // namespace rq::kube
