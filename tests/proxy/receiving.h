// The proxy's part in pulling, with Brokers that say what a test wants.
#pragma once

#include "core/pull/response.h"
#include "tests/proxy/http_front.h"

namespace rq::proxy::test {

using sim::WebServer;

inline constexpr std::string_view kReceive = "/v1/receive?topic=t&channel=c";
inline const std::string kPullingOff = R"x({"message":"E_FORBIDDEN","detail":"receiving over HTTP is off; )x"
                                       R"x(set queue.http_consumers (in the chart, queue.httpConsumers)"})x";

inline std::string receipts(std::uint64_t count, std::uint64_t node_id = 1) {
  std::vector<pull::Receipt> list;
  for (std::uint64_t i = 1; i <= count; ++i) list.push_back({node_id << 48 | i, 1, 1});
  return pull::receipts_text(list);
}

class Receiving : public Forwarding {
 protected:
  enum class Mood : std::uint8_t { empty, no_topic, declines, fenced, backlog, hangs_on_receives, no_broker, forbids, off };

  void begin_with(std::vector<Mood> given) {
    moods = std::move(given);
    begin(moods.size(), [this](std::size_t broker) { return answer(broker); });
  }
  std::string answer(std::size_t broker) {
    const std::string& head = servers[broker]->heads.back();
    const Mood mood = moods[broker];
    if (mood == Mood::no_broker) return WebServer::status(404, R"({"message":"NOT_FOUND"})");
    if (mood == Mood::forbids) return WebServer::status(403, R"({"message":"E_FORBIDDEN"})");
    if (mood == Mood::off) return WebServer::status(403, kPullingOff);
    const bool has_messages = mood == Mood::backlog || mood == Mood::hangs_on_receives;
    if (head.starts_with("GET ") && has_messages) return WebServer::document(R"({"waiting":5})");
    if (head.starts_with("GET ") && head.find("wait=0") == std::string::npos) return "";
    const bool lacks_topic = mood == Mood::no_topic || mood == Mood::declines || mood == Mood::fenced;
    if (head.starts_with("GET ")) return with(lacks_topic ? "X-RustQueue-No-Topic: true\r\n" : "", R"({"waiting":0})");
    if (mood == Mood::declines) return "HTTP/1.1 204 No Content\r\nConnection: close\r\nX-RustQueue-No-Topic: true\r\n\r\n";
    if (mood == Mood::fenced) return WebServer::status(409, R"({"message":"E_TOPIC_TOMBSTONED"})");
    if (mood == Mood::no_topic) {
      moods[broker] = Mood::empty;
      return WebServer::status(204);
    }
    return mood == Mood::backlog ? with("X-RustQueue-Receipt: r\r\nX-RustQueue-Waiting: 5\r\n", std::to_string(broker)) : "";
  }
  static std::string with(const std::string& headers, const std::string& body) {
    return "HTTP/1.1 200 OK\r\nConnection: close\r\n" + headers + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
           body;
  }
  // Broker 0 says that it has `waiting` messages, and has this response to every receive.
  void supply(std::uint64_t waiting, const std::string& headers, const std::string& body) {
    servers[0]->answer = [=](const std::string& head) {
      if (head.starts_with("GET ")) return with("", pull::watch_response(waiting, false).body);
      if (!head.starts_with("POST /v1/receive")) return with("", R"({"results":[{"status":200},{"status":410},{"status":200}]})");
      return with(headers + "X-RustQueue-Waiting: " + std::to_string(waiting) + "\r\n", body);
    };
  }
  static std::string batch_headers(std::uint64_t count) {
    return "X-RustQueue-Broker: 0001\r\nX-RustQueue-Lease: 1000\r\nX-RustQueue-Receipts: " + receipts(count) + "\r\n";
  }
  std::vector<std::string> requests(std::string_view start, std::size_t broker = 0) const {
    std::vector<std::string> found;
    for (const std::string& head : servers[broker]->heads)
      if (head.starts_with(start)) found.push_back(head);
    return found;
  }
  Caller& begin_receive(const std::string& more = "") {
    return begin_request(sim::http_request("POST", std::string(kReceive) + more, "", {}));
  }
  sim::HttpReply receive() { return post(std::string(kReceive) + "&wait=0"); }

  std::vector<Mood> moods;
};

}  // namespace rq::proxy::test
