// Why the most recent leases ended, so that a 410 can say so. Neighbouring messages of one lease share an entry.
#pragma once

#include <cstdint>
#include <deque>
#include <string_view>

#include "core/base/crc32c.h"
#include "core/pull/request.h"
#include "core/pull/response.h"

namespace rq::broker {

class Endings {
 public:
  static constexpr std::size_t kEntriesMax = 4'096;

  static std::uint32_t key_of(std::string_view topic, std::string_view channel) {
    return crc32c(bytes_of(topic)) * 31 + crc32c(bytes_of(channel));
  }

  void add(std::uint32_t channel, const pull::Receipt& receipt, pull::Ending ending) {
    if (!entries_.empty()) {
      Entry& last = entries_.back();
      if (last.ending == ending && last.has_lease(channel, receipt) && last.first.message_id + last.count == receipt.message_id) {
        ++last.count;
        return;
      }
    }
    if (entries_.size() == kEntriesMax) entries_.pop_front();
    entries_.push_back({receipt, 1, channel, ending});
  }

  pull::Ending find(std::uint32_t channel, const pull::Receipt& receipt) const {
    for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry)
      if (entry->has_lease(channel, receipt) && receipt.message_id - entry->first.message_id < entry->count) return entry->ending;
    return pull::Ending::unknown;
  }

 private:
  struct Entry {
    pull::Receipt first;
    std::uint32_t count;
    std::uint32_t channel;  // by key_of()
    pull::Ending ending;

    bool has_lease(std::uint32_t key, const pull::Receipt& receipt) const {
      return first.lease == receipt.lease && first.start_id == receipt.start_id && channel == key;
    }
  };

  std::deque<Entry> entries_;
};

}  // namespace rq::broker
