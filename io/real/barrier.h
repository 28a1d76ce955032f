// How a barrier is made durable (docs/contributing/storage.md): fdatasync of each file, several at once, or one syncfs.
// syncfs may win from a handful of files up (barrier_trial.h), but it writes what strangers left in the page cache of the file
// system, too, and reports their errors; and kernels before 5.17 lose some of its own. So by itself it is chosen only when the
// data directory is the root of a file system of its own. A directory of a larger one that is mounted by itself, as volumes of
// containers are, is not. And it is never chosen where it may leave a file out: on a type of file system that is not known to
// honour it, or once a file on another file system is written.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "io/real/file_system.h"

namespace rq::real {

enum class BarrierStrategy : std::uint8_t { automatic, fdatasync, syncfs };  // storage.barrier

inline constexpr std::size_t kSyncfsFilesMin = 8;
inline constexpr std::uint64_t kSyncfsDirtyBytesMax = 1 << 20;  // of any one file

class SyncfsGate {
 public:
  SyncfsGate(BarrierStrategy strategy, std::string data_path) : strategy_(strategy), data_path_(std::move(data_path)) {}
  ~SyncfsGate();
  SyncfsGate(const SyncfsGate&) = delete;
  SyncfsGate& operator=(const SyncfsGate&) = delete;

  // Opens the data directory, so that errors from then on are reported by syncfs. Does nothing when it is open, missing, or when
  // syncfs is out of the question. Called before the first file below it is written.
  void arm();
  bool chosen(std::size_t files, std::uint64_t largest_dirty_bytes) const {
    return fd_ >= 0 && !failed_ && files >= kSyncfsFilesMin && largest_dirty_bytes <= kSyncfsDirtyBytesMax;
  }
  // It is not chosen any more: what fails once, for a stranger's file or for want of permission, would cost every later barrier.
  void note_failure() { failed_ = true; }
  // A regular file was opened for writing. A mount or a link below the data directory can lead to another device.
  void note_file(std::uint64_t device) { failed_ = failed_ || (fd_ >= 0 && device != device_); }
  int fd() const { return fd_; }

 private:
  BarrierStrategy strategy_;
  std::string data_path_;
  bool decided_ = false, failed_ = false;
  int fd_ = -1;
  std::uint64_t device_ = 0;
};

// Of the mount with that id in the text of /proc/self/mountinfo: it shows the root of its file system, not a directory below.
bool shows_file_system_root(std::string_view mountinfo, std::uint64_t mount_id);
// The directory is where a file system of its own begins.
bool is_file_system_root(const std::string& directory);
// Calls syncfs if that holds for the directory. Nothing relies on it for durability, so errors are left to each file's own sync.
void write_back_own_volume(const std::string& directory);

std::string kernel_release();  // "6.1.0-18-amd64"; empty when it cannot be had
bool kernel_reports_syncfs_errors(const char* release);
// Why the strategy that was asked for is not used; empty when it is.
std::string syncfs_refusal(BarrierStrategy asked, const std::string& release, const FileSystem& volume);

}  // namespace rq::real
