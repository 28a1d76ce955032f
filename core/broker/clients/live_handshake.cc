#include "core/broker/clients/live_handshake.h"

#include <algorithm>
#include <string>

#include "core/broker/clients/live_text.h"
#include "core/nsq/names.h"
#include "core/ws/handshake.h"

namespace rq::broker {
namespace {

// Row 1 is about HTTP, not about this API: plain text.
http::Response not_an_upgrade(int status) {
  http::Response response = http::text_response(status == 405   ? "a live feed is read with GET"
                                                : status == 400 ? "Sec-WebSocket-Key must be 16 bytes in base64"
                                                                : "an upgrade to WebSocket, version 13, is required");
  response.status = status;
  response.nsq_header = false;
  if (status == 405) response.headers.add("Allow", "GET, OPTIONS");
  if (status == 426) response.headers.add("Connection", "Upgrade");
  if (status == 426) response.headers.add("Upgrade", "websocket");
  if (status == 426) response.headers.add("Sec-WebSocket-Version", "13");
  return response;
}

http::Response refusal(int status, std::string_view code, std::string_view detail) {
  http::Response response = http::error_response(status, code, detail);
  response.nsq_header = false;
  return response;
}

http::Response refusal(int status, const LiveEnd& end) { return refusal(status, end.code, end.detail); }

bool origin_allowed(const http::Request& request, const Config::Websocket& websocket) {
  if (request.headers.find("Origin") == nullptr) return true;
  const auto& allowed = websocket.allowed_origins;
  return std::find(allowed.begin(), allowed.end(), request.headers.joined("Origin")) != allowed.end();
}

int offer_status(const http::Headers& headers, std::string_view protocols) {
  const std::string connection = headers.joined("Connection"), upgrade = headers.joined("Upgrade");
  const std::string key = headers.joined("Sec-WebSocket-Key"), version = headers.joined("Sec-WebSocket-Version");
  return ws::offer_status({connection, upgrade, key, version, protocols});
}

}  // namespace

std::optional<HttpRefusal> refuse_live_feed(const http::Request& request, std::string_view topic, const NodeView& node,
                                            BrokerCounters& counters) {
  if (request.method != "GET") return not_an_upgrade(405);
  const std::string protocols = request.headers.joined("Sec-WebSocket-Protocol");
  const int status = request.version < 11 ? 426 : offer_status(request.headers, protocols);
  if (status != 0) return not_an_upgrade(status);
  if (request.target.find('?') != std::string::npos) return refusal(400, "E_WS_QUERY_FORBIDDEN", "a query is not accepted");
  if (!origin_allowed(request, node.config.websocket))
    return HttpRefusal(refusal(403, "E_WS_ORIGIN", "the origin is not allowed"), "websocket.allowed_origins");
  if (!ws::list_has(protocols, kLiveProtocol, false))
    return refusal(400, "E_WS_SUBPROTOCOL", "rustqueue.live.v1 must be offered");
  if (!nsq::valid_name(topic)) return refusal(400, "E_BAD_TOPIC", "the name is not valid");
  if (node.engine.fault() != nullptr || node.gates.stopping) return refusal(503, live_end::kShutdown);
  const std::optional<DeliveryPolicy> policy = node.engine.policy_of(topic);
  if (!policy) return refusal(404, "E_BAD_TOPIC", "no such Topic on this Broker");
  if (!policy->ttl_discard) {
    ++counters.websocket_non_ttl_rejections;
    return refusal(409, live_end::kTtlRequired);
  }
  if (!node.gates.accepting() || !node.gates.delivering()) return refusal(503, live_end::kDraining);
  return std::nullopt;
}

}  // namespace rq::broker
