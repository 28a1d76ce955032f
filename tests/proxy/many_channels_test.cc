// More Channels than watches, with Brokers that keep a backlog for each Topic and admit only so many watches.
#include <fmt/format.h>

#include <map>

#include "core/pull/response.h"
#include "tests/proxy/http_front.h"

namespace rq::proxy::test {
namespace {

class Supplier final : public sim::ScriptedServer {
 public:
  using ScriptedServer::ScriptedServer;

  std::map<std::string, int> backlog;  // by Topic; a watch that is open does not notice a change
  std::size_t watches_max = SIZE_MAX;
  std::map<Conversation*, std::string> watches;
  std::map<std::string, std::vector<Instant>> polls;
  std::size_t refused_watches = 0;
  int connections_to_lose = 0;

  bool is_watched(const std::string& topic) const {
    return std::ranges::any_of(watches, [&](const auto& watch) { return watch.second == topic; });
  }

 private:
  static std::string text_of(const http::Response& response) {
    std::string text;
    http::write_response(text, response, {});
    return text;
  }
  void on_close(Conversation& conversation) override { watches.erase(&conversation); }
  void on_bytes(Conversation& conversation, Instant now) override {
    if (!conversation.input.ends_with("\r\n\r\n")) return;
    const std::string head = std::exchange(conversation.input, {});
    const std::size_t name = head.find("topic=") + 6;
    const std::string topic = head.substr(name, head.find('&') - name);
    watches.erase(&conversation);
    if (connections_to_lose-- > 0) return conversation.say_last(text_of(http::error_response(503, "E_CONNECTION_LIMIT")));
    if (head.starts_with("POST ")) return conversation.say(text_of(receive(topic)));
    const std::string count = text_of(pull::watch_response(backlog[topic], false));
    if (head.find("wait=0") != std::string::npos) {
      polls[topic].push_back(now);
      return conversation.say(count);
    }
    if (watches.size() >= watches_max) {
      ++refused_watches;
      return conversation.say(text_of(http::error_response(429, "E_THROTTLED")));
    }
    watches.emplace(&conversation, topic);
    conversation.say(count, backlog[topic] > 0 ? 0 : 20 * kSecond);
  }
  http::Response receive(const std::string& topic) {
    if (backlog[topic] == 0) return pull::no_message(false);
    http::Response message = http::text_response(topic);
    message.headers.add(pull::kReceiptHeader, "r");
    message.headers.add(pull::kWaitingHeader, std::to_string(--backlog[topic]));
    return message;
  }
};

class ManyChannels : public Forwarding {
 protected:
  void begin_with(std::size_t count, std::size_t watches_max = SIZE_MAX) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::string name = fmt::format("broker-{}", i);
      suppliers.push_back(std::make_unique<Supplier>(world, world.make_disk(name), name, "0.0.0.0:4151"));
      suppliers.back()->watches_max = watches_max;
      suppliers.back()->start();
      world.name(name, {name});
      brokers.push_back({name, 4150, 4151, i + 1});
    }
    start_front();
  }
  // Worker i waits for the Topic that has the name i.
  void add_idle_workers(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i)
      begin_request(sim::http_request("POST", target(std::to_string(i)) + "&wait=20000", "", {}));
  }
  static std::string target(const std::string& topic) { return "/v1/receive?topic=" + topic + "&channel=c"; }
  const WatchBudget& budget() { return forwarder().receives().budget(); }

  std::vector<std::unique_ptr<Supplier>> suppliers;
};

