// SIGINT and SIGTERM ask for the graceful stop; SIGPIPE is ignored. SIGHUP stays ignored if it was, as under nohup.
#pragma once

#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <functional>

#include "io/real/loop.h"

namespace rq::real {

// Whether this process has a controlling terminal, whose closing sends it SIGHUP.
bool has_terminal();

class StopSignals {
 public:
  // `on_stop` runs on the loop, outside a turn, for every such signal; a turn follows.
  StopSignals(Loop& loop, std::function<void(int)> on_stop);

  void add_hangup();  // `on_stop` runs for SIGHUP too.

 private:
  void wait();

  Loop& loop_;
  asio::signal_set signals_;
  std::function<void(int)> on_stop_;
};

}  // namespace rq::real
