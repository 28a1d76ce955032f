#include "sim/cluster/homes.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/declared/document.h"
#include "core/queue/api/permit_state.h"

namespace rq::sim::cluster {
namespace {
constexpr const char* kHomesFile = "topics.toml";
constexpr std::int64_t kHomesStepNs = 500 * kMillisecond;
constexpr std::int64_t kReloadNs = 5 * kSecond;       // for a Broker without a fault
constexpr std::int64_t kOldNewsNs = 10 * kSecond;     // A new home trusts an answer of discovery for so long.
constexpr std::uint64_t kEditLagMs = 4'000;           // until an edit reaches a Broker's disk, at most
constexpr std::int64_t kExclusiveNs = 220 * kSecond;  // A Broker may have been absent for a while before the move.
}  // namespace

Homes::Homes(Stage& stage, Members& members) : stage_(stage), members_(members), draws_(stage.world.random("homes")) {
  if (stage.plan.homes == 0) return;
  for (std::uint64_t topic = 0; std::cmp_less(topic, stage.plan.homes); ++topic) {
    homes_.push_back(draws_.below(members.brokers().size()));
    stage.account.add_home(topic_name(topic), homes_.back());
    stage.availability.set_home(topic_name(topic), homes_.back());
  }
  first_home_ = former_home_ = homes_.front();
  if (draws_.below(2) == 0) {
    max_running_ = stage.plan.net_us <= 200 && stage.plan.disk_us <= 300 ? 2 : 8;
    reader_.emplace(stage.world, stage.world.make_disk("homes"), "homes");
    stage.world.at(kHomesStepNs, [this] { read_statistics(); });
  }
  for (std::uint64_t broker = 0; broker < members.brokers().size(); ++broker) {
    members.brokers()[broker].process->config.queue.topics_file = kHomesFile;
    write_file(broker);
  }
  if (stage.plan.rehome_ms > 0 && stage.plan.brokers > 1) stage.world.at(stage.plan.rehome_ms * kMillisecond, [this] { move(); });
  stage.world.at(kHomesStepNs, [this] { look(); });
}

// Every second entry is a prefix, so that only a client creates its Topic.
void Homes::write_file(std::uint64_t broker) {
  std::vector<declared::Entry> entries;
  for (std::uint64_t topic = 0; topic < homes_.size(); ++topic) {
    entries.push_back(
        {.name = topic_name(topic) + (topic % 2 == 0 ? "" : "*"), .home = homes_[topic] + 1, .unique_seconds = 3'600});
    if (max_running_ == 0) continue;
    // Beside a limited Channel, workers can only use declared ones.
    std::vector<declared::Channel>& channels = entries.back().channels;
    channels.push_back({.name = channel_name(0), .rate = {400}, .max_running = max_running_});
    for (std::uint64_t other = 1; std::cmp_less(other, stage_.plan.channels); ++other) channels.push_back({channel_name(other)});
    if (topic == 0 && stage_.plan.workers > 0) channels.push_back({"pulled"});
  }
  members_.brokers()[broker].disk.put(kHomesFile, declared::file_text(declared::Declarations(std::move(entries))));
}

void Homes::move() {
  const std::uint64_t count = members_.brokers().size();
  exclusive_until_ = stage_.world.now() + kExclusiveNs;
  move_to((first_home_ + 1 + draws_.below(count - 1)) % count);
}

void Homes::move_to(std::uint64_t home) {
  former_home_ = std::exchange(homes_.front(), home);
  moved_at_ = stage_.world.now();
  stage_.account.add_home(topic_name(0), homes_.front());
  stage_.availability.set_home(topic_name(0), homes_.front());
  if (max_running_ > 0) stage_.moving_channel = true;
  count_deliverers();
  stage_.availability.faults.add(Availability::kTopicsFiles, stage_.world.now());
  for (std::uint64_t broker = 0; broker < members_.brokers().size(); ++broker) {
    outdated_.insert(broker);
    stage_.world.at(static_cast<std::int64_t>(draws_.below(kEditLagMs)) * kMillisecond, [this, broker] {
      write_file(broker);
      await_reload(broker, stage_.world.now());
    });
  }
}

void Homes::await_reload(std::uint64_t broker, Instant edited_at) {
  const Instant now = stage_.world.now(), since = now + -kReloadNs;
  const Availability& record = stage_.availability;
  const Members::Broker& member = members_.brokers()[broker];
  const bool had_time = since >= edited_at && !member.asked_to_stop && !record.faults.troubled(member.name, since, now) &&
                        !record.faults.troubled("volumes", since, now);
  if (member.process->running() && !had_time) {
    stage_.world.at(kHomesStepNs, [this, broker, edited_at] { await_reload(broker, edited_at); });
    return;
  }
  if (broker == former_home_) stage_.account.remove_home(topic_name(0), broker);
  outdated_.erase(broker);
  if (!outdated_.empty()) return;
  may_hear_old_news() ? stage_.world.at(kOldNewsNs, [this] { end_move(); }) : end_move();
}

// The new home sends publishes to the former one until discovery says that it has stopped taking them.
bool Homes::may_hear_old_news() const {
  const auto was_troubled = [this](const std::string& part) {
    const Availability& record = stage_.availability;
    return record.faults.troubled(part, moved_at_, stage_.world.now()) ||
           record.absences.troubled(part, moved_at_, stage_.world.now());
  };
  const std::string former = broker_name(former_home_), home = broker_name(homes_.front());
  for (std::uint64_t number = 0; std::cmp_less(number, stage_.plan.discoveries); ++number) {
    const std::string discovery = discovery_name(number);
    if (was_troubled(discovery) || was_troubled(Excuses::way(discovery, former)) || was_troubled(Excuses::way(discovery, home)))
      return true;
  }
  return was_troubled(former);
}

void Homes::end_move() {
  stage_.availability.faults.end(Availability::kTopicsFiles, stage_.world.now());
  if (stage_.plan.moves_back > 0 && homes_.front() != first_home_ && !stage_.calm) move_to(first_home_);
}

void Homes::look() {
  for (std::uint64_t broker = 0; broker < members_.brokers().size(); ++broker) {
    const Members::Broker& member = members_.brokers()[broker];
    for (std::uint64_t topic = 0; topic < homes_.size() && member.process->serving(); ++topic) {
      const bool was_home = broker == homes_[topic] || (topic == 0 && broker == former_home_);
      if (!was_home && member.process->broker().engine().has_topic(topic_name(topic)))
        stage_.fail(fmt::format("H1: {} has {}, and has never been its home", member.name, topic_name(topic)));
    }
  }
  count_deliverers();
  stage_.world.at(kHomesStepNs, [this] { look(); });
}

void Homes::count_deliverers() {
  const Instant now = stage_.world.now();
  if (max_running_ == 0 || now >= exclusive_until_) return;
  std::vector<std::string_view> names;
  for (const Members::Broker& member : members_.brokers()) {
    if (!member.process->serving()) continue;
    const queue::PermitState permit =
        queue::permit_state(member.process->broker().engine(), topic_name(0), channel_name(0), now + kSecond);
    if (!permit.hears_discovery) exclusive_until_ = now;
    if (permit.may_deliver) names.push_back(member.name);
  }
  if (names.size() > 1 && now < exclusive_until_)
    stage_.fail(fmt::format("H3: {} and {} may both deliver a Channel with limits", names[0], names[1]));
}

void Homes::read_statistics() {
  if (stage_.calm) return;
  const std::uint64_t topic = draws_.below(homes_.size());
  const std::string target = fmt::format("/stats?format=json&topic={}&channel={}", topic_name(topic), channel_name(0));
  const std::string request = http_request("GET", target, "", {});
  reader_->ask(broker_name(homes_[topic]) + ":4151", request, kSecond, [this, topic](const HttpReply& reply) {
    stage_.world.at(kHomesStepNs, [this] { read_statistics(); });
    if (reply.status != 200) return;
    const boost::json::value document = boost::json::parse(reply.body);
    for (const boost::json::value& row : document.at("topics").as_array())
      for (const boost::json::value& channel : row.at("channels").as_array())
        if (const auto in_flight = channel.at("in_flight_count").to_number<std::uint64_t>(); in_flight > max_running_)
          stage_.fail(
              fmt::format("H2: {} has {} jobs in flight with a max_running of {}", topic_name(topic), in_flight, max_running_));
  });
}

}  // namespace rq::sim::cluster
