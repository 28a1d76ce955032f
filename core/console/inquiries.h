// Questions about one Channel or one message, answered by its Brokers while somebody waits.
//
//  I1 At most kInquiriesMax at a time; one more is refused. Each Broker has kRequestNs or kFindNs, so nobody waits for longer.
//  I2 Answers become one text on a worker, one inquiry after another.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/admin/broker_client.h"
#include "core/console/clients.h"
#include "core/console/site.h"

namespace rq::console {

class Inquiries {
 public:
  static constexpr std::size_t kInquiriesMax = 16;
  static constexpr std::int64_t kConnectNs = 500 * kMillisecond, kRequestNs = 1'500 * kMillisecond, kFindNs = 5 * kSecond;

  Inquiries(io::Host& host, std::uint64_t grace_seconds);
  ~Inquiries();  // at_rest()

  bool ask(std::uint64_t id, std::string_view topic, std::string_view channel, const std::vector<Place>& places, Now now);
  struct Sought {
    std::string_view topic, id, unique_id;
  };
  bool find(std::uint64_t id, const Sought& message, std::string token, const Site& site);
  struct Done {
    std::uint64_t id;
    ClientsText text;
  };
  std::optional<Done> next();

  // --- the turn
  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const { return client_.next_deadline(); }
  bool asking() const { return !open_.empty() || !done_.empty(); }
  void stop();  // not while asking()
  bool at_rest() const { return client_.at_rest() && !op_.in_flight; }

 private:
  struct Inquiry {
    std::uint64_t id;
    std::string topic, channel;
    std::optional<std::uint64_t> finds_among;  // so many Brokers, if it is about a message
    std::int64_t at_ms = 0;
    std::uint64_t grace_seconds = 0;
    std::vector<StatsAnswer> answers;  // one for each Broker
    std::size_t left = 0;              // that have not answered
    ClientsText text;
  };
  void serve();
  void send(Inquiry& inquiry, const admin::Request& request, const std::vector<Place>& places);

  io::Host& host_;
  const std::uint64_t grace_seconds_;
  admin::BrokerClient client_;
  std::deque<std::unique_ptr<Inquiry>> open_;
  Inquiry* writing_ = nullptr;  // with the worker
  std::deque<Done> done_;
  io::Op op_;
};

}  // namespace rq::console
