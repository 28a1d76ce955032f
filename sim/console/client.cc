#include "sim/console/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace rq::sim::desk {
namespace {

constexpr std::int64_t kClientNs = 30 * kSecond;

}  // namespace

Client::Client(Site& site, const Plan& plan, Names& names, Stock& stock, Effects& effects, SimDisk& disk, std::string name)
    : site_(site),
      plan_(plan),
      names_(names),
      stock_(stock),
      effects_(effects),
      draws_(site.world().random(name)),
      caller_(site.world(), disk, name) {}

void Client::begin() {
  begun_ = true;
  rest();
}

void Client::rush(const manage::Resource& resource) {
  if (busy_ || site_.calm || !draws_.chance(static_cast<std::uint32_t>(plan_.rush))) return;
  const auto stranger = std::ranges::find_if(
      site_.brokers(), [&](const Site::Broker& broker) { return std::ranges::count(resource.owners, broker.name) == 0; });
  if (stranger == site_.brokers().end()) return;
  ask(stranger->name, resource.target, resource.target.is_channel() ? "/channel/create" : "/topic/create", false);
}

void Client::rest() {
  const auto pause = static_cast<std::int64_t>(draws_.below(static_cast<std::uint64_t>(plan_.publish_ms) * 2 + 1)) * kMillisecond;
  site_.world().at(pause, [this] {
    if (!site_.quiet) act();
  });
}

std::string Client::draw_broker(const manage::Target& topic, std::uint64_t number) {
  const auto& all = site_.brokers();
  if (draws_.chance(static_cast<std::uint32_t>(plan_.spread))) return all[draws_.below(all.size())].name;
  const manage::Resource* known = site_.find(topic);
  if (known == nullptr || known->owners.empty()) return all[number % all.size()].name;
  return known->owners[draws_.below(known->owners.size())];
}

void Client::act() {
  const std::uint64_t number = draws_.below(static_cast<std::uint64_t>(plan_.topics));
  const manage::Target topic{fmt::format("t{}", number), {}};
  const std::string broker = draw_broker(topic, number);
  const manage::Target channel{topic.topic, fmt::format("c{}", draws_.below(static_cast<std::uint64_t>(plan_.channels)))};
  const bool changes = draws_.chance(static_cast<std::uint32_t>(plan_.client_changes)) && !site_.calm;
  if (!changes) return ask(broker, topic, "/pub", true);
  constexpr std::string_view kChanges[] = {"create", "create", "pause", "unpause"};
  const std::string_view change = kChanges[draws_.below(4)];
  const bool on_channel = draws_.chance(700);
  ask(broker, on_channel ? channel : topic, fmt::format("/{}/{}", on_channel ? "channel" : "topic", change), false);
}

void Client::ask(const std::string& broker, const manage::Target& target, const std::string& path, bool publishes) {
  const std::string query = "?topic=" + target.topic + (target.is_channel() ? "&channel=" + target.channel : std::string());
  if (publishes) effects_.on_publishing(broker, target.topic);
  busy_ = true;
  caller_.ask(broker + ":4151", http_request("POST", path + query, publishes ? "message" : "", {}), kClientNs,
              [this, broker, target, publishes, sent = site_.world().now()](const HttpReply& reply) {
                names_.judge(broker, target, sent, reply);
                if (publishes && reply.status == 200) stock_.on_published(broker, target.topic, sent);
                if (publishes && reply.status != 0) effects_.on_answered(broker, target.topic);
                busy_ = false;
                if (begun_) rest();
              });
}

}  // namespace rq::sim::desk
