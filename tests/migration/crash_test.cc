// Imports under kills, power losses, stops and failing calls. The oracle is a model of the directory: each Channel gets every
// message of its own queue and of its Topic's once, with its timestamp and its highest attempts, and nsqd's files stay as they
// are.
#include <tuple>

#include "sim/plants/planted.h"
#include "tests/migration/nsqd_world.h"
#include "tests/support/findings.h"

namespace rq::migration {
namespace {

using Backlog = std::map<std::string, std::pair<std::int64_t, int>>;  // body -> timestamp and attempts at its next delivery
using Backlogs = std::map<std::pair<std::string, std::string>, Backlog>;

// A subset with repetitions, partly out of order.
std::vector<Stored> draw_queue(Random& random, const std::vector<Stored>& published, bool delivered) {
  std::vector<Stored> queue;
  const auto density = static_cast<std::uint32_t>(random.below(1025));
  for (Stored record : published) {
    for (bool again = random.chance(density); again; again = random.chance(100)) {
      record.attempts = delivered && random.chance(200) ? static_cast<std::uint16_t>(random.below(9)) : std::uint16_t{0};
      const std::size_t at = random.chance(200) ? random.below(queue.size() + 1) : queue.size();
      queue.insert(queue.begin() + static_cast<std::ptrdiff_t>(at), record);
    }
  }
  return queue;
}

Backlogs draw_directory(NsqdWorld& w, Random& random) {
  Backlogs wanted;
  std::string names;
  for (std::uint64_t t = random.between(1, 3); t > 0; --t) {
    const std::string topic = "t." + std::to_string(t);
    std::vector<Stored> published;
    for (std::uint64_t n = random.below(40); n > 0; --n) {
      // Each timestamp and each id belongs to several messages, but no two have both in common.
      const std::string body = fmt::format("{}/{}/", topic, n) + std::string(random.below(random.chance(100) ? 900 : 3), 'x');
      published.push_back({kYesterdayNs - static_cast<std::int64_t>(n / 3), n % 7, body});
    }
    const auto put = [&](const std::string& name, bool delivered, Backlog& backlog) {
      const std::vector<Stored> queue = draw_queue(random, published, delivered);
      const std::size_t finished = random.below(queue.size() / 2 + 1);
      w.put_queue(name, queue, finished, random.between(1, 30));
      for (std::size_t i = finished; i < queue.size(); ++i) {
        auto& [timestamp, attempts] = backlog[queue[i].body];
        timestamp = queue[i].timestamp_ns;
        attempts = std::max(attempts, queue[i].attempts + 1);
      }
    };
    Backlog of_topic;
    if (random.chance(600)) put(topic, false, of_topic);
    std::string channels;
    for (std::uint64_t c = random.below(4); c > 0; --c) {
      const std::string channel = "c" + std::to_string(c);
      channels += fmt::format(R"({}{{"name":"{}"}})", channels.empty() ? "" : ",", channel);
      put(topic + ":" + channel, true, wanted[{topic, channel}] = of_topic);
    }
    if (channels.empty()) wanted[{topic, "first"}] = of_topic;
    names += fmt::format(R"({}{{"name":"{}","channels":[{}]}})", names.empty() ? "" : ",", topic, channels);
  }
  w.put_names(names);
  return wanted;
}

std::string compare_backlogs(NsqdWorld& w, const Backlogs& wanted) {
  for (const auto& [name, backlog] : wanted) {
    const std::vector<sim::Message> messages = w.receive(name.first, name.second);
    Backlog got;
    for (const sim::Message& message : messages) got[message.body] = {message.timestamp_ns, message.attempts};
    if (got != backlog || messages.size() != backlog.size())
      return fmt::format("{}:{} got {} messages that differ from its {}", name.first, name.second, messages.size(),
                         backlog.size());
  }
  return w.logged("storage_damage") + w.logged("storage_repair") + w.logged("nsqd_file_") > 0 ? "damage was logged" : "";
}

void make_existing_directory(NsqdWorld& w) { w.disk().put("nsq/rustqueue-data/lost+found/kept", "a stranger's"); }

std::string run_import_seed(std::uint64_t seed, std::set<std::string> plants) {
  const sim::Planted bugs(std::move(plants));
  NsqdWorld w(seed);
  Random random = w.world().random("directory");
  const Backlogs wanted = draw_directory(w, random);
  const auto before = w.nsqd_files();
  w.bounds.run_entries = random.between(3, 60);
  w.bounds.merge_entries = random.between(1, 60);
  w.bounds.read_bytes = random.between(1, 2000);
  w.bounds.write_bytes = random.between(1, 4000);
  w.config().storage.max_segment_bytes = random.between(500, 5000);
  w.config().storage.feature_level = random.between(1, 3);
  w.config().queue.max_message_bytes = random.chance(512) ? 100 : 1000;
  const bool in_place = random.chance(512);
  if (in_place) make_existing_directory(w);

  for (std::uint64_t crashes = random.below(6); crashes > 0; --crashes) {
    sim::DiskFaults& faults = w.disk().faults;
    faults.no_space = faults.write_io_error = faults.read_io_error = faults.sync_fail = faults.no_handles =
        random.chance(400) ? 8 : 0;
    w.importer.boot();
    w.world().run_for(static_cast<std::int64_t>(random.below(120 * kMillisecond)));
    if (random.chance(300)) {
      w.importer.request_stop();
      w.world().run_for(static_cast<std::int64_t>(random.below(8 * kMillisecond)));
    }
    w.importer.kill();
    if (random.chance(512)) w.disk().power_loss();
  }
  w.disk().faults = {};
  if (const std::string why = w.import_alone(); !why.empty()) return why;
  w.disk().power_loss();
  if (!w.start()) return w.last_exit_reason();
  if (w.nsqd_files() != before) return "nsqd's files have changed";
  if (!w.files("importing", true).empty() || !w.files(".runs", true).empty()) return "temporary files are left";
  if (in_place && !w.disk().exists("nsq/rustqueue-data/lost+found/kept")) return "a stranger's file is gone";
  if (w.http("POST", "/v1/storage/scrub").status != 200) return "the scrub failed";
  return compare_backlogs(w, wanted);
}

constexpr std::uint64_t kImportSeeds = 60;

TEST(ImportSeeds, EachChannelGetsItsBacklogAfterAnyCrashes) {
  for (std::uint64_t seed = 1; seed <= kImportSeeds; ++seed) EXPECT_EQ(run_import_seed(seed, {}), "") << "seed " << seed;
}

TEST(ImportSeeds, CatchTheirPlantedBugs) {
  const auto with = [&](const char* bug) { return [&, bug](std::uint64_t seed) { return run_import_seed(seed, {bug}); }; };
  EXPECT_TRUE(some_seed_finds("messages that differ", kImportSeeds, with("import_skips_the_topic_queue")));
  EXPECT_TRUE(some_seed_finds("messages that differ", kImportSeeds, with("import_skips_a_directory_sync")));
}

// Starts the Broker and kills it right after the given change on its disk. False if it served before that.
bool crash_at_step(NsqdWorld& w, int step, bool power_loss) {
  int steps = 0;
  w.disk().on_step = [&] { ++steps; };
  w.boot();
  w.run_until([&] { return steps >= step || !w.running() || w.broker().serving(); });
  w.disk().on_step = nullptr;
  EXPECT_TRUE(w.running()) << w.last_exit_reason();
  w.kill();
  if (power_loss) w.disk().power_loss();
  return steps >= step;
}

class EveryCrashPoint : public ::testing::TestWithParam<std::tuple<bool, bool>> {};

// The publish shows that a directory which a killed import has just renamed is durable before the Broker relies on it.
TEST_P(EveryCrashPoint, OfTheFirstStartLosesAndDoublesNothing) {
  const auto [in_place, power_loss] = GetParam();
  int step = 1;
  for (bool crashed = true; crashed; ++step) {
    NsqdWorld w(static_cast<std::uint64_t>(step));
    w.config().storage.feature_level = 3;
    if (in_place) make_existing_directory(w);
    w.put_queue("t:c", numbered(1, 3));
    crashed = crash_at_step(w, step, power_loss);
    ASSERT_TRUE(w.start()) << step << ": " << w.last_exit_reason();
    ASSERT_EQ(w.publish("t", "4"), "OK");
    w.power_loss();
    ASSERT_TRUE(w.start()) << step << ": " << w.last_exit_reason();
    ASSERT_EQ(w.bodies("t", "c"), bodies_of(numbered(1, 4))) << step;
  }
  EXPECT_GT(step, 30);
}

INSTANTIATE_TEST_SUITE_P(Import, EveryCrashPoint, ::testing::Combine(::testing::Bool(), ::testing::Bool()));

TEST(CatchUpCrashes, LoseNothingAtAnyPoint) {
  int step = 1;
  for (bool crashed = true; crashed; ++step) {
    NsqdWorld w(static_cast<std::uint64_t>(step));
    w.put_queue("t:c", numbered(1, 2));
    ASSERT_EQ(w.import_alone(), "");
    w.put_queue("t:c", numbered(1, 4));
    w.put_queue("u:d", numbered(5, 6));
    crashed = crash_at_step(w, step, step % 2 == 0);
    ASSERT_TRUE(w.start()) << step << ": " << w.last_exit_reason();
    const Bodies first = w.bodies("t", "c"), second = w.bodies("u", "d");
    ASSERT_EQ(std::set(first.begin(), first.end()), (std::set<std::string>{"1", "2", "3", "4"})) << step;
    ASSERT_EQ(first.count("1"), 1u) << step;
    ASSERT_EQ(std::set(second.begin(), second.end()), (std::set<std::string>{"5", "6"})) << step;
  }
  EXPECT_GT(step, 20);
}

}  // namespace
}  // namespace rq::migration
