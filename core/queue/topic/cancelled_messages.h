// Which of a Topic's stored messages are cancelled, for one Channel or for all. A rewind and a new Channel leave them out. A
// cancellation for one Channel goes by its name, so it also holds for a Channel that is created again.
//
//  I1 A cancelled message is finished in every Channel that it was cancelled for. A start finishes what a crash has left undone.
//  I2 A record is appended in the turn in which the Channels append their commands, so they share one group commit.
//  I3 Nothing is forgotten while its message is stored. At a limit, or on a volume that needs its reserve, a cancel is refused.
//  I4 The file is rewritten when it has twice the size that it needs, and removed with the last of its messages. That begins
//     only after those have left the disk. A Topic in memory has no file.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/queue/node/shared.h"
#include "core/storage/format/image.h"

namespace rq::queue {

class CancelledMessages {
 public:
  // A new Channel has a range for each run, and its checkpoint must hold them.
  static constexpr std::uint64_t kRunsMax = 2'000'000;
  // All Topics together may take half as much memory as the gaps of all Channels, and at least this.
  static constexpr std::uint64_t kNodeBytesMin = 64 << 10;

  CancelledMessages(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}
  ~CancelledMessages() { close(); }
  CancelledMessages(const CancelledMessages&) = delete;
  CancelledMessages& operator=(const CancelledMessages&) = delete;

  void load(storage::TopicImage& image);
  void close();  // The Topic is gone.

  // --- questions. The empty name stands for a Channel that has no cancellations of its own.
  const storage::CancelledSet& only_for(std::string_view channel) const;  // With the empty name, those for all.
  bool contains(std::string_view channel, Position position) const;
  bool in_time(std::string_view channel, Position position) const;  // It is cancelled, and the Channel had not finished it.
  bool any_behind(std::string_view channel, Position after) const;
  void add_positions(std::string_view channel, Position after, storage::PositionSet& out) const;

  // --- I1
  bool finish_in(storage::ChannelImage& image) const;  // False if there are none behind its floor.
  void finish_in(ChannelLane& lane, Now now) const;

  // --- recording
  Outcome refusal(std::uint64_t messages) const;
  bool open();  // False: the file is being made or rewritten, or is about to be.
  bool takes_records() const { return log_ != kNoLog && rewrite_ != Rewrite::running; }         // of a replacement that has begun
  void record(std::string_view channel, bool too_late, std::span<const MessageMeta> messages);  // They ascend.
  std::uint64_t recorded() const { return recorded_bytes_; }
  std::uint64_t durable() const;  // It reaches recorded() when all that is recorded so far is durable.

  // --- forgetting
  void forget_holes(storage::Range segment, const storage::PositionSet& live);
  void review();  // It forgets those that are no longer stored, and decides about a rewrite.

  void pump(Now now);
  void on_written();
  bool idle() const;
  void add_retirement(storage::Script& script) const;
  void check_invariants() const;

 private:
  static constexpr storage::Committer::LogId kNoLog = storage::Committer::kNoLog;
  enum class Rewrite : std::uint8_t { none, creation, shrinking, running };

  void for_each_set(auto f);
  void charge();
  std::uint64_t needed_bytes() const;  // for the file, at most
  void add_log(std::uint64_t bytes);
  void begin_rewrite();

  Shared& shared_;
  Topic& topic_;
  storage::Cancellations sets_;
  std::uint64_t runs_ = 0, charged_bytes_ = 0;
  bool unapplied_ = false;  // They were loaded, and the Channels may lack some.
  storage::Committer::LogId log_ = kNoLog;
  std::string appendix_;  // I2
  std::uint64_t recorded_bytes_ = 0;
  Rewrite rewrite_ = Rewrite::none;
  std::optional<std::uint64_t> rewritten_bytes_;  // of the file that is being written; none if it is being removed
};

}  // namespace rq::queue
