// The answer of GET /v1/peek and GET /v1/dead-letters. Bodies are encoded piece by piece as the client reads them.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "core/broker/node/client_row.h"
#include "core/http/rendering.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

struct PeekView {
  queue::PeekDone page;
  std::uint64_t node_id = 0;
  storage::MessageId tail = 0;
  bool bodies = false;
  bool whole_log = false;          // its messages belong to no Channel's backlog, and so have no state
  std::vector<ClientRow> holders;  // the clients that hold messages of the page
  struct ForConsole {
    std::uint64_t start_id = 0;
    bool shows_errors = false;  // if it is asked to
  };
  std::optional<ForConsole> console{};
};

std::unique_ptr<http::Rendering> peek_json(PeekView view);

}  // namespace rq::broker
