// The Broker's configuration: every key with its default. Pure: the TOML file arrives as a flat list of dotted keys, the
// environment as a map, and facts about files through a probe.
//
//  I1 One table (config_keys.cc) names every key with its type, its environment variable and its place in Config; file,
//     environment and messages all go through it.
//  I2 Precedence: defaults < file < environment. Unknown keys, unknown sections and wrong types are errors that name the key.
//  I3 A Config for which validate() found nothing can be used without further range checks: no sum of two of its values
//     overflows, every duration fits a signed 64-bit count of nanoseconds.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/config/values.h"
#include "core/queue/api/ack_mode.h"

namespace rq::broker {

inline constexpr std::uint64_t kMessageBytesCeiling = 104'857'600;  // 100 MiB, no configuration goes above
inline constexpr std::uint64_t kBatchBytesCeiling = 134'217'728;    // 128 MiB
inline constexpr std::uint64_t kIoThreadsMax = 64;
inline constexpr std::uint64_t kStatsdPacketBytesMax = 65'507;  // of a UDP datagram
inline constexpr std::uint64_t kStatsdIntervalMsMin = 10;
inline constexpr std::string_view kNoListener = "off";  // as network.http_address

enum class BarrierStrategy : std::uint8_t { automatic, fdatasync, syncfs };
enum class ClientAuth : std::uint8_t { none, request, require, require_verify };
enum class TlsVersion : std::uint8_t { tls1_2, tls1_3 };

// Every released example configuration sets queue.max_ack_gap to this value, so it cannot be taken as a wish for a window.
inline constexpr std::uint64_t kAckGapUnset = 65'536;

struct Config {
  std::string log_format = "text";  // text | json, checked by validate() only, since logging starts before it

  struct Node {
    std::uint64_t id = 1;
    std::string broadcast_address = "127.0.0.1";
    std::optional<std::string> hostname;
    std::vector<std::string> discovery_urls;  // where it learns what the other owners of its Topics have
    const std::string& shown_hostname() const { return hostname ? *hostname : broadcast_address; }
  } node;

  struct Network {
    std::string tcp_address = "127.0.0.1:4150";  // load_config() widens these two for a Broker with remote clients
    std::string http_address = "127.0.0.1:4151";
    std::optional<std::string> https_address;
    std::optional<std::string> kodo_http_address;
    std::uint64_t advertised_tcp_port = 0;  // 0: the one it listens on, which stands here once it does
    std::uint64_t advertised_http_port = 0;
    bool snappy_enabled = true;
    bool deflate_enabled = true;
    std::uint64_t max_deflate_level = 6;
    std::vector<std::string> nsqlookupd_tcp_addresses;  // servers that it registers with
    std::uint64_t io_threads = 0;                       // 0: sockets and TLS on the loop; at most kIoThreadsMax
  } network;

  struct Websocket {
    bool enabled = false;
    std::uint64_t max_connections = 1'024;
    std::uint64_t max_connections_per_topic = 256;
    std::uint64_t frame_inflight_bytes = 134'217'728;
    std::vector<std::string> allowed_origins;
  } websocket;

  struct Storage {
    std::string data_path = "data";
    std::optional<std::string> nsqd_data_path;  // locked, and imported into data_path
    std::uint64_t feature_level = 1;
    std::uint64_t journal_bytes = 67'108'864;
    std::uint64_t max_segment_bytes = 104'857'600;
    std::uint64_t scrub_interval_seconds = 3'600;
    std::uint64_t scrub_bytes_per_second = 67'108'864;
    std::uint64_t entry_cache_bytes = 67'108'864;
    std::uint64_t message_index_cache_bytes = 67'108'864;
    std::uint64_t payload_read_workers = 0;
    std::uint64_t payload_read_queue = 4'096;
    std::uint64_t maintenance_startup_delay_seconds = 30;
    std::uint64_t disk_high_watermark_percent = 85;
    std::uint64_t disk_low_watermark_percent = 75;
    std::uint64_t min_free_bytes = 10'737'418'240;  // at most; see fit_to_volume()
    std::uint64_t max_reserve_bytes = 83'886'080;
    bool protective_eviction_enabled = false;
    std::uint64_t disk_pressure_grace_seconds = 60;
    BarrierStrategy barrier = BarrierStrategy::automatic;
    std::string volume_id;  // No key sets it: the program finds it out (wire::Volume).
  } storage;

