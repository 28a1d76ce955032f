// The world of one drill, with a user's tools and the checks. Times are in milliseconds unless a name says otherwise.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "sim/broker/broker_process.h"
#include "sim/kit/client.h"
#include "sim/kit/http_text.h"
#include "sim/kit/web_server.h"

namespace rq::sim::drills {

using Number = std::int64_t;
using Text = std::string_view;
inline constexpr Number kAtOnce = 100;  // enough for a few round trips and fsyncs, and less than any pause or timeout

// A failed check ends the drill.
struct BrokenPromise : std::runtime_error {
  using std::runtime_error::runtime_error;
};

Number number_after(Text text, Text label);  // -1 without the label

class Scene {
 public:
  explicit Scene(World& its_world);
  Scene(const Scene&) = delete;

  Number draw(Number least, Number most);
  bool coin() { return draw(0, 1) == 1; }
  Number one_of(std::initializer_list<Number> values);
  std::string body(Number bytes = 20);  // It begins with the next number.

  Number now() const { return world.now().ns / kMillisecond; }
  void pass(Number ms) { world.run_for(ms * kMillisecond); }
  Number now_us() const { return world.now().ns / kMicrosecond; }
  void pass_us(Number us) { world.run_for(us * kMicrosecond); }
  void start_watch() { watch_ = now(); }

  void expect(bool condition, Text promise);
  void between(Number value, Number least, Number most, Text what);
  void equal(Number value, Number wanted, Text what) { between(value, wanted, wanted, what); }
  void at_most(Number value, Number most, Text what) { between(value, std::min<Number>(0, value), most, what); }
  void has(Text text, Text part, Text what);
  void took(Number least, Number most, Text what);  // since start_watch()
  void await(const std::function<bool()>& condition, Number limit, Text promise);
  void answers(Client& client, Text part, Number least = 0, Number most = kAtOnce);
  void closes(Client& client, Number least = 0, Number most = kAtOnce);  // without a further frame
  HttpReply replies(Client& client, int status, Text part, Number least = 0, Number most = kAtOnce);

  Client& dial(const std::string& address, Text magic);
  Client& connect(const std::string& host, Text identify = "");
  Client& send_http(const std::string& host, Text bytes);
  Client& request(const std::string& host, Text method, Text target, Text content = "");
  std::optional<HttpReply> reply_to(Client& client, Number limit);
  std::string must(const std::string& host, Text method, Text target, Text content = "");  // the body of a 200
  void close_clients();

  Number metric(const std::string& host, Text name);  // without "rustqueue_"
  void metrics(const std::string& host, std::initializer_list<std::pair<Text, Number>> wanted);
  std::vector<std::string> logged(Text beginning) const;
  Number lines(Text beginning) const { return std::ssize(logged(beginning)); }

  BrokerProcess& add_broker(const std::string& name);

  World& world;
  SimDisk& spare_disk;
  std::optional<WebServer> auth_server;
  std::vector<std::string> log;  // "<process> <event> <fields>"
  std::uint64_t checks = 0;

 private:
  Random random_;
  std::deque<Client> clients_;
  std::deque<BrokerProcess> brokers_;
  Number watch_ = 0, bodies_ = 0;
};

}  // namespace rq::sim::drills
