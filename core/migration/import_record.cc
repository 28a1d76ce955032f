#include "core/migration/import_record.h"

#include <algorithm>

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"
#include "core/migration/survey.h"

namespace rq::migration {

ImportRecord record_of(const Source& source, std::int64_t newest_timestamp_ns) {
  ImportRecord record{source.fingerprint, newest_timestamp_ns, {}};
  for (const SourceTopic& topic : source.topics) {
    record.names.push_back(topic.name);
    for (const NsqdChannel& channel : topic.channels) record.names.push_back(topic.name + ":" + channel.name);
  }
  std::ranges::sort(record.names);
  return record;
}

std::string encode_import_record(const ImportRecord& record) {
  std::string out;
  JsonWriter json(out);
  json.begin_object();
  json.key("fingerprint").value(record.fingerprint);
  json.key("newest_timestamp_ns").value(record.newest_timestamp_ns);
  json.key("names").begin_array();
  for (const std::string& name : record.names) json.value(name);
  json.end_array().end_object();
  return out + "\n";
}

storage::Decoded<ImportRecord> decode_import_record(ConstBuf content) {
  ImportRecord record;
  JsonObject document;
  document.add("fingerprint", record.fingerprint);
  document.add("newest_timestamp_ns", record.newest_timestamp_ns);
  document.add("names", record.names);
  if (JsonDefect defect = read_json(content, document)) return std::unexpected(*defect);
  std::ranges::sort(record.names);
  return record;
}

}  // namespace rq::migration
