// Variables that a server does not read, although they look like its settings. Our programs often share one environment, so a
// variable that plainly belongs to another one gets no warning.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "core/base/variables.h"

namespace rq::service {

// The warning about one NAME=VALUE of the environment of a program such as "rustqueue-proxy". It is empty if there is none.
std::string stray_variable_doubt(std::string_view program, std::span<const OwnVariable> own, std::string_view entry);

// variable_refusal() for the first variable of this process that has one.
std::string environment_refusal(std::string_view program, std::span<const OwnVariable> own);

}  // namespace rq::service
