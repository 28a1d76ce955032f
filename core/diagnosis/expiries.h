// Whether the leases of a Channel's HTTP workers keep expiring. Workers that keep crashing may be listed nowhere at this moment,
// so these rules hold for every Channel without an NSQ consumer.
//
//  I1 A lease expires whether its worker is slow or dead, so it takes a second round of them to show a fault.
//  I2 Several owners may lose the same worker, so their rounds do not add up.
//  I3 A series of rounds is over once its next two have not come.
#pragma once

#include "core/diagnosis/flow.h"

namespace rq::diagnosis {

Flow::Verdict all_expire(const Flow& flow);   // Nothing is finished between them.
Flow::Verdict some_expire(const Flow& flow);  // Other jobs may be finished meanwhile.
bool expired_once(const Flow& flow);          // which explains some timeouts

}  // namespace rq::diagnosis
