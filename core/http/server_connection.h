// One connection of a Server. Requests are taken one at a time; the next one is looked at when the answer before it is written,
// so a pipelining client holds no more than one request and one answer in memory.
//
//   head      between requests, and while a head arrives      -> asked, closed
//   asked     the owner was told something and may decide; what it leaves is done when next() goes on
//   held      the owner is not ready                          -> asked
//   body      a body is gathered                              -> asked, whole
//   parts     a body goes to the owner part by part           -> asked, whole
//   discard   a body that nobody wants arrives                -> asked, whole, writing
//   whole     the request is with the owner, or the text of its answer is made -> giving, writing
//   giving    the answer comes piece by piece                 -> writing
//   writing   the whole answer is on its way                  -> head, linger, closed
//   linger    our half is shut; what still comes is dropped   -> closed
//   closed    until no Op is in flight and the owner knows it
//
//  I1 At most one deadline, of the phase.
//  I2 A connection calls down (net); it never calls the server: it gives what the owner is to be told, and notes in `dirty` that
//     it has work.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/deadline_lanes.h"
#include "core/http/body_buffer.h"
#include "core/http/server.h"

namespace rq::http {

// What the connections of a server have in common.
struct Server::Shared {
  Shared(io::Host& host_in, const ServerLimits& limits_in) : host(host_in), limits(limits_in) {}

  io::Host& host;
  const ServerLimits limits;
  ChunkPool pool{16 * 1024, 16};
  DeadlineLanes<Connection> deadlines;
  std::vector<std::uint32_t> dirty;      // slots with work for this turn
  std::deque<std::uint32_t> renderings;  // slots whose answers are being rendered, the oldest first
  std::deque<std::uint32_t> urgent_renderings;
  std::size_t render_left = kRenderBytesPerTurn;
  std::uint64_t output_bytes = 0, rendered_bytes = 0;
  std::size_t held = 0;
  std::uint64_t failed_handshakes = 0;
  std::vector<Handshake> handshakes;  // of this turn
  std::size_t reserved = 0;           // connections, closed ones that still have a slot included
  std::size_t leaving = 0;            // connections that have given way, and count against neither limit
  std::size_t apart = 0;              // connections that count against their owner's limit instead
  std::uint64_t accepted = 0;         // connections so far
  std::uint32_t exchanges = 0;        // so far; their numbers begin again after 2^32
  bool closing = false;               // answers end their connections
  Response farewell;
  Now now;           // of this turn, from expire() on
  std::string date;  // of now
  std::int64_t date_second = -1;
};

class Server::Connection final : public DeadlineNode {
 public:
  static constexpr std::int64_t kHeadTimeoutNs = 30 * kSecond;
  static constexpr std::int64_t kReservedHeadTimeoutNs = 2 * kSecond;
  static constexpr std::int64_t kIdleTimeoutNs = 300 * kSecond;  // between requests
  static constexpr std::int64_t kWriteTimeoutNs = 30 * kSecond;  // without progress
  // An answer has kWriteTimeoutNs and the time that it takes at this rate, so that reading a byte now and then keeps none.
  static constexpr std::int64_t kWriteBytesPerSecondMin = 64 * 1024;
  static constexpr std::int64_t kLingerNs = 1 * kSecond;
  static constexpr std::size_t kLeavingMax = 256;            // Further ones close as soon as their answer is written.
  static constexpr std::int64_t kLongIdleNs = 30 * kSecond;  // The proxy keeps no connection for so long.
  static constexpr std::size_t kHeadBytesMax = 64 * 1024;
  static constexpr std::uint64_t kDiscardBytesMax = 256 * 1024;

  Connection(Shared& shared, std::uint32_t slot, io::StreamId stream, bool reserved);
  ~Connection();
  Connection(const Connection&) = delete;

  void start(bool on_tls_port);  // A handshake counts as part of the first head.
  // Each goes on until the owner is to be told something, or nothing is left to do.
  std::optional<Arrived> work();     // what its input and finished writes allow; called once a turn when dirty
  std::optional<Arrived> proceed();  // the owner has seen what it was told
  std::optional<Arrived> expired();
  std::optional<Arrived> resumed();  // of a held one
  void rest() { dirty_ = false; }    // work() and what followed from it are over

  bool render();    // goes on with the text of its answer, as far as this turn allows. False: there is more to make
  void stop();      // closes at once when idle, else behind the answer
  void give_way();  // to a new connection
  void promise_farewell() { owes_farewell_ = true; }
  void close();
  std::uint32_t slot() const { return slot_; }
  io::StreamId stream() const { return stream_; }
  std::uint64_t number() const { return number_; }  // in the order of accepting
  bool reserved() const { return reserved_; }
  bool leaving() const { return leaving_; }
  bool is_apart() const { return apart_; }
  bool on_tls_port() const { return on_tls_port_; }
  bool closed() const { return phase_ == Phase::closed; }
  bool serving() const { return phase_ == Phase::held || phase_ == Phase::whole || phase_ == Phase::writing; }
  bool held() const { return phase_ == Phase::held; }
  bool between_requests() const { return phase_ == Phase::head && served_ && !parser_.started() && input_.empty(); }
  bool dead() const {
    return closed() && gone_ == ExchangeId::none && !read_.in_flight && !write_.in_flight && !handshake_.in_flight;
  }

