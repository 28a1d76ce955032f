// Runs a Broker on the real ports until it ends.
#pragma once

#include "core/io/program.h"
#include "io/real/log_sink.h"
#include "services/program/run.h"
#include "services/rustqueued/config_file.h"

namespace rq::service {

// `log` holds except that log_format = "json" replaces its format.
io::End serve(const Loaded& loaded, real::LogOptions log, const RunOptions& run_options = {});

}  // namespace rq::service
