// The programs that containers run, by command: the Broker, discovery, the proxy, the Console, the operator, and whatever a test
// adds. Each is configured by its own option parser from the container's arguments, environment and files.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/io/program.h"
#include "sim/kube/nodes/container.h"

namespace rq::sim {

using MakeProgram = std::function<std::unique_ptr<io::Program>(const Container& container, io::Host& host, io::Turn& turn)>;

// A Broker with this variable divides its Topics' size limits, so that the few messages of a simulation reach them.
inline constexpr const char* kSmallLimitsVariable = "SIM_SMALL_LIMITS";
inline constexpr std::uint64_t kSmallLimitsDivisor = 2'048;

class Programs {
 public:
  Programs();
  void add(std::string command, MakeProgram make) { makers_.insert_or_assign(std::move(command), std::move(make)); }
  const MakeProgram& maker(const std::string& command) const { return makers_.at(command); }
  // A command that nobody added runs and does nothing.
  std::unique_ptr<io::Program> make(const Container& container, io::Host& host, io::Turn& turn) const;

 private:
  std::map<std::string, MakeProgram, std::less<>> makers_;
};

// What a program leaves that only writes something and ends; nothing: it is none of those.
struct Written {
  int status = 0;
  std::string message;  // in the termination message
};
std::optional<Written> write_and_end(const Container& container);

// Ends in its first turn.
std::unique_ptr<io::Program> failing_program(std::string reason);

}  // namespace rq::sim
