// Checkpoints: what is accepted, encoded and read again is the same.
#include <cstdlib>
#include <string>

#include "core/storage/format/checkpoint.h"
#include "core/storage/format/frame.h"
#include "core/storage/format/packed_positions.h"

using namespace rq;
using namespace rq::storage;

namespace {

void try_file(ConstBuf file) {
  const auto first = decode_checkpoint(file);
  if (!first) {
    if (first.error().empty()) std::abort();
    return;
  }
  const std::string encoded = encode_checkpoint(first->channel, first->ephemeral);
  const auto second = decode_checkpoint(bytes_of(encoded));
  if (!second || encode_checkpoint(second->channel, second->ephemeral) != encoded) std::abort();
  first->channel.acknowledged.check_invariants();
  if (second->channel.acknowledged != first->channel.acknowledged) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ConstBuf input = std::as_bytes(std::span(data, size));
  try_file(input);
  if (const auto positions = unpack_positions(text_of(input))) {
    positions->check_invariants();
    if (unpack_positions(pack_positions(*positions)) != positions) std::abort();
  }
  std::string framed;
  put_frame(framed, "RCC7", input);
  try_file(bytes_of(framed));
  return 0;
}
