// The Net port on non-blocking sockets. The loop listens, accepts and connects; what moves bytes on a stream is its Endpoint,
// on the loop or, with NetOptions::threads, on one of that many network threads (net_thread.h).
//
//  I1 A call is tried at once when its socket may be ready, and otherwise when the socket becomes ready; either way it completes
//     through the inbox. With threads, calls go out at flush() and results come in at collect().
//  I2 At most one read, one write and one accept or connect are outstanding on a stream.
//  I3 Stale handles complete with Errc::cancelled and are counted. A stream is stale from close() on; its slot is used again when
//     the endpoint has let go of it.
//  I4 A stream stays with the thread that it was given to, the one with the fewest streams.
//  I5 Writes wait for flush(), or for a call that must not overtake them. So the barrier of a turn is under way while its answers
//     and messages are sent, which takes as long.
// Sockets have TCP_NODELAY and keep-alive probes after 15 s of silence.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "core/io/turn.h"
#include "io/real/dial.h"
#include "io/real/endpoint.h"
#include "io/real/local_ports.h"
#include "io/real/lookups.h"
#include "io/real/readiness.h"
#include "io/real/relay.h"
#include "io/real/tls_context.h"

namespace rq::real {

class NetThread;

struct NetOptions {
  unsigned threads = 0;  // 0: sockets and TLS on the loop
  Resolver resolver{};   // look_up() when there is none
};
struct NetCounters {
  std::uint64_t accepted = 0, connected = 0, stale_calls = 0;
};

class RealNet final : public io::Net, private EndpointOwner {
 public:
  // `wake` is called from network threads and must be safe there.
  RealNet(io::Turn& turn, NetOptions options, const std::function<void()>& wake);
  ~RealNet();

  void listen(io::Op&, std::string_view address) override;
  void accept(io::Op&, io::StreamId listener) override;
  void connect(io::Op&, std::string_view address, Instant deadline) override;
  void look_up(io::Op&, std::string_view address, Instant deadline, std::vector<std::string>& out) override;
  void read_some(io::ReadOp&, io::StreamId, ChunkPool&) override;
  void write_some(io::Op&, io::StreamId, std::span<const ConstBuf>) override;
  void relay(io::Op&, io::StreamId from, io::StreamId to) override;  // without threads
  void start_tls(io::Op&, io::StreamId, std::span<const ConstBuf> leftover, io::ClientCertificate, Instant deadline) override;
  void start_tls_client(io::Op&, io::StreamId, const io::TlsClientOptions&, Instant deadline) override;
  io::PeerInfo info(io::StreamId) const override;
  std::string local_address(io::StreamId) const override;
  bool peer_closed(io::StreamId) const override;
  std::optional<io::Validity> certificate_validity() const override;
  bool certificate_proves(std::string_view host) const override;
  void shutdown_write(io::StreamId) override;
  void close(io::StreamId) override;

  // What start_tls() uses from now on; without it every handshake fails.
  void use_tls(TlsContext context) { tls_server_ = std::move(context); }
  // What start_tls_client() uses from now on, instead of the trust store of the system alone.
  void use_client_tls(TlsContext context) { tls_client_ = std::move(context); }

  // Host names are looked up there (lookups.h), and TLS handshakes computed; without it neither works.
  void use_pool(Pool& pool) {
    pool_ = &pool;
    lookups_.use_pool(pool);
  }

  // The loop: take what became ready, and end connects and handshakes whose deadline has come.
  int fd() const { return ready_.fd(); }
  void end_waits_on(int fd);      // Each edge of this descriptor is an event that concerns no stream.
  bool collect(int wait_ms = 0);  // false: there was no event, or a signal came first
  void expire(Instant now);
  Instant next_deadline() const;
  // Of the reads asked for since the last call, some wait for the rest of a command (ReadOp::midway) and none for a new one.
  // Never so with threads, which look at the sockets without the loop.
  bool take_midway();
  bool relaying() const { return !busy_relays_.empty(); }  // there is more to move without any event
  // The loop, with threads: results that came back, and calls that go out.
  bool threaded() const { return !threads_.empty(); }
  bool has_results() const;
  void collect_results();
  void flush();
  // Ends the threads, after the calls that were made. Only destruction follows; the pools named in reads live until here.
  void stop();
  std::size_t lent_chunks() const;  // that the threads have
  const NetCounters& counters() const { return counters_; }

