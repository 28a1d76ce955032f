#include "core/discovery/external_addresses.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/host_port.h"
#include "core/base/text.h"
#include "core/base/text_file.h"

namespace rq::discovery {

std::expected<ExternalAddresses, std::string> ExternalAddresses::parse(std::string_view text) {
  const auto decoded = utf8_text(text);
  if (!decoded) return std::unexpected(fmt::format("it {}", decoded.error()));
  text = *decoded;
  ExternalAddresses out;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const std::string defect = out.add(trimmed(line.substr(0, line.find('#')), " \t\r"));
    if (!defect.empty()) return std::unexpected(fmt::format("line {} {}", number, defect));
  }
  return out;
}

std::string ExternalAddresses::add(std::string_view line) {
  if (line.empty()) return {};
  const std::string_view broker = line.substr(0, line.find_first_of(" \t"));
  const std::string_view address = trimmed(line.substr(broker.size()), " \t");
  if (!is_host_port(address)) return "must have a Broker's broadcast address and then its external HOST:PORT";
  const HostPort outside = split_host_port(address).value();
  const bool added = by_broker_.emplace(broker, wire::Producer{std::string(outside.host), outside.port}).second;
  return added ? "" : "repeats the Broker of an earlier line";
}

std::optional<wire::Producer> ExternalAddresses::of(const wire::Producer& broker) const {
  auto at = by_broker_.find(join_host_port(broker.address, broker.tcp_port));
  if (at == by_broker_.end()) at = by_broker_.find(broker.address);
  if (at == by_broker_.end()) return std::nullopt;
  wire::Producer out = at->second;
  out.node_id = broker.node_id;
  return out;
}

}  // namespace rq::discovery
