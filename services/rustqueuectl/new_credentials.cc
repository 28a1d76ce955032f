#include "services/rustqueuectl/new_credentials.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "core/base/hex.h"
#include "io/real/process.h"

namespace rq::service {
namespace {

// The file has no line end, so a program that does not trim it still sends the right secret.
std::expected<users::Digest, std::string> write_random_secret(const std::string& path) {
  std::string secret;
  for (int i = 0; i < 4; ++i) secret += hex16(real::entropy());
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0) return std::unexpected(fmt::format("cannot create {}: {}", path, std::strerror(errno)));
  const bool written = ::write(fd, secret.data(), secret.size()) == std::ssize(secret);
  if (::close(fd) == 0 && written) return users::digest_of(secret);
  std::string failure = fmt::format("cannot write {}: {}", path, std::strerror(errno));
  ::unlink(path.c_str());
  return std::unexpected(std::move(failure));
}

}  // namespace

std::expected<std::string, std::string> new_user(users::User user, const std::string& directory) {
  const bool uses_nsq = !user.publish.empty() || !user.subscribe.empty();
  if (!uses_nsq && !user.admin) return std::unexpected(std::string("a user needs --publish, --subscribe or --admin"));
  const std::string stem = directory + "/" + user.name, token_path = stem + ".token", secret_path = stem + ".secret";
  const auto token = write_random_secret(token_path);
  if (!token) return std::unexpected(token.error());
  user.tokens = {*token};
  if (uses_nsq) {
    const auto secret = write_random_secret(secret_path);
    if (!secret) {
      ::unlink(token_path.c_str());
      return std::unexpected(secret.error());
    }
    user.secrets = {*secret};
    fmt::print(stderr, "The secret for NSQ clients is in {}\n", secret_path);
  }
  fmt::print(stderr, "The token for HTTP is in {}\n", token_path);
  return users::file_text({user});
}

std::expected<std::string, std::string> new_secret(const std::string& path) {
  return write_random_secret(path).transform([](const users::Digest& digest) { return users::hash_text(digest) + "\n"; });
}

}  // namespace rq::service
