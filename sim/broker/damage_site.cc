#include "sim/broker/damage_site.h"

#include <algorithm>
#include <boost/json.hpp>
#include <memory>
#include <optional>
#include <vector>

#include "core/storage/opener/verify.h"
#include "core/storage/salvage/salvage.h"

namespace rq::sim {
namespace {

// A day later every delay is over and every TTL has passed, so that a drain does not depend on its timing.
WorldOptions a_day_later() {
  WorldOptions options;
  options.wall_start_ns += 86'400 * kSecond;
  return options;
}

struct OfflineTool : io::Shard {
  virtual ~OfflineTool() = default;
  void expire(Now) override {}
  Instant next_deadline() const override { return Instant::never(); }
  std::optional<DamageSite::Report> report;
};

struct SalvageTool final : OfflineTool {
  explicit SalvageTool(io::Host& host) : salvage(host, "data") { salvage.start(); }
  void settle(Now) override {
    salvage.settle();
    if (salvage.done()) report = {salvage.report(), salvage.ok()};
  }
  storage::Salvage salvage;
};

struct VerifyTool final : OfflineTool {
  explicit VerifyTool(io::Host& host)
      : opener(host, {.data_path = "data", .node_id = 0, .read_only = true, .reads_sealed = true}) {
    opener.start();
  }
  void settle(Now) override {
    if (!opener.done()) return;
    const storage::VerifyReport found = storage::verify_report(opener);
    report = {found.text, found.ok};
  }
  storage::Opener opener;
};

}  // namespace

DamageSite::DamageSite(const DataFiles& files, const DamageSetting& setting) : broker_(setting.seed, {}, a_day_later()) {
  broker::Config& config = broker_.config();
  config.storage.feature_level = setting.feature_level;
  config.storage.journal_bytes = storage::kJournalBytesMin;
  config.storage.maintenance_startup_delay_seconds = 1'000'000;
  config.queue.max_delivery_attempts = 65'535;
  config.queue.message_retention_seconds = 0;
  put_data_files(broker_.disk(), files);
}

template <class Tool>
DamageSite::Report DamageSite::run_offline() {
  const auto make = [](io::Host& host, io::Turn&) {
    return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(
        std::make_unique<Tool>(host).release(), [](io::Shard* shard) { std::default_delete<Tool>()(static_cast<Tool*>(shard)); });
  };
  Process& process = broker_.world().make_process("tool" + std::to_string(++tools_), broker_.disk(), make);
  process.start();
  const std::optional<Report>& report = static_cast<Tool*>(process.shard())->report;
  broker_.run_until([&] { return report.has_value(); }, 600'000);
  Report result = report.value_or(Report{"it does not end", false});
  process.kill();
  return result;
}

DamageSite::Report DamageSite::verify() { return run_offline<VerifyTool>(); }
DamageSite::Report DamageSite::salvage() { return run_offline<SalvageTool>(); }

std::string DamageSite::start() {
  if (broker_.start() && broker_.http("POST", "/v1/storage/scrub").status == 200) return "";
  broker_.run_until([this] { return !broker_.running(); }, 60'000);
  return broker_.running() ? "it neither passes a scrub nor ends" : broker_.last_exit_reason();
}

bool DamageSite::logged(std::string_view event, std::string_view text) const {
  return std::ranges::any_of(broker_.log, [&](const std::string& line) {
    return line.find(event) != std::string::npos && line.find(text) != std::string::npos;
  });
}

std::set<DamageSite::Channel> DamageSite::channels() {
  std::set<Channel> found;
  const boost::json::value stats = boost::json::parse(broker_.http("GET", "/stats?format=json").body);
  for (const boost::json::value& topic : stats.at("topics").as_array()) {
    const std::string name(topic.at("topic_name").as_string());
    const boost::json::array& listed = topic.at("channels").as_array();
    if (listed.empty()) found.emplace(name, kFirstChannel);
    for (const boost::json::value& channel : listed) found.emplace(name, channel.at("channel_name").as_string());
  }
  return found;
}

DamageSite::Drained DamageSite::drain(const std::set<Channel>& channels) {
  std::vector<std::pair<Channel, Client*>> consumers;
  std::set<std::string> topics;
  for (const auto& [topic, channel] : channels) {
    consumers.emplace_back(Channel{topic, channel}, &broker_.consumer(topic, channel, 2'500, R"({"user_agent":"reader"})"));
    broker_.http("POST", std::string("/channel/unpause?topic=").append(topic).append("&channel=").append(channel));
    if (topics.insert(topic).second) broker_.http("POST", "/topic/unpause?topic=" + topic);
  }
  for (const std::string& topic : topics) broker_.publish(topic, kFreshBody);
  Drained drained;
  for (bool more = true; std::exchange(more, false);) {
    broker_.run_for(500);
    for (const auto& [channel, client] : consumers) {
      std::set<std::string>& bodies = drained[channel];
      for (const Frame& frame : client->take_frames()) {
        const std::optional<Message> message = message_of(frame);
        if (!message) continue;
        more = true;
        bodies.insert(message->body);
        client->fin(message->id);
      }
    }
  }
  return drained;
}

}  // namespace rq::sim
