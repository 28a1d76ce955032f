// A Topic's log of cancellations: a frame that is accepted is encoded to the same bytes, and the set that its runs make survives
// a rewrite. The input is also tried as the body of a frame, whose checksum the fuzzer would never find by itself.
#include <algorithm>
#include <cstdlib>
#include <string>

#include "core/storage/format/cancel_records.h"

using namespace rq;
using namespace rq::storage;

namespace {

// Only the start of a long run counts, or one frame would take minutes.
Cancellations read_all(ConstBuf rest, Position run_positions_max) {
  Cancellations all;
  CancelFrame frame;
  for (std::uint32_t bytes = 0; read_cancel_frame(rest, frame, bytes) == WalRead::command; rest = rest.subspan(bytes)) {
    std::string again;
    put_cancel_frames(again, frame);
    if (again != text_of(rest.first(bytes))) std::abort();
    CancelledSet& set = frame.too_late ? all[frame.channel].too_late : all[frame.channel].cancelled;
    for (const CancelledRun& run : frame.runs)
      for (Position at = run.positions.first; at <= run.positions.last && at - run.positions.first < run_positions_max; ++at)
        set.insert(at, run.id_at(at));
    set.check_invariants();
  }
  return all;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input(text_of(std::as_bytes(std::span(data, size))));
  std::string sealed;
  put_frame(sealed, "RCX7", bytes_of(input));
  for (const std::string& file : {input, sealed}) {
    const std::string rewritten = encode_cancellations(read_all(bytes_of(file), 64));
    if (encode_cancellations(read_all(bytes_of(rewritten), UINT64_MAX)) != rewritten) std::abort();
  }
  return 0;
}
