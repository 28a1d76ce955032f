// A process that asks HTTP servers, one request at a time, and says what came of it in an event of its own.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "io/sim/world.h"
#include "sim/kit/http_text.h"

namespace rq::sim {

class Caller {
 public:
  using Then = std::function<void(const HttpReply& reply)>;  // status 0: no answer, or not all of it

  Caller(World& world, SimDisk& disk, std::string_view name);
  Caller(const Caller&) = delete;

  void ask(std::string address, std::string request, std::int64_t limit_ns, Then then);  // not while it is busy

 private:
  class Shard;
  Process& process_;
};

}  // namespace rq::sim
