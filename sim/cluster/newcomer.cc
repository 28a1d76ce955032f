#include "sim/cluster/newcomer.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "sim/kit/client.h"
#include "sim/kit/http_text.h"

namespace rq::sim::cluster {
namespace {

constexpr const char *kNewcomer = "newcomer", *kNewcomerAdmin = "its-admin";
constexpr std::size_t kBallastBytes = 4 << 20;
constexpr int kNewcomerRounds = 4;
constexpr std::int64_t kNewcomerRoundNs = 15 * kSecond;  // its window, and two ticks of collection

class Newcomer {
 public:
  Newcomer(Stage& stage, Members& members)
      : stage_(stage),
        members_(members),
        draws_(stage.world.random("newcomer")),
        owner_(members.brokers()[draws_.below(members.brokers().size())]),
        disk_(stage.world.make_disk(kNewcomer)),
        client_(stage.world, stage.world.make_disk("billing"), "billing") {}

  std::unique_ptr<BrokerProcess> run() {
    post(owner_.name, "/topic/create?topic=orders");
    for (const char* channel : {"billing", "payouts", "retired"}) post(owner_.name, on_channel("create", channel));
    post(owner_.name, on_channel("pause", "payouts"));
    join();
    for (int round = 0; round < kNewcomerRounds && stage_.failure.empty(); ++round) {
      disturb();
      take_job(fmt::format("order {}", round));
      if (trusts_discovery() && draws_.chance(512)) expect_pause();
      stage_.world.run_for(kNewcomerRoundNs);
    }
    if (stage_.failure.empty() && stage_.plan.owner_away_s > 0) wait_for_owner();
    if (stage_.failure.empty()) return_to_work();
    if (stage_.failure.empty()) retire_channel();
    return std::move(broker_);
  }

 private:
  static std::string on_channel(std::string_view verb, std::string_view channel) {
    return fmt::format("/channel/{}?topic=orders&channel={}", verb, channel);
  }
  bool trusts_discovery() const { return broker_->config.trusts_discovery(); }

  std::optional<std::string> call(const char* method, const std::string& host, const std::string& target, std::string_view body) {
    const std::string token = host == kNewcomer ? kNewcomerAdmin : stage_.credentials.token;
    client_.connect(host + ":4151", "");
    client_.send(http_request(method, target, body, {{"Authorization", "Bearer " + token}}));
    std::optional<HttpReply> reply;
    stage_.world.run_until([&] { return (reply = parse_reply(client_.raw(), client_.closed())).has_value(); }, 10 * kSecond);
    client_.close();
    if (reply && reply->status == 200) return reply->body;
    stage_.fail(fmt::format("CR3: {} does not accept {}: {}", host, target, client_.raw()));
    return std::nullopt;
  }
  bool post(const std::string& host, const std::string& target, std::string_view body = "") {
    return call("POST", host, target, body).has_value();
  }
  bool stats_have(std::string_view channel, std::string_view part) {
    return call("GET", kNewcomer, fmt::format("/v1/stats?topic=orders&channel={}", channel), "").value_or("").contains(part);
  }

  void boot() {
    broker_->boot();
    if (!stage_.world.run_until([this] { return broker_->serving(); }, 30 * kSecond))
      stage_.fail("CR3: the new Broker does not start");
  }

