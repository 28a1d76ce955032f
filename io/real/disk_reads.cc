// Reads: by the loop if the page cache has the bytes, and otherwise by a worker at the pace that commits leave to it.
#include <sys/resource.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <thread>

#include "io/real/clock.h"
#include "io/real/disk.h"

namespace rq::real {
namespace {

// A read of so much that the page cache holds is copied by the loop: a worker would copy as long and cost two switches beside it.
constexpr std::size_t kReadHereBytes = 384 << 10;
constexpr std::size_t kPacedReadBytes = 256 << 10;  // A cloud volume counts so much as one request.

// What this thread has asked of any device so far, the kernel's read-ahead included.
std::uint64_t bytes_from_devices() {
  constexpr std::uint64_t kSectorBytes = 512;
  rusage usage{};
  ::getrusage(RUSAGE_THREAD, &usage);
  return static_cast<std::uint64_t>(usage.ru_inblock) * kSectorBytes;
}

}  // namespace

// A read of a handle without queued calls.
struct RealDisk::ReadJob final : Job {
  ReadJob(RealDisk& disk_, std::uint32_t index_, int fd, FileCall& call_) : disk(disk_), index(index_), call(call_) {
    handle.fd = fd;
    lane = Lane::read;
  }
  void execute() noexcept override {
    const MutBuf whole = call.into;
    std::uint64_t counted = bytes_from_devices();
    do {
      call.into = whole.first(std::min<std::size_t>(whole.size(), call.value + kPacedReadBytes));
      execute_calls(handle, &call);
      const std::uint64_t taken = bytes_from_devices() - counted;
      counted += taken;
      if (taken == 0) continue;
      cold = true;
      const Instant now = monotonic_now();
      std::this_thread::sleep_for(std::chrono::nanoseconds(disk.read_pace_.note_read(taken, now) - now));
    } while (!call.error && call.value == call.into.size() && call.value < whole.size());
  }
  void finish() override {
    File& file = disk.files_[index];
    if (cold) file.cached_bytes_due = kCachedBytesOfAWarmFile;
    if (!cold) file.cached_bytes_due -= std::min(file.cached_bytes_due, std::max<std::uint64_t>(call.value, 4096));
    --file.reads_aside;
    disk.finish_call(index, call);
    if (file.head != nullptr && file.reads_aside == 0) disk.make_ready(index);
    delete this;
  }
  RealDisk& disk;
  std::uint32_t index;
  FileCall& call;
  FileHandle handle;
  bool cold = false;
};

// False: the page cache does not hold all of it, or the file ends before, or the file system cannot tell; nothing was waited for.
// The attempt starts the kernel's read-ahead, which nobody could pace. So the reads of a cold file skip it, unless they are so
// small that they cannot fill a device.
bool RealDisk::read_cached(File& file, std::uint64_t at, MutBuf into) {
  constexpr std::size_t kSmallReadBytes = 4096;
  if (!tells_cached_ || into.size() > kReadHereBytes || (file.cached_bytes_due > 0 && into.size() > kSmallReadBytes))
    return false;
  iovec piece{into.data(), into.size()};
  const ssize_t got = ::preadv2(file.handle.fd, &piece, 1, static_cast<off_t>(at), RWF_NOWAIT);
  if (got < 0 && (errno == EOPNOTSUPP || errno == ENOSYS)) tells_cached_ = false;
  if (got >= 0 && static_cast<std::size_t>(got) == into.size()) return true;
  file.cached_bytes_due = kCachedBytesOfAWarmFile;
  return false;
}

void RealDisk::read(io::Op& op, io::FileId id, std::uint64_t at, MutBuf into) {
  io::submit(op);
  File* file = find(id);
  if (file == nullptr) return stale(op, "read");
  const std::uint32_t index = index_of(id);
  const bool behind = file->busy || file->head != nullptr;
  if (!behind && read_cached(*file, at, into)) {
    ++counters_.reads_here;
    return turn_.complete(op, {}, into.size());
  }
  FileCall& call = take_call(CallKind::read, &op);
  call.at = at;
  call.into = into;
  if (behind) return queue(index, call);
  ++file->reads_aside;
  ++counters_.jobs;
  pool_.submit(*new ReadJob(*this, index, file->handle.fd, call));
}

}  // namespace rq::real
