// What may be changed, where, and how an operation goes on: the decisions of core/manage, without a world around them.
#include "core/manage/rules.h"

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/manage/adoption.h"
#include "core/manage/operation.h"
#include "sim/kit/program_process.h"

namespace rq::manage {
namespace {

std::string refusal_of_request(const std::string& members) {
  const auto request = read_change_request(boost::json::parse("{" + members + "}"));
  return request ? "" : std::string(request.error().code);
}

// M-36, M-37
TEST(ChangeRequests, APolicyIsWholeAndBelongsToATopicThatIsMadeOrConfigured) {
  const struct {
    const char* members;
    const char* code;
  } rows[] = {
      {R"("kind":"topic","action":"create","topic":"t")", ""},
      {R"("kind":"topic","action":"create","topic":"t","delivery_mode":"RELIABLE")", ""},
      {R"("kind":"topic","action":"create","topic":"t","deliveryMode":"TTL_DISCARD","messageTtlSeconds":5)", ""},
      {R"("kind":"topic","action":"configure","topic":"t","delivery_mode":"TTL_DISCARD","message_ttl_seconds":5)", ""},
      {R"("kind":"topic","action":"configure","topic":"t")", "E_BAD_TOPIC_POLICY"},
      {R"("kind":"topic","action":"create","topic":"t","message_ttl_seconds":5)", "E_BAD_TOPIC_POLICY"},
      {R"("kind":"topic","action":"create","topic":"t","delivery_mode":"RELIABLE","message_ttl_seconds":5)",
       "E_BAD_TOPIC_POLICY"},
      {R"("kind":"topic","action":"create","topic":"t","delivery_mode":"TTL_DISCARD")", "E_BAD_TOPIC_POLICY"},
      {R"("kind":"topic","action":"create","topic":"t","delivery_mode":"TTL_DISCARD","message_ttl_seconds":0)",
       "E_BAD_TOPIC_POLICY"},
      {R"("kind":"topic","action":"create","topic":"t","delivery_mode":"reliable")", "E_BAD_TOPIC_POLICY"},
      {R"("kind":"topic","action":"pause","topic":"t","delivery_mode":"RELIABLE")", "E_BAD_TOPIC_POLICY"},
      {R"("kind":"topic","action":"retry","topic":"t","delivery_mode":"RELIABLE")", "E_BAD_TOPIC_POLICY"},
      {R"("kind":"channel","action":"create","topic":"t","channel":"c","delivery_mode":"RELIABLE")", "E_BAD_TOPIC_POLICY"},
      {R"("kind":"topic","action":"create","topic":"t","delivery_mode":"TTL_DISCARD","message_ttl_seconds":-1)", "E_BAD_BODY"},
      {R"("kind":"topic","action":"create","topic":"t","delivery_mode":"TTL_DISCARD","message_ttl_seconds":1.5)", "E_BAD_BODY"},
      {R"("kind":"channel","action":"configure","topic":"t","channel":"c")", "E_BAD_ACTION"},
      {R"("kind":"topic","action":"destroy","topic":"t")", "E_BAD_ACTION"},
      {R"("kind":"queue","action":"delete","topic":"t")", "E_BAD_RESOURCE_KIND"},
      {R"("kind":"topic","action":"delete","topic":"a b")", "E_BAD_TOPIC"},
      {R"("kind":"topic","action":"delete","topic":"t","channel":"c")", "E_BAD_CHANNEL"},
      {R"("kind":"channel","action":"delete","topic":"t","channel":null)", "E_BAD_CHANNEL"},
      {R"("kind":"channel","action":"delete","topic":"t","channel":"")", "E_BAD_CHANNEL"},
      {R"("kind":"channel","action":"delete","topic":"t","channel":"c#ephemeral")", "E_EPHEMERAL_UNMANAGED"},
      {R"("kind":"channel","action":"empty","topic":"t","channel":"c","limit":1)", "E_BAD_ARGUMENT"},
      {R"("kind":"topic","action":"delete")", "E_BAD_BODY"},
  };
  for (const auto& row : rows) EXPECT_EQ(refusal_of_request(row.members), row.code) << row.members;
}

// Objects as an API server has them, and what a round saw. Nothing is asked of the client.
class Decisions : public testing::Test {
 protected:
  Decisions() {
    process.boot();
    world.run_for(kMillisecond);
  }
  struct Idle final : io::Program {
    void start(Now) override {}
    void expire(Now) override {}
    void settle(Now) override {}
    Instant next_deadline() const override { return Instant::never(); }
    const io::End* ended() const override { return nullptr; }
  };

  static SeenBroker broker(std::string name, std::uint64_t topics, std::uint64_t available) {
    SeenBroker out{.name = std::move(name), .address = "b:4151", .revision = 1};
    out.has_room = true;
    out.topics = topics;
    out.available_bytes = available;
    return out;
  }
  void has(Resource resource) {
    kube::Json object = write_request(resource, {"default", "q", "uid"}).body;
    object.as_object()["metadata"].as_object()["uid"] = "u";
    object.as_object()["metadata"].as_object()["resourceVersion"] = std::to_string(++version);
    records->learn(object);
    records->settle();
  }
  static Resource topic(std::string name, std::vector<std::string> owners, Phase phase = Phase::active) {
    Resource out{.target = {std::move(name), {}}, .owners = std::move(owners)};
    out.phase = phase;
    return out;
  }
  static Resource channel(std::string topic, std::string name, Phase phase) {
    Resource out{.target = {std::move(topic), std::move(name)}, .owners = {"a"}};
    out.phase = phase;
    if (phase == Phase::applying) out.operation = Operation{"op-0123456789abcdef", Act::pause, {}, 1, 1, 1};
    return out;
  }
  static SeenTopic seen_topic(std::string name, std::vector<std::string> owners) {
    SeenTopic out;
    out.name = std::move(name);
    out.owners = std::move(owners);
    return out;
  }
  void sees(SeenTopics topics) { seen.topics = std::move(topics); }
  std::string code(Act act, const Target& target) {
    const auto answer = look_ahead({.target = target, .act = act}, *records, seen);
    return answer ? "" : std::string(answer.error().code);
  }

  sim::World world{1};
  sim::ProgramProcess process{world, "p", world.make_disk("p"), [this](io::Host& host, io::Turn&) {
                                client = std::make_unique<kube::Client>(host, kube::Config{}, kube::ClientLimits{});
                                records = std::make_unique<Records>(*client, "default", "q");
                                return std::make_unique<Idle>();
                              }};
  std::unique_ptr<kube::Client> client;
  std::unique_ptr<Records> records;
  std::uint64_t version = 1;
  Seen seen;
};

// M-18, M-19
TEST_F(Decisions, ANewTopicGoesWhereFewestAreThenWhereMostRoomIs) {
  seen.brokers = {broker("a", 2, 9), broker("b", 1, 5), broker("c", 1, 7), broker("d", 1, 7)};
  const ChangeRequest request{.target = {"orders", {}}};
  const auto owners = [&] { return look_ahead(request, *records, seen)->offer.owners; };
  EXPECT_EQ(owners(), std::vector<std::string>{"c"});
  seen.brokers[2].has_room = false;
  EXPECT_EQ(owners(), std::vector<std::string>{"d"});
  seen.brokers[3].trouble = "is not ready";
  EXPECT_EQ(owners(), std::vector<std::string>{"b"});
  EXPECT_EQ(look_ahead(request, *records, seen, {"a"})->offer.owners, std::vector<std::string>{"a"});  // as its preview said
  for (SeenBroker& one : seen.brokers) one.has_room = false;
  EXPECT_EQ(code(Act::create, {"orders", {}}), "E_MANAGEMENT_UNAVAILABLE");
}

// M-39
TEST_F(Decisions, WhatTheTopicsFileDeclaresIsRefusedBeforeAnyRecordIsWritten) {
  SeenTopic orders = seen_topic("orders", {"a"});
  orders.declared = true;
  orders.declared_policy = DeliveryPolicy::of_ttl(30);
  orders.channels = {{.name = "billing", .owners = {"a"}, .declared = true}, {.name = "trial", .owners = {"a"}}};
  sees({orders});
  const auto configure = [&](std::uint64_t ttl) {
    const auto answer =
        look_ahead({.target = {"orders", {}}, .act = Act::configure, .policy = DeliveryPolicy::of_ttl(ttl)}, *records, seen);
    return answer ? "" : std::string(answer.error().code);
  };
  EXPECT_EQ(code(Act::remove, {"orders", {}}), "E_DECLARED");
  EXPECT_EQ(code(Act::remove, {"orders", "billing"}), "E_DECLARED");
  EXPECT_EQ(configure(0), "E_DECLARED");
  EXPECT_NE(configure(30), "E_DECLARED");
  EXPECT_NE(code(Act::remove, {"orders", "trial"}), "E_DECLARED");
  EXPECT_NE(code(Act::empty, {"orders", "billing"}), "E_DECLARED");
}

TEST_F(Decisions, ATopicAndItsChannelsWaitForEachOther) {
  seen.brokers = {broker("a", 1, 1)};
  has(topic("orders", {"a"}));
  has(channel("orders", "billing", Phase::applying));
  EXPECT_EQ(code(Act::remove, {"orders", {}}), "E_CHANNEL_OPERATION_IN_PROGRESS");
  EXPECT_EQ(code(Act::pause, {"orders", "billing"}), "E_OPERATION_IN_PROGRESS");
  has(channel("orders", "billing", Phase::failed));
  EXPECT_EQ(code(Act::remove, {"orders", {}}), "");
  has(topic("orders", {"a"}, Phase::applying));
  EXPECT_EQ(code(Act::pause, {"orders", "billing"}), "E_TOPIC_OPERATION_IN_PROGRESS");
  EXPECT_EQ(code(Act::create, {"orders", "audit"}), "E_TOPIC_OPERATION_IN_PROGRESS");
  EXPECT_EQ(code(Act::pause, {"payments", {}}), "E_NOT_FOUND");
  EXPECT_EQ(code(Act::create, {"orders", {}}), "E_ALREADY_EXISTS");
}

// Both begin when Kubernetes took one of the changes and its answer was lost.
TEST_F(Decisions, ATopicThatFailedIsTriedAgainWhileItsChannelWaitsForIt) {
  seen.brokers = {broker("a", 1, 1)};
  Resource failed = topic("orders", {"a"}, Phase::failed);
  failed.operation = Operation{"op-0123456789abcdef", Act::pause, {}, 1, 1, 1};
  has(failed);
  has(channel("orders", "billing", Phase::applying));
  const auto again = look_ahead({.target = {"orders", {}}, .again = true}, *records, seen);
  EXPECT_TRUE(again) << again.error().detail;
}

// M-41
TEST_F(Decisions, WhereBrokersDifferThePolicyThatIsMeantStays) {
  Resource meant = topic("orders", {"a"});
  meant.policy = {true, 60};
  has(meant);
  SeenTopic other = seen_topic("orders", {"a", "b"});
  other.policies_differ = true;
  sees({other});
  Adoption found = adopt(seen, *records, {}, {}, 64);
  ASSERT_EQ(found.writes.size(), 1u);
  EXPECT_EQ(found.writes[0].policy, meant.policy);
  EXPECT_EQ(found.writes[0].owners, other.owners);
  other.policies_differ = false;
  sees({other});
  found = adopt(seen, *records, {}, {}, 64);
  ASSERT_EQ(found.writes.size(), 1u);
  EXPECT_EQ(found.writes[0].policy, DeliveryPolicy{});
  // What a round saw that began before an operation ended says nothing.
  EXPECT_EQ(adopt(seen, *records, {{{"orders", {}}, seen.began}}, {}, 64).size(), 0u);
}

TEST_F(Decisions, AFailedDeletionOfATopicTakesTheChannelsThatAreGoneWithIt) {
  Resource failed = topic("orders", {"a", "b"}, Phase::failed);
  failed.operation = Operation{"op-0123456789abcdef", Act::remove, {"a"}, 1, 1, 1};
  failed.tombstone_ms = 7;
  has(failed);
  for (const char* name : {"gone", "left"}) has(channel("orders", name, Phase::active));
  SeenTopic rest = seen_topic("orders", {"b"});
  rest.channels.emplace_back().name = "left";
  sees({rest});
  const Adoption found = adopt(seen, *records, {}, {}, 64);
  ASSERT_EQ(found.writes.size(), 1u);
  EXPECT_EQ(found.writes[0].target.channel, "gone");
  EXPECT_EQ(found.writes[0].phase, Phase::tombstoned);
}

Resource configured(std::vector<std::string> done) {
  Resource out{.target = {"orders", {}}, .owners = {"a"}};
  out.phase = Phase::applying;
  out.operation = Operation{"op-0123456789abcdef", Act::configure, std::move(done), 1, 1, 1};
  return out;
}

// M-34
TEST_F(Decisions, AnOperationReachesAnOwnerThatAppearsWhileItRuns) {
  using Names = std::vector<std::string>;
  seen.brokers = {broker("a", 1, 1), broker("b", 1, 1), broker("c", 1, 1)};
  sees({seen_topic("orders", {"a", "b", "c"})});
  Resource resource = configured({"a"});
  EXPECT_EQ(late_owners(resource, seen), (Names{"b", "c"}));
  resource.operation->act = Act::empty;
  resource.operation->tails = {{"a", "01"}, {"b", "02"}};
  EXPECT_EQ(late_owners(resource, seen), Names{"b"}) << "c joined the cluster after the order";
  EXPECT_NE(manage_body(resource, {"b", {}}, 1).find(R"("tail":"02")"), std::string::npos);
}

TEST_F(Decisions, AnOwnerThatLeftTheClusterIsReportedAndARetryGoesOnWithoutIt) {
  seen.brokers = {broker("a", 1, 1)};
  Resource resource = configured({});
  resource.owners = {"b", "a"};
  EXPECT_EQ(next_step(resource, seen, 0).broker, seen.broker("a")) << "it may have begun the operation";
  const Step step = next_step(with_done(resource, "a", 2), seen, 0);
  ASSERT_EQ(step.what, Step::What::fail);
  EXPECT_TRUE(step.text.starts_with("E_OWNER_LEFT: the Broker b"));
  has(with_failure(resource, step.text, 2));
  EXPECT_EQ(look_ahead({.target = resource.target, .again = true}, *records, seen)->offer.owners, std::vector<std::string>{"a"});
  seen.brokers = {broker("c", 1, 1)};  // All owners have left.
  EXPECT_EQ(next_step(resource, seen, 0).what, Step::What::fail);
  const auto retry = look_ahead({.target = resource.target, .again = true}, *records, seen);
  ASSERT_TRUE(retry) << retry.error().detail;
  EXPECT_EQ(next_step(begin(retry->offer, records->find(resource.target), seen, {}), seen, 0).what, Step::What::finish);
}

Verdict judged(int status, std::string_view body) {
  return judge({.broker = "b",
                .outcome = status == 200 ? admin::Outcome::done : admin::Outcome::refused,
                .status = status,
                .body = Slice::copy_of(bytes_of(body))});
}

// M-24, M-25, M-26, M-32
TEST(Answers, OfBrokersEndAnOperationOnlyWhenTryingAgainIsOfNoUse) {
  using What = Verdict::What;
  EXPECT_EQ(judged(200, R"({"revision":7,"changed":true})").revision, 7u);
  EXPECT_EQ(judged(200, "").what, What::done);
  EXPECT_EQ(judged(409, R"({"message":"E_REVISION_CONFLICT"})").what, What::later);
  EXPECT_EQ(judged(409, R"({"message":"E_REVISION_CONFLICT"})").text, "");
  for (const int status : {401, 500, 503, 504}) EXPECT_EQ(judged(status, "").what, What::later);
  EXPECT_TRUE(judged(409, R"({"message":"E_OPERATION_CONFLICT"})").text.starts_with("E_BROKER_STATE_DRIFT"));
  EXPECT_TRUE(judged(400, R"({"message":"E_BAD_TOMBSTONE"})").text.starts_with("E_BROKER_REJECTED"));
  for (const int status : {400, 404, 409, 422}) EXPECT_EQ(judged(status, "x").what, What::refused);
  const Resource failed = with_failure(configured({}), std::string(2'000, 'x') + "é", 5);
  EXPECT_EQ(failed.error.size(), Resource::kErrorCharactersMax);
  EXPECT_EQ(failed.phase, Phase::failed);
}

TEST(ErrorOfAnOperation, HoldsWholeCharactersOnly) {
  const std::string most(Resource::kErrorCharactersMax - 1, 'x');
  EXPECT_EQ(with_error(configured({}), most + "é", 5).error, most);
  EXPECT_EQ(with_error(configured({}), "caf\xe9", 5).error, "caf\uFFFD");
}

}  // namespace
}  // namespace rq::manage
