// A broadcast on a Topic of its own, whose listeners all have ephemeral Channels and come and go.
#include <fmt/format.h>

#include "sim/retention/user.h"

namespace rq::sim::retention {
namespace {

class Broadcast {
 public:
  Broadcast(BrokerHarness& harness, Random& random, ledger::Stock& stock) : h_(harness), random_(random), stock_(stock) {}

  void join(std::string_view suffix = "#ephemeral") {
    listeners_.push_back({&h_.consumer("cast", fmt::format("listener{}{}", ++names_, suffix), 2'500)});
    h_.run_for(50);
  }
  void leave(std::size_t index) {
    listeners_[index].client->close();
    listeners_.erase(listeners_.begin() + static_cast<std::ptrdiff_t>(index));
    h_.run_for(50);
  }
  void publish() {
    std::vector<std::string> bodies(1 + random_.below(12));
    for (std::string& body : bodies) unfinished_.insert(body = std::to_string(++names_));
    for (Listener& listener : listeners_) listener.owed.insert(bodies.begin(), bodies.end());
    Client& producer = h_.connect();
    producer.mpub("cast", bodies);
    stock_.expect(producer.answer().payload == "OK", "S8: a broadcast is refused");
    producer.close();
  }
  // Each listener finishes so many of 1,024 messages, and holds the others.
  void listen(std::uint32_t share) {
    for (Listener& listener : listeners_) {
      while (std::optional<Message> message = listener.client->message(150)) {
        listener.owed.erase(message->body);
        listener.held.push_back(std::move(*message));
      }
      stock_.expect(listener.owed.empty(), "S8: a ready listener misses a message");
      std::erase_if(listener.held, [&](const Message& message) {
        if (!random_.chance(share)) return false;
        listener.client->fin(message.id);
        unfinished_.erase(message.body);
        return true;
      });
    }
  }
  void lose_listeners() { listeners_.clear(); }
  std::size_t listeners() const { return listeners_.size(); }
  std::size_t unfinished() const { return unfinished_.size(); }

 private:
  struct Listener {
    Client* client;
    std::set<std::string> owed = {};
    std::vector<Message> held = {};
  };
  BrokerHarness& h_;
  Random& random_;
  ledger::Stock& stock_;
  std::vector<Listener> listeners_;
  std::set<std::string> unfinished_;  // by every listener
  std::uint64_t names_ = 0;
};

}  // namespace

void User::broadcast() {
  if (stock_.terms().limit_bytes > 0) return;  // The entry may be that of every Topic.
  Broadcast cast(h_, random_, stock_);
  for (std::uint64_t steps = one_to(16); steps > 0 && well(); --steps) {
    const std::uint64_t draw = random_.below(16);
    if (draw < 6) {
      cast.publish();
    } else if (draw == 6 && plan_.restarts > 0) {
      h_.run_for(static_cast<std::int64_t>(one_to(7'000)));
      cast.lose_listeners();
      restart();
    } else if (draw < 11 || cast.listeners() == 0) {
      cast.join();
    } else {
      cast.leave(random_.below(cast.listeners()));
    }
    cast.listen(draw % 2 == 0 ? 900 : 200);
  }
  if (!well()) return;
  if (cast.listeners() == 0) cast.join(random_.chance(512) ? "#ephemeral" : "");
  cast.listen(1'024);
  stock_.expect(cast.unfinished() == 0, fmt::format("S8: {} messages that no listener has finished are gone", cast.unfinished()));
  h_.run_for(100);
  stock_.expect(plan_.provisional != 0 || look("cast").unrouted() == 0, "S8: a Topic keeps what its listeners have finished");
  must("/topic/delete?topic=cast");
}

}  // namespace rq::sim::retention
