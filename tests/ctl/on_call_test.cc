// What the commands answer during an incident.
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

class OnCall : public ThreeBrokers {
 protected:
  std::unique_ptr<sim::Client> consume(std::size_t broker, const std::string& host, std::string_view channel, int ready) {
    auto client = std::make_unique<sim::Client>(world, world.make_disk(host), host);
    EXPECT_TRUE(client->connect(brokers[broker]->process().ip() + ":4150"));
    client->identify(R"({"msg_timeout":900000,"heartbeat_interval":60000,"hostname":")" + host + R"("})");
    client->sub("orders", channel);
    client->rdy(ready);
    return client;
  }
  boost::json::array rows(const std::string& line, std::string_view member) {
    return kube::list_at(boost::json::parse(must(line + " -o json")), {member});
  }
  std::string letter(std::size_t index) {
    return std::string(kube::text_at(rows("dead-letters list orders billing", "messages").at(index), {"id"}));
  }
  void add_letters(std::initializer_list<const char*> bodies) {
    for (const char* body : bodies) publish(*brokers[0], "orders.billing.DLQ", 1, body);
  }
  std::string letters(const std::string& flags = {}) { return must("dead-letters list orders billing --raw" + flags); }
  void crash() {
    brokers[0]->kill();
    restart(*brokers[0]);
  }
};

TEST_F(OnCall, ABrokerThatRefusesIsNotSaidToBeOutOfReach) {
  tokens.admin = "wrong";
  for (const std::string line : {"channel rewind orders billing --to 1h --yes", "peek orders"}) {
    const Result result = run(line + by_address());
    EXPECT_TRUE(has(result.err, "Error: no Broker accepted the request")) << line << ": " << result.err;
  }
}

TEST_F(OnCall, ClientsShowsTheConsumerThatHoldsMessagesFirst) {
  publish_everywhere("orders", 3);
  const auto working = consume(0, "working", "billing", 10), stuck = consume(2, "stuck", "shipping", 2);
  for (int i = 0; i < 3; ++i) working->fin(working->message().value().id);
  world.run_for(40 * kSecond);
  const boost::json::array all = rows("clients", "clients");
  ASSERT_EQ(all.size(), 2u);
  EXPECT_EQ(kube::text_at(all[0], {"hostname"}), "stuck");
  EXPECT_EQ(kube::number_at(all[0], {"in_flight"}), 2);
  EXPECT_GE(kube::number_at(all[0], {"unanswered_seconds"}), 39);
  EXPECT_EQ(kube::number_at(all[1], {"unanswered_seconds"}), 0);
  const std::string table = run_words({"clients", "orders"}, true).out;
  EXPECT_TRUE(has(table, "  never  ") && has(table, "s ago  ") && has(table, "\n2 consumer connections\n")) << table;
  EXPECT_EQ(rows("clients orders billing", "clients").size(), 1u);
  EXPECT_TRUE(has(must("topics orders"), "shipping\trustqueue-2\t1\t40s\t2\t0\t0\t0\tfalse\t1\t-\n")) << must("topics orders");
  EXPECT_EQ(run("clients orders biling").err, "Error: no Broker has the Channel orders/biling\n");
  brokers[0]->kill();
  const Result partly = run("clients");
  EXPECT_EQ(partly.status, 1);
  EXPECT_TRUE(has(partly.out, "stuck") && partly.err.starts_with("rustqueue-0: ")) << partly.err;
}

TEST_F(OnCall, APausedTopicShowsInEachOfItsRows) {
  must("topic pause orders");
  must("channel pause orders billing");
  const std::string shown = must("topics orders");
  EXPECT_TRUE(has(shown, "billing\trustqueue-1\t0\t-\t0\t0\t0\t0\ttrue\t") &&
              has(shown, "shipping\trustqueue-1\t0\t-\t0\t0\t0\t0\ttopic\t"))
      << shown;
  EXPECT_FALSE(has(shown, "false"));
}

