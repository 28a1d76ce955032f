// A model of one go-nsq Producer. It connects when it is first used and again after a failure, pipelines publishes, and matches
// responses to them in order. It never retries.
//
//  I1 An error frame fails one publish with exactly its text. Any end of the connection fails all outstanding ones.
//  I2 One command is written at a time, under the write deadline.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/cluster/login.h"

namespace rq::sim::cluster {

class GoProducer {
 public:
  struct Settings {
    std::string client_id;
    std::int64_t heartbeat_ms = 30'000;
    std::int64_t dial_ns = 3 * kSecond, write_ns = 3 * kSecond, read_ns = 60 * kSecond;
    const Credentials* credentials = nullptr;  // After a change, it reconnects when it is idle.
  };
  // What is known about a publish that failed.
  enum class Failure : std::uint8_t {
    none,
    unsent,       // the connect or IDENTIFY failed
    error_frame,  // `error` is its text
    closed,       // by the peer, without a response
    timed_out,    // the client closed the connection
  };
  struct Result {
    std::uint64_t id = 0;
    Failure failure = Failure::none;
    std::string error;  // as go-nsq words it
    Instant sent_at;
  };

  GoProducer(io::Host& host, std::string address, Settings settings)
      : host_(host), address_(std::move(address)), settings_(std::move(settings)) {}

  void publish(std::uint64_t id, std::string command) { unsent_.push_back({id, std::move(command)}); }
  void run(Instant now);  // in every settle
  Instant next_deadline() const;
  std::vector<Result> take_results() { return std::exchange(results_, {}); }
  // An established connection has ended with nothing outstanding, since the last call.
  bool take_idle_close() { return std::exchange(closed_idle_, false); }
  void close();
  bool idle() const { return unsent_.empty() && sent_.empty(); }
  bool at_rest() const { return link_ == nullptr; }
  std::uint64_t connections() const { return connections_; }  // established so far

 private:
  struct Unsent {
    std::uint64_t id;
    std::string command;
  };
  struct Sent {
    std::uint64_t id;
    Instant at;
  };
  void connect(Instant now);
  void read(Instant now);
  void write(Instant now);
  void fail_all(Instant now);

  io::Host& host_;
  const std::string address_;
  const Settings settings_;
  std::unique_ptr<Link> link_;
  Login login_;
  Instant dialled_at_;
  std::deque<Unsent> unsent_;
  std::deque<Sent> sent_;
  std::vector<Result> results_;
  Instant read_by_ = Instant::never(), write_by_ = Instant::never();
  bool identified_ = false, timed_out_ = false, failed_ = false, closed_idle_ = false;
  std::uint64_t connections_ = 0;
};

}  // namespace rq::sim::cluster
