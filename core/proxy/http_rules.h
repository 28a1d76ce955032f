// The stateless rules of the proxy's HTTP port: where a request goes, which headers it keeps, and what a response proves.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/http/query.h"
#include "core/http/request_parser.h"
#include "core/http/response.h"
#include "core/nsq/rejections.h"
#include "core/wire/proxy_status.h"

namespace rq::proxy {

using wire::kBrokerHeader;

enum class HttpRoute : std::uint8_t {
  own,            // the proxy responds itself
  publish,        // to one Broker, or to another after a rejection
  any_broker,     // to one Broker, because all have the same response
  every_broker,   // Topic and Channel administration
  cancel,         // to the Brokers that its ids name (cancel_rules.h)
  receive,        // to a Broker that has a message for it (pull/receives.h)
  receipt,        // to the Broker that gave out the receipt
  find,           // to the Broker that its id names
  failed_list,    // to every Broker, or to the one that its id names (failed_rules.h)
  failed_change,  // a retry or a discard, to the Broker that its ids name
  only_broker,    // concerns one particular Broker, so it is forwarded only if there is no other
  overview,       // likewise, for a read that would pass one Broker off as the whole queue
};

constexpr bool is_pull(HttpRoute route) { return route == HttpRoute::receive || route == HttpRoute::receipt; }
constexpr bool is_about_failed(HttpRoute route) { return route == HttpRoute::failed_list || route == HttpRoute::failed_change; }
// No other Broker can stand in for that of such a request.
constexpr bool has_one_broker(HttpRoute route) { return route == HttpRoute::receipt || route == HttpRoute::find; }

// `path` is decoded, as the Broker will see it.
HttpRoute route_of(std::string_view method, std::string_view path);
std::string_view only_method(std::string_view path);  // empty: the Broker decides
// Whether the HTTPS port serves this path. It may face other networks, so it has only what applications need.
bool is_for_applications(std::string_view path);
// Where to send a request of only_broker or overview instead. `broker` is the address of one.
std::string advice_for(std::string_view path, std::string_view broker);
bool is_safe(std::string_view method);  // a Broker may receive such a request twice

// An absolute target without its scheme and authority. Any other target is returned unchanged.
std::string origin_form(std::string_view target);
http::Headers end_to_end(const http::Headers& headers);  // without those that apply to one connection only

// Web pages (core/http/web_pages.h). The Brokers have a list of their own for /lookup and the live feed, so they decide those.
inline constexpr std::string_view kForeignPage =
    "E_FORBIDDEN web pages may not use this proxy, unless --http-origins (RUSTQUEUE_PROXY_HTTP_ORIGINS) lists their origin";
bool refuses_page(const http::Request& request, std::string_view path, std::span<const std::string> origins);
// Fits the `forwarded` headers of an admitted request to the Broker's checks. The Broker gets no Origin that the proxy has
// accepted. It gets the Host of a read, unless that is harmless or listed, because only it knows whether the response shows
// bodies.
void vouch_for_page(http::Headers& forwarded, const http::Request& request, std::string_view path,
                    std::span<const std::string> origins);

// Names the first message of POST /pub or /mpub that is longer than `bytes_max`, if any. The Broker judges malformed bodies.
std::string find_long_message(const http::Target& target, ConstBuf body, std::uint64_t bytes_max);

std::string topic_of(const http::Target& target);  // of a publish; empty if it names none

struct Rejection {
  std::string_view cause;  // for the log; a literal
  nsq::Subcode subcode = nsq::Subcode::none;
  std::uint64_t home = 0;  // of the Topic, if the Broker names one
};
// Whether this response to a publish proves that nothing was stored and that another Broker may accept it.
std::optional<Rejection> rejection_of(const http::Response& response);

http::Response proxy_error(int status, std::string_view text);  // plain text, with Retry-After where waiting helps
void put_error_in_json(http::Response& response);  // Gives a proxy_error() the form of a Broker's, and leaves any other.

// What became of an administrative request at one Broker.
struct BrokerResult {
  std::string broker;                        // "host:port"
  std::optional<http::Response> response{};  // absent: the request failed
  std::string_view failure{};                // a literal
  bool in_doubt = false;                     // it failed after the Broker may have received it
};
// The response to a request that went to every Broker. A 404 is a failure only if all Brokers return it, because a Topic need not
// exist on each of them.
http::Response merge_results(std::span<const BrokerResult> results);

}  // namespace rq::proxy
