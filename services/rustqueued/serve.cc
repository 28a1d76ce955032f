#include "services/rustqueued/serve.h"

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/listen_default.h"
#include "core/broker/broker.h"
#include "core/broker/engine_options.h"
#include "core/broker/http/token_classes.h"
#include "core/config/start_drained.h"
#include "io/real/cores.h"
#include "io/real/process.h"
#include "services/program/run.h"
#include "services/program/users_file.h"
#include "services/rustqueued/config_file.h"
#include "services/rustqueued/data_directory.h"
#include "services/rustqueued/named_files.h"
#include "services/rustqueued/volume_id.h"

namespace rq::service {
namespace {

real::BarrierStrategy strategy_of(broker::BarrierStrategy configured) {
  switch (configured) {
    case broker::BarrierStrategy::automatic:
      return real::BarrierStrategy::automatic;
    case broker::BarrierStrategy::fdatasync:
      return real::BarrierStrategy::fdatasync;
    case broker::BarrierStrategy::syncfs:
      return real::BarrierStrategy::syncfs;
  }
  return real::BarrierStrategy::automatic;
}

constexpr std::uint64_t kReadThreadsMax = 256, kComputingThreadsMax = 8;

broker::LoopTime time_of_this_thread() {
  rusage usage{};
  ::getrusage(RUSAGE_THREAD, &usage);
  const auto us = [](timeval time) { return static_cast<std::uint64_t>(time.tv_sec * 1'000'000 + time.tv_usec); };
  return {us(usage.ru_utime), us(usage.ru_stime)};
}

bool defaults_to_loopback(const broker::Config& config) {
  return (!config.gives("network.tcp_address") && is_loopback_host(host_of(config.network.tcp_address))) ||
         (!config.gives("network.http_address") && is_loopback_host(host_of(config.network.http_address)));
}

void log_start(real::StdoutLog& log, const broker::Config& config, const broker::Process& process) {
  log.log(io::Level::info, "starting",
          fmt::format("version={} node_id={} tcp={} http={} format=7 data_path=\"{}\" file_limit={} write_handles={}", RQ_VERSION,
                      config.node.id, config.network.tcp_address, config.network.http_address, config.storage.data_path,
                      process.file_limit, broker::engine_options(config, process).write_handles_max));
  if (config.throwaway) log.log(io::Level::warn, "throwaway", "reason=\"--dev removes all messages when the Broker stops\"");
  std::string names;
  for (const std::string& name : broker::without_effect(config)) names += (names.empty() ? "" : ",") + name;
  if (!config.throwaway && defaults_to_loopback(config))
    log.log(io::Level::info, "listens_on_loopback",
            "reason=\"only this machine can connect; to admit others, set node.broadcast_address to this machine's name, or set "
            "network.tcp_address and network.http_address\"");
  if (!names.empty()) log.log(io::Level::warn, "configuration_without_effect", "keys=" + names);
  const std::string open = broker::open_token_classes(config.security);
  if (!open.empty()) log.log(io::Level::warn, "routes_without_token", "classes=" + open);
}

// No value is logged, because the URL of an auth server can hold a password.
void log_notes(real::StdoutLog& log, const Loaded& loaded) {
  for (const broker::Override& each : loaded.overrides)
    log.log(each.of_file ? io::Level::warn : io::Level::info, "configuration_overridden",
            fmt::format("key={} variable={}", each.key, each.variable));
  for (const std::string& warning : loaded.warnings)
    log.log(io::Level::warn, "nsqd_options", "reason=" + rq::json_quoted(warning));
  for (const std::string& doubt : loaded.doubts())
    log.log(io::Level::warn, "configuration_doubtful", "reason=" + rq::json_quoted(doubt));
}

void log_lowered_keys(real::StdoutLog& log, const Loaded& loaded) {
  if (loaded.lowered_keys.empty()) return;
  std::string fields = fmt::format("memory_limit_bytes={}", loaded.memory_limit.value());
  for (const std::string_view key : loaded.lowered_keys)
    fields += fmt::format(" {}={}", key, broker::config_value_text(loaded.config, key));
  log.log(io::Level::warn, "budgets_lowered", fields);
}

void log_volume(real::StdoutLog& log, const broker::Config::Storage& storage) {
  const real::FileSystem volume = real::file_system_at(storage.data_path);
  const std::string refusal = real::syncfs_refusal(strategy_of(storage.barrier), real::kernel_release(), volume);
  if (!refusal.empty()) log.log(io::Level::warn, "storage_barrier_fdatasync", "reason=" + rq::json_quoted(refusal));
  if (volume.copies_on_write)
    log.log(io::Level::warn, "reserve_unavailable",
            fmt::format("reason=\"{} copies on write, so a completely full volume cannot be opened or consumed\"", volume.name));
}

}  // namespace

io::End serve(const Loaded& loaded, real::LogOptions log, const RunOptions& run_options) {
  const broker::Config& config = loaded.config;
  const std::optional<std::string> owner_lost = keep_owner(config.storage.data_path);
  keep_private(config.storage.data_path);
  broker::Process process{real::process_id(), real::raise_file_limit(), topics_parser_of(config)};
  if (config.storage.barrier != broker::BarrierStrategy::fdatasync)
    process.write_back = [](void* data_path) noexcept {
      real::write_back_own_volume(*static_cast<const std::string*>(data_path));
    };
  process.users_parser = &parse_users_file;
  process.loop_time = &time_of_this_thread;
  process.cores = real::usable_cores();
  real::grow_file_table(process.file_limit);
  real::RuntimeOptions options;
  options.disk = {strategy_of(config.storage.barrier), config.storage.data_path,
                  config.storage.feature_level >= storage::kJournalLevel,
                  config.queue.publish_ack_mode == queue::AckMode::durable};
  // One core stays free for the event loop.
  options.pool.computing_max = static_cast<unsigned>(std::clamp<std::uint64_t>(process.cores - 1, 1, kComputingThreadsMax));
  options.log = std::move(log);
  if (config.log_format == "json") options.log.format = real::LogFormat::json;
  options.net.threads = static_cast<unsigned>(config.network.io_threads);
  if (config.storage.payload_read_workers > 0)
    options.pool.read_max = static_cast<unsigned>(std::min<std::uint64_t>(config.storage.payload_read_workers, kReadThreadsMax));
  real::Runtime& ports = real_ports(std::move(options));
  log_start(ports.log(), config, process);
  log_notes(ports.log(), loaded);
  log_lowered_keys(ports.log(), loaded);
  log_volume(ports.log(), config.storage);
  if (owner_lost) ports.log().log(io::Level::warn, "data_owner_not_kept", "reason=" + rq::json_quoted(*owner_lost));

  if (const auto served = served_tls(config))
    if (const auto read = ports.certificates().serve(*served); !read) return {1, "security.tls: " + read.error()};
  if (const auto trusted = auth_server_tls(config))
    if (const auto read = ports.certificates().trust(*trusted); !read) return {1, "security.tls: " + read.error()};

  // The Broker makes the directory itself; missing parents are made here.
  std::error_code ignored;
  const std::filesystem::path parent = std::filesystem::path(config.storage.data_path).parent_path();
  if (!parent.empty()) std::filesystem::create_directories(parent, ignored);

  broker::Config located = config;
  located.storage.volume_id = volume_id_of(config.storage.data_path);
  auto* broker = new broker::Broker(ports.host(), ports.turn(), located, process);  // never destroyed, see run()
  if (broker::starts_drained(config_environment())) broker->set_drain(true, false);
  return run(ports, *broker, run_options);
}

}  // namespace rq::service
