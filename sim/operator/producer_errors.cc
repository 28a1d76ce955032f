#include "sim/operator/producer_errors.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::sim::ops {

void ProducerErrors::on_crash(const std::function<bool(const std::string&)>& connected, Instant noticed_by) {
  last_crash_noticed_by_ = std::max(last_crash_noticed_by_, noticed_by);
  for (const std::string& producer : producers_) {
    if (connected(producer)) exposed_[producer] = std::max(exposed_[producer], noticed_by);
  }
}

void ProducerErrors::on_tcp_error(const std::string& client_id, std::string_view text, Instant sent_at) {
  const auto exposed = exposed_.find(client_id);
  // A publish that the Broker had rejected just before its crash is not retried either.
  const bool expected = text.starts_with("E_AMBIGUOUS") || text.starts_with("E_DRAINING");
  if (expected && exposed != exposed_.end() && sent_at <= exposed->second) return;
  find(client_id, text);
}

void ProducerErrors::on_http_error(std::string_view text, Instant sent_at) {
  if (text.starts_with("E_AMBIGUOUS") && sent_at <= last_crash_noticed_by_) return;
  find("an HTTP producer", text);
}

void ProducerErrors::find(std::string_view who, std::string_view text) {
  if (finding_.empty()) finding_ = fmt::format("{} saw \"{}\", and no fault explains it", who, text);
}

}  // namespace rq::sim::ops
