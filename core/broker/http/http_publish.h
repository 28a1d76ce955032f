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
  bool lost_traceparent = false;     // The parameter was dropped.
  std::uint64_t lost_own = 0;        // So many of `own` have lost theirs.
  queue::PublishNames names{};
  bool lists_ids = false;  // with binary=unique

  std::vector<Attributes> attributes() const;  // none, one for all bodies, or one for each
  std::uint64_t stored_bytes() const;          // of the bodies and their envelopes
  void drop_traceparents();
  std::uint64_t dropped_traceparents() const { return lost_traceparent ? bodies.size() : lost_own; }  // in messages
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

std::optional<http::Response> refuse_request_id(std::string_view request_id);
// It covers the content too, so a caller that reuses a request ID loses no job.
storage::UniqueHash hash_of_request(std::string_view request_id, std::string_view query, ConstBuf body);

// "OK", or with ids=true a JSON object, for clients that cannot read the header with the first id.
http::Response published_response(std::string_view query, const queue::PublishDone& done, std::uint64_t count);
http::Response listed_ids_response(const queue::PublishDone& done, std::uint64_t count);
HttpRefusal level_too_low(std::uint32_t level, bool in_pod);  // for a key
// `subject` says what is too large, such as "the message" or "line 3 (2000 bytes)".
HttpRefusal message_too_big(std::string_view subject, std::uint64_t bytes_max, std::string_view code = "MSG_TOO_BIG");
HttpRefusal batch_too_big(std::string_view subject, std::uint64_t bytes_max);
http::Response outcome_response(const queue::Outcome& outcome);  // of a failed engine call

}  // namespace rq::broker
