#include "core/broker/peers/pollers.h"

#include <algorithm>
#include <map>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/text.h"
#include "core/config/values.h"
#include "core/wire/registry.h"

namespace rq::broker {
namespace {

// What a discovery says about a Topic or Channel. Where two of them differ, the later value counts.
enum class Said : std::uint8_t { owner_absent, pause_pending, paused, delivers };

struct UnitedTopic {
  Said topic = Said::pause_pending;
  std::map<std::string_view, Said> channels;
  std::vector<wire::Share> shares;  // A Broker may have several, and each of them counts.

  void add(const queue::ListedTopic& listed) {
    const auto said = [](bool paused, bool pending) {
      return paused ? Said::paused : pending ? Said::pause_pending : Said::delivers;
    };
    topic = std::max(topic, said(listed.settings.paused.value_or(false), listed.pause_pending));
    shares.append_range(listed.shares);
    for (const std::string& name : listed.absent_channels) channels.try_emplace(name, Said::owner_absent);
    for (const std::string& name : listed.channels)
      channels[name] = std::max(channels[name], said(std::ranges::binary_search(listed.paused_channels, name),
                                                     std::ranges::binary_search(listed.pause_pending_channels, name)));
  }

  queue::ListedTopic listed_as(std::string_view name) const {
    queue::ListedTopic listed{std::string(name), {}, {std::nullopt, topic == Said::paused}, topic == Said::pause_pending};
    for (const auto& [channel, said] : channels) {
      (said == Said::owner_absent ? listed.absent_channels : listed.channels).emplace_back(channel);
      if (said == Said::paused) listed.paused_channels.emplace_back(channel);
      if (said == Said::pause_pending) listed.pause_pending_channels.emplace_back(channel);
    }
    listed.shares = shares;
    return listed;
  }
};

std::vector<queue::ListedTopic> topics_in(const std::vector<const queue::OwnersAnswer*>& answers) {
  std::map<std::string_view, UnitedTopic> united;
  for (const queue::OwnersAnswer* answer : answers)
    for (const queue::ListedTopic& topic : answer->topics) united[topic.name].add(topic);
  std::vector<queue::ListedTopic> topics;
  topics.reserve(united.size());
  for (const auto& [name, topic] : united) topics.push_back(topic.listed_as(name));
  return topics;
}

}  // namespace

std::optional<std::string> poller_address(const http::Request& poll, std::string_view peer) {
  const std::uint64_t port = parse_decimal(poll.header(wire::kDiscoveryPortHeader)).value_or(0);
  const std::string_view ip = host_of(peer);
  if (port == 0 || port > UINT16_MAX || !(is_ipv4(ip) || is_ipv6(ip))) return std::nullopt;
  for (const std::string_view header : {"Via", "Forwarded", "X-Forwarded-For"})
    if (!poll.header(header).empty()) return std::nullopt;
  return join_host_port(ip, static_cast<std::uint16_t>(port));
}

void Pollers::on_poll(const std::string& address, Now now) {
  auto at = std::ranges::find_if(pollers_, [&](const auto& one) { return one->source.active() && one->address == address; });
  if (at == pollers_.end()) {
    const std::optional<http::Url> url = parse_discovery_url(address);
    at = std::ranges::find_if(pollers_, [](const auto& one) { return !one->source.active() && !one->source.reading(); });
    if (!url || (at == pollers_.end() && pollers_.size() == kMax)) return;
    if (at == pollers_.end()) at = pollers_.insert(at, std::make_unique<Poller>(host_));
    (*at)->address = address;
    (*at)->source.begin({*url});
    host_.log.log(io::Level::info, "following_discovery", "address=" + json_quoted(address));
  }
  (*at)->polled_at = now.mono;
  RQ_CHECK(pollers_.size() <= kMax);  // I2
}

void Pollers::end() {
  for (const auto& poller : pollers_) poller->source.end();
}

bool Pollers::reading() const {
  return std::ranges::any_of(pollers_, [](const auto& one) { return one->source.reading(); });
}

bool Pollers::unanswered() const {
  return std::ranges::any_of(pollers_, [](const auto& one) { return one->source.active(); }) &&
         std::ranges::all_of(pollers_, [](const auto& one) { return !one->source.active() || one->source.unanswered(); });
}

void Pollers::expire(Now now) {
  for (const auto& poller : pollers_) {
    if (poller->source.active() && now.mono >= poller->polled_at + kRecentNs) poller->source.end();  // I1
    poller->source.expire(now);
  }
}

bool Pollers::settle(Now now) {
  bool answered = false;
  for (const auto& poller : pollers_) answered |= poller->source.settle(now);
  return answered && unite(now);
}

Instant Pollers::next_deadline() const {
  Instant next = Instant::never();
  for (const auto& poller : pollers_)
    if (poller->source.active()) next = std::min({next, poller->source.next_deadline(), poller->polled_at + kRecentNs});
  return next;
}

// An old answer is left out, because the union has the date of its oldest part, and the engine ignores an outdated one.
bool Pollers::unite(Now now) {
  std::vector<const queue::OwnersAnswer*> answers;
  decltype(parts_) parts;
  united_.complete = true;
  united_.dated = now.mono;
  united_.brokers.reset();
  for (const auto& poller : pollers_) {
    if (!poller->source.active()) continue;
    const queue::OwnersAnswer* answer = poller->source.answer();
    const bool recent = answer != nullptr && now.mono - answer->dated < kRecentNs;
    united_.complete = united_.complete && recent && answer->complete;  // I4
    if (!recent) continue;
    united_.dated = std::min(united_.dated, answer->dated);
    united_.brokers = std::max(united_.brokers, answer->brokers);
    answers.push_back(answer);
    parts.emplace_back(poller->address, poller->source.revision());
  }
  if (parts != parts_) united_.topics = topics_in(answers);
  parts_ = std::move(parts);
  return !answers.empty();
}

}  // namespace rq::broker
