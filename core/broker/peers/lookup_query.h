// Asks one nsqlookupd over HTTP which Channels of a Topic it knows: GET /channels?topic=<topic>.
//
//  I1 Connecting has kConnectNs, everything kLimitNs; an answer has at most kAnswerBytesMax bytes.
//  I2 It lives until no Op of it is in flight; over() says when.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/http/client.h"

namespace rq::broker {

class LookupQuery {
 public:
  static constexpr std::int64_t kConnectNs = 2 * kSecond, kLimitNs = 5 * kSecond;
  static constexpr std::uint32_t kAnswerBytesMax = 1 << 20;

  // `address`: "host:port"; `topic`: a valid name.
  LookupQuery(io::Host& host, std::string address, std::string topic);

  void settle(Now now);
  void expire(Now now) { client_.expire(now); }
  Instant next_deadline() const { return client_.next_deadline(); }
  void end();  // It still needs settle() until it is over.
  bool over() const { return over_ && client_.at_rest(); }
  bool answered() const { return answered_; }

  const std::string& server() const { return server_; }
  const std::string& topic() const { return topic_; }
  // Valid names of Channels that are not ephemeral, once it is over; none when the server could not say.
  const std::vector<std::string>& channels() const { return channels_; }

 private:
  void on_response(int status, ConstBuf body);
  void on_failure(std::string_view why);

  io::Host& host_;
  http::Client client_;
  std::string server_, topic_;
  bool over_ = false, answered_ = false;
  std::vector<std::string> channels_;
};

}  // namespace rq::broker
