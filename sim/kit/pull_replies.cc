#include "sim/kit/pull_replies.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/parse.hpp>

#include "core/base/base64.h"
#include "core/base/text.h"
#include "core/base/time.h"

namespace rq::sim {
namespace {

std::int64_t whole_number(std::string_view text) { return static_cast<std::int64_t>(parse_decimal(text).value_or(0)); }

std::string text_field(const boost::json::value& object, const char* key) {
  const boost::json::value* found = object.as_object().if_contains(key);
  return found != nullptr ? std::string(found->as_string()) : std::string();
}

std::int64_t number_field(const boost::json::value& object, const char* key) {
  const boost::json::value* found = object.as_object().if_contains(key);
  return found != nullptr ? found->to_number<std::int64_t>() : 0;
}

PulledJob raw_job(const HttpReply& reply) {
  return {.id = reply.header("x-rustqueue-message-id"),
          .receipt = reply.header("x-rustqueue-receipt"),
          .body = reply.body,
          .attempts = static_cast<std::uint16_t>(whole_number(reply.header("x-rustqueue-attempts"))),
          .timestamp_ns = whole_number(reply.header("x-rustqueue-timestamp")),
          .lease_ms = whole_number(reply.header("x-rustqueue-lease")),
          .key = reply.header("x-rustqueue-key"),
          .traceparent = reply.header("x-rustqueue-traceparent")};
}

PulledJob listed_job(const boost::json::value& row) {
  return {.id = text_field(row, "id"),
          .receipt = text_field(row, "receipt"),
          .body = text_field(row, "body") + from_base64(text_field(row, "body_base64")).value_or(""),
          .attempts = static_cast<std::uint16_t>(number_field(row, "attempts")),
          .timestamp_ns = number_field(row, "timestamp_ms") * kMillisecond,
          .lease_ms = number_field(row, "lease_ms"),
          .key = text_field(row, "key"),
          .traceparent = text_field(row, "traceparent")};
}

}  // namespace

PulledJobs read_jobs(const HttpReply& reply, std::size_t max) {
  PulledJobs out;
  out.is_batch = reply.header("content-type").starts_with("application/json");
  if (!out.is_batch) {
    out.jobs = {raw_job(reply)};
    return out;
  }
  const boost::json::value document = boost::json::parse(reply.body);
  const std::string broker = reply.header("x-rustqueue-broker");
  std::size_t bytes = 0;
  for (const boost::json::value& row : document.at("messages").as_array()) {
    const PulledJob& job = out.jobs.emplace_back(listed_job(row));
    bytes += job.body.size();
    if (broker.size() != 4 || !job.receipt.starts_with(broker))
      out.defect = fmt::format("a batch of the Broker \"{}\" has the receipt {}", broker, job.receipt);
  }
  if (out.jobs.empty() || out.jobs.size() > max || bytes > PulledJobs::kBatchBytesMax)
    out.defect = fmt::format("a batch for max={} has {} jobs with {} bytes", max, out.jobs.size(), bytes);
  return out;
}

std::vector<ReceiptResult> read_results(const HttpReply& reply, bool listed) {
  if (!listed && reply.status == 200) return {{.taken = true, .reason = {}, .lease_ms = whole_number(reply.body)}};
  if (!listed && reply.status == 410) return {{.reason = text_field(boost::json::parse(reply.body), "reason")}};
  if (reply.status != 200) return {};
  std::vector<ReceiptResult> results;
  const boost::json::value document = boost::json::parse(reply.body);
  for (const boost::json::value& row : document.at("results").as_array())
    results.push_back({number_field(row, "status") == 200, text_field(row, "reason"), number_field(row, "lease_ms")});
  return results;
}

std::string receipts_query(const std::vector<std::string>& receipts, bool listed) {
  return fmt::format("&receipt{}={}", listed ? "s" : "", fmt::join(receipts, ","));
}

}  // namespace rq::sim
