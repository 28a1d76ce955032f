// Reads bodies from nsqd's files in the order of their timestamps. A queue consists of stretches that are each nearly in that
// order, so a few windows that move forward serve most reads. A window starts small and doubles while it is followed, which keeps
// scattered reads cheap.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/slice.h"
#include "core/migration/entry_sort.h"
#include "core/migration/survey.h"

namespace rq::migration {

class BodyWindows {
 public:
  BodyWindows(Job& job, const SourceTopic& topic) : job_(job), topic_(topic) {}
  // False if it has started a step. The next call for the same entry then succeeds.
  bool get(const Entry& entry, Slice& body);

 private:
  struct Window {
    std::uint32_t file;
    std::uint64_t at;
    Slice bytes;
  };
  void load(const Entry& entry);

  Job& job_;
  const SourceTopic& topic_;
  std::vector<Window> windows_;  // the most recently used first
};

}  // namespace rq::migration