TEST_F(OnCall, TopicsSortByTheirBytes) {
  publish_everywhere("orders", 5);
  publish(*brokers[1], "blobs", 1, std::string(100'000, 'b'));
  EXPECT_EQ(kube::text_at(rows("topics --sort stored", "topics").at(0), {"name"}), "orders");
  EXPECT_EQ(kube::text_at(rows("topics --sort disk", "topics").at(0), {"name"}), "blobs");
  EXPECT_EQ(rows("topics --sort disk --broker 0", "topics").size(), 1u);
  EXPECT_TRUE(has(run_words({"topics"}, true).out, " 97 KiB "));
  EXPECT_TRUE(has(run_words({"stats"}, true).out, " FREE "));
}

TEST_F(OnCall, BrokersShowsFreeSpaceAndFailsForOneThatIsDown) {
  EXPECT_GT(kube::number_at(boost::json::parse(must("brokers -o json" + by_address())).at(2), {"disk_available_bytes"}), 0);
  brokers[1]->kill();
  const Result listed = run("brokers" + by_address());
  EXPECT_EQ(listed.status, 1);
  EXPECT_EQ(lines_of(listed.out), 4u);
  EXPECT_EQ(listed.err, "Error: no response from " + address(1) + "\n");
}

TEST_F(OnCall, CreateSaysWhatExistedAndWhatItChanged) {
  EXPECT_EQ(must("channel create orders billing"), "Channel orders/billing already exists on 3 of 3 Brokers\n");
  must("topic create prices --ttl 30s --broker 0");
  EXPECT_EQ(must("topic create prices --ttl 30s"),
            "created Topic prices with a TTL of 30s on 2 of 3 Brokers; it already existed on 1\n");
  EXPECT_TRUE(must("topics prices").ends_with("\t30s\n"));
  EXPECT_EQ(must("topic create prices --reliable"),
            "Topic prices already exists on 3 of 3 Brokers; set reliable delivery, in place of a TTL of 30s\n");
  EXPECT_EQ(must("topic configure prices --ttl 1m"),
            "set a TTL of 1m0s for Topic prices on 3 of 3 Brokers, in place of reliable delivery\n");
}

TEST_F(OnCall, ARefusedDelayNamesTheLimit) { EXPECT_TRUE(has(run("pub orders x --defer 2h").err, "0 to 3600000 ms")); }

TEST_F(OnCall, ARedriveOfNothingSaysOnlyThat) {
  const Result nothing = run("dead-letters redrive orders billing");
  EXPECT_EQ(nothing.status, 0);
  EXPECT_EQ(nothing.out + nothing.err, "Channel orders/billing has no dead letters\n");
}

TEST_F(OnCall, ALetterHasItsCauseUntilItsBrokerRestarts) {
  publish(*brokers[0], "orders", 2);
  must("dead-letters move orders billing " + std::string(kube::text_at(rows("peek orders billing", "messages").at(0), {"id"})));
  const auto failing = consume(0, "failing", "billing", 1);
  for (int i = 0; i < 15; ++i) failing->send("REQ " + failing->message().value().id + " 0\n");
  world.run_for(kSecond);
  const boost::json::array listed = rows("dead-letters list orders billing", "messages");
  ASSERT_EQ(listed.size(), 2u);
  EXPECT_EQ(kube::text_at(listed[0], {"cause"}), "moved");
  EXPECT_EQ(kube::text_at(listed[1], {"cause"}), "attempts");
  EXPECT_TRUE(has(must("dead-letters list orders billing"), "\twaiting\t15\t"));
  for (const char* line : {"dead-letters list", "dead-letters list orders"})
    EXPECT_TRUE(has(must(line), "\norders\tbilling\t2\t")) << must(line);
  crash();
  const std::string later = must("dead-letters list orders billing");
  EXPECT_TRUE(has(later, "\twaiting\t15\t") && has(later, "\tx\tattempts\t0001")) << later;
}

TEST_F(OnCall, OneLetterIsRedrivenFromAnyPlace) {
  add_letters({"a", "b", "c", "d"});
  const std::string b = letter(1);
  const Result middle = run("dead-letters redrive orders billing --id " + b);
  EXPECT_EQ(middle.out, "redrove 1 dead letter to Channel orders/billing on 1 of 3 Brokers (the others had nothing to do)\n");
  EXPECT_EQ(middle.err, "");
  crash();
  EXPECT_EQ(letters(), "a\nc\nd\n");
  EXPECT_TRUE(has(must("dead-letters list"), "\tbilling\t3\t"));
  EXPECT_TRUE(has(run("dead-letters redrive orders billing --id " + b).err, "no Broker has a dead letter " + b));
  EXPECT_EQ(run("dead-letters redrive orders billing --id " + letter(0)).err, "");
  crash();
  EXPECT_EQ(letters(), "c\nd\n");
  must("dead-letters redrive orders billing --id " + letter(1));
  must("dead-letters redrive orders billing");
  crash();
  EXPECT_EQ(letters(), "");
  EXPECT_EQ(must("peek orders billing --raw"), "b\na\nd\nc\n");
  EXPECT_EQ(depth("orders shipping"), 0);
}

TEST_F(OnCall, ALetterThatWasRedrivenAloneIsLeftOutOfAPurgeAndANewChannel) {
  add_letters({"a", "b", "c"});
  must("dead-letters redrive orders billing --id " + letter(1));
  EXPECT_TRUE(run("dead-letters purge orders billing").err.starts_with("This discards 2 dead letters"));
  must("channel create orders.billing.DLQ kept");
  const std::string c(kube::text_at(rows("dead-letters list orders billing --via kept", "messages").at(1), {"id"}));
  EXPECT_EQ(run("dead-letters redrive orders billing --via kept --id " + c).err, "");
  crash();
  EXPECT_EQ(letters(" --via kept"), "a\n");
  EXPECT_EQ(must("peek orders billing --raw"), "b\nc\n");
}

TEST_F(OnCall, DoctorShowsTheMessagesBeforeItOffersToDeleteThem) {
  publish(*brokers[0], "ordres", 1);
  world.run_for(70 * kSecond);
  const std::string said = run_words({"doctor"}, true).out;
  EXPECT_TRUE(has(said, "has kept 1 message for")) << said;
  EXPECT_TRUE(
      said.ends_with("\n  $ rustqueuectl peek ordres\n  Only if nobody needs these messages, because it discards them:\n"
                     "  $ rustqueuectl topic delete ordres\n\n"))
      << said;
}

}  // namespace
}  // namespace rq::ctl::test
