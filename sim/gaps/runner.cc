#include "sim/gaps/runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "core/diagnosis/examination.h"
#include "sim/drills/broker_scene.h"
#include "sim/gaps/plan.h"
#include "sim/kit/conclusion.h"
#include "sim/kit/rules.h"
#include "sim/plants/planted.h"

namespace rq::sim::gaps {
namespace {

using drills::BrokenPromise;
using drills::Number;

constexpr Number kDayMs = 86'400'000, kLoadingRounds = 4, kBatch = 64;
constexpr Number kGapBytes = 96;  // No release takes more for the gap of a delayed message.
constexpr Number kSmallTopicsParts = 32, kForecastAgeMs = 1'000;

class Week {
 public:
  Week(World& world, const Plan& plan, RunResult& result) : plan_(plan), result_(result), scene_(world) {
    scene_.config.storage.feature_level = plan.level;
    scene_.config.limits.node_gap_bytes = plan.budget;
    scene_.config.queue.max_defer_ms = 30 * kDayMs;
    scene_.config.queue.topics_file = "topics.toml";
    scene_.disk.put("topics.toml", "[[topics]]\nname = 'reminders*'\nmax_defer_seconds = '30d'\n");
    world.net().fragment = false;
    readers_ = {{"hog", "c"}, {"small", "c"}};
    for (Number topic = 0; topic < plan.topics; ++topic)
      for (Number channel = 0; channel < plan.channels; ++channel)
        readers_.push_back({fmt::format("reminders{}", topic), fmt::format("c{}", channel)});
  }
  ~Week() { scene_.world.set_log({}); }

  void run() {
    scene_.start();
    connect();
    began_ = wall();
    for (Number gap = 0; gap < plan_.budget / 100 / kGapBytes; ++gap) publish("small", {began_ + 8 * kDayMs, 0});
    use_up_the_budget();
    for (Number round = 0; round < Plan::kRounds; ++round) {
      if (round + 1 == plan_.restart_round) restart();
      offer_reminders(round);
      publish("small", {0});
      skip(Plan::kRoundMs);
    }
    hog_is_cured_ = true;
    const Number end = wall() + 3 * kDayMs;
    skip(3 * kDayMs);
    judge_arrivals(end);
    scene_.audit();
  }

 private:
  struct Stored {
    Number due = 0, due_by = 0;  // The Broker counts a delay from a moment between the publish and its answer.
  };
  struct Reader {
    std::string topic, channel;
    Client* client = nullptr;
    std::set<Number> owed{};  // indexes of `messages_`
  };

  Number wall() { return scene_.process.process().host()->clock.wall().ms(); }
  bool fails(const Reader& reader) const { return reader.topic == "hog" && !hog_is_cured_; }

  void connect() {
    producer_ = &scene_.connect("broker");
    for (Reader& reader : readers_)
      reader.client = &scene_.consumer(plan_.rdy, R"({"user_agent":"worker"})", reader.channel, reader.topic);
  }

  void restart() {
    const drills::Ending how = scene_.restart();
    result_.kills += how == drills::Ending::kill;
    result_.power_losses += how == drills::Ending::power_loss;
    connect();
    scene_.must("broker", "GET", "/metrics");
  }

  // An ordinary message is due at 0.
  void publish(const std::string& topic, const std::vector<Number>& dues) {
    const Number sent = wall(), first = std::ssize(messages_);
    for (const Number due : dues) {
      const std::string body = std::to_string(messages_.size());
      due > sent ? producer_->dpub(topic, due - sent, body) : producer_->pub(topic, body);
      messages_.push_back({std::max(due, sent), 0});
    }
    result_.sends += dues.size();
    scene_.expect(producer_->wait_frames(dues.size()), "an answer to each publish");
    Number index = first;
    for (const Frame& answer : producer_->take_frames()) {
      messages_[index].due_by = messages_[index].due + wall() - sent + 1;
      answer.payload == "OK" ? accept(topic, index) : judge_refusal(topic, answer.payload);
      ++index;
    }
    consume();
  }

