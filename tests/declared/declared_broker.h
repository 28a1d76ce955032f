// A simulated Broker with a topics file.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>

#include "core/diagnosis/examination.h"
#include "core/wire/tables.h"
#include "sim/plants/planted.h"
#include "tests/broker/http_test_support.h"

namespace rq::sim {

using Bodies = std::vector<std::string>;

class DeclaredBroker {
 public:
  explicit DeclaredBroker(std::string_view file, std::uint64_t level = 1, const BrokerHarness::Tweak& tweak = {}) {
    h.config().queue.topics_file = "topics.toml";
    h.config().queue.bootstrap_retention_seconds = 1;
    h.config().storage.maintenance_startup_delay_seconds = 0;
    h.config().storage.feature_level = level;
    h.config().storage.journal_bytes = 65'536;
    h.config().storage.max_segment_bytes = 1'000;
    if (tweak) tweak(h.config());
    put(file);
    EXPECT_TRUE(h.start()) << h.last_exit_reason();
  }

  // `entries` may be none.
  void put(std::string_view entries) { h.disk().put("topics.toml", std::string(entries.empty() ? "topics = []" : entries)); }
  void rewrite(std::string_view file) {
    put(file);
    h.run_for(3'000);
  }
  void plant(const char* bug) {
    bugs_.set({bug});
    EXPECT_TRUE(h.restart());
  }
  std::string post(const std::string& target, std::string_view json = "") {
    return result_of(h.http("POST", target, json, {{"Content-Type", "application/json"}}));
  }
  // A default row if there is none.
  wire::TopicCounts topic(std::string_view name) {
    const std::string body = h.http("GET", "/v1/stats").body;
    const auto topics = wire::read_topic_stats(bytes_of(body));
    for (const wire::TopicCounts& row : topics.value())
      if (row.name == name) return row;
    return {};
  }
  Bodies channels(std::string_view name) {
    Bodies names;
    for (const wire::ChannelCounts& row : topic(name).channels) names.push_back(row.name);
    return names;
  }
  // Bodies of 200 bytes that begin with their number.
  static std::string body(int number) {
    return std::to_string(number) + std::string(197, '.').append(3 - std::to_string(number).size(), '.');
  }
  void publish(std::string_view name, int first, int last) {
    for (int number = first; number <= last; ++number) ASSERT_EQ(h.publish(name, body(number)), "OK") << number;
  }
  // What the Channel delivers, as "3-5,9".
  std::string consume(std::string_view name, std::string_view channel) {
    std::vector<int> numbers;
    for (const std::string& each : drain(h, name, channel)) numbers.push_back(std::stoi(each));
    std::ranges::sort(numbers);
    std::string text;
    for (std::size_t i = 0; i < numbers.size(); ++i) {
      const bool follows = i > 0 && numbers[i] == numbers[i - 1] + 1;
      if (follows && i + 1 < numbers.size() && numbers[i + 1] == numbers[i] + 1) continue;
      text += (follows ? "-" : i > 0 ? "," : "") + std::to_string(numbers[i]);
    }
    return text;
  }
  std::size_t logged(std::string_view part) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(h.log, [&](const std::string& line) { return line.find(part) != line.npos; }));
  }
  std::vector<diagnosis::Finding> findings() {
    diagnosis::Examination examination;
    examination.add("b", bytes_of(h.http("GET", "/v1/observe").body));
    return examination.findings({});
  }
  testing::AssertionResult doctor_says(std::string_view code, std::string_view part) {
    std::string all;
    for (const diagnosis::Finding& finding : findings()) {
      if (finding.code == code && finding.detail.find(part) != std::string::npos) return testing::AssertionSuccess();
      all += finding.detail + "\n";
    }
    return testing::AssertionFailure() << all;
  }
  std::int64_t wall_ms() { return h.process().host()->clock.wall().ms(); }

  // Sends a request, and cuts the power after so many steps of the disk. False if the disk has taken fewer within a second.
  bool lose_power_in(const std::string& target, int steps, std::string_view content = "") {
    bool lost = false;
    h.disk().on_step = [&] { lost = lost || --steps == 0; };
    Client& client = h.client();
    client.connect(h.http_address(), "");
    client.send(http_request("POST", target, content, {}));
    h.run_until([&] { return lost; }, 1'000);
    h.disk().on_step = nullptr;
    h.power_loss();
    h.run_for(10'000);
    EXPECT_TRUE(h.start()) << h.last_exit_reason();
    return lost;
  }

 private:
  Planted bugs_;

 public:
  BrokerHarness h;
};

}  // namespace rq::sim
