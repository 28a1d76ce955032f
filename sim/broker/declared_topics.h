// What follows from the topics file of a plan (topics_file.h), and the rewinds of the administrator.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "sim/broker/actor.h"

namespace rq::sim {

inline constexpr const char* kTopicsFile = "topics.toml";
inline constexpr const char* kUnreadChannel = "unread";

bool limits_a_channel(const Swarm& swarm);

// Until the unread Channel has a consumer, a Topic that refuses has accepted its limit and one publish at most.
void check_size_limits(Stage& stage);

// No /stats document shows more jobs in flight than the first Channel's max_running.
void check_max_running(Stage& stage, const boost::json::value& stats);

// From which timestamp on a rewind owes every message: from where it says it has reached, and wherever the history must be.
std::int64_t owed_by_rewind(const Stage& stage, std::int64_t since_ms, const std::string& answer);

}  // namespace rq::sim
