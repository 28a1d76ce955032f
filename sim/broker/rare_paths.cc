#include "sim/broker/rare_paths.h"

#include "core/base/check.h"

namespace rq::sim {
namespace {

struct RarePath {
  std::string_view sites[2];
  std::string_view plan{};
};

// A path within a checkpoint is common only if checkpoints are.
constexpr std::string_view kEarlyCheckpoint = "channel: an early checkpoint";

constexpr RarePath kRarePaths[] = {
    {{kEarlyCheckpoint, "checkpoint: as if it were large"}},
    {{kEarlyCheckpoint, "channel: commands go on beside a checkpoint"}},
    {{"rotation: a late sidecar"}, "body_bytes=600 body_bytes_max=600 segment_bytes=1000 journal=1 raise_ms=0"},
    {{"rotation: an early one"}, "bootstrap_s=1 collect_s=0 safety_ms=15000 dpub=0"},
    {{"stop: as with many Channels"}, "stop_ms=2000 late=0"},
    // A crash comes in the middle of a move to the dead letters.
    {{}, "max_attempts=2 req=600 req_ms=0 crash_step=12 down_ms=20 late=0 disk_us=300 net_us=200 requests=60"},
    // A crash comes between the write of a temporary file and its rename.
    {{},
     "max_attempts=2 req=900 req_ms=0 small_batches=1 manage_gap_ms=50 crash_step=30 down_ms=20 late=0 disk_us=300 net_us=200 "
     "safety_ms=5000"},
    // A power loss leaves intact records behind unwritten sectors.
    {{},
     "journal=0 power_loss_ms=700 down_ms=20 late=0 pipeline=16 body_bytes=600 segment_bytes=100000 body_bytes_max=600 "
     "requests=100 "
     "ack_mode=1 relaxed_ms=500 relaxed_messages=2500"},
    // A delivery finds a flipped bit before a scrub does.
    {{},
     "rot_ms=200 entry_cache_bytes=1 collect_s=30 think_ms=400 rdy=1 publish_gap_ms=20 requests=40 body_bytes=600 "
     "body_bytes_max=600 segment_bytes=2000 down_ms=20"},
    // Damage meets segments of equal sizes, whose sidecars fit each other.
    {{},
     "damages=24 topics=1 producers=1 body_bytes=600 body_bytes_max=1 mpub=0 pipeline=1 segment_bytes=664 collect_s=30 "
     "requests=60 publish_gap_ms=20"},
};

const RarePath& path_of(const Swarm& swarm) { return kRarePaths[(swarm.forced - 1) % rare_path_count()]; }

}  // namespace

std::int64_t rare_path_count() { return std::ssize(kRarePaths); }

// The other paths follow real crashes and damage.
bool is_rehearsed(const Swarm& swarm) { return swarm.forced > 0 && !path_of(swarm).sites[0].empty(); }

void lean_to_rare_path(Swarm& swarm) {
  // Frequent crashes would leave few messages to take the path.
  swarm.ambush = swarm.crash_step = swarm.kill_ms = swarm.chain_ms = swarm.pressure_ms = 0;
  std::string error;
  RQ_CHECK(swarm.apply(path_of(swarm).plan, error));
}

std::vector<std::string_view> forced_sites(const Swarm& swarm) {
  std::vector<std::string_view> sites;
  if (swarm.forced > 0) sites.assign(std::begin(path_of(swarm).sites), std::end(path_of(swarm).sites));
  if (swarm.small_batches != 0) sites.emplace_back("dead letters: a small batch");
  return sites;
}

}  // namespace rq::sim
