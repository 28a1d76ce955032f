// How far the operator is with what it was asked for, by what it writes into the status.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/api/conditions.h"
#include "core/base/time.h"
#include "core/ctl/common/command.h"
#include "core/kube/json.h"

namespace rq::ctl {

struct Progress {
  enum class State : std::uint8_t {
    going,
    stuck,  // it may still get over this by itself, such as a Broker that is not ready
    done,
    failed,  // somebody has to do something
  };
  State state = State::going;
  std::string text;                         // one line
  std::int64_t patience_ns = 30 * kSecond;  // After this time, `stuck` counts as a failure.
};

// Of `action` with `argument`. What the operator wrote before it saw `generation` of the object does not count.
Progress progress_of(const kube::Json& queue, Action action, std::string_view argument, std::int64_t generation);

// The versions of the Secrets that the status describes. It has none if an older operator has written it.
api::SecretVersions observed_secrets(const kube::Json& queue, std::int64_t generation);
// A rollout is not `done` while a Broker has yet to get the users file, which no Broker is replaced for.
Progress awaiting_users(const kube::Json& queue, Progress progress);

// The label selector for the Deployment of the operator that the chart has installed beside this RustQueue.
std::string operator_selector(const kube::Json& queue);
// Whether the status may still be that of the operator's previous version, which refuses settings that it does not know.
// A rollout of the operator that has exceeded its own deadline is not waited for.
bool is_replacing_operator(const kube::Json& deployment);

}  // namespace rq::ctl
