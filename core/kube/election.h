// One of several processes leads: the one that holds a Lease. Each owner of an Election has one Client for it and for all else:
//
//   while (auto event = client.next())
//     if (!election.take(*event, now)) serve(*event);
//   election.settle(now);                     // before client.settle()
//   if (election.leads(now)) work();
//
//  I1 Clocks are never compared. A lease of somebody else is free when nothing of it has changed for as long as it lasts, by
//     the own monotonic clock; the own one counts from the moment at which its renewal was begun. So two never lead at once,
//     however far their clocks are apart, as long as these run at the same speed and nobody else deletes or empties the lease.
//  I2 Whoever cannot renew stops leading at once, and is the next leader if the lease still names it.
//  I3 The lease is not given back at the end: a process that starts again leads again, and another one only after the lease ran
//     out.
#pragma once

#include <cstdint>
#include <string>

#include "core/kube/client.h"

namespace rq::kube {

struct ElectionOptions {
  std::string name_space{}, lease{};
  std::string identity{};  // of this process, no other's
  std::int64_t lease_ns = 20 * kSecond;
  std::int64_t attempt_ns = 5 * kSecond;  // an attempt takes no longer
  std::int64_t pause_ns = 5 * kSecond;    // between two
};

class Election {
 public:
  Election(Client& client, ElectionOptions options);

  void settle(Now now);                    // begins an attempt when it is time
  bool take(const Event& event, Now now);  // false: it is of a request of somebody else
  bool leads(Now now) const { return now.mono < leads_until_; }
  Instant next_deadline() const;  // of the next attempt, or of the end of leading

 private:
  void note_failure(const Failure& failure);
  void take_lease(const Json& lease, Now now);
  void write(Verb verb, Json lease, Now now);
  bool is_free(const Json& lease, Now now);
  void end_attempt(bool leads, Now now);

  Client& client_;
  const ElectionOptions options_;
  RequestId request_ = RequestId::none;
  bool writing_ = false;
  Instant begun_{}, next_at_{}, leads_until_{};
  // What was seen of somebody else's lease, and since when.
  std::string seen_;
  Instant seen_since_{};
  std::string trouble_;  // that was logged last
};

}  // namespace rq::kube
