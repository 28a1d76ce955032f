// Cron schedules: what they mean, what is refused, and what a Broker publishes for them. sim/drills/schedules.cc has the crashes.
#include "core/declared/schedule.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/base/utc.h"
#include "services/program/topics_file.h"
#include "services/program/zones.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

using declared::Schedule;

std::string ticks_after(std::string_view text, std::string_view time, int count) {
  const Schedule schedule = Schedule::parse(text).value();
  std::int64_t tick = parse_rfc3339(time).value();
  std::string ticks;
  for (int i = 0; i < count; ++i) {
    const std::int64_t before = std::exchange(tick, schedule.next(tick));
    EXPECT_EQ(schedule.latest(tick), tick);
    EXPECT_LE(schedule.latest(tick - 1), before);
    if (i > 0) {
      EXPECT_EQ(schedule.latest(tick - 1), before);
    }
    ticks += (i > 0 ? " " : "") + rfc3339_seconds(tick).substr(0, 16);
  }
  return ticks;
}

TEST(Schedule, FiresAtTheMinutesOfItsFields) {
  const char* friday = "2027-01-15T08:00:00Z";
  EXPECT_EQ(ticks_after("* * * * *", friday, 2), "2027-01-15T08:01 2027-01-15T08:02");
  EXPECT_EQ(ticks_after("*/25 8 * * *", friday, 3), "2027-01-15T08:25 2027-01-15T08:50 2027-01-16T08:00");
  EXPECT_EQ(ticks_after("50/5 7-11/4 * * *", friday, 3), "2027-01-15T11:50 2027-01-15T11:55 2027-01-16T07:50");
  EXPECT_EQ(ticks_after(" 30\t02 * * MON-fri ", friday, 2), "2027-01-18T02:30 2027-01-19T02:30");
  EXPECT_EQ(ticks_after("0 0 31 * *", friday, 2), "2027-01-31T00:00 2027-03-31T00:00");
  EXPECT_EQ(ticks_after("59 23 31 dec *", friday, 2), "2027-12-31T23:59 2028-12-31T23:59");
  EXPECT_EQ(ticks_after("0 0 29 2 *", "2092-03-01T00:00:00Z", 2), "2096-02-29T00:00 2104-02-29T00:00");
}

TEST(Schedule, ADayMatchesEitherFieldIfBothAreRestricted) {
  const char* friday = "2027-01-15T08:00:00Z";
  EXPECT_EQ(ticks_after("0 0 20 * mon", friday, 3), "2027-01-18T00:00 2027-01-20T00:00 2027-01-25T00:00");
  EXPECT_EQ(ticks_after("0 0 */10 * mon", friday, 3), "2027-01-18T00:00 2027-01-21T00:00 2027-01-25T00:00");
  EXPECT_EQ(ticks_after("0 0 */1 * mon", friday, 2), "2027-01-18T00:00 2027-01-25T00:00");
  EXPECT_EQ(ticks_after("0 0 30 feb mon", friday, 1), "2027-02-01T00:00");
}

TEST(Schedule, HasSeveralSpellings) {
  const std::pair<const char*, const char*> same[] = {
      {"@hourly", "*/60 * * * *"}, {"@DAILY", "0 0 * * *"},  {"@midnight", "@daily"},  {"@weekly", "0 0 * * 7"},
      {"@monthly", "0 0 1 * *"},   {"@yearly", "0 0 1 1 *"}, {"@annually", "@yearly"}, {"0 0 * * fri-sun", "0 0 * * 0,5,6"}};
  for (const auto& [one, other] : same) EXPECT_TRUE(Schedule::parse(one).value() == Schedule::parse(other).value()) << one;
}

