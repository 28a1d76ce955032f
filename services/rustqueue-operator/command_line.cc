#include "services/rustqueue-operator/command_line.h"

#include <CLI/CLI.hpp>

#include "services/program/command_line.h"

namespace rq::service {

std::variant<OperatorLine, int> parse_operator_line(int argc, char** argv) {
  OperatorLine line;
  CLI::App app{"The RustQueue operator: reconciles a cluster for each RustQueue object in its namespace"};
  app.name("rustqueue-operator");
  app.require_subcommand(0, 1);
  app.add_subcommand("run", "Run the operator (the default command)");
  CLI::App* definitions = app.add_subcommand("crd", "Print the RustQueue CustomResourceDefinition (CRD) as YAML");
  definitions->add_flag("--all", line.all, "Also print the RustQueueTopic and RustQueueChannel CRDs");
  definitions->add_option("--into", line.into, "Write all three CRDs to this directory, one file each")->type_name("DIR");
  CLI::App* apply = definitions->add_subcommand(
      "apply", "Apply all three CRDs and wait until they are served; needs RBAC permission to get, create and patch CRDs");
  for (CLI::App* command : {definitions, apply}) command->fallthrough();
  app.add_option("--address", line.address, "Listen address for health checks and metrics, IP:PORT or :PORT for all interfaces")
      ->envname("RUSTQUEUE_OPERATOR_ADDRESS")
      ->type_name("ADDRESS")
      ->capture_default_str();
  app.add_option("--namespace", line.name_space, "Namespace to watch (default: that of the Pod or the kubeconfig context)")
      ->envname("WATCH_NAMESPACE")
      ->type_name("NAME");
  app.add_option("--cluster-read", line.cluster_read,
                 "Read cluster-scoped resources (Nodes, StorageClasses and CRDs); if false, each "
                 "RustQueue needs minBrokers = maxBrokers")
      ->envname("RUSTQUEUE_OPERATOR_CLUSTER_READ")
      ->type_name("true|false")
      ->default_str("true");
  app.add_option("--identity", line.identity, "Identity for leader election (default: the host name)")
      ->envname("POD_NAME")
      ->type_name("NAME");
  app.add_option("--kubeconfig", line.kubeconfig,
                 "Kubeconfig file (default: KUBECONFIG, then ~/.kube/config, then the Pod's service account)")
      ->type_name("PATH");
  app.add_option("--context", line.context, "Kubeconfig context (default: the current context)")->type_name("NAME");
  app.add_option("--log-format", line.log_format, "Format of the log on stdout; RUST_LOG sets the level")
      ->envname("RUSTQUEUE_LOG_FORMAT")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  if (const auto status = parse_server(app, argc, argv, {{"--address", line.address}}, line.loopback_reason)) return *status;
  line.definitions = definitions->parsed();
  line.apply = apply->parsed();
  return line;
}

}  // namespace rq::service
