// Finds the name that a mistyped one stands for.
#pragma once

#include <algorithm>
#include <numeric>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/text.h"

namespace rq {

// How many characters have to be put in, taken out or changed to make one text of the other. Case is ignored.
inline std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), 0);
  for (std::size_t i = 0; i < a.size(); ++i) {
    std::size_t diagonal = std::exchange(row[0], i + 1);
    for (std::size_t j = 0; j < b.size(); ++j) {
      const std::size_t changed = diagonal + (lower(a[i]) == lower(b[j]) ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({row[j] + 1, row[j + 1] + 1, changed});
    }
  }
  return row.back();
}

// The key that `given` misspells or is the first words of, as "ttl" is of "ttl_seconds". Empty if none is near.
inline std::string_view nearest_key(std::string_view given, const std::vector<std::string_view>& keys) {
  std::string_view nearest;
  std::size_t least = given.size() / 4 + 2;
  for (const std::string_view key : keys) {
    const bool begins = key.starts_with(given) && key.substr(given.size()).starts_with('_');
    const std::size_t distance = begins ? 1 : edit_distance(given, key);
    if (distance < std::exchange(least, std::min(least, distance))) nearest = key;
  }
  return nearest;
}

}  // namespace rq
