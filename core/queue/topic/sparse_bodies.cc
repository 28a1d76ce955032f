#include "core/queue/topic/sparse_bodies.h"

#include <cstdint>

namespace rq::queue {
namespace {

bool kept_by_receiver(const Delivery& delivery) { return delivery.body.size() > Delivery::kCopyBytesMax; }

}  // namespace

void copy_sparse_bodies(std::span<Delivery> batch) {
  for (std::size_t first = 0, end = 1; first < batch.size(); first = end++) {
    if (!kept_by_receiver(batch[first])) continue;
    const Slice& head = batch[first].body;
    std::uint64_t used = head.size();
    for (; end < batch.size(); ++end) {
      if (!kept_by_receiver(batch[end])) continue;
      if (!head.shares_chunk(batch[end].body)) break;
      used += batch[end].body.size();
    }
    if (2 * used >= head.pinned_bytes()) continue;
    for (Delivery& delivery : batch.subspan(first, end - first))
      if (kept_by_receiver(delivery)) delivery.body = Slice::copy_of(delivery.body.bytes());
  }
}

}  // namespace rq::queue
