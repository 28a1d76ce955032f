// Brokers as the lookup answers of NSQ name them: written by discovery, read by those who follow it.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <vector>

#include "core/base/bytes.h"

namespace rq::wire {

inline constexpr std::size_t kProducersHeadBytesMax = 64 * 1024;
inline constexpr std::size_t kProducersBytesMax = 4 * 1024 * 1024;

struct Producer {
  std::string address;  // that it broadcasts: a host name or an IP address
  std::uint16_t tcp_port = 0, http_port = 0;
  std::uint64_t node_id = 0;
  bool operator==(const Producer&) const = default;
};

// The order of every list of Brokers: by node id, then by address and ports. Misconfigured Brokers can share a node id.
bool precedes(const Producer& a, const Producer& b);

// A JSON object without its closing brace, so that more can be said.
std::string open_producer_json(const Producer& producer);

struct Producers {
  std::uint64_t revision = 0;                  // of all that discovery says about Brokers: equal on replicas that know the same
  std::vector<Producer> list;                  // in the order of precedes(), none twice
  std::uint64_t expected = 0;                  // how many Brokers there should be; 0: unknown
  std::vector<Producer> stalled{};             // those of `list` whose disk hangs, in the same order
  std::map<std::string, std::string> names{};  // what a Broker broadcasts, by the Pod IP that replaces it in `list`
  bool unanswered = false;                     // Discovery asks a Broker that does not answer it.
};

// GET /v1/publishers/head says the revision alone. The failure says what is wrong with the document.
std::expected<std::uint64_t, std::string> read_producers_head(ConstBuf json);
// GET /v1/publishers or /v1/brokers. A Broker with an unusable address is left out, so that it does not hide the others.
std::expected<Producers, std::string> read_producers(ConstBuf json);

}  // namespace rq::wire
