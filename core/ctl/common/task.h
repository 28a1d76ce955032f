// The part of a command that talks to Brokers. Ctl finds the Brokers and their tokens, and then drives one Task until it ends.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/ctl/common/broker_calls.h"
#include "core/ctl/common/command.h"
#include "core/ctl/common/terminal.h"
#include "core/io/program.h"

namespace rq::ctl {

// What Ctl shares with its Task.
struct Session {
  io::Host& host;
  const Command& command;
  Terminal& terminal;
  BrokerCalls& calls;
  const kube::Json& queue;        // the RustQueue; null without Kubernetes
  std::vector<Broker> brokers{};  // every Broker that should exist, reachable or not
  std::vector<Broker> proxies{};  // their Pods, only for `doctor`
  Tokens tokens{};
  Instant find_brokers_at = Instant::never();  // a Task sets this to have `brokers` refreshed
  std::optional<io::End> ended{};

  bool escaped_raw = false;  // A body was not printed as it is, so the command has not done what was asked.

  void end(int status, std::string reason = {}) {
    ended = io::End{escaped_raw ? std::max(status, 1) : status, std::move(reason)};
  }
  void print_raw(std::string_view body);  // with a line end
  void report(const Answer& failed) { terminal.complain(failed.broker + ": " + failed.failure); }
};

class Task {
 public:
  static constexpr std::int64_t kReadNs = 10 * kSecond;    // the limit of a request that reads little
  static constexpr std::int64_t kRefreshNs = 5 * kSecond;  // between two searches for Brokers, while a Task waits

  explicit Task(Session& session) : session_(session), command_(session.command) {}
  virtual ~Task() = default;

  virtual void start(Now now) = 0;
  virtual void on_answer(Answer answer, Now now) = 0;
  virtual void on_brokers(Now) {}  // after a refresh
  virtual void settle(Now) {}      // at the end of every turn
  virtual Instant next_deadline() const { return Instant::never(); }
  // Ctl asks every few seconds, and prints the line on standard error if it has changed.
  virtual std::string progress(Now) const { return {}; }
  virtual void interrupt() {}                        // the process is about to end; say what is left to do
  virtual bool winds_down() const { return false; }  // After interrupt() it goes on, and ends by itself.
  virtual void check_invariants() const {}

 protected:
  Session& session_;
  const Command& command_;
};

}  // namespace rq::ctl
