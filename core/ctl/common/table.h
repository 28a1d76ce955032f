// Rows of text below a heading.
//
//  I1 A row is one line, whatever its cells hold; a cell without text is "-".
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/ctl/common/command.h"
#include "core/diagnosis/words.h"

namespace rq::ctl {

class Table {
 public:
  struct Column {
    std::string_view heading;  // a literal
    bool number = false;       // to the right
    bool added = false;        // Scripts count columns, so plain output has it behind those of earlier releases.
  };
  Table(Format format, std::vector<Column> columns) : format_(format), columns_(std::move(columns)) {}

  void add(std::vector<std::string> cells);  // as many as columns
  std::string number(std::uint64_t value) const;
  std::string bytes(std::uint64_t value) const;
  static std::string age(std::uint64_t seconds);  // 88s, 15m, 3h or 2d
  std::string text() const;

 private:
  const Format format_;
  const std::vector<Column> columns_;
  std::vector<std::vector<std::string>> rows_;
};

using diagnosis::count_of, diagnosis::grouped;

// People read "5m3s ago", and scripts get the time itself.
std::string time_text(std::int64_t at_ms, WallTime now, Format format);
std::string printable(std::string_view text);  // without control characters, which a terminal would obey

}  // namespace rq::ctl
