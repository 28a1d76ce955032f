// The routes of the HTTP API: which path means what, with which methods,
// and the answers that need nothing but the request.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/broker/http/token_classes.h"
#include "core/http/query.h"
#include "core/http/request_parser.h"
#include "core/http/response.h"
#include "core/pull/request.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

enum class Route : std::uint8_t {
  ping,
  info,
  pub,
  mpub,
  stats,
  topic_create,
  topic_delete,
  topic_empty,
  topic_pause,
  topic_unpause,
  topic_cancel,
  channel_create,
  channel_delete,
  channel_empty,
  channel_pause,
  channel_unpause,
  config_get,
  config_put,
  storage_scrub,
  health,
  native_stats,
  metrics,
  lookup,
  topics,
  channels,
  nodes,
  registry,
  registry_head,
  capabilities,
  observe,
  observe_head,
  drain_get,
  drain_post,
  manage_topic,    // argument: the action
  manage_channel,  // argument: the action
  fences_sync,
  live_feed,  // argument: the Topic
  find,
  peek,
  dead_letters,
  letters_redrive,
  letters_redrive_ids,
  letters_purge,
  letters_purge_ids,
  letters_move,
  failed_list,
  failed_retry,
  failed_discard,
  blocked_keys,
  key_retry,
  topic_policy,
  channel_rewind,
  users,
  receive,  // These six are in the order of pull::Verb.
  watch,
  finish,
  requeue,
  reject,
  extend,
};

struct Routed {
  Route route = Route::ping;
  http::Target target;
  std::string argument;              // <opt> of /config/<opt>, or the action of /v1/manage/...
  bool for_console = false;          // the Console's narrower form of a route for dead letters or blocked keys
  const char* parameters = nullptr;  // all that its query may have, as Query::defect() takes them; null for any
};

// The route, or the answer: 400 for an unusable target, 404, 405, the redirect of a misspelt path, OPTIONS.
struct RouteResult {
  std::optional<Routed> routed;
  http::Response answer;
};
RouteResult find_route(const http::Request& request);
// For a parameter that the route would ignore.
std::optional<http::Response> refuse_parameters(const Routed& routed);

// The route takes a body; its bytes are kept.
bool takes_body(Route route);
// Answered while the data directory is still being opened.
bool serves_while_opening(Route route);
// Asked by the kubelet, discovery, the operator or monitoring; answered on a reserved connection, too.
bool is_probe(Route route);
bool is_publish(Route route);
bool is_purge(Route route);
bool is_for_failed_jobs(Route route);  // an application's form of the routes for dead letters
bool reads_messages(Route route);      // It may show bodies, keys or errors.
bool is_lookup(Route route);           // /lookup and its kin
bool is_json(Route route);             // takes a JSON body, if only an empty one
bool is_management(Route route);       // exists only with security.console_management_enabled
std::optional<pull::Verb> pull_verb(Route route);
bool is_from_proxy(const http::Request& request);
bool never_half_closes(const http::Request& request);  // It comes from the proxy or from one of our libraries.
TokenClass token_class(Route route);
// The administration action of a /topic/... or /channel/... route.
std::optional<queue::Admin> admin_action(Route route);

}  // namespace rq::broker
