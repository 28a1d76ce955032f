#include "core/queue/channel/checkpoint_encoder.h"

namespace rq::queue {

CheckpointEncoder::CheckpointEncoder(io::Host& host, Channel& channel, void* self, void (*when_done)(void*))
    : host_(host),
      channel_(channel),
      self_(self),
      when_done_(when_done),
      as_if_large_(io::buggify(host, "checkpoint: as if it were large")) {
  io::bind<&CheckpointEncoder::on_op>(op_, this);
  if (as_if_large_) snapshot_.listed_max = 0;
  channel_.begin_snapshot(snapshot_);
  copy_slice();
}

void CheckpointEncoder::copy_slice() {
  // A barrier over no file ends in the next turn.
  if (!channel_.continue_snapshot(as_if_large_ ? 1 : kSliceMessages)) return host_.disk.barrier(op_, {});
  // Allocated here: the allocator would keep a buffer of this size for each worker that ever made one.
  file_.reserve(snapshot_.file_bytes_max());
  if (as_if_large_ || snapshot_.file_bytes_max() > kInlineBytesMax) {
    step_ = Step::encoding;
    return host_.offload.run(op_, &CheckpointEncoder::encode, this);
  }
  encode(this);
  step_ = Step::done;
}

void CheckpointEncoder::encode(void* self) noexcept {
  CheckpointEncoder& encoder = *static_cast<CheckpointEncoder*>(self);
  storage::encode_checkpoint(encoder.snapshot_, encoder.file_);
}

void CheckpointEncoder::on_op(io::Op&) {
  if (step_ == Step::copying) {
    copy_slice();
  } else {
    step_ = Step::done;
  }
  if (done()) when_done_(self_);
}

}  // namespace rq::queue
