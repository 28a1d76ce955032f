// A Topic's unique IDs, in its log or in a noop record: a frame that is accepted is encoded to the same bytes, and the table
// agrees with a plain map. The input is also tried as the body of a frame, whose checksum the fuzzer would never find by itself.
#include <cstdlib>
#include <map>
#include <string>

#include "core/storage/format/unique_table.h"

using namespace rq;
using namespace rq::storage;

namespace {

void follow(std::map<UniqueHash, UniqueEntry>& model, const UniqueEntry& entry) {
  const auto known = model.find(entry.hash);
  if (entry.kind == UniqueEntry::Kind::freed) {
    if (known != model.end() && known->second.id == entry.id) model.erase(known);
  } else if (entry.kind != UniqueEntry::Kind::replaced && (known == model.end() || known->second.position <= entry.position)) {
    model[entry.hash] = entry;
  }
}

void read_all(ConstBuf rest) {
  UniqueTable table;
  std::map<UniqueHash, UniqueEntry> model;
  UniqueFrame frame;
  for (std::uint32_t bytes = 0; read_unique_frame(rest, frame, bytes) == WalRead::command; rest = rest.subspan(bytes)) {
    std::string again;
    put_unique_frames(again, frame.entries, frame.through);
    if (again != text_of(rest.first(bytes))) std::abort();
    for (const UniqueEntry& entry : frame.entries) {
      table.apply(entry);
      follow(model, entry);
    }
  }
  if (table.size() != model.size()) std::abort();
  for (const auto& [hash, entry] : model)
    if (table.find(hash) == nullptr || *table.find(hash) != entry) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ConstBuf input = std::as_bytes(std::span(data, size));
  std::string sealed;
  put_frame(sealed, "RUQ7", input);
  read_all(input);
  read_all(bytes_of(sealed));
  return 0;
}
