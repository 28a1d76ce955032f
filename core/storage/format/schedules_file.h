// The schedules whose home a Broker is, and since when. Versions before 0.18.0 ignore this file.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/storage/format/format_files.h"

namespace rq::storage {

struct SavedSchedule {
  std::string schedule{};          // as the topics file has it
  std::int64_t since_seconds = 0;  // No tick at or before this Unix time is owed.
  bool operator==(const SavedSchedule&) const = default;
};
using SavedSchedules = std::map<std::string, SavedSchedule>;  // by Topic
std::string encode_schedules(const SavedSchedules& schedules);
Decoded<SavedSchedules> decode_schedules(ConstBuf content);

}  // namespace rq::storage
