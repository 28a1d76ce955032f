// The messages in the segment files of a simulated disk.
#pragma once

#include <string_view>

#include "core/storage/format/record.h"

namespace rq::sim {

// Calls `visit` with the position and the published body of each.
template <class Visit>
void each_stored_message(std::string_view segment, const Visit& visit) {
  storage::RecordHeader header;
  ConstBuf payload;
  for (ConstBuf rest = bytes_of(segment); scan_record(rest, header, payload) == storage::RecordScan::record;
       rest = rest.subspan(header.encoded_bytes()))
    visit_batch(header, payload, [&](const storage::BatchItem& item) {
      Slice body = Slice::copy_of(payload.subspan(item.payload_offset, item.body_bytes));
      storage::take_envelope(body);
      visit(item.position, text_of(body.bytes()));
    });
}

}  // namespace rq::sim
