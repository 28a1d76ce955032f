// Topics that spec.topics declares: one with a history that an administrator rewinds, one that refuses at its size limit, and one
// that drops there. Each has a Channel whose consumer comes late. Their messages go through the ledgers, so JC2, JC3, L15 and L16
// judge refusals, drops, declared Channels and rewinds. Meanwhile somebody raises a limit, and sometimes mistypes it. The
// consumer of a fourth Topic fails at some messages, whose dead letters then meet the seed's rollouts, scale-downs and faults.
//
//  JT1 TopicsApplied is true only if every Broker has been given the limit of that generation, or a later one.
//  JT2 At rest it is true, and every Broker has the latest limit in force.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <optional>

#include "services/program/topics_file.h"
#include "sim/kube/nodes/programs.h"
#include "sim/operator/errands.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class SpecTopics final : public Part {
 public:
  SpecTopics(Site& site, Traffic& traffic) : Part(site, traffic), draws_(site.world().random("spec topics")) {}

  void begin() override {
    if (site_.plan().declared == 0) return;
    Programs& programs = site_.k8s().programs();
    programs.add("rustqueued", [make = programs.maker("rustqueued")](Container container, io::Host& host, io::Turn& turn) {
      container.environment[kSmallLimitsVariable] = "1";
      return make(container, host, turn);
    });
    declare(std::to_string(limit_));
    for (const char* topic : {kReplayed, kCapped, kLossy}) site_.ledger().declare_channel(topic, "late");
    site_.ledger().declare_channel(kReplayed, "prompt");
    site_.ledger().declare_channel("jobs", "picky", 2);
    site_.ledger().declare_drop_oldest(kLossy, declared::kBacklogBytesMin / kSmallLimitsDivisor);
    begin_traffic();
    site_.timetable().every("edits of spec.topics", 30'000, [this](Random& draws) { edit(draws); });
    errands_.emplace(site_).run([this] { choose_rewind(); });
  }

  void heal() override {
    if (site_.plan().declared == 0) return;
    declare(std::to_string(limit_));
    add_late_consumers();
  }

  void probe() override {
    if (!errands_) return;
    site_.wait([this] { return errands_->idle(); }, 60 * kSecond);
    errands_->stop();
  }

  void audit() override {
    if (site_.plan().declared == 0) return;
    for (const std::string& pod : site_.broker_pods())
      site_.count("dead letters", static_cast<std::int64_t>(site_.ledger().of(pod).totals().letters));
    if (!site_.wait([this] { return lack_at_rest().empty(); }, 120 * kSecond)) site_.fail("JT2: " + lack_at_rest());
  }

  std::string defect_of(const Deed& deed, const kube::Json& queue) override {
    if (site_.plan().declared == 0 || deed.kind() != "RustQueue" || !has_condition(deed.body, "TopicsApplied")) return {};
    const auto wanted = declared::read_entries(queue.at("spec").at("topics"), {.spelling = declared::Reading::Spelling::object});
    if (!wanted) return "JT1: TopicsApplied is true of an invalid spec";
    for (const Object& pod : deed.pass.brokers) {
      ProgramProcess* process = site_.k8s().process(kube::name_of(*pod));
      if (process == nullptr || !process->running()) continue;
      const auto given = service::parse_topics_file(process->process().disk().content("/etc/rustqueue/topics.toml"));
      if (!given || limit_in(*given) < limit_in(*wanted))
        return fmt::format("JT1: TopicsApplied is true, and {} has an earlier file", kube::name_of(*pod));
    }
    return {};
  }

 private:
  static constexpr const char *kReplayed = "replayed", *kCapped = "capped.a", *kLossy = "lossy";
  static constexpr std::int64_t kFloodPublishes = 24;

  static std::uint64_t limit_in(const declared::Document& document) {
    const declared::Entry* entry = document.declarations.find(kCapped, ".DLQ");
    return entry != nullptr ? entry->max_backlog_bytes : 0;
  }

  void declare(const std::string& limit) {
    site_.patch(fmt::format(R"({{"topics":[
        {{"name":"replayed","keepFinishedSeconds":{},"channels":[{{"name":"prompt"}},{{"name":"late","maxDeliveries":0}}]}},
        {{"name":"jobs","channels":[{{"name":"picky","maxDeliveries":2}}]}},
        {{"name":"capped.*","maxBacklogBytes":"{}","channels":[{{"name":"late"}}]}},
        {{"name":"lossy","maxBacklogBytes":"8MiB","overflow":"drop_oldest","channels":[{{"name":"late"}}]}}]}})",
                            site_.plan().keep_s, limit));
  }

  // A mistake stops the operator, which planned changes do not expect.
  void edit(Random& draws) {
    limit_ += 128 * kSmallLimitsDivisor;
    const bool mistypes = draws.chance(128) && site_.plan().planned == 0;
    declare(mistypes ? "9 gigs" : std::to_string(limit_));
    if (mistypes) site_.trouble(troubled::kSpec, 8 * kSecond);
    if (mistypes) site_.world().at(8 * kSecond, [this] { declare(std::to_string(limit_)); });
  }

  void begin_traffic() {
    traffic_.add_producer({.host = "q-proxy", .topics = {kReplayed}, .http = true, .pause_ms = 2'000});
    traffic_.add_consumer({.topic = kReplayed, .channel = "prompt"});
    traffic_.add_producer({.host = "q-proxy", .topics = {"jobs"}, .http = true, .pause_ms = 3'000});
    traffic_.add_consumer({.topic = "jobs", .channel = "picky", .picky = true});
    traffic_.add_consumer({.topic = "jobs.picky.DLQ", .channel = "reader"});
    const Actor<Producer> flooder =
        traffic_.add_producer({.host = "q-proxy", .topics = {kCapped, kLossy}, .http = draws_.chance(512), .may_fail = true});
    site_.timetable().every("floods", 12'000, [this, flooder](Random&) {
      if (site_.ledger().acknowledged() > 0 && floods_++ < 6) flooder->burst(kFloodPublishes);
    });
    const auto safety_ms = static_cast<std::uint64_t>(site_.plan().safety_ms);
    site_.world().at(static_cast<std::int64_t>(draws_.between(safety_ms / 2, safety_ms)) * kMillisecond,
                     [this] { add_late_consumers(); });
  }

  void add_late_consumers() {
    if (std::exchange(late_have_come_, true)) return;
    for (const char* topic : {kReplayed, kCapped, kLossy}) traffic_.add_consumer({.topic = topic, .channel = "late"});
  }

  // Only a full volume may take history before its time.
  bool has_all_history() const { return site_.plan().disk_ms + site_.plan().slip_ms + site_.plan().blunder_ms == 0; }

  void choose_rewind() {
    const std::vector<std::string> pods = site_.broker_pods();
    if (site_.calm || pods.empty() || !draws_.chance(128)) return;
    const std::string pod = pods[draws_.below(pods.size())];
    if (!errands_->exists(pod) || !site_.k8s().ready(pod)) return;
    const Now now = site_.k8s().now();
    const std::int64_t since_ms = draws_.chance(256) ? 0 : now.wall.ms() - static_cast<std::int64_t>(draws_.below(60'000));
    site_.ledger().of(pod).rewind_sent(kReplayed, "prompt", since_ms * kMillisecond, now);
    errands_->add({.pod = pod,
                   .method = "POST",
                   .target = fmt::format("/v1/channels/rewind?topic={}&channel=prompt&since_ms={}", kReplayed, since_ms),
                   .then = [this, pod, since_ms](const HttpReply& reply) { on_rewound(pod, since_ms, reply); },
                   .once = true});
  }

  // Without a response it may happen at any later time, so for the ledger it never ends.
  void on_rewound(const std::string& pod, std::int64_t since_ms, const HttpReply& reply) {
    boost::system::error_code cut;
    const auto reached_ms = kube::number_at(boost::json::parse(reply.body, cut), {"reached_ms"});
    const Now now = site_.k8s().now();
    if (reply.status == 0) return;
    if (reply.status != 200 || !reached_ms) return site_.ledger().of(pod).rewind_ended(kReplayed, "prompt", std::nullopt, now);
    std::int64_t owed_ms = *reached_ms + 1;  // The oldest message may share its millisecond with one that is gone.
    if (has_all_history()) owed_ms = std::min(owed_ms, std::max(since_ms, now.wall.ms() + 1 - 1'000 * site_.plan().keep_s));
    site_.ledger().of(pod).rewind_ended(kReplayed, "prompt", owed_ms * kMillisecond, now);
    site_.count("rewinds");
    if (site_.plan().declared == 2 && !site_.calm && site_.broker(pod) != nullptr && draws_.chance(256)) site_.crash(pod);
  }

  std::string lack_at_rest() {
    if (site_.lost_broker.empty() && !has_condition(*site_.queue(), "TopicsApplied")) return "TopicsApplied is not true";
    for (const Object& pod : site_.pods("broker")) {
      const std::string name(kube::name_of(*pod));
      broker::Broker* broker = site_.broker(name);
      if (name == site_.lost_broker || broker == nullptr) continue;
      if (!broker->engine().has_topic(kReplayed)) return name + " lacks a declared Topic";
      if (!broker->engine().has_topic(kCapped)) continue;
      const std::string address = fmt::format("{}:4151", kube::text_at(*pod, {"status", "podIP"}));
      const std::string stats = site_.get(address, fmt::format("/v1/stats?topic={}", kCapped)).body;
      if (stats.find(fmt::format(R"("max_backlog_bytes":{},)", limit_ / kSmallLimitsDivisor)) == std::string::npos)
        return fmt::format("{} has another limit: {}", name, stats);
    }
    return {};
  }

  Random draws_;
  std::optional<Errands> errands_;
  std::uint64_t limit_ = declared::kBacklogBytesMin;  // of the Topic that refuses; it only grows
  std::int64_t floods_ = 0;
  bool late_have_come_ = false;
};

}  // namespace

std::unique_ptr<Part> spec_topics(Site& site, Traffic& traffic) { return std::make_unique<SpecTopics>(site, traffic); }

}  // namespace rq::sim::ops