std::string local_ticks(std::string_view text, std::string_view after, int count) {
  const Schedule schedule = Schedule::parse(text, &service::real_zones()).value();
  std::vector<std::string> ticks;
  for (std::int64_t tick = parse_rfc3339(after).value(); count > 0; --count) {
    tick = schedule.next(tick);
    EXPECT_EQ(schedule.latest(tick + 59), tick);
    ticks.push_back(schedule.text_of(tick).substr(5));
  }
  return fmt::format("{}", fmt::join(ticks, " "));
}

TEST(Schedule, ASkippedTimeFiresAtTheJumpAndARepeatedOneOnce) {
  EXPECT_EQ(local_ticks("30 2 * * * Europe/Berlin", "2027-03-27T12:00:00Z", 2), "03-28T03:00:00+02:00 03-29T02:30:00+02:00");
  EXPECT_EQ(local_ticks("30 2 * * * europe/berlin", "2027-10-30T12:00:00Z", 2), "10-31T02:30:00+02:00 11-01T02:30:00+01:00");
  EXPECT_EQ(local_ticks("30 * * * * Europe/Berlin", "2027-10-31T00:00:00Z", 2), "10-31T02:30:00+02:00 10-31T02:30:00+01:00");
  EXPECT_EQ(local_ticks("@daily Asia/Kathmandu", "2027-01-01T00:00:00Z", 1), "01-02T00:00:00+05:45");
}

TEST(Schedule, ATickThatIsSkippedBeforeMidnightKeepsItsDay) {
  EXPECT_EQ(local_ticks("30 23 * * * America/Nuuk", "2027-03-27T12:00:00Z", 2), "03-27T23:00:00-02:00 03-28T23:30:00-01:00");
}

TEST(Schedule, WithoutZoneDataOneWithAZoneIsRefused) {
  EXPECT_TRUE(Schedule::parse("@daily Europe/Berlin").error().contains("is unknown"));
  EXPECT_NE(Schedule::parse("@daily Europe/Berlin", &service::real_zones()), Schedule::parse("@daily"));
}

TEST(Schedule, ABadOneMakesTheFileInvalidAndSaysWhatToFix) {
  const std::pair<std::string, const char*> cases[] = {
      {" ", "it needs five fields (minute, hour, day of the month, month, day of the week), not 0"},
      {"0 0 3 * * mon", "not 6; there is none for seconds or years"},
      {"CRON_TZ=Europe/Berlin 0 3 * * *", "the time zone comes last"},
      {"0 3 * * * Europe/Bärlin", "one line of ASCII text"},
      {"0 3 * * * Europe/Bonn", R"(the time zone "Europe/Bonn" is unknown)"},
      {"@daily +01:00", "an offset knows no daylight saving"},
      {"@every 5m", "the shorthands are @hourly"},
      {"@reboot", "the shorthands are @hourly"},
      {"60 * * * *", R"(the minute must be 0 to 59, not "60")"},
      {"1,,2 * * * *", R"(the minute must be 0 to 59, not "")"},
      {"0 0 0 * *", R"(the day of the month must be 1 to 31, not "0")"},
      {"0 0 L * *", R"(the day of the month must be 1 to 31, not "L")"},
      {"0 0 * * monday", R"(the day of the week must be 0 to 7 or sun to sat, not "monday")"},
      {"0 22-2 * * *", R"(the hour's range "22-2" runs backwards; write 22-23,0-2)"},
      {"*/90 * * * *", R"(the minute's step must be 1 to 60, not "90")"},
      {"*/0 * * * *", "the minute's step must be 1 to 60"},
      {"0 0 30,31 feb *", "it never fires"},
      {"0\u00a00 * * *", "one line of ASCII text"},
      {std::string(600, '0') + " * * * *", "over 512 bytes"}};
  for (const auto& [text, fix] : cases) {
    const auto parsed = service::parse_topics_file("[[topics]]\nname = 'nightly'\nhome = 1\nschedule = '" + text + "'");
    ASSERT_FALSE(parsed) << text;
    for (const char* part : {"nightly", "schedule", fix})
      EXPECT_NE(parsed.error().find(part), std::string::npos) << parsed.error();
  }
}

