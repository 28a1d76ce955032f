// What waits to be consumed, over all Brokers: their GET /v1/stats added up.
//
//  I1 Waiting is what nobody has in flight and nothing defers, as nsqadmin counts it. What a Topic without a Channel stores
//     waits for its first one.
//  I2 A Broker that did not answer is named: sums are "at least" then.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/ctl/common/command.h"
#include "core/ctl/common/table.h"
#include "core/ctl/inspect/http_workers.h"
#include "core/kube/json.h"
#include "core/wire/topic_merge.h"

namespace rq::ctl {

std::string pending_letters_text(std::string_view topic, std::string_view channel, std::uint64_t count);

class Backlog {
 public:
  Backlog() = default;
  Backlog(Backlog&&) = default;
  Backlog& operator=(Backlog&&) = default;

  // Returns false for a document that is no response to /v1/stats; nothing of it counts then.
  bool add(std::string_view broker, const kube::Json& stats);
  void set_http_workers(ChannelWorkers workers) { http_workers_ = std::move(workers); }
  void add_missing(std::string_view broker) { missing_.emplace_back(broker); }

  // All Topics, or one in detail: a row for each Channel on each Broker.
  struct Earlier {  // the one before, when it is told again and again
    const Backlog* backlog = nullptr;
    std::int64_t ago_ns = 0;
  };
  std::string text(const Command& command, std::int64_t now_ms, const Earlier& earlier) const;
  std::vector<std::string> pending_letters(const Command& command) const;  // one sentence for each Channel that has any
  bool has(std::string_view topic) const { return find(topic) != nullptr; }
  std::size_t topics() const { return merged().size(); }
  struct Sums {
    std::uint64_t waiting = 0, in_flight = 0, deferred = 0, channels = 0, stored = 0, segment_bytes = 0;
  };
  Sums sums() const;

 private:
  using Topic = wire::MergedTopic;

  const std::vector<Topic>& merged() const;
  const Topic* find(std::string_view topic) const;
  std::vector<const Topic*> chosen(const Command& command) const;
  std::string overview(const Command& command, std::int64_t now_ms, const Earlier& earlier) const;
  std::string detail(const Command& command, std::int64_t now_ms) const;
  bool tells_ages(const Command& command) const;
  std::string change_of(const Topic& topic, const Earlier& earlier) const;
  std::string json(const Command& command) const;
  std::string letters(const Command& command, std::int64_t now_ms) const;  // backlog_letters.cc

  // In backlog_declared.cc. A tick is overdue by the Brokers' clock, which is `now_ms` here.
  static std::string declared_table(const Topic& topic, std::int64_t now_ms);
  static std::string next_tick_of(const Topic& topic, std::int64_t now_ms);  // empty without a schedule
  static kube::Json declared_json(const Topic& topic);                       // by Broker

  std::map<std::string, std::vector<wire::TopicCounts>> stats_;  // by Broker
  mutable std::optional<std::vector<Topic>> merged_;             // points into stats_; made when it is first needed
  std::vector<std::string> missing_;
  ChannelWorkers http_workers_;       // They are known only for one Topic in detail.
  std::int64_t collected_at_ms_ = 0;  // the latest
  std::string dead_letter_suffix_ = ".DLQ";
};

}  // namespace rq::ctl
