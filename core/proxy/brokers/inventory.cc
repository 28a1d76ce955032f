#include "core/proxy/brokers/inventory.h"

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
                      std::uint64_t expected, Brokers stalled, Names names, bool unanswered) {
  sources_.at(source) = Source{revision, std::move(publishers), std::move(all),   now,       now,
                               expected, std::move(stalled),    std::move(names), unanswered};
}

const std::string& Inventory::name_of(const wire::Producer& broker) const {
  if (const auto lost = std::ranges::find(lost_, broker, &Lost::broker); lost != lost_.end()) return lost->name;
  const auto at = names_.find(broker.address);
  return at == names_.end() ? broker.address : at->second;
}

std::string Inventory::name_at(const std::string& address) const {
  if (const auto at = names_.find(address); at != names_.end()) return at->second;
  const auto was_there = [&](const Lost& lost) { return lost.broker.address == address; };
  const auto lost = std::find_if(lost_.rbegin(), lost_.rend(), was_there);
  return lost == lost_.rend() ? address : lost->name;
}

Instant Inventory::confirmed_at(const wire::Producer& broker) const {
  const auto lost = std::ranges::find(lost_, broker, &Lost::broker);
  return lost == lost_.end() ? confirmed_at_ : lost->confirmed_at;
}

bool Inventory::rules_out(std::uint64_t node_id) const {
  const auto has_it = [node_id](const Lost& lost) { return lost.broker.node_id == node_id; };
  return !stale_ && expected_ > 0 && missing() == 0 && std::ranges::none_of(lost_, has_it);
}

const wire::Producer* Inventory::lost_since(std::uint64_t node_id, Instant since) const {
  const auto is_it = [&](const Lost& lost) { return lost.broker.node_id == node_id && lost.confirmed_at >= since; };
  const auto found = std::ranges::find_if(lost_, is_it);
  return found == lost_.end() ? nullptr : &found->broker;
}

Inventory::Brokers Inventory::recall_lost() {
  Brokers brokers;
  for (const Lost& lost : lost_) {
    brokers = union_of(brokers, {lost.broker});
    names_.emplace(lost.broker.address, lost.name);
  }
  return brokers;
}

// Nobody would report the recovery of a stalled Broker, so that returns too, and the proxy's own checks judge it.
void Inventory::restore_lost() {
  named_ = union_of(named_, std::exchange(stalled_, {}));
  named_ = union_of(named_, recall_lost());
  publishers_ = named_;
  known_ = union_of(all_, named_);
}

std::vector<wire::Producer> Inventory::end_round(Instant now) {
  for (auto& source : sources_)
    if (source && now - source->seen_at > kStaleNs) source.reset();
  stale_ = std::ranges::none_of(sources_, [](const auto& source) { return source.has_value(); });
  agree_ = true;
  spare_.clear();
  if (stale_ && when_stale_ == WhenStale::remember) {
    restore_lost();
    return {};
  }
  for (const wire::Producer& broker : all_) lost_.push_back({broker, name_of(broker), confirmed_at_});
  stalled_.clear();

  const Source* first = nullptr;
  Brokers named, common;
  bool unanswered = false;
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
    unanswered = unanswered || source->unanswered;
    if (first == nullptr) first = &*source;
    agree_ = agree_ && source->revision == first->revision;
  }
  publishers_ = common.empty() ? named : std::move(common);
  std::erase_if(lost_, [&](const Lost& lost) {
    const auto is_back = [&](const wire::Producer& one) { return one.node_id == lost.broker.node_id; };
    return now - lost.confirmed_at > kLostNs || std::ranges::any_of(all_, is_back);
  });
  if (when_stale_ == WhenStale::remember && named.empty() && (unanswered || missing() > 0)) spare_ = recall_lost();
  known_ = union_of(all_, named.empty() ? spare_ : named);
  if (stale_) return {};
  Brokers left;
  std::set_difference(named_.begin(), named_.end(), named.begin(), named.end(), std::back_inserter(left), wire::precedes);
  named_ = std::move(named);
  return left;
}

}  // namespace rq::proxy
