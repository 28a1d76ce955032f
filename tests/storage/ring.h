// The content of a journal, built group by group.
#pragma once

#include <optional>
#include <string>

#include "core/storage/format/journal_format.h"

namespace rq::storage::testing {

struct Ring {
  explicit Ring(Sequence start = 1) : head(start) {
    header.start = start;
    for (std::uint64_t copy = 0; copy < kJournalHeaderCopies; ++copy)
      file.replace(copy * kJournalBlockBytes, kJournalBlockBytes, encode_journal_header(header));
  }
  // Returns the group's offset. Without bytes it is a retirement.
  std::uint64_t add(const std::string& path, std::uint64_t offset, std::string_view bytes, std::optional<Sequence> durable = {}) {
    JournalGroup group;
    group.begin();
    bytes.empty() ? group.add_retirement(path) : group.add_append(path, offset, static_cast<std::uint32_t>(bytes.size()));
    group.add_bytes(bytes_of(bytes));
    const std::uint64_t at = header.offset_of(head);
    for (ConstBuf rest = group.finish(header.epoch, head, durable.value_or(head)); !rest.empty();
         rest = rest.subspan(kJournalBlockBytes))
      file.replace(header.offset_of(head++), kJournalBlockBytes, text_of(rest.first(kJournalBlockBytes)));
    return at;
  }
  JournalContent read() const { return read_journal(bytes_of(file), header); }
  std::string bytes_for(const std::string& path) const { return bytes_of_run(bytes_of(file), read().runs[path]); }

  JournalHeader header = JournalHeader::of_new_file(kJournalBytesMin);
  std::string file = std::string(kJournalBytesMin, '\0');
  Sequence head;
};

}  // namespace rq::storage::testing
