// All of it at once: whatever the owner does about each request, and however the network cuts the bytes, the answers are those of
// the requests, in their order.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "tests/http/server_world.h"

namespace rq::http::test {
namespace {

struct Ask {
  std::size_t body = 0;  // bytes
  bool chunked = false, wanted = false, early = false, held = false;
  int turns_later = 0;
};

std::string written(const Ask& ask, std::size_t number) {
  const std::string target = "/" + std::to_string(number), body(ask.body, static_cast<char>('a' + number % 26));
  if (!ask.chunked) return post(target, body);
  std::string text = "POST " + target + " HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  for (std::size_t at = 0; at < body.size(); at += 1'000) {
    const std::string part = body.substr(at, 1'000);
    text += fmt::format("{:x}\r\n{}\r\n", part.size(), part);
  }
  return text + "0\r\n\r\n";
}

RC_GTEST_PROP(HttpServerProperty, AnswersAreThoseOfTheRequestsInTheirOrder, (std::uint16_t seed)) {
  const auto asks = *rc::gen::container<std::vector<Ask>>(rc::gen::build<Ask>(
      rc::gen::set(&Ask::body, rc::gen::inRange<std::size_t>(0, 20'000)), rc::gen::set(&Ask::chunked), rc::gen::set(&Ask::wanted),
      rc::gen::set(&Ask::early), rc::gen::set(&Ask::held), rc::gen::set(&Ask::turns_later, rc::gen::inRange(0, 3))));
  std::vector<std::pair<ExchangeId, std::string>> later;
  std::size_t held = 0;
  const auto serve = [&](Server& server, const Arrived& arrived) {
    const std::string target = server.alive(arrived.id) ? server.request(arrived.id).target : "";
    EXPECT_FALSE(target.empty());
    const Ask& ask = asks.at(static_cast<std::size_t>(std::stoul(target.substr(1))));
    if (arrived.what == What::head) {
      const bool again = held > 0;
      if (ask.held && !again) {
        ++held;
        return server.hold(arrived.id, 100 * kSecond);
      }
      held = 0;
      if (ask.early) return server.answer(arrived.id, plain(target));
      if (ask.wanted) server.take_body(arrived.id, ask.body);
      return;
    }
    EXPECT_EQ(arrived.what, What::request);
    const std::string text = target + (ask.wanted ? std::string(text_of(server.body(arrived.id).bytes())) : "");
    if (ask.turns_later == 0) return server.answer(arrived.id, plain(text));
    later.emplace_back(arrived.id, text);
  };
  ServerWorld w(serve, {}, seed);
  sim::Link& link = w.connect();
  std::string all, expected;
  for (std::size_t i = 0; i < asks.size(); ++i) all += written(asks[i], i);
  w.send(link, all);
  w.shutdown(link);
  for (int i = 0; i < 1'000 && !link.ended(); ++i) {
    w.run_for(kMillisecond);
    w.then([&](Server& server) {
      for (const auto& [id, text] : std::exchange(later, {})) server.answer(id, plain(text));
      if (server.held() > 0) server.resume();
    });
  }
  RC_ASSERT(link.ended());
  std::string_view rest = link.inbox;
  for (std::size_t i = 0; i < asks.size(); ++i) {
    const auto reply = sim::parse_reply(rest, false);
    RC_ASSERT(reply.has_value() && reply->status == 200);
    const bool echoed = asks[i].wanted && !asks[i].early;
    RC_ASSERT(reply->body ==
              "/" + std::to_string(i) + (echoed ? std::string(asks[i].body, static_cast<char>('a' + i % 26)) : std::string()));
    rest.remove_prefix(rest.find("\r\n\r\n") + 4 + reply->body.size());
  }
  RC_ASSERT(rest.empty());
}

}  // namespace
}  // namespace rq::http::test
