// How a server treats clients that are slow, too many or gone, and owners that are not ready or stop.
#include <gtest/gtest.h>

#include "tests/http/server_world.h"

namespace rq::http::test {
namespace {

TEST(HttpServer, ASlowClientHasThirtySecondsForAHeadAndItsTimeForABody) {
  const auto serve = [](Server& server, const Arrived& arrived) {
    if (arrived.what == What::head) server.take_body(arrived.id, 100);
    simple(server, arrived);
  };
  ServerWorld w(serve, {.body_ns = 5 * kSecond});
  sim::Link& silent = w.connect();
  sim::Link& slow = w.connect();
  sim::Link& stalled = w.connect();
  w.send(stalled, "POST / HTTP/1.1\r\nContent-Length: 3\r\n\r\nx");
  for (int i = 0; i < 29; ++i) {
    w.send(slow, "G");
    w.run_for(kSecond);
    EXPECT_EQ(stalled.ended(), i >= 5) << i;
  }
  EXPECT_FALSE(silent.ended() || slow.ended());
  w.run_for(3 * kSecond);
  EXPECT_EQ(sim::parse_reply(stalled.inbox, true)->status, 408);
  EXPECT_TRUE(silent.ended());
  EXPECT_EQ(silent.inbox, "");
  EXPECT_EQ(sim::parse_reply(slow.inbox, true)->status, 408);
}

TEST(HttpServer, AClientThatDoesNotReadItsAnswerIsCut) {
  ServerWorld w([](Server& server, const Arrived& arrived) {
    if (arrived.what == What::request) server.answer(arrived.id, plain(std::string(1 << 20, 'x')));
  });
  sim::Link& link = w.connect();
  link.reading = false;
  w.send(link, get("/"));
  w.run_for(20 * kSecond);
  EXPECT_EQ(w.server().connections(), 1u);
  EXPECT_GT(w.server().output_bytes(), 500'000u);
  w.run_for(50 * kSecond);
  EXPECT_EQ(w.server().connections(), 0u);
  EXPECT_EQ(w.server().output_bytes(), 0u);
}

TEST(HttpServer, ASharedBodyIsNotCopiedAndItsReadersCanBeCut) {
  const std::string text = std::string(1 << 20, 'x') + "end";
  const Slice shared = Slice::copy_of(bytes_of(text));
  ServerWorld w([&](Server& server, const Arrived& arrived) {
    if (arrived.what == What::request) server.answer(arrived.id, plain("begin"), shared);
  });
  sim::Link& reader = w.connect();
  w.send(reader, "HEAD / HTTP/1.1\r\nHost: x\r\n\r\n" + get("/") + get("/"));
  w.run_for(10 * kSecond);
  const std::string body = "\r\n\r\nbegin" + text;
  EXPECT_TRUE(reader.inbox.ends_with(body) && reader.inbox.find(body + "HTTP/1.1 200") != std::string::npos);
  EXPECT_LT(reader.inbox.size(), 2 * body.size() + 1'000);
  EXPECT_FALSE(w.server().sends(shared));
  sim::Link& stalled = w.connect();
  stalled.reading = false;
  w.send(stalled, get("/"));
  w.run_for(kSecond);
  EXPECT_TRUE(w.server().sends(shared));
  EXPECT_EQ(w.server().output_bytes(), 0u);
  w.then([&](Server& server) { server.cut_readers(shared); });
  w.run_for(10 * kSecond);
  EXPECT_EQ(w.server().connections(), 1u);
}

TEST(HttpServer, AHeldRequestIsToldAgainOrIsTooLate) {
  bool ready = false;
  ServerWorld w([&](Server& server, const Arrived& arrived) {
    if (arrived.what == What::head && !ready) server.hold(arrived.id, 2 * kSecond);
    simple(server, arrived);
  });
  EXPECT_EQ(sim::parse_reply(w.talk(get("/a")), true)->status, 503);
  EXPECT_EQ(w.count(What::late), 1u);
  sim::Link& first = w.connect();
  sim::Link& second = w.connect();
  w.send(first, get("/b", kClose));
  w.send(second, post("/c", "x", kClose));
  ASSERT_TRUE(w.run_until([&] { return w.server().held() == 2; }));
  ready = true;
  w.then([](Server& server) { server.resume(); });
  ASSERT_TRUE(w.run_until([&] { return first.ended() && second.ended(); }, kSecond));
  EXPECT_TRUE(first.inbox.ends_with("/b"));
  EXPECT_TRUE(second.inbox.ends_with("/c"));
  EXPECT_EQ(w.server().held(), 0u);
}

TEST(HttpServer, WhoseClientLeavesInMidBodyIsToldAndItsAnswerDropped) {
  ServerWorld w([](Server& server, const Arrived& arrived) {
    if (arrived.what == What::head) server.take_body(arrived.id, 100);
  });
  w.world.net().reset = 0;
  sim::Link& link = w.connect();
  w.send(link, "POST / HTTP/1.1\r\nContent-Length: 3\r\n\r\nx");
  ASSERT_TRUE(w.run_until([&] { return w.count(What::head) == 1; }));
  const ExchangeId id = w.last(What::head);
  EXPECT_TRUE(w.server().alive(id));
  link.close();
  ASSERT_TRUE(w.run_until([&] { return w.count(What::gone) == 1; }));
  EXPECT_EQ(w.last(What::gone), id);
  EXPECT_FALSE(w.server().alive(id));
  w.then([&](Server& server) { server.answer(id, plain("too late")); });
  ASSERT_TRUE(w.run_until([&] { return w.server().connections() == 0; }));
  EXPECT_EQ(w.server().output_bytes(), 0u);
}

TEST(HttpServer, AnIdIsUsedOnceThoughItsSlotComesBack) {
  ServerWorld w(simple);
  for (int i = 0; i < 3; ++i) w.talk(get("/", kClose));
  ASSERT_EQ(w.count(What::request), 3u);
  std::vector<ExchangeId> ids;
  for (const Arrived& arrived : w.told)
    if (arrived.what == What::request) ids.push_back(arrived.id);
  EXPECT_EQ(slot_of(ids[0]), slot_of(ids[2]));
  EXPECT_NE(ids[0], ids[1]);
  EXPECT_NE(ids[1], ids[2]);
}

TEST(HttpServer, OldClientsAreClosedUnlessTheyAskOtherwise) {
  ServerWorld w(simple);
  EXPECT_TRUE(w.talk("GET /a HTTP/1.0\r\n\r\n").starts_with("HTTP/1.0 200 OK\r\n"));
  const std::string kept = w.talk("GET /a HTTP/1.0\r\nConnection: keep-alive\r\n\r\nGET /b HTTP/1.0\r\n\r\n");
  EXPECT_EQ(count(kept, "200 OK"), 2u);
  EXPECT_EQ(count(kept, "Connection: keep-alive"), 1u);
}

TEST(HttpServer, OneConnectionMoreTakesThePlaceOfTheOneThatWasIdleLongest) {
  ServerWorld w(simple, {.connections_max = 2});
  sim::Link& first = w.connect();
  sim::Link& second = w.connect();
  for (sim::Link* link : {&first, &second}) {
    w.send(*link, get("/"));
    ASSERT_TRUE(w.run_until([&] { return !link->inbox.empty(); }));
    w.run_for(kSecond);
  }
  EXPECT_TRUE(w.talk(get("/a", kClose)).ends_with("/a"));
  EXPECT_TRUE(first.ended());
  w.send(second, "GET");
  sim::Link& third = w.connect();
  w.run_for(kSecond);
  EXPECT_EQ(w.talk(get("/b", kClose)), "") << "nobody is between two requests";
  EXPECT_FALSE(second.ended() || third.ended());
  EXPECT_EQ(w.talk(get("/b", kClose)), "");
  ASSERT_EQ(w.log.size(), 1u);
  EXPECT_TRUE(w.log[0].starts_with("http_connection_limit limit=2 peer=")) << w.log[0];
}

TEST(HttpServer, AReservedConnectionServesOneRequestAndTheOldestThatIsNotServedGivesWay) {
  ServerWorld w(nullptr, {.connections_max = 1, .reserved_max = 2});
  sim::Link& ordinary = w.connect();
  sim::Link& served = w.connect();
  w.send(served, get("/a"));
  ASSERT_TRUE(w.run_until([&] { return w.count(What::request) == 1; }));
  EXPECT_TRUE(w.server().reserved(w.last(What::request)));
  sim::Link& silent = w.connect();
  sim::Link& newest = w.connect();
  ASSERT_TRUE(w.run_until([&] { return silent.ended(); }, kSecond));
  EXPECT_FALSE(served.ended() || newest.ended());
  w.then([&](Server& server) { server.answer(w.last(What::request), plain("a")); });
  EXPECT_TRUE(w.run_until([&] { return served.ended() && newest.ended(); }, 3 * kSecond));
  EXPECT_EQ(count(served.inbox, "Connection: close"), 1u);
  EXPECT_FALSE(ordinary.ended());
}

TEST(HttpServer, AnUrgentTextDoesNotWaitForALongOne) {
  struct Rows final : Rendering {
    explicit Rows(int count) : left(count) {}
    bool step() override {
      text_.append(1'024, 'x');
      return --left > 0;
    }
    int left;
  };
  ServerWorld w(nullptr);
  std::vector<ExchangeId> ids;
  for (std::size_t i = 1; i <= 2; ++i) {
    w.send(w.connect(), get("/"));
    ASSERT_TRUE(w.run_until([&] { return w.count(What::request) == i; }));
    ids.push_back(w.last(What::request));
  }
  bool rendered = false;
  struct Noting final : Rendering {
    explicit Noting(bool& flag) : done(flag) {}
    bool step() override { return !(done = true); }
    bool& done;
  };
  w.then([&](Server& server) {
    server.answer(ids[0], plain(""), std::make_unique<Rows>(1'024), 0);
    server.answer(ids[1], plain(""), std::make_unique<Noting>(rendered), 0, Urgency::first);
  });
  EXPECT_TRUE(rendered);
  EXPECT_LT(w.server().rendered_bytes(), 1u << 20);
}

TEST(HttpServer, AStopClosesWhoIsIdleAndOthersBehindTheirAnswer) {
  ServerWorld w(nullptr);
  sim::Link& idle = w.connect();
  sim::Link& busy = w.connect();
  sim::Link& other = w.connect();
  w.send(busy, get("/a"));
  w.send(other, get("/b"));
  ASSERT_TRUE(w.run_until([&] { return w.count(What::request) == 2; }));
  const ExchangeId id = w.last(What::request);
  w.then([](Server& server) { server.stop_accepting(); });
  ASSERT_TRUE(w.run_until([&] { return idle.ended(); }));
  w.run_for(kSecond);
  EXPECT_EQ(w.server().connections(), 2u);
  w.then([&](Server& server) { server.answer(id, plain("last")); });
  ASSERT_TRUE(w.run_until([&] { return w.server().connections() == 1; }));
  w.then([](Server& server) { server.close_all(); });
  ASSERT_TRUE(w.run_until([&] { return busy.ended() && other.ended(); }));
  EXPECT_EQ(count(busy.inbox + other.inbox, "Connection: close"), 1u);
  EXPECT_EQ(w.count(What::gone), 1u) << "the one that was not answered";
  EXPECT_EQ(w.server().connections(), 0u);
}

TEST(HttpServer, AnotherProtocolTakesTheStreamOverWithWhatCameBehindTheHead) {
  HandedOver taken;
  ServerWorld w([&](Server& server, const Arrived& arrived) {
    if (arrived.what == What::request) taken = server.hand_over(arrived.id);
  });
  sim::Link& link = w.connect();
  w.send(link, get("/", "Upgrade: x\r\n") + "hello");
  ASSERT_TRUE(w.run_until([&] { return taken.stream != io::StreamId::none; }));
  w.run_for(kSecond);
  EXPECT_TRUE(std::string_view("hello").starts_with(text_of(taken.input.bytes()))) << "the rest is still in the stream";
  EXPECT_FALSE(link.ended());
  EXPECT_EQ(w.server().connections(), 0u);
}

TEST(HttpServer, WhoGivesWayLearnsThatItsNextRequestWasNotReadUnlessItWasIdleForLong) {
  for (const std::int64_t idle_seconds : {1, 31}) {
    ServerWorld w(simple, {.connections_max = 1});
    sim::Link& kept = w.connect();
    w.send(kept, get("/"));
    w.run_for(idle_seconds * kSecond);
    EXPECT_TRUE(w.talk(get("/a", kClose)).ends_with("/a"));
    ASSERT_TRUE(w.run_until([&] { return kept.ended(); }));
    EXPECT_EQ(count(kept.inbox, "E_CONNECTION_LIMIT"), idle_seconds == 1 ? 1u : 0u);
    EXPECT_TRUE(w.run_until([&] { return w.server().connections() == 0; }));
  }
}

TEST(HttpServer, EveryConnectionOfABurstBeyondTheReserveIsServedOrRefused) {
  ServerWorld w(simple, {.connections_max = 2, .reserved_max = 2});
  std::vector<sim::Link*> links;
  for (int i = 0; i < 20; ++i) links.push_back(&w.connect());
  for (sim::Link* link : links)
    if (!link->ended()) w.send(*link, post("/p", "x", kClose));
  ASSERT_TRUE(w.run_until([&] { return w.server().connections() == 0; }));
  w.run_for(kSecond);
  std::size_t refused = 0;
  for (const sim::Link* link : links) refused += count(link->inbox, "E_CONNECTION_LIMIT");
  EXPECT_GT(refused, 0u);
  EXPECT_EQ(refused + w.count(What::request), links.size());
}

}  // namespace
}  // namespace rq::http::test