  void join() {
    broker::Config config = image_config();
    config.node.id = members_.brokers().size() + 1;
    config.node.broadcast_address = kNewcomer;
    config.storage.min_free_bytes = config.storage.maintenance_startup_delay_seconds = 0;
    config.queue.bootstrap_retention_seconds = 2;
    if (draws_.chance(512)) config.security.registry_token_file = "token";
    if (draws_.chance(512)) config.security.admin_token_file = "admin";
    disk_.put("admin", kNewcomerAdmin);
    // A volume above its low watermark keeps nothing for the Channels that the Broker hasn't heard of.
    if (draws_.chance(512)) config.storage.disk_low_watermark_percent = 1;
    disk_.put("ballast", std::string(kBallastBytes, '.'));
    disk_.capacity = 50 * kBallastBytes;
    const Members::Broker& first = members_.brokers().front();
    disk_.put("token", first.disk.content(Members::token_file(first.name)));
    broker_ = std::make_unique<BrokerProcess>(stage_.world, kNewcomer, disk_, config);
    stage_.world.name(kNewcomer, {kNewcomer});
    boot();
    members_.list(kNewcomer);
    stop_discoveries();
    members_.heal();
    stage_.world.run_for(Members::kSettleNs);  // No producer finds it before a discovery has polled it.
  }

  void stop_discoveries() {
    for (Members::Program& discovery : members_.discoveries()) members_.keep_down(discovery);
  }

  // Faults add up, until a draw ends them all.
  void disturb() {
    if (draws_.chance(256)) members_.heal();
    if (stage_.plan.owner_away_s > 0) members_.keep_down(owner_);
    if (draws_.chance(256)) stop_discoveries();
    if (draws_.chance(256)) members_.cut(kNewcomer, discovery_name(draws_.below(members_.discoveries().size())));
    if (draws_.chance(384)) restart();
  }

  void restart() {
    broker_->kill();
    if (draws_.chance(512)) disk_.power_loss();
    boot();
  }

  void take_job(const std::string& body) {
    if (post(kNewcomer, "/pub?topic=orders", body)) owed_.insert(body);
    post(kNewcomer, on_channel("create", "shipping"));
    post(kNewcomer, on_channel("empty", "shipping"));
  }

  void expect_pause() {
    client_.connect(std::string(kNewcomer) + ":4150");
    client_.sub("orders", "payouts");
    client_.rdy(1);
    if (client_.wait_messages(1, 200)) stage_.fail("N3: the new Broker delivers from a Channel that its other owner has paused");
    client_.close();
  }

  // A discovery that has restarted knows nothing of the owner.
  void wait_for_owner() {
    stop_discoveries();
    members_.heal();
    members_.keep_down(owner_);
    stage_.world.run_for(kNewcomerRoundNs);
    if (!stats_have("billing", R"("owner_absent":true)")) stage_.fail("N2: the new Broker does not say why it keeps jobs");
    stage_.world.run_for(stage_.plan.owner_away_s * kSecond);
    take_job("a late order");
    if (draws_.chance(768)) restart();
    stage_.world.run_for(kNewcomerRoundNs);
  }

  void retire_channel() {
    members_.heal();
    if (!stage_.world.run_until([this] { return members_.all_serve(); }, 60 * kSecond)) return;
    post(owner_.name, on_channel("delete", "retired"));
    stage_.world.run_for(2 * kNewcomerRoundNs);
    if (stats_have("retired", R"("provisional":true)"))
      stage_.fail("N2: the new Broker keeps jobs for a Channel that nobody has");
  }

  void return_to_work() {
    if (draws_.chance(512)) members_.heal();
    stage_.world.run_for(kNewcomerRoundNs);
    client_.connect(std::string(kNewcomer) + ":4150");
    client_.sub("orders", "billing");
    client_.rdy(100);
    client_.wait_messages(owed_.size());
    for (const Message& message : client_.messages()) owed_.erase(message.body);
    if (!owed_.empty())
      stage_.fail(fmt::format("N1: the new Broker has dropped {} of a Channel whose workers were away", *owed_.begin()));
  }

  Stage& stage_;
  Members& members_;
  Random draws_;
  Members::Broker& owner_;  // of the Channels that the newcomer has to learn of
  SimDisk& disk_;
  Client client_;
  std::unique_ptr<BrokerProcess> broker_;
  std::set<std::string> owed_;
};

}  // namespace

std::unique_ptr<BrokerProcess> add_newcomer(Stage& stage, Members& members) { return Newcomer(stage, members).run(); }

}  // namespace rq::sim::cluster
