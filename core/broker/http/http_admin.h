// POST /topic/... and /channel/...: what is checked before the engine is asked. GET and PUT /config/<opt>.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/broker/http/http_routes.h"
#include "core/broker/peers/lookup_registration.h"
#include "core/config/config.h"

namespace rq::broker {

struct AdminParse {
  std::optional<http::Response> refusal;
  queue::Admin action = queue::Admin::create_topic;
  std::string topic, channel;
  std::optional<storage::MessageId> tail = {};     // of an empty
  std::optional<storage::MessageId> if_tail = {};  // of the deletion of a Channel in a hand-over
  std::optional<std::uint64_t> tail_start = {};
};
AdminParse parse_admin(Route route, std::string_view query, const queue::Engine& engine);

inline constexpr std::uint64_t kConfigValueBytesMax = 64 * 1024;
http::Response config_option(const Config& config, const LookupRegistration& lookups, std::string_view option);
http::Response set_config_option(LookupRegistration& lookups, std::string_view option, ConstBuf body);

}  // namespace rq::broker
