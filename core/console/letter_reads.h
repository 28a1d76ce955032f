// Asks every Broker for one page of a Channel's dead letters, or for its blocked keys.
//
//  I1 At most kReadsMax run at a time; one more is refused.
//  I2 A page that goes on has at least one row, which the merge needs as its bound. A Broker that has only skipped letters
//     is asked again from where it stopped, at most kPagesMax times. A count stands for the letters that it has covered.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/broker_client.h"
#include "core/console/letter_pages.h"
#include "core/console/site.h"

namespace rq::console {

// How the Brokers are reached at the moment.
struct BrokerAccess {
  const Site& site;
  std::string token;

  admin::Broker broker(const std::string& name) const;  // It has no address if it is gone.
};

class LetterReads {
 public:
  static constexpr std::size_t kReadsMax = 16;
  static constexpr std::uint64_t kPagesMax = 64;
  static constexpr std::int64_t kConnectNs = 500 * kMillisecond, kRequestNs = 3 * kSecond, kSearchNs = 20 * kSecond;

  explicit LetterReads(io::Host& host);

  struct Read {
    std::uint64_t id = 0;
    LetterQuery query{};
    std::vector<BrokerLetters> brokers{};  // in the order of their names
  };
  bool start(std::uint64_t id, LetterQuery query, const BrokerAccess& access);
  std::optional<Read> next();  // one that is complete

  // --- the turn
  void expire(Now now) { client_.expire(now); }
  void settle(const BrokerAccess& access, Now now);
  Instant next_deadline() const { return client_.next_deadline(); }
  void stop();  // closes its connections once no read is open
  bool at_rest() const { return client_.at_rest(); }

 private:
  struct Open {
    Read read;
    std::size_t awaited = 0;
    std::map<std::string, std::uint64_t> pages{};  // that each Broker was asked for
  };
  void ask(Open& open, const std::string& broker, std::uint64_t from, const BrokerAccess& access);
  void on_reply(const admin::Reply& reply, const BrokerAccess& access);

  admin::BrokerClient client_;
  std::map<std::uint64_t, Open> open_;
};

}  // namespace rq::console
