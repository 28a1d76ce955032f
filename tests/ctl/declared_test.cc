// Rewinds, and what the commands show and refuse for declared Topics.
#include <algorithm>
#include <cstdlib>

#include "core/ctl/change/rewind.h"
#include "services/rustqueuectl/since.h"
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

constexpr const char* kOrdersFile = R"(
[[topics]]
name = "orders"
keep_finished_seconds = "24h"
channels = [{ name = "billing", max_deliveries = 5 }, { name = "shipping", max_deliveries = 0 }]
[[topics]]
name = "small*"
max_backlog_bytes = 3000
keep_finished_seconds = "1h"
[[topics]]
name = "prices"
ttl_seconds = 30
)";

class Declared : public ThreeBrokers {
 protected:
  Declared() : ThreeBrokers(kOrdersFile) {}

  // Finishes all that the Channel has on every Broker, and returns the first byte of each body, sorted.
  std::string consume_all(std::string_view channel, std::string_view topic = "orders") {
    std::string bodies;
    for (const auto& broker : brokers) {
      sim::Client client(world, world.make_disk("consumer"), "consumer-" + std::to_string(++processes));
      EXPECT_TRUE(client.connect(broker->process().ip() + ":4150"));
      client.sub(topic, channel);
      client.rdy(100);
      while (const auto message = client.message(1'000)) {
        bodies += message->body.front();
        client.fin(message->id);
      }
    }
    std::ranges::sort(bodies);
    return bodies;
  }
  // Each Broker gets "a" an hour ago and "b" twice just now, and both Channels finish them.
  void make_history() {
    publish_everywhere("orders", 1, "a");
    world.run_for(3'600 * kSecond);
    publish_everywhere("orders", 2, "b");
    ASSERT_EQ(consume_all("billing"), "aaabbbbbb");
    ASSERT_EQ(consume_all("shipping"), "aaabbbbbb");
  }
  void rewrite(std::size_t broker, const std::string& file) {
    brokers[broker]->process().disk().put("topics.toml", file);
    world.run_for(5 * kSecond);
  }
};

TEST_F(Declared, ARewindOfATopicWithLongDelaysSaysThatItSelectsByThePublish) {
  make_history();
  rewrite(1, "[[topics]]\nname = 'orders'\nkeep_finished_seconds = '24h'\nmax_defer_seconds = '30d'");
  EXPECT_TRUE(has(run("channel rewind orders billing --to 30m").err, "selects by the time of the publish"));
  EXPECT_FALSE(has(run("channel rewind orders billing --to oldest").err, "Warning"));
}

TEST_F(Declared, ARewindShowsItsCountAsksAndDeliversExactlyItsRangeToOneChannel) {
  make_history();
  const Result unattended = run("channel rewind orders billing --to 30m");
  EXPECT_TRUE(unattended.err.starts_with("This delivers 6 messages since ") &&
              has(unattended.err,
                  " to the Channel orders/billing on 3 Brokers, 6 of them again, and disconnects 3 consumers.\n"
                  "Error: nothing was changed"))
      << unattended.err;
  EXPECT_EQ(depth("orders billing"), 0);
  typed = "y\n";
  EXPECT_TRUE(
      must("channel rewind orders billing --to 30m").starts_with("rewound Channel orders/billing on 3 of 3 Brokers; it gets 6 "));
  EXPECT_EQ(consume_all("billing"), "bbbbbb");
  EXPECT_EQ(consume_all("shipping"), "");
  must("channel rewind orders billing --to oldest --yes");
  EXPECT_EQ(consume_all("billing"), "aaabbbbbb");
  EXPECT_EQ(run("channel rewind orders biling --to 1h").err, "Error: no Broker has the Channel orders/biling\n");
  EXPECT_TRUE(has(run("channel rewind orders billing --to 2200-01-01T00:00Z --yes").err, "is in the future"));
  EXPECT_EQ(run("channel rewind orders billing --to yesterday").status, 2);
}

TEST_F(Declared, AResumedRewindKeepsItsTimeAndLeavesTheOtherBrokersAlone) {
  make_history();
  brokers[1]->kill();
  const Result partly = run("channel rewind orders billing --to 30m --yes");
  ASSERT_EQ(partly.status, 1);
  restart(*brokers[1]);
  EXPECT_EQ(consume_all("billing"), "bbbb");
  world.run_for(3'600 * kSecond);
  const std::size_t at = partly.err.rfind(": rustqueuectl ");
  ASSERT_NE(at, std::string::npos) << partly.err;
  must(partly.err.substr(at + 15));
  EXPECT_EQ(consume_all("billing"), "bb");
}

TEST_F(Declared, CreateFromStartsInThePastAndNeverRewindsAChannelThatExists) {
  make_history();
  EXPECT_TRUE(has(run("channel create orders audit --from 30m").err, "This delivers 6 messages since "));
  EXPECT_EQ(run("peek orders audit").status, 1);
  EXPECT_TRUE(must("channel create orders audit --from 30m --yes")
                  .starts_with("created Channel orders/audit on 3 of 3 Brokers; it gets 6 "));
  EXPECT_EQ(consume_all("audit"), "bbbbbb");
  EXPECT_EQ(must("channel create orders audit --from oldest"),
            "Channel orders/audit already exists on 3 of 3 Brokers; where it existed, only `channel rewind` moves it back\n");
  EXPECT_EQ(consume_all("audit"), "");
}

TEST_F(Declared, AResumedCreateFromDeliversTheHistoryEvenIfAWorkerCameFirst) {
  make_history();
  world.run_for(600 * kSecond);
  for (const std::string channel : {"subscribed", "untouched"}) {
    brokers[1]->kill();
    const Result partly = run("channel create orders " + channel + " --from oldest --yes");
    ASSERT_EQ(partly.status, 1);
    EXPECT_FALSE(has(run("channel create orders billing --from oldest --yes").err, "rustqueuectl channel rewind"));
    restart(*brokers[1]);
    world.run_for(600 * kSecond);
    std::string bodies = channel == "subscribed" ? consume_all(channel) : "";
    constexpr std::string_view kProgram = " rustqueuectl ";
    for (std::size_t at = 0; (at = partly.err.find(kProgram, at)) != std::string::npos;) {
      at += kProgram.size();
      must(partly.err.substr(at, partly.err.find(';', at) - at));
    }
    bodies += consume_all(channel);
    std::ranges::sort(bodies);
    EXPECT_EQ(bodies, "aaabbbbbb") << channel;
  }
}

TEST_F(Declared, ADrainSaysWhetherItsBrokerCanBeRemoved) {
  tokens.admin = "the admin";
  make_history();
  const std::string line = "drain " + address(1) + " enable" + by_address();
  EXPECT_TRUE(has(run(line).err, "It cannot be removed yet, and stores 3 messages. It waits for "));
  world.run_for(600 * kSecond);
  EXPECT_EQ(run(line).err,
            "It is drained, and can be removed. Rewinds will then miss 3 finished messages in its replay window.\n");
  brokers[1]->process().wall_offset_ns += 86'400 * kSecond;
  world.run_for(30 * kSecond);
  EXPECT_EQ(run(line).err, "It stores no messages, and can be removed.\n");
}

TEST_F(Declared, ARewindWarnsOfAShortHistoryAndOfTheLimit) {
  create("small");
  for (int round = 0; round < 4; ++round) {
    publish(*brokers[0], "small", 1, std::string(1'000, 'x'));
    consume_all("billing", "small");
    consume_all("shipping", "small");
  }
  EXPECT_TRUE(has(run("channel rewind small billing --to oldest").err, "\nWarning: on rustqueue-0 the backlog of "));
  world.run_for(2 * 3'600 * kSecond);
  EXPECT_TRUE(has(run("channel rewind small billing --to 3h --yes").err, "\nWarning: rustqueue-0 keeps nothing from before "));
}

TEST_F(Declared, DeclaredNamesAndTtlsAreRefusedBeforeAnyBrokerChanges) {
  rewrite(0, "topics = []");
  for (const char* line : {"topic delete orders --yes", "channel delete orders billing --yes"})
    EXPECT_TRUE(run(line).err.starts_with("Error: the topics file declares the ")) << line;
  EXPECT_TRUE(has(must("topics orders"), "billing\trustqueue-0\t"));
  EXPECT_TRUE(run("topic configure prices --reliable").err.starts_with("Error: the topics file sets the TTL of Topic prices"));
  must("topic configure prices --ttl 30s");
  create("small");
  must("topic delete small --yes");  // A prefix declares no name.
}

TEST_F(Declared, TopicsShowsTheHomeTheNextTickAndTheLimitBehindABacklog) {
  const std::string file =
      "[[topics]]\nname = 'nightly'\nschedule = '@yearly'\n"
      "channels = [{ name = 'run', rate = '1/h', max_running = 3 }]\nhome = " +
      std::to_string(brokers[0]->config.node.id);
  for (std::size_t i = 0; i < brokers.size(); ++i) rewrite(i, file);
  publish(*brokers[0], "nightly", 3);
  sim::Client worker(world, world.make_disk("worker"), "worker");
  ASSERT_TRUE(worker.connect(brokers[0]->process().ip() + ":4150"));
  worker.sub("nightly", "run");
  worker.rdy(3);
  world.run_for(kSecond);
  const std::string detail = run_words({"topics", "nightly"}, true).out, overview = run_words({"topics"}, true).out;
  for (const char* part : {"run (rate: 1/h, max_running: 3)\n", "Channel run is limited by its rate of 1/h",
                           "\nHome: the Broker with node ID ", "\nSchedule: @yearly (UTC)\nNext tick: 2028-01-01T00:00:00Z\n"})
    EXPECT_TRUE(has(detail, part)) << detail;
  for (const char* part : {"HOME  NEXT TICK", "run (limited by rate)", "2028-01-01T00:00:00Z"})
    EXPECT_TRUE(has(overview, part)) << overview;
  const kube::Json topic = kube::list_at(boost::json::parse(must("topics nightly -o json")), {"topics"}).at(0);
  EXPECT_EQ(kube::number_at(topic, {"declared", "rustqueue-0", "next_tick_at_ms"}), 1'830'297'600'000);
  EXPECT_EQ(kube::text_at(kube::list_at(topic, {"channels"}).at(0), {"limited_by"}), "rate");
}

TEST_F(Declared, TopicsShowsTheLongestLease) {
  for (std::size_t i = 0; i < brokers.size(); ++i) rewrite(i, "[[topics]]\nname = 'orders'\nmax_lease_seconds = '4h'");
  EXPECT_TRUE(has(run_words({"topics", "orders"}, true).out, "\nLongest lease: 4 h\n"));
}

TEST_F(Declared, TopicsAndDoctorShowTheSettingsAndTheUseOfTheLimit) {
  EXPECT_EQ(run("doctor").status, 0);
  EXPECT_TRUE(has(run_words({"topics", "orders"}, true).out,
                  "\nDeclared Channels: billing (deliveries: 5), shipping (deliveries: no limit)\n"));
  create("small");
  publish(*brokers[1], "small", 1, std::string(2'500, 'x'));
  EXPECT_TRUE(has(run("doctor").out, "topic_filling\tsmall\t"));
  publish(*brokers[1], "small", 1, std::string(500, 'x'));
  publish(*brokers[1], "small", 1);
  const std::string findings = run("doctor").out, table = run_words({"topics", "small"}, true).out;
  EXPECT_TRUE(has(findings, "topic_full\tsmall\t") && has(findings, " on rustqueue-1, and refuses publishes there")) << findings;
  EXPECT_TRUE(has(table, "REWINDS TO") && has(table, "refuses (1 so far)")) << table;
  const kube::Json topic = kube::list_at(boost::json::parse(must("topics small -o json")), {"topics"}).at(0);
  EXPECT_GE(kube::number_at(topic, {"declared", "rustqueue-1", "backlog_bytes"}), 3'000);
  EXPECT_TRUE(kube::number_at(topic, {"declared", "rustqueue-1", "rewindable_since_ms"}));
}

TEST_F(Declared, DoctorNamesTheBrokersWhoseFileDiffersIsInvalidOrIsMissing) {
  rewrite(0, "topics = []");
  topics_file.reset();
  add_broker("rustqueue-3");
  std::string findings = run("doctor").out;
  EXPECT_TRUE(has(findings, "topics_file_differs\trustqueue-0\tits topics file differs from that of rustqueue-1")) << findings;
  EXPECT_TRUE(has(findings, "topics_file_differs\trustqueue-3\tit applies no topics file")) << findings;
  rewrite(2, "[[topics]]\nname = 'orders'\noverflow = 'never'\n");
  findings = run("doctor").out;
  EXPECT_TRUE(has(findings, "topics_file_invalid\trustqueue-2\t") && has(findings, "overflow")) << findings;
}

TEST_F(Declared, DoctorNamesASlipInTheFileAndTheMessageThatFillsALimit) {
  create("small");
  must("pub small later --defer 1h --broker rustqueue-0");
  publish(*brokers[0], "small", 3, std::string(1'000, 'x'));
  consume_all("billing", "small");
  consume_all("shipping", "small");
  rewrite(1, "[[topics]]\nname = 'orders'\noverflow = 'drop_oldest'\n");
  const std::string findings = run("doctor").out;
  for (const char* part :
       {"topics_file_doubtful\trustqueue-1\t", "history_shortened\torders\t", "has not finished the message ", "use level 3"})
    EXPECT_TRUE(has(findings, part)) << part << findings;
}

TEST_F(Declared, ARedriveWithoutSpaceSaysHowToGoOn) {
  publish(*brokers[0], "orders.billing.DLQ", 3, std::string(1'000, 'l'));
  brokers[0]->process().disk().fill_up();
  world.run_for(2 * kSecond);
  EXPECT_PRED2(has, run("dead-letters redrive orders billing").err, "let the consumers finish, wait for the bootstrap window");
}

TEST_F(Declared, DoctorLeadsOutOfATopicThatAFullDeadLetterTopicHasFilled) {
  const std::string file =
      "[[topics]]\nname = 'o'\nmax_backlog_bytes = 3000\nchannels = [{ name = 'c', max_deliveries = 1 }]\n"
      "[[topics]]\nname = 'o.c.DLQ'\nmax_backlog_bytes = ";
  rewrite(0, file + "3000");
  publish(*brokers[0], "o.c.DLQ", 3, std::string(1'000, 'l'));
  publish(*brokers[0], "o", 3, std::string(1'000, 'x'));
  sim::Client client(world, world.make_disk("consumer"), "failing");
  ASSERT_TRUE(client.connect(brokers[0]->process().ip() + ":4150"));
  client.sub("o", "c");
  client.rdy(3);
  const std::string poison = client.message(1'000).value().id;
  client.send("REQ " + poison + " 0\n");
  while (const auto message = client.message(1'000)) client.fin(message->id);
  client.close();
  world.run_for(150 * kSecond);

  std::string findings = run("doctor").out;
  for (const char* part : {"dead_letters_refused\to/c\t", "in o.c.DLQ on rustqueue-0,", "raise its max_backlog_bytes",
                           "topic_full\to\t", "its Channel c holds dead letters", "redrive its dead letters"})
    EXPECT_TRUE(has(findings, part)) << part << findings;
  EXPECT_FALSE(has(findings, "dead-letters move") || has(findings, "give it a Channel")) << findings;
  EXPECT_TRUE(has(must("peek o c"), poison));
  EXPECT_PRED2(has, run("dead-letters move o c " + poison).err, "the dead-letter Topic of o/c has no room");
  for (const char* line : {"dead-letters list", "dead-letters list o c"})
    EXPECT_PRED2(has, run(line).err, "Channel o/c has 1 more message pending") << line;
  EXPECT_PRED2(has, must("dead-letters redrive o c"), "including 1 refused message in the Channel");

  sim::Client healed(world, world.make_disk("healed"), "healed");
  ASSERT_TRUE(healed.connect(brokers[0]->process().ip() + ":4150"));
  healed.sub("o", "c");
  healed.rdy(3);
  while (const auto message = healed.message(2'000)) healed.fin(message->id);
  EXPECT_EQ(depth("o c"), 0);
  publish(*brokers[0], "o", 1);
  world.run_for(60 * kSecond);
  findings = run("doctor").out;
  EXPECT_FALSE(has(findings, "dead_letters_refused") || has(findings, "topic_full")) << findings;
}

TEST_F(Declared, RefusedMessagesAreRedrivenByIdAndPurgedOnlyOnRequest) {
  rewrite(0,
          "[[topics]]\nname = 'o'\nchannels = [{ name = 'c', max_deliveries = 1 }]\n"
          "[[topics]]\nname = 'o.c.DLQ'\nmax_backlog_bytes = 3000");
  publish(*brokers[0], "o.c.DLQ", 3, std::string(1'000, 'l'));
  publish(*brokers[0], "o", 4);
  sim::Client client(world, world.make_disk("consumer"), "failing");
  ASSERT_TRUE(client.connect(brokers[0]->process().ip() + ":4150"));
  client.sub("o", "c");
  client.rdy(4);
  std::string id;
  while (const auto message = client.message(1'000)) client.req(id = message->id, 0);
  must("dead-letters redrive o c --id " + id);
  EXPECT_EQ(client.message(1'000).value().id, id);
  EXPECT_PRED2(has, must("dead-letters redrive o c --limit 1"), "redrove 1 dead letter ");
  EXPECT_PRED2(has, run("dead-letters purge o c").err, "discards 3 dead letters");
  EXPECT_PRED2(has, must("dead-letters purge o c --with-refused --yes"), "purged 5 dead letters");
  EXPECT_EQ(depth("o c"), 2);
}

TEST_F(Declared, DoctorAndARewindNameAReleasedHistoryUntilItIsCompleteAgain) {
  rewrite(0, "[[topics]]\nname = 'o'\nkeep_finished_seconds = 600\nchannels = ['c']");
  publish(*brokers[0], "o", 3);
  consume_all("c", "o");
  world.run_for(200 * kSecond);
  for (const bool full : {true, false}) {
    brokers[0]->process().disk().claims_full = full;
    world.run_for(10 * kSecond);
  }
  EXPECT_PRED2(has, run("doctor").out, "history_released\to\t");
  const std::string warning = run("channel rewind o c --to 5m --yes").err;
  EXPECT_TRUE(has(warning, "for lack of disk space") && !has(warning, "Declare")) << warning;
  world.run_for(400 * kSecond);
  EXPECT_FALSE(has(run("doctor").out, "history_released"));
}

TEST_F(Declared, ARewindThatDoesNotFitOneBrokerChangesNoneAndNamesATime) {
  make_history();
  rewrite(1, "[[topics]]\nname = 'orders'\nkeep_finished_seconds = '24h'\nmax_backlog_bytes = 200\noverflow = 'drop_oldest'");
  const Result refused = run("channel rewind orders billing --to oldest --yes");
  ASSERT_EQ(refused.status, 1);
  EXPECT_EQ(depth("orders billing"), 0);
  const std::string advice = refused.err.substr(refused.err.rfind("--to "));
  must("channel rewind orders billing --yes " + advice.substr(0, advice.find('\n')));
  EXPECT_TRUE(consume_all("billing").ends_with("bbbbbb"));
}

TEST_F(Declared, OnlyATerminalIsAskedBeforeHistoryGoesOrLettersReturn) {
  make_history();
  publish_everywhere("orders.billing.DLQ", 3, "l");
  for (const auto& [command, count] : {std::pair("topic configure orders --ttl 2s", "a history of 9 messages"),
                                       std::pair("dead-letters redrive orders billing", "9 dead letters")}) {
    typed = "n\n";
    const Result asked = run(command);
    EXPECT_TRUE(has(asked.err, count) && has(asked.err, "cancelled")) << asked.err;
  }
  typed = {};
  EXPECT_EQ(must("dead-letters redrive orders billing --limit 4"),
            "redrove 4 dead letters to Channel orders/billing on 2 of 3 Brokers (the other had nothing to do)\n");
  EXPECT_EQ(depth("orders billing"), 4);
  must("channel empty orders billing --yes");
  must("topic configure orders --ttl 2s");
}

TEST_F(Declared, ARedriveThatMeetsTheLimitResumesWithTheRestOfItsCount) {
  create("small");
  rewrite(0, "[[topics]]\nname = 'small'\nmax_backlog_bytes = 3000\noverflow = 'drop_oldest'");
  publish(*brokers[0], "small.billing.DLQ", 9, std::string(1'000, 'x'));
  const Result stopped = run("dead-letters redrive small billing --limit 5 --yes");
  EXPECT_TRUE(has(stopped.out, "redrove 2 ") && has(stopped.err, " --limit 3 --yes --up-to ")) << stopped.out << stopped.err;
}

TEST(RewindTimes, AreReadAsPeopleWriteThem) {
  const auto read = [](const char* text) {
    const std::optional<Since> since = service::read_since(text);
    return since ? since_text(resolve(*since, WallTime{1'772'375'400 * kSecond})) : "refused";
  };
  for (const char* text :
       {"2h", " 2H ", "120m", "7200", "2 hours ago", "2026-03-01T12:30:00Z", "2026-03-01 12:30 UTC", "2026-03-01t13:30+01",
        "2026-03-01 07:00:00 -0530", "1772368200", "1772368200000", "-2h", "1772368200000000000", "2026/03/01 12:30:00 UTC"})
    EXPECT_EQ(read(text), "2026-03-01T12:30:00Z") << text;
  EXPECT_EQ(read("2026-03-01T12:30:00.25Z"), "2026-03-01T12:30:00.250Z");
  EXPECT_EQ(read("Oldest"), "oldest");
  for (const char* text : {"0", "-0", "25:30", "11.30", "12:30Z", "2026-03-01T11:30+99", "2026-03-01T11:30+01:60", "2026-02-30",
                           "1970-01-01T00:00Z", "01.03.2026", "1772368200000000", "99999999d"})
    EXPECT_EQ(read(text), "refused") << text;
  const std::string zone = std::getenv("TZ") == nullptr ? "" : std::getenv("TZ");
  setenv("TZ", "CET-1", 1);
  EXPECT_EQ(read("2026-03-01 13:30"), "2026-03-01T12:30:00Z");
  EXPECT_EQ(read("202603011330"), "2026-03-01T12:30:00Z");
  EXPECT_EQ(read("20260301"), "2026-02-28T23:00:00Z");
  EXPECT_EQ(read("31536000"), "2025-03-01T14:30:00Z");
  EXPECT_TRUE(read("9:30").ends_with("T08:30:00Z"));
  for (const char* text : {"1130", "6M ago", "20260230", "202602301200"}) EXPECT_NE(service::since_doubt(text), "") << text;
  for (const char* text : {"2h", "oldest", "20260301", "202603011330", "1772368200"})
    EXPECT_EQ(service::since_doubt(text), "") << text;
  for (const char* missing : {"Mars/Olympus_Mons", ":Mars/Olympus_Mons", "/no/such/zone", "Mars/GMT+5"}) {
    setenv("TZ", missing, 1);
    for (const char* text : {"2026-03-01 13:30", "20260301", "9:30"}) EXPECT_NE(service::since_refusal(text), "") << text;
    for (const char* text : {"2h", "oldest", "1772368200", "2026-03-01T12:30Z", "2026-03-01 07:30 -05"})
      EXPECT_EQ(service::since_refusal(text), "") << text;
  }
  for (const char* complete : {"", "UTC", "Etc/UTC", "EST5", "CET-1CEST,M3.5.0,M10.5.0/3", "<+03>-3"}) {
    setenv("TZ", complete, 1);
    EXPECT_EQ(service::since_refusal("2026-03-01 13:30"), "") << complete;
  }
  zone.empty() ? unsetenv("TZ") : setenv("TZ", zone.c_str(), 1);
}

}  // namespace
}  // namespace rq::ctl::test
