// The manual's promises that lose no message when they are broken: the order of delivery, counters, and the files on the volume.
#include <fmt/format.h>

#include <algorithm>

#include "sim/retention/user.h"

namespace rq::sim::retention {

void User::check_promises() {
  if (stock_.terms().limit_bytes > 0) return;  // The entry may be that of every Topic.
  Client& consumer = h_.consumer("aside", "c", 0, R"({"msg_timeout":1000})");
  for (int number = 0; number < 12; ++number) h_.publish("aside", fmt::format("{:<128}", number));
  constexpr std::int64_t kRecordBytes = 200;
  const auto segments = static_cast<std::uint64_t>(1 + 11 / (plan_.segment_bytes / kRecordBytes));
  const auto is_segment = [](const std::string& path) {
    return path.ends_with(".rqlog") && path.find("/6173696465/") != path.npos;
  };
  const auto stored = static_cast<std::uint64_t>(std::ranges::count_if(h_.disk().files(), is_segment));
  // A short index cache seals a segment early.
  stock_.expect(stored >= segments && stored <= segments + 2, fmt::format("S9: 12 messages take {} segments", stored));
  check_turns(consumer);
  h_.run_for(12'000);
  if (plan_.restarts > 0) restart();
  for (const wire::ChannelCounts& row : look("aside").channels)
    stock_.expect(row.requeue_count == 2 && row.timeout_count == 4,
                  fmt::format("S9: 2 requeues and 4 timeouts are counted as {} and {}", row.requeue_count, row.timeout_count));
  must("/topic/delete?topic=aside");
}

// The consumer requeues two messages, and lets the next four deliveries time out.
void User::check_turns(Client& consumer) {
  const auto take = [&](std::uint64_t count) {
    std::vector<Message> messages;
    consumer.rdy(count);
    while (std::optional<Message> message = consumer.message(150)) messages.push_back(std::move(*message));
    consumer.rdy(0);
    return messages;
  };
  for (const Message& message : take(2)) consumer.req(message.id, 0);
  h_.run_for(300);
  std::string order;
  for (const Message& message : take(4)) order += message.body[0];
  stock_.expect(order == "0213" || order == "2031", "S9: requeued and new messages do not take turns: " + order);
}

// A delay that ends within two seconds may count either way, and the manual allows an error of about 1 %.
void User::check_deferred_count(const wire::ChannelCounts& row) {
  const auto due_after = [&](std::int64_t ms) {
    const auto later = [ms](const auto& entry) { return entry.second.due_ms > ms; };
    return static_cast<std::uint64_t>(std::ranges::count_if(stock_.channels[row.name], later));
  };
  const std::uint64_t least = due_after(wall_ms() + 2'000), most = due_after(wall_ms() - 2'000);
  stock_.expect(row.deferred_count >= least - least / 50 && row.deferred_count <= most + most / 50,
                fmt::format("S9: Channel {} counts {} of {} deferred messages", row.name, row.deferred_count, most));
}

}  // namespace rq::sim::retention
