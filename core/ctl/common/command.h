// What a command line asked for, as a value.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/delivery_policy.h"
#include "core/base/rate.h"
#include "core/base/time.h"
#include "core/http/headers.h"
#include "core/http/url.h"

namespace rq::ctl {

enum class Action : std::uint8_t {
  status,
  // These ask Brokers.
  brokers,
  topics,  // `argument`: one Topic, in detail
  stats,
  scrub,
  letters_overview,  // `argument`: of one Topic
  clients,           // `argument` and `channel` narrow it
  users,
  doctor,
  drain_begin,  // `broker`
  drain_end,
  // ... and name a Topic in `argument`, and perhaps a Channel.
  publish,
  tail,
  consume,
  find,
  peek,
  keys_blocked,
  letters_list,
  // ... and change it.
  keys_retry,  // `id`
  cancel,
  create,
  configure,
  pause,
  unpause,
  empty,
  remove,
  rewind,  // `since`
  letters_redrive,
  letters_purge,
  letters_move,
  // These concern the RustQueue object.
  maintenance_begin,  // `argument`: the Broker
  maintenance_end,    // ...
  rollout_status,
  rollout_pause,
  rollout_resume,
  rollout_approve,
  rollout_retry,
  rollout_restart,
  rollout_rollback,  // `argument`: the image
  rollout_forward,
  storage,  // `argument`: the size
};

enum class Format : std::uint8_t {
  table,  // for people: aligned columns, grouped digits, progress
  plain,  // for scripts: one row a line, tabs between its columns
  json,
};

// The way to a Broker's HTTP port.
enum class Route : std::uint8_t { either, direct, proxied };

enum class SortBy : std::uint8_t { waiting, in_flight, deferred, stored, disk, age, name };

inline constexpr std::uint64_t kMessageBytesMax = 100 << 20;  // that any Broker accepts

// A time in the past as the user gave it.
struct Since {
  std::int64_t ms = 0;  // a Unix time, where 0 means the oldest message
  bool ago = false;     // `ms` counts back from the start of the command instead.
};

struct Tokens {
  std::string admin{}, publish{}, registry{}, console{};
  std::string local_admin{};  // of scripts/run and scripts/cluster; used only if all Brokers are on this machine
};

// With a CA or a certificate, every direct connection to a Broker uses TLS.
struct Credentials {
  std::string ca_file{}, certificate_file{}, key_file{};  // Without a CA, the system's are trusted.
  std::string secret{};                                   // for AUTH, as it was at the start
  std::string secret_file{};                              // Each connection reads it again, unless this is empty.
  bool want_tls() const { return !ca_file.empty() || !certificate_file.empty(); }
};

// Where `consume --post` sends each message.
struct Endpoint {
  http::Url url;
  http::Headers headers{};  // as `header_file` had them at the start
  std::string header_file{}, content_type{};
  std::string authorization{};            // of the user and the password that were in the URL
  std::string ca_file{};                  // empty: the system's CAs are trusted
  std::optional<std::int64_t> hold_ns{};  // After so long, a refusal is a failure.
};

using rq::Rate;

struct Command {
  Action action = Action::status;
  std::string name_space = "default", name = "rustqueue";  // of the RustQueue object
  std::string argument{};
  Format format = Format::plain;
  Route route = Route::either;
  SortBy sort = SortBy::waiting;
  bool backlog_only = false;              // of topics
  std::optional<std::int64_t> wait_ns{};  // for the end of what was begun, at most so long
  std::int64_t every_ns = 0;              // after which topics are told again; 0: they are told once
  bool screen = false;                    // ... each time in the place of the last one

  // Where the Brokers are. Without `brokers` and `lookups`, they are the Pods of the RustQueue object.
  std::vector<std::string> brokers{};  // "host:port" of their HTTP ports
  std::set<std::string> https{};       // those of them that were named with https://
  std::vector<http::Url> lookups{};
  std::string broker{};  // only this one is asked
  bool in_pod = false;   // the program runs in the cluster
  Tokens tokens{};
  Credentials credentials{};
  std::string host_name{};      // of this machine, which Brokers show for its subscriptions
  std::string cluster_flags{};  // the flags that name this cluster, for commands that are suggested
  std::string invocation{};     // the whole command line without --up-to, for the command that resumes it

