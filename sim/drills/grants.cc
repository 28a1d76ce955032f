// Subscriptions under an auth server that is slow, fails, and changes its mind.
#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "sim/broker/auth_server.h"
#include "sim/drills/broker_scene.h"
#include "sim/drills/refusals.h"

namespace rq::sim::drills {
namespace {

constexpr Number kRenewalsMax = 4, kPauseMaxMs = 30'000, kAuthTimeoutMs = 5'000;

// Each secret has a few consumers. Each consumer has its own Channel and its own address, so it has its own grant too.
class Subscribers {
 public:
  explicit Subscribers(BrokerScene& s) : s_(s), server_(s.auth_server.emplace(s.world, s.spare_disk, "auth", "0.0.0.0:80")) {
    ttl_ = s.draw(1, 6);
    late_ms_ = s.one_of({1, 40, 300});
    revoked_.resize(static_cast<std::size_t>(s.draw(2, 12)));
    server_.answer = [this](const std::string& head) { return answer(head); };
    server_.late_ns = [this] { return late_ms_ * kMillisecond; };
    server_.start();
    s.config.security.auth_http_addresses = {server_.process().ip() + ":80"};
    s.config.security.leaves_http_open = true;
    s.start();
    for (std::size_t secret = 0; secret < revoked_.size(); ++secret)
      for (Number left = s.draw(1, 3); left > 0; --left) subscribe(secret);
  }
  ~Subscribers() {
    server_.answer = [](const std::string&) { return ""; };
    server_.late_ns = {};
  }

  void revoke_one() { revoked_[static_cast<std::size_t>(s_.draw(0, std::ssize(revoked_) - 1))] = true; }
  Number round_ms() const { return 1'000 * ttl_ + (std::ssize(subscribers_) / kRenewalsMax + 2) * (late_ms_ + kAtOnce); }

  // Whoever is revoked meanwhile is served too, since the Broker cannot know.
  void go_through_an_outage() {
    const Number began = s_.now(), requests = std::ssize(server_.heads);
    outage_ = static_cast<Outage>(s_.draw(1, 3));
    if (outage_ == Outage::dead) server_.stop();
    s_.pass(late_ms_ + kAtOnce);
    const std::vector<bool> revoked_before = revoked_;
    if (s_.coin()) revoke_one();
    for (Number checks = s_.draw(1, 3); checks > 0; --checks) {
      s_.pass(s_.one_of({500, 8'000, 70'000}));
      check(revoked_before);
    }
    s_.at_most(std::ssize(server_.heads) - requests, std::ssize(subscribers_) * (6 + (s_.now() - began) / kPauseMaxMs),
               "requests during an outage");
    if (std::exchange(outage_, Outage::none) == Outage::dead) server_.start();
    s_.pass(kAuthTimeoutMs + kPauseMaxMs);
  }

  void check() { check(revoked_); }

 private:
  enum class Outage : std::uint8_t { none, failing, silent, dead };
  struct Subscriber {
    std::size_t secret;
    Client* client;
  };

  void subscribe(std::size_t secret) {
    Client& client = s_.connect("broker");
    client.send(auth_with(fmt::format("secret-{}-", secret)));
    s_.answers(client, "identity", 0, 2 * late_ms_ + kAtOnce);
    client.sub("t", fmt::format("c{}", subscribers_.size()));
    s_.answers(client, "OK", 0, 2 * late_ms_ + 2 * kAtOnce);
    client.rdy(10);
    subscribers_.push_back({secret, &client});
  }

  std::string answer(const std::string& head) {
    if (outage_ != Outage::none) return outage_ == Outage::silent ? "" : WebServer::status(500);
    while (!open_since_.empty() && open_since_.front() + late_ms_ <= s_.now()) open_since_.pop_front();
    open_since_.push_back(s_.now());
    most_open_ = std::max(most_open_, std::ssize(open_since_));
    const auto secret = static_cast<std::size_t>(number_after(head, "secret=secret-"));
    if (revoked_[secret] && secret % 2 == 0) return WebServer::status(403);
    return AuthServer::grant(R"(["subscribe"])", revoked_[secret] ? "^other$" : "^t$", R"([".*"])", ttl_);
  }

  void check(const std::vector<bool>& revoked) {
    s_.post("/pub?topic=t", s_.body());
    s_.pass(kAtOnce);
    for (const auto& [secret, client] : subscribers_) {
      const std::vector<Message> messages = client->messages();
      client->take_frames();
      s_.equal(std::ssize(messages), revoked[secret] ? 0 : 1,
               revoked[secret] ? "messages for a revoked consumer" : "messages for a consumer that was not denied");
      s_.expect(client->closed() == revoked[secret], "only the connections of revoked consumers end");
      for (const Message& message : messages) client->fin(message.id);
    }
    s_.at_most(most_open_, kRenewalsMax + 1, "requests at once, with one login");
  }

  BrokerScene& s_;
  WebServer& server_;
  Number ttl_ = 0, late_ms_ = 0, most_open_ = 0;
  Outage outage_ = Outage::none;
  std::vector<bool> revoked_;  // by secret
  std::vector<Subscriber> subscribers_;
  std::deque<Number> open_since_;
};

}  // namespace

void a_subscription_ends_with_its_grant_but_outlasts_an_outage(BrokerScene& s) {
  Subscribers subscribers(s);
  for (Number rounds = s.draw(2, 4); rounds > 0; --rounds) {
    s.coin() ? subscribers.revoke_one() : subscribers.go_through_an_outage();
    s.pass(subscribers.round_ms());
    subscribers.check();
  }
}

}  // namespace rq::sim::drills
