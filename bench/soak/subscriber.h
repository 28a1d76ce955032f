// One Broker that is consumed from. It finishes every message, but not before its owner has written down that it came.
//
//  I1 A FIN leaves after seal() and release(): what is finished is on record, so a kill between the two brings the message again
//     and never makes it look lost.
//  I2 stop() sends CLS behind the FINs so far; the server's end after CLOSE_WAIT shows that it took them all.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "bench/soak/peer.h"

namespace rq::soak {

inline constexpr std::string_view kChannel = "ledger";

class Subscriber {
 public:
  Subscriber(io::Host& host, ChunkPool& pool, std::string address, const Credentials& credentials, const std::string& topic,
             bool direct)
      : topic_(topic), direct_(direct), peer_(host, pool, std::move(address), credentials) {}

  void expire(Now now);
  // Gives the body of each message to `take(std::string_view)`.
  template <class Take>
  void receive(Now now, Take&& take) {
    peer_.receive(now, [&](const nsq::Frame& frame) {
      if (frame.type == 2 && frame.payload.size() >= nsq::kMessageHeaderBytes) {
        finished_.append("FIN ").append(text_of(frame.payload.subspan(10, nsq::kMessageIdBytes))).append("\n");
        take(text_of(frame.payload.subspan(nsq::kMessageHeaderBytes)));
      } else {
        on_answer(frame.type, text_of(frame.payload));
      }
    });
    follow();
  }
  void set_ready(std::uint32_t count);  // messages in flight here
  void seal();                          // what came so far is being written down
  void release();                       // it is
  void stop();                          // once; then it does not connect again
  void close() { peer_.drop("the run is over"); }
  void submit();
  Instant next_deadline() const;

  bool consuming() const { return state_ == State::consuming; }
  bool released() const { return finished_.empty() && sealed_.empty(); }
  bool stopped() const { return stopping_ && peer_.down(); }
  bool direct() const { return direct_; }                              // named on the command line, not found
  bool over() const { return !direct_ && tried_ && peer_.at_rest(); }  // whoever found it may find it again
  const Peer& peer() const { return peer_; }

 private:
  enum class State : std::uint8_t { down, subscribing, consuming, stopping, close_wait, ended };
  void on_answer(std::uint32_t type, std::string_view payload);
  void follow();

  const std::string& topic_;
  const bool direct_;
  Peer peer_;
  State state_ = State::down;
  bool tried_ = false, stopping_ = false;
  std::uint32_t ready_ = 0, told_ready_ = 0;
  std::string finished_, sealed_;  // FINs of this connection
};

}  // namespace rq::soak
