// Listeners, connects and the look-up of host names: always on the loop. Also how the port begins and ends.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "core/io/address_forms.h"
#include "io/real/clock.h"
#include "io/real/errors.h"
#include "io/real/look_up.h"
#include "io/real/net.h"
#include "io/real/net_thread.h"
#include "io/real/unix_socket.h"

namespace rq::real {
namespace {

constexpr int kBacklog = 1024;
constexpr int kKeepAliveSeconds = 15;

int open_socket(const SocketAddress& address) {
  const int fd = ::socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return -1;
  // Accepted sockets inherit all of these from their listener.
  const int on = 1, seconds = kKeepAliveSeconds;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof seconds);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof seconds);
  return fd;
}

// What accept(2) reports of one connection that was waiting, or of its network: the next one may be well.
bool of_one_connection(int os) {
  switch (os) {
    case EINTR:
    case ECONNABORTED:
    case EPROTO:
    case ENETDOWN:
    case ENOPROTOOPT:
    case EHOSTDOWN:
    case ENONET:
    case EHOSTUNREACH:
    case ENETUNREACH:
      return true;
    default:
      return false;
  }
}

bool short_of_handles(int os) { return os == EMFILE || os == ENFILE || os == ENOBUFS || os == ENOMEM; }

}  // namespace

RealNet::RealNet(io::Turn& turn, NetOptions options, const std::function<void()>& wake)
    : turn_(turn),
      lookups_(turn, options.resolver ? std::move(options.resolver) : real::look_up,
               [this](io::Op& op, const std::vector<SocketAddress>& addresses, Instant deadline) {
                 go_on(std::make_unique<Dial>(op, addresses, deadline));
               }) {
  for (unsigned i = 0; i < options.threads; ++i) threads_.push_back(std::make_unique<NetThread>(i, wake));
}

RealNet::~RealNet() {
  stop();
  for (const Slot& slot : slots_) {
    if (slot.endpoint.socket.fd() >= 0) ::close(slot.endpoint.socket.fd());
  }
}

void RealNet::listen(io::Op& op, std::string_view text) {
  io::submit(op);
  const bool everywhere = text.starts_with(':');
  const std::string port(text);
  io::StreamId id = io::StreamId::none;
  const bool local = text.starts_with(io::kUnixForm);
  const auto address = local ? unix_address(text.substr(io::kUnixForm.size())) : parse_address(everywhere ? "[::]" + port : port);
  if (local && address) remove_stale_socket(*address);
  io::Error error = begin_listen(address, everywhere, id);
  // A kernel, a container or a supervisor without IPv6.
  if (everywhere && (error.os == EAFNOSUPPORT || error.os == EADDRNOTAVAIL))
    error = begin_listen(parse_address("0.0.0.0" + port), false, id);
  turn_.complete(op, error, static_cast<std::uint64_t>(id));
}

io::Error RealNet::begin_listen(const std::optional<SocketAddress>& address, bool both_families, io::StreamId& id) {
  if (!address) return {io::Errc::bad_address, 0, "listen"};
  const int fd = open_socket(*address);
  if (fd < 0) return error_from(errno, "socket");
  const int on = 1, off = 0;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (both_families) ::setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);  // whatever the system's default is
  io::Error error{};
  if (::bind(fd, address->get(), address->length) != 0) {
    error = error_from(errno, "bind");
  } else if (::listen(fd, kBacklog) != 0) {
    error = error_from(errno, "listen");
  } else if (id = add(fd, Kind::listener); id == io::StreamId::none) {
    error = error_from(errno, "epoll");
  }
  if (error) ::close(fd);
  return error;
}

void RealNet::accept(io::Op& op, io::StreamId id) {
  io::submit(op);
  Slot* listener = find(id);
  if (listener == nullptr || listener->kind != Kind::listener) return stale(op, "accept");
  RQ_CHECK(listener->entry == nullptr);
  listener->entry = &op;
  if (listener->endpoint.socket.readable()) try_accept(*listener);
}

void RealNet::try_accept(Slot& listener) {
  for (;;) {
    SocketAddress peer;
    peer.length = sizeof peer.storage;
    const int fd = ::accept4(listener.fd, peer.get(), &peer.length, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0 && would_block(errno)) return listener.endpoint.socket.drained();
    if (fd < 0) {
      if (of_one_connection(errno)) continue;
      io::Error error = error_from(errno, "accept");
      if (short_of_handles(errno)) error.code = io::Errc::no_handles;
      return turn_.complete(*std::exchange(listener.entry, nullptr), error);
    }
    const io::StreamId id = add(fd, Kind::stream);  // the reference to `listener` stays valid: a deque
    if (id == io::StreamId::none) {
      const io::Error error{io::Errc::no_handles, errno, "accept"};
      ::close(fd);
      return turn_.complete(*std::exchange(listener.entry, nullptr), error);
    }
    find(id)->peer = format_address(peer);
    ++counters_.accepted;
    return turn_.complete(*std::exchange(listener.entry, nullptr), {}, static_cast<std::uint64_t>(id));
  }
}

