#include "core/console/guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/short_text.h"
#include "core/base/text.h"
#include "core/console/answers.h"

namespace rq::console {
namespace {

constexpr std::string_view kCookie = "rustqueue_console_session";
constexpr std::size_t kShownBytesMax = 256;

// A header may hold any bytes; the log, Events and JSON hold UTF-8.
std::string shown(std::string_view header) { return clean_utf8(header, kShownBytesMax); }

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

// Without a Path, the browser uses the folder of the route as it sees that, whatever prefix a proxy adds or strips.
std::string cookie(std::string_view value, std::int64_t seconds) {
  return fmt::format("{}={}; HttpOnly; SameSite=Strict; Max-Age={}", kCookie, value, seconds);
}

}  // namespace

http::Response refused(const manage::Refusal& refusal) { return console::refusal(refusal.status, refusal.code, refusal.detail); }

std::expected<kube::Json, http::Response> json_body(const Incoming& incoming) {
  const std::string type = media_type(incoming.request);
  if (type != "application/json" && !(type.starts_with("application/") && type.ends_with("+json")))
    return std::unexpected(refusal(415, "E_CONTENT_TYPE", "the body has to be application/json"));
  boost::system::error_code error;
  kube::Json document =
      boost::json::parse({reinterpret_cast<const char*>(incoming.body.bytes().data()), incoming.body.size()}, error);
  if (error) return std::unexpected(refusal(400, "E_BAD_BODY", "the body is no JSON document: " + error.message()));
  return std::expected<kube::Json, http::Response>(std::in_place, std::move(document));
}

Guard::Guard(ManagementOptions options, const Place& place)
    : options_(std::move(options)),
      scope_(place.name_space.empty() ? place.queue : place.name_space + "/" + place.queue),
      hosts_(place.queue, place.name_space, options_.hosts),
      sessions_(options_.seed, options_.session_ns) {}

Guard::Visitor Guard::visitor(const http::Request& request) const {
  if (options_.user_header.empty()) return {{}, true};
  Visitor out{std::string(trimmed(request.header(options_.user_header), " \t")), false};
  out.may_change = !out.name.empty() && (options_.users.empty() || std::find(options_.users.begin(), options_.users.end(),
                                                                             out.name) != options_.users.end());
  return out;
}

const manage::Session* Guard::session(const http::Request& request, const Visitor& visitor, Now now) const {
  if (!visitor.may_change) return nullptr;
  return sessions_.find(session_cookie(request.headers.joined("Cookie")), visitor.name, now);
}

http::Response Guard::status(const http::Request& request, Now now) const {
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
  json.key("may_unlock").value(who.may_change).key("dead_letters").value(options_.dead_letters).end_object();
  return plain_json(200, std::move(out));
}

std::optional<http::Response> Guard::check_page(const http::Request& request) const {
  if (media_type(request) != "application/json")
    return refusal(400, "E_CONTENT_TYPE", "the Content-Type has to be application/json");
  if (auto why = look_at_origin(request)) return refused(*why);
  if (!hosts_.has(request.header("Host"))) return foreign_host(request);
  return std::nullopt;
}

std::expected<Guard::Caller, http::Response> Guard::identify(const Incoming& incoming, Now now) const {
  const http::Request& request = incoming.request;
  if (!hosts_.has(request.header("Host"))) return std::unexpected(foreign_host(request));
  const Visitor who = visitor(request);
  const std::string_view agent = request.header("User-Agent");
  return Caller{session(request, who, now),
                {shown(who.name), std::string(host_of(incoming.peer)), shown(agent.empty() ? "unknown" : agent)}};
}

std::expected<Guard::Caller, http::Response> Guard::admit(const Incoming& incoming, Now now) const {
  if (auto response = check_page(incoming.request)) return std::unexpected(std::move(*response));
  std::expected<Caller, http::Response> caller = identify(incoming, now);
  if (!caller) return caller;
  if (caller->session == nullptr || !manage::equal_secretly(incoming.request.header("X-RustQueue-CSRF"), caller->session->csrf))
    return std::unexpected(refusal(401, "E_MANAGEMENT_LOCKED", "changes are locked: unlock them first"));
  return caller;
}

http::Response Guard::unlock(const Incoming& incoming, Now now) {
  auto body = json_body(incoming);
  if (!body) return std::move(body.error());
  const kube::Json* typed = kube::find(*body, {"confirmation"});
  if (typed == nullptr || !typed->is_string()) return refusal(422, "E_BAD_BODY", "confirmation has to be a text");
  if (auto response = check_page(incoming.request)) return std::move(*response);
  const Visitor who = visitor(incoming.request);
  if (!who.may_change) return refusal(403, "E_NOT_ALLOWED", "you may look at everything and change nothing");
  if (kube::text_at(*body, {"confirmation"}) != scope_)
    return refusal(400, "E_CONFIRMATION_MISMATCH", "the text that was typed is not the name of this queue");
  const manage::Session& open = sessions_.open(who.name, now);
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("enabled").value(true).key("unlocked").value(true);
  json.key("expires_at_ms").value(open.expires_ms).key("csrf_token").value(open.csrf).end_object();
  http::Response response = plain_json(200, std::move(out));
  response.headers.add("Set-Cookie", cookie(open.id, options_.session_ns / kSecond));
  return response;
}

http::Response Guard::lock(const Incoming& incoming, Now now) {
  auto caller = admit(incoming, now);
  if (!caller) return std::move(caller.error());
  sessions_.close(caller->session->id);
  http::Response response = plain_json(200, R"({"enabled":true,"unlocked":false})");
  response.headers.add("Set-Cookie", cookie("", 0));
  return response;
}

}  // namespace rq::console
