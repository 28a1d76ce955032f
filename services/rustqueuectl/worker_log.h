// The log of `consume`, in the forms of the other programs. It goes to standard error, because the commands share standard
// output.
//
//  I1 It only formats. Its caller writes each line at once, so none is dropped, and all keep their order among the commands' own.
//  I2 No line has a command's arguments, or more of the URL than its host and port, since these may be secret.
#pragma once

#include <string>
#include <string_view>

#include "core/ctl/common/command.h"
#include "core/ctl/common/terminal.h"
#include "io/real/log_sink.h"

namespace rq::service {

class WorkerLog {
 public:
  WorkerLog(const io::Clock& clock, bool json);

  // Each returns whole lines, or nothing if RUST_LOG leaves them out.
  std::string start_line(const ctl::Command& command) const;
  std::string take_lines(ctl::Terminal& terminal) const;
  std::string error_line(std::string_view reason, int status) const;

 private:
  std::string log(io::Level level, std::string_view event, std::string_view fields, std::string_view sentence = {}) const;

  const io::Clock& clock_;
  real::LogOptions options_;
};

}  // namespace rq::service
