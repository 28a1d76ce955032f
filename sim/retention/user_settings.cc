// The actions that change the topics file, the Channels, the volume and the process.
#include <fmt/format.h>

#include <algorithm>

#include "core/wire/tables.h"
#include "sim/retention/user.h"

namespace rq::sim::retention {

void User::leave_files_of_nsqd() {
  constexpr std::int64_t kSentMs = 1'800'000'000'000 - 60'000;  // a minute before the simulated world begins
  std::string queue;
  for (std::int64_t number = 1; number <= plan_.imported; ++number) {
    const std::string body = new_body();
    put32(queue, static_cast<std::uint32_t>(26 + body.size()));
    put64(queue, static_cast<std::uint64_t>((kSentMs + number) * kMillisecond));
    put16(queue, 0);
    queue += fmt::format("{:016x}{}", number, body);
    stock_.store({body, kSentMs + number});
  }
  h_.disk().put("nsq/t:a.diskqueue.000000.dat", queue);
  h_.disk().put("nsq/t:a.diskqueue.meta.dat", fmt::format("{}\n0,0\n0,{}\n", plan_.imported, queue.size()));
  h_.disk().put("nsq/nsqd.dat", R"({"topics":[{"name":"t","channels":[{"name":"a"}]}],"version":"1.3.0"})");
}

std::optional<User::Stock::Terms> User::write_file() {
  constexpr std::int64_t kKeepSeconds[] = {0, 20, 7'200, 86'400, 86'400};
  Stock::Terms terms;
  if (plan_.limits != 0 && random_.chance(800)) {
    terms.limit_bytes = 1'000 + one_to((plan_.body_bytes + 100) * (plan_.batch + 1) * 8);
    terms.drop_oldest = random_.chance(600);
  }
  if (plan_.history != 0) terms.keep_ms = 1'000 * kKeepSeconds[random_.below(std::size(kKeepSeconds))];
  const std::uint64_t slip = plan_.slips != 0 && random_.chance(400) ? one_to(3) : 0;
  std::string text = fmt::format("[[{}]]\nname = '{}'\nmax_backlog_bytes = {}\noverflow = '{}'\nkeep_finished_seconds = {}\n",
                                 slip == 1 ? "topic" : "topics", random_.chance(512) ? "t" : "*", terms.limit_bytes,
                                 terms.drop_oldest ? "drop_oldest" : "refuse", terms.keep_ms / 1'000);
  // The count covers only the limit of "t", which its dead-letter Topics would otherwise inherit.
  for (const char* channel : {"a", "b", "elsewhere"}) text += fmt::format("[[topics]]\nname = 't.{}.DLQ'\n", channel);
  h_.disk().put("topics.toml", slip == 2 ? "" : text);
  if (slip == 3) h_.disk().remove("topics.toml");
  has_invalid_file_ = slip == 1 || slip == 2;
  if (has_invalid_file_) return std::nullopt;
  valid_file_ = slip == 0 ? text : kNoTopics;
  return slip == 0 ? terms : Stock::Terms();
}

void User::edit() {
  const std::int64_t edited_ms = wall_ms();
  const std::optional<Stock::Terms> terms = write_file();
  if (plan_.restarts > 0 && random_.chance(300)) restart();
  h_.run_for(3'500);
  if (well()) stock_.pass_time(wall_ms());
  if (terms) stock_.declared(*terms, edited_ms);
}

// The last ordinary Channel hands its place to a provisional one in ways that the joint simulation follows.
void User::change_channel() {
  const std::string name = plan_.provisional == 0 && random_.chance(400) ? "a" : "b";
  if (!stock_.channels.contains(name)) return must("/channel/create?topic=t&channel=" + name);
  const bool deletes = random_.chance(700);
  must(fmt::format("/channel/{}?topic=t&channel={}", deletes ? "delete" : "empty", name));
  deletes ? stock_.channel_deleted(name) : stock_.channels[name].clear();
}

// The TTL is set and removed again, unless some message would expire in between.
void User::expire() {
  const auto seconds = static_cast<std::int64_t>(one_to(20));
  const std::int64_t cutoff_ms = wall_ms() - 1'000 * seconds;
  if (std::ranges::any_of(stock_.items(), [&](const Stock::Item& item) { return std::abs(item.sent_ms - cutoff_ms) < 300; }))
    return;
  must(fmt::format("/v1/topics/policy?topic=t&delivery_mode=TTL_DISCARD&message_ttl_seconds={}", seconds));
  must("/v1/topics/policy?topic=t&delivery_mode=RELIABLE");
  stock_.expired_before(cutoff_ms);
}

// For some seconds the volume is a little above its low watermark.
void User::fill_volume() {
  const std::uint64_t excess = one_to(20'000), watermark = h_.config().storage.disk_low_watermark_percent;
  const std::uint64_t before = std::exchange(h_.disk().capacity, (h_.disk().used() - excess) * 100 / watermark);
  h_.log.clear();
  h_.run_for(4'000);
  h_.disk().capacity = before;
  h_.run_for(1'100);
  const std::string reach = h_.http("POST", "/v1/channels/rewind?topic=t&channel=new&since_ms=0&create=true&dry_run=true").body;
  if (!well()) return;
  const std::uint64_t lost =
      stock_.space_was_short(wire::read_object<wire::Rewound>(bytes_of(reach)).value().messages, wall_ms());
  const bool logged =
      std::ranges::any_of(h_.log, [](const std::string& line) { return line.starts_with("warn history_released"); });
  stock_.expect(lost == 0 || logged, "S5: history is released without a word in the log");
  // History goes in the steps that the configuration allows. What lies among unfinished messages may free nothing.
  const auto step =
      static_cast<std::uint64_t>(plan_.segment_bytes + std::max<std::int64_t>(plan_.batch, 1) * (plan_.body_bytes + 80));
  stock_.expect(lost <= excess + (2 + stock_.backlog().size()) * step,
                fmt::format("S5: {} bytes go for a lack of {}", lost, excess));
}

// The volume stays full until the log says that the oldest messages are gone.
void User::evict() {
  if (stock_.backlog().empty()) return;
  const auto evicted_through = [this] {
    constexpr std::string_view kEvent = "warn eviction topic=t through_position=";
    const auto line =
        std::find_if(h_.log.rbegin(), h_.log.rend(), [&](const std::string& each) { return each.starts_with(kEvent); });
    return line == h_.log.rend() ? 0 : std::stoul(line->substr(kEvent.size()));
  };
  h_.log.clear();
  h_.disk().claims_full = true;
  const std::int64_t patience_ms =
      std::max<std::int64_t>(60, plan_.bootstrap_s + 15) * 1'000;  // It may wait once for the window.
  stock_.expect(h_.run_until([&] { return evicted_through() > 0; }, patience_ms), "S2: lasting pressure evicts nothing");
  h_.disk().claims_full = false;
  h_.run_for(2'000);
  if (well()) stock_.evicted(evicted_through(), wall_ms());
}

// A delay ends by the steady clock too.
void User::set_clock_back() {
  Client &producer = h_.connect(), &consumer = h_.consumer("aside", "c");
  producer.dpub("aside", 500, "m");
  producer.answer();
  h_.process().wall_offset_ns -= 600 * kSecond;
  stock_.expect(!consumer.message(400) && consumer.message(300), "S1: a clock that is set back changes a delay");
  h_.process().wall_offset_ns += 600 * kSecond;
  producer.close();
  must("/topic/delete?topic=aside");
}

void User::restart() {
  for (const wire::ChannelCounts& row : look().channels)
    if (row.provisional) stock_.channel_deleted(row.name);
  const std::uint64_t how = random_.below(3);
  if (how == 0) stock_.expect(h_.stop(), "S10: the Broker does not stop");
  for (const std::string& path : h_.disk().files())
    stock_.expect(how != 0 || !path.ends_with(".tmp") || path.find("/topics/") == path.npos, "S9: a stop leaves " + path);
  if (how > 0) ++result_.kills;
  how == 2 ? h_.power_loss() : h_.kill();
  if (h_.config().storage.feature_level < 3 && random_.chance(200)) ++h_.config().storage.feature_level;
  start_broker();
}

void User::wait() {
  if (random_.chance(300)) h_.process().wall_offset_ns += static_cast<std::int64_t>(one_to(4'500)) * kSecond;
  h_.run_for(static_cast<std::int64_t>(one_to(12'000)));
}

}  // namespace rq::sim::retention
