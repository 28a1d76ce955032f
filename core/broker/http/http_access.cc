// Who may use a route: the holder of its class's token, or a user with the grant for it, but no foreign web page.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>

#include "core/broker/http/http_api.h"
#include "core/broker/node/refusals.h"
#include "core/http/web_pages.h"
#include "core/nsq/dead_letter_name.h"
#include "core/nsq/names.h"

namespace rq::broker {
namespace {

// Empty if the user may make this request.
std::string missing_grant(const AuthGrants& grants, const Routed& routed, std::string_view dead_letter_suffix) {
  using Permission = AuthGrants::Permission;
  const Route route = routed.route;
  if (!is_publish(route) && grants.user()->admin) return {};
  const auto query = http::Query::parse(routed.target.query);
  const auto name = [&](std::string_view key) {
    const std::string* value = query ? query->find(key) : nullptr;
    return value != nullptr && nsq::valid_name(*value) ? std::string_view(*value) : std::string_view();
  };
  const std::string_view topic = name("topic");
  const auto lacking = [&](Permission permission, std::string_view channel) {
    return grants.allows(permission, topic, channel) ? "" : AuthGrants::grant_text(permission, topic, channel);
  };
  // A request without valid names gets its usual error.
  if (pull_verb(route)) return topic.empty() || name("channel").empty() ? "" : lacking(Permission::subscribe, name("channel"));
  if (is_for_failed_jobs(route)) {
    if (topic.empty() || name("channel").empty()) return {};
    // It takes what doing this by hand would. Without `via`, it affects every Channel that the dead-letter Topic has or gets.
    const std::string letters = nsq::dead_letter_target(topic, name("channel"), dead_letter_suffix);
    const std::string_view via = name("via").empty() ? "*" : name("via");
    if (!grants.allows(Permission::subscribe, letters, via)) return AuthGrants::grant_text(Permission::subscribe, letters, via);
    return route == Route::failed_retry ? lacking(Permission::publish, "") : "";
  }
  if (topic.empty()) return is_publish(route) ? "" : "admin";
  if (route == Route::topic_create && grants.allows(Permission::subscribe, topic, "")) return {};
  if (route == Route::topic_create || is_publish(route)) return lacking(Permission::publish, "");
  if (route == Route::channel_create && !name("channel").empty()) return lacking(Permission::subscribe, name("channel"));
  if (route == Route::topic_cancel || route == Route::find)
    return lacking(Permission::subscribe, name("channel").empty() ? "*" : name("channel"));
  return "admin";
}

// Whoever may receive a message may also cancel it, and ask for its state in that Channel.
bool comes_with_receiving(const Routed& routed) {
  if (routed.route != Route::find) return routed.route == Route::topic_cancel;
  const auto query = http::Query::parse(routed.target.query);
  return query && query->find("channel") != nullptr;
}

// For a request that receives, answers, cancels or finds a message, and has no credential that allows it.
http::Response consumer_refusal(const Config& config, Route route, bool has_token) {
  const Config::Security& security = config.security;
  if (!security.admin_token_file && !security.users_file) {
    return http::error_response(403, "E_FORBIDDEN",
                                "this Broker asks its clients for credentials, so HTTP consumers need "
                                "security.users_file or security.admin_token_file");
  }
  std::vector<std::string_view> accepted;
  if (security.users_file) accepted.emplace_back("the token of a user who may subscribe to the Channel");
  if (security.admin_token_file) accepted.emplace_back("the admin token");
  const bool switch_helps = route == Route::topic_cancel && !security.guards_receives();
  return http::error_response(
      401, "E_UNAUTHORIZED",
      fmt::format("{}send {} as Authorization: Bearer{}", has_token ? "the token is not accepted here; " : "",
                  fmt::join(accepted, " or "),
                  switch_helps ? ", or set queue.http_consumers (in the chart, queue.httpConsumers)" : ""));
}

// Empty unless a class is closed only because other ways in need credentials, so that no token can open it.
std::string missing_token_file(const Config::Security& security, TokenClass wanted) {
  const bool lacks_file = (wanted == TokenClass::publish && !security.publish_token_file) ||
                          (wanted == TokenClass::admin && !security.admin_token_file);
  if (!lacks_file || security.users_file) return {};
  return fmt::format("this Broker asks its clients for credentials, so this route needs a token; set {}", keys_of(wanted));
}

bool shows_content_to_anybody(const Config::Security& security, const Routed& routed) {
  if (!reads_messages(routed.route)) return false;
  if (routed.for_console) return security.shows_console_errors() && !security.console_token_file;
  return security.shows_bodies() && !security.admin_token_file && !security.users_file;
}

}  // namespace

// The live feed and /lookup are made for pages, and have websocket.allowed_origins instead.
std::optional<http::Response> HttpApi::refuse_web_page(const Exchange& exchange) {
  const Routed& routed = *exchange.routed;
  if (routed.route == Route::live_feed || routed.route == Route::lookup) return std::nullopt;
  const http::Request& request = server_.request(exchange.id);
  const Config& config = env_.config;
  const auto refuse = [&](std::string_view detail) {
    log_refusal(env_.host, "security.http_origins");
    return http::error_response(403, "E_FORBIDDEN", detail);
  };
  if (http::is_from_foreign_page(request, config.security.http_origins))
    return refuse("web pages may not use this Broker, unless security.http_origins lists their origin");
  if (!shows_content_to_anybody(config.security, routed)) return std::nullopt;
  const std::array own_names{config.node.broadcast_address, config.node.shown_hostname()};
  for (const std::string_view header : {"Host", "X-Forwarded-Host"})
    if (http::is_foreign_host(request.header(header), own_names, config.security.http_origins))
      return refuse(
          "messages are not shown under this host name; use an IP address, or list its origin in security.http_origins");
  return std::nullopt;
}

// Only the HTTPS port checks certificates.
bool HttpApi::is_certified(const Exchange& exchange) const {
  return env_.config.security.admits_by_certificate() && server_.on_tls_port(exchange.id);
}

std::optional<http::Response> HttpApi::check_credential(Exchange& exchange) {
  const Route route = exchange.routed->route;
  const TokenClass wanted = exchange.routed->for_console ? TokenClass::console : token_class(route);
  const http::Request& request = server_.request(exchange.id);
  const std::string_view token = presented_token(request.header("Authorization"), request.header("X-RustQueue-Token"));
  const TokenClasses::Verdict verdict = env_.tokens.check(wanted, token, is_certified(exchange), now_.mono);
  const auto note_publish = [&](bool has_valid_token) {
    if (!is_publish(route)) return;
    env_.access.checked_http_publish(has_valid_token ? "" : server_.peer(exchange.id), has_valid_token, now_.mono);
  };
  if (verdict == TokenClasses::Verdict::ok) {
    note_publish(true);
    const bool needs_admin_token =
        wanted == TokenClass::admin || (wanted == TokenClass::consumer && env_.config.security.guards_receives());
    if (exchange.audit && wanted == TokenClass::console && env_.config.security.console_token_file)
      exchange.audit->caller = "token=console";
    if (exchange.audit && needs_admin_token && env_.config.security.admin_token_file) exchange.audit->caller = "token=admin";
    return std::nullopt;
  }
  if (comes_with_receiving(*exchange.routed) && env_.config.queue.http_consumers && !env_.config.security.guards_receives())
    return std::nullopt;
  if (exchange.audit && !token.empty()) exchange.audit->caller = "token=invalid";
  std::string keys(keys_of(wanted));
  if (env_.config.security.users_file && admits_users(wanted)) {
    UserDirectory& directory = env_.auth.users();
    const users::Digest digest = users::digest_of(token);
    if (const AuthGrants::Ref grants = directory.use(UserDirectory::Kind::token, digest, now_.wall)) {
      note_publish(true);
      return check_user(exchange, *grants);
    }
    if (const AuthGrants::Ref owner = directory.find(UserDirectory::Kind::secret, digest))
      env_.auth.log_denial(server_.peer(exchange.id), owner->identity(), "HTTP needs the user's token, not the secret");
    else if (is_publish(route))
      env_.auth.log_denial(server_.peer(exchange.id), "",
                           token.empty() ? "a publish has no token" : "a publish has an unknown token");
    keys += ",security.users_file";
  }
  if (verdict == TokenClasses::Verdict::unavailable) return http::error_response(503, "E_AUTH_UNAVAILABLE");
  log_refusal(env_.host, keys);
  if (route == Route::find && !(comes_with_receiving(*exchange.routed) && env_.config.security.guards_receives()))
    return http::error_response(
        401, "E_UNAUTHORIZED",
        "send the token of security.console_token_file or security.admin_token_file, or set the parameter "
        "channel to one from which you may receive over HTTP");
  if (wanted == TokenClass::consumer || comes_with_receiving(*exchange.routed))
    return consumer_refusal(env_.config, route, !token.empty());
  note_publish(false);
  if (const std::string detail = missing_token_file(env_.config.security, wanted); !detail.empty())
    return http::error_response(401, "E_UNAUTHORIZED", detail);
  return http::error_response(401, "E_UNAUTHORIZED", is_publish(route) ? "publish authorization required" : "");
}

std::optional<http::Response> HttpApi::check_user(Exchange& exchange, const AuthGrants& grants) {
  exchange.users_generation = env_.auth.users().generation();
  exchange.user = grants.identity();
  exchange.user_is_admin = grants.user()->admin;
  if (exchange.audit) exchange.audit->caller = "user=" + grants.identity();
  const std::string missing = missing_grant(grants, *exchange.routed, env_.config.queue.dead_letter_suffix);
  if (missing.empty()) return std::nullopt;
  env_.auth.log_denial(server_.peer(exchange.id), grants.identity(), "missing grant: " + missing);
  return http::error_response(403, "E_FORBIDDEN", fmt::format("user {} lacks the grant: {}", grants.identity(), missing));
}

// Receiving a dead letter doesn't show its error, so only those see it who could also get it from GET /v1/dead-letters.
bool HttpApi::may_see_errors(const Exchange& exchange) {
  if (!env_.config.security.shows_bodies()) return false;
  const http::Request& request = server_.request(exchange.id);
  const std::string_view token = presented_token(request.header("Authorization"), request.header("X-RustQueue-Token"));
  return exchange.user_is_admin ||
         env_.tokens.check(TokenClass::admin, token, is_certified(exchange), now_.mono) == TokenClasses::Verdict::ok;
}

// A body can take much longer than a revocation may.
void HttpApi::check_user_again(Exchange& exchange) {
  if (!exchange.routed || exchange.users_generation == 0 || exchange.users_generation == env_.auth.users().generation()) return;
  exchange.refusal = check_credential(exchange);
  if (exchange.refusal) exchange.routed.reset();
}

// A 5xx has a finding of its own, and so has a publish without a valid token.
void HttpApi::note_response(const Exchange& exchange, const http::Response& response, std::string_view setting) {
  if (!exchange.operation_kind || response.status >= 500) return;
  const bool publishes = exchange.operation_kind == access::Request::Operation::publish, failed = response.status >= 400;
  if (failed ? publishes && response.status == 401 : env_.access.requests().idle()) return;
  const std::string_view target = server_.request(exchange.id).target;
  const std::size_t mark = target.find('?');
  const auto query = http::Query::parse(mark == std::string_view::npos ? "" : target.substr(mark + 1));
  const auto name = [&](std::string_view key) {
    const std::string* value = query ? query->find(key) : nullptr;
    return value != nullptr ? std::string_view(*value) : std::string_view();
  };
  const access::Request request{*exchange.operation_kind, name("topic"), publishes ? "" : name("channel"), exchange.user,
                                exchange.is_watch};
  if (!failed) return env_.access.requests().succeeded(request);
  const bool denied = response.status == 401 || response.status == 403;
  record_failure(env_.access, request, denied ? access::Cause::denied : exchange.cause, response.body, setting, now_.mono);
}

void HttpApi::act_users(Exchange& exchange) {
  if (server_.output_bytes() > kOutputBytesMax)
    return respond(exchange, http::error_response(429, "E_THROTTLED", "too many unread answers"));
  UserDirectory::Connections connections;
  const auto count = [&](const auto& client) {
    if (client.auth() && !client.auth().revoked()) ++connections[client.auth().secret_hash()];
  };
  env_.sessions.for_each(count);
  env_.feeds.for_each(count);
  respond(exchange, http::json_response(env_.auth.users().json(connections, env_.start_time_unix * 1'000)));
}

wire::AccessState HttpApi::access_state() const {
  bool has_clients = false;
  if (env_.access.refusing()) env_.sessions.for_each([&](const Session& session) { has_clients |= session.admitted(); });
  wire::AccessState state = env_.access.state(has_clients);
  state.users_crc32c = env_.users_file.crc32c();
  state.users_error = env_.users_file.error();
  return state;
}

}  // namespace rq::broker
