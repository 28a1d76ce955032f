// The field tables of a Broker's documents: its statistics, registry, capabilities, drain and health.
#pragma once

#include "core/wire/broker_status.h"
#include "core/wire/fields.h"
#include "core/wire/nsq_stats.h"
#include "core/wire/registry.h"
#include "core/wire/topic_stats.h"

namespace rq::wire {

Fields<LostWorker> fields_of(const LostWorker&);
Fields<ChannelCounts> fields_of(const ChannelCounts&);
Fields<DeclaredFigures> fields_of(const DeclaredFigures&);
Fields<Home> fields_of(const Home&);
Fields<Rewound> fields_of(const Rewound&);
Fields<TopicFigures> fields_of(const TopicFigures&);
Fields<TopicCounts> fields_of(const TopicCounts&);
Fields<Statistics> fields_of(const Statistics&);
Fields<BacklogTotals> fields_of(const BacklogTotals&);

Fields<PubCount> fields_of(const PubCount&);
Fields<StatsClient> fields_of(const StatsClient&);
Fields<Outcomes> fields_of(const Outcomes&);
Fields<StatsChannel> fields_of(const StatsChannel&);
Fields<StatsTopic> fields_of(const StatsTopic&);
Fields<NsqStats> fields_of(const NsqStats&);

Fields<RegistryHead> fields_of(const RegistryHead&);
Fields<Claim> fields_of(const Claim&);
Fields<Share> fields_of(const Share&);
Fields<RegistryTopic> fields_of(const RegistryTopic&);
Fields<Registry> fields_of(const Registry&);
Fields<Owners> fields_of(const Owners&);

Fields<Capabilities> fields_of(const Capabilities&);
Fields<StoredLevels> fields_of(const StoredLevels&);
Fields<ProcessState> fields_of(const ProcessState&);
Fields<BrokerCapabilities> fields_of(const BrokerCapabilities&);

Fields<FailingRequests> fields_of(const FailingRequests&);
Fields<AccessState> fields_of(const AccessState&);
Fields<Holding> fields_of(const Holding&);
Fields<DrainState> fields_of(const DrainState&);
Fields<Vitals> fields_of(const Vitals&);
Fields<Health> fields_of(const Health&);

}  // namespace rq::wire
