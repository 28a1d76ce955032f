// Reads one Channel from its checkpoint and WAL.
#pragma once

#include <optional>
#include <string>

#include "core/io/file_read.h"
#include "core/storage/format/image.h"
#include "core/storage/format/paths.h"
#include "core/storage/recovery/unwritten_end.h"

namespace rq::storage {

struct ChannelFound {
  ChannelImage image;      // after replay, before gaps are applied
  bool ephemeral = false;  // both files are to be deleted
  bool wal_missing = false;
  bool wal_torn = false;                // the WAL is longer than image.wal_bytes and is to be cut there
  std::uint64_t wal_bytes_to_save = 0;  // the length of what is cut, if that has intact frames
};

class ChannelLoad {
 public:
  // `stem` is the file name without its suffix; `dir` the Topic's channels directory. `unclean` is null after a clean stop.
  void begin(std::string dir, std::string stem, const UncleanStop* unclean = nullptr);
  bool poll(io::DiskCall call);

  // After the end.
  ChannelFound& found() { return found_; }
  const std::optional<Fault>& fault() const { return fault_; }  // with the full path
  bool unreadable() const { return unreadable_; }               // the fault is the disk's: nothing is known of the content

 private:
  enum class State : std::uint8_t { start, checkpoint, wal };
  bool fail(Fault fault);
  bool take_checkpoint();
  bool replay();

  State state_ = State::start;
  std::string stem_;
  std::string checkpoint_path_;
  std::string wal_path_;
  const UncleanStop* unclean_ = nullptr;
  io::FileRead file_;
  ChannelFound found_;
  std::optional<Fault> fault_;
  bool unreadable_ = false;
};

}  // namespace rq::storage
