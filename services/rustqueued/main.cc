// rustqueued: reads configuration, puts a Broker on the real ports, runs it.
#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>
#include <vector>

#include "core/broker/http/native_json.h"
#include "core/config/config.h"
#include "core/config/config_sizes.h"
#include "core/config/memory_fit.h"
#include "core/config/throwaway.h"
#include "core/config/volume_fit.h"
#include "core/flags/table.h"
#include "io/real/process.h"
#include "services/program/run.h"
#include "services/rustqueued/allowance.h"
#include "services/rustqueued/as_nsqd.h"
#include "services/rustqueued/command_line.h"
#include "services/rustqueued/config_file.h"
#include "services/rustqueued/data_directory.h"
#include "services/rustqueued/import_nsqd.h"
#include "services/rustqueued/named_files.h"
#include "services/rustqueued/options.h"
#include "services/rustqueued/salvage.h"
#include "services/rustqueued/scratch_directory.h"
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
  const auto warnings = rq::service::check_named_files(loaded.config);
  if (!warnings) return fail(warnings.error());
  for (const std::string& warning : *warnings) fmt::print(stderr, "Warning: {}\n", warning);
  for (const std::string& doubt : loaded.doubts()) fmt::print(stderr, "Warning: {}\n", doubt);
  for (const rq::broker::Override& each : loaded.overrides)
    if (each.of_file) fmt::print(stderr, "Warning: {} overrides {} of the file\n", each.variable, each.key);
  if (strict && !warnings->empty()) return fail("--strict allows no warning about the topics file");
  std::puts("configuration is valid");
  return 0;
}

int serve_until_stopped(const rq::service::Loaded& loaded) {
  const auto filter = rq::real::LogFilter::parse(rq::real::environment_value("RUST_LOG"), "rustqueued");
  const rq::io::End end = rq::service::serve(loaded, {.program = "rustqueued", .filter = filter});
  return end.status == 0 ? 0 : fail(end.reason, end.status);
}

int serve_throwaway(rq::service::Loaded loaded) {
  const auto directory = rq::service::make_scratch_directory();
  if (!directory) return fail(directory.error());
  loaded.config.storage.data_path = *directory + "/data";
  const int status = serve_until_stopped(loaded);
  return rq::service::remove_scratch_directory(*directory) ? status : fail("cannot remove " + *directory);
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

  broker::Environment environment = service::config_environment();
  if (line.dev) environment.erase("POD_NAME");  // The Pod of a CI job has no ordinal.
  auto loaded = service::load(line.config_path, environment);
  if (!loaded) return fail(loaded.error());
  if (const auto refused = line.dev ? broker::make_throwaway(loaded->config) : std::nullopt) return fail(*refused);
  broker::raise_unset_sizes(loaded->config);
  if (const auto refused = service::config_refusal(loaded->config, service::FileProbe()))
    return fail("invalid configuration: " + service::with_origin(line.config_path, loaded->text, environment, *refused) +
                broker::size_advice(loaded->config));
  if (line.check_config && line.config_path.empty())
    fmt::print(stderr,
               "Warning: no configuration file was read, only the defaults and the environment; name one with --config\n");
  if (line.check_config) return approve(*loaded, line.strict);
  loaded->memory_limit = service::memory_limit();
  if (loaded->memory_limit) loaded->lowered_keys = broker::fit_to_memory(loaded->config, *loaded->memory_limit);
  if (line.dev) return serve_throwaway(*loaded);
  if (const auto bytes = service::volume_bytes(loaded->config.storage.data_path)) broker::fit_to_volume(loaded->config, *bytes);
  if (const auto wrong = service::wrong_directory(loaded->config.storage.data_path, environment)) return fail(*wrong);
  if (!line.import_path.empty()) return service::import_nsqd(loaded->config, line.import_path);
  return serve_until_stopped(*loaded);
}

}  // namespace

int main(int argc, char** argv) { rq::service::leave(run(argc, argv)); }
