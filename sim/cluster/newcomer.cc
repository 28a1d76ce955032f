#include "sim/cluster/newcomer.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "sim/kit/client.h"
#include "sim/kit/http_text.h"

namespace rq::sim::cluster {
namespace {

constexpr const char* kNewcomer = "newcomer";
constexpr int kNewcomerRounds = 4;
constexpr std::int64_t kNewcomerRoundNs = 15 * kSecond;  // its window, and two ticks of collection

class Newcomer {
 public:
  Newcomer(Stage& stage, Members& members)
      : stage_(stage),
        members_(members),
        draws_(stage.world.random("newcomer")),
        disk_(stage.world.make_disk(kNewcomer)),
        client_(stage.world, stage.world.make_disk("billing"), "billing") {}

  std::unique_ptr<BrokerProcess> run() {
    const std::string& home = members_.brokers()[draws_.below(members_.brokers().size())].name;
    post(home, "/topic/create?topic=orders");
    post(home, "/channel/create?topic=orders&channel=billing");
    join();
    for (int round = 0; round < kNewcomerRounds && stage_.failure.empty(); ++round) {
      disturb();
      take_job(fmt::format("order {}", round));
      stage_.world.run_for(kNewcomerRoundNs);
    }
    if (stage_.failure.empty()) return_to_work();
    return std::move(broker_);
  }

 private:
  bool post(const std::string& host, const std::string& target, std::string_view body = "") {
    client_.connect(host + ":4151", "");
    client_.send(http_request("POST", target, body, {{"Authorization", "Bearer " + stage_.credentials.token}}));
    std::optional<HttpReply> reply;
    stage_.world.run_until([&] { return (reply = parse_reply(client_.raw(), client_.closed())).has_value(); }, 10 * kSecond);
    client_.close();
    const bool done = reply && reply->status == 200;
    if (!done) stage_.fail(fmt::format("CR3: {} does not accept {}: {}", host, target, client_.raw()));
    return done;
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
    if (draws_.chance(256)) stop_discoveries();
    if (draws_.chance(256)) members_.cut(kNewcomer, discovery_name(draws_.below(members_.discoveries().size())));
    if (!draws_.chance(384)) return;
    broker_->kill();
    if (draws_.chance(512)) disk_.power_loss();
    boot();
  }

  void take_job(const std::string& body) {
    if (post(kNewcomer, "/pub?topic=orders", body)) owed_.insert(body);
    post(kNewcomer, "/channel/create?topic=orders&channel=shipping");
    post(kNewcomer, "/channel/empty?topic=orders&channel=shipping");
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
  SimDisk& disk_;
  Client client_;
  std::unique_ptr<BrokerProcess> broker_;
  std::set<std::string> owed_;
};

}  // namespace

std::unique_ptr<BrokerProcess> add_newcomer(Stage& stage, Members& members) { return Newcomer(stage, members).run(); }

}  // namespace rq::sim::cluster
