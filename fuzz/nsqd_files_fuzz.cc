// The files of nsqd: every decoder sees the whole input. What it accepts lies inside the input and satisfies its promises.
#include <fmt/format.h>

#include <cstdlib>
#include <string>

#include "core/base/hex.h"
#include "core/migration/import_record.h"
#include "core/migration/nsqd_files.h"
#include "core/migration/topic_progress.h"

using namespace rq;
using namespace rq::migration;

namespace {

void try_records(ConstBuf rest) {
  for (NsqdRecord record; decode_nsqd_record(rest, rest.size(), record) == nullptr;) {
    std::string header;
    put32(header, record.body_bytes + kNsqdHeaderBytes - 4);
    put64(header, static_cast<std::uint64_t>(record.timestamp_ns));
    put16(header, record.attempts);
    if (!text_of(rest).starts_with(header + hex16(record.id))) std::abort();
    if (record.body_bytes == 0 || record.body_bytes > rest.size() - kNsqdHeaderBytes) std::abort();
    rest = rest.subspan(kNsqdHeaderBytes + record.body_bytes);
  }
}

void try_metadata(std::string_view text) {
  const auto read = decode_queue_metadata(text);
  if (!read) {
    if (read.error() > text.size()) std::abort();
    return;
  }
  const std::string again =
      fmt::format("0\n{},{}\n{},{}\n", read->read_file, read->read_offset, read->write_file, read->write_offset);
  if (read->read_file > read->write_file || decode_queue_metadata(again) != read) std::abort();
}

void try_file_name(std::string_view text) {
  const auto name = parse_queue_file_name(text);
  if (!name) return;
  std::string again = name->topic;
  if (name->channel) again += text[again.size()] + *name->channel;
  again +=
      name->kind == QueueFileName::Kind::metadata ? ".diskqueue.meta.dat" : fmt::format(".diskqueue.{:06}.dat", name->number);
  if (name->kind == QueueFileName::Kind::bad) again += ".bad";
  if (again != text) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ConstBuf input = std::as_bytes(std::span(data, size));
  try_records(input);
  try_metadata(text_of(input));
  try_file_name(text_of(input));
  if (const auto names = decode_names(input); !names && names.error().empty()) std::abort();
  if (const auto record = decode_import_record(input))
    if (decode_import_record(bytes_of(encode_import_record(*record))) != record) std::abort();
  if (const auto progress = decode_progress(input)) {
    const std::string encoded = encode_progress(*progress);
    const auto again = decode_progress(bytes_of(encoded));
    if (!again || encode_progress(*again) != encoded) std::abort();
  }
  return 0;
}
