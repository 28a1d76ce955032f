// The names of a cluster's Topics, Channels and programs.
#pragma once

#include <cstdint>
#include <string>

namespace rq::sim::cluster {

inline std::string topic_name(std::uint64_t number) { return "topic" + std::to_string(number); }
inline std::string fenced_topic() { return "fenced"; }
inline std::string channel_name(std::uint64_t number) { return "channel" + std::to_string(number); }
// Names in the network of the cluster.
inline std::string broker_name(std::uint64_t number) { return "broker-" + std::to_string(number); }
inline std::string discovery_name(std::uint64_t number) { return "discovery-" + std::to_string(number); }
inline std::string gateways_name() { return "kodo-publish"; }
inline std::string proxy_name(std::uint64_t number) { return "proxy-" + std::to_string(number); }

}  // namespace rq::sim::cluster
