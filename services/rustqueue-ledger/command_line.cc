#include "services/rustqueue-ledger/command_line.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "core/base/quantities.h"
#include "core/base/text.h"
#include "services/program/command_line.h"
#include "services/program/credential_flags.h"
#include "services/program/lists.h"

namespace rq::service {
namespace {

std::string duration(const std::string& text) {
  return soak::parse_duration(text) ? duration_doubt(trimmed(text, "+-"))
                                    : "\"" + text + "\" is not a duration such as 90s, 15m or 24h";
}

// "-rate" is "--rate", as the flags of Go programs are written; "-1" and "-h" stay what they are.
std::vector<std::string> with_two_dashes(int argc, char** argv) {
  std::vector<std::string> all(argv, argv + argc);
  for (std::string& each : all)
    if (each.size() > 2 && each[0] == '-' && each[1] >= 'a' && each[1] <= 'z') each.insert(0, "-");
  return all;
}

}  // namespace

std::variant<soak::SoakOptions, int> parse_ledger_line(int argc, char** argv) {
  soak::SoakOptions options;
  std::string lookup = "host.docker.internal:4151", publish, duration_text = "24h", grace = "2m";
  std::string tcp = "host.docker.internal:4150,host.docker.internal:5150,host.docker.internal:6150";
  CLI::App app{"Soak test: publishes and consumes numbered messages, and checks that no acknowledged message is lost"};
  app.name("rustqueue-ledger");
  app.footer(
      "The report is one line of JSON on stdout. Flags also work with a single dash.\n"
      "Exit status: 0 if messages were acknowledged and none is missing or unexpected, 2 on a usage error, otherwise 1.");
  app.option_defaults()->always_capture_default();
  app.add_option("--lookup", lookup, "HTTP address of discovery or nsqlookupd, used by the consumers to find Brokers")
      ->type_name("HOST:PORT");
  CLI::Option* direct = app.add_option("--tcp", tcp, "Comma-separated Brokers to publish to and consume from");
  direct->type_name("HOST:PORT,...");
  CLI::Option* only =
      app.add_option("--publish", publish, "Comma-separated publish-only addresses, such as the proxy; makes --tcp optional");
  only->type_name("HOST:PORT,...");
  app.add_option("--duration", duration_text, "How long to publish")->check(CLI::Validator(&duration, ""))->type_name("TIME");
  app.add_option("--grace", grace, "How long to wait for outstanding messages after publishing ends")
      ->check(CLI::Validator(&duration, ""))
      ->type_name("TIME");
  app.add_option("--rate", options.rate, "Total messages per second; 0 means as fast as the Brokers acknowledge")->type_name("N");
  app.add_option("--ready-file", options.ready_file, "Write the Topic name to this file once its Channel exists")
      ->type_name("FILE");
  app.add_option("--state", options.state_file, "Save progress in this file and resume from it after a restart")
      ->type_name("FILE");
  add_credential_flags(app, options.credentials);
  std::vector<std::string> words = with_two_dashes(argc, argv);
  std::vector<char*> arguments;
  for (std::string& each : words) arguments.push_back(each.data());
  if (const auto status = parse(app, argc, arguments.data())) return *status;
  options.lookup = lookup;
  if (direct->count() > 0 || only->count() == 0) options.tcp = items_of(tcp);
  options.publish = items_of(publish);
  if (app.count("--lookup") == 0) fmt::print(stderr, "Warning: --lookup is not set, so the consumers ask {}\n", lookup);
  if (direct->count() == 0 && only->count() == 0)
    fmt::print(stderr,
               "Warning: neither --tcp nor --publish is set, so this publishes to {} for {}. Ctrl-C ends it, and --help lists "
               "the flags.\n",
               tcp, duration_text);
  for (const std::string& doubt : {duration_doubt(duration_text), duration_doubt(grace)})
    if (!doubt.empty()) fmt::print(stderr, "Warning: {}\n", doubt);
  options.duration_ns = *soak::parse_duration(duration_text);
  options.grace_ns = *soak::parse_duration(grace);
  return options;
}

}  // namespace rq::service
