#include "services/rustqueued/command_line.h"

#include <CLI/CLI.hpp>

#include "services/program/command_line.h"

namespace rq::service {

CommandLine parse_command_line(int argc, char** argv) {
  CommandLine line;
  CLI::App app{"The RustQueue Broker: a durable, NSQ-compatible message queue"};
  app.name("rustqueued");
  app.add_option("--config", line.config_path,
                 "TOML configuration file (default: built-in defaults); environment variables override it")
      ->envname("RUSTQUEUE_CONFIG")
      ->type_name("PATH");
  app.add_flag("--check-config", line.check_config, "Validate the configuration and the files that it names, and exit");
  app.add_flag("--strict", line.strict, "Also fail on every warning about the topics file")->needs("--check-config");
  app.add_option("--capabilities-output", line.capabilities_output, "Write this binary's capabilities to PATH as JSON and exit")
      ->type_name("PATH");
  app.add_option("--verify", line.verify_path, "Check the data directory PATH read-only, print a report and exit")
      ->type_name("PATH");
  app.add_option(
         "--salvage", line.salvage_path,
         "Repair the data directory PATH: truncate files at corrupt records, save the removed bytes and report what was lost")
      ->type_name("PATH");
  app.add_option("--import-nsqd", line.import_path,
                 "Import the data directory PATH of a stopped nsqd into the empty storage.data_path and exit")
      ->type_name("PATH");
  app.add_flag("--dev", line.dev,
               "Run a throwaway Broker for tests, on loopback and in a temporary directory; its data is deleted on exit")
      ->excludes("--import-nsqd", "--verify", "--salvage");
  line.exit_status = parse(app, argc, argv);
  return line;
}

}  // namespace rq::service
