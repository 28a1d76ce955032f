// Workers with an NSQ library that by default finishes a message from its sixth delivery on without handling it.
#include <fmt/format.h>

#include <set>

#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {
namespace {

constexpr Number kTimeoutMs = 1'000;

std::string identify_library(BrokerScene& s) {
  constexpr Text kAgents[] = {"", "pynsq/0.9.1", "nsq_to_http/1.3.0 go-nsq/1.1.0", "gnsq/1.0.2", "nsqjs/1.0.0"};
  return fmt::format(R"({{"user_agent":"{}","msg_timeout":{}}})", kAgents[s.draw(0, std::ssize(kAgents) - 1)], kTimeoutMs);
}

std::multiset<std::string> letter_bodies(BrokerScene& s) {
  s.pass(2'000);
  std::multiset<std::string> bodies;
  for (const Message& letter : s.take(s.consumer(100, "", "reader", "t.c.DLQ"))) bodies.insert(letter.body);
  return bodies;
}

}  // namespace

// Some handlers outlast their timeout, so that their REQ meets the next delivery. The Broker may end with responses on their way.
void a_library_that_gives_up_leaves_dead_letters(BrokerScene& s) {
  s.config.queue.max_delivery_attempts = s.one_of({0, 16});
  s.vary_storage();
  s.start();
  const std::string identify = identify_library(s);
  Client* worker = &s.consumer(100, identify);
  const Number jobs = s.draw(1, 12);
  s.publish(jobs);
  std::set<std::string> failing, succeeded;
  Number restarts = s.draw(0, 2);
  for (std::vector<Message> taken = s.take(*worker); !taken.empty();) {
    if (s.draw(0, 3) == 0) s.pass(kTimeoutMs + kAtOnce);
    for (const Message& message : taken) {
      const bool handled = message.attempts <= 5, succeeds = handled && s.draw(0, 15) == 0;
      (succeeds ? succeeded : failing).insert(message.body);
      handled && !succeeds ? worker->req(message.id, 0) : worker->fin(message.id);
      s.pass(s.draw(0, 3));
    }
    if (restarts > 0 && s.draw(0, 4) == 0) {
      --restarts;
      s.restart();
      worker = &s.consumer(100, identify);
    }
    s.pass(3 * kAtOnce);
    taken = worker->messages();
    worker->take_frames();  // with the errors for responses that came too late
  }
  const std::multiset<std::string> letters = letter_bodies(s);
  for (const std::string& body : succeeded) failing.erase(body);
  s.equal(std::ssize(failing) + std::ssize(succeeded), jobs, "jobs that were delivered");
  for (const std::string& body : failing) s.expect(letters.contains(body), "a dead letter for each job that has only failed");
  s.counts(s.channel().depth, 0, "jobs that are left");
}

// The handler's dependency is down for more than five attempts. Its connection has then shown that it does not give up.
void a_library_without_a_limit_leaves_no_spare_letter(BrokerScene& s) {
  s.config.queue.max_delivery_attempts = 16;
  s.start();
  const std::string identify = identify_library(s);
  Client& worker = s.consumer(100, identify);
  const Number jobs = s.draw(1, 20);
  s.publish(jobs);
  for (Number failures = s.draw(6, 12); failures > 0; --failures) {
    s.pass(kAtOnce);
    for (const Message& message : s.take(worker)) worker.req(message.id, kAtOnce);
    s.pass(kAtOnce);
  }
  s.pass(kAtOnce);
  s.equal(s.finish_all(worker), jobs, "jobs after the outage");
  s.equal(std::ssize(letter_bodies(s)), 0, "spare dead letters");
}

}  // namespace rq::sim::drills
