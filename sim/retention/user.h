// The user of the retention simulation. It works on the Topic "t" over NSQ and HTTP, and reports each answer to the Stock.
#pragma once

#include <deque>

#include "core/wire/topic_stats.h"
#include "ledger/stock.h"
#include "sim/broker/harness.h"
#include "sim/kit/caller.h"
#include "sim/kit/run.h"
#include "sim/retention/plan.h"

namespace rq::sim::retention {

class User {
 public:
  User(const Plan& plan, Random random, BrokerHarness& harness, RunResult& result)
      : plan_(plan), random_(random), h_(harness), result_(result) {}
  void run();

 private:
  using Stock = ledger::Stock;
  static constexpr std::int64_t kDelayMs = 3'000'000;
  static constexpr const char* kNoTopics = "topics = []";

  // user.cc
  void step();
  void begin();
  void clean_up();
  void start_broker();
  wire::TopicCounts look(const std::string& topic = "t");
  void compare();
  void must(const std::string& target);
  void list_channel();
  void make_ordinary(const std::string& name);
  bool well() const { return stock_.finding.empty() && h_.running(); }
  std::int64_t wall_ms() { return h_.process().host()->clock.wall().ms(); }
  std::uint64_t one_to(std::int64_t most) { return 1 + random_.below(static_cast<std::uint64_t>(most)); }
  std::string any_channel();  // "" without one
  std::string new_body();

  // user_messages.cc
  void publish();
  void publish_once(Client& producer);
  void consume() { consume_from(any_channel(), false); }
  void consume_from(const std::string& name, bool finish_all);
  void watch_briefly();
  void add_letters(const std::string& channel);
  void redrive();
  void redrive_channel(const std::string& name);
  void rewind();
  void rewind_to(const std::string& name, std::int64_t since_ms, bool must_fit);

  // user_ids.cc
  struct Chosen {
    std::string target;   // of the cancel; empty if there is nothing to cancel
    std::string channel;  // empty for all
    std::vector<Stock::Ref> messages{};
  };
  Chosen choose_cancel();
  void take_cancel(const Chosen& chosen, const HttpReply& reply);
  void cancel();
  void choose_letters();

  // user_broadcast.cc
  void broadcast();

  // user_promises.cc
  void check_promises();
  void check_turns(Client& consumer);
  void check_deferred_count(const wire::ChannelCounts& row);

  // user_settings.cc
  void leave_files_of_nsqd();
  std::optional<Stock::Terms> write_file();  // nothing if the Broker must ignore it
  void edit();
  void change_channel();
  void expire();
  void fill_volume();
  void evict();
  void set_clock_back();
  void restart();
  void wait();

  const Plan& plan_;
  Random random_;
  BrokerHarness& h_;
  RunResult& result_;
  Stock stock_;
  std::map<std::string, std::deque<std::string>> letters_;  // by Channel
  std::set<std::string> lettered_;                          // A body becomes a letter only once.
  std::unique_ptr<Caller> bystander_;                       // It cancels while the user waits for a redrive.
  std::uint64_t bodies_ = 0, dropped_ = 0;
  std::string valid_file_ = kNoTopics;  // The user puts it back before a start.
  bool has_invalid_file_ = false;
};

}  // namespace rq::sim::retention