 private:
  enum class Kind : std::uint8_t { free, listener, connecting, stream, closing };
  struct Slot;
  struct Relaying {
    Relaying(io::Op& waits, Slot& source, Slot& target)
        : op(waits), from(source), to(target), relay(source.endpoint.socket, target.endpoint.socket) {}
    io::Op& op;
    Slot &from, &to;
    Relay relay;
    bool busy = false;
  };
  struct Slot {
    Endpoint endpoint;
    int fd = -1;  // beside that of the endpoint, which may be on another thread
    std::uint32_t generation = 1;
    Kind kind = Kind::free;
    NetThread* thread = nullptr;
    io::ReadOp* read = nullptr;
    io::Op* write = nullptr;
    io::Op* handshake = nullptr;
    std::unique_ptr<Relaying> out;  // what this stream receives goes elsewhere
    Relaying* in = nullptr;         // what another one receives goes here
    io::Op* entry = nullptr;        // accept
    std::unique_ptr<Dial> dial;     // connect
    Instant deadline = Instant::never();
    std::string peer;
    std::unique_ptr<io::PeerInfo> agreed;  // in a handshake of TLS
  };

  // net.cc
  Slot* find(io::StreamId id);
  const Slot* find(io::StreamId id) const;
  Slot* find_stream(io::StreamId id);
  Slot& slot_of(const Endpoint& endpoint) { return slots_[endpoint.slot]; }
  io::StreamId id_of(const Slot& slot) const;
  io::StreamId add(int fd, Kind kind);
  bool place(Slot& slot);  // on the thread with the fewest streams; false: errno says why
  void drop(Slot& slot);
  void start_writes();
  void order(Slot& slot, Call call);
  void stale(io::Op& op, const char* name);
  void complete(const Slot& slot, io::Op& op, io::Error error, std::uint64_t value);
  void on_ready(io::StreamId id, std::uint32_t events);

  // net_tls.cc
  using Handshake = std::pair<Instant, io::StreamId>;  // ordered by its deadline
  struct ClientPreparation;
  struct HandshakeJob;
  Slot* find_handshake(io::StreamId id);  // null once it has ended
  void expect_handshake(Slot& slot, io::Op& op, Instant deadline);
  void begin_handshake(Slot& slot, std::unique_ptr<TlsMachine> machine);
  void finish_preparation(ClientPreparation& preparation);
  void finish_handshake_job(HandshakeJob& job);
  void start_handshake_job(io::StreamId id, std::unique_ptr<TlsMachine> machine);

  // net_relay.cc
  void look_at_relays(Slot& slot);
  void go_on(Relaying& relaying);
  void end_relay(Relaying& relaying, io::Error error);
  void collect_relays();

  // What became of calls.
  Chunk* take_chunk(Endpoint& endpoint) override;
  void give_back(Chunk* chunk) override;
  void read_done(Endpoint& endpoint, ChunkPool& pool, io::Error error, Chunk* chunk, std::uint32_t bytes) override;
  void write_done(Endpoint& endpoint, io::Error error, std::uint64_t bytes) override;
  void compute_handshake(Endpoint& endpoint, std::unique_ptr<TlsMachine> machine) override;
  void handshake_done(Endpoint& endpoint, io::Error error, std::unique_ptr<io::PeerInfo> agreed) override;
  void closed(Endpoint& endpoint) override;

  // net_entry.cc
  io::Error begin_listen(const std::optional<SocketAddress>& address, bool both_families, io::StreamId& id);
  void try_accept(Slot& listener);
  void open_datagrams(io::Op& op, std::string_view address);
  void go_on(std::unique_ptr<Dial> dial);  // with its next address, or completes it
  io::Error begin_connect(const SocketAddress& address, io::StreamId& id);
  void on_connect(Slot& slot);
  void finish_connect(Slot& slot, io::Error error);

  io::Turn& turn_;
  Readiness ready_;
  std::deque<Slot> slots_;
  std::vector<std::uint32_t> free_;
  std::vector<io::StreamId> connecting_;
  std::vector<Relaying*> busy_relays_;
  std::unique_ptr<Relay::Piece> scratch_;
  std::set<Handshake> handshaking_;
  std::map<Handshake, std::unique_ptr<TlsMachine>> handshake_work_;  // of those that wait for a worker
  std::size_t handshake_jobs_ = 0;
  std::vector<Endpoint*> writers_;  // I5
  TlsContext tls_server_, tls_client_;
  bool asked_midway_ = false, asked_afresh_ = false;  // since take_midway()
  Lookups lookups_;
  LocalPorts local_ports_;
  Pool* pool_ = nullptr;
  std::vector<std::unique_ptr<NetThread>> threads_;
  bool stopped_ = false;
  NetCounters counters_;
};

}  // namespace rq::real
