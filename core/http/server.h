// A whole HTTP/1.1 server on one port, and with TLS on a second one if asked. Its owner drives it with the turn and takes from it
// what arrived, one thing after another:
//
//   http::Server server(host, {});
//   server.listen("0.0.0.0:4161");
//   void expire(Now now) { server.expire(now); serve(); }                    // io::Shard
//   void settle(Now now) { serve(); server.settle(now); }
//   void serve() {
//     while (const auto arrived = server.next())
//       if (arrived->what == http::Arrived::What::request)                   // whole: now, or in a later turn
//         server.answer(arrived->id, reply_to(server.request(arrived->id)));
//   }
//
// Whoever does nothing about an event gets what stands beside it in Arrived, so a service of GET routes needs no more than that.
//
//  I1 At most connections_max connections. One more takes the place of the one that has been idle longest between two requests,
//     so that clients which keep connections lock no health check out. Without any it is closed at once, or is one
//     of reserved_max more: those serve one request, which the owner may refuse, and the oldest gives way to a new one.
//     Whoever gives way may have a request on its way. Unless it has been idle for long, it gets 503 E_CONNECTION_LIMIT as the
//     response to that, and so knows that the request was not read.
//  I2 A connection has one request at a time, and one deadline in every phase but where it waits for the owner. An idle one costs
//     one node in a lane of deadlines and no work per turn.
//  I3 Requests are told in the order in which their bytes came, and nothing is read while an event is with the owner: what
//     request() and body() give is as it was told, and a client that sends more than the owner takes is held back by TCP.
//  I4 Each id ends with the owner's answer, hand_over() or cut(), or with `gone`. From then on it means nobody, and an answer to
//     it is dropped.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/slice.h"
#include "core/base/slots.h"
#include "core/http/rendering.h"
#include "core/http/request_parser.h"
#include "core/http/response.h"
#include "core/io/listener.h"
#include "core/io/ports.h"

namespace rq::http {

// One request and its answer. The lower half is the slot of its connection: less than the limits and a few, so that an
// owner may keep what it knows of an exchange in a vector.
enum class ExchangeId : std::uint64_t { none = 0 };
constexpr std::uint32_t slot_of(ExchangeId id) { return static_cast<std::uint32_t>(id); }

struct Arrived {
  enum class What : std::uint8_t {
    head,      // of a request. Take its body, answer or hold it; otherwise its body is dropped, and `request` comes
    room,      // a body without a length needs more memory than it may have: allow() it; otherwise it is refused with 413
    part,      // of a streamed body: take_part(); otherwise nothing more of it comes
    request,   // the request is whole, or its unwanted body has gone or will never be read: answer it, now or later
    sent,      // all that was given of a streamed answer is with the network: give more
    bad_head,  // no request came of it; `status` says why: 400, 408, 417, 431, 501. Otherwise it is told in plain text
    bad_body,  // the body was broken or cut short (400), took too long (408) or is too long (413). Otherwise in plain text
    late,      // it was held for too long. Otherwise it is refused with 503
    gone,      // the connection ended, the server refused it itself, or HEAD wants no more of a streamed answer: forget the id
  };
  What what;
  ExchangeId id;
  int status = 0;  // of bad_head and bad_body
};

struct ServerLimits {
  std::uint64_t connections_max = 1'024;
  std::int64_t body_ns = 30 * kSecond;  // for a whole body, or each part of a streamed one
  std::uint64_t reserved_max = 0;       // connections beyond connections_max, for health checks
  bool odd_heads = false;               // serves those of odd_heads.h
  bool tls_on_plain_port = false;       // A client may begin with a TLS handshake there. It is asked for no certificate.
};

// How a client's TLS handshake ended. One that sends nothing or just hangs up, as probes do, has none.
struct Handshake {
  std::string peer;          // of a failure
  std::string_view failure;  // a literal; empty after a success
};

// Long texts are made one after the other. An urgent one does not wait for those that are not.
enum class Urgency : std::uint8_t { in_order, first };

struct HandedOver {
  io::StreamId stream = io::StreamId::none;
  Slice input;  // what came behind the head
};

class Server {
 public:
  // Text that renderings may make in one turn, by one row more at most. Some 0.3 ms.
  static constexpr std::size_t kRenderBytesPerTurn = 64 * 1024;

  Server(io::Host& host, const ServerLimits& limits);
  ~Server();
  Server(const Server&) = delete;

  void listen(std::string_view address);  // "ip:port"; asynchronous, serves from then on
  bool listening() const { return listener_.listening(); }
  bool failed() const { return listener_.failed(); }
  const std::string& failure() const { return listener_.failure(); }
  std::uint16_t port() const { return listener_.port(); }
  const io::Listener& listener() const { return listener_; }
  void listen_with_tls(std::string_view address);  // Both ports share the limits.
  const io::Listener& tls_listener() const { return tls_listener_; }
  std::uint64_t failed_handshakes() const;
  std::span<const Handshake> handshakes() const;  // of this turn, until settle()

  // --- the turn
  void expire(Now now);
  std::optional<Arrived> next();
  void settle(Now now);
  Instant next_deadline() const;

