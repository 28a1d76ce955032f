// Turns a size that a person typed into the spelling of Kubernetes: 500Gi, 1.5Ti, 100G.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace rq::ctl {

// Of what people write: 500gi, 500GiB, " 500 Gi ". Nothing: it is no size above 0.
std::optional<std::string> read_size(std::string_view text);

// Nothing: it is none that read_size() gives.
std::optional<double> size_in_bytes(std::string_view size);

}  // namespace rq::ctl
