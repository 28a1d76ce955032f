// A Broker's schedules, minute by minute. Something else happens around each tick, and afterwards the Topics must have stored
// exactly the ticks that the manual promises. A body that comes with a second message ID was stored twice.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>

#include "core/base/utc.h"
#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {
namespace {

class Ticking {
 public:
  explicit Ticking(BrokerScene& scene) : s(scene) {
    s.vary_storage();
    s.config.queue.topics_file = "topics.toml";
    s.config.queue.max_publish_workers = s.one_of({2, 1'024});
    write_file();
    minute_ = wall_ms() / kMinuteMs / 3 * 3 + 2;  // All schedules fire in the next minute.
    stay_in_minute();
    s.start();
    healthy();
    judge();
  }

  void round() {
    static constexpr void (Ticking::* kEvents[])() = {
        &Ticking::healthy,        &Ticking::restart_at_tick, &Ticking::restart_at_tick, &Ticking::outage,
        &Ticking::drain,          &Ticking::disk_pressure,   &Ticking::clock_goes_back, &Ticking::clock_jumps_ahead,
        &Ticking::reload_at_tick, &Ticking::disk_fails,      &Ticking::messages_go};
    (this->*kEvents[s.draw(0, std::ssize(kEvents) - 1)])();
    judge();
  }

 private:
  static constexpr Number kMinuteMs = 60'000, kSettleMs = 1'500;
  struct Seen {
    Number period;  // in minutes
    std::map<std::string, std::string> id_by_body{};
    Number through = 0;  // the minute of the latest tick that is accounted for
  };

  void write_file() {
    std::string text = fmt::format("# edit {}\n", ++edits_);
    const auto add = [&](Text name, Number period, std::uint64_t home) {
      text +=
          fmt::format("[[topics]]\nname = '{}'\nhome = {}\nschedule = '*/{} * * * *'\nchannels = ['c']\n", name, home, period);
    };
    for (const auto& [name, seen] : topics_) add(name, seen.period, s.config.node.id);
    add("elsewhere", 1, s.config.node.id + 1);
    s.disk.put("topics.toml", text);
  }

  std::int64_t& offset_ns() { return s.process.process().wall_offset_ns; }
  Number wall_ms() { return (WorldOptions{}.wall_start_ns + offset_ns()) / kMillisecond + s.now(); }
  void set_clock(Number ms) { offset_ns() += (ms - wall_ms()) * kMillisecond; }
  void stay_in_minute() { set_clock(minute_ * kMinuteMs + 5'000); }
  // Skips the idle part of the minute, and lets the rest pass until `ms` after the next tick.
  void approach_tick(Number ms) {
    set_clock(++minute_ * kMinuteMs - 3'000);
    s.pass(3'000 + ms);
  }
  // Only the latest tick of this time is owed afterwards.
  void skip_minutes() {
    minute_ += s.one_of({1, 2, 7, 1'500});
    set_clock(minute_ * kMinuteMs + s.draw(0, 30'000));
  }
  void check_that_ticks_wait() {
    const Number before = s.shown("schedule_ticks_total");
    skip_minutes();
    s.pass(kSettleMs);
    s.equal(s.shown("schedule_ticks_total") - before, 0, "ticks while publishes are refused");
    s.expect(s.shown("schedule_overdue_seconds") > 0, "an overdue tick in the metrics");
  }

  void healthy() {
    const Number before = s.shown("schedule_ticks_total");
    approach_tick(-kAtOnce);
    s.equal(s.shown("schedule_ticks_total") - before, 0, "early ticks");
    s.pass(3 * kAtOnce);
    s.between(s.shown("schedule_ticks_total") - before, 2, 3, "ticks on time");
  }
  void restart_at_tick() {
    approach_tick(-2);
    s.pass_us(s.draw(0, s.one_of({5'000, 50'000})));
    s.restart();
    if (s.coin()) s.restart();
  }
  // A client's message right after the start must not pass for the tick.
  void outage() {
    s.end(static_cast<Ending>(s.draw(0, 2)));
    skip_minutes();
    s.process.boot();
    s.await([&] { return s.process.serving(); }, 10'000, "the start ends");
    s.publish(1, 20, "shared");
  }
  void drain() {
    s.post("/v1/drain", fmt::format(R"({{"enabled":true,"freeze_deliveries":{}}})", s.coin()));
    check_that_ticks_wait();
    if (s.coin()) s.restart();
    s.post("/v1/drain", R"({"enabled":false})");
  }
  void disk_pressure() {
    stay_in_minute();
    s.disk.claims_full = true;
    s.pass(kSettleMs);
    check_that_ticks_wait();
    s.disk.claims_full = false;
    for (int second = 0; second < 70 && s.process.broker().disk_pressure(); ++second) {
      stay_in_minute();
      s.pass(1'000);
    }
  }
  void clock_goes_back() {
    approach_tick(kSettleMs);
    set_clock((minute_ - s.draw(0, 3)) * kMinuteMs - 2'000);
    if (s.coin()) s.restart();
    s.pass(3'000);
    stay_in_minute();
  }
  void clock_jumps_ahead() { skip_minutes(); }
  void reload_at_tick() {
    approach_tick(-s.draw(900, 2'100));
    write_file();
    s.pass(3'000);
  }
  void disk_fails() {
    approach_tick(-10);
    (s.coin() ? s.disk.faults.sync_fail : s.disk.faults.write_io_error) = static_cast<std::uint32_t>(s.one_of({300, 1'024}));
    s.pass(kSettleMs);
    s.disk.faults = {};
    s.end(s.coin() ? Ending::kill : Ending::power_loss);
    s.start();
  }
  // With every message finished and collected, only the manifest knows the last timestamp.
  void messages_go() {
    stay_in_minute();
    for (const auto& [name, seen] : topics_) s.post("/topic/empty?topic=" + name);
    s.pass(12'000);
    s.restart();
  }

  void judge() {
    s.pass(kSettleMs);
    s.process.broker().check_invariants();
    for (auto& [name, seen] : topics_) {
      const Number latest = minute_ / seen.period * seen.period;
      const bool owed = latest > seen.through;
      seen.through = latest;
      const std::string stored = fmt::format("{}", fmt::join(new_ticks(name, seen), " "));
      const std::string wanted = owed ? rfc3339_seconds(latest * 60) : "";
      s.expect(stored == wanted, fmt::format("the tick [{}] in {}, not [{}]", wanted, name, stored));
      const std::string stats = s.must("broker", "GET", "/v1/stats?topic=" + name);
      s.equal(number_after(stats, "\"next_tick_at_ms\":"), (latest + seen.period) * kMinuteMs, "the next tick");
    }
    s.shows({{"schedule_topics", std::ssize(topics_)}, {"schedule_overdue_seconds", 0}});
    s.expect(!s.process.broker().engine().has_topic("elsewhere"), "no tick away from home");
    s.close_clients();
    s.pass(kAtOnce);
  }

  std::vector<std::string> new_ticks(const std::string& name, Seen& seen) {
    std::vector<std::string> bodies;
    Client& consumer = s.consumer(100, "", "c", name);
    for (const Message& message : s.take(consumer)) {
      consumer.fin(message.id);
      if (!parse_rfc3339(message.body)) continue;
      const auto [known, is_new] = seen.id_by_body.emplace(message.body, message.id);
      s.expect(known->second == message.id, fmt::format("no tick is stored twice, but {} has {} again", name, message.body));
      if (is_new) bodies.push_back(message.body);
    }
    return bodies;
  }

  BrokerScene& s;
  std::map<std::string, Seen> topics_{{"minutely", {1}}, {"shared", {1}}, {"third", {3}}};
  Number minute_ = 0, edits_ = 0;
};

}  // namespace

void each_tick_is_stored_once(BrokerScene& s) {
  Ticking ticking(s);
  for (int round = 0; round < 12; ++round) ticking.round();
}

}  // namespace rq::sim::drills
