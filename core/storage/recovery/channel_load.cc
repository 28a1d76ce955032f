#include "core/storage/recovery/channel_load.h"

#include <algorithm>

#include "core/base/hex.h"
#include "core/nsq/names.h"
#include "core/storage/format/checkpoint.h"
#include "core/storage/format/frame.h"
#include "core/storage/format/wal.h"
#include "core/storage/recovery/replay.h"
#include "core/storage/write/script.h"

namespace rq::storage {
namespace {

// The longest valid frame has 12 + 35 bytes. Past the last command that is accepted one whole frame of the largest length must
// fit, so that a frame which looks torn in a file that was cut here really is.
constexpr std::uint64_t kWalFrameBytesMax = kFrameHeaderBytes + 35;
constexpr std::uint64_t kWalReadBytes = kWalFrameBytesMax * kWalCommandsMax + kFrameHeaderBytes + kWalBodyBytesMax;

const char* wal_text(WalRead read) {
  switch (read) {
    case WalRead::bad_magic:
      return "no command starts here (wrong magic)";
    case WalRead::bad_length:
      return "command above 1 MiB, or of a damaged length: another one stands inside it";
    case WalRead::bad_crc:
      return "command checksum mismatch";
    default:
      return "command does not decode";
  }
}

bool has_intact_frame(ConstBuf rest) {
  WalCommand command;
  std::uint32_t consumed = 0;
  for (; !rest.empty(); rest = rest.subspan(1))
    if (read_wal_frame(rest.first(std::min<std::size_t>(rest.size(), kWalFrameBytesMax)), command, consumed) == WalRead::command)
      return true;
  return false;
}

}  // namespace

void ChannelLoad::begin(std::string dir, std::string stem, const UncleanStop* unclean) {
  *this = ChannelLoad();
  unclean_ = unclean;
  checkpoint_path_ = dir + "/" + stem + ".checkpoint";
  wal_path_ = dir + "/" + stem + ".wal";
  stem_ = std::move(stem);
}

bool ChannelLoad::fail(Fault fault) {
  fault_ = std::move(fault);
  return true;
}

bool ChannelLoad::poll(io::DiskCall call) {
  if (state_ == State::start) {
    state_ = State::checkpoint;
    file_.begin(checkpoint_path_, kCheckpointBodyBytesMax + kFrameHeaderBytes);
  }
  if (!file_.poll(call)) return false;
  const std::string& path = state_ == State::checkpoint ? checkpoint_path_ : wal_path_;
  unreadable_ = file_.result() == io::FileRead::Result::failed;
  if (unreadable_) return fail(fault_of(path, file_.error()));
  if (state_ == State::wal) return replay();
  if (take_checkpoint()) return true;
  state_ = State::wal;
  file_.begin(wal_path_, kWalReadBytes, true);
  return file_.poll(call) && replay();
}

// True when that is the end of it.
bool ChannelLoad::take_checkpoint() {
  if (file_.result() == io::FileRead::Result::too_large) return fail({checkpoint_path_, std::nullopt, "checkpoint above 64 MiB"});
  if (file_.result() == io::FileRead::Result::missing) return fail({checkpoint_path_, std::nullopt, "checkpoint vanished"});
  Decoded<Checkpoint> checkpoint = decode_checkpoint(bytes_of(file_.content()));
  if (!checkpoint) return fail({checkpoint_path_, std::nullopt, "checkpoint: " + checkpoint.error()});
  if (to_hex(checkpoint->channel.name) != stem_)
    return fail({checkpoint_path_, std::nullopt, "checkpoint names another Channel than its file"});
  found_.image = std::move(checkpoint->channel);
  // The name decides as well: its lane would go with the last consumer, and files have no place in that.
  found_.ephemeral = checkpoint->ephemeral || nsq::ephemeral_name(found_.image.name);
  return found_.ephemeral;
}

bool ChannelLoad::replay() {
  if (file_.result() == io::FileRead::Result::missing) {
    found_.wal_missing = true;
    return true;
  }
  ConstBuf rest = bytes_of(file_.content());
  ChannelImage& image = found_.image;
  WalReplay wal(image);
  for (;;) {
    WalCommand command;
    std::uint32_t consumed = 0;
    const WalRead read = read_wal_frame(rest, command, consumed);
    if (read == WalRead::end) return true;
    const bool unwritten = read != WalRead::command && unclean_ != nullptr &&
                           unclean_->may_be_unsynced(wal_path_, image.wal_bytes, file_.file_bytes()) &&
                           has_unwritten_sector(rest, image.wal_bytes, kWalFrameBytesMax);
    if (read == WalRead::torn || unwritten) {
      found_.wal_torn = true;
      if (has_intact_frame(rest)) found_.wal_bytes_to_save = file_.file_bytes() - image.wal_bytes;
      return true;
    }
    if (read != WalRead::command) return fail({wal_path_, image.wal_bytes, wal_text(read)});
    if (image.wal_commands == kWalCommandsMax) return fail({wal_path_, image.wal_bytes, "more than 16384 commands"});
    wal.apply(command);
    ++image.wal_commands;
    image.wal_bytes += consumed;
    rest = rest.subspan(consumed);
  }
}

}  // namespace rq::storage
