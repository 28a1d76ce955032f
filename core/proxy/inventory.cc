#include "core/proxy/inventory.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace rq::proxy {
namespace {

Inventory::Brokers union_of(const Inventory::Brokers& a, const Inventory::Brokers& b) {
  Inventory::Brokers out;
  std::set_union(a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(out), wire::precedes);
  return out;
}

Inventory::Brokers intersection_of(const Inventory::Brokers& a, const Inventory::Brokers& b) {
  Inventory::Brokers out;
  std::set_intersection(a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(out), wire::precedes);
  return out;
}

}  // namespace

bool Inventory::confirm(std::size_t source, std::uint64_t revision, Instant now) {
  auto& known = sources_.at(source);
  if (!known || known->revision != revision || now - known->full_at >= kFullNs) return false;
  known->seen_at = now;
  return true;
}

void Inventory::learn(std::size_t source, std::uint64_t revision, Brokers publishers, Brokers all, Instant now,
                      std::uint64_t expected, Brokers stalled, Names names) {
  sources_.at(source) =
      Source{revision, std::move(publishers), std::move(all), now, now, expected, std::move(stalled), std::move(names)};
}

const std::string& Inventory::name_of(const wire::Producer& broker) const {
  const auto at = names_.find(broker.address);
  return at == names_.end() ? broker.address : at->second;
}

std::vector<wire::Producer> Inventory::end_round(Instant now) {
  for (auto& source : sources_)
    if (source && now - source->seen_at > kStaleNs) source.reset();
  stale_ = std::ranges::none_of(sources_, [](const auto& source) { return source.has_value(); });
  stalled_.clear();
  agree_ = true;
  if (stale_ && when_stale_ == WhenStale::remember) return {};

  const Source* first = nullptr;
  Brokers named, common;
  all_.clear();
  expected_ = 0;
  names_.clear();
  for (const auto& source : sources_) {
    if (!source) continue;
    common = first == nullptr ? source->publishers : intersection_of(common, source->publishers);
    named = union_of(named, source->publishers);
    all_ = union_of(all_, source->all);
    stalled_ = union_of(stalled_, source->stalled);
    names_.insert(source->names.begin(), source->names.end());
    confirmed_at_ = std::max(confirmed_at_, source->seen_at);
    expected_ = std::max(expected_, source->expected);
    if (first == nullptr) first = &*source;
    agree_ = agree_ && source->revision == first->revision;
  }
  publishers_ = common.empty() ? named : std::move(common);
  if (stale_) return {};
  Brokers left;
  std::set_difference(named_.begin(), named_.end(), named.begin(), named.end(), std::back_inserter(left), wire::precedes);
  named_ = std::move(named);
  return left;
}

}  // namespace rq::proxy
