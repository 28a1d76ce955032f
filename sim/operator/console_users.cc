// A person who pauses, resumes and empties a Topic through the Console, while clients fill it through the proxy and consume it
// slowly. The ledger learns of each operation from its Kubernetes object, and holds the Brokers to it (L9, L14).
//
//  JM1 An operation that was accepted ends once the faults have ended.
//  JM2 No operation is refused because several Brokers have the Topic, and an operation reaches every Broker that has had the
//     Topic for a minute.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "core/manage/resource.h"
#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

constexpr const char *kManagedTopic = "managed", *kManagedChannel = "slow";

class ConsoleUsers final : public Part {
 public:
  ConsoleUsers(Site& site, Traffic& traffic)
      : Part(site, traffic),
        draws_(site.world().random("console users")),
        caller_(site.world(), site.world().make_disk("browser"), "browser") {}

  void begin() override {
    if (site_.plan().console != 2) return;
    traffic_.add_producer(
        {.host = "q-proxy", .topics = {kManagedTopic}, .http = true, .pause_ms = site_.plan().walk > 0 ? 4'000 : 700});
    traffic_.add_consumer({.topic = kManagedTopic, .channel = kManagedChannel, .rdy = 1, .hold_ms = 4'000});
    site_.on_change.emplace_back([this](const Change& change) { on_change(change); });
    rest();
  }

  void probe() override {
    if (site_.lost_broker.empty() && !site_.wait([this] { return under_way_.empty(); }, 300 * kSecond))
      site_.fail("JM1: the operation on " + under_way_.begin()->first.text() + " does not end");
    // An empty that waits for a lost Broker may have reached the others.
    for (auto& [target, operation] : under_way_)
      for (const auto& [broker, removal] : std::exchange(operation.removals, {}))
        site_.ledger().of(broker).removal_ended(removal, false, site_.k8s().now());
  }

 private:
  using Removals = std::map<std::string, ledger::RemovalRef>;  // by Broker

  // ---- the person

  void rest() {
    site_.world().at(static_cast<std::int64_t>(draws_.between(1'000, 8'000)) * kMillisecond, [this] { act(); });
  }

  // An operation waits for an owner that is lost, so nobody pauses in such a seed: the Topic could not be resumed.
  void act() {
    for (const auto& [target, operation] : under_way_)
      if (operation.failed && draws_.chance(512)) return change(target.is_channel(), "retry");
    if (site_.calm) return resume_if_paused();
    const std::uint64_t what = site_.plan().lost != 0 ? 0 : draws_.below(4);
    change(what < 2, what < 2 ? "empty" : what == 2 ? "pause" : "unpause");
  }

  void resume_if_paused() {
    const auto pods = site_.pods("broker");
    if (!has_paused_ || pods.empty()) return rest();
    const Object pod = pods[draws_.below(pods.size())];
    const std::string name(kube::name_of(*pod)), address = fmt::format("{}:4151", kube::text_at(*pod, {"status", "podIP"}));
    caller_.ask(address, http_request("GET", fmt::format("/stats?format=json&topic={}", kManagedTopic), "", {}), 5 * kSecond,
                [=, this](const HttpReply& reply) {
                  if (reply.body.find(R"("paused":true)") == reply.body.npos) return rest();
                  holds_up_a_drain(name) ? resume_directly(name, address) : change(false, "unpause");
                });
  }

  bool holds_up_a_drain(const std::string& broker) {
    const std::string message(kube::text_at(*site_.queue(), {"status", "message"}));
    const bool draining = site_.broker(broker) != nullptr && site_.broker(broker)->draining();
    return draining && has_condition(*site_.queue(), "Stalled") && message.find("(paused)") != message.npos;
  }

  // The Console changes nothing while it cannot read some Broker, which may be waiting for this drain. The person then uses the
  // admin token, as rustqueuectl does.
  void resume_directly(const std::string& broker, const std::string& address) {
    site_.count("manual: resume a Topic on a draining Broker");
    resumed_directly_.insert(broker);
    site_.ledger().of(broker).pause_sent(kManagedTopic);
    const std::string token = site_.k8s().process(broker)->process().disk().content("/run/secrets/rustqueue/admin-token");
    const std::string target = fmt::format("/topic/unpause?topic={}", kManagedTopic);
    caller_.ask(address, http_request("POST", target, "", {{"Authorization", "Bearer " + token}}), 5 * kSecond,
                [this](const HttpReply&) { rest(); });
  }

  void post(std::string_view step, const boost::json::object& body,
            std::function<void(const HttpReply&, const kube::Json&)> then) {
    const std::string request = http_request("POST", fmt::format("/api/v1/management/{}", step), boost::json::serialize(body),
                                             {{"Host", "q-console:4180"},
                                              {"Origin", "http://q-console:4180"},
                                              {"Content-Type", "application/json"},
                                              {"Cookie", cookie_},
                                              {"X-RustQueue-CSRF", csrf_}});
    caller_.ask("q-console:4180", request, 30 * kSecond, [this, then = std::move(then)](const HttpReply& reply) {
      if (reply.status == 401 || reply.status == 0) csrf_.clear();
      if (reply.body.find("E_MIGRATION_IN_PROGRESS") != reply.body.npos)
        site_.fail("JM2: the Console refuses a Topic that was filled through the proxy: " + reply.body);
      reply.status == 200 ? then(reply, boost::json::parse(reply.body)) : rest();
    });
  }

  void change(bool of_channel, const char* action) {
    if (csrf_.empty())
      return post("unlock", {{"confirmation", "default/q"}}, [=, this](const HttpReply& reply, const kube::Json& session) {
        cookie_ = reply.header("set-cookie").substr(0, reply.header("set-cookie").find(';'));
        csrf_ = kube::text_at(session, {"csrf_token"});
        change(of_channel, action);
      });
    boost::json::object request{{"kind", of_channel ? "channel" : "topic"}, {"action", action}, {"topic", kManagedTopic}};
    if (of_channel) request["channel"] = kManagedChannel;
    const Now began = site_.k8s().now();
    post("preview", request, [=, this](const HttpReply&, const kube::Json& preview) mutable {
      request["action_token"] = std::string(kube::text_at(preview, {"action_token"}));
      if (const std::string_view typed = kube::text_at(preview, {"confirmation_required"}); !typed.empty())
        request["confirmation"] = std::string(typed);
      previews_.push_back(began);
      post("apply", request, [this](const HttpReply&, const kube::Json&) { rest(); });
    });
  }

  // ---- the ledger

  struct Operation {
    manage::Act act;
    Removals removals{};
    std::set<std::string> old_owners{};
    bool failed = false;
  };

  void on_change(const Change& change) {
    const std::string_view kind = change.place.kind->name;
    if ((kind != "RustQueueTopic" && kind != "RustQueueChannel") || change.after == nullptr) return;
    const auto object = manage::read_resource(*change.after, kQueueName);
    if (!object || object->target.topic != kManagedTopic) return;
    if (object->operation) {
      if (!under_way_.contains(object->target)) under_way_.emplace(object->target, begun(object->operation->act));
      under_way_.at(object->target).failed = object->phase == manage::Phase::failed;
    } else if (const auto done = under_way_.extract(object->target)) {
      ended(done.mapped(), object->owners);
    }
  }

  // A hand-over deletes the Channel on a leaving Broker, before or during an operation. The Broker may then return to service.
  bool has_nothing_to_empty(const std::string& broker, manage::Act act) {
    broker::Broker* process = site_.broker(broker);
    return act == manage::Act::empty && process != nullptr && process->serving() &&
           !process->engine().has_channel(kManagedTopic, kManagedChannel);
  }

  // An empty must remove what was acknowledged before its preview. The person may have given up on it and begun the next one.
  Operation begun(manage::Act act) {
    Operation operation{act};
    const Now asked = previews_[previews_.size() - std::min<std::size_t>(previews_.size(), 2)];
    // A surge upgrade can leave fewer Nodes than Brokers.
    const std::size_t brokers =
        std::max({site_.nodes().size(), site_.pods("broker").size(), static_cast<std::size_t>(site_.replicas())});
    for (std::size_t i = 0; i < brokers; ++i) {
      const std::string broker = fmt::format("q-{}", i);
      ledger::Ledger& ledger = site_.ledger().of(broker);
      if (act == manage::Act::empty) {
        operation.removals[broker] = ledger.removal_sent(ledger::Removal::empty_channel, kManagedTopic, kManagedChannel, asked);
      } else {
        ledger.pause_sent(kManagedTopic);
      }
      const bool exists = site_.k8s().find("Pod", broker) != nullptr && static_cast<std::int64_t>(i) < site_.replicas();
      if (exists && !has_nothing_to_empty(broker, act) &&
          site_.ledger().has_had(broker, kManagedTopic, asked.mono + -60 * kSecond))
        operation.old_owners.insert(broker);
    }
    if (act == manage::Act::empty) site_.ledger().exempt(kManagedTopic, Instant::never());
    has_paused_ |= act == manage::Act::pause;
    return operation;
  }

  void ended(const Operation& operation, const std::vector<std::string>& owners) {
    const Now now = site_.k8s().now();
    const auto is_owner = [&](const std::string& broker) { return std::ranges::find(owners, broker) != owners.end(); };
    site_.count("Console operations");
    for (const auto& [broker, removal] : operation.removals)
      site_.ledger().of(broker).removal_ended(removal, is_owner(broker), now);
    if (operation.act == manage::Act::empty) site_.ledger().exempt(kManagedTopic, now.mono);
    if (operation.act == manage::Act::pause)
      for (const std::string& broker : owners)
        if (!resumed_directly_.contains(broker)) site_.ledger().of(broker).pause_ended(kManagedTopic, true, true, now);
    for (const std::string& broker : operation.old_owners)
      if (!is_owner(broker) && broker.back() - '0' < site_.replicas() && !has_nothing_to_empty(broker, operation.act))
        site_.fail(fmt::format("JM2: the Console has skipped {} in its {}", broker, manage::small_act_name(operation.act)));
  }

  Random draws_;
  Caller caller_;
  std::string cookie_, csrf_;
  std::vector<Now> previews_;  // when each change that was applied had begun
  std::map<manage::Target, Operation> under_way_;
  std::set<std::string> resumed_directly_;  // Brokers on which a pause of the Console may have been undone
  bool has_paused_ = false;
};

}  // namespace

std::unique_ptr<Part> console_users(Site& site, Traffic& traffic) { return std::make_unique<ConsoleUsers>(site, traffic); }

}  // namespace rq::sim::ops
