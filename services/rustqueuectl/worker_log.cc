#include "services/rustqueuectl/worker_log.h"

#include <fmt/format.h>

#include "core/base/json_writer.h"
#include "core/base/utc.h"
#include "io/real/process.h"

namespace rq::service {

WorkerLog::WorkerLog(const io::Clock& clock, bool json)
    : clock_(clock),
      options_{.program = "rustqueuectl",
               .filter = real::LogFilter::parse(real::environment_value("RUST_LOG"), "rustqueuectl"),
               .format = json ? real::LogFormat::json : real::LogFormat::text} {}

std::string WorkerLog::log(io::Level level, std::string_view event, std::string_view fields, std::string_view sentence) const {
  return options_.filter.passes(level) ? real::format_line(options_, clock_.wall(), level, event, fields, sentence) : "";
}

std::string WorkerLog::start_line(const ctl::Command& command) const {
  std::string fields =
      fmt::format("version={} topic={} channel={} parallel={}", RQ_VERSION, command.argument, command.channel, command.parallel);
  if (const ctl::Rate& rate = command.rate; rate.runs > 0)
    fields += fmt::format(" rate={}/{}", rate.runs, rate.per_ns == kSecond ? 's' : rate.per_ns == 60 * kSecond ? 'm' : 'h');
  if (const auto& post = command.post) {
    fields += fmt::format(" post={}://{}", post->url.https ? "https" : "http", post->url.authority);
    if (post->hold_ns) fields += " hold=" + duration_text(*post->hold_ns);
  } else {
    fields += " command=" + json_quoted(command.program.front());
  }
  return log(io::Level::info, "starting", fields);
}

std::string WorkerLog::take_lines(ctl::Terminal& terminal) const {
  std::string lines;
  for (const ctl::Terminal::Event& event : terminal.take_events())
    lines += log(event.level, event.name, event.fields, event.sentence);
  return lines;
}

std::string WorkerLog::error_line(std::string_view reason, int status) const {
  return log(io::Level::error, "exit", fmt::format("status={}", status), fmt::format("Error: {}", reason));
}

}  // namespace rq::service
