#include "core/broker/peers/lookup_query.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/json_reader.h"
#include "core/http/query.h"
#include "core/nsq/names.h"

namespace rq::broker {

LookupQuery::LookupQuery(io::Host& host, ChunkPool& pool, std::string address, std::string topic)
    : Fetch(host, pool, kAnswerBytesMax), server_(std::move(address)), topic_(std::move(topic)) {}

void LookupQuery::settle(Now now) {
  if (!over_ && !running()) {
    std::string request = fmt::format(
        "GET /channels?topic={} HTTP/1.1\r\nHost: {}\r\nAccept: application/vnd.nsq; version=1.0\r\nConnection: close\r\n\r\n",
        http::percent_encode(topic_), server_);
    start({server_, false, std::move(request), kConnectNs, kLimitNs}, now);
  }
  Fetch::settle(now);
}

void LookupQuery::on_answer(int status, const std::string& body) {
  if (status != 200) return on_failure(fmt::format("status {}", status));
  JsonObject document;
  document.add("channels", channels_);
  if (const JsonDefect defect = read_json(bytes_of(body), document)) {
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
  stop();
}

}  // namespace rq::broker
