// Asks every discovery for its lists, all at once, and fills the inventory: a head first, and the lists where that says something
// new or the last ones are old.
//
//  I1 Lists of one source count only when they were made from the same state: head and both lists say one revision.
//  I2 A source that is in trouble is logged when the reason is new, and when that ends.
//  I3 After an error response or an empty list, the next round uses new connections, so that a Service can choose another
//     replica.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/histogram.h"
#include "core/http/client.h"
#include "core/http/url.h"
#include "core/proxy/brokers/inventory.h"

namespace rq::proxy {

class Sources {
 public:
  static constexpr std::int64_t kPeriodNs = 2 * kSecond;
  static constexpr std::int64_t kStartNs = 200 * kMillisecond;  // instead, until the first list was learned
  static constexpr std::int64_t kRetryNs = 400 * kMillisecond;  // instead, after a round that brought no publisher
  static constexpr std::int64_t kDisagreementNs = 5 * kSecond;  // a shorter one is normal, and is not logged
  static constexpr std::int64_t kConnectNs = 500 * kMillisecond;
  static constexpr std::int64_t kRequestNs = 1'500 * kMillisecond;

  Sources(io::Host& host, Inventory& inventory, std::vector<http::Url> urls);

  // --- the turn
  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const;
  // A round has just ended: the inventory may look at what it has. Once.
  bool take_round() { return std::exchange(round_ended_, false); }
  void stop();
  bool at_rest() const { return client_.at_rest(); }

  const Histogram& rounds() const { return rounds_; }  // how long they took

 private:
  enum class Question : std::uint8_t { head, publishers, brokers };
  struct Source {
    http::Url url;
    std::uint64_t head = 0;  // revision that it told in this round
    Instant head_at;         // what comes behind it is no newer
    wire::Producers publishers;
    bool has_publishers = false;  // in its latest list
    std::string trouble;          // that was logged
  };
  struct Asked {
    std::size_t source;
    Question question;
  };
  void end_round(Now now);
  void log_disagreement(Now now);
  void serve(Now now);
  void ask(std::size_t source, Question question, Now now);
  void on_answer(Asked asked, int status, const Slice& body, Now now);
  void on_brokers(std::size_t source, wire::Producers brokers);
  void fail(std::size_t source, std::string why);
  void succeed(std::size_t source);

  io::Host& host_;
  Inventory& inventory_;
  std::vector<Source> sources_;
  http::Client client_;
  std::map<http::CallId, Asked> asked_;
  Instant next_round_{}, round_began_{};
  bool asking_ = false, round_ended_ = false, stopped_ = false, learned_ = false;
  bool useful_ = false, reconnect_ = false;  // in this round
  Instant agreed_at_{};
  bool told_disagreement_ = false;
  Histogram rounds_;
};

}  // namespace rq::proxy
