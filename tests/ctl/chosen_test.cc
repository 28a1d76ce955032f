// The commands that take ids: cancel, and the purge and the redrive of chosen letters.
#include <algorithm>
#include <set>
#include <span>

#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

class Chosen : public ThreeBrokers {
 protected:
  std::vector<std::string> ids(const std::string& listing) {
    std::vector<std::string> out;
    const kube::Json listed = boost::json::parse(must(listing + " --all -o json"));
    for (const kube::Json& message : listed.at("messages").as_array()) out.emplace_back(message.at("id").as_string());
    std::ranges::sort(out);
    return out;
  }
  static std::string flags(std::span<const std::string> chosen, std::size_t step = 1) {
    std::string out;
    for (std::size_t i = 0; i < chosen.size(); i += step) out += " --id " + chosen[i];
    return out;
  }
};

TEST_F(Chosen, ACancelSendsEachIdToItsBrokerInBatches) {
  publish_everywhere("orders", 600);
  const std::vector<std::string> all = ids("peek orders billing");
  EXPECT_TRUE(has(must("cancel orders billing -o table" + flags(all, 2)), "cancelled 900 of 900 messages"));
  EXPECT_EQ(depth("orders billing"), 900);
  EXPECT_EQ(depth("orders shipping"), 1'800);
  EXPECT_EQ(must("cancel orders -o plain --id " + all[0]), "ID\tRESULT\tCHANNEL\tSTATE BEFORE\tDETAIL\n" + all[0] +
                                                               "\tcancelled\tbilling\tfinished\t-\n" + all[0] +
                                                               "\tcancelled\tshipping\twaiting\t-\n");
}

TEST_F(Chosen, ACancelFailsForTheIdsOfAnAbsentBrokerAndCanBeRepeated) {
  publish_everywhere("orders", 1);
  const std::string line = "cancel orders -o json" + flags(ids("peek orders billing"));
  const auto results = [&](int status) {
    const Result result = run(line);
    EXPECT_EQ(result.status, status) << result.err;
    const kube::Json document = boost::json::parse(result.out);
    EXPECT_EQ(document.at("complete"), status == 0);
    std::multiset<std::string> out;
    for (const kube::Json& each : document.at("results").as_array()) out.emplace(each.at("result").as_string());
    return out;
  };
  brokers[1]->kill();
  EXPECT_EQ(results(1), (std::multiset<std::string>{"cancelled", "cancelled", "unresolved"}));
  restart(*brokers[1]);
  EXPECT_EQ(results(0).count("cancelled"), 1u);
  EXPECT_EQ(depth("orders billing"), 0);
}

TEST_F(Chosen, ACancelThatComesTooLateOrNamesNothingSaysSo) {
  publish_everywhere("orders", 1);
  const std::string id = ids("peek orders billing").at(0);
  must("dead-letters move orders billing --id " + id);
  const std::pair<std::string, const char*> rows[] = {
      {"orders -o table --id " + id, "and 1 in only some Channels"}, {"orders --id " + id, "a dead letter stays"},
      {"orders --id 0001ffffffffffff", "an unknown message"},        {"orders --id 0009000000000001", "name all Brokers"},
      {"orders biling --id " + id, "does not have the Channel"},     {"orders --id 12", "not a message id"}};
  for (const auto& [arguments, part] : rows) {
    const Result result = run("cancel " + arguments);
    EXPECT_EQ(result.status, 1) << arguments;
    EXPECT_TRUE(has(result.out + result.err, part)) << result.out << result.err;
  }
}

TEST_F(Chosen, NothingIsCancelledWhileTwoBrokersShareANodeId) {
  publish_everywhere("orders", 1);
  const std::string id = ids("peek orders billing").at(0);
  configure = [](broker::Config& config) { config.node.id = 1; };
  add_broker("rustqueue-3");
  const Result result = run("cancel orders --id " + id);
  EXPECT_EQ(result.status, 1);
  EXPECT_TRUE(has(result.err, "have the node id 1")) << result.err;
  EXPECT_EQ(depth("orders billing"), 3);
}

TEST_F(Chosen, LettersAreRedrivenAndPurgedByTheirIdsOnAllBrokers) {
  publish_everywhere("orders.billing.DLQ", 600);
  const std::string listing = "dead-letters list orders billing";
  const std::vector<std::string> all = ids(listing);
  must("dead-letters redrive orders billing" + flags(all, 2));
  EXPECT_EQ(depth("orders billing"), 900);
  const std::string purge = "dead-letters purge orders billing --id " + all[1] + " --id " + all[1'799];
  EXPECT_EQ(run(purge).status, 1) << "it needs --yes";
  must(purge + " --yes");
  must("dead-letters purge orders billing --yes --id " + all[5]);
  const Result again = run(purge + " --yes --id " + all[3]);
  EXPECT_EQ(again.status, 1);
  EXPECT_TRUE(has(again.err, all[1])) << again.err;
  EXPECT_EQ(ids(listing).size(), 896u);
}

TEST_F(Chosen, EmptyInputChangesNothing) {
  publish_everywhere("orders", 1);
  publish_everywhere("orders.billing.DLQ", 1);
  for (const char* line : {"cancel orders", "dead-letters purge orders billing --yes", "dead-letters redrive orders billing"}) {
    const Result result = run(std::string(line) + " --id -");
    EXPECT_EQ(result.status, 0);
    EXPECT_TRUE(has(result.err, "nothing was changed")) << result.err;
    EXPECT_NE(run_words({"dead-letters", "purge", "orders", "billing", "--yes", "--id", ""}).status, 0);
  }
  EXPECT_EQ(depth("orders billing"), 3);
  EXPECT_EQ(ids("dead-letters list orders billing").size(), 3u);
}

}  // namespace
}  // namespace rq::ctl::test
