// pub, tail and peek.
#include "core/ctl/common/message.h"
#include "tests/ctl/cluster.h"
#include "tests/support/backup.h"

namespace rq::ctl::test {
namespace {

class Messages : public ThreeBrokers {
 protected:
  void once_following(std::function<void()> action) {
    meanwhile = [this, action](sim::ProgramProcess&, const Result& so_far) {
      ASSERT_TRUE(world.run_until([&] { return has(so_far.err, "following Topic"); }, 60 * kSecond)) << so_far.err;
      action();
    };
  }
};

TEST_F(Messages, LinesOfStandardInputAreMessagesHoweverTheyArrive) {
  for (const std::size_t piece : {1u, 5u, 1'000u}) {
    read_bytes = piece;
    input = "one\n\ntwo words\nlast";
    EXPECT_EQ(must("pub orders"), "published 3 messages to orders\n");
  }
  input = "a\nb\n";
  must("pub orders given");
  EXPECT_EQ(input, "a\nb\n");
  must("pub orders --whole");
  std::string expected;
  for (int i = 0; i < 3; ++i) expected += "one\ntwo words\nlast\n";
  EXPECT_EQ(must("peek orders billing --raw"), expected + "given\na\nb\n\n");
  must("pub orders later --defer 10m");
  EXPECT_EQ(must("peek orders billing --state deferred --raw"), "later\n");
}

TEST_F(Messages, PublishPrefersAnOwnerAndPassesOverOneThatRefuses) {
  tokens.admin = "the admin";
  publish(*brokers[2], "rare", 1);
  must("pub rare y");
  EXPECT_EQ(depth("rare --broker 2"), 2);
  must("drain " + address(2) + " enable" + by_address());
  must("pub rare z");
  EXPECT_EQ(depth("rare"), 3);
  EXPECT_TRUE(has(run("pub rare z --broker 2").err, "E_DRAINING"));
}

TEST_F(Messages, PeekMergesTheBrokersByAgeAcrossPages) {
  std::string expected;
  for (std::size_t round = 0; round < 4; ++round) {
    const std::string body = std::to_string(round);
    publish(*brokers[round % 3], "orders", 600, body);
    for (int i = 0; i < 600; ++i) expected += body + "\n";
  }
  EXPECT_EQ(must("peek orders billing --all --raw"), expected);
  EXPECT_EQ(lines_of(must("peek orders billing")), 21u);
  EXPECT_TRUE(run_words({"peek", "orders", "billing"}, true).out.ends_with("\n20 of 2,400 unfinished messages\n"));
  brokers[0]->kill();
  const Result partly = run("peek orders billing -o json");
  EXPECT_EQ(partly.status, 1);
  EXPECT_EQ(kube::list_at(boost::json::parse(partly.out), {"missing_brokers"}), boost::json::array{"rustqueue-0"});
}

TEST_F(Messages, PeekNamesTheHolderAndPrintsNoControlCharacters) {
  publish(*brokers[0], "orders", 1, "caf\u00e9\x1b[2J\n\u009b\x7f");
  sim::Client consumer(world, world.make_disk("consumer"), "consumer");
  ASSERT_TRUE(consumer.connect(brokers[0]->process().ip() + ":4150"));
  consumer.identify(R"({"hostname":"worker\u001b[1m"})");
  consumer.sub("orders", "billing");
  consumer.rdy(1);
  ASSERT_TRUE(consumer.wait_messages(1));
  const std::string table = run_words({"peek", "orders", "billing", "--state", "in-flight"}, true).out;
  EXPECT_TRUE(has(table, "worker\\x1b[1m (") && has(table, "caf\u00e9\\x1b[2J\\n\\xc2\\x9b\\x7f\n") && has(table, " in 1m"))
      << table;
  const std::string json = must("peek orders billing -o json");
  EXPECT_TRUE(has(json, R"("attempts":1,)") && has(json, "\"body\":\"caf\u00e9\\u001b[2J\\n\\u009b\\u007f\"")) << json;
  const Result raw = run_words({"peek", "orders", "billing", "--raw"}, true);
  EXPECT_TRUE(raw.status == 1 && has(raw.out, "caf\u00e9\\x1b[2J\n\\xc2\\x9b\\x7f\n")) << raw.out;
}

TEST(MessageText, BytesThatAreNotUtf8AreEscaped) {
  EXPECT_EQ(escaped_controls("\xff\xc0\x9b\xed\xa0\x80\xe2\x80"), R"(\xff\xc0\x9b\xed\xa0\x80\xe2\x80)");
  EXPECT_EQ(escaped_controls("\xe2\x80\xae"
                             R"({"a":"\""} )"
                             "\U0001f600"),
            R"(\xe2\x80\xae{"a":"\""} )"
            "\U0001f600");
  EXPECT_TRUE(has(message_json({.size = 1, .body = "\xff"}), R"("body":null,"body_base64":"/w==")"));
}

