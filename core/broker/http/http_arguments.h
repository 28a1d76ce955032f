// The queries of the routes for peek, dead letters, cancels and a Topic's policy, checked before the engine is asked.
#pragma once

#include <expected>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "core/broker/http/http_routes.h"

namespace rq::broker {

inline constexpr std::uint32_t kPeekMessagesMax = 1'000, kPeekBodyBytesDefault = 4'096;
inline constexpr std::uint64_t kRedriveMessagesMax = 100'000;

struct PolicyRequest {
  std::string topic;
  DeliveryPolicy policy;
  bool create = false;
};

struct FindArguments {
  std::string topic, channel;  // Without a Channel, it asks about all of them.
  storage::MessageId id = 0;
  storage::UniqueHash unique_id = {};  // instead of the id
};

struct RewindArguments {
  std::string topic, channel;
  queue::RewindRequest request;
};

// The first argument that would narrow a destructive route and is not among those that it implements. An empty one names nothing.
std::optional<std::string_view> narrowing_argument(const http::Query& query, std::initializer_list<std::string_view> implemented);
// For a redrive, a purge and a cancel, which would ignore what `curl -d id=ID` sends.
std::optional<http::Response> refuse_arguments_in_body(std::string_view body);

// The error is the refusal.
std::expected<FindArguments, http::Response> parse_find(std::string_view query);
std::expected<FindArguments, http::Response> parse_key_retry(std::string_view query);
std::expected<queue::PeekRequest, http::Response> parse_peek(Route route, std::string_view query);
std::expected<queue::TransferRequest, http::Response> parse_transfer(Route route, std::string_view query);
// The Console's forms of the routes for dead letters. `node_id` is this Broker's.
std::expected<queue::PeekRequest, http::Response> parse_console_list(std::string_view query, std::uint64_t node_id);
std::expected<queue::TransferRequest, http::Response> parse_console_transfer(Route route, std::string_view query);
std::expected<queue::PeekRequest, http::Response> parse_failed_list(std::string_view query, std::uint64_t node_id);
std::expected<queue::CancelRequest, http::Response> parse_cancel(std::string_view query);
std::expected<RewindArguments, http::Response> parse_rewind(std::string_view query);
std::expected<PolicyRequest, http::Response> parse_policy(std::string_view query);

}  // namespace rq::broker
