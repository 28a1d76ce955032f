// toml++, which every reader of TOML includes through this header, so that all of them link the same inline functions.
#pragma once

// Version 3.3 asserts on some malformed table headers, such as "[#", before it reports them as errors.
#define TOML_ASSERT(expression) static_cast<void>(0)
#include <toml++/toml.h>
