// The switch of scripts/mutate. Only the sources of its scratch tree include this.
#pragma once

// A mutation may well be always true, or leave a value unset.
#pragma GCC diagnostic ignored "-Wtype-limits"
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"

#include <cstdio>
#include <cstdlib>
#include <vector>

#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"
#pragma GCC diagnostic ignored "-Wsign-compare"

// RQ_MUTANT names the mutation that is on. Without it, the run prints each one that it reaches.
inline bool rq_mutant(std::size_t number) {
  static const char* const name = std::getenv("RQ_MUTANT");
  static const std::size_t chosen = name != nullptr ? std::strtoul(name, nullptr, 10) : 0;
  if (name != nullptr) return number == chosen;
  static std::vector<bool> reached;
  if (reached.size() <= number) reached.resize(number + 1);
  if (!reached[number]) std::printf("reached %zu\n", number);
  reached[number] = true;
  return false;
}
