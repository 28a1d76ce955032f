// Sends HTTP requests to ports of Pods through the API server, on connections that it keeps (pod_connection.h):
//
//   client.start({.to = {"prod", "queue-0", 4151}, .target = "/v1/stats"}, now);
//   client.settle(now);                                                            // in every turn
//   while (const auto reply = client.next()) take(*reply);
//
//  I1 Each port has at most one request, and every request gets exactly one reply.
//  I2 A request is sent a second time only if it is repeatable, and a kept connection ended before a byte of the response.
//  I3 Unless a failure says `may_have_happened`, no byte of the request has reached the Pod.
//  I4 At most kKeptMax connections are idle, each for at most kIdleNs.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/kube/pod_connection.h"

namespace rq::kube {

struct PodRequest {
  PodPort to;
  std::string method = "GET", target = "/";
  http::Headers headers{};
  std::string body{};
  bool repeatable = false;
  std::uint32_t response_bytes_max = 1 << 20;
  std::int64_t limit_ns = 30 * kSecond;
};

struct PodReply {
  PodPort from;
  int status = 0;  // of the Pod's response; 0 if there is none
  Slice body{};
  Failure failure{};  // why there is none
};

class PodClient {
 public:
  static constexpr std::size_t kKeptMax = 64;
  static constexpr std::int64_t kIdleNs = 10 * kSecond;

  PodClient(io::Host& host, const Config& config) : host_(host), config_(config), random_(host.random.split("pod client")) {}

  void start(PodRequest request, Now now);
  void settle(Now now);
  std::optional<PodReply> next();
  Instant next_deadline() const;

 private:
  struct Exchange {
    PodRequest request;
    http::ResponseParser response{PortForward::kHeadBytesMax};
    http::BodyBuffer body{};
    bool sent = false, heard = false;  // on the present connection
    bool sent_before = false;
  };
  struct Link {
    std::unique_ptr<PodConnection> connection;
    bool used = false;  // The connection has carried a response.
    std::optional<Exchange> exchange;
    Instant until;  // the end of the exchange's time, or of the idle time
  };

  void take_input(Link& link, Now now);
  void take_end(Link& link);
  void send(Link& link, Now now);
  void fail(Link& link, Failure why);
  void disconnect(Link& link);

  io::Host& host_;
  const Config& config_;
  Random random_;
  ChunkPool chunks_;
  std::map<PodPort, Link> links_;
  std::vector<std::unique_ptr<PodConnection>> closing_;
  std::deque<PodReply> replies_;
  bool started_ = false;  // since the last settle()
};

}  // namespace rq::kube
