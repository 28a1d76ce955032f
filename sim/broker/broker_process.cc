#include "sim/broker/broker_process.h"

#include <utility>

#include "services/program/topics_file.h"
#include "services/program/users_file.h"
#include "sim/broker/drawn_keys.h"
#include "sim/kit/zones.h"

namespace rq::sim {

declared::Parsed parse_small_topics(std::string_view text) {
  return service::parse_topics_text(text, {.backlog_bytes_min = 1, .zones = &kRestlessZone});
}

BrokerProcess::BrokerProcess(World& world, std::string_view name, SimDisk& disk, broker::Config initial)
    : config(std::move(initial)), program_(world, name, disk, [this](io::Host& host, io::Turn& turn) {
        return std::make_unique<broker::Broker>(
            host, turn, config,
            broker::Process{.topics_parser = &parse_small_topics, .users_parser = &service::parse_users_file});
      }) {
  program_.after_turn = [this](Now now) { after_turn(now); };
  program_.on_end = [this](const io::End& end) {
    if (on_end) on_end(end);
  };
}

void BrokerProcess::boot() {
  if (running()) return;
  served_ = false;
  note_keys(config);
  program_.boot();
}

void BrokerProcess::after_turn(Now now) {
  if (broker().serving() && !std::exchange(served_, true) && on_serving) on_serving();
  if (program_.idle_turns_max == idle_turns_seen_) return;
  idle_turns_seen_ = program_.idle_turns_max;
  idle_cause_ = broker().engine().next_deadline(now) <= now.mono ? "the engine" : "the sessions or the HTTP server";
}

}  // namespace rq::sim
