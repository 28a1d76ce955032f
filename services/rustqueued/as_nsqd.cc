#include "services/rustqueued/as_nsqd.h"

#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <filesystem>

#include "core/base/host_port.h"
#include "core/config/values.h"
#include "core/flags/config_text.h"
#include "core/flags/translate.h"
#include "core/migration/options.h"
#include "core/storage/format/format_files.h"
#include "core/storage/format/new_data.h"
#include "core/storage/format/paths.h"
#include "io/real/look_up.h"
#include "io/real/process.h"
#include "services/rustqueued/allowance.h"
#include "services/rustqueued/config_file.h"
#include "services/rustqueued/data_directory.h"
#include "services/rustqueued/options.h"
#include "services/rustqueued/serve.h"

namespace rq::service {
namespace {

struct ThisMachine final : flags::Machine {
  std::string host_name() const override {
    std::array<char, 256> name{};
    return ::gethostname(name.data(), name.size() - 1) == 0 && name[0] != '\0' ? name.data() : "localhost";
  }
  std::string absolute(const std::string& path) const override {
    std::error_code error;
    const std::filesystem::path whole =
        path.empty() ? std::filesystem::current_path(error) : std::filesystem::absolute(path, error);
    return !error ? whole.string() : path.empty() ? "." : path;
  }
  std::optional<std::string> ip_of(const std::string& host) const override {
    const std::vector<real::SocketAddress> found = real::look_up({host, "0"});
    if (found.empty()) return std::nullopt;
    return std::string(host_of(real::format_address(found.front())));
  }
  // A file that cannot be read here is reported when the Broker opens the directory.
  std::optional<Stored> stored(const std::string& data_path) const override {
    const storage::DataPaths paths(data_path);
    if (!FileProbe().exists(paths.format())) return std::nullopt;
    Stored out;
    if (const auto meta = storage::decode_broker_meta(bytes_of(read_text(paths.broker_meta()).value_or(""))))
      out.node_id = meta->node_id;
    if (const auto levels = storage::decode_compatibility(bytes_of(read_text(paths.compatibility()).value_or(""))))
      out.feature_level = levels->active_writer_level;
    out.marked = FileProbe().exists(paths.in_root(storage::kNewDataMarker));
    return out;
  }
  // What a killed import has left is about to be removed, so it counts as space.
  flags::Resources resources(const std::string& data_path) const override {
    const std::string own =
        FileProbe().exists(data_path) ? data_path : storage::DataPaths(data_path).root() + migration::kImportingSuffix;
    return {memory_limit(), space_for(own, flags::kAmpleSpaceBytes), real::raise_file_limit()};
  }
};

void say_as_nsqd(const flags::Options& options, std::string_view level, std::string_view text) {
  const WallTime now{std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count()};
  fmt::print(stderr, "{}", real::nsqd_line(options.text("log-prefix"), now, level, text));
}

int fatal(const flags::Options& options, std::string_view why, int status = 1) {
  say_as_nsqd(options, "FATAL", why);
  return status;
}

std::optional<std::string> add_nsqd_file(flags::Options& options) {
  const std::string path = options.text("config");
  if (path.empty()) return std::nullopt;
  const auto text = read_text(path);
  if (!text) return text.error();
  return add_nsqd_text(options, path, *text);
}

std::vector<std::string> all_warnings(const flags::Options& options, std::vector<std::string> warnings) {
  std::string names;
  for (const std::string& name : options.ignored) names += " " + name;
  if (!names.empty()) warnings.push_back("these words, keys and flags have no effect:" + names);
  return warnings;
}

int print_config(const flags::Options& options, const Loaded& loaded) {
  for (const std::string& warning : loaded.warnings) say_as_nsqd(options, "WARNING", warning);
  fmt::print("# Start the Broker with: rustqueued --config FILE\n");
  if (const std::string level = options.text("log-level"); level != "info")
    fmt::print("# Set the log level in its environment: RUST_LOG={}\n", level == "fatal" ? "off" : level);
  fmt::print("{}", flags::config_text(loaded.config));
  return std::fflush(stdout) == 0 ? 0 : fatal(options, "cannot write the configuration");
}

real::LogOptions nsqd_log(const flags::Options& options) {
  real::LogOptions log;
  log.program = "nsqd";
  log.filter.least = broker::parse_log_level(options.text("log-level")).value_or(broker::LogLevel{}).least;
  log.format = real::LogFormat::nsqd;
  log.fd = STDERR_FILENO;
  log.prefix = options.text("log-prefix");
  return log;
}

std::string_view last_part(std::string_view path) { return path.substr(path.rfind('/') + 1); }

}  // namespace

bool is_nsqd_name(std::string_view program) { return last_part(program) == "nsqd" || last_part(program) == "rustqueue-nsqd"; }

int run_as_nsqd(std::string_view program, std::span<const std::string> words) {
  // Scripts that rotate logs send these to nsqd, which ignores them.
  std::signal(SIGUSR1, SIG_IGN);
  std::signal(SIGUSR2, SIG_IGN);

  auto options = flags::read_command_line(words);
  if (!options) {
    fmt::print(stderr, "{}\nRun {} -h for the list of flags.\n", options.error().reason, last_part(program));
    return options.error().status;
  }
  if (options->help) {
    fmt::print(stderr, "{}", flags::help_text(last_part(program)));
    return 0;
  }
  if (options->on("version")) {
    fmt::print("nsqd v1.3.0 (built w/rustqueue{})\n", RQ_VERSION);  // Test harnesses of clients parse this, and allow no "+".
    return 0;
  }
  if (const auto wrong = add_nsqd_file(*options)) return fatal(*options, *wrong);

  const broker::Environment environment = config_environment();
  const auto translated = flags::translate(*options, environment, ThisMachine());
  if (!translated) return fatal(*options, translated.error());
  const Loaded loaded{translated->config, translated->overrides, all_warnings(*options, translated->warnings),
                      broker::spelling_doubts(environment, translated->config)};

  // The file may be meant for another machine, so printing it needs neither the certificates nor the directory.
  const bool printing = options->on("print-config");
  const FileProbe files;
  if (const auto violated = broker::validate(loaded.config, printing ? nullptr : &files))
    return fatal(*options, "invalid configuration: " + *violated);
  if (printing) return print_config(*options, loaded);

  if (std::error_code error; !std::filesystem::is_directory(translated->folder, error))
    return fatal(*options, fmt::format("-data-path {} is not a directory", translated->folder));
  const std::string& data_path = loaded.config.storage.data_path;
  if (holds_broker_data(translated->folder) && !holds_broker_data(data_path))
    return fatal(*options, fmt::format("-data-path {0} holds a Broker's data, which would be left behind. "
                                       "Set RUSTQUEUE_DATA_PATH to {0}, or move that data to {1}",
                                       translated->folder, data_path));
  if (const auto wrong = wrong_directory(data_path, {})) return fatal(*options, *wrong);
  if (translated->shortage) return fatal(*options, *translated->shortage);
  const io::End end = serve(loaded, nsqd_log(*options), {.catches_hangup = false});  // SIGHUP kills nsqd.
  return end.status == 0 ? 0 : fatal(*options, end.reason, end.status);
}

}  // namespace rq::service
