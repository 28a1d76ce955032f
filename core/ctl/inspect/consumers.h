// `clients`: the consumers of all Brokers, with what they hold and when they last finished a message.
//
//  I1 The consumer that has held messages for longest without an answer comes first.
//  I2 A Broker that fails is named and makes the exit status 1. The consumers of the others are still printed.
//  I3 A table has one row for each HTTP worker. Scripts keep getting the Brokers' own rows, and JSON has both.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/ctl/common/task.h"
#include "core/ctl/inspect/http_workers.h"

namespace rq::ctl {

class Consumers final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
  std::string progress(Now) const override { return "waiting for " + session_.calls.awaited(); }

 private:
  struct Row : wire::StatsClient {
    std::string topic, channel, broker;

    bool is_lease() const { return is_http() && in_flight_count > 0; }  // It ends with its messages.
  };

  void add_rows(const std::string& broker, wire::NsqStats stats);
  void finish(Now now);
  std::string table(Now now) const;
  std::string for_people(Now now) const;
  std::string json() const;

  std::vector<Row> rows_;
  ChannelWorkers http_workers_;
  std::vector<std::string> failed_;
  std::size_t unanswered_ = 0;
  bool found_ = false;  // the Topic or Channel that the command names
};

}  // namespace rq::ctl
