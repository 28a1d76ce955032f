#include "core/proxy/address_book.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/host_port.h"

namespace rq::proxy {

bool is_host_name(std::string_view host) { return !is_ipv4(host) && host.find(':') == std::string_view::npos; }

void AddressBook::refresh(const Inventory::Brokers& brokers, Instant now) {
  for (auto& [name, entry] : entries_) entry.listed = false;
  for (const wire::Producer& broker : brokers) {
    if (!is_host_name(broker.address)) continue;
    Entry& entry = entries_[broker.address];
    entry.listed = true;
    if (entry.lookups_ended == 0 || now - entry.asked_at >= kRefreshNs) ask(broker.address, now);
  }
  // A Broker that restarts leaves the list for a while, and needs its address when it returns during an outage of DNS.
  std::erase_if(entries_, [now](const auto& each) { return !each.second.in_flight && now - each.second.asked_at > kForgetNs; });
}

AddressBook::Question AddressBook::ask(const std::string& name, Instant now) {
  Entry& entry = entries_[name];
  if (!entry.in_flight) {
    entry.name = name;
    entry.asked_at = now;
    io::bind<&AddressBook::on_found>(entry, this);
    host_.net.look_up(entry, join_host_port(name, 1), now + kLookupNs, entry.found);
  }
  if (entry.ips.empty()) return {name, entry.lookups_ended};
  return {name, entry.lookups_ended, entry.failed ? now : entry.asked_at + kPatienceNs};
}

void AddressBook::on_found(Entry& entry) {
  ++entry.lookups_ended;
  const bool failed_before = std::exchange(entry.failed, static_cast<bool>(entry.error));
  if (entry.failed) {
    if (failed_before) return;
    return host_.log.log(io::Level::warn, "broker_unresolved",
                         fmt::format(R"(name={} reason="{}" remembered_addresses={})", entry.name,
                                     io::errc_name(entry.error.code), entry.ips.size()));
  }
  if (failed_before) host_.log.log(io::Level::info, "broker_resolved", "name=" + entry.name);
  entry.ips.clear();
  for (const std::string& address : entry.found) entry.ips.emplace_back(host_of(address));
}

std::optional<AddressBook::Answer> AddressBook::answer(const Question& question, Instant now) const {
  const auto at = entries_.find(question.name);
  if (at == entries_.end()) return Answer{};
  const Entry& entry = at->second;
  const bool ended = entry.lookups_ended > question.lookups_ended;
  if (!ended && now < question.patient_until) return std::nullopt;
  return Answer{entry.ips, !ended || entry.failed};
}

std::vector<std::string> AddressBook::unresolved() const {
  std::vector<std::string> names;
  for (const auto& [name, entry] : entries_)
    if (entry.failed && entry.listed) names.push_back(name);
  return names;
}

}  // namespace rq::proxy