  // --- as Server has them
  ExchangeId exchange() const { return exchange_; }
  const Request& request() const { return parser_.request(); }
  void take_body(std::uint64_t bytes_max, std::uint64_t room_bytes);
  void take_body_start(std::uint32_t bytes);
  std::uint64_t needed() const { return body_.capacity_with(input_.size()); }
  void allow(std::uint64_t room_bytes);
  Slice body() { return body_.take(); }
  void stream_body();
  Slice take_part();
  void hold(std::int64_t ns);
  void watch_client();
  bool client_left() const;
  void set_apart();
  HandedOver hand_over();
  void answer(Response response);
  void answer(Response head, std::unique_ptr<Rendering> text, std::uint64_t source_bytes);
  void answer(Response head, Slice shared);
  bool sends(const Slice& shared) const { return !closed() && !shared_body_.empty() && shared_body_.shares_chunk(shared); }
  void begin_answer(const Response& head, std::optional<std::uint64_t> length);
  void send(ConstBuf part);
  void end_answer();
  void cut();

 private:
  enum class Phase : std::uint8_t { head, asked, held, body, parts, discard, whole, giving, writing, linger, closed };
  using What = Arrived::What;
  class Discard final : public BodySink {
   public:
    void on_body(ConstBuf part) override { bytes += part.size(); }
    std::uint64_t bytes = 0;
  };

  void on_read(io::Op& op);
  void on_write(io::Op& op);
  void mark_dirty();
  void arm(std::int64_t timeout_ns);
  void arm_write();
  void disarm();

  // server_connection.cc: input
  void read_more();
  std::optional<Arrived> go_on();
  std::optional<Arrived> take_input();
  std::optional<Arrived> take_piece();
  std::optional<Arrived> cut_short();
  std::optional<Arrived> bad_head(int status);
  std::optional<Arrived> bad_body(int status);
  std::optional<Arrived> take_gone();
  Arrived ask(What what, int status = 0);
  Arrived whole();
  void open_exchange();
  bool complete() const { return parser_.stage() == RequestParser::Stage::complete; }
  bool reads() const {
    return phase_ == Phase::head || phase_ == Phase::body || phase_ == Phase::parts || phase_ == Phase::discard ||
           phase_ == Phase::linger;
  }

  // server_tls.cc
  void take_first_byte();
  void on_handshake(io::Op& op);
  void note_failed_handshake(const io::Error& error);
  bool can_respond() const { return !handshake_.in_flight && (heard_ || !on_tls_port_); }

  // server_body.cc
  void begin_body(Phase phase);
  void begin_discard();
  bool droppable() const;
  std::optional<Arrived> drop_body();

  // server_output.cc: answers
  ResponseFraming framing_of(const Response& response);
  void respond(Response response);
  void queue_bytes(std::string bytes);
  void allow_time(std::uint64_t bytes);
  void flush();
  std::optional<Arrived> flushed();
  void written();
  void drop_rest();
  void end_rendering();

  Shared& shared_;
  const std::uint32_t slot_;
  const io::StreamId stream_;
  const std::uint64_t number_;
  const bool reserved_;
  Phase phase_ = Phase::head;
  What asked_ = What::head;  // of Phase::asked
  bool dirty_ = false;
  bool on_tls_port_ = false;
  bool heard_ = false;  // The first byte has come, and has decided about TLS.
  bool stops_when_secured_ = false;
  bool served_ = false;  // at least one request was answered here
  bool close_after_ = false;
  bool owes_farewell_ = false;
  bool leaving_ = false;
  bool apart_ = false;
  bool watches_client_ = false;  // in Phase::whole
  bool peer_done_ = false;       // no more input comes
  bool lost_ = false;            // reading or writing failed
  bool write_done_ = false;
  ExchangeId exchange_ = ExchangeId::none;  // open for the owner
  ExchangeId gone_ = ExchangeId::none;      // ended without it, which it does not know yet

  io::Op handshake_;
  io::ReadOp read_;
  Slice input_;  // not yet parsed
  RequestParser parser_{kHeadBytesMax, shared_.limits.odd_heads};
  BodyBuffer body_;         // all of it, or the part that the owner has not taken
  std::uint64_t room_ = 0;  // memory that a body without a length may have
  Discard discard_;
  int status_ = 0;  // of what the owner was told

  io::Op write_;
  std::optional<Response> early_;  // the answer, once the unwanted body is gone or its text is made
  std::string pending_, sending_;
  std::size_t sent_ = 0;
  std::unique_ptr<Rendering> rendering_;  // of the answer; what it gave is in rest_
  std::uint64_t source_bytes_ = 0;        // of what it is made from
  std::vector<std::string> rest_;         // of the answer's body, behind pending_
  std::size_t rest_at_ = 0;               // the first of them that is not in sending_ yet
  Slice shared_body_;                     // what is unwritten of it, behind all of those; it outlives a close while a write runs
  bool writes_shared_ = false;            // the latest write took its bytes from there
  Instant write_until_;                   // of the answer
  // Of Phase::giving.
  ResponseFraming::Length length_ = ResponseFraming::Length::counted;
  std::uint64_t left_ = 0;  // of a counted answer
};

}  // namespace rq::http
