// Recognises the data directory of nsqd, which a Broker would otherwise take for an empty one.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>

namespace rq::storage {

// `names` are those in a directory. Returns one that only nsqd writes, unless a Broker already uses the directory.
inline std::optional<std::string> nsqd_file(std::span<const std::string> names) {
  if (std::ranges::find(names, "FORMAT") != names.end()) return std::nullopt;
  const auto found = std::ranges::find_if(names, [](const std::string& name) {
    return name.ends_with(".dat") && (name.starts_with("nsqd.") || name.find(".diskqueue.") != std::string::npos);
  });
  return found == names.end() ? std::nullopt : std::optional(*found);
}

}  // namespace rq::storage
