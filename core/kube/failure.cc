#include "core/kube/failure.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "core/base/short_text.h"
#include "core/base/text.h"

namespace rq::kube {
namespace {

using Kind = Failure::Kind;

Kind kind_of(int status, std::string_view reason) {
  if (reason == "AlreadyExists") return Kind::exists;
  if (reason == "Expired" || reason == "Gone") return Kind::gone;
  switch (status) {
    case 401:
    case 403:
      return Kind::denied;
    case 404:
      return Kind::not_found;
    case 409:
      return Kind::conflict;
    case 410:
      return Kind::gone;
    case 429:
      return Kind::throttled;
    default:
      break;
  }
  if (status >= 500) return Kind::unavailable;
  return status >= 400 ? Kind::invalid : Kind::unusable;
}

constexpr std::string_view kNames[] = {"unreachable", "denied",  "not found", "exists",      "conflict",
                                       "gone",        "invalid", "throttled", "unavailable", "unusable answer"};

// One line of at most kTextBytesMax bytes, not cut inside a character.
std::string one_line(std::string_view text) {
  std::string out(shortened(trimmed(text, " \t\r\n"), Failure::kTextBytesMax));
  std::ranges::replace_if(
      out, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }, ' ');
  return out;
}

std::int64_t seconds(std::uint64_t count) {
  return static_cast<std::int64_t>(std::min<std::uint64_t>(count, Failure::kRetryNsMax / kSecond)) * kSecond;
}

void take_status(Failure& failure, const Json& status) {
  failure.reason = one_line(text_at(status, {"reason"}));
  failure.message = one_line(text_at(status, {"message"}));
  const auto wait = number_at(status, {"details", "retryAfterSeconds"});
  if (wait && *wait > 0) failure.retry_after_ns = seconds(static_cast<std::uint64_t>(*wait));
}

}  // namespace

std::string Failure::text() const {
  std::string out(kNames[static_cast<std::size_t>(kind)]);
  if (status > 0) out += fmt::format(": {}", status);
  if (!reason.empty()) out.append(status > 0 ? " " : ": ").append(reason);
  if (!message.empty()) out.append(": ").append(message);
  return out;
}

Failure failure_of(const http::CallFailure& why, bool changes) {
  Failure out;
  out.message = why.reason;
  if (why.reason == "tls") out.message = "the TLS handshake failed";
  if (why.reason.starts_with("tls: ")) out.message.replace(0, 3, "the TLS handshake failed");
  out.may_have_happened = changes && why.may_have_arrived();
  return out;
}

Failure failure_of(const http::ResponseHead& head, std::string_view body, bool changes) {
  Failure out;
  out.status = head.status;
  boost::system::error_code ec;
  const Json status = boost::json::parse({body.data(), body.size()}, ec);
  if (!ec && text_at(status, {"kind"}) == "Status") {
    take_status(out, status);
  } else {
    out.message = one_line(body.substr(0, body.find('\n')));
  }
  // A date is not read: the own clock may have another idea of it.
  const std::string* wait = head.headers.find("Retry-After");
  if (const auto count = wait == nullptr ? std::nullopt : parse_decimal(*wait); count && *count > 0)
    out.retry_after_ns = seconds(*count);
  out.kind = kind_of(head.status, out.reason);
  // Behind a fault of the server, or of a proxy in between, the change may stand; everything else was refused before it was made.
  out.may_have_happened = changes && out.kind == Kind::unavailable;
  return out;
}

Failure failure_of(const Json& status) {
  Failure out;
  take_status(out, status);
  out.status = static_cast<int>(std::clamp<std::int64_t>(number_at(status, {"code"}).value_or(0), 0, 999));
  out.kind = kind_of(out.status, out.reason);
  return out;
}

Failure unusable(std::string_view why, bool changes) {
  Failure out;
  out.kind = Kind::unusable;
  out.message = why;
  out.may_have_happened = changes;
  return out;
}

}  // namespace rq::kube
