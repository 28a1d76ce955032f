// What Brokers answered to `stats` and `scrub`, as text.
#pragma once

#include <span>
#include <string>

#include "core/ctl/common/broker_calls.h"
#include "core/ctl/common/command.h"

namespace rq::ctl {

std::string answers_text(std::span<const Answer> answers, const Command& command);

}  // namespace rq::ctl
