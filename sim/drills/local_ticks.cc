// Schedules in a time zone whose clocks jump every three hours, against a model that reads the clock minute by minute. The Broker
// restarts and is down over ticks, and its schedules are added and changed meanwhile.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "core/base/utc.h"
#include "sim/drills/broker_scene.h"
#include "sim/kit/zones.h"

namespace rq::sim::drills {
namespace {

class LocalTicks {
 public:
  explicit LocalTicks(BrokerScene& scene) : s(scene) {
    s.config.queue.topics_file = "topics.toml";
    minute_ = (WorldOptions{}.wall_start_ns / kSecond / 60 / kStepMinutes + s.draw(1, 100)) * kStepMinutes;
    for (Number before = minute_ - 120; before <= minute_; ++before) furthest_ = std::max(furthest_, local(before));
    for (Timetable& each : timetables_) redraw(each);
    set_clock();
    s.start();
    s.pass(kSettleMs);
  }

  void step() {
    const Number event = s.draw(0, 9);
    const bool is_down = event < 3;
    if (is_down) s.end(static_cast<Ending>(s.draw(0, 2)));
    for (Number left = kStepMinutes; left > 0; --left) read_next_minute();
    set_clock();
    if (event == 0) redraw(timetables_[s.draw(0, 2)]);
    if (is_down) s.start();
    if (event == 3) s.restart();
    s.pass(kSettleMs);
    if (event == 4) {
      redraw(timetables_[s.draw(0, 2)], true);
      s.pass(5'000);
    }
    for (Timetable& each : timetables_) judge(each);
    s.close_clients();
  }

 private:
  static constexpr Number kStepMinutes = 30, kSettleMs = 1'500;
  struct Timetable {
    std::string topic{};
    Number minute = 0;
    std::set<Number> hours{};
    std::string owed{};  // the body of the latest tick that is not judged yet
    std::set<std::string> ids{};
    std::string text() const { return fmt::format("{} {} * * * {}", minute, fmt::join(hours, ","), RestlessZone::kName); }
    bool matches(Number local_minute) const { return local_minute % 60 == minute && hours.contains(local_minute / 60 % 24); }
  };

  static Number local(Number minute) { return minute + kRestlessZone.period_at(minute * 60).offset / 60; }
  void set_clock() {
    s.process.process().wall_offset_ns = (minute_ * 60 + 5) * kSecond - WorldOptions{}.wall_start_ns - s.world.now().ns;
  }

  // A tick that the old schedule has stored stays owed. One that it has only missed is forgotten with it.
  void redraw(Timetable& timetable, bool is_running = false) {
    if (is_running) judge(timetable);
    for (const std::string before = timetable.text(); timetable.text() == before;) {
      timetable.minute = s.one_of({0, 30});
      timetable.hours = {s.draw(0, 23)};
      const Number left_out = s.one_of({0, 1, 4});  // of eight
      for (Number hour = 0; hour < 24; ++hour)
        if (s.draw(0, 7) >= left_out) timetable.hours.insert(hour);
    }
    if (timetable.topic.empty() || s.coin()) timetable.topic = fmt::format("t{}", ++topics_);
    timetable.owed.clear();
    std::string text;
    for (const Timetable& each : timetables_)
      if (!each.topic.empty())
        text += fmt::format("[[topics]]\nname = '{}'\nhome = 1\nschedule = '{}'\nchannels = ['c']\n", each.topic, each.text());
    s.disk.put("topics.toml", text);
  }

  void read_next_minute() {
    const Number shown = local(++minute_);
    for (Timetable& each : timetables_) {
      for (Number passed = each.hours.size() == 24 ? shown : furthest_ + 1; passed <= shown; ++passed)
        if (each.matches(passed))
          each.owed = fmt::format("{}+0{}:00", rfc3339_seconds(shown * 60).substr(0, 19), (shown - minute_) / 60);
    }
    furthest_ = std::max(furthest_, shown);
  }

  void judge(Timetable& timetable) {
    std::vector<std::string> bodies;
    Client& consumer = s.consumer(100, "", "c", timetable.topic);
    for (const Message& message : s.take(consumer)) {
      consumer.fin(message.id);
      if (timetable.ids.insert(message.id).second) bodies.push_back(message.body);
    }
    const std::string stored = fmt::format("{}", fmt::join(bodies, " ")), owed = std::exchange(timetable.owed, {});
    s.expect(stored == owed, fmt::format("the tick [{}] of {}, not [{}]", owed, timetable.text(), stored));
  }

  BrokerScene& s;
  Timetable timetables_[3];
  Number minute_ = 0, furthest_ = 0, topics_ = 0;
};

}  // namespace

void ticks_follow_local_time(BrokerScene& s) {
  LocalTicks ticks(s);
  for (int step = 0; step < 30; ++step) ticks.step();
}

}  // namespace rq::sim::drills