void RealNet::connect(io::Op& op, std::string_view text, Instant deadline) {
  io::submit(op);
  if (text.starts_with(io::kUdpForm) && !parse_host_port(text)) return open_datagrams(op, text.substr(io::kUdpForm.size()));
  if (const std::optional<SocketAddress> address = parse_address(text)) {
    return go_on(std::make_unique<Dial>(op, std::vector{*address}, deadline));
  }
  const std::optional<HostPort> name = parse_host_port(text);
  if (!name || !lookups_.usable()) return turn_.complete(op, {io::Errc::bad_address, 0, "connect"});
  lookups_.add(*name, op, deadline);
}

void RealNet::open_datagrams(io::Op& op, std::string_view text) {
  const std::optional<SocketAddress> address = parse_address(text);
  if (!address) return turn_.complete(op, {io::Errc::bad_address, 0, "connect"});
  const int fd = ::socket(address->storage.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return turn_.complete(op, error_from(errno, "socket"));
  const io::StreamId id = ::connect(fd, address->get(), address->length) == 0 ? add(fd, Kind::stream) : io::StreamId::none;
  if (id != io::StreamId::none) return turn_.complete(op, {}, static_cast<std::uint64_t>(id));
  turn_.complete(op, error_from(errno, "connect"));
  ::close(fd);
}

void RealNet::look_up(io::Op& op, std::string_view text, Instant deadline, std::vector<std::string>& out) {
  io::submit(op);
  if (parse_address(text)) {
    out.assign(1, std::string(text));
    return turn_.complete(op, {});
  }
  const std::optional<HostPort> name = parse_host_port(text);
  if (!name || !lookups_.usable()) return turn_.complete(op, {io::Errc::bad_address, 0, "look_up"});
  lookups_.add(*name, op, deadline, &out);
}

void RealNet::go_on(std::unique_ptr<Dial> dial) {
  for (Instant now = monotonic_now(); dial->more(now);) {
    const SocketAddress& address = dial->take();
    io::StreamId id = io::StreamId::none;
    const io::Error error = begin_connect(address, id);
    if (error) {
      dial->failed(error);
      continue;
    }
    Slot& slot = *find(id);
    slot.deadline = dial->share_ends(now);
    slot.peer = format_address(address);
    slot.dial = std::move(dial);
    connecting_.push_back(id);
    return;
  }
  turn_.complete(dial->op, dial->failure());
}

io::Error RealNet::begin_connect(const SocketAddress& address, io::StreamId& id) {
  const int fd = local_ports_.connect(address, open_socket, monotonic_now());
  if (fd < 0) return error_from(errno, errno == EADDRNOTAVAIL ? "connect: no local port or address is available" : "connect");
  id = add(fd, Kind::connecting);
  if (id != io::StreamId::none) return {};
  const io::Error error{io::Errc::no_handles, errno, "connect"};
  ::close(fd);
  return error;
}

void RealNet::on_connect(Slot& slot) {
  if (!slot.endpoint.socket.writable()) return;
  int os = 0;
  socklen_t length = sizeof os;
  if (::getsockopt(slot.fd, SOL_SOCKET, SO_ERROR, &os, &length) != 0) os = errno;
  if (os != 0) return finish_connect(slot, error_from(os, "connect"));
  slot.endpoint.socket.connected();
  if (threaded()) {
    ready_.remove(slot.fd);
    if (!place(slot)) return finish_connect(slot, {io::Errc::no_handles, errno, "connect"});
  }
  finish_connect(slot, {});
}

void RealNet::finish_connect(Slot& slot, io::Error error) {
  const io::StreamId id = id_of(slot);
  std::erase(connecting_, id);
  std::unique_ptr<Dial> dial = std::move(slot.dial);
  slot.deadline = Instant::never();
  if (error) {
    drop(slot);
    dial->failed(error);
    return go_on(std::move(dial));
  }
  slot.kind = Kind::stream;
  ++counters_.connected;
  turn_.complete(dial->op, {}, static_cast<std::uint64_t>(id));
}

}  // namespace rq::real