// The same round as with 1,250 Channels and the default limit: each Broker is polled for 250 of them.
TEST_F(ManyChannels, BeyondTheProxysLimitEveryJobArrivesWithinOneRound) {
  limits.connections_max = 700;
  begin_with(10);
  add_idle_workers(320);
  world.run_for(3 * kSecond);
  EXPECT_EQ(budget().watches(), 700u);
  EXPECT_EQ(budget().turns(), 2'500u);
  std::vector<std::size_t> supplied;
  for (std::size_t i = 0; i < callers.size(); ++i) {
    Supplier& supplier = *suppliers[i % 10];
    if (supplier.is_watched(std::to_string(i))) continue;
    supplier.backlog[std::to_string(i)] = 1;
    supplied.push_back(i);
  }
  world.run_for(2'600 * kMillisecond);
  EXPECT_GT(supplied.size(), 200u);
  for (const std::size_t i : supplied) EXPECT_TRUE(callers[i]->link().inbox.starts_with("HTTP/1.1 200")) << i;
}

TEST_F(ManyChannels, ABrokerWithoutRoomIsPolledAndOfferedOneMoreWatchEachSecond) {
  begin_with(1, 5);
  Supplier& supplier = *suppliers[0];
  add_idle_workers(20);
  world.run_for(kSecond / 2);
  EXPECT_EQ(budget().watches(), 5u);
  supplier.refused_watches = 0;
  world.run_for(5 * kSecond);
  EXPECT_LE(supplier.refused_watches, 5u);
  for (const auto& [topic, times] : supplier.polls) {
    EXPECT_GE(times.size(), supplier.is_watched(topic) ? 1u : 5u);
    EXPECT_LE(times.size(), 6u);
  }
  supplier.watches_max = SIZE_MAX;
  world.run_for(10 * kSecond);
  EXPECT_NEAR(budget().watches(), 15, 1);
  for (const auto& caller : callers) EXPECT_EQ(caller->reply().status, 204);
}

TEST_F(ManyChannels, ShortWaitsStayPromptAndMissNoTurn) {
  begin_with(1, 0);
  const auto receive = [&] { return post(target("t") + "&wait=0").status; };
  const Instant began = world.now();
  for (int i = 0; i < 30; ++i, world.run_for(100 * kMillisecond)) EXPECT_EQ(receive(), 204);
  EXPECT_LT(world.now() - began, 30 * 125 * kMillisecond);
  suppliers[0]->backlog["t"] = 1;
  world.run_for(5 * kSecond);
  EXPECT_EQ(receive(), 200);
}

TEST_F(ManyChannels, ARequestThatCrossesTheCloseOfItsConnectionIsRepeated) {
  begin_with(1);
  suppliers[0]->backlog["t"] = 2;
  for (int i = 0; i < 2; ++i) {
    suppliers[0]->connections_to_lose = 2;
    EXPECT_EQ(post(target("t")).status, 200);
  }
  suppliers[0]->connections_to_lose = 1'000;
  EXPECT_EQ(post(target("u")).status, 503);
  EXPECT_GT(suppliers[0]->connections_to_lose, 990);
}

TEST(WatchBudget, ABrokerThatHasBeenAwayFindsItsShareFree) {
  WatchBudget budget(10);
  budget.set_brokers(std::vector<std::string>{"a", "b"});
  for (const std::string broker : {"a", "b"}) {
    for (int i = 0; i < 5; ++i) EXPECT_TRUE(budget.take_watch(broker, {}));
    EXPECT_FALSE(budget.take_watch(broker, {}));
  }
}

TEST(WatchBudget, NoRoundTakesLongerThanABrokerKeepsAnIdleChannel) {
  constexpr std::uint64_t kLines = 4'000;
  WatchBudget budget(0);
  std::vector<Instant> polled_at(kLines);
  const auto turn = [&](std::uint64_t line) { return WatchBudget::Poll{line, polled_at[line] + WatchBudget::kRoundNsMin}; };
  for (std::uint64_t line = 0; line < kLines; ++line) budget.add_poll("a", turn(line));
  for (Instant now{}; now.ns < 60 * kSecond; now = budget.next_deadline()) {
    while (const auto next = budget.next_poll(now)) {
      const std::uint64_t line = next->second;
      budget.end_poll("a", turn(line));
      ASSERT_LE(now - std::exchange(polled_at[line], now), WatchBudget::kRoundNsMax);
      budget.add_poll("a", turn(line));
    }
  }
  EXPECT_GE(std::ranges::min(polled_at).ns, 45 * kSecond);
}

TEST(WatchBudget, ABrokerThatHangsHoldsUpNoPollOfAnother) {
  WatchBudget budget(0);
  for (std::uint64_t line = 0; line < 1'000; ++line) budget.add_poll("a", {line, {}, true});
  std::uint64_t started = 0;
  while (budget.next_poll({})) ++started;
  EXPECT_EQ(started, WatchBudget::kUrgentInFlightMax);
  EXPECT_EQ(budget.next_deadline(), Instant::never());
  budget.add_poll("b", {7, {}, true});
  EXPECT_EQ(budget.next_poll({}).value().first, "b");
}

}  // namespace
}  // namespace rq::proxy::test
