// The memory of discovery's long answers is bounded, whatever their clients do.
#include "core/discovery/outbox.h"

#include "core/discovery/owners.h"
#include "tests/http/server_world.h"

namespace rq::http::test {
namespace {

class Filler final : public Rendering {
 public:
  explicit Filler(std::size_t& begun) : begun_(begun) {}

 private:
  bool step() override {
    if (rows_ == 0) ++begun_;
    text_.append(1 << 20, 'x');
    return ++rows_ < 9;
  }
  std::size_t& begun_;
  int rows_ = 0;
};

class LongAnswers : public testing::Test {
 protected:
  // A short request gives the outbox a turn.
  void nudge() {
    w.send(short_asker, get("/short"));
    w.run_for(kSecond);
  }
  sim::Link& ask_and_stall(std::string_view target) {
    sim::Link& link = w.connect();
    link.reading = false;
    w.send(link, get(target));
    w.run_for(10 * kMillisecond);
    return link;
  }
  void serve(Server& server, const Arrived& arrived) {
    if (arrived.what != Arrived::What::request) return;
    if (!outbox) outbox.emplace(server);
    const std::string& target = server.request(arrived.id).target;
    const Now now{w.world.now(), {}};
    outbox->give(
        arrived.id,
        {plain("ok"), target == "/long" ? std::make_unique<Filler>(begun) : nullptr, target == "/shared" ? shared : Slice()},
        now);
    outbox->settle(now);
  }

  std::size_t begun = 0;
  Slice shared;
  std::optional<discovery::Outbox> outbox;
  ServerWorld w{[this](Server& server, const Arrived& arrived) { serve(server, arrived); }};
  sim::Link& short_asker = w.connect();
};

TEST_F(LongAnswers, NoMoreAreMadeWhileTheyAreUnreadAndShortOnesGoOn) {
  for (int i = 0; i < 3; ++i) ask_and_stall("/long");
  sim::Link& last = w.connect();
  w.send(last, get("/long"));
  for (int i = 0; i < 5; ++i) nudge();
  EXPECT_EQ(begun, 2u);
  EXPECT_TRUE(last.inbox.empty() && short_asker.inbox.ends_with("ok"));
  for (int i = 0; i < 7; ++i) nudge();
  EXPECT_TRUE(last.inbox.starts_with("HTTP/1.1 429")) << last.inbox;
  EXPECT_EQ(begun, 2u);
}

TEST_F(LongAnswers, ReadersOfOldVersionsAreDisconnected) {
  std::vector<Slice> versions;
  for (int i = 0; i < 4; ++i) {
    shared = versions.emplace_back(Slice::copy_of(bytes_of(std::string(6 << 20, 'x'))));
    ask_and_stall("/shared");
    EXPECT_EQ(w.server().sends(versions[0]), i < 3);
  }
  EXPECT_TRUE(w.server().sends(versions[1]));
}

TEST(ListOfOwners, OneThatNoBrokerWouldReadIsRefusedWithTheReason) {
  wire::Registry registry;
  registry.head.format = wire::kFormat;
  std::vector<std::string> channels;
  for (int i = 1'000; i < 2'000; ++i) channels.push_back(std::string(60, 'c') + std::to_string(i));
  for (int i = 100; i < 360; ++i) registry.topics.push_back({"t" + std::to_string(i), false, channels});
  discovery::Catalog catalog;
  discovery::Owners owners;
  const auto ask = [&] {
    catalog.observe("a:1", registry, {});
    owners.refresh(catalog, {1, 1, true}, {});
    const Histogram none;
    Request request;
    request.method = "GET";
    request.target = "/v1/owners";
    return discovery::answer(request, {catalog, {}, {}, 4161, true, none, none, 0, 0, false, false, &owners});
  };
  const discovery::Answer refused = ask();
  EXPECT_EQ(refused.response.status, 507);
  EXPECT_NE(refused.response.body.find("longer than 16 MiB"), std::string::npos);
  EXPECT_FALSE(owners.complete());
  registry.topics.resize(1);
  EXPECT_EQ(ask().response.status, 200);
  EXPECT_TRUE(owners.complete());
}

}  // namespace
}  // namespace rq::http::test
