// The queue of publishes, and the order in which one turn advances it.
#include "core/proxy/router.h"

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/nsq/frames.h"

namespace rq::proxy {

Router::Router(TcpContext& context, Wakeup& wakeup, io::StreamId client, const RoutePolicy& policy)
    : context_(context), wakeup_(wakeup), client_(client), policy_(policy) {}
Router::~Router() = default;

// Feature negotiation is always on, because only then does the reply say whether the Broker requires AUTH.
void Router::identify(nsq::Identify wish, std::optional<bool> auth_required) {
  wish.feature_negotiation = wish.via_proxy = wish.reads_subcodes = true;
  const std::string body = nsq::encode_plain_identify(wish);
  std::string bytes = std::string(nsq::kMagic) + "IDENTIFY\n";
  put32(bytes, static_cast<std::uint32_t>(body.size()));
  bytes += body;
  handshake_ = {Slice::copy_of(bytes_of(bytes)), policy_.identify_ns, wish.heartbeat_interval != -1, wish.follows_tls,
                auth_required};
  if (wish.follows_tls) wish_ = std::move(wish);
}

// The connection becomes the next one again, so that its loss before the reply leads to another Broker as any failed handshake
// does.
void Router::authenticate(Slice command, Instant now) {
  RQ_CHECK(follows_auth() && queue_.empty() && handshake_.auth.empty());
  handshake_.auth = std::move(command);
  handshake_.auth_ns = policy_.reply_ns;
  retire(next_);
  next_ = std::move(current_);
  next_->authenticate(handshake_, now);
  move_at_ = Instant::never();
  departed_ = repelled_ = voluntary_ = false;
  required_ = true;
}

// --- publishes

std::string_view Router::Publish::topic() const {
  if (pieces.empty()) return {};
  std::string_view line = text_of(pieces.front().bytes());
  line.remove_prefix(line.find(' ') + 1);
  return {line.begin(), std::ranges::find_if(line, [](char c) { return c <= ' '; })};
}

void Router::add(Slice head, Slice body, std::uint64_t charge, Instant now) {
  RQ_CHECK(identified() && !halted_ && !receiving());
  Publish& publish = queue_.emplace_back();
  publish.bytes = std::uint64_t{head.size()} + body.size();
  publish.charge = charge;
  publish.since = now;
  publish.pieces = {std::move(head), std::move(body)};
}

void Router::begin(Slice head, std::uint32_t body_bytes, Instant now) {
  RQ_CHECK(identified() && !halted_ && !receiving());
  Publish& publish = queue_.emplace_back();
  publish.bytes = publish.missing = std::uint64_t{head.size()} + body_bytes;
  publish.since = now;
  publish.pieces.reserve(2);
  append(std::move(head), now);
}

void Router::expect(std::uint64_t bytes) {
  Publish& publish = queue_.back();
  RQ_CHECK(publish.missing > 0 && bytes >= publish.missing);
  publish.bytes += bytes - publish.missing;
  publish.missing = bytes;
}

void Router::append(Slice piece, Instant now) {
  Publish& publish = queue_.back();
  RQ_CHECK(piece.size() <= publish.missing);
  publish.missing -= piece.size();
  if (publish.state == State::answered) return;
  const std::uint64_t charge = piece.size() + sizeof(Slice) + sizeof(Chunk);  // tiny pieces cost more than their bytes
  if (publish.kept && context_.budget.take(charge)) {
    publish.charge += charge;
  } else if (std::exchange(publish.kept, false)) {
    ++context_.counters.unkept;
    context_.budget.give(std::exchange(publish.charge, 0));
  }
  if (publish.state == State::sent) {
    publish.sent_at = now;
    current_->socket.send(piece);
    current_->mid_command = publish.missing > 0;
    if (!publish.kept) return publish.pieces.clear();
  }
  publish.pieces.push_back(std::move(piece));
}

void Router::abandon() {
  if (!receiving()) return;
  Publish& publish = queue_.back();
  if (publish.state == State::answered && publish.outcome.kind == Outcome::Kind::failed) {
    publish.missing = 0;  // the Broker's error is still owed to the client
    return;
  }
  if (publish.state == State::sent) {
    --outstanding_;
    poisoned_ = true;
  }
  context_.budget.give(publish.charge);
  queue_.pop_back();
}

std::uint64_t Router::backlog_bytes() const {
  std::uint64_t sum = current_ != nullptr ? current_->socket.unsent() : 0;
  // Rejected publishes wait for the end of one that is on its way to the Broker, so they must not hold back its input.
  if (receiving() && queue_.back().state != State::waiting) return sum;
  for (const Publish& publish : queue_) sum += publish.state == State::waiting ? publish.bytes - publish.missing : 0;
  return sum;
}

const Router::Publish* Router::first(State state) const {
  const auto at = std::find_if(queue_.begin(), queue_.end(), [&](const Publish& publish) { return publish.state == state; });
  return at == queue_.end() ? nullptr : &*at;
}

Router::Publish* Router::first(State state) { return const_cast<Publish*>(std::as_const(*this).first(state)); }

void Router::send(Publish& publish, Instant now) {
  if (outstanding_++ == 0) progress_at_ = now;
  publish.state = State::sent;
  publish.sent_at = now;
  publish.offset = current_->socket.queued();
  for (const Slice& piece : publish.pieces) current_->socket.send(piece);
  current_->mid_command = publish.missing > 0;
  if (!publish.kept) publish.pieces.clear();
}

void Router::answer(Publish& publish, Outcome::Kind kind, std::string text) {
  if (publish.state == State::sent) --outstanding_;
  publish.state = State::answered;
  publish.outcome = {kind, std::move(text)};
  publish.pieces.clear();
}

void Router::give_up(Publish& publish) {
  const bool fenced = publish.setbacks.last() == Setback::fenced;
  answer(publish, fenced ? Outcome::Kind::fenced : Outcome::Kind::not_stored, std::move(publish.outcome.text));
}

RetryFacts Router::facts_of(const Publish& publish) const {
  return {.port = Port::tcp,
          .setbacks = publish.setbacks,
          .can_send = !halted_ && (publish.kept || publish.state == State::waiting),
          .resends_partial = policy_.resend_partial};
}

// This asks the network, because a session doesn't read its client while the queue is full.
bool Router::is_abandoned(const Publish& publish, Instant now) const {
  if (publish.setbacks.last() == Setback::none || now - publish.since < kCallerCheckNs) return false;
  RetryFacts facts = facts_of(publish);
  facts.caller_left = context_.host.net.peer_closed(client_);
  RQ_SOMETIMES(facts.caller_left, "proxy: the caller of a waiting NSQ publish has left");
  return decide_retry(facts) == Retry::drop;
}

void Router::drop_front(std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) context_.budget.give(queue_[i].charge);
  queue_.erase(queue_.begin(), queue_.begin() + static_cast<std::ptrdiff_t>(count));
}

