#include "core/http/response.h"

#include "core/base/json_writer.h"

namespace rq::http {
Response text_response(std::string_view body) {
  Response response;
  response.content_type = kTextPlain;
  response.body = body;
  return response;
}

Response json_response(std::string body) {
  Response response;
  response.content_type = kJson;
  response.body = std::move(body);
  return response;
}

Response empty_response() { return {}; }

Response error_response(int status, std::string_view code, std::string_view detail) {
  Response response;
  response.status = status;
  response.content_type = kJson;
  JsonWriter json(response.body);
  json.begin_object().key("message").value(code);
  if (!detail.empty()) json.key("detail").value(detail);
  json.end_object();
  if (status == 429) response.headers.add("Retry-After", "1");
  return response;
}

Response refusal_response(int status) {
  Response response;
  response.status = status;
  response.nsq_header = false;
  response.close = true;
  if (status == 417) return response;
  response.dated = false;
  response.content_type = kTextPlain;
  response.body =
      status == 501 ? "Unsupported transfer encoding" : std::to_string(status) + " " + std::string(reason_phrase(status));
  return response;
}

// nsqd's clients know 413 under its old name.
std::string_view reason_phrase(int status) {
  switch (status) {
    case 100:
      return "Continue";
    case 101:
      return "Switching Protocols";
    case 102:
      return "Processing";
    case 103:
      return "Early Hints";
    case 200:
      return "OK";
    case 201:
      return "Created";
    case 202:
      return "Accepted";
    case 203:
      return "Non-Authoritative Information";
    case 204:
      return "No Content";
    case 205:
      return "Reset Content";
    case 206:
      return "Partial Content";
    case 207:
      return "Multi-Status";
    case 208:
      return "Already Reported";
    case 226:
      return "IM Used";
    case 300:
      return "Multiple Choices";
    case 301:
      return "Moved Permanently";
    case 302:
      return "Found";
    case 303:
      return "See Other";
    case 304:
      return "Not Modified";
    case 305:
      return "Use Proxy";
    case 307:
      return "Temporary Redirect";
    case 308:
      return "Permanent Redirect";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 402:
      return "Payment Required";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 406:
      return "Not Acceptable";
    case 407:
      return "Proxy Authentication Required";
    case 408:
      return "Request Timeout";
    case 409:
      return "Conflict";
    case 410:
      return "Gone";
    case 411:
      return "Length Required";
    case 412:
      return "Precondition Failed";
    case 413:
      return "Request Entity Too Large";
    case 414:
      return "URI Too Long";
    case 415:
      return "Unsupported Media Type";
    case 416:
      return "Range Not Satisfiable";
    case 417:
      return "Expectation Failed";
    case 421:
      return "Misdirected Request";
    case 422:
      return "Unprocessable Entity";
    case 423:
      return "Locked";
    case 424:
      return "Failed Dependency";
    case 425:
      return "Too Early";
    case 426:
      return "Upgrade Required";
    case 428:
      return "Precondition Required";
    case 429:
      return "Too Many Requests";
    case 431:
      return "Request Header Fields Too Large";
    case 451:
      return "Unavailable For Legal Reasons";
    case 500:
      return "Internal Server Error";
    case 501:
      return "Not Implemented";
    case 502:
      return "Bad Gateway";
    case 503:
      return "Service Unavailable";
    case 504:
      return "Gateway Timeout";
    case 505:
      return "HTTP Version Not Supported";
    case 506:
      return "Variant Also Negotiates";
    case 507:
      return "Insufficient Storage";
    case 508:
      return "Loop Detected";
    case 510:
      return "Not Extended";
    case 511:
      return "Network Authentication Required";
  }
  return "Unknown";
}

void write_response(std::string& out, const Response& response, const ResponseFraming& framing) {
  constexpr std::size_t kUsualHeadBytes = 512;
  out.reserve(out.size() + kUsualHeadBytes + response.body.size());
  const std::string status = std::to_string(response.status);
  out += framing.version >= 11 ? "HTTP/1.1 " : "HTTP/1.0 ";
  out += status;
  out += ' ';
  out += reason_phrase(response.status);
  out += "\r\n";
  if (!response.content_type.empty()) write_header(out, "Content-Type", response.content_type);
  if (response.nsq_header) write_header(out, "X-NSQ-Content-Type", "nsq; version=1.0");
  response.headers.write(out);
  // RFC 9110 requires a challenge, and some clients throw an error instead of returning a 401 that has none.
  if (response.status == 401 && response.headers.find("WWW-Authenticate") == nullptr)
    write_header(out, "WWW-Authenticate", "Bearer");
  if (response.dated && !framing.date.empty()) write_header(out, "Date", framing.date);
  const bool with_body = has_body(response.status);
  if (with_body && framing.length == ResponseFraming::Length::counted)
    write_header(out, "Content-Length", std::to_string(response.body.size() + framing.rest_bytes));
  if (with_body && framing.length == ResponseFraming::Length::chunked) write_header(out, "Transfer-Encoding", "chunked");
  const bool closes = response.close || !framing.keep_alive;
  if (closes != (framing.version < 11)) write_header(out, "Connection", closes ? "close" : "keep-alive");
  out += "\r\n";
  if (with_body && !framing.head) out += response.body;
}

}  // namespace rq::http
