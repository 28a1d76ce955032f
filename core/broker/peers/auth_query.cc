#include "core/broker/peers/auth_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/text.h"
#include "core/config/values.h"
#include "core/http/query.h"

namespace rq::broker {
namespace {

constexpr std::int64_t kConnectMsMax = 2'000;

}  // namespace

std::string auth_parameters(const AuthQuestion& question) {
  const std::string secret = http::percent_encode(question.secret, true);
  return fmt::format("common_name={}&remote_ip={}&secret={}&tls={}&auth_secret={}",
                     http::percent_encode(question.common_name, true), http::percent_encode(question.remote_ip, true), secret,
                     question.tls, secret);
}

AuthQuery::AuthQuery(io::Host& host, const Config& config, ChunkPool& pool, AuthQuestion question)
    : Fetch(host, pool, config.limits.auth_response_bytes),
      config_(config),
      question_(std::move(question)),
      first_(host.random.below(config.security.auth_http_addresses.size())) {}

void AuthQuery::next_address(Now now) {
  const auto& addresses = config_.security.auth_http_addresses;
  if (tried_ == addresses.size()) {
    over_ = true;
    return;
  }
  const auto server = parse_auth_server(addresses[(first_ + tried_) % addresses.size()]);
  RQ_CHECK(server);  // the configuration took it
  ++tried_;
  const auto limit_ms = static_cast<std::int64_t>(config_.limits.auth_timeout_ms);
  const http::Url& url = server->url;
  const char joint = url.target.find('?') == std::string::npos ? '?' : '&';
  const bool own = !server->authorization.empty();
  std::string request = fmt::format(
      "GET {}{}{} HTTP/1.1\r\nHost: {}\r\nUser-Agent: nsqd v1.3.0\r\nAccept: application/vnd.nsq; version=1.0\r\n{}{}{}"
      "Connection: close\r\n\r\n",
      url.target, joint, auth_parameters(question_), url.authority, own ? "Authorization: " : "", server->authorization,
      own ? "\r\n" : "");
  start({url.address(), url.https, std::move(request), std::min(limit_ms, kConnectMsMax) * kMillisecond, limit_ms * kMillisecond},
        now);
}

void AuthQuery::settle(Now now) {
  if (!over_ && !running() && idle()) next_address(now);
  Fetch::settle(now);
}

void AuthQuery::on_answer(int status, const std::string& body) {
  if (status == 401 || status == 403) {
    verdict_ = AuthVerdict::denied;
    over_ = true;
    return;
  }
  if (status != 200) return on_failure(fmt::format("status {}", status));
  auto grants = AuthGrants::parse(body);
  if (!grants) return on_failure(grants.error());
  verdict_ = (*grants)->empty() ? AuthVerdict::denied : AuthVerdict::granted;
  grants_ = std::move(*grants);
  over_ = true;
}

void AuthQuery::on_failure(std::string_view why) {
  host_.log.log(io::Level::warn, "auth_server_failed", fmt::format("address=\"{}\" reason=\"{}\"", address(), why));
}

void AuthQuery::cancel() {
  over_ = true;
  stop();
}

}  // namespace rq::broker
