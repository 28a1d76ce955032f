// nsqd-import.json in the Broker's data directory says what was taken from nsqd. With it, a later start recognises what nsqd has
// accepted since.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/storage/format/format_files.h"

namespace rq::migration {

inline constexpr std::string_view kRecordFile = "nsqd-import.json";

struct ImportRecord {
  std::string fingerprint;  // of nsqd's files
  std::int64_t newest_timestamp_ns = 0;
  std::vector<std::string> names;  // "TOPIC" and "TOPIC:CHANNEL", sorted
  bool operator==(const ImportRecord&) const = default;
};

struct Source;
ImportRecord record_of(const Source& source, std::int64_t newest_timestamp_ns);
std::string encode_import_record(const ImportRecord& record);
storage::Decoded<ImportRecord> decode_import_record(ConstBuf content);

}  // namespace rq::migration
