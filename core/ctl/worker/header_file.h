// Follows the file of --header-file, so that a new token needs no restart.
//
//  I1 A content counts once two readings in a row have had it, because the first may have met half of a write.
//  I2 While the file is missing, empty or invalid, the last valid headers stay in use, and the user is told once.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "core/ctl/common/command.h"
#include "core/ctl/common/terminal.h"
#include "core/io/file_read.h"

namespace rq::ctl {

class HeaderFile {
 public:
  HeaderFile(io::Disk& disk, Terminal& terminal, const Endpoint& endpoint);
  HeaderFile(const HeaderFile&) = delete;

  std::optional<http::Headers> take_change(Now now);  // in every turn
  Instant next_deadline() const { return read_at_; }

 private:
  using Reading = std::expected<http::Headers, std::string>;

  Reading parse();

  io::Disk& disk_;
  Terminal& terminal_;
  const std::string path_;  // empty: there is nothing to follow
  io::Op op_;
  io::FileRead file_;
  bool reads_ = false;
  Instant read_at_;
  Reading previous_, told_;
};

}  // namespace rq::ctl
