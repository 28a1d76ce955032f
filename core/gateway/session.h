// One producer connection of the Kodo Gateway. Unlike the standard proxy, the Gateway terminates the protocol: it answers
// IDENTIFY itself, and checks each publish whole before a Broker sees any of it.
//
// Kodo tries its next Gateway after a connection error and gives up after any other error. It treats every outstanding publish of
// a closed connection as a connection error. The rules follow from that:
//
//  I1 A publish that is certainly not stored looks like a connection error: normally the session closes without a frame.
//  I2 A publish that may be stored is answered before the session closes, and never with a text that looks like a connection
//     error.
//  I3 A body is charged to the budget before it is allocated, and there is one copy of it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/proxy/client_connection.h"
#include "core/proxy/router.h"

namespace rq::gateway {

inline constexpr std::uint64_t kMessageBytesMax = 100 * 1024 * 1024, kBodyBytesMax = 128 * 1024 * 1024;
inline constexpr std::uint64_t kBudgetBytesMin = kBodyBytesMax + 8 * 1024 * 1024;  // the largest batch, beside IDENTIFY bodies
inline constexpr std::int64_t kCommandNs = 120 * kSecond;

// A Broker's error as the client may see it: one line, without the phrases that Kodo takes for a connection error.
std::string final_error_text(std::string text);

class Session {
 public:
  static constexpr std::size_t kPipelineMax = 64;
  // One attempt takes at most 34 s, and the last one starts by 21 s. Kodo gives up after 60 s.
  static constexpr proxy::RoutePolicy kPolicy{.identify_ns = 5 * kSecond,
                                              .write_ns = 12 * kSecond,
                                              .reply_ns = 15 * kSecond,
                                              .total_ns = 55 * kSecond,
                                              .attempt_by_ns = 21 * kSecond,
                                              .brokers_max = 3};

  Session(proxy::TcpContext& context, proxy::Wakeup& wakeup, io::StreamId stream, Instant now);

  void run(Instant now);
  Instant next_deadline() const;
  void on_brokers_changed(Instant now) { router_.on_brokers_changed(now); }
  void finish() { stop(); }  // takes no further command, and closes after the responses that are owed
  void cut();
  bool admitted() const { return router_.admitted(); }
  bool can_be_destroyed() const { return client_.socket.can_be_destroyed() && router_.can_be_destroyed(); }

 private:
  enum class Kind : std::uint8_t { identify, auth, pub, mpub };  // DPUB is handled like PUB

  // session.cc
  void serve(Instant now);
  bool wants_input() const { return router_.size() < kPipelineMax && !client_.congested(); }
  Instant command_deadline() const;
  void time_out();
  bool deliver(Instant now);
  void deliver(proxy::Outcome outcome);
  void stop(std::string last_words = {});

  // session_commands.cc
  void take_commands(Instant now);
  void on_line(Instant now);
  void on_size();
  void admit_body(std::uint64_t charge);
  void on_body(Instant now);
  void on_identify(const Slice& body, Instant now);
  void on_publish(Slice body, Instant now);

  proxy::TcpContext& context_;
  proxy::ClientConnection client_;
  proxy::Router router_;

  bool opened_ = false;      // the magic has arrived
  bool identified_ = false;  // by the client
  bool fails_all_ = false;   // its fails_all_on_error
  bool mute_ = false;        // such a client has had its error, and gets nothing more
  Kind kind_ = Kind::pub;    // of the command whose body is awaited
  std::uint64_t body_charge_ = 0, identify_charge_ = 0;
  std::string greeting_;      // the reply to IDENTIFY, while it waits for earlier responses
  std::size_t unplaced_ = 0;  // publishes that no Broker took and that have no response yet
  std::string last_words_;    // the error that follows the owed responses
  Instant waiting_since_;     // for the magic, or the next command
};

}  // namespace rq::gateway
