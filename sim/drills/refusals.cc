#include "sim/drills/refusals.h"

#include <fmt/format.h>

#include "core/base/bytes.h"
#include "io/sim/recorder.h"

namespace rq::sim::drills {

void check_that_it_ends(Scene& s, const Refusal& refusal) {
  s.expect(refusal.serves(), "service before any refusal");
  for (Number round = 1, rounds = s.draw(2, 4); round <= rounds; ++round) {
    const Number lasts = std::min(s.one_of({0, 0, 1'500, 1'500, 12'000, 12'000, 70'000, 400'000}), refusal.longest);
    s.world.recorder().fault(fmt::format("the cause of the refusal begins, for {} ms", lasts));
    refusal.cause(true);
    s.pass(refusal.onset);
    for (const Number end = s.now() + lasts; s.now() <= end; s.pass(1 + lasts / 8))
      s.expect(!refusal.serves(), fmt::format("refusal {} while its cause lasts", round));
    s.world.recorder().fault("the cause of the refusal ends");
    refusal.cause(false);
    // Service must return whether or not the clients keep trying.
    const Number due = s.now() + refusal.bound;
    for (const bool eager = s.coin(); eager && s.now() < due && !refusal.serves();) s.pass(refusal.bound / 10);
    s.pass(std::max<Number>(due - s.now(), 0));
    for (int i = 0; i < 3; ++i, s.pass(s.draw(1, 700)))
      s.expect(refusal.serves(), fmt::format("service from {} ms after the cause of refusal {} has gone", refusal.bound, round));
  }
}

std::function<bool()> admission_at(Scene& s, const std::string& host, const std::function<std::uint64_t()>& reported) {
  return [&s, host, reported, refused = Number{0}]() mutable {
    const auto attempt = [&] {
      Client& producer = s.connect(host);
      refused = is_accepted(producer) ? 0 : refused + 1;
      producer.close();
      s.pass(5);
    };
    attempt();
    // The cause can end just after a refusal. A program that stops reporting must then admit the very next client.
    if (refused >= 3 && reported() == 0) attempt();
    s.equal(static_cast<Number>(reported()), refused < 3 ? 0 : refused, "reported refusals in a row");
    return refused == 0;
  };
}

bool is_accepted(Client& producer, Text topic, Text body) {
  producer.pub(topic, body);
  return producer.answer().payload == "OK";
}

int status_of(Scene& s, const std::string& host, Text method, Text target, Text token) {
  std::vector<std::pair<std::string, std::string>> headers;
  if (!token.empty()) headers.emplace_back("Authorization", fmt::format("Bearer {}", token));
  Client& client = s.send_http(host, http_request(method, target, target.starts_with("/pub") ? "m" : "", headers));
  const int status = s.reply_to(client, 10'000).value_or(HttpReply{}).status;
  client.close();
  s.pass(2);
  return status;
}

std::string auth_with(Text secret) {
  std::string command = "AUTH\n";
  put32(command, static_cast<std::uint32_t>(secret.size()));
  return command.append(secret);
}

}  // namespace rq::sim::drills
