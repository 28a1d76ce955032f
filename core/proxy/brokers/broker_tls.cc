#include "core/proxy/brokers/broker_tls.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/io/error_text.h"

namespace rq::proxy {
namespace {

void use_tls(http::Call& call, std::string_view name) {
  RQ_CHECK(!call.origin.tls && !name.empty());
  call.origin.tls = true;
  call.origin.tls_options.server_name = name;
  if (call.limits.connect_ns == http::CallLimits::kNone) return;
  call.limits.tcp_ns = call.limits.connect_ns;
  call.limits.connect_ns += BrokerTls::kHandshakeNs;
}

std::string_view likely_cause(std::string_view reason) {
  if (reason == io::kServerLacksTls) return "; that Broker has no certificate";
  if (reason == io::kServerUntrusted) return "; check the proxy's --broker-ca-file, and the Broker's intermediate certificates";
  return {};
}

}  // namespace

void BrokerTls::secure(http::Call& call, const wire::Producer& broker) const { use_tls(call, inventory_.name_of(broker)); }

void BrokerTls::secure(http::Call& call) const { use_tls(call, inventory_.name_at(std::string(host_of(call.origin.address)))); }

std::string BrokerTls::on_failure(const std::string& address, const http::CallFailure& failure, Instant now) {
  std::erase_if(failures_, [&](const auto& entry) { return now - entry.second.latest >= kMemoryNs; });
  const std::string name = inventory_.name_at(std::string(host_of(address)));
  std::string cause = fmt::format("{}{}", failure.reason, likely_cause(failure.reason));
  Series& series = failures_.try_emplace(address, Series{.began = now}).first->second;
  const bool is_about_tls = failure.errc == io::Errc::tls;
  if (is_about_tls != series.is_about_tls) series.began = now;
  if (series.cause != cause)
    log_.log(io::Level::warn, "broker_tls_failed",
             fmt::format("broker={} name={} reason={}", address, json_quoted(name), json_quoted(cause)));
  series = {series.began, now, std::move(cause), is_about_tls};
  return fmt::format("the TLS handshake with {} at {} failed: {}", name, address, series.cause);
}

void BrokerTls::on_response(const std::string& address) { failures_.erase(address); }

const BrokerTls::Series* BrokerTls::series_of(const wire::Producer& broker) const {
  const auto found = failures_.find(join_host_port(broker.address, broker.http_port));
  return found == failures_.end() ? nullptr : &found->second;
}

std::vector<wire::Producer> BrokerTls::paused(Instant now) const {
  std::vector<wire::Producer> brokers;
  if (failures_.empty()) return brokers;
  for (const wire::Producer& broker : inventory_.known())
    if (const Series* series = series_of(broker); series != nullptr && now - series->latest < kPauseNs) brokers.push_back(broker);
  return brokers;
}

bool BrokerTls::fails_everywhere(Instant now) const {
  return std::ranges::all_of(inventory_.known(), [&](const wire::Producer& broker) { return report(broker, now).has_value(); });
}

std::optional<wire::AvoidedBroker> BrokerTls::report(const wire::Producer& broker, Instant now) const {
  const Series* series = series_of(broker);
  if (series == nullptr || !series->is_about_tls) return std::nullopt;
  if (series->latest - series->began < kReportedNs || now - series->latest >= kMemoryNs) return std::nullopt;
  // After a fix, no HTTPS request may come for a while.
  const std::int64_t age_ns = now - series->latest;
  const std::string age = age_ns < kStaleNs ? "" : fmt::format("; the last attempt was {} s ago", age_ns / kSecond);
  return wire::AvoidedBroker{.node_id = broker.node_id,
                             .name = inventory_.name_of(broker),
                             .address = broker.address,
                             .http_port = broker.http_port,
                             .reason = std::string(wire::AvoidedBroker::kTlsFailed),
                             .detail = series->cause + age};
}

}  // namespace rq::proxy
