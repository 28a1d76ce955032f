// One NSQ connection that consumes an ephemeral Channel and finishes every message at once.
//
//  I1 It ends at the first failure. Its owner makes a new one, and keeps the old one until it is at rest.
//  I2 Input is bounded by the size of one frame.
#pragma once

#include <string>
#include <vector>

#include "core/base/slice.h"
#include "core/ctl/message.h"
#include "core/io/ports.h"
#include "core/nsq/frame_reader.h"
#include "core/nsq/frames.h"

namespace rq::ctl {

class Subscription {
 public:
  Subscription(io::Host& host, std::string_view address, std::string_view topic, std::string_view channel, Now now);
  Subscription(const Subscription&) = delete;

  void settle(Now now);
  Instant next_deadline() const { return failure_.empty() ? silent_at_ : Instant::never(); }
  std::vector<Message> take_messages() { return std::exchange(messages_, {}); }

  bool subscribed() const { return subscribed_; }
  const std::string& failure() const { return failure_; }
  bool at_rest() const { return !write_.in_flight && !read_.in_flight; }

 private:
  static constexpr int kReadyCount = 200;
  static constexpr std::int64_t kConnectNs = 10 * kSecond;
  static constexpr std::int64_t kSilenceNs = 70 * kSecond;  // two heartbeats are missing

  void on_write(io::Op& op);
  void on_read(io::ReadOp& op);
  void take_frame(nsq::FrameType type, std::string_view payload);
  void fail(std::string why);

  io::Host& host_;
  ChunkPool chunks_;
  io::Op write_;  // also the connect
  io::ReadOp read_;
  io::StreamId stream_ = io::StreamId::none;
  nsq::FrameReader frames_;
  std::string output_, writing_, failure_;
  std::vector<Message> messages_;
  Instant silent_at_;
  bool connected_ = false, subscribed_ = false;
};

}  // namespace rq::ctl
