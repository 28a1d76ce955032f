// One turn of a session: responses, deadlines, the handover to a tunnel, and the end.
#include "core/proxy/session.h"

#include <algorithm>
#include <utility>

#include "core/nsq/rejections.h"

namespace rq::proxy {

Session::Session(TcpContext& context, Wakeup& wakeup, io::StreamId stream, Instant now)
    : context_(context),
      wakeup_(wakeup),
      client_(context, wakeup, stream),
      router_(context, wakeup, stream, kPolicy),
      first_command_by_(now + ClientConnection::kHandshakeNs) {
  if (context.limits.opaque) phase_ = Phase::handover;
}

void Session::run(Instant now) {
  if (tunnel_ == nullptr && !client_.socket.closed()) follow(now);
  if (tunnel_ != nullptr) tunnel_->run(now);
  if (client_.socket.closed()) cut();
  router_.flush();
}

void Session::follow(Instant now) {
  client_.receive(now);
  if (phase_ == Phase::securing && client_.socket.input_ended()) return fail_tls(now);
  if (client_.socket.broken()) return cut();
  router_.receive(now);
  if (phase_ == Phase::commands && client_.taking() && router_.greeting() && router_.greeting()->error) turn_away_late(now);
  if (unread_since_ && command_since_) *command_since_ = *command_since_ + (now - *unread_since_);
  do {
    if (router_.halted()) client_.stop_taking();
    take_commands(now);
    watch_client(now);
    router_.forward(now);
  } while (deliver() || shake_hands(now) || (router_.spent() && !std::exchange(finishing_, true)));
  if (phase_ == Phase::handover && client_.taking() && router_.size() == 0) hand_over(now);
  if (tunnel_ != nullptr) return;
  if (mute_ || (!client_.taking() && router_.size() == 0)) {
    if (!mute_ && withheld_.empty() && !last_words_.empty()) client_.refuse(last_words_);
    mute_ = true;
    router_.close();
    client_.end();
  }
  const bool reads = wants_input();
  unread_since_ = reads ? std::nullopt : std::optional(now);
  client_.flush(reads, now);
}

bool Session::wants_input() const {
  if (phase_ != Phase::magic && phase_ != Phase::commands) return false;
  return (streaming_ || router_.size() < kPipelineMax) && !client_.congested() && router_.backlog_bytes() < kBacklogBytesMax;
}

// --- deadlines. The Broker sees only the proxy, so the proxy has to notice a dead client itself.

void Session::watch_client(Instant now) {
  if (!client_.taking()) return;
  // A client that waits for a response, or that is not read, does not have to answer heartbeats.
  if (unread_since_ || router_.size() > (streaming_ ? 1u : 0u)) client_.excuse_silence();
  if (client_.unanswered_heartbeats() > 2) return stop();
  if (finishing_ && !streaming_ && !in_handshake()) return stop();
  if (phase_ == Phase::commands && client_.parser.inside_command()) {
    if (!command_since_) command_since_ = now;
  } else {
    command_since_.reset();
  }
  if (now < command_deadline()) return;
  // The Broker may be configured to wait longer for a first command.
  if (!client_.parser.inside_command()) return begin_handover({});
  const std::string_view name = client_.parser.awaited();
  stop("E_INVALID " + std::string(name.empty() ? "command" : name) + " timed out");
}

Instant Session::command_deadline() const {
  if (!client_.taking() || phase_ > Phase::commands) return Instant::never();
  if (!command_since_ || unread_since_ || context_.limits.command_ns == 0) return first_command_by_;
  return std::min(first_command_by_, *command_since_ + context_.limits.command_ns);
}

Instant Session::next_deadline() const {
  if (tunnel_ != nullptr) return tunnel_->next_deadline();
  if (client_.socket.closed()) return Instant::never();
  return std::min({client_.next_deadline(), router_.next_deadline(), command_deadline(), greet_by_});
}

void Session::on_brokers_changed(Instant now) {
  tunnel_ != nullptr ? tunnel_->on_brokers_changed(now) : router_.on_brokers_changed(now);
}

// --- responses

bool Session::deliver() {
  const bool any = router_.take_outcomes([this](Outcome outcome) { deliver(std::move(outcome)); });
  if (mute_ || !withheld_.empty()) router_.halt();
  return any;
}

void Session::deliver(Outcome outcome) {
  using Kind = Outcome::Kind;
  if (in_doubt_ && outcome.kind != Kind::ambiguous) mute_ = true;
  if (mute_) return;
  // The Broker logs these too, but sees only the proxy's address. A secret that is denied in a move also ends the connection.
  if (outcome.kind == Kind::failed || outcome.text.starts_with("E_UNAUTHORIZED")) client_.log_closing_error(outcome.text);
  if (outcome.kind == Kind::not_stored && outcome.text.ends_with(nsq::kDisconnectSuffix)) {
    mute_ = fails_all_;
    outcome.text.resize(outcome.text.size() - nsq::kDisconnectSuffix.size());
    return withheld_.push_back(std::move(outcome.text));
  }
  if (outcome.kind == Kind::not_stored && outcome.text.empty()) outcome.text = kNoBroker;
  if (outcome.kind == Kind::not_stored && !withheld_.empty()) return withheld_.push_back(std::move(outcome.text));
  for (const std::string& text : std::exchange(withheld_, {})) client_.refuse(text);
  outcome.kind == Kind::stored ? client_.respond(nsq::kOk) : client_.refuse(outcome.text);
  in_doubt_ = outcome.kind == Kind::ambiguous;
  if (in_doubt_) last_words_.clear();
  mute_ = outcome.kind == Kind::failed || (fails_all_ && outcome.kind != Kind::stored);
}

// --- becoming a tunnel

void Session::hand_over(Instant now) {
  RQ_CHECK(!client_.socket.has_tls());
  // This runs until there is a Broker, so it also covers a SUB that came before the proxy knew any.
  if (subscribes_ && context_.balancer.inventory().has_several()) return stop(std::string(kNoConsumers));
  std::unique_ptr<Upstream> upstream;
  Instant age = router_.move_at();
  if (router_.identified()) {
    upstream = router_.release_connection();
    if (upstream == nullptr && !router_.connected()) {
      router_.require_connection();
      if (!router_.gave_up()) router_.forward(now);
      if (router_.gave_up() || router_.halted()) stop();
    }
    if (upstream == nullptr) return;
  } else {
    handover_.insert(handover_.begin(), Slice::copy_of(bytes_of(client_.magic())));
    age = context_.draw_age(now);
  }
  for (Slice& rest : client_.parser.take_rest()) handover_.push_back(std::move(rest));
  router_.close();
  client_.queue_output();
  tunnel_ = std::make_unique<Tunnel>(context_, wakeup_, client_.socket, std::move(handover_), std::move(upstream), age);
}

// --- the end

void Session::stop(std::string last_words) {
  if (!last_words.empty()) client_.log_closing_error(last_words);
  last_words_ = std::move(last_words);
  streaming_ = false;
  router_.abandon();
  client_.stop_taking();
}

void Session::cut() {
  wait_.reset();
  securing_.reset();
  if (tunnel_ != nullptr) tunnel_->close();
  router_.close();
  client_.socket.close();
}

bool Session::can_be_destroyed() const {
  return client_.socket.can_be_destroyed() && router_.can_be_destroyed() && (tunnel_ == nullptr || tunnel_->can_be_destroyed());
}

}  // namespace rq::proxy
