#include "bench/soak/peer.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/json_reader.h"

namespace rq::soak {
namespace {

constexpr std::string_view kIdentify =
    R"({"client_id":"rustqueue-ledger","hostname":"rustqueue-ledger","user_agent":"rustqueue-soak/0.4","heartbeat_interval":5000,"msg_timeout":30000)";

void put_command(std::string& out, std::string_view name, std::string_view body) {
  out.append(name).append("\n");
  put32(out, static_cast<std::uint32_t>(body.size()));
  out += body;
}

}  // namespace

Peer::Peer(io::Host& host, ChunkPool& pool, std::string address, const Credentials& credentials)
    : host_(host),
      pool_(pool),
      address_(std::move(address)),
      secret_(credentials.secret),
      tls_{.server_name = std::string(host_of(address_)),
           .roots = {.file = credentials.ca_file},
           .certificate = {.file = credentials.certificate_file},
           .private_key = {.file = credentials.key_file}} {}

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
  awaited_ = Reply::identify;
  auth_required_ = false;
  std::string body(kIdentify);
  if (!tls_.roots.empty() || !secret_.empty()) body += R"(,"feature_negotiation":true)";
  if (!tls_.roots.empty()) body += R"(,"tls_v1":true)";
  put_command(link_->text(), "IDENTIFY", body + "}");
}

void Peer::go_on(std::string_view reply) {
  if (awaited_ == Reply::identify && reply != nsq::kOk) {
    bool offers_tls = false;
    JsonObject features;
    features.add("tls_v1", offers_tls, JsonObject::Need::optional);
    features.add("auth_required", auth_required_, JsonObject::Need::optional);
    if (read_json(bytes_of(reply), features)) return drop("its answer to IDENTIFY is invalid");
    if (offers_tls && !tls_.roots.empty()) {
      awaited_ = Reply::tls;
      return link_->start_tls(tls_, heard_ + kConnectNs);
    }
  }
  if (awaited_ == Reply::identify && !tls_.roots.empty()) return drop("it does not offer TLS");
  if (awaited_ != Reply::auth && auth_required_ && !secret_.empty()) {
    awaited_ = Reply::auth;
    return put_command(link_->text(), "AUTH", secret_);
  }
  state_ = State::up;
  rest_ns_ = kRestNs;
}

bool Peer::answer(const nsq::Frame& frame) {
  const std::string_view payload = text_of(frame.payload);
  if (frame.type == 0 && payload == nsq::kHeartbeat) {
    link_->text() += "NOP\n";
    return true;
  }
  if (state_ != State::connecting) return false;
  if (frame.type == 0) {
    go_on(payload);
  } else {
    drop((awaited_ == Reply::auth ? "it answers AUTH with " : "it answers IDENTIFY with ") + std::string(payload.substr(0, 200)));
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
