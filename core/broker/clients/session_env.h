// What all sessions of a Broker share. A session calls down (engine, net, budgets) and records that it has work in `dirty`;
// it never calls the Broker.
#pragma once

#include <cstdint>
#include <vector>

#include "core/access/watch.h"
#include "core/base/byte_budget.h"
#include "core/base/slice.h"
#include "core/broker/clients/codec_allowance.h"
#include "core/broker/clients/output.h"
#include "core/broker/node/admission.h"
#include "core/broker/node/client_row.h"
#include "core/broker/node/counters.h"
#include "core/broker/node/waiter.h"
#include "core/broker/peers/auth_service.h"
#include "core/config/config.h"
#include "core/io/turn.h"
#include "core/nsq/identify.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

struct SessionEnv {
  io::Host& host;
  const io::Turn& turn;
  const Config& config;
  queue::Engine& engine;
  ChunkPool& pool;
  ByteBudget& node_budget;
  BrokerCounters& counters;
  const Gates& gates;
  AuthService& auth;
  access::Watch& access;
  std::vector<std::uint32_t>& dirty;  // slots of sessions with work for this turn
  nsq::IdentifyLimits identify;
  Output::Spare spare{};  // of batches of messages
  CodecAllowance codecs{turn};
};

nsq::IdentifyLimits identify_limits(const Config& config);

}  // namespace rq::broker
