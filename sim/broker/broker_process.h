// The Broker as a simulated process (sim/kit/program_process.h).
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/base/listen_default.h"
#include "core/broker/broker.h"
#include "sim/kit/program_process.h"

namespace rq::sim {

// A simulation has few messages, so its size limits may be of any size.
declared::Parsed parse_small_topics(std::string_view text);

// The defaults of a Broker in one of our images, whose clients run on other machines.
inline broker::Config image_config() {
  return broker::load_config({}, {{std::string(kListenEverywhereVariable), "true"}}).value();
}

class BrokerProcess {
 public:
  BrokerProcess(World& world, std::string_view name, SimDisk& disk, broker::Config config);
  BrokerProcess(const BrokerProcess&) = delete;

  void boot();
  void kill() { program_.kill(); }
  void request_stop() { program_.request_stop(); }
  bool running() const { return program_.running(); }
  bool serving() const { return running() && broker().serving(); }
  bool served() const { return served_; }  // this start, or the last one, opened its directory and accepted connections
  broker::Broker& broker() const { return static_cast<broker::Broker&>(program_.program()); }  // must be running
  Process& process() { return program_.process(); }

  const std::optional<io::End>& ended() const { return program_.ended; }  // the last one, if it ended by itself
  std::uint64_t boots() const { return program_.boots; }
  std::uint64_t idle_turns_max() const { return program_.idle_turns_max; }
  const char* idle_cause() const { return idle_cause_; }  // who asked for the longest row of idle turns

  broker::Config config;                       // used by the next boot()
  std::function<void()> on_serving;            // called after the first turn in which a start serves
  std::function<void(const io::End&)> on_end;  // called after the process is gone

 private:
  void after_turn(Now now);

  ProgramProcess program_;
  bool served_ = false;
  std::uint64_t idle_turns_seen_ = 0;
  const char* idle_cause_ = "";
};

}  // namespace rq::sim
