#include "core/broker/peers/lookup_query.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/json_reader.h"
#include "core/http/query.h"
#include "core/nsq/names.h"

namespace rq::broker {

LookupQuery::LookupQuery(io::Host& host, std::string address, std::string topic)
    : host_(host), client_(host, {}), server_(std::move(address)), topic_(std::move(topic)) {}

void LookupQuery::settle(Now now) {
  if (const auto event = client_.next()) {
    if (event->what == http::CallEvent::What::failed) on_failure(event->failure.reason);
    if (event->what == http::CallEvent::What::end) on_response(client_.head(event->id).status, client_.body(event->id).bytes());
  } else if (!over_ && client_.calls() == 0) {
    http::Call call{.origin = {server_},
                    .target = "/channels?topic=" + http::percent_encode(topic_),
                    .gather_bytes_max = kAnswerBytesMax,
                    .closes = true,
                    .limits = {.tcp_ns = kConnectNs, .all_ns = kLimitNs}};
    call.headers.add("Host", server_);
    call.headers.add("Accept", "application/vnd.nsq; version=1.0");
    client_.start(std::move(call), now);
  }
  client_.settle(now);
}

void LookupQuery::on_response(int status, ConstBuf body) {
  if (status != 200) return on_failure(fmt::format("status {}", status));
  JsonObject document;
  document.add("channels", channels_);
  if (const JsonDefect defect = read_json(body, document)) {
    channels_.clear();
    return on_failure(*defect);
  }
  std::erase_if(channels_, [](const std::string& name) { return !nsq::valid_name(name) || nsq::ephemeral_name(name); });
  over_ = answered_ = true;
}

void LookupQuery::on_failure(std::string_view why) {
  host_.log.log(io::Level::warn, "nsqlookupd_query_failed",
                fmt::format("address=\"{}\" topic=\"{}\" reason=\"{}\"", server_, topic_, why));
  over_ = true;
}

void LookupQuery::end() {
  over_ = true;
  client_.close_all();
}

}  // namespace rq::broker
