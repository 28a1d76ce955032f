#include "io/real/local_ports.h"

#include <netinet/in.h>
#include <unistd.h>

#include <cerrno>

namespace rq::real {
namespace {

std::uint16_t& port_field(SocketAddress& address) {
  if (address.storage.ss_family == AF_INET6) return reinterpret_cast<sockaddr_in6*>(&address.storage)->sin6_port;
  return reinterpret_cast<sockaddr_in*>(&address.storage)->sin_port;
}

bool lacks_a_port(int fd) { return fd < 0 && (errno == EADDRNOTAVAIL || errno == EADDRINUSE); }

}  // namespace

int LocalPorts::connect(const SocketAddress& peer, Open open, Instant now) {
  while (!taken_.empty() && now - taken_.front().at > kTimeWaitNs) taken_.pop_front();
  int fd = taken_.size() >= kPortsMax ? connect_from_oldest(peer, open, now) : -1;
  if (fd < 0) fd = connect_from(0, peer, open, now);
  for (int tries = 0; lacks_a_port(fd) && !taken_.empty() && tries < kTriesMax; ++tries)
    fd = connect_from_oldest(peer, open, now);
  return fd;
}

int LocalPorts::connect_from_oldest(const SocketAddress& peer, Open open, Instant now) {
  const std::uint16_t port = taken_.front().port;
  taken_.pop_front();
  return connect_from(port, peer, open, now);
}

int LocalPorts::connect_from(std::uint16_t port, const SocketAddress& peer, Open open, Instant now) {
  const int fd = open(peer), on = 1;
  if (fd < 0) return -1;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  SocketAddress local;
  local.storage.ss_family = peer.storage.ss_family;
  local.length = peer.length;
  port_field(local) = port;
  const bool bound = port == 0 || ::bind(fd, local.get(), local.length) == 0;
  // An interrupted connect goes on by itself.
  if (bound && (::connect(fd, peer.get(), peer.length) == 0 || errno == EINPROGRESS || errno == EINTR)) {
    if (::getsockname(fd, local.get(), &local.length) == 0) taken_.push_back({port_field(local), now});
    return fd;
  }
  const int os = errno;
  ::close(fd);
  errno = os;
  return -1;
}

}  // namespace rq::real
