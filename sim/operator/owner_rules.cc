// An administrator works on Topics of their own while Brokers join, leave and crash, and checks what one Topic on many Brokers
// promises. JW0 is checked with the regular traffic.
//
//  JW0 A Channel that existed on any Broker before a publish gets that message, however long its consumers are away.
//  JW1 A Channel that was deleted on every Broker returns to no registry, also not with a retained volume.
//  JW2 Removing a provisional Channel leaves the unrouted backlog whole.
//  JW3 A repeated empty removes nothing that is newer than its tail.
//  JW4 A redrive loses no letter across crashes, and moves none that arrived after it began.
//  JW5 A Channel and a TTL that only one Broker has outlive that Broker's removal.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "core/base/base64.h"
#include "core/http/query.h"
#include "sim/operator/errands.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class OwnerRules final : public Part {
 public:
  OwnerRules(Site& site, Traffic& traffic) : Part(site, traffic), draws_(site.world().random("owner rules")), errands_(site) {}

  // With management, the Console is one more client that creates Topics and Channels.
  void begin() override {
    if (site_.plan().follow == 0) return;
    watch_set();
    site_.on_change.emplace_back([this](const Change& change) { note_removal(change); });
    if (site_.plan().console != 2) errands_.run([this] { choose(); });
  }

  // Consumers get as much time as they need while they make progress.
  void probe() override {
    if (site_.plan().follow == 0) return;
    ClusterLedger& ledger = site_.ledger();
    // A Broker that is short of space gives up what it has kept for Channels that it does not know.
    const auto excused = [this](const std::string& pod, Instant sent) {
      return site_.excuses.troubled(troubled::space(pod), sent + -10 * kSecond, site_.world().now());
    };
    for (std::uint64_t before = ~std::uint64_t{0}; std::exchange(before, ledger.deliveries()) != ledger.deliveries();)
      if (site_.wait([&] { return traffic_.idle() && ledger.missed(excused).empty(); }, 180 * kSecond)) break;
    site_.count("JW0 checks");
    if (const std::string missed = ledger.missed(excused); !missed.empty()) site_.fail("JW0: " + missed);
  }

  void audit() override {
    if (site_.plan().follow == 0 || site_.plan().console == 2) return;
    auditing_ = true;
    site_.wait([this] { return audited_ && errands_.idle(); }, 300 * kSecond);
    errands_.stop();
  }

  std::string defect_of_call(const Tap::Request& call, const SeenPass&, const kube::Json&) override {
    if (!call.target.starts_with("/channel/create")) return {};
    ++hand_overs_;
    // The Channel that is handed over may be the heir's first, and only that one is owed the whole backlog.
    const http::Query query = http::Query::parse(http::parse_target(call.target).value().query).value();
    if (const std::string heir = site_.broker_at(call.host); !heir.empty())
      site_.ledger().of(heir).creation_sent(*query.find("topic"), *query.find("channel"));
    return {};
  }

 private:
  using Bodies = std::set<std::string>;
  using Then = std::function<void(const HttpReply&)>;

  void watch_set() {
    if (std::string uid = set_uid(); uid != set_uid_) {
      // Whoever deletes the StatefulSet by hand may remove Brokers.
      if (!std::exchange(set_uid_, std::move(uid)).empty()) start_over();
    }
    if (!auditing_) site_.world().at(kSecond, [this] { watch_set(); });
  }

  // With allowLoneBrokerRestart, a Broker leaves the only Node to one that waits for it, and cannot hand anything over.
  void note_removal(const Change& change) {
    if (change.place.kind->name != "StatefulSet" || change.place.name != kQueueName || !change.before || !change.after) return;
    const auto left = kube::number_at(*change.after, {"spec", "replicas"}).value();
    if (left >= kube::number_at(*change.before, {"spec", "replicas"})) return;
    for (std::int64_t i = 0; i < left; ++i)
      if (const Object pod = site_.k8s().find("Pod", fmt::format("q-{}", i)); pod != nullptr && !node_of(*pod).empty()) return;
    site_.count("scale-downs without a hand-over");
    start_over();
  }

  void start_over() {
    site_.ledger().keep_channels_of(all_pods());
    errands_.abandon();
    deleted_.clear();
    kept_ = false;
  }

  void choose() {
    const std::vector<std::string> pods = all_pods();
    if (pods.empty() || remove_leftovers(pods)) return;
    if (auditing_ && !std::exchange(audited_, true)) return read_registries(pods, true);
    if (site_.calm || kube::text_at(*site_.queue(), {"status", "phase"}).empty()) return;
    std::vector<std::string> serving = pods;
    std::erase_if(serving, [this](const std::string& pod) { return !site_.k8s().ready(pod) || !errands_.exists(pod); });
    if (serving.empty()) return;
    if (!kept_ && serving.back() == pods.back()) return keep_on(pods.back());
    if (!deleted_.empty()) read_registries(serving, false);
    const std::string pod = serving[draws_.below(serving.size())];
    topic_ = fmt::format("errand{}", ++stories_);
    switch (draws_.below(4)) {
      case 0:
        return delete_everywhere(pod, serving);
      case 1:
        return pod == serving.front() ? void() : remove_provisional(serving.front(), pod);
      case 2:
        return repeat_empty(pod);
      default:
        return redrive(pod);
    }
  }

  std::string set_uid() {
    const Object set = site_.k8s().find("StatefulSet", kQueueName);
    return set == nullptr ? std::string() : std::string(kube::uid_of(*set));
  }

  std::vector<std::string> all_pods() const {
    std::vector<std::string> pods;
    for (std::int64_t i = 0; i < site_.replicas(); ++i) pods.push_back(fmt::format("{}-{}", kQueueName, i));
    return pods;
  }

  // Their messages would keep a Broker from being removed.
  bool remove_leftovers(const std::vector<std::string>& pods) {
    for (const std::string& pod : pods) {
      broker::Broker* broker = errands_.exists(pod) ? site_.broker(pod) : nullptr;
      for (std::uint64_t story = 1; broker != nullptr && story <= stories_; ++story)
        for (const std::string& topic : {fmt::format("errand{}", story), fmt::format("errand{}.c.DLQ", story)})
          if (broker->engine().has_topic(topic)) post(pod, "/topic/delete?topic=" + topic, [](const HttpReply&) {});
      if (!errands_.idle()) return true;
    }
    return false;
  }

  // --- errands

  void post(const std::string& pod, std::string target, Then then = {}, std::int64_t delay_ns = 0) {
    errands_.add({pod, "POST", std::move(target), std::move(then), {}, delay_ns});
  }
  void create(const std::string& pod, const std::string& topic, const std::string& channel, Then then = {}) {
    post(pod, "/topic/create?topic=" + topic);
    post(pod, fmt::format("/channel/create?topic={}&channel={}", topic, channel), std::move(then));
  }
  void publish(const std::string& pod, const std::string& topic, std::string body) {
    errands_.add({pod, "POST", "/pub?topic=" + topic, {}, std::move(body)});
  }
  // Sets are compared, since a repeated request may store a message twice. `excused` is asked when the answer is there.
  void expect(const std::string& pod, const std::string& target, Bodies wanted, std::string rule, std::int64_t delay_ns = 0,
              std::function<bool()> excused = {}) {
    const auto check = [=, this](const HttpReply& reply) {
      if (excused && excused()) return;
      Bodies found;
      const kube::Json page = boost::json::parse(reply.body);
      for (const kube::Json& message : kube::list_at(page, {"messages"}))
        found.insert(from_base64(kube::text_at(message, {"body_base64"})).value());
      site_.count(rule + " checks");
      if (found != wanted)
        site_.fail(fmt::format("{}: {} of {} has [{}] instead of [{}]", rule, target, pod, fmt::join(found, " "),
                               fmt::join(wanted, " ")));
    };
    errands_.add({pod, "GET", target + "&limit=1000", check, {}, delay_ns});
  }
  void with_tail(const std::string& pod, std::function<void(const std::string& tail)> then) {
    errands_.add({pod, "GET", "/v1/stats?topic=" + topic_, [then = std::move(then)](const HttpReply& reply) {
                    then("&tail=" + std::string(kube::text_at(boost::json::parse(reply.body), {"tail"})));
                  }});
  }

  // --- JW1 and JW5

  void delete_everywhere(const std::string& home, const std::vector<std::string>& owners) {
    const std::string channel = fmt::format("gone{}", stories_);
    for (const std::string& pod : owners) post(pod, "/topic/create?topic=ghosts");
    create(home, "ghosts", channel, [=, this](const HttpReply&) { sweep(channel, 8 * kSecond); });
  }

  // Repeated until no Broker had the Channel and nothing has changed meanwhile.
  void sweep(const std::string& channel, std::int64_t delay_ns) {
    const std::vector<std::string> pods = all_pods();
    sweep_found_ = false;
    for (const std::string& pod : pods) {
      const auto then = [=, this, hand_overs = hand_overs_](const HttpReply& reply) {
        sweep_found_ = sweep_found_ || reply.status != 404;
        if (pod != pods.back()) return;
        if (sweep_found_ || hand_overs != hand_overs_ || pods != all_pods()) return sweep(channel, kSecond);
        deleted_.insert(channel);
      };
      post(pod, "/channel/delete?topic=ghosts&channel=" + channel, then, std::exchange(delay_ns, 0));
    }
  }

  void keep_on(const std::string& pod) {
    post(pod, "/v1/topics/policy?topic=kept&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=7");
    post(pod, "/channel/create?topic=kept&channel=c", [this, pod](const HttpReply& reply) {
      // A Broker that drains may have been handed over already.
      kept_ = reply.status == 200 && site_.broker(pod) != nullptr && !site_.broker(pod)->draining() && errands_.exists(pod);
    });
  }

  void read_registries(std::vector<std::string> pods, bool at_the_end) {
    std::erase(pods, site_.lost_broker);
    kept_seen_ = false;
    for (const std::string& pod : pods)
      errands_.add({pod, "GET", "/v1/registry", [=, this](const HttpReply& reply) {
                      judge_registry(pod, boost::json::parse(reply.body));
                      if (!at_the_end || pod != pods.back() || !kept_ || !site_.lost_broker.empty()) return;
                      site_.count("JW5 checks");
                      if (!kept_seen_) site_.fail("JW5: no Broker has the Topic kept with its TTL and its Channel");
                    }});
  }

  void judge_registry(const std::string& pod, const kube::Json& registry) {
    if (!deleted_.empty()) site_.count("JW1 checks");
    for (const kube::Json& topic : kube::list_at(registry, {"topics"}))
      for (const kube::Json& channel : kube::list_at(topic, {"channels"})) {
        const std::string name(channel.as_string());
        if (deleted_.contains(name)) site_.fail(fmt::format("JW1: {} lists {}, which was deleted on every Broker", pod, name));
        if (kube::text_at(topic, {"name"}) == "kept" && kube::number_at(topic, {"message_ttl_seconds"}) == 7) kept_seen_ = true;
      }
  }

  // --- JW2, JW3 and JW4

  void remove_provisional(const std::string& home, const std::string& pod) {
    publish(pod, topic_, "unrouted");
    create(home, topic_, "c");
    post(
        home, "/channel/delete?channel=c&topic=" + topic_, [](const HttpReply&) {}, 6 * kSecond);
    // A hand-over, or five minutes, make the Channel an ordinary one, which takes the backlog.
    expect(pod, "/v1/peek?topic=" + topic_, {"unrouted"}, "JW2", 12 * kSecond,
           [this, hand_overs = hand_overs_, limit = site_.world().now() + 300 * kSecond] {
             return hand_overs != hand_overs_ || site_.world().now() >= limit;
           });
  }

  void repeat_empty(const std::string& pod) {
    create(pod, topic_, "c");
    publish(pod, topic_, "old");
    with_tail(pod, [=, this](const std::string& tail) {
      const std::string channel = "?channel=c&topic=" + topic_;
      post(pod, "/channel/empty" + channel + tail);
      publish(pod, topic_, "new");
      post(pod, "/channel/empty" + channel + tail, {}, 2 * kSecond);
      expect(pod, "/v1/peek" + channel, {"new"}, "JW3");
    });
  }

  void redrive(const std::string& pod) {
    const std::string channel = "?channel=c&topic=" + topic_, letters = topic_ + ".c.DLQ";
    create(pod, topic_, "c");
    for (const char* body : {"a", "b", "c"}) publish(pod, letters, body);
    with_tail(pod, [=, this](const std::string& tail) {
      errands_.add({pod, "POST", "/pub?topic=" + letters, [=, this](const HttpReply&) { crash_soon(pod); }, "newer"});
      post(pod, "/v1/dead-letters/redrive" + channel + tail);
      expect(pod, "/v1/peek" + channel, {"a", "b", "c"}, "JW4");
      expect(pod, "/v1/dead-letters" + channel, {"newer"}, "JW4");
    });
  }

  // Within the few disk calls that a redrive takes.
  void crash_soon(const std::string& pod) {
    if (site_.plan().crash_ms == 0 || !draws_.chance(512)) return;
    const auto delay_us = static_cast<std::int64_t>(draws_.below(static_cast<std::uint64_t>(4 * site_.plan().disk_us + 500)));
    site_.world().at(delay_us * kMicrosecond, [this, pod] {
      const Object object = site_.k8s().find("Pod", pod);
      if (!site_.calm && object != nullptr && !site_.k8s().lost(kube::text_at(*object, {"spec", "nodeName"}))) site_.crash(pod);
    });
  }

  Random draws_;
  Errands errands_;
  std::uint64_t stories_ = 0, hand_overs_ = 0;
  std::string topic_, set_uid_;
  std::set<std::string> deleted_;  // Channels of the Topic "ghosts"
  bool sweep_found_ = false;
  bool kept_ = false, kept_seen_ = false;
  bool auditing_ = false, audited_ = false;
};

}  // namespace

std::unique_ptr<Part> owner_rules(Site& site, Traffic& traffic) { return std::make_unique<OwnerRules>(site, traffic); }

}  // namespace rq::sim::ops
