// Preloaded into a program, this holds each of its syncs for as long as the file HUNG_WHILE exists.
// While the file SLOW_WHILE exists, each takes 100 ms longer.
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>

namespace {

int call_once_released(long number, int fd) {
  static const char* const path = std::getenv("HUNG_WHILE");
  static const char* const slow = std::getenv("SLOW_WHILE");
  if (slow != nullptr && access(slow, F_OK) == 0) usleep(100'000);
  while (path != nullptr && access(path, F_OK) == 0) usleep(20'000);
  return static_cast<int>(syscall(number, fd));
}

}  // namespace

extern "C" int fsync(int fd) { return call_once_released(SYS_fsync, fd); }
extern "C" int fdatasync(int fd) { return call_once_released(SYS_fdatasync, fd); }
extern "C" int syncfs(int fd) noexcept { return call_once_released(SYS_syncfs, fd); }
