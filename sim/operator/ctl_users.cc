// An administrator gives random commands to rustqueuectl. Each story has a new Topic, whose Channels are created on single
// Brokers as consumers would create them, so that they are provisional on the others. The administrator publishes, deletes,
// empties, pauses, moves and redrives, and holds every peek against the book (channel_book.h).
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <iterator>
#include <utility>

#include "sim/operator/channel_book.h"
#include "sim/operator/ctl_shell.h"
#include "sim/operator/errands.h"
#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

std::vector<std::string> done_on(const CtlShell::Result& result) {
  std::vector<std::string> brokers;
  for (const kube::Json& row : kube::list_at(result.output, {"brokers"}))
    if (kube::text_at(row, {"result"}) == "done") brokers.emplace_back(kube::text_at(row, {"broker"}));
  return brokers;
}

class CtlUsers final : public Part {
 public:
  CtlUsers(Site& site, Traffic& traffic)
      : Part(site, traffic),
        draws_(site.world().random("ctl users")),
        shell_(site),
        errands_(site),
        caller_(site.world(), site.world().make_disk("nsqadmin"), "nsqadmin") {}

  // With management, the Console is one more client that creates Topics and Channels.
  void begin() override {
    const Plan& plan = site_.plan();
    if (plan.ctl == 0 || plan.follow == 0 || plan.console == 2 || plan.planned != 0) return;
    site_.on_start.emplace_back([this](const std::string& pod, ProgramProcess&) {
      ++starts_[pod];
      story_.book.restarted(pod);
    });
    site_.on_change.emplace_back([this](const Change& change) { note_removal(change); });
    errands_.run([this] { remove_leftovers(); });
    watch();
    rest();
  }

  void probe() override {
    site_.wait([this] { return story_.topic.empty(); }, 600 * kSecond);
  }
  void audit() override {
    stopped_ = true;
    errands_.stop();
  }

  // A hand-over deletes the Channels of the leaving Broker.
  std::string defect_of_call(const Tap::Request& call, const SeenPass&, const kube::Json&) override {
    if (call.target.starts_with("/channel/")) story_.excused = true;
    return {};
  }

 private:
  using Action = ctl::Action;
  using Result = CtlShell::Result;
  using Known = std::map<std::pair<std::string, std::string>, std::uint64_t>;  // Broker and Channel: the Broker's start
  static constexpr std::int64_t kLearnNs = 15 * kSecond;  // A Broker trusts an answer of discovery for so long.
  static constexpr std::uint64_t kPatienceSteps = 40;

  struct Story {
    std::string topic{};  // empty between two stories
    ChannelBook book{};
    std::uint64_t steps = 0, names = 0, patience = kPatienceSteps;
    std::map<std::string, Instant> since{};  // when a Channel was created, and when a Broker first had the Topic
    std::vector<std::pair<std::string, std::string>> unchecked{};  // Brokers and Channels, for the end of the story
    bool may_create = true, excused = false;
  };

  // ---- the stories

