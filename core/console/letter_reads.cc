#include "core/console/letter_reads.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace rq::console {

admin::Broker BrokerAccess::broker(const std::string& name) const {
  const auto place = std::ranges::find(site.places, name, &Place::name);
  return {name, place == site.places.end() ? "" : place->address};
}

LetterReads::LetterReads(io::Host& host)
    : client_(host, {.in_flight_max = 256, .connections_max = 256, .connections_per_broker_max = 4}) {}

bool LetterReads::start(std::uint64_t id, LetterQuery query, const BrokerAccess& access) {
  if (open_.size() >= kReadsMax) return false;
  const auto [at, is_new] = open_.emplace(id, Open{.read = {.id = id, .query = std::move(query)}});
  RQ_CHECK(is_new);
  Open& open = at->second;
  for (const Place& place : access.site.places) {
    open.read.brokers.push_back({.broker = place.name});
    ask(open, place.name, 1, access);
  }
  if (access.site.places.size() < std::max<std::uint64_t>(access.site.desired_brokers, 1))
    open.read.brokers.push_back({.reason = "no_pod"});
  return true;
}

void LetterReads::ask(Open& open, const std::string& broker, std::uint64_t from, const BrokerAccess& access) {
  ++open.awaited;
  ++open.pages[broker];
  client_.start({.tag = open.read.id,
                 .target = open.read.query.target(from),
                 .token = access.token,
                 .response_bytes_max = 1 << 20,
                 .connect_ns = kConnectNs,
                 .timeout_ns = open.read.query.counts || open.read.query.reads_errors() ? kSearchNs : kRequestNs},
                access.broker(broker));
}

void LetterReads::on_reply(const admin::Reply& reply, const BrokerAccess& access) {
  Open& open = open_.at(reply.tag);
  --open.awaited;
  BrokerLetters& from = *std::ranges::find(open.read.brokers, reply.broker, &BrokerLetters::broker);
  const LetterQuery& query = open.read.query;
  from = read_letters(reply, query);
  if (!from.page || !from.page->letters.empty() || !from.page->next || query.counts) return;
  if (open.pages[reply.broker] < kPagesMax) return ask(open, reply.broker, *from.page->next, access);
  from = {.broker = reply.broker, .reason = "failed", .detail = "it has too many expired dead letters"};
}

void LetterReads::settle(const BrokerAccess& access, Now now) {
  while (const auto reply = client_.next()) on_reply(*reply, access);
  client_.settle(now);
}

std::optional<LetterReads::Read> LetterReads::next() {
  const auto complete = std::ranges::find_if(open_, [](const auto& each) { return each.second.awaited == 0; });
  if (complete == open_.end()) return std::nullopt;
  return std::move(open_.extract(complete).mapped().read);
}

void LetterReads::stop() {
  if (open_.empty()) client_.cancel_all();
}

}  // namespace rq::console
