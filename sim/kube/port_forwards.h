// The subresource "portforward" of Pods over WebSocket, with the parts of the kubelet and the runtime: each connection of a
// client is joined to one port of a Pod. A partition between the API server and that Pod stands for a Node that it cannot reach.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "core/http/server.h"
#include "sim/kube/api_request.h"
#include "sim/kube/store.h"

namespace rq::sim {

class PortForwards {
 public:
  explicit PortForwards(io::Host& host);
  ~PortForwards();

  // Takes the connection over, or returns the refusal.
  std::optional<Outcome> take(http::Server& server, http::ExchangeId id, const ApiRequest& asked, const Store& store, Now now);
  void settle();

 private:
  class Forward;
  io::Host& host_;
  ChunkPool chunks_;
  std::vector<std::unique_ptr<Forward>> forwards_;
};

}  // namespace rq::sim
