// rustqueue-operator: prints the definitions of its custom resources, or runs Operator on the real ports.
#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <string>
#include <utility>

#include "core/base/hex.h"
#include "core/kube/yaml.h"
#include "core/operator/definition_apply.h"
#include "core/operator/operator.h"
#include "core/operator/schema/schema.h"
#include "io/real/process.h"
#include "services/program/kube_config.h"
#include "services/program/run.h"
#include "services/program/server.h"
#include "services/rustqueue-operator/command_line.h"

namespace {

int write_definitions(const std::string& folder) {
  using namespace rq;
  for (const op::CustomKind* kind : {&op::kRustQueue, &op::kRustQueueTopic, &op::kRustQueueChannel}) {
    const std::string path = fmt::format("{}/{}.yaml", folder, kind->plural);
    std::ofstream file(path);
    file << kube::yaml_of(op::definition_of(*kind));
    file.close();
    if (!file) return service::fail(fmt::format("{} cannot be written", path));
  }
  return 0;
}

int apply_definitions(const rq::kube::Config& config) {
  using namespace rq;
  real::Runtime& ports = service::real_ports({.log = {.program = "rustqueue-operator", .fd = STDERR_FILENO}});
  auto* program = new op::DefinitionApply(ports.host(), config);
  const auto show = [&] {
    fmt::print("{}", program->take_output());
    std::fflush(stdout);
  };
  const io::End end = service::run(ports, *program, {.server = false, .each_second = show});
  show();
  return end.status == 0 ? 0 : service::fail(end.reason, end.status);
}

int run(int argc, char** argv) {
  using namespace rq;
  const auto parsed = service::parse_operator_line(argc, argv);
  if (const int* status = std::get_if<int>(&parsed)) return *status;
  const auto& line = std::get<service::OperatorLine>(parsed);
  if (!line.into.empty()) return write_definitions(line.into);
  if (line.definitions && !line.apply) {
    fmt::print("{}", kube::yaml_of(op::definition_of(op::kRustQueue)));
    if (line.all)
      for (const op::CustomKind* kind : {&op::kRustQueueTopic, &op::kRustQueueChannel})
        fmt::print("---\n{}", kube::yaml_of(op::definition_of(*kind)));
    return 0;
  }
  service::KubeSources sources = service::KubeSources::from_environment();
  sources.file = line.kubeconfig;
  sources.context = line.context;
  auto config = service::find_kube_config(sources);
  if (!config) return service::fail(config.error());
  config->user_agent = "rustqueue-operator/" RQ_VERSION;
  op::Options options = service::operator_options(line, std::move(*config));
  if (line.apply) return apply_definitions(options.kube);
  if (options.identity.empty()) options.identity = real::environment_value("HOSTNAME");
  if (options.identity.empty()) options.identity = fmt::format("operator-{}", real::process_id());
  for (int i = 0; i < 4; ++i) options.token_seed += hex16(real::entropy());
  return service::serve({"rustqueue-operator", line.log_format, line.loopback_reason},
                        [&](io::Host& host) { return new op::Operator(host, options); });
}

}  // namespace

int main(int argc, char** argv) { rq::service::leave(run(argc, argv)); }