// --- the turn

void Router::receive(Instant now) {
  if (current_ != nullptr) take_replies(now);
  if (next_ != nullptr) watch_next(now);
  if (paused_until_ && now >= *paused_until_) paused_until_.reset();
}

// A place that is kept without need would hold up all who wait behind it.
void Router::forward(Instant now) {
  needs_place_ = false;
  advance(now);
  if (!needs_place_) place_.reset();
}

void Router::advance(Instant now) {
  if (poisoned_ && outstanding_ == 0) retire(current_);
  if (halted_ || paused_until_) return;
  if (trial_ == Trial::running && outstanding_ == 0) {
    trial_ = Trial::none;
    reconsider(now);
  }
  if (next_ != nullptr && next_->ready()) adopt_next(now);
  if (next_ == nullptr && home_to_follow_ != 0) follow_home(now);
  if (next_ == nullptr && now >= move_at_) current_ != nullptr ? move_voluntarily(now) : reconnect(now);
  if (current_ == nullptr && auth_reply_ && shunned_.denial().empty()) move_at_ = std::min(move_at_, now + kRoundNs);
  // A move by age keeps using the old connection until the new one is ready, so an unreachable Broker delays nobody.
  // So does a move from a sick Broker that has failed before, because a hanging auth server would be worse than a slow disk.
  const bool leaving = next_ != nullptr && (next_->ready() || departed_ || !voluntary_);
  const bool escaping = next_ != nullptr && repelled_ && !shunned_.any();
  for (Publish& publish : queue_) {
    if (publish.state != State::waiting) continue;
    if (is_abandoned(publish, now)) return halt();
    if (trial_ == Trial::running ? outstanding_ > 0 : begin_trial(publish, now)) return;
    // A publish that the next Broker has rejected would come straight back, and the connection would move to and fro.
    const bool waits = leaving || (escaping && std::ranges::count(publish.tried, next_->broker()) == 0);
    if (!waits && accepts(publish)) {
      send(publish, now);
    } else if (next_ != nullptr || search(&publish, now)) {
      return;
    } else {
      slow_a_flood(publish, now);
      give_up(publish);
    }
  }
  if (!required_ || current_ != nullptr || next_ != nullptr || search(nullptr, now)) return;
  required_ = false;
  gave_up_ = true;
}

void Router::flush() {
  if (current_ != nullptr) current_->flush();
  if (next_ != nullptr) next_->flush();
  std::erase_if(closing_, [](const auto& upstream) { return upstream->socket.can_be_destroyed(); });
}

Instant Router::next_deadline() const {
  Instant next = reply_deadline();
  if (next != Instant::never()) next = std::min(next, suspicion_deadline());
  if (next_ != nullptr) return std::min(next, next_->next_deadline());
  if (halted_ || place_) return next;
  return std::min(next, paused_until_.value_or(move_at_));
}

// --- the end

void Router::halt() {
  place_.reset();
  halted_ = true;
  abandon();
  retire(next_);
  for (Publish& publish : queue_) {
    if (publish.state == State::waiting) give_up(publish);
  }
}

void Router::close() {
  place_.reset();
  halted_ = true;
  retire(next_);
  retire(current_);
  outstanding_ = 0;
  drop_front(queue_.size());
}

}  // namespace rq::proxy
