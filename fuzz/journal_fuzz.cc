// Journals: any file is read without harm, and its runs name only logs. Groups that were written from the input are read back
// exactly, and damage to one of them either is reported or only ends the replay early.
#include <cstdlib>
#include <string>

#include "core/storage/format/journal_format.h"
#include "core/storage/format/paths.h"

using namespace rq;
using namespace rq::storage;

namespace {

constexpr JournalHeader kHeader{.epoch = 1, .blocks = kJournalBytesMin / kJournalBlockBytes - kJournalHeaderCopies, .start = 12};
constexpr std::string_view kPath = "topics/74/channels/63.wal";

void put_group(std::string& file, Sequence& head, ConstBuf group) {
  for (; !group.empty(); group = group.subspan(kJournalBlockBytes))
    file.replace(kHeader.offset_of(head++), kJournalBlockBytes, text_of(group.first(kJournalBlockBytes)));
}

void read_anything(const std::string& file) {
  const JournalHeader header = decode_journal_header(bytes_of(file), file.size()).value_or(kHeader);
  for (const auto& [path, run] : read_journal(bytes_of(file), header).runs)
    if (!is_log_path(path) || path.find("..") != path.npos || bytes_of_run(bytes_of(file), run).empty() || run.end() < run.offset)
      std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ConstBuf input = std::as_bytes(std::span(data, size)).first(std::min<std::size_t>(size, 3 * kJournalBlockBytes));
  std::string file(text_of(input));
  file.resize(kJournalBytesMin);
  read_anything(file);
  if (input.size() < 4) return 0;

  // The input as the entries of a group whose checksum is right.
  JournalGroup group;
  Sequence head = kHeader.start;
  file.assign(kJournalBytesMin, '\0');
  group.begin();
  group.add_bytes(input);
  put_group(file, head, group.finish(kHeader.epoch, head, head));
  read_anything(file);

  // The input as three appends.
  head = kHeader.start;
  for (std::size_t part = 0; part < 3; ++part) {
    const std::size_t from = input.size() * part / 3, end = input.size() * (part + 1) / 3;
    group.begin();
    group.add_append(kPath, from, static_cast<std::uint32_t>(end - from));
    group.add_bytes(input.subspan(from, end - from));
    put_group(file, head, group.finish(kHeader.epoch, head, head));
  }
  JournalContent content = read_journal(bytes_of(file), kHeader);
  if (content.fault || bytes_of_run(bytes_of(file), content.runs[std::string(kPath)]) != text_of(input)) std::abort();
  file[kHeader.offset_of(kHeader.start + data[0] % (head - kHeader.start)) + load16(input.data() + 1) % kJournalBlockBytes] ^= 1;
  content = read_journal(bytes_of(file), kHeader);
  const std::string replayed = bytes_of_run(bytes_of(file), content.runs[std::string(kPath)]);
  if (!content.fault && (replayed.size() < input.size() * 2 / 3 || !text_of(input).starts_with(replayed))) std::abort();
  return 0;
}
