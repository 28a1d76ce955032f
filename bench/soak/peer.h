// One address of the run, connected to again and again: IDENTIFY, TLS, AUTH, heartbeats, rest between attempts.
//
//  I1 A name is looked up for each connection, since in Kubernetes the address behind it changes.
//  I2 Who says nothing for kSilenceNs, heartbeats included, is gone: a machine that lost its power closes no connection.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "bench/load/greeting.h"
#include "bench/load/link.h"
#include "bench/soak/options.h"
#include "core/nsq/frame_reader.h"
#include "core/nsq/frames.h"

namespace rq::soak {

class Peer {
 public:
  static constexpr std::int64_t kConnectNs = 5 * kSecond, kSilenceNs = 15 * kSecond;
  static constexpr std::int64_t kRestNs = 100 * kMillisecond, kRestNsMax = kSecond;

  Peer(io::Host& host, ChunkPool& pool, std::string address, const Credentials& credentials);
  Peer(const Peer&) = delete;

  void connect(Now now);  // can_connect()
  bool can_connect(Now now) const { return link_ == nullptr && now.mono >= rested_; }
  Instant next_attempt() const { return link_ == nullptr ? rested_ : Instant::never(); }  // of one that is down
  // Takes what came and gives each frame but heartbeats to `take(const nsq::Frame&)`; notices that it is connected or lost.
  template <class Take>
  void receive(Now now, Take&& take) {
    if (link_ == nullptr) return;
    if (state_ == State::connecting && link_->connected() && !greeted_) greet(now);
    if (const Slice data = link_->take(); !data.empty()) {
      heard_ = now.mono;
      const auto on_frame = [&](const nsq::Frame& frame) {
        if (!answer(frame) && state_ == State::up) take(frame);
      };
      if (!frames_.feed(data.bytes(), on_frame)) drop("it sent what is no frame");
    }
    if (link_->ended()) fall(now);
  }
  void expire(Now now);
  void submit();  // at the end of settle: writes, reads, and lets go of a connection that has ended
  Instant next_deadline() const;

  bool up() const { return state_ == State::up; }
  bool down() const { return state_ == State::down; }
  bool at_rest() const { return link_ == nullptr; }
  const std::string& address() const { return address_; }
  const std::string& trouble() const { return trouble_; }  // why the latest connection ended
  std::string& text() { return link_->text(); }            // up(): commands to be written
  void end_writing() { link_->shutdown_write(); }          // up(): after all commands
  void drop(std::string why);                              // receive() notices

 private:
  enum class State : std::uint8_t { down, connecting, up };
  void greet(Now now);
  bool answer(const nsq::Frame& frame);  // false: it is the owner's
  void fall(Now now);

  io::Host& host_;
  ChunkPool& pool_;
  const std::string address_;
  load::Greeting greeting_;
  std::vector<load::Link*> active_;
  std::unique_ptr<load::Link> link_;
  nsq::FrameReader frames_;
  State state_ = State::down;
  bool greeted_ = false;
  Instant heard_{}, rested_{};
  std::int64_t rest_ns_ = kRestNs;
  std::string dropped_, trouble_;
};

}  // namespace rq::soak
