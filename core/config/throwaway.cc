#include "core/config/throwaway.h"

#include <fmt/format.h>

#include "core/storage/format/format_files.h"

namespace rq::broker {

std::optional<std::string> make_throwaway(Config& config) {
  const auto refuse = [](std::string_view key, std::string_view why) {
    return fmt::format("--dev cannot be used with {}, because {}. Remove it from the file and the environment", key, why);
  };
  constexpr std::string_view kOwnDirectory = "it makes a directory of its own and removes it";
  constexpr std::string_view kAlone = "a Broker that discards its messages must not join a cluster";
  if (config.gives("storage.data_path")) return refuse("storage.data_path (RUSTQUEUE_DATA_PATH)", kOwnDirectory);
  if (config.storage.nsqd_data_path) return refuse("storage.nsqd_data_path", "the imported messages would be discarded");
  if (!config.node.discovery_urls.empty()) return refuse("node.discovery_urls", kAlone);
  if (!config.network.nsqlookupd_tcp_addresses.empty()) return refuse("network.nsqlookupd_tcp_addresses", kAlone);

  config.throwaway = true;
  const auto preset = [&](std::string_view key, auto& place, auto value) {
    if (!config.gives(key)) place = value;
  };
  preset("network.tcp_address", config.network.tcp_address, "127.0.0.1:4150");
  preset("network.http_address", config.network.http_address, "127.0.0.1:4151");
  // With a window, the next test's new Channel would get the messages of the test before.
  preset("queue.bootstrap_retention_seconds", config.queue.bootstrap_retention_seconds, 0U);
  preset("queue.http_consumers", config.queue.http_consumers, true);
  preset("security.open_bodies", config.security.open_bodies, true);
  preset("shutdown.grace_seconds", config.shutdown.grace_seconds, 0U);

  // It fits the 64 MiB of a container's /dev/shm, and a laptop's disk that is nearly full.
  Config::Storage& disk = config.storage;
  preset("storage.feature_level", disk.feature_level, storage::kKeyLevel);
  preset("storage.journal_bytes", disk.journal_bytes, 2U << 20);
  preset("storage.max_reserve_bytes", disk.max_reserve_bytes, 2U << 20);
  preset("storage.min_free_bytes", disk.min_free_bytes, 8U << 20);
  preset("storage.disk_high_watermark_percent", disk.disk_high_watermark_percent, 100U);
  if (disk.disk_high_watermark_percent > 0)
    preset("storage.disk_low_watermark_percent", disk.disk_low_watermark_percent, disk.disk_high_watermark_percent - 1);
  preset("storage.maintenance_startup_delay_seconds", disk.maintenance_startup_delay_seconds, 0U);
  return std::nullopt;
}

}  // namespace rq::broker
