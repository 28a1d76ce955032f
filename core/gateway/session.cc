// One turn of a Gateway session: responses, deadlines and the end.
#include "core/gateway/session.h"

#include <algorithm>
#include <utility>

namespace rq::gateway {
namespace {

constexpr std::string_view kConnectionErrors[] = {"not connected", "connection reset by peer", "broken pipe", "EOF",
                                                  "use of closed network connection"};
// Takes the place of a silent close for a publish that is followed by one with a response. Its text makes Kodo fail over.
constexpr std::string_view kFailOver = "E_PUB_RETRY not connected to a Broker that accepts the publish";

}  // namespace

std::string final_error_text(std::string text) {
  std::replace_if(text.begin(), text.end(), [](char c) { return c == '\r' || c == '\n'; }, ' ');
  // Kodo's comparison is case-sensitive. A Topic name in the text can contain such a phrase, too.
  for (const std::string_view phrase : kConnectionErrors) {
    for (std::size_t at = text.find(phrase); at != std::string::npos; at = text.find(phrase, at)) text[at + 1] ^= 'a' ^ 'A';
  }
  return text;
}

Session::Session(proxy::TcpContext& context, proxy::Wakeup& wakeup, io::StreamId stream, Instant now)
    : context_(context), client_(context, wakeup, stream), router_(context, wakeup, stream, kPolicy), waiting_since_(now) {}

void Session::run(Instant now) {
  if (!client_.socket.closed()) serve(now);
  if (client_.socket.closed()) cut();
  router_.flush();
}

void Session::serve(Instant now) {
  client_.receive(now);
  if (client_.socket.broken()) return cut();
  if (router_.size() >= kPipelineMax) waiting_since_ = now;  // the client was not read
  router_.receive(now);
  do {
    if (router_.halted() && client_.taking()) stop();
    take_commands(now);
    if (now >= command_deadline()) time_out();
    router_.forward(now);
  } while (deliver(now));
  if (!client_.taking() && router_.size() == 0 && !client_.ending()) {
    if (!mute_ && unplaced_ == 0 && !last_words_.empty()) client_.refuse(last_words_);
    router_.close();
    client_.end();
  }
  client_.flush(wants_input(), now);
}

// Heartbeats need no answer here, so this deadline is also what ends the session of a silent client.
Instant Session::command_deadline() const {
  if (!client_.taking() || router_.size() >= kPipelineMax) return Instant::never();
  return waiting_since_ + (opened_ ? context_.limits.command_ns : proxy::ClientConnection::kHandshakeNs);
}

// An idle client gets no frame, because it would take an error for the response to a publish.
void Session::time_out() { stop(opened_ && client_.parser.inside_command() ? "E_INVALID command read timed out" : ""); }

Instant Session::next_deadline() const {
  if (client_.socket.closed()) return Instant::never();
  return std::min({client_.next_deadline(), router_.next_deadline(), command_deadline()});
}

void Session::deliver(proxy::Outcome outcome) {
  using Result = proxy::Outcome::Kind;
  if (outcome.kind == Result::not_stored) return void(++unplaced_);
  if (fails_all_ && unplaced_ > 0) mute_ = true;
  if (mute_) return;
  for (; unplaced_ > 0; --unplaced_) client_.refuse(kFailOver);
  if (outcome.kind == Result::stored) return client_.respond(nsq::kOk);
  client_.refuse(final_error_text(std::move(outcome.text)));
  mute_ = fails_all_;
}

bool Session::deliver(Instant now) {
  const bool any = router_.take_outcomes([this](proxy::Outcome outcome) { deliver(std::move(outcome)); });
  if (mute_ || unplaced_ > 0) router_.halt();
  if (any && !client_.parser.inside_command()) waiting_since_ = now;
  if (greeting_.empty() || router_.size() > 0 || unplaced_ > 0 || mute_) return any;
  client_.respond(std::exchange(greeting_, {}));
  return true;
}

void Session::stop(std::string last_words) {
  if (!client_.taking()) return;
  if (!last_words.empty()) client_.log_closing_error(last_words);
  last_words_ = std::move(last_words);
  client_.stop_taking();
  context_.budget.give(std::exchange(body_charge_, 0));
}

void Session::cut() {
  stop();
  context_.budget.give(std::exchange(identify_charge_, 0));
  router_.close();
  client_.socket.close();
}

}  // namespace rq::gateway
