#include "core/storage/recovery/cancel_load.h"

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/storage/recovery/unwritten_end.h"
#include "core/storage/write/script.h"

namespace rq::storage {

std::string cancel_log_name() { return to_hex(kCancelLogChannel) + ".wal"; }

void CancelLoad::begin(const std::string& channels_dir) {
  path_ = channels_dir + "/" + cancel_log_name();
  file_.begin(path_, kCancelLogBytesMax);
}

bool CancelLoad::poll(io::DiskCall call) {
  if (!file_.poll(call)) return false;
  if (file_.result() == io::FileRead::Result::too_large) {
    fault_ = Fault{path_, 0, "log of cancellations above 256 MiB"};
  } else if (file_.result() != io::FileRead::Result::ok) {
    fault_ = fault_of(path_, file_.error());
  } else {
    decode(bytes_of(std::string(std::move(file_.content()))));
  }
  return true;
}

void CancelLoad::decode(ConstBuf rest) {
  CancelFrame frame;
  std::uint32_t frame_bytes = 0;
  WalRead read = WalRead::end;
  while ((read = read_cancel_frame(rest, frame, frame_bytes)) == WalRead::command) {
    ChannelCancellations& sets = found_[frame.channel];
    for (const CancelledRun& run : frame.runs) claims_.push_back({run, frame.too_late ? &sets.too_late : &sets.cancelled});
    good_bytes_ += frame_bytes;
    rest = rest.subspan(frame_bytes);
  }
  std::ranges::sort(claims_, {}, [](const Claim& claim) { return claim.run.positions.first; });
  end_may_have_frames_ = !rest.empty() && has_cancel_magic(rest.subspan(1));
  if (read != WalRead::end && read != WalRead::torn && !has_unwritten_sector(rest, good_bytes_, frame_bytes))  // I2
    fault_ = Fault{path_, good_bytes_, "damaged record of a cancellation"};
}

void CancelLoad::on_message(const MessageMeta& message) {
  if (claims_.empty()) return;
  const Position position = message.position;
  if (position < std::exchange(latest_, position)) {
    next_claim_ = 0;
    open_.clear();
  }
  std::erase_if(open_, [position](const Claim& claim) { return claim.run.positions.last < position; });
  for (; next_claim_ < claims_.size() && claims_[next_claim_].run.positions.first <= position; ++next_claim_)
    if (claims_[next_claim_].run.positions.last >= position) open_.push_back(claims_[next_claim_]);
  for (const Claim& claim : open_)
    if (claim.run.id_at(position) == message.id) claim.set->insert(position, message.id);  // I1
}

Cancellations CancelLoad::take(const std::vector<Range>& absent, Position next_position) {
  for (auto& [channel, sets] : found_) {
    for (CancelledSet* set : {&sets.cancelled, &sets.too_late}) {
      for (const Range& range : absent) set->erase(range);
      set->erase({next_position, UINT64_MAX});
    }
  }
  std::erase_if(found_, [](const auto& entry) { return entry.second.cancelled.empty() && entry.second.too_late.empty(); });
  claims_.clear();
  return std::move(found_);
}

}  // namespace rq::storage
