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

AuthQuery::AuthQuery(io::Host& host, const Config& config, AuthQuestion question)
    : host_(host),
      client_(host, {}),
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
  address_ = url.address();
  http::Call call{
      .origin = {address_, url.https},
      .target = url.target + joint + auth_parameters(question_),
      .gather_bytes_max = static_cast<std::uint32_t>(std::min<std::uint64_t>(config_.limits.auth_response_bytes, UINT32_MAX)),
      .closes = true,
      .limits = {.tcp_ns = std::min(limit_ms, kConnectMsMax) * kMillisecond, .all_ns = limit_ms * kMillisecond}};
  call.headers.add("Host", url.authority);
  call.headers.add("User-Agent", "nsqd v1.3.0");
  call.headers.add("Accept", "application/vnd.nsq; version=1.0");
  if (!server->authorization.empty()) call.headers.add("Authorization", server->authorization);
  client_.start(std::move(call), now);
}

void AuthQuery::settle(Now now) {
  while (const auto event = client_.next()) {
    if (event->what == http::CallEvent::What::failed) on_failure(event->failure.reason);
    if (event->what == http::CallEvent::What::end)
      on_response(client_.head(event->id).status, text_of(client_.body(event->id).bytes()));
  }
  if (!over_ && client_.calls() == 0) next_address(now);
  client_.settle(now);
}

void AuthQuery::on_response(int status, std::string_view body) {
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
  host_.log.log(io::Level::warn, "auth_server_failed", fmt::format("address=\"{}\" reason=\"{}\"", address_, why));
}

}  // namespace rq::broker
