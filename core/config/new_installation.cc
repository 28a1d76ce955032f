#include "core/config/new_installation.h"

#include <string>

namespace rq::broker {

void choose_installation_defaults(Config& config, const Environment& environment, bool has_older_data) {
  const auto mark = environment.find(std::string(kNewInstallationVariable));
  const bool is_marked = mark != environment.end() && mark->second == "true";
  config.new_installation = !has_older_data && (is_marked || !config.in_pod);
  if (!config.gives("queue.http_consumers")) config.queue.http_consumers = config.new_installation;
}

}  // namespace rq::broker
