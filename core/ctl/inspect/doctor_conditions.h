// The findings of `doctor` that come from the operator's conditions.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/diagnosis/diagnosis.h"
#include "core/kube/json.h"

namespace rq::ctl {

// Appends what the status of `queue` reports and `findings` do not explain yet. `flags` let a command reach this cluster.
void add_operator_findings(const kube::Json& queue, std::span<const std::string> brokers, std::string_view flags,
                           std::vector<diagnosis::Finding>& findings);

}  // namespace rq::ctl
