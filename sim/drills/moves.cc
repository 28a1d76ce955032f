// A Topic with a backlog gets its first home, or another one, while workers of both protocols are busy. The Brokers get the file
// up to a minute apart.
#include <fmt/format.h>

#include <deque>
#include <set>

#include "core/base/utc.h"
#include "sim/drills/crew.h"
#include "sim/drills/proxy_scene.h"

namespace rq::sim::drills {
namespace {

constexpr Number kMoveStepMs = 25, kFiveMinutesMs = 300'000;

// Bodies are "KEY NUMBER". Broker 2 becomes the home first, and Broker 1 is the old one, if there is any.
class Move {
 public:
  Move(ProxyScene& scene, bool had_a_home, Number lease_ms = 1'500) : s(scene), had_a_home_(had_a_home) {
    s.add_brokers(3);
    for (ProxyScene::Node& node : s.nodes) {
      broker::Config& config = node.process.config;
      config.storage.feature_level = 4;
      config.queue.topics_file = "topics.toml";
      config.queue.http_consumers = true;
      config.queue.message_timeout_ms = static_cast<std::uint64_t>(lease_ms);  // A crash pauses keys for so long.
      config.shutdown.grace_seconds = 1;
      write_file(node, had_a_home ? 1 : 0);
    }
    s.start();
    s.discovery.boot();
    s.pass(6'000);
    for (Number left = s.draw(20, 60); left > 0; --left) {
      const std::string body = next_body();
      s.must(s.nodes[had_a_home ? 0 : s.draw(0, 2)].name, "POST", target_of(body), body);
    }
    old_jobs_ = published_;
  }

  void hire() {
    for (const ProxyScene::Node& node : s.nodes) {
      Crew& crew = crews_.emplace_back(s, node.name, "proxy");
      crew.job_ms_min = 1;
      crew.job_ms_max = s.one_of({50, 900});
      crew.retry_ms = s.one_of({100, 1'500});
      crew.poison = poison;
      crew.on_start = [this](const std::string& body) { judge(body); };
      crew.hire(node.process.serving() ? s.draw(0, 2) : 0, 1, 1);
    }
  }

  // These jobs outlast the time that the Brokers need to agree on the next one.
  void start_long_jobs() {
    for (Crew& crew : crews_) crew.job_ms_max = 25'000;
    work(500, false);
    for (Crew& crew : crews_) crew.job_ms_max = 50;
  }

  // Under a first home, the order begins once every Broker has read the file.
  void edit_files(Number lag_ms, bool forgets_third = false, Number home = 2) {
    progress_at_ = s.now();
    std::multimap<Number, ProxyScene::Node*> edits;
    for (ProxyScene::Node& node : s.nodes) edits.emplace(s.now() + s.draw(0, lag_ms), &node);
    for (const auto& [at, node] : edits) {
      work(at - s.now(), had_a_home_);
      if (!forgets_third || node != &s.nodes[2]) write_file(*node, home);
    }
    work(2'500, had_a_home_);
    has_the_file_ = true;
  }

  void work(Number ms, bool publishes, const std::function<bool()>& until = {}) {
    for (const Number end = s.now() + ms; s.now() < end && !(until && until()); s.pass(kMoveStepMs)) {
      for (Crew& crew : crews_) crew.step();
      if (publishes || producer_ != nullptr) publish(publishes);
    }
  }

  void take_down(std::size_t broker) {
    work(20'000, false, [this] { return producer_ == nullptr; });
    s.nodes[broker].process.kill();
  }
  void bring_back(std::size_t broker) {
    s.cure(s.nodes[broker], Ailment::dead);
    if (!crews_.empty()) crews_[broker].hire(1, 1, 1);
  }

  void finish() {
    work(600'000, false, [this] { return producer_ == nullptr && std::ssize(started_) == published_; });
    s.equal(std::ssize(started_), published_, "jobs that have started");
  }
  // Retries don't count as progress.
  void await_the_home(Number stop_ms_max) {
    const auto has_delivered = [this] { return s.nodes[1].process.broker().counters().delivered_messages > 0; };
    while (!has_delivered()) {
      s.expect(s.now() - progress_at_ < stop_ms_max, "a move stops no Channel for more than five minutes");
      work(1'000, s.draw(0, 9) == 0, has_delivered);
    }
  }

  void check_ticks() {
    std::multiset<std::int64_t> ticks;
    collect_ticks(s.nodes[0], ticks);
    collect_ticks(s.nodes[1], ticks);
    const std::int64_t first = WorldOptions{}.wall_start_ns / kSecond + 60;
    for (std::int64_t tick = first; tick < first - 60 + s.now() / 1'000 - 20; tick += 60)
      s.equal(static_cast<Number>(ticks.count(tick)), 1, "copies of the tick " + rfc3339_seconds(tick));
  }

  std::string poison;
  bool is_judged = true;

 private:
  static std::string target_of(const std::string& body) { return "/pub?topic=t&key=" + body.substr(0, 1); }
  static Number number_of(const std::string& body) { return std::stoll(body.substr(2)); }
  std::string next_body() {
    ++published_;
    return fmt::format("{} {}", "abc"[published_ % 3], published_);
  }

  void write_file(ProxyScene::Node& node, Number home) {
    constexpr Text kHomed = R"([[topics]]
name = 't'
home = {0}
channels = [{{ name = 'c', max_running = 1, max_running_per_key = 1 }}]
[[topics]]
name = 'ticks'
home = {0}
schedule = '* * * * *'
channels = ['c']
)";
    node.process.process().disk().put(
        "topics.toml", home == 0 ? "[[topics]]\nname = 't'\nchannels = ['c']\n" : fmt::format(fmt::runtime(kHomed), home));
  }

  // One job at a time. It goes to a Broker at random, as some of the proxy's do, and follows the refusals from there.
  void publish(bool begins) {
    if (producer_ != nullptr) {
      const std::optional<HttpReply> reply = parse_reply(producer_->raw(), false);
      if (!reply && !producer_->closed()) return;
      std::exchange(producer_, nullptr)->close();
      if (reply && reply->status == 200) return;
      s.expect(!reply || reply->status == 429, "a publish is stored, or sent to another Broker");
      --published_;
    } else if (begins && s.now() >= publish_at_) {
      publish_at_ = s.now() + s.draw(100, 900);
      const ProxyScene::Node& node = s.nodes[s.draw(0, 2)];
      if (!node.process.serving()) return;
      const std::string body = next_body();
      producer_ = &s.request(node.name, "POST", target_of(body), body);
    }
  }

  void judge(const std::string& body) {
    const Number number = number_of(body);
    if (started_.insert(number).second) progress_at_ = s.now();
    if (!is_judged) return;
    Number running = 0;
    for (const Crew& crew : crews_) running += std::ssize(crew.running_jobs());
    if (had_a_home_ || has_the_file_) s.equal(running, 1, "running jobs at " + body);
    if (!had_a_home_ && number <= old_jobs_) {
      s.expect(newest_[number % 3] <= old_jobs_, "no old job runs after a new one, but " + body + " does");
      return;
    }
    s.expect(number >= newest_[number % 3], "no job runs after its successor, but " + body + " does");
    s.expect(number <= 3 || started_.contains(number - 3), "no job overtakes one of its key, but " + body + " does");
    newest_[number % 3] = number;
  }

  void collect_ticks(const ProxyScene::Node& node, std::multiset<std::int64_t>& ticks) {
    Client& consumer = s.connect(node.name);
    consumer.sub("ticks", "c");
    s.answers(consumer, "OK");
    consumer.rdy(100);
    s.pass(kAtOnce);
    for (const Message& message : consumer.messages()) ticks.insert(parse_rfc3339(message.body).value());
  }

  ProxyScene& s;
  const bool had_a_home_;
  std::deque<Crew> crews_;
  Client* producer_ = nullptr;
  Number published_ = 0, old_jobs_ = 0, publish_at_ = 0, progress_at_ = 0;
  std::set<Number> started_;
  Number newest_[3] = {};  // by key
  bool has_the_file_ = false;
};

}  // namespace

void a_move_keeps_limits_order_and_ticks(ProxyScene& s) {
  const bool had_a_home = s.draw(0, 2) > 0;
  const bool busy = s.coin(), has_long_jobs = busy && s.coin();
  Move move(s, had_a_home, has_long_jobs ? 30'000 : 1'500);
  if (busy) move.hire();
  if (has_long_jobs) move.start_long_jobs();
  move.edit_files(has_long_jobs ? 1 : s.one_of({1'000, 20'000, 60'000}));
  if (!busy) move.hire();
  move.work(s.draw(0, 15'000), true);
  if (const Number broker = s.draw(-2, 2); broker >= 0 && !has_long_jobs) {
    move.take_down(static_cast<std::size_t>(broker));
    move.work(s.draw(100, 30'000), false);
    move.bring_back(static_cast<std::size_t>(broker));
  }
  move.work(10'000, true);
  move.finish();
  if (had_a_home) move.check_ticks();
}

// Without workers, every Broker still has its backlog when it becomes the home again.
void a_move_back_keeps_the_order(ProxyScene& s) {
  Move move(s, true);
  const Number edits = s.draw(2, 4), hires_after = s.draw(0, edits);
  for (Number edit = 0, home = 1; edit < edits; ++edit) {
    if (edit == hires_after) move.hire();
    home = edit == 0 ? 2 : edit == 1 ? 1 : (home + s.draw(0, 1)) % 3 + 1;
    const bool is_down = s.draw(0, 3) == 0;
    const auto broker = static_cast<std::size_t>(s.draw(0, 2));
    if (is_down) move.take_down(broker);
    move.edit_files(s.one_of({1, 5'000}), false, home);
    if (is_down) move.bring_back(broker);
    move.work(s.draw(8'000, 20'000), true);
  }
  if (hires_after == edits) move.hire();
  if (const Number broker = s.draw(-2, 2); broker >= 0) {
    move.work(s.draw(0, 20'000), true);
    move.take_down(static_cast<std::size_t>(broker));
    move.bring_back(static_cast<std::size_t>(broker));
  }
  move.work(10'000, true);
  move.finish();
}

void a_move_stops_no_channel_for_long(ProxyScene& s) {
  enum Trouble : std::uint8_t { long_dead, dead, poison, no_discovery, other_file };
  const auto trouble = static_cast<Trouble>(s.draw(0, other_file));
  Move move(s, true);
  move.is_judged = false;
  if (trouble == poison) move.poison = "b 1";
  if (trouble == no_discovery) s.discovery.kill();
  if (trouble == other_file) s.must(s.nodes[2].name, "POST", "/topic/create?topic=t");
  if (trouble == long_dead || trouble == dead) s.nodes[0].process.kill();
  if (trouble == long_dead) s.pass(kFiveMinutesMs);
  move.hire();
  if (trouble == poison) move.work(40'000, false);
  move.edit_files(1, trouble == other_file);
  move.work(15'000, true);
  if (trouble != long_dead) {
    const Text waits_for[] = {"", "absent_broker", "jobs", "discovery", "topics_file"};
    s.has(s.must(s.nodes[1].name, "GET", "/v1/stats?topic=t"), fmt::format(R"("move_waits_for":"{}")", waits_for[trouble]),
          "the new home's statistics");
  }
  move.await_the_home(trouble == long_dead ? 20'000 : kFiveMinutesMs);
}

}  // namespace rq::sim::drills
