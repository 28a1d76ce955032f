#include "sim/broker/evictions.h"

#include <boost/json.hpp>

#include "core/base/probe.h"
#include "core/broker/node/disk_guard.h"
#include "core/storage/format/paths.h"
#include "sim/broker/stored_messages.h"

namespace rq::sim {

void Evictions::before_call(const MachineDisk::TracedCall& call) {
  if (stage_.swarm.evicts == 0) return;
  if (disk_.claims_full || disk_.crowded()) full_at_ = stage_.world.now();
  if (call.name != "rename" || !call.path.starts_with("data/audit/")) return;
  ++count_;
  if (!full_at_ || stage_.world.now() - *full_at_ > broker::DiskGuard::kPeriodNs + stage_.swarm.transit_ns())
    return stage_.fail("BR8: eviction: the volume has room");
  const boost::json::value record = boost::json::parse(disk_.content(storage::temporary_of(call.path)));
  const std::string segments = storage::DataPaths("/data").segments(std::string(record.at("topic").as_string()));
  const std::uint64_t missing = stage_.ledger.missing();
  for (const std::string& path : disk_.files()) {
    if (!path.starts_with(segments) || !path.ends_with(".rqlog")) continue;
    each_stored_message(disk_.content(path), [this](storage::Position, std::string_view body) { stage_.ledger.evicted(body); });
    break;
  }
  RQ_SOMETIMES(stage_.swarm.keep_s > 0 && stage_.ledger.missing() < missing, "eviction: a Topic with a history loses messages");
}

}  // namespace rq::sim
