#include "io/real/unix_socket.h"

#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>

#include "core/io/address_forms.h"

namespace rq::real {
namespace {
constexpr std::size_t kUnixPathOffset = offsetof(sockaddr_un, sun_path);
}

std::optional<SocketAddress> unix_address(std::string_view path) {
  if (path.empty() || path.size() > io::kUnixPathBytesMax || path.find('\0') != std::string_view::npos) return std::nullopt;
  sockaddr_un local{};
  local.sun_family = AF_UNIX;
  path.copy(local.sun_path, path.size());
  if (path.starts_with('@')) local.sun_path[0] = '\0';
  SocketAddress address;
  std::memcpy(&address.storage, &local, sizeof local);
  address.length = static_cast<socklen_t>(kUnixPathOffset + path.size());
  return address;
}

std::string unix_path(const SocketAddress& address) {
  if (address.length <= kUnixPathOffset) return "@";
  std::string path(reinterpret_cast<const char*>(&address.storage) + kUnixPathOffset, address.length - kUnixPathOffset);
  if (path.front() == '\0') path.front() = '@';
  return path.substr(0, path.find('\0'));
}

void remove_stale_socket(const SocketAddress& address) {
  const std::string path = unix_path(address);
  struct stat facts {};
  if (path.starts_with('@') || ::lstat(path.c_str(), &facts) != 0 || !S_ISSOCK(facts.st_mode)) return;
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return;
  if (::connect(fd, address.get(), address.length) != 0 && errno == ECONNREFUSED) ::unlink(path.c_str());
  ::close(fd);
}

void remove_socket_file(int listener) {
  SocketAddress address;
  address.length = sizeof address.storage;
  if (::getsockname(listener, address.get(), &address.length) != 0 || address.storage.ss_family != AF_UNIX) return;
  if (const std::string path = unix_path(address); !path.starts_with('@')) ::unlink(path.c_str());
}

}  // namespace rq::real
