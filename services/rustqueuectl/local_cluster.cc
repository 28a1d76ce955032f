#include "services/rustqueuectl/local_cluster.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>

namespace rq::service {
namespace {

bool listens_on_loopback(std::uint16_t port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return false;
  const timeval limit{.tv_sec = 1, .tv_usec = 0};  // A server whose queue of connections is full does not answer.
  ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
  const sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  const bool connected = ::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
  ::close(socket);
  return connected;
}

}  // namespace

// In a cluster, the Broker's default port belongs to the proxy, so discovery comes first.
std::vector<std::string> local_cluster_flags() {
  if (listens_on_loopback(4161)) return {"--lookup", "127.0.0.1:4161"};
  if (listens_on_loopback(4151)) return {"--brokers", "127.0.0.1:4151"};
  return {};
}

}  // namespace rq::service