  // Of changes.
  std::string channel{};  // empty: the command is about the Topic
  std::optional<DeliveryPolicy> policy{};
  std::optional<Since> since{};                // of a rewind, or of a Channel that is created in the past
  std::map<std::string, std::string> up_to{};  // each Broker's tail, as an interrupted run has read it
  std::int64_t up_to_ms = 0;                   // when that run began, for the other Brokers; 0 if it is unknown
  std::string via{};                           // the Channel of the dead-letter Topic that holds the letters
  bool yes = false, can_ask = false;           // confirmed in advance; somebody is at a terminal
  bool freeze = false;                         // of drain
  bool blocking = false;                       // of a move
  bool with_refused = false;                   // of a purge

  // Of messages.
  std::string id{}, state{};  // as the Broker names them
  // Those that --id has chosen for a cancel, a redrive or a purge, each once. An empty list chooses nothing, and not everything.
  std::optional<std::vector<std::uint64_t>> ids{};
  std::uint64_t limit = UINT64_MAX, body_bytes = kMessageBytesMax;
  bool raw = false;                      // print only the bodies, unescaped
  bool raw_to_terminal = false;          // ... except for what a terminal would obey
  std::optional<std::string> message{};  // to publish; nothing: standard input has them
  bool whole = false;                    // standard input is one message
  std::int64_t defer_ms = 0;
  std::string key{}, traceparent{};  // of every message that `pub` publishes
  std::string unique_id{};           // of the one message of pub, cancel or find
  bool replace = false;              // of pub
  std::string contains{};            // of find, with `since`

  // Of consume.
  std::vector<std::string> program{};  // with its arguments
  std::optional<Endpoint> post{};      // instead of it
  std::int64_t timeout_ns = 0;         // of one run or request; 0: none
  std::uint64_t parallel = 1;
  Rate rate{};
  std::int64_t backoff_ms = 1'000;  // after the first failure
  std::set<int> reject{};           // the HTTP statuses or exit statuses that make a dead letter at once

  // Of doctor.
  std::int64_t interval_ns = 5 * kSecond;
  std::uint64_t grace_seconds = 60;
  std::vector<std::string> proxies{};  // "host:port" of their HTTP ports; on Kubernetes it finds their Pods
};

constexpr bool changes(Action action) { return action >= Action::maintenance_begin && action != Action::rollout_status; }
constexpr bool asks_brokers(Action action) { return action >= Action::brokers && action <= Action::letters_move; }
constexpr bool is_survey(Action action) { return action >= Action::brokers && action <= Action::scrub; }
constexpr bool names_topic(Action action) { return action >= Action::publish && action <= Action::letters_move; }
constexpr bool is_operation(Action action) { return action >= Action::create && action <= Action::letters_move; }
constexpr bool only_reads_brokers(Action action) {
  return (action >= Action::brokers && action <= Action::doctor && action != Action::scrub) ||
         (action >= Action::tail && action <= Action::letters_list && action != Action::consume);
}
constexpr bool subscribes(Action action) { return action == Action::tail || action == Action::consume; }
inline bool on_kubernetes(const Command& command) { return command.brokers.empty() && command.lookups.empty(); }

// What can be said before anything is asked; empty: nothing is wrong. It puts right what has one meaning only: "500gi",
// "pod/q-2".
std::string check(Command& command);

bool is_kube_name(std::string_view text);  // of a namespace, an object, a Pod
// Of "host", "host:port", "http://host:port/" or "https://host:port/"; nothing for anything else.
std::optional<http::Url> read_broker_address(std::string_view text);
std::optional<std::string> read_token(std::string_view text);  // nothing if it is blank or cannot stand in a header
std::string shell_word(std::string_view text);                 // quoted where a shell needs that
std::string no_brokers_text(const Command& command);

}  // namespace rq::ctl