  // --- an exchange that is alive
  bool alive(ExchangeId id) const;
  const Request& request(ExchangeId id) const;  // behind its head
  std::string peer(ExchangeId id) const;        // "ip:port" of who asks
  bool reserved(ExchangeId id) const;           // it came on a reserved connection
  bool on_tls_port(ExchangeId id) const;
  Slice body(ExchangeId id);       // once, after `request`
  Slice take_part(ExchangeId id);  // after `part`; the next one is read from then on. Empty: there is none, or no more
  // After `request` when its body was not taken, or the head of one without a body: the stream is the caller's, as it is.
  HandedOver hand_over(ExchangeId id);

  // --- what becomes of the one that next() gave last
  // Gathers the body into one piece, of at most bytes_max. One without a declared length gets `room_bytes` of memory and asks by
  // `room` for more: needed() says how much it would have then.
  void take_body(ExchangeId id, std::uint64_t bytes_max, std::uint64_t room_bytes = ~std::uint64_t{0});
  void take_body_start(ExchangeId id, std::uint32_t bytes);  // The rest is read and dropped.
  std::uint64_t needed(ExchangeId id) const;
  void allow(ExchangeId id, std::uint64_t room_bytes);
  void stream_body(ExchangeId id);            // `part` by part, then `request`
  void hold(ExchangeId id, std::int64_t ns);  // until resume() tells its head again, or it is `late`
  void resume();                              // all that are held, by slot
  std::size_t held() const;

  // --- long polls, after `request`
  // The connection is read while the request waits, so that `gone` follows as soon as its client closes it.
  void watch_client(ExchangeId id);
  // Asks the network directly, because a close can be queued behind its request when this process has been paused.
  bool client_left(ExchangeId id) const;
  // From now on the connection counts against `most` instead of connections_max. If so many are set apart, the one that has been
  // idle longest gives way. False if none is idle.
  bool set_apart(ExchangeId id, std::uint64_t most);
  std::size_t connections_set_apart() const;

  // --- answers, at any time from `head` on; what has not come of the body by then is not taken any more. One that comes before a
  // short unwanted body waits until that is gone, so that the connection can be kept, unless it says `close`.
  void answer(ExchangeId id, Response response);
  // A long text, made over several turns. What it is made from takes source_bytes until then.
  void answer(ExchangeId id, Response head, std::unique_ptr<Rendering> text, std::uint64_t source_bytes,
              Urgency urgency = Urgency::in_order);
  // The body is that of `head` followed by `shared`, which is not copied and does not count in output_bytes().
  void answer(ExchangeId id, Response head, Slice shared);
  bool sends(const Slice& shared) const;  // to any client
  void cut_readers(const Slice& shared);  // closes their connections
  // In pieces: with a length, or in chunks (for HTTP/1.0 up to the end of the connection). Who gives faster than the client reads
  // waits for `sent`. end_answer() before `length` bytes ends the connection, so that the client notices.
  void begin_answer(ExchangeId id, const Response& head, std::optional<std::uint64_t> length);
  void send(ExchangeId id, ConstBuf part);
  void end_answer(ExchangeId id);
  void cut(ExchangeId id);  // closes the connection at once

  // --- all of them
  void stop_accepting();  // and closes idle connections; the others end behind their answer
  // If this connection is idle when the server stops, it gets the farewell before it is closed. A request that crosses the close
  // then has that as its response, and its client knows that the request was not read. Once a farewell is set, every
  // new connection gets it too, because its first request is on its way.
  void promise_farewell(ExchangeId id);
  void set_farewell(Response response);
  void close_all();
  std::size_t connections() const;
  std::uint64_t output_bytes() const;    // of answers not yet written, and of what those are made from that wait to be rendered
  std::uint64_t rendered_bytes() const;  // since the start
  std::string_view date() const;         // of this turn, as a Date header has it
  void check_invariants() const;

 private:
  class Connection;
  struct Shared;
  static constexpr std::uint32_t kNoSlot = UINT32_MAX;

  std::optional<Arrived> tell(Connection& connection, const std::optional<Arrived>& arrived);
  std::optional<Arrived> work();
  void end_work(Connection& connection);
  void render();
  void take_accepted(io::Listener& listener);
  bool make_room(bool apart);  // true: an idle connection of that kind was closed
  void make_reserved_room();
  void note_limit(io::StreamId stream);
  Connection* find(ExchangeId id) const;
  Connection& open(ExchangeId id) const;     // which is alive
  Connection& current(ExchangeId id) const;  // which was told last

  io::Listener listener_, tls_listener_;
  std::unique_ptr<Shared> shared_;
  Slots<Connection> slots_;
  bool at_limit_ = false;  // the limit was reached and logged
  // Where next() stands.
  Connection* told_ = nullptr;        // whose owner has been told something
  bool working_ = false;              // that one is of the batch
  bool due_ = false;                  // deadlines may have come
  std::uint32_t resumed_ = kNoSlot;   // the next slot that may be held
  std::vector<std::uint32_t> batch_;  // slots with work
  std::size_t batch_at_ = 0;          // the next of them
};

}  // namespace rq::http
