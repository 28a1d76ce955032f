// What became of one attempt to ask a Broker, as an Answer. Pure.
#pragma once

#include "core/admin/broker_client.h"
#include "core/ctl/common/broker_calls.h"

namespace rq::ctl {

Answer answer_of(const Broker& broker, const Command& command, const admin::Reply& reply);
Answer answer_of(const Broker& broker, const Command& command, const kube::PodReply& reply);

// Empty if `info`, the response to GET /info, is that of this Broker. Otherwise it says who has answered instead.
std::string identity_mismatch(const Broker& broker, const Command& command, const kube::Json& info);

}  // namespace rq::ctl
