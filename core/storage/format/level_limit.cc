#include "core/storage/format/level_limit.h"

#ifndef RQ_FEATURE_LEVEL_MAX
#define RQ_FEATURE_LEVEL_MAX 4
#endif

namespace rq::storage {

std::uint32_t feature_level_max() { return RQ_FEATURE_LEVEL_MAX; }

}  // namespace rq::storage
