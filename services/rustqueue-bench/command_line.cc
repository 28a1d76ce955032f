#include "services/rustqueue-bench/command_line.h"

#include <CLI/CLI.hpp>

#include "core/base/text.h"
#include "services/program/command_line.h"
#include "services/program/credential_flags.h"

namespace rq::service {
namespace {

// What is wrong with the text, empty if nothing is.
std::string whole_number(const std::string& text) {
  return parse_decimal(text) ? std::string() : "\"" + text + "\" is not a non-negative integer";
}

}  // namespace

BenchCommandLine parse_bench_command_line(int argc, char** argv) {
  BenchCommandLine line;
  load::LoadOptions& o = line.options;
  CLI::App app{"Load generator for any NSQ V2 server: measures throughput and acknowledgement latency, and verifies delivery"};
  app.name("rustqueue-bench");
  app.footer(
      "Exit status: 0 on success, 1 if the run failed or a message is missing or duplicated, 2 on a usage error.\n"
      "With --rate, latency is measured from the scheduled send time, otherwise from the actual send time.");
  app.option_defaults()->always_capture_default();
  app.add_option("--address", o.address, "TCP address of a Broker, the proxy or nsqd")->type_name("HOST:PORT");
  app.add_option("--topic", o.topic, "Topic name; a unique suffix is added unless --reuse-topic is set")->type_name("NAME");
  const auto number = [&](const char* flag, auto& value, const char* what) {
    app.add_option(flag, value, what)->check(CLI::Validator(&whole_number, ""))->type_name("N");
  };
  number("--messages", o.messages, "Number of messages to publish; ignored with --duration-seconds");
  number("--message-bytes", o.message_bytes, "Body size; bodies of 8 bytes or more carry a sequence number");
  number("--producers", o.producers, "Producer connections, each with one command in flight");
  number("--consumers", o.consumers, "Consumer connections, on a dedicated Channel; 0 only publishes");
  number("--batch-size", o.batch_size, "Messages per command: 1 uses PUB, more uses MPUB");
  number("--warmup-seconds", o.warmup_seconds, "Warm-up time on a separate Topic, excluded from the results");
  number("--duration-seconds", o.duration_seconds, "Publish for this long");
  number("--rate", o.rate, "Total messages per second, on a fixed schedule (default: as fast as the server acknowledges)");
  number("--drain-timeout-seconds", o.drain_timeout_seconds, "Time to wait for deliveries after the last acknowledgement");
  app.add_flag("--reuse-topic", o.reuse_topic,
               "Use the Topic name without a suffix; with consumers, needs bodies of 16 bytes or more");
  add_credential_flags(app, o.credentials);
  app.add_flag("--json", line.json, "Print the report as one JSON object");
  line.exit_status = parse(app, argc, argv);
  return line;
}

}  // namespace rq::service
