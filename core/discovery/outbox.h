// Gives answers to the server, and bounds the memory of long ones however many clients ask and however slowly they read.
//
//  I1 Long texts are made one at a time, and only while less than kUnreadBytesMax of answers is unread. A request waits kWaitNs
//     for its turn and then gets 429. Short answers never wait.
//  I2 Of a shared body, the two newest versions stay while they are read. Older ones stay within kUnreadBytesMax, and beyond that
//     their readers are disconnected.
#pragma once

#include <cstdint>
#include <deque>

#include "core/discovery/answers.h"
#include "core/http/server.h"

namespace rq::discovery {

class Outbox {
 public:
  static constexpr std::uint64_t kUnreadBytesMax = 16 << 20;
  static constexpr std::int64_t kWaitNs = 10 * kSecond;

  explicit Outbox(http::Server& server) : server_(server) {}

  void give(http::ExchangeId id, Answer answer, Now now);
  void settle(Now now);  // before the server's
  Instant next_deadline() const;

 private:
  struct Waiting {
    http::ExchangeId id;
    Answer answer;
    Instant since;
  };
  bool has_room() const { return server_.output_bytes() < kUnreadBytesMax; }
  void add_version(const Slice& shared);

  http::Server& server_;
  std::deque<Waiting> waiting_;  // at most one for each connection
  std::deque<Slice> versions_;   // the oldest first
};

}  // namespace rq::discovery
