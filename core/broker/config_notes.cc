#include "core/broker/config_notes.h"

#include "core/broker/config_keys.h"

namespace rq::broker {

std::vector<Override> overrides(const Config& file_alone, const Config& config, const Environment& environment) {
  std::vector<Override> out;
  for (const ConfigKey& key : config_table()) {
    const bool named = !key.environment.empty() && environment.contains(std::string(key.environment));
    if (!named && key.name != "node.id") continue;
    const std::string before = config_value_text(file_alone, key.name);
    if (before == config_value_text(config, key.name)) continue;
    out.push_back({key.name, named ? key.environment : "POD_NAME", before != config_value_text(Config(), key.name)});
  }
  return out;
}

std::vector<std::string> doubts(const Config& config) {
  std::vector<std::string> out;
  if (config.queue.max_delivery_attempts == 1)
    out.emplace_back(
        "queue.max_delivery_attempts is 1, so every message becomes a dead letter without being delivered; "
        "2 allows one delivery, and 0 any number");
  if (config.security.tls.required_for_http && !config.network.https_address)
    out.emplace_back("security.tls.required_for_http is true and there is no HTTPS listener, so no HTTP route can be reached");
  return out;
}

}  // namespace rq::broker