  void rest() {
    const std::uint64_t ms = draws_.chance(256) ? draws_.below(6'000) : draws_.below(100);
    site_.world().at(static_cast<std::int64_t>(ms) * kMillisecond, [this] { act(); });
  }

  void act() {
    if (stopped_) return;
    if (story_.excused) story_ = {};
    if (story_.topic.empty()) return begin_story();
    if (story_.steps == 0) return check_the_rest();
    if (site_.calm || --story_.steps == 0) return end_story();
    const std::string pod = any_broker();
    const std::set<std::string>& channels = story_.book.channels();
    if (channels.empty()) return create(pod);
    const std::string channel = *std::next(channels.begin(), static_cast<std::ptrdiff_t>(draws_.below(channels.size())));
    const std::uint64_t draw = draws_.below(25);
    if (draw < 7) return publish(pod);
    if (draw < 10) return create(pod);
    if (draw < 11) return on_broker(Action::create, pod, channel, [this](const Result&) { rest(); });
    if (draw < 14) return remove(channel);
    if (draw < 15) return empty(draws_.chance(256) ? "" : channel);
    if (draw < 16) return empty_unrouted(pod);
    if (draw < 17) return pause(draws_.chance(512) ? "" : channel);
    if (draw < 20) return peek(pod, channel, true);
    if (draw < 22) return redrive(channel);
    if (draw < 23) return purge_watched_letter(any_broker(), pod);
    crash(pod);
  }

  void begin_story() {
    if (site_.calm) return;
    if (site_.k8s().ready(any_broker())) {
      story_ = {.topic = fmt::format("story{}", ++stories_), .steps = draws_.between(15, 40)};
      topics_.insert(story_.topic);
    }
    site_.world().at(kSecond, [this] { act(); });
  }

  void end_story() {
    story_.steps = 0;
    for (const std::string& pod : story_.book.brokers())
      for (const std::string& channel : story_.book.channels()) story_.unchecked.emplace_back(pod, channel);
    rest();
  }

  // A Broker that has restarted needs an answer of discovery before it knows a Channel again.
  void check_the_rest() {
    if (story_.unchecked.empty() || story_.patience == 0) {
      story_ = {};
      return rest();
    }
    const auto [pod, channel] = story_.unchecked.back();
    if (!known().contains({pod, channel})) {
      --story_.patience;
      return site_.world().at(kSecond, [this] { act(); });
    }
    story_.unchecked.pop_back();
    peek(pod, channel, false);
  }

  // ---- the commands

  ctl::Command command(Action action, const std::string& channel) {
    return {.action = action, .argument = story_.topic, .in_pod = draws_.chance(512), .channel = channel};
  }

  void on_broker(Action action, const std::string& pod, const std::string& channel, CtlShell::Then then) {
    ctl::Command line = command(action, channel);
    line.broker = pod;
    shell_.run(std::move(line), std::move(then));
  }

  void create(const std::string& pod) {
    if (!story_.may_create) return rest();
    on_broker(Action::create, pod, "", [=, this](const Result&) {
      const std::string channel = fmt::format("c{}", ++story_.names);
      on_broker(Action::create, pod, channel, [=, this](const Result& result) {
        if (result.ok) story_.book.created(channel);
        story_.since[channel] = site_.world().now();
        rest();
      });
    });
  }

  void publish(const std::string& pod) {
    ctl::Command line = command(Action::publish, "");
    line.broker = pod;
    line.message = fmt::format("m{}", ++story_.names);
    shell_.run(line, [this, pod, body = *line.message](const Result& result) {
      if (result.ok) story_.book.published(pod, body);
      story_.since.try_emplace(pod, site_.world().now());
      rest();
    });
  }

  // A Broker that has a current answer of discovery keeps nothing for a Channel that is too new to be in it.
  void remove(const std::string& channel) {
    story_.book.deleting(channel);
    const Known before = known();
    const auto is_new = [this](const std::string& name) { return site_.world().now() - story_.since.at(name) <= kLearnNs; };
    for (const std::string& pod : story_.book.brokers())
      for (const std::string& other : story_.book.channels())
        if (!before.contains({pod, other}) && (is_new(other) || is_new(pod))) story_.book.release(pod, other);
    shell_.run(command(Action::remove, channel), [this](const Result& result) {
      story_.may_create = story_.may_create && result.ok;  // The request may still arrive.
      site_.count("rustqueuectl deletes");
      rest();
    });
  }

  void empty(const std::string& channel) {
    const std::set<std::string> channels = channel.empty() ? story_.book.channels() : std::set{channel};
    for (const std::string& pod : story_.book.brokers())
      for (const std::string& each : channels) story_.book.release(pod, each);
    shell_.run(command(Action::empty, channel), [=, this, before = known()](const Result& result) {
      for (const std::string& pod : done_on(result))
        for (const std::string& each : channels)
          if (has_known(before, pod, each)) story_.book.emptied(pod, each);
      rest();
    });
  }

  // NSQ's /topic/empty, as nsqadmin sends it, spares the Channels that the Broker knows.
  void empty_unrouted(const std::string& pod) {
    ask(pod, "POST", "/topic/empty?topic=" + story_.topic, [=, this, before = known()](const HttpReply& reply) {
      story_.excused = story_.excused || reply.status == 0;
      for (const std::string& channel : story_.book.channels())
        if (!has_known(before, pod, channel)) story_.book.release(pod, channel);
      rest();
    });
  }

  void pause(const std::string& channel) {
    const bool on = draws_.chance(640);
    if (!on) story_.book.unpausing(channel);
    shell_.run(command(on ? Action::pause : Action::unpause, channel), [=, this](const Result& result) {
      if (!on && !result.ok) story_.book.unpause_failed(channel);
      if (on)
        for (const std::string& pod : done_on(result)) story_.book.paused(pod, channel);
      rest();
    });
  }

  void check_pauses(const std::string& pod, const std::string& channel) {
    if (!story_.book.must_be_paused(pod, channel) && !story_.book.must_be_paused(pod, "")) return rest();
    ask(pod, "GET", fmt::format("/v1/stats?topic={}&channel={}", story_.topic, channel), [=, this](const HttpReply& reply) {
      const auto judge = [&](const kube::Json& row, const std::string& name) {
        if (!story_.book.must_be_paused(pod, name) || excused()) return;
        site_.count("JB4 checks");
        if (!kube::flag_at(row, {"paused"})) site_.fail(fmt::format("JB4: {}/{} is not paused on {}", story_.topic, name, pod));
      };
      const kube::Json stats = reply.status == 200 ? boost::json::parse(reply.body) : kube::Json();
      for (const kube::Json& topic : kube::list_at(stats, {"topics"})) {
        judge(topic, "");
        for (const kube::Json& row : kube::list_at(topic, {"channels"})) judge(row, channel);
      }
      rest();
    });
  }

  void peek(const std::string& pod, const std::string& channel, bool then_move) {
    on_broker(Action::peek, pod, channel, [=, this](const Result& result) {
      if (!result.ok || excused()) return rest();
      const auto& messages = kube::list_at(result.output, {"messages"});
      std::vector<std::string> bodies;
      for (const kube::Json& message : messages) bodies.emplace_back(kube::text_at(message, {"body"}));
      site_.count("rustqueuectl peeks");
      if (const std::string defect = story_.book.defect_of(pod, channel, bodies); !defect.empty())
        site_.fail(fmt::format("{} of {} on {}, where it holds [{}]", defect, story_.topic, pod, fmt::join(bodies, " ")));
      if (!then_move || bodies.empty()) return check_pauses(pod, channel);
      move(pod, channel, messages[draws_.below(messages.size())]);
    });
  }

  void move(const std::string& pod, const std::string& channel, const kube::Json& message) {
    ctl::Command line = command(Action::letters_move, channel);
    line.broker = pod;
    line.id = kube::text_at(message, {"id"});
    topics_.insert(fmt::format("{}.{}.DLQ", story_.topic, channel));
    shell_.run(line, [=, this, body = std::string(kube::text_at(message, {"body"}))](const Result& result) {
      story_.book.moved(channel, body, result.ok);
      if (result.ok && site_.plan().ctl == 2) return find_letter(pod, channel, line.id);
      result.ok&& draws_.chance(512) ? redrive(channel) : rest();
    });
  }

  // A redrive that has failed earlier may still take the letter, so only its cause is certain.
  void find_letter(const std::string& pod, const std::string& channel, const std::string& id) {
    const ctl::Command line{.action = Action::find, .argument = story_.topic, .broker = pod, .id = id};
    shell_.run(line, [=, this](const Result& result) {
      for (const kube::Json& message : kube::list_at(result.output, {"messages"}))
        for (const kube::Json& fate : kube::list_at(message, {"channels"})) {
          if (kube::text_at(fate, {"channel"}) != channel || excused()) continue;
          site_.count(fmt::format("find: {}", kube::text_at(fate, {"state"})));
          if (kube::text_at(fate, {"cause"}) != "moved" && kube::text_at(fate, {"state"}) != "finished_or_letter")
            site_.fail(fmt::format("L17: the dead letter {} of {} is found as {}", id, channel, kube::text_at(fate, {"state"})));
        }
      draws_.chance(512) ? redrive(channel) : rest();
    });
  }

  void redrive(const std::string& channel) {
    story_.book.redriving(channel);
    shell_.run(command(Action::letters_redrive, channel), [=, this](const Result& result) {
      story_.book.redriven(channel, result.ok);
      site_.count("rustqueuectl redrives", kube::number_at(result.output, {"messages"}).value_or(0));
      rest();
    });
  }

  // A Channel of the dead-letter Topic exists on `home`, so it is provisional on `pod`. A purge there takes its letters too.
  void purge_watched_letter(const std::string& home, const std::string& pod) {
    if (home == pod) return rest();
    const std::string source = fmt::format("x{}", ++story_.names), letters = fmt::format("{}.{}.DLQ", story_.topic, source);
    topics_.insert(letters);
    const ctl::Command purge{.action = Action::letters_purge, .argument = story_.topic, .broker = pod, .channel = source};
    const ctl::Command look{.action = Action::peek, .argument = letters, .broker = pod, .channel = "watch"};
    const auto judge = [=, this](const Result& result) {
      if (result.ok && !excused() && !kube::list_at(result.output, {"messages"}).empty())
        site_.fail(fmt::format("JB2: a purged letter is still in {} on {}", letters, pod));
      rest();
    };
    shell_.run_all({{.action = Action::create, .argument = letters, .broker = home},
                    {.action = Action::create, .argument = letters, .broker = home, .channel = "watch"},
                    {.action = Action::publish, .argument = letters, .broker = pod, .message = "letter"}},
                   [=, this](const Result& result) {
                     if (!result.ok) return rest();
                     site_.world().at(5 * kSecond, [=, this] { shell_.run_all({purge, look}, judge); });
                   });
  }

  void crash(const std::string& pod) {
    const Object object = site_.k8s().find("Pod", pod);
    const bool allowed = site_.plan().crash_ms != 0 && object != nullptr && site_.k8s().ready(pod);
    if (allowed && !site_.k8s().lost(kube::text_at(*object, {"spec", "nodeName"}))) site_.crash(pod);
    rest();
  }

  void ask(const std::string& pod, std::string_view method, const std::string& target, const Caller::Then& then) {
    if (serving(pod) == nullptr) return then({});
    const std::string token = site_.k8s().process(pod)->process().disk().content("/run/secrets/rustqueue/admin-token");
    caller_.ask(fmt::format("{}:4151", kube::text_at(*site_.k8s().find("Pod", pod), {"status", "podIP"})),
                http_request(method, target, "", {{"Authorization", "Bearer " + token}}), 5 * kSecond, then);
  }

  // ---- what is true of the Brokers

  std::string any_broker() {
    return fmt::format("{}-{}", kQueueName,
                       draws_.below(static_cast<std::uint64_t>(std::max<std::int64_t>(site_.replicas(), 1))));
  }

  broker::Broker* serving(const std::string& pod) {
    broker::Broker* broker = site_.broker(pod);
    return broker != nullptr && broker->serving() ? broker : nullptr;
  }

  Known known() {
    Known pairs;
    for (const std::string& pod : story_.book.brokers())
      for (const std::string& channel : story_.book.channels())
        if (broker::Broker* broker = serving(pod); broker != nullptr && broker->engine().has_channel(story_.topic, channel))
          pairs[{pod, channel}] = starts_[pod];
    return pairs;
  }

  // The Broker knew the Channel then, and has not restarted since.
  bool has_known(const Known& then, const std::string& pod, const std::string& channel) {
    const auto found = then.find({pod, channel});
    return found != then.end() && found->second == starts_[pod];
  }

  // A Broker that goes may be the only one with a Channel.
  void note_removal(const Change& change) {
    if (change.place.kind->name != "StatefulSet" || change.place.name != kQueueName || !change.before) return;
    const auto replicas = [](const Object& set) { return kube::number_at(*set, {"spec", "replicas"}); };
    if (!change.after || replicas(change.after) < replicas(change.before)) story_.excused = true;
  }

  bool excused() {
    for (const std::string& pod : story_.book.brokers())
      if (broker::Broker* broker = serving(pod))
        story_.excused = story_.excused || broker->engine().extension_ended() || broker->disk_pressure();
    return story_.excused = story_.excused || !site_.lost_broker.empty();
  }

  void watch() {
    excused();
    if (!stopped_) site_.world().at(kSecond, [this] { watch(); });
  }

  // The messages of earlier stories would keep a Broker from being removed.
  void remove_leftovers() {
    for (const std::string& pod : site_.broker_pods())
      if (broker::Broker* broker = errands_.exists(pod) ? serving(pod) : nullptr)
        for (const std::string& topic : topics_)
          if (topic.substr(0, topic.find('.')) != story_.topic && broker->engine().has_topic(topic))
            errands_.add({pod, "POST", "/topic/delete?topic=" + topic, [](const HttpReply&) {}});
  }

  Random draws_;
  CtlShell shell_;
  Errands errands_;
  Caller caller_;
  Story story_;
  std::uint64_t stories_ = 0;
  std::set<std::string> topics_;                 // of all stories, with their dead-letter Topics
  std::map<std::string, std::uint64_t> starts_;  // by Pod
  bool stopped_ = false;
};

}  // namespace

std::unique_ptr<Part> ctl_users(Site& site, Traffic& traffic) { return std::make_unique<CtlUsers>(site, traffic); }

}  // namespace rq::sim::ops