TEST_F(Messages, TailMissesNothingWhileBrokersRestartAndJoin) {
  publish_everywhere("orders", 1, "before");
  once_following([&] {
    publish(*brokers[0], "orders", 1, "first");
    world.run_for(kSecond);
    brokers[1]->kill();
    world.run_for(3 * kSecond);
    restart(*brokers[1]);
    publish(*brokers[1], "orders", 1, "second");
    world.run_for(3 * kSecond);
    publish(add_broker("rustqueue-3"), "orders", 1, "third");
  });
  const Result tailed = run("tail orders --count 3");
  EXPECT_EQ(tailed.status, 0) << tailed.err;
  EXPECT_EQ(tailed.out, "first\nsecond\nthird\n");
  EXPECT_TRUE(has(tailed.err, "rustqueue-1: following again\n")) << tailed.err;
  EXPECT_EQ(depth("orders billing"), 5);
}

TEST_F(Messages, TailStartsOverInALogThatWasRestoredAndHasGrownPastItsPosition) {
  sim::BrokerProcess& broker = *brokers[0];
  publish(broker, "orders", 1, "old");
  broker.kill();
  const sim::Backup backup(broker.process().disk());
  restart(broker);
  meanwhile = [&](sim::ProgramProcess& tail, const Result& so_far) {
    ASSERT_TRUE(world.run_until([&] { return has(so_far.err, "following Topic"); }, 60 * kSecond));
    publish(broker, "orders", 2, "lost");
    world.run_for(kSecond);
    tail.process().stand_still(2 * kSecond);
    broker.kill();
    backup.restore();
    restart(broker);
    publish(broker, "orders", 3, "new");
  };
  EXPECT_EQ(run_words({"tail", "orders", "--count", "5"}, false, 60 * kSecond).out, "lost\nlost\nnew\nnew\nnew\n");
}

TEST_F(Messages, PeekReportsATopicThatIsCreatedAgainBetweenItsPages) {
  publish(*brokers[0], "unrouted", 1'500, "old");
  meanwhile = [&](sim::ProgramProcess& peek, const Result&) {
    const auto served = [&] { return brokers[0]->broker().http_server().rendered_bytes(); };
    const std::uint64_t before = served();
    ASSERT_TRUE(world.run_until([&] { return served() > before + 100'000; }, 10 * kSecond));
    peek.process().stand_still(3 * kSecond);
    sim::Client admin(world, world.make_disk("admin"), "admin");
    ASSERT_TRUE(admin.connect(address(0), ""));
    admin.send("POST /topic/delete?topic=unrouted HTTP/1.0\r\nAuthorization: Bearer the admin\r\n\r\n");
    ASSERT_TRUE(admin.wait_closed());
    publish(*brokers[0], "unrouted", 1'500, "new");
  };
  const Result listed = run("peek unrouted --all --raw --direct");
  EXPECT_EQ(listed.status, 1);
  EXPECT_TRUE(has(listed.err, "created again or restored")) << listed.err;
  EXPECT_FALSE(has(listed.out, "new"));
}

TEST_F(Messages, TailSubscribesWhereABrokerWithholdsBodies) {
  sim::BrokerProcess& open = add_broker("open", false);
  publish(open, "orders", 1, "before");
  const std::string place = " --brokers " + open.process().ip();
  EXPECT_TRUE(has(run("peek orders" + place).err, "only if it has an admin token"));
  once_following([&] {
    world.run_for(100 * kSecond);  // heartbeats
    publish(open, "orders", 300, "new");
  });
  const Result tailed = run("tail orders --count 300" + place);
  EXPECT_EQ(tailed.err, "following Topic orders on 1 of 1 Broker\n");
  EXPECT_EQ(tailed.out.size(), 300 * 4u);
  EXPECT_EQ(depth("orders" + place), 301);
}

}  // namespace
}  // namespace rq::ctl::test
