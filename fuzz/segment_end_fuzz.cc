// The search behind a bad record ends on any bytes, and finds the same whatever the size of its pieces. An intact record that
// shows the bad one to have been durable prevents the cut, whatever stands between the two.
#include <algorithm>
#include <cstdlib>
#include <string>

#include "core/storage/recovery/unwritten_end.h"

using namespace rq;
using namespace rq::storage;

namespace {

SegmentEnd search_in(const std::string& file, std::size_t offset, std::size_t piece_bytes) {
  SegmentEndSearch search(offset, file.size(), 7);
  while (!search.done()) search.take(bytes_of(std::string_view(file).substr(search.wanted(), piece_bytes)));
  return search.found();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::size_t offset = size % SegmentEndSearch::kSectorBytes;
  std::string file = std::string(offset, 'x').append(text_of(std::as_bytes(std::span(data, size))));
  const SegmentEnd whole = search_in(file, offset, file.size()), pieces = search_in(file, offset, SegmentEndSearch::kSectorBytes);
  if (whole.zeroed != pieces.zeroed || whole.intact_records != pieces.intact_records) std::abort();

  file.append(kRecordHeaderBytes, '\0');
  put_record(file, {.kind = RecordKind::noop, .index = 8, .flags = flags_of_unsynced(0)}, {});
  const JournalRuns none;
  if (UncleanStop{none, true}.explains(search_in(file, offset, 600))) std::abort();
  return 0;
}
