#include "core/console/management.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/text.h"
#include "core/nsq/quote.h"

namespace rq::console {
namespace {

constexpr std::string_view kCookie = "rustqueue_console_session";
constexpr std::size_t kShownBytesMax = 256;

// A header may hold any bytes; the log, Events and JSON hold UTF-8.
std::string shown(std::string_view header) { return nsq::clean_utf8(header, kShownBytesMax); }

http::Response refused(const manage::Refusal& refusal) { return console::refusal(refusal.status, refusal.code, refusal.detail); }

std::string media_type(const http::Request& request) {
  const std::string_view whole = request.header("Content-Type");
  std::string out(trimmed(whole.substr(0, whole.find(';')), " \t"));
  std::transform(out.begin(), out.end(), out.begin(),
                 [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
  return out;
}

// Of a page that this Console gave, and of no other. The scheme is that of whatever ends TLS in front.
std::optional<manage::Refusal> look_at_origin(const http::Request& request) {
  const std::string_view host = request.header("Host");
  std::string_view origin = request.header("Origin");
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!origin.starts_with(scheme)) continue;
    origin.remove_prefix(scheme.size());
    if (origin.ends_with('/')) origin.remove_suffix(1);
    if (!host.empty() && origin == host) return std::nullopt;
    break;
  }
  return manage::Refusal{400, "E_ORIGIN",
                         "only the Console's own page may change something; a proxy in front has to keep the header Host"};
}

http::Response foreign_host(const http::Request& request) {
  const std::string_view host = host_of(request.header("Host"));
  return refusal(400, "E_ORIGIN",
                 fmt::format("{} is not known as a name of this Console; if it is one, add it to "
                             "RUSTQUEUE_CONSOLE_MANAGEMENT_HOSTS (console.management.hosts in the chart)",
                             is_host_name(host) ? host : "what the header Host says"));
}

// Of the session, out of all that the browser has for this host.
std::string_view session_cookie(std::string_view rest) {
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find_first_of(";,"), rest.size());
    const std::string_view one = trimmed(rest.substr(0, end), " \t");
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (one.starts_with(kCookie) && one.substr(kCookie.size()).starts_with('=')) return one.substr(kCookie.size() + 1);
  }
  return {};
}

void put_impact(JsonWriter& json, const manage::Preview& preview) {
  const manage::Impact& impact = preview.impact;
  json.key("impact").begin_object().key("owners").begin_array();
  for (const std::string& owner : preview.offer.owners) json.value(owner);
  json.end_array().key("stored_messages").value(impact.stored).key("depth").value(impact.depth);
  json.key("in_flight").value(impact.in_flight).key("deferred").value(impact.deferred);
  json.key("connections").value(impact.connections).key("warnings").begin_array();
  for (const std::string_view warning : impact.warnings) json.value(warning);
  json.end_array().end_object();
}

}  // namespace

Management::Management(io::Host& host, ManagementOptions options, const Place& place)
    : options_(std::move(options)),
      scope_(place.kube.name_space + "/" + place.queue),
      base_path_(place.base_path),
      hosts_(place.queue, place.kube.name_space, options_.hosts),
      manager_(host, {.kube = place.kube,
                      .queue = place.queue,
                      .discovery = options_.discovery,
                      .seed = options_.seed,
                      .session_ns = options_.session_ns,
                      .tombstone_ns = options_.tombstone_ns,
                      .stale_ns = 3 * place.period_ns + 2 * kSecond}) {}

Management::Visitor Management::visitor(const http::Request& request) const {
  if (options_.user_header.empty()) return {{}, true};
  Visitor out{std::string(trimmed(request.header(options_.user_header), " \t")), false};
  out.may_change = !out.name.empty() && (options_.users.empty() || std::find(options_.users.begin(), options_.users.end(),
                                                                             out.name) != options_.users.end());
  return out;
}

const manage::Session* Management::session(const http::Request& request, const Visitor& visitor, Now now) const {
  if (!visitor.may_change) return nullptr;
  return manager_.sessions().find(session_cookie(request.headers.joined("Cookie")), visitor.name, now);
}

std::string Management::cookie(std::string_view value, std::int64_t seconds) const {
  return fmt::format("{}={}; Path={}/api/v1/management; HttpOnly; SameSite=Strict; Max-Age={}", kCookie, value, base_path_,
                     seconds);
}

