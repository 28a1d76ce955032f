// The parts that the injector's record (Site::excuses) knows. A Pod's own name stands for its process, its volume and its Node.
#pragma once

#include <string>
#include <string_view>

namespace rq::sim::ops::troubled {

inline constexpr const char* kOperators = "operators";
inline constexpr const char* kApi = "API server";
inline constexpr const char* kControl = "control plane";  // either of them, or reconciliation is paused
// The status may stand still: an operator or the API server is down, or reconciliation is paused.
inline constexpr const char* kReports = "reports";
inline constexpr const char* kRequest = "request";    // One of an operator was lost just now.
inline constexpr const char* kSpec = "spec";          // A user's mistake stops the operator.
inline constexpr const char* kTokens = "tokens";      // New ones have not reached every Pod.
inline constexpr const char* kObjects = "objects";    // Something that the Services or discovery need is missing.
inline constexpr const char* kDeletion = "deletion";  // A user has just caused that.
// A Service that may lead to a troubled Pod, or has no other.
inline constexpr const char *kProxy = "proxy", *kDiscovery = "discovery", *kConsole = "console", *kGateway = "kodo-gateway";
inline constexpr const char* kProxyConnections = "connections to the proxy";  // A user's change replaces a proxy Pod.

// Of one Broker.
inline std::string intake(std::string_view pod) { return std::string(pod) + " intake"; }  // It need not take publishes.
inline std::string space(std::string_view pod) { return std::string(pod) + " space"; }
inline std::string surplus(std::string_view pod) { return std::string(pod) + " surplus"; }  // The user wants fewer Brokers.
inline std::string turn(std::string_view pod) { return std::string(pod) + " turn"; }        // in a rollout that a user asked for
inline std::string onset(std::string_view pod) { return std::string(pod) + " onset"; }  // of a fault, which no proxy can know yet
inline std::string recovery(std::string_view pod) { return std::string(pod) + " recovery"; }  // from a hang of its disk
inline std::string way_to(std::string_view pod) { return std::string(pod) + " address"; }
inline std::string balancer(std::string_view pod) { return std::string(pod) + " load balancer"; }  // also of "lookup"

inline std::string consumers(const std::string& topic, const std::string& channel) { return topic + "/" + channel; }

}  // namespace rq::sim::ops::troubled
