// A message as peek and tail print it.
//
//  I1 No function here returns a control character of a body or of a client's name, except raw bodies that the user asked for.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/utf8.h"
#include "core/kube/json.h"

namespace rq::ctl {

struct Message {
  std::string broker{}, id{};
  std::uint64_t position = 0, attempts = 0, size = 0;
  std::int64_t timestamp_ns = 0;
  std::string state{};
  std::optional<std::int64_t> due_at_ms{};
  kube::Json holder{};                // null unless a client has it in flight
  std::string cause{};                // of a dead letter; empty if its Broker does not know it
  std::uint64_t deliveries = 0;       // by the Channel that it has left, known with the cause
  std::optional<std::string> body{};  // may be only the start of it; nothing if the Broker withholds bodies
  std::string first_id{};             // of a dead letter, if its Broker knows it
  std::string error{};                // likewise: what a worker has said of its last delivery
  std::string key{}, traceparent{};   // empty without one
};

Message message_of(std::string_view broker, const kube::Json& row);  // of a peek response
std::string message_json(const Message& message);                    // one line

}  // namespace rq::ctl
