// One seed's plan for a cluster: who is there, what they do and what goes wrong, as named integers that are written as text.
//
//  I1 Each key draws from a stream of its own name: overriding one does not move the others.
#pragma once

#include <cstdint>
#include <span>

#include "core/base/random.h"
#include "sim/kit/plan_text.h"

namespace rq::sim::cluster {

struct Plan : WrittenPlan<Plan> {
  std::int64_t brokers = 3, discoveries = 2, proxies = 1;
  std::int64_t nsq_producers = 2, http_producers = 1;  // each knows every proxy
  std::int64_t steady_producers = 0;                   // never retry, and keep one connection
  std::int64_t burst = 4, heartbeat_ms = 30'000;       // theirs: most publishes sent at once, and the heartbeat interval
  std::int64_t py_producers = 0;                       // match responses as pynsq does, and use `burst` too
  std::int64_t cancel_ms = 0;    // mean pause between the requests of a client that delays and cancels messages; 0: none
  std::int64_t fenced = 0;       // 1: an eighth of those bursts' publishes go to a fenced Topic
  std::int64_t budget_kib = 0;   // of a Broker's publishes, so that it throttles; 0: the default
  std::int64_t retry_bytes = 0;  // of a proxy's retry budget, so that publishes stream without a copy; 0: the default
  std::int64_t kodo = 0;         // 1: three Brokers, the proxies are Gateways, and the steady producers are Kodo's
  std::int64_t topics = 2, channels = 1, consumers = 1;  // Channels a Topic, consumers a Channel; each knows every discovery
  std::int64_t homes = 0;                                // Topics that have one
  std::int64_t rehome_ms = 0;                            // when the first of them moves; 0: never
  std::int64_t moves_back = 0;                           // 1: It does so once every Broker has the file.
  std::int64_t workers = 0;                              // that pull from a further Channel of the first Topic
  std::int64_t job_ms = 0;                               // their longest job
  std::int64_t pull_max = 0;                             // their largest `max`; 0: they use only the forms for single jobs
  std::int64_t long_jobs = 0;                            // per 1024: a job that can outlast a restart
  std::int64_t crowd = 0;                                // watches of crowd.h
  std::int64_t slow_worker = 0;                          // 1: the run ends with slow_worker.h
  std::int64_t tls = 0;                                  // 1: the Brokers require it, and the proxies have a certificate
  std::int64_t https = 0;           // 1: HTTP producers and workers use the proxies' HTTPS port; 2: every second one does
  std::int64_t auth = 0;            // 1: by an auth server; 2: by a file of users
  std::int64_t auth_outage_ms = 0;  // the mean pause between the failures of that server; 0: never
  std::int64_t guests = 0;          // 1: the run ends with guests.h
  std::int64_t newcomer = 0;        // 1: a Broker joins at the end (newcomer.h)
  std::int64_t owner_away_s = 0;    // for how long the only owner of a Channel is down meanwhile
  std::int64_t quitters = 0;        // 1: the run ends with quitters.h
  std::int64_t safety_ms = 40'000;
  std::int64_t publishes = 150;  // of each producer
  std::int64_t gap_ms = 100;     // mean pause between them
  std::int64_t lookup_ms = 2'000;
  std::int64_t age_s = 0;  // of the proxies' Broker connections; 0: for ever
  // 1: Brokers are drained or killed one at a time, and only the API server may fail too.
  std::int64_t orderly = 0;
  std::int64_t notice_ms = 0, drained_ms = 12'000;  // least and further time between a drain and the stop that follows it
  // 1: half of the Brokers that come back are somewhere else, and their names lead there; 2: and they tell addresses, not names.
  std::int64_t moves = 0;
  // Mean pauses; 0: never.
  std::int64_t kill_ms = 0, power_loss_ms = 0, drain_ms = 0;  // of one of the Brokers
  std::int64_t freeze_ms = 0, sync_error_ms = 0;              // the same: it stands still for a while, or its next fsync fails
  std::int64_t hang_ms = 0;                                   // the same: its disk hangs for a while
  std::int64_t cut_ms = 0;                                    // between any two of the programs
  std::int64_t discovery_ms = 0, proxy_ms = 0;                // one of them dies and comes back
  // 1: discoveries find the Brokers by EndpointSlices of an API server instead of a list.
  std::int64_t kube = 0;
  std::int64_t slice_lag_ms = 1'000;  // until a change of a Pod is in them, at most
  std::int64_t api_trouble = 0;       // per 1024 requests to the API server: late, refused, lost or cut off, each
  std::int64_t api_ms = 0;            // it dies and comes back
  std::int64_t token_ms = 0;          // the registry token is rotated
  std::int64_t reset = 0;             // per 1024 calls
  std::int64_t net_us = 200, disk_us = 300;
  std::int64_t lasting = 0;                   // the Lasting fault of aftermath.h
  std::int64_t held = 0;                      // the Held fault of the trial of the diagnosis, which follows all others
  std::int64_t bystanders = 0, sickness = 0;  // 1: the only fault is this Sickness of bystanders.h

  bool has_certificates() const { return tls > 0 || https > 0; }
  bool uses_https(std::uint64_t client) const { return https == 1 || (https == 2 && client % 2 == 0); }

  static Plan draw(const Random& random);
  static std::span<const Key> keys();
};

}  // namespace rq::sim::cluster
