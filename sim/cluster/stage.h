// What all clients of one run share.
#pragma once

#include <map>
#include <string>

#include "io/sim/recorder.h"
#include "io/sim/world.h"
#include "sim/cluster/account.h"
#include "sim/cluster/availability.h"
#include "sim/cluster/login.h"
#include "sim/cluster/names.h"
#include "sim/cluster/plan.h"
#include "sim/kit/rules.h"

namespace rq::sim::cluster {

// What decides how long the leases of a Broker last.
struct BrokerPast {
  Instant crashed_at{-1};
  Instant away_since = Instant::never();
  std::int64_t earlier_away_ns = 0;

  std::int64_t away_ns(Instant now) const { return earlier_away_ns + (now > away_since ? now - away_since : 0); }
};

struct Stage {
  static constexpr std::int64_t kAftermathGapMs = 2'000;

  Stage(World& w, const Plan& p) : world(w), plan(p) {}
  World& world;
  const Plan& plan;
  Load load{world};
  Account account{load};
  Credentials credentials;       // of all ordinary clients
  Credentials leaver, stranger;  // of a user who is removed, and of one who has no grant for these Topics
  Availability availability{plan, load, world.recorder()};
  std::map<std::uint64_t, BrokerPast> pasts;  // by the Broker's number
  Instant aftermath_at = Instant::never();    // From then on producers go on slowly, beyond their number of publishes.
  std::size_t large_bytes = 0;                // The next publish of a serial producer has this size.
  bool moving_channel = false;                // The first one of the first Topic, whose Brokers then take turns.
  bool calm = false;                          // everything has healed
  bool publish = true;                        // producers may begin something new
  std::string proxy, discovery;               // host names of all proxies and all discoveries; empty: each has its own
  std::int64_t hold_ns = 0;                   // how long a consumer has a message before it finishes it, at most
  std::int64_t lookup_ms = plan.lookup_ms;    // between a consumer's lookups
  std::string failure;                        // the first finding
  void fail(std::string what) {
    if (is_waived(what)) return;
    world.recorder().mark_failure();
    if (failure.empty()) failure = std::move(what);
  }
};

}  // namespace rq::sim::cluster