http::Response Management::status(const http::Request& request, Now now) const {
  if (!hosts_.has(request.header("Host"))) return foreign_host(request);
  const Visitor who = visitor(request);
  const manage::Session* open = session(request, who, now);
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("enabled").value(true).key("unlocked").value(open != nullptr).key("expires_at_ms");
  if (open == nullptr) {
    json.null().key("csrf_token").null();
  } else {
    json.value(open->expires_ms).key("csrf_token").value(open->csrf);
  }
  json.key("confirmation").value(scope_).key("user").text_or_null(shown(who.name));
  json.key("may_unlock").value(who.may_change).end_object();
  return plain_json(200, std::move(out));
}

std::optional<http::Response> Management::ask(std::uint64_t id, ManageRoute route, const http::Request& request,
                                              const Slice& body, std::string_view peer, Now now) {
  const std::string type = media_type(request);
  kube::Json document;
  tl::expected<manage::ChangeRequest, manage::Refusal> change;
  if (route != ManageRoute::lock) {
    if (type != "application/json" && !(type.starts_with("application/") && type.ends_with("+json")))
      return refusal(415, "E_CONTENT_TYPE", "the body has to be application/json");
    boost::system::error_code error;
    document = boost::json::parse({reinterpret_cast<const char*>(body.bytes().data()), body.size()}, error);
    if (error) return refusal(400, "E_BAD_BODY", "the body is no JSON document: " + error.message());
    if (route == ManageRoute::unlock) {
      const kube::Json* typed = kube::find(document, {"confirmation"});
      if (typed == nullptr || !typed->is_string()) return refusal(422, "E_BAD_BODY", "confirmation has to be a text");
    } else if (change = manage::read_change_request(document); !change && change.error().status == 422) {
      return refused(change.error());
    }
  }
  if (type != "application/json") return refusal(400, "E_CONTENT_TYPE", "the Content-Type has to be application/json");
  if (auto why = look_at_origin(request)) return refused(*why);
  if (!hosts_.has(request.header("Host"))) return foreign_host(request);
  const Visitor who = visitor(request);
  if (route == ManageRoute::unlock) return unlock(document, who, now);
  const manage::Session* open = session(request, who, now);
  if (open == nullptr || !manage::equal_secretly(request.header("X-RustQueue-CSRF"), open->csrf))
    return refusal(401, "E_MANAGEMENT_LOCKED", "changes are locked: unlock them first");
  if (route == ManageRoute::lock) return lock(*open);
  if (!change) return refused(change.error());
  if (route == ManageRoute::preview) return preview(*open, *change, now);

  manage::Manager::Order order;
  order.request = std::move(*change);
  order.token = kube::text_at(document, {"action_token"});
  order.confirmation = kube::text_at(document, {"confirmation"});
  const std::string_view agent = request.header("User-Agent");
  order.person = {shown(who.name), std::string(host_of(peer)), shown(agent.empty() ? "unknown" : agent)};
  manager_.apply(id, *open, std::move(order), now);
  return std::nullopt;
}

std::optional<Management::Done> Management::next() {
  auto answer = manager_.next();
  if (!answer) return std::nullopt;
  if (answer->refusal) return Done{answer->id, refused(*answer->refusal)};
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("status").value("accepted").key("operation_id").value(answer->operation);
  json.key("resource_revision").value(answer->revision).key("refresh_required").value(true).end_object();
  return Done{answer->id, plain_json(202, std::move(out))};
}

http::Response Management::unlock(const kube::Json& body, const Visitor& who, Now now) {
  if (!who.may_change) return refusal(403, "E_NOT_ALLOWED", "you may look at everything and change nothing");
  if (kube::text_at(body, {"confirmation"}) != scope_)
    return refusal(400, "E_CONFIRMATION_MISMATCH", "the text that was typed is not the name of this queue");
  const manage::Session& open = manager_.sessions().open(who.name, now);
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("enabled").value(true).key("unlocked").value(true);
  json.key("expires_at_ms").value(open.expires_ms).key("csrf_token").value(open.csrf).end_object();
  http::Response response = plain_json(200, std::move(out));
  response.headers.add("Set-Cookie", cookie(open.id, options_.session_ns / kSecond));
  return response;
}

http::Response Management::lock(const manage::Session& session) {
  manager_.sessions().close(session.id);
  http::Response response = plain_json(200, R"({"enabled":true,"unlocked":false})");
  response.headers.add("Set-Cookie", cookie("", 0));
  return response;
}

http::Response Management::preview(const manage::Session& session, const manage::ChangeRequest& change, Now now) {
  const auto offered = manager_.preview(session, change, now);
  if (!offered) return refused(offered.error());
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("action_token").value(offered->token).key("expires_at_ms").value(offered->expires_ms);
  json.key("confirmation_required").text_or_null(offered->preview.offer.confirmation);
  put_impact(json, offered->preview);
  json.end_object();
  return plain_json(200, std::move(out));
}

}  // namespace rq::console
