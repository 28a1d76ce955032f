// What a Broker says of itself on GET /v1/observe/head and GET /v1/observe, with what was never asked for left out.
//
//  I1 Members that a Broker of another version has beside these are ignored; one that is missing is 0, false or empty, unless the
//     Console cannot do without it: then the document is refused.
//  I2 Topics, and the Channels of each, are in the order of their names, none twice.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/kube/json.h"
#include "core/wire/broker_status.h"
#include "core/wire/topic_stats.h"

namespace rq::console {

inline constexpr std::uint32_t kHeadBytesMax = 256 * 1024, kCatalogBytesMax = 32 * 1024 * 1024;

struct Head {
  kube::Json members;  // node, readiness, disk, runtime, delivery_budget, limits and what stands beside them
  std::uint64_t revision = 0;
  std::string version;
  wire::Health health;
  std::optional<wire::BacklogTotals> backlog{};  // A Broker with very many Topics reports none.
};

using wire::ChannelCounts, wire::ChannelRates, wire::TopicCounts;

struct Catalog {
  std::uint64_t collected_at_ms = 0;  // by the Broker's clock
  std::uint64_t revision = 0;
  kube::Json storage, queue;  // without the Topics
  std::vector<TopicCounts> topics;
};

// The failure says what is wrong with the document.
std::expected<Head, std::string> read_head(ConstBuf json);
std::expected<Catalog, std::string> read_catalog(ConstBuf json);

}  // namespace rq::console
