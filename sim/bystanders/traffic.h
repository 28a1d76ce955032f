// The producers and consumers of one run, and their record of what became of each message. Times are in milliseconds.
//
//  I1 No producer retries, and only the eager one waits for answers. So both runs of a seed offer the same ordinary messages.
//  I2 A consumer answers at once, so every wait is the Broker's.
#pragma once

#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include "sim/bystanders/plan.h"
#include "sim/drills/broker_scene.h"

namespace rq::sim::bystanders {

using drills::Number;
using drills::Text;
inline constexpr Number kNever = std::numeric_limits<Number>::max() / 2;

enum class Kind : std::uint8_t {
  ordinary,  // Both runs have it.
  extra,     // It comes with a trouble, and is healthy itself.
  eager,     // Both runs have its producer, which sends the next one when this one is acknowledged.
  poison,
};

struct Publish {
  std::string topic;
  Kind kind = Kind::extra;
  Number count = 1, bytes = Plan::kBodyBytes;
  Number due = 0;          // Without a delay, it becomes `sent`.
  Number again_until = 0;  // of an eager one
  Number sent = 0;
  Number first = 0;      // the serial number of its first message
  std::string answer{};  // empty: none came

  bool met_limit() const { return answer.ends_with("topic is full"); }
  bool met_pressure() const { return answer.ends_with("disk pressure"); }
};

// A Channel, as its one consumer has seen it.
struct Reader {
  std::string topic, channel;
  Number down_from = kNever, down_until = 0;  // The consumer was away, or failed on everything.
  Number discarded_until = 0;                 // Somebody has chosen to lose what was sent before.
  std::map<Number, Number> finished{};        // when it first finished each serial number
  std::vector<Number> repeats{};              // the serial numbers that came again after that
  Number given_up_after = kNever;             // the fewest attempts of a message that came back under another id

  std::string name() const { return topic + "/" + channel; }
  bool awaits_consumer() const { return down_until == kNever && discarded_until != kNever; }
  Number finished_at(Number serial) const;
};

struct Record {
  std::deque<Publish> publishes;
  std::map<std::string, Reader> readers;  // by name
  Number stopped = kNever, restarted = 0;
  Number recovered = kNever;  // From then on, no limit may refuse a publish.
  Number messages = 0, acknowledged = 0, deliveries = 0;
};

class Traffic {
 public:
  enum class Handler : std::uint8_t { works, fails_on_poison, fails, away };

  Traffic(drills::BrokerScene& scene, const Plan& plan, Record& record) : scene_(scene), plan_(plan), record_(record) {}

  void set_handler(const std::string& topic, const std::string& channel, Handler handler);  // The first call subscribes.
  void publish(Publish publish);
  void restart_broker(drills::Ending how);

  void at(Number time, std::function<void()> action) { agenda_.emplace(time, std::move(action)); }
  // Runs the clients and the agenda until that time, or until `done`. An action must not call it.
  void run_until(Number time, const std::function<bool()>& done = {});
  void run_for(Number ms) { run_until(scene_.now() + ms); }

 private:
  struct Producer {
    Client* client = nullptr;
    std::deque<Publish*> unanswered;
  };
  struct Consumer {
    Client* client = nullptr;
    Reader* reader = nullptr;
    Handler handler = Handler::works;
    std::map<Number, std::pair<std::string, Number>> failed{};  // the first id and its most attempts, by serial number
  };
  void subscribe(Consumer& consumer);
  void take_answers(Producer& producer);
  void take_messages(Consumer& consumer);
  void take_frames();

  drills::BrokerScene& scene_;
  const Plan& plan_;
  Record& record_;
  std::map<std::string, Producer> producers_;  // one for each healthy Topic, and one without a name for the troubles
  std::map<std::string, Consumer> consumers_;
  std::vector<const std::vector<Frame>*> inboxes_;  // of all clients
  std::multimap<Number, std::function<void()>> agenda_;
};

}  // namespace rq::sim::bystanders