  // A gap is open while a message waits whose successor is finished.
  void accept(const std::string& topic, Number index) {
    ++result_.acknowledgements;
    const Number due = messages_[index].due, before = std::exchange(last_due_[topic], due);
    for (Reader& reader : readers_) {
      if (reader.topic != topic) continue;
      reader.owed.insert(index);
      if (before <= due || topic == "hog") continue;
      ++gap_changes_[due];
      --gap_changes_[before];
    }
  }

  void judge_refusal(const std::string& topic, const std::string& answer) {
    scene_.has(answer, "DPUB too many delayed messages", "a refusal");
    if (topic == "hog" && plan_.hog == Plan::undeclared_delays) return;  // It offers more than the whole budget.
    scene_.expect(topic.starts_with("reminders"), "refusals only where there are long delays");
    ++result_.figures.counts["refused"];
    const Number peak = most_gaps_from(oldest_forecast());
    Number pending = 0;
    for (const Reader& reader : readers_) pending += reader.topic == "hog" ? 0 : std::ssize(reader.owed);
    const Number room = plan_.hog == Plan::no_hog ? plan_.budget : plan_.budget / kSmallTopicsParts;
    if (peak * kGapBytes + pending < room / 8 * 7)
      throw BrokenPromise(fmt::format("GP2: needless refusal: {} pending messages leave at most {} gaps", pending, peak));
  }

  // A forecast ages with the time that passes, and a skip moves only the wall clock.
  Number oldest_forecast() {
    Number oldest = wall() - kForecastAgeMs;
    for (const auto& [at, ms] : skips_)
      if (scene_.world.now() - at <= kForecastAgeMs * kMillisecond) oldest -= ms;
    return oldest;
  }

  // Gaps that have closed by then excuse no refusal.
  Number most_gaps_from(Number from) const {
    Number open = 0, peak = 0;
    for (const auto& [time, change] : gap_changes_) {
      if (time > from) peak = std::max(peak, open);
      open += change;
    }
    return peak;
  }

  // Until nothing has come for longer than a paused Channel takes to look at the budget again.
  void consume() {
    const auto arrived = [this] {
      return std::ranges::any_of(readers_, [](const Reader& reader) { return !reader.client->frames().empty(); });
    };
    while (scene_.world.run_until(arrived, 3 * drills::kAtOnce * kMillisecond))
      for (Reader& reader : readers_)
        for (const Frame& frame : reader.client->take_frames()) handle(reader, frame);
  }

  void handle(Reader& reader, const Frame& frame) {
    const std::optional<Message> message = message_of(frame);
    if (!message) throw BrokenPromise("a consumer got an error: " + frame.payload);
    ++result_.deliveries;
    const Number index = drills::number_after(message->body, "");
    if (wall() < messages_.at(index).due) throw BrokenPromise("GP5: early message: " + message->body);
    if (fails(reader) && plan_.hog != Plan::undeclared_delays) return reader.client->req(message->id, 3 * kDayMs);
    reader.client->fin(message->id);
    reader.owed.erase(index);
  }

  void skip(Number ms) {
    scene_.process.process().wall_offset_ns += ms * kMillisecond;
    skips_.emplace_back(scene_.world.now(), ms);
    const Number reached = wall();
    consume();
    for (const Reader& reader : readers_) {
      const Number late = count_owed(reader, reached);
      if (late == 0 || fails(reader)) continue;
      const std::string failure = fmt::format("GP1: {}: {}/{} lacks {} due messages after {} hours",
                                              reader.topic == "small" ? "paused neighbour" : "late reminders", reader.topic,
                                              reader.channel, late, (reached - began_) / 3'600'000);
      if (!is_waived(failure)) throw BrokenPromise(failure);
    }
  }

  void judge_arrivals(Number due_by) {
    for (const Reader& reader : readers_)
      if (const Number missing = count_owed(reader, due_by); missing > 0)
        throw BrokenPromise(fmt::format("GP5: {}/{} never got {} due messages", reader.topic, reader.channel, missing));
  }

