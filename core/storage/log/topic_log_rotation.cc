// Sealing the active segment of a TopicLog: the steps, and its sidecar piece by piece from the index in memory.
#include <utility>

#include "core/base/probe.h"
#include "core/storage/format/sidecar.h"
#include "core/storage/log/topic_log.h"

namespace rq::storage {

// The index of the log does not change while the script runs.
class TopicLog::SidecarContent final : public ScriptContent {
 public:
  SidecarContent(const SegmentInfo& segment, const Index& index, bool has_keys, bool paced)
      : segment_(segment),
        index_(index),
        has_keys_(has_keys),
        paced_(paced),
        pieces_(index.records.size(), index.messages.size(), has_keys) {}

  bool syncs_each_piece() const override { return paced_; }

  void begin_again() override {
    pieces_ = SidecarPieces(index_.records.size(), index_.messages.size(), has_keys_);
    record_ = message_ = holder_ = 0;
    has_header_ = false;
  }
  bool next(std::uint64_t& at, std::string& piece) override {
    const std::uint64_t piece_bytes = paced_ ? kPacedPieceBytes : SidecarPieces::kPieceBytes;
    for (; record_ < index_.records.size() && pieces_.pending_bytes() < piece_bytes; ++record_)
      pieces_.add_record(
          {segment_.first_index + record_, index_.records[record_].offset, end(record_) - index_.records[record_].offset});
    MessageMeta meta;
    for (; message_ < index_.messages.size() && pieces_.pending_bytes() < piece_bytes; ++message_) {
      while (holder_ + 1 < index_.records.size() && index_.records[holder_ + 1].first_message <= message_) ++holder_;
      index_.meta_in_record(segment_, holder_, message_, meta);
      pieces_.add_message(meta);
    }
    if (pieces_.take(at, piece)) return true;
    if (std::exchange(has_header_, true)) return false;
    at = 0;
    piece = pieces_.header(segment_.bytes, segment_.crc);
    return true;
  }

 private:
  std::uint64_t end(std::size_t record) const {
    return record + 1 < index_.records.size() ? index_.records[record + 1].offset : segment_.bytes;
  }

  static constexpr std::uint64_t kPacedPieceBytes = 256 << 10;

  const SegmentInfo segment_;
  const Index& index_;
  const bool has_keys_, paced_;
  SidecarPieces pieces_;
  std::size_t record_ = 0, message_ = 0;  // the next ones
  std::size_t holder_ = 0;                // the record of message_
  bool has_header_ = false;
};

// The sidecar usually comes before the next segment, so that a start does not have to write one, for which a full volume may have
// no room. Beside an active segment a sidecar means nothing.
void TopicLog::add_rotation(Script& script, bool sidecar_later) {
  RQ_CHECK(marks_.empty() && active_.message_count > 0 && !owes_sidecar());
  sidecar_later_ = sidecar_later;
  const io::FileId handle = shared_.committer.handle(log_);
  if (handle != io::FileId::none && script.empty()) script.barrier(handle);  // An idle handle may close before a later step.
  script.retire(shared_.committer, log_);
  if (!sidecar_later)
    script.replace_file(shared_.paths.sidecar(name_, active_.base),
                        std::make_unique<SidecarContent>(active_, index_, shared_.has_keys, false));
  const std::string next = shared_.paths.segment(name_, next_base());
  script.create_new(next);
  script.sync_dir(parent_of(next));
}

void TopicLog::finish_rotation() {
  RQ_SOMETIMES(true, "log: a segment is sealed and the next one begins");
  const LogIndex base = next_base();
  sealed_.push_back(active_);
  bytes_before_.push_back(bytes_before_.back() + active_.bytes);
  if (sidecar_later_) late_index_ = std::make_unique<Index>(std::exchange(index_, {}));
  shared_.committer.close(log_);
  start_active(base, 0);
}

std::uint64_t TopicLog::active_sidecar_bytes() const { return sidecar_bytes(index_.records.size(), index_.messages.size()); }

void TopicLog::add_late_sidecar(Script& script) {
  RQ_SOMETIMES(true, "log: a sidecar is written after its rotation");
  script.replace_file(shared_.paths.sidecar(name_, sealed_.back().base),
                      std::make_unique<SidecarContent>(sealed_.back(), *late_index_, shared_.has_keys, true));
}

}  // namespace rq::storage
