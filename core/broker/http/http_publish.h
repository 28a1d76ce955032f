// What stands in a POST /pub or /mpub, checked in nsqd's order, and the answers to what became of it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/attributes.h"
#include "core/base/slice.h"
#include "core/broker/node/refusals.h"
#include "core/http/response.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

struct PublishLimits {
  std::uint64_t message_bytes_max = 0;
  std::uint64_t body_bytes_max = 0;
  std::uint64_t defer_ms_max = 0;
  const queue::Engine* engine = nullptr;  // It knows the Topics that have another longest delay.
};

struct PublishRequest {
  std::string topic;
  std::vector<Slice> bodies;  // parts of the request's body; empty: nothing to publish, the answer is OK
  std::int64_t defer_ms = 0;
  std::string key{}, traceparent{};  // of all bodies
  std::vector<Attributes> own{};     // or else of each, as parts of the request's body

  std::vector<Attributes> attributes() const;  // none, one for all bodies, or one for each
};
// Either a refusal or a request.
struct PublishParse {
  std::optional<HttpRefusal> refusal;
  PublishRequest request;
};
PublishParse parse_pub(std::string_view query, const Slice& body, const PublishLimits& limits);
PublishParse parse_mpub(std::string_view query, const Slice& body, const PublishLimits& limits);
// The Topic of a batch is looked at before its body is read.
std::optional<http::Response> mpub_topic_refusal(std::string_view query);

// "OK", or with ids=true a JSON object, for clients that cannot read the header with the first id.
http::Response published_response(std::string_view query, std::uint64_t first_id, std::uint64_t count);
HttpRefusal level_too_low(std::uint32_t level, bool in_pod);  // for attributes
// The body of a request is longer than its route allows.
HttpRefusal body_too_long(bool batch);
http::Response outcome_response(const queue::Outcome& outcome);  // of a failed engine call

}  // namespace rq::broker
