// One NSQ connection that consumes a Channel. A watcher finishes every message at once, and a worker leaves RDY and the
// answers to its owner.
//
//   connect -> IDENTIFY -> (TLS) -> (AUTH) -> SUB -> messages
//
//  I1 It ends at the first failure. Its owner makes a new one, and keeps the old one until it is at rest.
//  I2 Input is bounded by the size of one frame.
//  I3 If TLS is wanted, nothing but IDENTIFY is sent without it.
//  I4 Nothing but IDENTIFY is sent to a Broker that turns out not to be the one that advertised the port.
//  I5 It reads the secret's file itself, so a rotation needs no restart. If the file is unusable, it sends the secret that
//     the program read at its start.
#pragma once

#include <string>
#include <vector>

#include "core/base/slice.h"
#include "core/ctl/common/brokers.h"
#include "core/ctl/common/message.h"
#include "core/io/ports.h"
#include "core/io/token_file.h"
#include "core/nsq/frame_reader.h"
#include "core/nsq/frames.h"

namespace rq::ctl {

class Subscription {
 public:
  enum class Role : std::uint8_t { watcher, worker };

  // It reads a Channel of the command's Topic, with the command's credentials.
  Subscription(io::Host& host, const Command& command, const NsqPort& port, std::string channel, Role role, Now now);
  Subscription(const Subscription&) = delete;

  void settle(Now now);
  Instant next_deadline() const { return failure_.empty() ? silent_at_ : Instant::never(); }
  std::vector<Message> take_messages() { return std::exchange(messages_, {}); }

  bool subscribed() const { return step_ == Step::subscribed; }
  const std::string& failure() const { return failure_; }
  bool at_rest() const { return !write_.in_flight && !read_.in_flight && !disk_.in_flight; }

  // --- a worker's
  void send(std::string_view line) { output_.append(line).append("\n"); }
  void set_ready(std::uint64_t count);
  // RDY has no answer, so this sends a command that has one. With it, every message of an earlier RDY has arrived, except one
  // that the Broker is still reading from its disk.
  std::uint64_t ask_for_receipt();  // returns its number, counted from 1
  bool has_receipt(std::uint64_t number) const { return number <= receipts_; }
  bool awaits_receipt() const { return !has_receipt(receipts_asked_); }
  Instant stalls_at() const { return awaits_receipt() ? receipt_due_ : Instant::never(); }
  bool stalled(Now now) const { return now.mono >= stalls_at(); }
  std::uint64_t ready_max() const { return ready_max_; }
  bool gives_back() const { return gives_back_; }  // The Broker knows RET.
  std::int64_t delay_ms_max() const { return delay_ms_max_; }
  std::int64_t lease_ns() const { return lease_ns_; }
  std::int64_t hold_ns_max() const { return hold_ns_max_; }  // No TOUCH keeps a message for longer after its delivery.

  std::vector<std::string> take_lost() { return std::exchange(lost_, {}); }          // the ids whose TOUCH was refused
  std::vector<std::string> take_refusals() { return std::exchange(refusals_, {}); }  // the errors for FIN and REQ
  bool hopeless() const { return hopeless_; }  // Another connection would be refused as well.

 private:
  static constexpr int kReadyCount = 200;
  static constexpr std::int64_t kConnectNs = 10 * kSecond;
  static constexpr std::int64_t kSilenceNs = 70 * kSecond;  // two heartbeats are missing

  // Each is named after what the connection waits for.
  enum class Step : std::uint8_t { connect, identify, quiet_for_tls, handshake, tls_ok, secret, auth, sub, subscribed };

  void on_write(io::Op& op);
  void on_read(io::ReadOp& op);
  void send_with_body(std::string_view name, std::string_view body);
  void take_frame(nsq::FrameType type, std::string_view payload);
  void take_response(std::string_view text);
  void take_settings(std::string_view json);
  void authenticate();
  void read_secret();
  void subscribe();
  void take_error(std::string_view text);
  void lose(const io::Error& error);
  void give_up(std::string why);
  void fail(std::string why);

  io::Host& host_;
  const Command& command_;
  const NsqPort port_;
  const std::string channel_;
  const Role role_;
  Step step_ = Step::connect;
  ChunkPool chunks_;
  io::Op write_;  // also the connect and the handshake
  io::ReadOp read_;
  io::Op disk_;
  io::TokenFile secret_;
  io::StreamId stream_ = io::StreamId::none;
  nsq::FrameReader frames_;
  std::string output_, writing_, failure_;
  std::vector<Message> messages_;
  Instant silent_at_, receipt_due_{};
  bool auth_required_ = false, gets_attributes_ = false, gives_back_ = false, hopeless_ = false;
  std::int64_t delay_ms_max_ = 0;
  std::vector<std::string> lost_, refusals_;
  std::uint64_t ready_ = 0, ready_max_ = 1, receipts_asked_ = 0, receipts_ = 0;
  std::int64_t lease_ns_ = kSecond, hold_ns_max_ = kSecond;
};

}  // namespace rq::ctl
