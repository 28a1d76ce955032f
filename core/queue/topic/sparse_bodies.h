// A body is a slice of a larger buffer: a read that spanned other messages, a chunk of the cache, or the chunk that it was
// received in. A consumer that stops reading keeps all of that buffer alive, and is charged for twice its bodies only.
#pragma once

#include <span>

#include "core/queue/api/engine.h"

namespace rq::queue {

// For the deliveries of one batch: bodies that together fill less than half of their buffer are replaced by copies. Those up to
// Delivery::kCopyBytesMax are left to the receiver.
void copy_sparse_bodies(std::span<Delivery> batch);

}  // namespace rq::queue