  struct Queue {
    std::uint64_t max_message_bytes = 20'971'520;
    std::uint64_t message_timeout_ms = 60'000;
    std::uint64_t max_message_timeout_ms = 900'000;
    std::uint64_t max_defer_ms = 3'600'000;
    std::uint64_t max_ack_gap = kAckGapUnset;
    std::uint64_t max_topics = 10'000;
    std::uint64_t unsynced_finishes = 64;
    std::uint64_t max_finish_delay_ms = 1;
    std::uint64_t max_publish_workers = 1'024;
    std::uint64_t publish_worker_idle_seconds = 60;
    rq::queue::AckMode publish_ack_mode = rq::queue::AckMode::durable;
    std::uint64_t relaxed_sync_messages = 2'500;
    std::uint64_t relaxed_sync_bytes = 8'388'608;
    std::uint64_t relaxed_sync_interval_ms = 10;
    std::uint64_t bootstrap_retention_seconds = 90;
    std::uint64_t message_retention_seconds = 0;
    std::uint64_t max_delivery_attempts = 16;
    std::string dead_letter_suffix = ".DLQ";
    std::optional<std::string> topics_file;
    std::uint64_t ephemeral_queue_messages = 10'000;  // then the newest is dropped
    bool ephemeral_channels_consume = false;
    bool bootstrap_window_yields = false;
    bool http_consumers = false;  // The default is chosen by new_installation.h.
  } queue;

  struct Tls {
    bool present = false;  // the section stands in the file: TLS is offered on TCP
    std::string certificate_file;
    std::string private_key_file;
    std::optional<std::string> client_ca_file;
    bool require_client_certificate = false;
    bool required = false;  // load_config() turns it on where certificates are required
    bool required_for_http = false;
    TlsVersion min_version = TlsVersion::tls1_2;
    ClientAuth client_auth = ClientAuth::none;  // read it through effective_client_auth()
    ClientAuth effective_client_auth() const { return require_client_certificate ? ClientAuth::require_verify : client_auth; }
    bool requires_certificate() const { return effective_client_auth() >= ClientAuth::require; }
  };
  struct Security {
    std::vector<std::string> auth_http_addresses;
    std::optional<std::string> users_file;
    std::optional<std::string> admin_token_file;
    std::optional<std::string> publish_token_file;
    std::optional<std::string> registry_token_file;
    std::optional<std::string> console_token_file;
    std::optional<std::string> kodo_cleanup_token_file;
    std::vector<std::string> http_origins;  // of the web pages that may use the HTTP API
    bool open_bodies = false;
    bool console_management_enabled = false;
    bool console_dead_letters = false;
    bool console_errors = false;
    bool kodo_cleanup_enabled = false;
    Tls tls;
    bool leaves_http_open = false;  // No key sets it. With nsqd's flags, AUTH and certificates don't guard plain HTTP.
    bool requires_auth() const { return users_file || !auth_http_addresses.empty(); }
    // Whoever needs a credential on the NSQ port must not get around it by publishing or administering over HTTP.
    bool guards_http() const { return users_file || (!leaves_http_open && (requires_auth() || tls.requires_certificate())); }
    // Administration is never more open than publishing.
    bool guards_admin() const { return admin_token_file || publish_token_file || guards_http(); }
    bool admits_by_certificate() const { return tls.requires_certificate() && !requires_auth(); }  // and by nothing else
    bool identifies_consumers() const { return requires_auth() || tls.effective_client_auth() != ClientAuth::none; }
    // An admin token alone does not close the routes that receive, as it does not close the NSQ port.
    bool guards_receives() const { return identifies_consumers() || publish_token_file; }
    bool asks_for_credentials() const {
      return guards_receives() || admin_token_file || registry_token_file || console_token_file;
    }
    // Whether the routes that peek show bodies. Without an admin token they are open to everybody who reaches the port, so
    // `open_bodies` applies only if anybody could consume the messages anyway.
    bool shows_bodies() const { return admin_token_file || users_file || (open_bodies && !identifies_consumers()); }
    // Without a console token anybody counts as the Console, who must not get around a protected administration.
    bool can_trust_console() const { return console_token_file || !guards_admin(); }
    bool shows_console_errors() const { return console_errors && shows_bodies(); }  // An error can quote a body.
  } security;

