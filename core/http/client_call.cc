#include "core/http/client_call.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/text.h"

namespace rq::http {
namespace {

constexpr std::size_t kPiecesPerWrite = 16;
constexpr std::string_view kFramingHeaders[] = {"Content-Length", "Transfer-Encoding", "Connection"};

// As a Host header has it: without the port that belongs to the scheme.
std::string_view authority(const Origin& origin) {
  const auto parts = split_host_port(origin.address);
  const bool usual = parts && parts->port == (origin.tls ? 443 : 80);
  return usual ? std::string_view(origin.address).substr(0, origin.address.rfind(':')) : std::string_view(origin.address);
}

}  // namespace

ClientCall::ClientCall(CallId id, ClientPool& pool, Call&& call, std::size_t head_bytes_max, std::deque<CallEvent>& events,
                       Now now)
    : id_(id),
      pool_(pool),
      limits_(call.limits),
      head_bytes_max_(head_bytes_max),
      gather_bytes_max_(call.gather_bytes_max),
      repeatable_(call.repeatable),
      closes_(call.closes),
      to_head_(call.method == "HEAD"),
      chunked_(call.streamed && !call.body_bytes),
      events_(events),
      body_left_(call.body_bytes.value_or(0)),
      request_ended_(!call.streamed),
      answer_(head_bytes_max, to_head_),
      connect_at_(now.mono + limits_.connect_ns),
      phase_at_(connect_at_),
      all_at_(now.mono + limits_.all_ns),
      moved_at_(now.mono) {
  RQ_CHECK(call.streamed ? call.body.empty() : !call.body_bytes);
  write_head(call);
  if (!call.body.empty()) pieces_.push_back(std::move(call.body));
}

// ---- the request

void ClientCall::write_head(const Call& call) {
  std::string out = fmt::format("{} {} HTTP/1.1\r\n", call.method, call.target);
  if (call.headers.find("Host") == nullptr) write_header(out, "Host", authority(pool_.origin));
  for (const Header& header : call.headers) {
    const auto same = [&](std::string_view name) { return equal_ignoring_case(header.name, name); };
    if (std::ranges::none_of(kFramingHeaders, same)) write_header(out, header.name, header.value);
  }
  const bool means_body = call.method == "POST" || call.method == "PUT" || call.method == "PATCH";
  if (chunked_) {
    write_header(out, "Transfer-Encoding", "chunked");
  } else if (call.streamed || means_body || !call.body.empty()) {
    write_header(out, "Content-Length", std::to_string(call.streamed ? body_left_ : call.body.size()));
  }
  if (closes_) write_header(out, "Connection", "close");
  out += "\r\n";
  pieces_.push_back(Slice::copy_of(bytes_of(out)));
}

void ClientCall::send(Slice part) {
  RQ_CHECK(!request_ended_ && (chunked_ || part.size() <= body_left_));
  if (part.empty()) return;
  if (!chunked_) {
    body_left_ -= part.size();
    pieces_.push_back(std::move(part));
    return;
  }
  pieces_.push_back(Slice::copy_of(bytes_of(fmt::format("{:x}\r\n", part.size()))));
  pieces_.push_back(std::move(part));
  pieces_.push_back(Slice::copy_of(bytes_of("\r\n")));
}

bool ClientCall::end_request() {
  RQ_CHECK(!request_ended_);
  if (chunked_) pieces_.push_back(Slice::copy_of(bytes_of("0\r\n\r\n")));
  request_ended_ = true;
  return body_left_ == 0;
}

std::vector<Slice> ClientCall::output() const {
  std::vector<Slice> out;
  for (std::size_t i = at_; i < pieces_.size() && out.size() < kPiecesPerWrite; ++i) {
    const std::uint32_t from = i == at_ ? offset_ : 0;
    out.push_back(pieces_[i].sub(from, pieces_[i].size() - from));
  }
  return out;
}

void ClientCall::took(std::uint64_t bytes) {
  taken_ += bytes;
  moved_ = true;
  while (bytes > 0) {
    RQ_CHECK(has_output());
    const std::uint64_t step = std::min<std::uint64_t>(bytes, pieces_[at_].size() - offset_);
    bytes -= step;
    offset_ += static_cast<std::uint32_t>(step);
    if (offset_ < pieces_[at_].size()) break;
    ++at_;
    offset_ = 0;
  }
  if (request_ended_ || has_output()) return;
  pieces_.clear();
  at_ = 0;
  dropped_ = true;
  tell(CallEvent::What::sent);
}

// ---- the connection

void ClientCall::withdraw(Instant until) {
  withdrawn_ = true;
  all_at_ = std::min(all_at_, until);
}

bool ClientCall::can_be_sent_again() const {
  return !heard_ && !dropped_ && !withdrawn_ && (repeatable_ || taken_ + unknown_ == 0);
}

void ClientCall::start_again(Now now) {
  RQ_CHECK(can_be_sent_again() && !over_);
  again_ = true;
  at_ = 0;
  offset_ = 0;
  refused_ = false;
  link_ = CallFailure::Stage::connecting;
  answer_ = ResponseParser(head_bytes_max_, to_head_);
  waits_ = Waits::connection;
  connected_at_ = Instant::never();
  connect_at_ = phase_at_ = now.mono + limits_.connect_ns;
}

// ---- the answer

bool ClientCall::take(const Slice& input) {
  RQ_CHECK(listens());
  using Stage = ResponseParser::Stage;
  heard_ = moved_ = true;
  input_ = &input;
  ConstBuf rest = input.bytes();
  while (!rest.empty() && !over_ && (answer_.stage() == Stage::head || answer_.stage() == Stage::body)) {
    rest = rest.subspan(answer_.feed(rest, *this));
    if (answer_.has_head() && !head_taken_) take_head();
    if (gathered_.overflow()) fail(kAnswerTooLong);
  }
  input_ = nullptr;
  if (!joined_.empty()) part_ = Slice::copy_of(bytes_of(std::exchange(joined_, {})));
  if (over_) return rest.empty();
  if (!part_.empty()) tell(CallEvent::What::part);
  if (answer_.stage() == Stage::failed) fail(kUnusableAnswer);
  if (answer_.stage() == Stage::complete) {
    over_ = true;
    if (part_.empty()) tell(CallEvent::What::end);
  }
  return rest.empty();
}

void ClientCall::take_head() {
  head_taken_ = true;
  if (gather_bytes_max_ == 0) return tell(CallEvent::What::head);
  const auto declared = answer_.head().body_bytes;
  if (declared.value_or(0) > gather_bytes_max_) return fail(kAnswerTooLong);
  gathered_ = BodyBuffer(gather_bytes_max_, declared);
}

// The one piece of a read is a slice of it; several (chunks) are copied together.
void ClientCall::on_body(ConstBuf bytes) {
  if (bytes.empty()) return;
  if (gather_bytes_max_ > 0) return gathered_.on_body(bytes);
  if (part_.empty()) {
    part_ = input_->sub(static_cast<std::uint32_t>(bytes.data() - input_->data()), static_cast<std::uint32_t>(bytes.size()));
    return;
  }
  if (joined_.empty()) put_bytes(joined_, part_.bytes());
  put_bytes(joined_, bytes);
}

void ClientCall::end_of_input() {
  RQ_CHECK(listens());
  answer_.end_of_input();
  if (answer_.stage() != ResponseParser::Stage::complete) return;
  over_ = true;
  tell(CallEvent::What::end);
}

Slice ClientCall::take_part() {
  Slice part = std::exchange(part_, {});
  if (complete() && !part.empty()) tell(CallEvent::What::end);
  return part;
}

void ClientCall::fail(std::string_view why, io::Errc errc) {
  RQ_CHECK(!over_);
  over_ = true;
  events_.push_back({CallEvent::What::failed, id_, {stage(), why, taken_ + unknown_, errc}});
}

CallFailure::Stage ClientCall::stage() const {
  if (answer_.has_head()) return CallFailure::Stage::body;
  if (link_ != CallFailure::Stage::sending) return link_;
  return sent_all() && !refused_ ? CallFailure::Stage::head : CallFailure::Stage::sending;
}

// ---- its limits

ClientCall::Waits ClientCall::waits() const {
  if (link_ != CallFailure::Stage::sending) return Waits::connection;
  if (!part_.empty()) return Waits::owner;
  if (answer_.has_head()) return Waits::body;
  if (refused_) return Waits::head;
  if (has_output()) return Waits::taking;
  return request_ended_ ? Waits::head : Waits::owner;
}

std::int64_t ClientCall::limit_ns(Waits waits) const {
  if (waits == Waits::owner) return CallLimits::kNone;
  const std::int64_t limit = waits == Waits::head ? limits_.head_ns : limits_.silence_ns;
  return refused_ ? std::min(limit, kLastWordsNs) : limit;
}

void ClientCall::watch(Now now) {
  if (moved_) moved_at_ = now.mono;
  if (link_ == CallFailure::Stage::securing) {
    phase_at_ = connect_deadline();
    all_at_ = std::max(all_at_, pool_.secured_at + limits_.all_ns);
  }
  if (link_ == CallFailure::Stage::sending) connected_at_ = std::min(connected_at_, now.mono);
  const Waits next = waits();
  const bool moved = std::exchange(moved_, false) && next != Waits::head;
  if (next == Waits::connection || (next == waits_ && !moved)) return;
  waits_ = next;
  phase_at_ = now.mono + limit_ns(next);
}

}  // namespace rq::http
