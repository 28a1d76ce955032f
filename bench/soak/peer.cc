#include "bench/soak/peer.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace rq::soak {
namespace {

constexpr std::string_view kIdentity =
    R"("client_id":"rustqueue-ledger","hostname":"rustqueue-ledger","user_agent":"rustqueue-soak/0.4","heartbeat_interval":5000,"msg_timeout":30000)";

}  // namespace

Peer::Peer(io::Host& host, ChunkPool& pool, std::string address, const Credentials& credentials)
    : host_(host), pool_(pool), address_(std::move(address)), greeting_(address_, credentials) {}

void Peer::connect(Now now) {
  RQ_CHECK(can_connect(now));
  state_ = State::connecting;
  greeted_ = false;
  frames_ = {};
  dropped_.clear();
  heard_ = now.mono;
  link_ = std::make_unique<load::Link>(host_, pool_, active_, 0);
  link_->open(address_, now.mono + kConnectNs);
}

void Peer::greet(Now now) {
  greeted_ = true;
  heard_ = now.mono;
  greeting_.begin(*link_, kIdentity);
}

bool Peer::answer(const nsq::Frame& frame) {
  const std::string_view payload = text_of(frame.payload);
  if (frame.type == 0 && payload == nsq::kHeartbeat) {
    link_->text() += "NOP\n";
    return true;
  }
  if (state_ != State::connecting) return false;
  greeting_.on_frame(frame, *link_, heard_ + kConnectNs);
  if (!greeting_.error().empty()) drop(greeting_.error());
  if (greeting_.done()) {
    state_ = State::up;
    rest_ns_ = kRestNs;
  }
  return true;
}

void Peer::drop(std::string why) {
  if (link_ == nullptr || link_->ended()) return;
  dropped_ = std::move(why);
  link_->close();
}

void Peer::fall(Now now) {
  if (state_ == State::down) return;
  trouble_ = !dropped_.empty()    ? dropped_
             : link_->connected() ? std::string("connection lost: ") + io::errc_name(link_->why().code)
                                  : std::string("cannot connect: ") + io::errc_name(link_->why().code);
  state_ = State::down;
  rested_ = now.mono + rest_ns_;
  rest_ns_ = std::min(2 * rest_ns_, kRestNsMax);
}

void Peer::expire(Now now) {
  if (state_ != State::down && now.mono >= heard_ + kSilenceNs) drop("it says nothing any more");
}

void Peer::submit() {
  if (link_ == nullptr) return;
  link_->unmark();
  active_.clear();
  link_->submit();
  if (state_ == State::down && link_->idle()) link_.reset();
}

Instant Peer::next_deadline() const { return state_ == State::down ? Instant::never() : heard_ + kSilenceNs; }

}  // namespace rq::soak
