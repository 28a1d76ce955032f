// What a command line of rustqueue-operator means.
#include <utility>

#include "core/base/text.h"
#include "services/program/topics_sources.h"
#include "services/program/users_file.h"
#include "services/program/zones.h"
#include "services/rustqueue-operator/command_line.h"

namespace rq::service {

op::Options operator_options(const OperatorLine& line, kube::Config api) {
  if (const auto given = trimmed(line.name_space, " \t\r\n"); !given.empty()) api.name_space = given;
  return {.address = line.address,
          .kube = std::move(api),
          .identity = line.identity,
          .token_seed = {},
          .whole_cluster = line.cluster_read,
          .users_parser = &parse_users_file,
          .topics_parser = &parse_topics_source,
          .zones = &real_zones()};
}

}  // namespace rq::service