  struct Limits {
    std::uint64_t max_body_bytes = 67'108'864;
    std::uint64_t node_publish_inflight_bytes = 536'870'912;
    std::uint64_t connection_publish_inflight_bytes = 83'886'080;
    std::uint64_t node_delivery_inflight_bytes = 536'870'912;
    std::uint64_t node_delivery_inflight_messages = 262'144;
    std::uint64_t connection_delivery_inflight_bytes = 33'554'432;
    std::uint64_t max_rdy_count = 2'500;
    std::uint64_t max_connections = 10'000;
    std::uint64_t max_http_connections = 1'024;
    std::uint64_t max_channel_consumers = 0;          // 0 = unlimited
    std::uint64_t node_ephemeral_bytes = 67'108'864;  // of all ephemeral Topics
    std::uint64_t node_gap_bytes = 268'435'456;       // what all Channels hold between their finished ranges
    std::uint64_t node_unique_bytes = 268'435'456;    // the unique IDs and request IDs of all Topics
    std::uint64_t client_handshake_timeout_ms = 5'000;
    std::uint64_t tcp_command_timeout_ms = 30'000;
    std::uint64_t heartbeat_interval_ms = 30'000;
    std::uint64_t max_heartbeat_interval_ms = 60'000;
    std::uint64_t output_buffer_size = 16'384;
    std::uint64_t max_output_buffer_size = 65'536;
    std::uint64_t output_buffer_timeout_ms = 250;
    std::uint64_t min_output_buffer_timeout_ms = 25;
    std::uint64_t max_output_buffer_timeout_ms = 30'000;
    std::uint64_t auth_response_bytes = 1'048'576;
    std::uint64_t auth_timeout_ms = 5'000;
    std::uint64_t auth_max_ttl_seconds = 3'600;
    std::uint64_t auth_cache_max_entries = 10'000;
    std::uint64_t auth_memory_bytes = 268'435'456;
    std::uint64_t http_body_timeout_ms = 30'000;
    bool disconnect_on_retriable_publish_error = false;
    bool close_after_publish_error = false;
    bool independent = false;  // A default may exceed its maximum, and a message the largest batch.
  } limits;

  struct Metrics {
    bool detailed_queue_metrics = false;
    std::uint64_t max_detailed_series = 1'000;
    std::vector<std::string> latency_quantiles;  // as parse_quantile() reads them
    std::uint64_t latency_window_ms = 600'000;
    std::optional<std::string> statsd_address;
    std::string statsd_prefix = "nsq.%s";
    std::uint64_t statsd_interval_ms = 60'000;
    std::uint64_t statsd_packet_bytes = 508;
    bool statsd_exclude_ephemeral = false;
    bool statsd_memory = true;
  } metrics;

  struct Shutdown {
    std::uint64_t grace_seconds = 30;
  } shutdown;

  std::optional<std::uint32_t> file_crc32c;  // of the text that these values were read from; no key sets it

  // The keys that the file or a variable has set, perhaps to their defaults. The names are those of the table.
  std::vector<std::string_view> given_keys;
  bool gives(std::string_view key) const;

  // It follows a discovery that polls it, provided that it can trust the poll (core/broker/peers/owner_follower.h).
  // Whoever can pose as a polling discovery must gain nothing that the Broker's credentials deny them.
  bool trusts_discovery() const { return !heeds_pollers() || security.registry_token_file || !security.asks_for_credentials(); }
  bool heeds_pollers() const { return node.discovery_urls.empty() && !in_pod && !throwaway && !ignores_pollers; }

  bool throwaway = false;         // `rustqueued --dev` (throwaway.h)
  bool in_pod = false;            // POD_NAME is set, so the Broker runs on Kubernetes.
  bool new_installation = false;  // Its data has the marker of new_installation.h, or will get it.

  // No key sets these either. They hold when the Broker was started with the command line of nsqd.
  bool logs_listeners = false;
  bool ignores_pollers = false;
  struct GivenOption {
    std::string name, value;
    bool json = false;
  };
  std::vector<GivenOption> given_options;  // GET /config/<name> answers with these.
};

// A value of the file. A table is std::monostate under its dotted name ("security.tls", "bogus"), given for every table, so that
// unknown and empty sections are seen.
using ConfigValue = std::variant<std::monostate, std::int64_t, bool, std::string, std::vector<std::string>>;
using ConfigFile = std::vector<std::pair<std::string, ConfigValue>>;
using Environment = std::map<std::string, std::string>;

// Defaults, then the file, then the environment (POD_NAME included). The error names the key or variable.
std::expected<Config, std::string> load_config(const ConfigFile& file, const Environment& environment);

// What the rules about files of certificates and tokens need to know about the file system.
struct PathProbe {
  virtual bool exists(const std::string& path) const = 0;
  virtual bool regular_file(const std::string& path) const = 0;  // symbolic links are followed

 protected:
  ~PathProbe() = default;
};

// The first rule that the configuration breaks, as a sentence with the key(s) and what is allowed. Without a probe the rules
// about existing files are left out.
std::optional<std::string> validate(const Config& config, const PathProbe* paths = nullptr);

// Keys with another value than their default whose feature this build does not have, in table order.
std::vector<std::string> without_effect(const Config& config);

// "1.2.3.4:80" or "[::1]:80"; no host names.
bool is_socket_address(std::string_view text);
// These, ":80", or "unix:PATH".
bool is_listen_address(std::string_view text);

// The largest publish as it is charged against limits.connection_publish_inflight_bytes.
std::uint64_t publish_working_set(const Config& config);

// Dotted names of all keys, in table order, and the value of one as the file would write it.
std::vector<std::string_view> config_keys();
std::string config_value_text(const Config& config, std::string_view key);

}  // namespace rq::broker
