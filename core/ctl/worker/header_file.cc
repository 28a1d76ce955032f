#include "core/ctl/worker/header_file.h"

#include <fmt/format.h>

#include <utility>

#include "core/http/fields.h"

namespace rq::ctl {

HeaderFile::HeaderFile(io::Disk& disk, Terminal& terminal, const Endpoint& endpoint)
    : disk_(disk),
      terminal_(terminal),
      path_(endpoint.header_file),
      read_at_(path_.empty() ? Instant::never() : Instant{}),
      previous_(endpoint.headers),
      told_(endpoint.headers) {
  op_.done = [](io::Op&) noexcept {};  // take_change() follows in the same turn.
}

std::optional<http::Headers> HeaderFile::take_change(Now now) {
  if (now.mono >= read_at_) {
    read_at_ = Instant::never();
    reads_ = true;
    file_.begin(path_, 64 << 10);
  }
  if (!reads_ || op_.in_flight || !file_.poll({disk_, op_})) return std::nullopt;
  reads_ = false;
  read_at_ = now.mono + kSecond;
  const Reading reading = parse();
  if (std::exchange(previous_, reading) != reading || std::exchange(told_, reading) == reading) return std::nullopt;
  if (!reading) {
    terminal_.log(io::Level::warn, "header_file_invalid",
                  fmt::format("--header-file: {}: {}; the previous headers stay in use", path_, reading.error()));
    return std::nullopt;
  }
  terminal_.log(io::Level::info, "header_file_changed",
                fmt::format("--header-file: {} has changed, and its headers are in use", path_));
  return *reading;
}

HeaderFile::Reading HeaderFile::parse() {
  using enum io::FileRead::Result;
  if (file_.result() == ok && file_.content().empty()) return std::unexpected<std::string>("it is empty");
  if (file_.result() == ok) return http::read_header_file(file_.content());
  return std::unexpected<std::string>(file_.result() == missing     ? "it is missing"
                                      : file_.result() == too_large ? "it is larger than 64 KiB"
                                                                    : "it cannot be read");
}

}  // namespace rq::ctl
