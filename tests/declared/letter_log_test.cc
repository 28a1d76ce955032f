// Dead letters keep their errors and original IDs for as long as they exist, and stay within their source's size limit.
#include "core/queue/jobs/letter_log.h"

#include <fmt/format.h>

#include "core/base/hex.h"
#include "core/wire/cancellation.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

struct Failing : DeclaredBroker {
  explicit Failing(std::string_view file = "[[topics]]\nname = 't'\nchannels = ['c']")
      : DeclaredBroker(file, 3, [](broker::Config& config) {
          config.queue.http_consumers = config.security.open_bodies = true;
          config.storage.max_segment_bytes = 1 << 20;
        }) {}

  static std::string error_of(const std::string& id) { return id + std::string(200, 'e'); }
  // It returns their IDs.
  Bodies fail(int count) {
    Bodies ids;
    Client& consumer = h.consumer("t", "c", 1'000, R"({"feature_negotiation":true,"reject":true})");
    while (std::ssize(ids) < count) {
      std::string lines, answers;
      const auto batch = std::min<std::ptrdiff_t>(1'000, count - std::ssize(ids));
      for (int i = 0; i < batch; ++i) lines += "x\n";
      EXPECT_EQ(h.http("POST", "/mpub?topic=t", lines).status, 200);
      for (int i = 0; i < batch; ++i) {
        const std::string& id = ids.emplace_back(consumer.message().value().id);
        answers += fmt::format("REJ {} 0 {}\n", id, error_of(id));
      }
      consumer.send(answers);
      h.run_for(500);
    }
    consumer.close();
    return ids;
  }
  // The original IDs of the letters that have the right error.
  Bodies listed() {
    Bodies ids;
    for (std::int64_t from = 1; from > 0;) {
      const auto page = json_of(h.http("GET", fmt::format("/v1/dead-letters?topic=t&channel=c&limit=1000&from={}", from)));
      for (const boost::json::value& row : page.at("messages").as_array()) {
        const boost::json::value* error = row.as_object().if_contains("error");
        if (error != nullptr && *error == error_of(row.at("first_id").as_string().c_str()).c_str())
          ids.emplace_back(row.at("first_id").as_string());
      }
      from = page.at("next").is_null() ? 0 : page.at("next").as_int64();
    }
    return ids;
  }
  std::string cancel(const std::string& id) {
    return wire::read_cancellation(h.http("POST", "/topic/cancel?topic=t&id=" + id).body).value().results.at(0).result;
  }
  std::string state(const std::string& id) {
    return wire::read_whereabouts(h.http("GET", "/v1/find?topic=t&id=" + id).body).value().channels.at(0).state;
  }
  std::size_t files() {
    std::size_t count = 0;
    for (std::uint64_t number = 1; number < 200; ++number) count += h.disk().exists(path_of(number)) ? 1 : 0;
    return count;
  }
  static std::string path_of(std::uint64_t number) { return "data/dead-letters/" + storage::letter_file_name(number); }
  void remove_older_files() {
    h.disk().remove("data/dead-letters.origins");
    h.disk().remove("data/dead-letters.errors");
  }
};

TEST(LetterLog, RecordsOutliveEveryCacheAndGoWithTheirLetters) {
  Failing b;
  const Bodies ids = b.fail(20'000);
  b.h.run_for(120'000);
  b.h.power_loss();
  ASSERT_TRUE(b.h.start());
  EXPECT_GT(b.files(), 2 * queue::LetterLog::kPagesMax);
  EXPECT_TRUE(b.listed() == ids);

  std::string spread = ids[1];
  for (std::size_t i = 100; i < ids.size(); i += 100) spread += "," + ids[i];
  EXPECT_TRUE(wire::read_cancellation(b.h.http("POST", "/topic/cancel?topic=t&id=" + spread).body).value().all("dead_letter"));
  ASSERT_EQ(b.post("/v1/dead-letters/redrive-ids?topic=t&channel=c&id=" + spread), "200");
  ASSERT_TRUE(b.h.restart());
  EXPECT_TRUE(wire::read_cancellation(b.h.http("POST", "/topic/cancel?topic=t&id=" + spread).body).value().all("cancelled"));

  ASSERT_EQ(b.post("/v1/dead-letters/purge?topic=t&channel=c"), "200");
  b.h.run_for(120'000);
  EXPECT_EQ(b.files(), queue::LetterLog::kUncollectedFiles);
}

TEST(LetterLog, AnErrorWaitsOnDiskWhileItsMoveIsRefused) {
  Failing b;
  b.h.config().queue.max_topics = 1;
  ASSERT_TRUE(b.h.restart());
  const Bodies ids = b.fail(3'000);
  b.h.power_loss();
  b.remove_older_files();
  b.h.config().queue.max_topics = 2;
  ASSERT_TRUE(b.h.start());
  b.h.run_for(5'000);
  EXPECT_TRUE(b.listed() == ids);
}

TEST(LetterLog, ALetterThatACrashCutOffIsNotTakenForAPurgedOne) {
  std::set<std::string> states;
  for (int steps = 1; steps < 60; ++steps) {
    Failing b;
    const std::string id = b.h.http("POST", "/pub?topic=t&defer=600000", "x").header("x-rustqueue-message-id");
    b.lose_power_in("/v1/dead-letters/move?topic=t&channel=c&id=" + id, steps);
    b.cancel(id);
    states.insert(b.state(id));
  }
  EXPECT_EQ(states, (std::set<std::string>{"dead_letter", "finished"}));
}

TEST(LetterLog, DamageCostsOnlyTheRecordThatItHits) {
  Failing b;
  const Bodies ids = b.fail(3);
  ASSERT_TRUE(b.h.stop());
  std::string file = b.h.disk().content(b.path_of(1));
  file[file.rfind(b.error_of(ids[1]))] ^= 1;
  b.h.disk().put(b.path_of(1), file);
  ASSERT_TRUE(b.h.start());
  EXPECT_EQ(b.logged("warn retention_file_failed"), 1u);
  EXPECT_EQ(b.listed(), (Bodies{ids[0], ids[2]}));
  EXPECT_EQ(b.state(ids[1]), "finished_or_letter");
}

TEST(LetterLog, ARecordHasItsLayoutAndAnyFlippedBitLosesOnlyThatRecord) {
  using Kind = storage::LetterRecord::Kind;
  const storage::LetterRecord first{Kind::copy, 4, 5, 6, 2, 1, 3, 7, "no"}, second{.kind = Kind::mark, .message_id = 9};
  std::string file;
  for (const storage::LetterRecord& record : {first, second}) storage::put_letter_record(file, record);
  EXPECT_EQ(to_hex(file.substr(0, 44)),
            "0304000500000006000200000000000000020000000000000001000000000000000300000000000000076e6f");
  EXPECT_FALSE(storage::decode_letter_records(bytes_of(file + "torn")).damaged);
  for (std::size_t bit = 0; bit < 8 * first.stored_bytes(); ++bit) {
    std::string damaged = file;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ 1 << bit % 8);
    const storage::LetterRecords left = storage::decode_letter_records(bytes_of(damaged));
    EXPECT_TRUE(left.damaged && left.records == std::vector{second});
  }
}

// It publishes and rejects jobs of 1 MB until the Topic is full or has had 30.
int fill_with_rejections(Failing& b, const std::string& topic, const std::string& channel) {
  const std::string names = fmt::format("?topic={}&channel={}", topic, channel);
  int accepted = 0;
  for (; accepted < 30 && b.h.http("POST", "/pub?topic=" + topic, std::string(1'000'000, 'x')).status == 200; ++accepted) {
    const std::string receipt = b.h.http("POST", "/v1/receive" + names).header("x-rustqueue-receipt");
    EXPECT_EQ(b.post("/v1/reject" + names + "&receipt=" + receipt), "200");
    b.h.run_for(200);
  }
  return accepted;
}

TEST(LetterLimit, AFullDeadLetterTopicRefusesQuietlyAndLosesNothing) {
  Failing b("[[topics]]\nname = '*'\nmax_backlog_bytes = '8MiB'\nchannels = ['c']");
  EXPECT_EQ(fill_with_rejections(b, "a.b", "c"), 18);
  ASSERT_TRUE(b.h.restart());
  b.h.run_for(5'000);
  const std::uint64_t refusals = b.h.broker().engine().metrics().dead_letter_refusals, used = b.h.disk().used();
  b.h.run_for(10'000);
  EXPECT_LE(b.h.broker().engine().metrics().dead_letter_refusals - refusals, 10u);
  EXPECT_LE(b.h.disk().used(), used);
  EXPECT_EQ(b.topic("a.b").channels.at(0).dead_letters_pending, 9u);
  EXPECT_TRUE(b.doctor_says("dead_letters_refused", "max_backlog_bytes, which is that of its source"));

  b.rewrite("[[topics]]\nname = '*'\nmax_backlog_bytes = '8MiB'\nchannels = ['c']\n[[topics]]\nname = 'a.b.c.DLQ'");
  EXPECT_EQ(json_of(b.h.http("GET", "/v1/dead-letters?topic=a.b&channel=c&limit=1")).at("depth"), 18);
}

TEST(LetterLimit, ItNeverDropsAndFollowsANameThatWasCut) {
  const std::string topic(60, 't');
  Failing b(
      fmt::format("[[topics]]\nname = '{}'\nmax_backlog_bytes = '8MiB'\noverflow = 'drop_oldest'\nchannels = ['c']", topic));
  EXPECT_EQ(fill_with_rejections(b, topic, "c"), 30);
  const auto page = json_of(b.h.http("GET", fmt::format("/v1/dead-letters?topic={}&channel=c&limit=1&body_bytes=0", topic)));
  EXPECT_EQ(page.at("depth"), 9);
  EXPECT_EQ(page.at("messages").at(0).at("position"), 1);
}

}  // namespace
}  // namespace rq::sim