  Number count_owed(const Reader& reader, Number due_by) const {
    return std::ranges::count_if(reader.owed, [&](Number index) { return messages_[index].due_by <= due_by; });
  }

  void use_up_the_budget() {
    if (plan_.hog == Plan::no_hog) return;
    std::vector<Number> dues(plan_.budget / (plan_.hog == Plan::undeclared_delays ? 16 : 200));
    for (std::size_t i = 0; i < dues.size(); ++i) {
      if (plan_.hog == Plan::requeued_reminders) dues[i] = began_ + 60'000;
      if (plan_.hog == Plan::undeclared_delays && i % 2 == 0) dues[i] = began_ + 8 * kDayMs;
    }
    publish("hog", dues);
    skip(120'000);
    publish("small", {0});
    skip(1'000);
    diagnosis::Examination examination;
    examination.add("broker", bytes_of(scene_.must("broker", "GET", "/v1/observe")));
    std::string blamed;
    for (const diagnosis::Finding& finding : examination.findings({}))
      if (finding.code == "channel_blocked" || finding.code == "gaps_filling") blamed += finding.subject + " ";
    if (blamed != "hog/c ") throw BrokenPromise("GP3: wrong blame: doctor names [ " + blamed + "]");
  }

  Number draw_due(Number round) {
    constexpr Number kWaveMs = 6 * kDayMs / kLoadingRounds;
    switch (plan_.order) {
      case Plan::waves:
        return began_ + kDayMs + round * kWaveMs + scene_.draw(0, kWaveMs);
      case Plan::few_early:
        return scene_.draw(1, 20) == 1 ? began_ + scene_.draw(kDayMs, 5 * kDayMs) : wall() + 6 * kDayMs;
      case Plan::jitter:
        return wall() + kDayMs + scene_.draw(0, 60'000);
      case Plan::steady:
        return wall() + scene_.draw(1, 2 * kDayMs);
      default:
        return began_ + scene_.draw(kDayMs, 7 * kDayMs);
    }
  }

  void offer_reminders(Number round) {
    const Number rounds = plan_.order >= Plan::jitter ? Plan::kRounds : kLoadingRounds;
    if (plan_.order == Plan::no_reminders || round >= rounds) return;
    const Number count = plan_.budget / std::max<Number>(1, plan_.bytes_each * plan_.topics * plan_.channels * rounds);
    for (Number topic = 0; topic < plan_.topics; ++topic) {
      std::vector<Number> dues;
      for (Number i = 1; i <= count; ++i) {
        dues.push_back(draw_due(round));
        if (plan_.ordinary_every > 0 && i % plan_.ordinary_every == 0) dues.push_back(0);
        if (i % kBatch == 0 || i == count) publish(fmt::format("reminders{}", topic), std::exchange(dues, {}));
      }
    }
  }

  const Plan& plan_;
  RunResult& result_;
  drills::BrokerScene scene_;
  Client* producer_ = nullptr;
  std::vector<Reader> readers_;
  std::vector<Stored> messages_;
  std::map<std::string, Number> last_due_;  // by Topic
  std::map<Number, Number> gap_changes_;    // of all Channels but the hog's, by time
  std::vector<std::pair<Instant, Number>> skips_;
  Number began_ = 0;
  bool hog_is_cured_ = false;
};

}  // namespace

RunResult run_seed(std::uint64_t seed, const RunOptions& options) {
  RunResult result;
  Plan plan = options.plain ? Plan() : Plan::draw(Random(seed));
  if (!plan.apply(options.overrides, result.failure)) return result;
  result.plan = plan.text();
  const Planted bugs(options.plants);
  World world(seed, {.trace = options.trace});
  try {
    Week(world, plan, result).run();
  } catch (const BrokenPromise& broken) {
    result.failure = broken.what();
    if (!result.failure.starts_with("GP")) result.failure.insert(0, "GP4: ");
  }
  conclude(world, result);
  return result;
}

}  // namespace rq::sim::gaps