// The simulated clock starts at 2027-01-15T08:00:00Z.
std::string scheduled_entry(std::string_view schedule, std::string_view more = "", std::string_view name = "t") {
  return fmt::format("[[topics]]\nname = '{}'\nhome = 1\nchannels = ['c']\nschedule = '{}'\n{}\n", name, schedule, more);
}

void move_clock(DeclaredBroker& b, std::int64_t minutes) {
  b.h.process().wall_offset_ns += minutes * 60 * kSecond;
  b.h.run_for(2'000);
}

TEST(Scheduler, PublishesEachTickWithItsTimeAsTheBodyDespiteABacklog) {
  DeclaredBroker b(scheduled_entry("*/2 * * * *"));
  b.h.run_for(250'000);
  EXPECT_EQ(drain(b.h, "t", "c"), (Bodies{"2027-01-15T08:02:00Z", "2027-01-15T08:04:00Z"}));
  EXPECT_EQ(b.topic("t").declared->next_tick_at_ms, 1'800'000'360'000u);
  EXPECT_EQ(b.logged("ticks_skipped"), 0u);
}

TEST(Scheduler, AfterAnOutageOnlyTheLatestTickIsPublishedAlsoIfItIsTheFirst) {
  DeclaredBroker b(scheduled_entry("* * * * *") + scheduled_entry("@hourly", "", "empty"));
  move_clock(b, 1);
  ASSERT_TRUE(b.h.stop());
  move_clock(b, 90);
  ASSERT_TRUE(b.h.start());
  EXPECT_EQ(drain(b.h, "t", "c"), (Bodies{"2027-01-15T08:01:00Z", "2027-01-15T09:31:00Z"}));
  EXPECT_EQ(b.logged("ticks_skipped topic=t first_skipped=2027-01-15T08:02:00Z published=2027-01-15T09:31:00Z"), 1u);
  EXPECT_EQ(drain(b.h, "empty", "c"), Bodies{"2027-01-15T09:00:00Z"});
}

TEST(Scheduler, AScheduleThatIsMovedToAPastTimeDoesNotFireAtTheNextStart) {
  for (const bool while_down : {false, true}) {
    DeclaredBroker b(scheduled_entry("1 8 * * *"));
    move_clock(b, 5);
    while_down ? b.put(scheduled_entry("2 8 * * *")) : b.rewrite(scheduled_entry("2 8 * * *"));
    for (int start = 0; start < 2; ++start) ASSERT_TRUE(b.h.restart());
    EXPECT_EQ(drain(b.h, "t", "c"), Bodies{"2027-01-15T08:01:00Z"});
  }
}

TEST(Scheduler, AScheduleWhoseHomeWasAwayOwesNothingForThatTime) {
  DeclaredBroker b(scheduled_entry("5 8 * * *"));
  b.rewrite("[[topics]]\nname = 't'\nhome = 2\nschedule = '5 8 * * *'");
  ASSERT_TRUE(b.h.stop());
  move_clock(b, 10);
  b.put(scheduled_entry("5 8 * * *"));
  ASSERT_TRUE(b.h.start());
  EXPECT_EQ(drain(b.h, "t", "c"), Bodies{});
}

TEST(Scheduler, WithoutItsFileOnlyATopicWithMessagesMakesUpATick) {
  for (const bool damaged : {false, true}) {
    DeclaredBroker b(scheduled_entry("@hourly") + scheduled_entry("@hourly", "", "empty"));
    ASSERT_EQ(b.h.publish("t", "old"), "OK");
    ASSERT_TRUE(b.h.stop());
    damaged ? b.h.disk().put("data/schedules.json", "{") : void(b.h.disk().remove("data/schedules.json"));
    move_clock(b, 90);
    ASSERT_TRUE(b.h.start()) << b.h.last_exit_reason();
    EXPECT_EQ(drain(b.h, "t", "c"), (Bodies{"old", "2027-01-15T09:00:00Z"}));
    EXPECT_EQ(drain(b.h, "empty", "c"), Bodies{});
  }
}

TEST(Scheduler, AChangedScheduleCountsFromNowAndARemovedOneEnds) {
  DeclaredBroker b(scheduled_entry("@daily"));
  ASSERT_EQ(b.h.publish("t", "old"), "OK");
  move_clock(b, 10);
  b.rewrite(scheduled_entry("*/4 * * * *"));
  move_clock(b, 2);
  b.rewrite("");
  move_clock(b, 10);
  EXPECT_EQ(drain(b.h, "t", "c"), (Bodies{"old", "2027-01-15T08:12:00Z"}));
}

TEST(Scheduler, AClockThatWasAheadSuppressesTicksOnlyWhereItStoredOne) {
  DeclaredBroker b(scheduled_entry("* * * * *"));
  move_clock(b, 600);
  b.rewrite(scheduled_entry("* * * * *") + scheduled_entry("@hourly", "", "added"));
  move_clock(b, -600);
  move_clock(b, 60);
  EXPECT_EQ(drain(b.h, "t", "c"), Bodies{"2027-01-15T18:00:00Z"});
  EXPECT_EQ(drain(b.h, "added", "c"), Bodies{"2027-01-15T09:00:00Z"});
}

TEST(Scheduler, ATickThatAFullTopicRefusesComesOnceThereIsRoom) {
  DeclaredBroker b(scheduled_entry("@hourly", "max_backlog_bytes = 1000"));
  for (int i = 0; i < 50; ++i) b.h.publish("t", std::string(i < 10 ? 200 : 1, 'x'));
  move_clock(b, 60);
  b.h.run_for(5'000);
  EXPECT_EQ(b.logged("tick_refused topic=t reason="), 1u);
  EXPECT_EQ(b.topic("t").declared->next_tick_at_ms, 1'800'003'600'000u);
  b.post("/channel/empty?topic=t&channel=c");
  b.h.run_for(2'000);
  EXPECT_EQ(drain(b.h, "t", "c"), Bodies{"2027-01-15T09:00:00Z"});
}

TEST(Scheduler, ManyTicksTakeTurnsAndLeavePublishWorkersToClients) {
  std::string file;
  for (int i = 0; i < 40; ++i) file += scheduled_entry("* * * * *", "", fmt::format("t{}", i));
  DeclaredBroker b(file, 3, [](broker::Config& c) { c.queue.max_publish_workers = 4; });
  b.h.run_for(1'800'000'060'000 - b.wall_ms() + 1);
  EXPECT_EQ(b.h.publish("other", "m"), "OK");
  b.h.run_for(2'000);
  EXPECT_EQ(b.h.broker().counters().publish_messages, 41u);
  EXPECT_EQ(b.h.broker().engine().metrics().publish_workers_rejected, 0u);
  b.h.broker().check_invariants();
}

TEST(Scheduler, AQuiescedBrokerStoresNoFurtherTick) {
  DeclaredBroker b(scheduled_entry("* * * * *"));
  b.h.run_for(1'800'000'060'000 - b.wall_ms() - 500);
  b.h.disk().faults.latency_ns_min = b.h.disk().faults.latency_ns_max = 300 * kMillisecond;
  ASSERT_TRUE(b.h.run_until([&] { return b.h.broker().publish_bytes_in_flight() > 0; }));
  const auto quiesced = [&] { return b.h.http("GET", "/v1/drain").body.find(R"("quiesced":true)") != std::string::npos; };
  b.h.broker().set_drain(true, true);
  EXPECT_FALSE(quiesced());
  b.h.run_for(130'000);
  EXPECT_TRUE(quiesced());
  EXPECT_EQ(b.topic("t").message_count, 1u);
}

}  // namespace
}  // namespace rq::sim
