// One call of a Client: its request as it leaves, its answer as it comes, and what its owner is told. It has no ports.
//
//  I1 Events are told in the order head, part, part, ..., end; never two parts at a time, and `end` behind the last one.
//  I2 Who owes something next, the server or the owner, decides which limit runs; the owner's time costs the server nothing.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/deadline_lanes.h"
#include "core/http/body_buffer.h"
#include "core/http/client.h"

namespace rq::http {

// The connections to one origin.
struct ClientPool {
  Origin origin;
  std::size_t handshakes_max;
  std::size_t users = 0;                       // calls and connections that refer to it
  std::size_t open = 0;                        // connections
  std::vector<ClientConnection*> idle{};       // of them, the one that was used last at the end
  std::size_t handshakes = 0;                  // connections whose turn it is
  std::vector<ClientConnection*> unsecured{};  // those that wait for their turn, the oldest first
  Instant secured_at{};                        // of the latest handshake that succeeded while others waited
};

class ClientCall final : public DeadlineNode, private BodySink {
 public:
  static constexpr std::int64_t kLastWordsNs = kSecond;  // for an answer, after the server takes no more of the request

  ClientCall(CallId id, ClientPool& pool, Call&& call, std::size_t head_bytes_max, std::deque<CallEvent>& events, Now now);

  CallId id() const { return id_; }
  ClientPool& pool() const { return pool_; }
  ClientConnection* connection = nullptr;  // that carries it; the Client's and the connection's to set

  // --- the request
  void send(Slice part);
  bool end_request();  // false: less than was announced
  bool has_output() const { return at_ < pieces_.size(); }
  std::vector<Slice> output() const;  // what is to be written next
  void took(std::uint64_t bytes);
  void may_have_taken(std::uint64_t bytes) { unknown_ += bytes; }
  void refused() { refused_ = moved_ = true; }  // a write failed: only the answer can still come
  bool sent_all() const { return request_ended_ && !has_output(); }

  // --- the connection
  void reached(CallFailure::Stage stage) { link_ = stage; }  // connecting, securing, or sending: it is open
  Instant connect_deadline() const { return std::max(connect_at_, pool_.secured_at + limits_.connect_ns); }
  Instant connected_at() const { return connected_at_; }
  Instant tcp_deadline(Instant now) const { return std::min(connect_at_, now + limits_.tcp_ns); }
  bool closes() const { return closes_ || withdrawn_; }
  void withdraw(Instant until);
  bool withdrawn() const { return withdrawn_; }
  void stop_repeating() { repeatable_ = false; }
  bool can_be_sent_again() const;
  void start_again(Now now);
  bool again() const { return again_; }  // it wants a new connection

  // --- the answer
  bool take(const Slice& input);  // false: more came than the answer
  void end_of_input();
  void fail(std::string_view why, io::Errc errc = io::Errc::ok);
  bool over() const { return over_; }  // nothing more comes from its server; the owner may not know it yet
  bool complete() const { return over_ && answer_.stage() == ResponseParser::Stage::complete; }
  bool listens() const { return !over_ && part_.empty(); }
  const ResponseHead& head() const { return answer_.head(); }
  Slice take_part();
  Slice take_body() { return gathered_.take(); }

  // --- its limits
  void watch(Now now);  // at the end of each turn in which something happened
  Instant due() const { return over_ ? Instant::never() : std::min(phase_at_, all_at_); }
  bool silent_since(Instant since) const { return !moved_ && moved_at_ <= since; }

 private:
  enum class Waits : std::uint8_t { connection, taking, owner, head, body };
  void write_head(const Call& call);
  void on_body(ConstBuf bytes) override;
  void take_head();
  void tell(CallEvent::What what) { events_.push_back({what, id_, {}}); }
  CallFailure::Stage stage() const;
  Waits waits() const;
  std::int64_t limit_ns(Waits waits) const;

  const CallId id_;
  ClientPool& pool_;
  const CallLimits limits_;
  const std::size_t head_bytes_max_;
  const std::uint32_t gather_bytes_max_;
  bool repeatable_;
  const bool closes_, to_head_, chunked_;
  std::deque<CallEvent>& events_;

  std::vector<Slice> pieces_;  // of the request, from its head on unless dropped_
  std::size_t at_ = 0;         // the piece that is written next, from offset_ on
  std::uint32_t offset_ = 0;
  std::uint64_t body_left_ = 0;  // of an announced length
  bool request_ended_, dropped_ = false, refused_ = false, again_ = false, withdrawn_ = false;
  std::uint64_t taken_ = 0, unknown_ = 0;  // bytes, of all attempts

  CallFailure::Stage link_ = CallFailure::Stage::connecting;
  ResponseParser answer_;
  bool heard_ = false;  // a byte of the answer came
  bool head_taken_ = false, over_ = false;
  const Slice* input_ = nullptr;  // during take()
  Slice part_;
  std::string joined_;  // of a part in several pieces
  BodyBuffer gathered_;

  Waits waits_ = Waits::connection;
  bool moved_ = false;  // bytes went either way in this turn
  Instant connect_at_, phase_at_, all_at_, moved_at_;
  Instant connected_at_ = Instant::never();
};

}  // namespace rq::http
