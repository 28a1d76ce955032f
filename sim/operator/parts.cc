// The list of parts. Each factory is defined in the file of its name.
#include "sim/operator/part.h"

namespace rq::sim::ops {

using MakePart = std::unique_ptr<Part>(Site&, Traffic&);
MakePart app_topics;
MakePart availability;
MakePart cloud;
MakePart console_pod;
MakePart console_users;
MakePart controls;
MakePart ctl_users;
MakePart data_faults;
MakePart disk_drill;
MakePart drain_rules;
MakePart foresight;
MakePart held_trial;
MakePart homed_topic;
MakePart installation;
MakePart kodo_migration;
MakePart kodo_rules;
MakePart lease_rules;
MakePart load_spread;
MakePart loss_beside_work;
MakePart maintenance_drill;
MakePart neighbours;
MakePart node_pool;
MakePart owner_rules;
MakePart planned_changes;
MakePart quiet_topic;
MakePart api_outage;
MakePart reinstall;
MakePart rest_state;
MakePart searches;
MakePart secret_edits;
MakePart shrink_drill;
MakePart slips;
MakePart spec_topics;
MakePart troubles;
MakePart true_status;
MakePart tuning;
MakePart waiting_scale_down;

Parts make_parts(Site& site, Traffic& traffic) {
  Parts parts;
  // clang-format off
  for (MakePart* make : {
           app_topics,
           availability,
           cloud,
           console_pod,
           console_users,
           controls,
           ctl_users,
           data_faults,
           drain_rules,
           foresight,
           homed_topic,
           installation,
           kodo_migration,
           kodo_rules,
           lease_rules,
           load_spread,
           maintenance_drill,
           neighbours,
           node_pool,
           owner_rules,
           planned_changes,
           quiet_topic,
           api_outage,
           reinstall,
           rest_state,
           searches,
           secret_edits,
           shrink_drill,
           slips,
           spec_topics,
           troubles,
           true_status,
           tuning,
           waiting_scale_down,
           disk_drill,
           held_trial,
           loss_beside_work,
       })
    parts.push_back(make(site, traffic));
  // clang-format on
  return parts;
}

}  // namespace rq::sim::ops
