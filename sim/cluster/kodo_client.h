// A stand-in for the producer side of Kodo: one go-nsq Producer for each node that discovery's /nodes lists. A publish tries the
// nodes in list order. A connection error moves it to the next node, and any other error ends it.
//
//  I1 The node list is refreshed every `refresh_ns`. A failed refresh keeps the old list until the next one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/cluster/go_producer.h"
#include "sim/kit/http_text.h"

namespace rq::sim::cluster {

// Kodo's test: case-sensitive, anywhere in the text.
bool is_connection_error(std::string_view error);

// One HTTP request on a connection of its own, with Kodo's 5 s timeout.
class KodoRequest {
 public:
  KodoRequest(io::Host& host, const std::string& address, std::string_view method, std::string_view target, Instant now);
  // The reply once the connection is gone; status 0 if there was none.
  std::optional<HttpReply> run(Instant now);
  Instant next_deadline() const { return link_.ended() ? Instant::never() : deadline_; }

 private:
  Link link_;
  const Instant deadline_;
};

struct KodoNode {
  std::string host;
  std::int64_t tcp_port = 0, http_port = 0;
};
std::optional<std::vector<KodoNode>> read_kodo_nodes(const HttpReply& reply);

class KodoClient {
 public:
  static constexpr std::size_t kMessageBytesMax = 104'857'500;

  struct Settings {
    std::string client_id;
    std::string lookupd;  // host:port
    std::int64_t refresh_ns = 300 * kSecond;
    bool map_ports = false;  // dial 4150 for every node, where no Service maps the advertised ports
  };
  struct Attempt {
    std::string node;  // as advertised, host:port
    GoProducer::Result result;
  };
  struct Result {
    std::uint64_t id = 0;
    std::string error;  // empty: published
    std::vector<Attempt> attempts;
  };

  KodoClient(io::Host& host, Settings settings) : host_(host), settings_(std::move(settings)) {}

  bool has_nodes() const { return !nodes_.empty(); }
  const std::vector<std::string>& nodes() const { return nodes_; }
  void publish(std::uint64_t id, std::string command);  // has_nodes()
  void run(Instant now);                                // in every settle
  Instant next_deadline() const;
  std::vector<Result> take_results() { return std::exchange(results_, {}); }
  bool idle() const { return pending_.empty(); }

  std::uint64_t failed_refreshes() const { return failed_refreshes_; }
  void lose_next_refresh() { loses_refresh_ = true; }
  // If set, it gives the command for the next node after an attempt has failed.
  std::function<std::string(std::uint64_t id, const Attempt& failed)> on_failover;

 private:
  struct Pending {
    std::string command;
    std::vector<std::string> nodes;  // the list when it began
    std::vector<Attempt> attempts;
  };
  void refresh(Instant now);
  void attempt(std::uint64_t id, const Pending& pending);
  void on_result(const std::string& node, GoProducer::Result result);

  io::Host& host_;
  const Settings settings_;
  std::unique_ptr<KodoRequest> request_;
  Instant refresh_at_{};
  std::uint64_t failed_refreshes_ = 0;
  bool loses_refresh_ = false;
  std::vector<std::string> nodes_;
  std::map<std::string, GoProducer> producers_;  // by node
  std::map<std::uint64_t, Pending> pending_;
  std::vector<Result> results_;
};

}  // namespace rq::sim::cluster
