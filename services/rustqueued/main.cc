// rustqueued: reads configuration, puts a Broker on the real ports, runs it.
#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>
#include <vector>

#include "core/broker/config.h"
#include "core/broker/native_json.h"
#include "core/flags/table.h"
#include "io/real/process.h"
#include "services/program/run.h"
#include "services/rustqueued/as_nsqd.h"
#include "services/rustqueued/command_line.h"
#include "services/rustqueued/config_file.h"
#include "services/rustqueued/data_directory.h"
#include "services/rustqueued/import_nsqd.h"
#include "services/rustqueued/salvage.h"
#include "services/rustqueued/serve.h"
#include "services/rustqueued/verify.h"

namespace {

using rq::service::fail;

// Plain overwrite, since the path may be a device that must not be replaced.
int write_capabilities(const std::string& path) {
  const std::string text = rq::broker::binary_capabilities_json();
  std::FILE* file = std::fopen(path.c_str(), "w");
  if (file == nullptr) return fail(fmt::format("cannot write capabilities to {}: {}", path, std::strerror(errno)));
  const bool written = std::fwrite(text.data(), 1, text.size(), file) == text.size();
  const bool closed = std::fclose(file) == 0;
  if (!written || !closed) return fail(fmt::format("cannot write capabilities to {}: {}", path, std::strerror(errno)));
  return 0;
}

int approve(const rq::service::Loaded& loaded, bool strict) {
  const auto warnings = rq::service::check_topics_file(loaded.config);
  if (!warnings) return fail(warnings.error());
  for (const std::string& warning : *warnings) fmt::print(stderr, "Warning: {}\n", warning);
  for (const std::string& doubt : loaded.doubts()) fmt::print(stderr, "Warning: {}\n", doubt);
  for (const rq::broker::Override& each : loaded.overrides)
    if (each.of_file) fmt::print(stderr, "Warning: {} overrides {} of the file\n", each.variable, each.key);
  if (strict && !warnings->empty()) return fail("--strict allows no warning about the topics file");
  std::puts("configuration is valid");
  return 0;
}

int run(int argc, char** argv) {
  using namespace rq;
  const std::vector<std::string> words(argv + (argc > 0 ? 1 : 0), argv + argc);
  if (argc > 0 && service::is_nsqd_name(argv[0])) return service::run_as_nsqd(argv[0], words);
  for (const std::string& word : words)
    if (const auto hint = flags::hint_for_word(word)) return fail(*hint, 2);
  const service::CommandLine line = service::parse_command_line(argc, argv);
  if (line.exit_status) return *line.exit_status;
  if (!line.capabilities_output.empty()) return write_capabilities(line.capabilities_output);
  if (!line.verify_path.empty()) return service::verify_directory(line.verify_path);
  if (!line.salvage_path.empty()) return service::salvage_directory(line.salvage_path);

  const broker::Environment environment = service::config_environment();
  const auto loaded = service::load(line.config_path, environment);
  if (!loaded) return fail(loaded.error());
  const service::FileProbe files;
  if (const auto violated = broker::validate(loaded->config, &files)) return fail("invalid configuration: " + *violated);
  if (line.check_config) return approve(*loaded, line.strict);
  if (const auto wrong = service::wrong_directory(loaded->config.storage.data_path, environment)) return fail(*wrong);
  if (!line.import_path.empty()) return service::import_nsqd(loaded->config, line.import_path);
  const auto filter = real::LogFilter::parse(real::environment_value("RUST_LOG"), "rustqueued");
  const io::End end = service::serve(*loaded, {.program = "rustqueued", .filter = filter});
  return end.status == 0 ? 0 : fail(end.reason, end.status);
}

}  // namespace

int main(int argc, char** argv) { rq::service::leave(run(argc, argv)); }
