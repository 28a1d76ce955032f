#include "ledger/stock.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::ledger {

void Stock::expect(bool holds, const std::string& otherwise) {
  if (!holds && finding.empty()) finding = otherwise;
}

std::set<Stock::Ref> Stock::backlog() const {
  std::set<Ref> all;
  for (const auto& [name, channel] : channels)
    for (const auto& [ref, state] : channel) all.insert(ref);
  return all;
}

Stock::Bytes Stock::backlog_bytes() const {
  const std::set<Ref> all = backlog();
  Bytes bytes;
  for (Ref ref = all.empty() ? items_.size() : *all.begin(); ref < items_.size(); ++ref)
    if (counts_gaps || all.contains(ref)) bytes.add(items_[ref]);
  return bytes;
}

// --- the limit

void Stock::store(const Item& item) {
  for (auto& [name, channel] : channels)
    if (item.only_for.empty() || item.only_for == name) channel[items_.size()] = {item.due_ms};
  items_.push_back(item);
}

void Stock::publish_refused() {
  const std::uint64_t bytes = backlog_bytes().most;
  expect(terms_.limit_bytes > 0 && !drops() && bytes >= terms_.limit_bytes,
         fmt::format("S2: a publish is refused at a backlog of {} bytes and a limit of {}", bytes, terms_.limit_bytes));
}

void Stock::published(const std::vector<Item>& batch, std::uint64_t dropped) {
  const std::uint64_t limit = terms_.limit_bytes;
  expect(limit == 0 || drops() || backlog_bytes().least < limit, "S2: a full Topic accepts a publish");
  for (const Item& item : batch) store(item);
  const std::uint64_t bytes = backlog_bytes().most;
  expect(dropped == 0 || (drops() && bytes >= limit),
         fmt::format("S2: {} messages are dropped at a backlog of {} bytes and a limit of {}", dropped, bytes, limit));
  std::set<Ref> rest = backlog();
  expect(dropped + batch.size() <= rest.size(), "S3: a publish drops itself");
  for (; dropped > 0 && finding.empty(); --dropped, rest.erase(rest.begin())) {
    if (dropped == 1) expect(backlog_bytes().most > limit / 8 * 7, "S3: a drop leaves less than seven eighths of the limit");
    for (auto& [name, channel] : channels) channel.erase(*rest.begin());
  }
  expect(!drops() || backlog_bytes().least <= limit || rest.size() == batch.size(), "S2: a Topic stays above its limit");
}

void Stock::redriven(const std::vector<Item>& copies, const Item* left_behind) {
  for (const Item& copy : copies) store(copy);
  Bytes bytes = backlog_bytes();
  const std::uint64_t room = terms_.limit_bytes / 4 * 3;
  expect(!drops() || copies.empty() || backlog().size() == 1 || bytes.least <= room,
         fmt::format("S4: a redrive fills {} bytes of a limit of {}", bytes.least, terms_.limit_bytes));
  if (left_behind == nullptr) return;
  if (bytes.most > 0) bytes.add(*left_behind);
  expect(drops() && room > 0 && bytes.most >= room, "S4: a redrive stops although there is room");
}

// --- Channels and history

std::vector<Stock::Ref> Stock::newest_first(const std::string& channel, std::int64_t since_ms) const {
  std::vector<Ref> refs;
  for (Ref ref = items_.size(); ref-- > 0 && items_[ref].sent_ms >= since_ms;)
    if (const Item& item = items_[ref]; !item.is_cancelled(channel))
      if (item.only_for.empty() || (item.only_for == channel && channels.contains(channel))) refs.push_back(ref);
  return refs;
}

Stock::Channel& Stock::route_to(const std::string& name) {
  if (auto unrouted = channels.extract("")) channels[name] = std::move(unrouted.mapped());
  return channels[name];
}

void Stock::channel_created(const std::string& name, std::uint64_t depth, std::uint64_t cut) {
  const std::vector<Ref> window = channels.contains("") ? std::vector<Ref>() : newest_first(name, 0);
  const std::uint64_t before = backlog_bytes().most, limit = terms_.limit_bytes;
  Channel& channel = route_to(name);
  const Channel held = channel;
  const auto bytes_with = [&](std::uint64_t newest) {
    channel = held;
    for (std::size_t i = 0; i < std::min<std::size_t>(newest, window.size()); ++i)
      channel[window[i]] = {items_[window[i]].due_ms};
    return backlog_bytes();
  };
  if (cut > 0) {
    Bytes whole = bytes_with(depth + cut);
    for (const Item& item : items_)  // As in a rewind, cancelled messages and the redriven copies of other Channels count.
      if (!item.only_for.empty() || item.is_cancelled(name)) whole.add(item);
    expect(drops() && whole.most > limit, "S3: a window is shortened although it fits");
  }
  const std::uint64_t after = bytes_with(depth).least;
  expect(!drops() || after <= std::max(before, cut > 0 ? limit / 8 * 7 : limit),
         "S3: a new Channel overfills a Topic that drops");
}

void Stock::channel_deleted(const std::string& name) {
  channels.erase(name);
  if (channels.empty()) channels[""];
}

void Stock::replayed(const Replay& replay, bool refused) {
  const std::size_t owed = newest_first(replay.channel, std::max(replay.since_ms, history_from_ms_)).size();
  expect(replay.messages >= owed, fmt::format("S5: a rewind reaches {} of {} messages of the history", replay.messages, owed));
  std::vector<Ref> range = newest_first(replay.channel, replay.since_ms);
  expect(replay.messages <= range.size(), fmt::format("S7: a rewind brings {} messages of {}", replay.messages, range.size()));
  range.resize(std::min<std::size_t>(replay.messages, range.size()));
  const auto before = channels;
  Channel& channel = route_to(replay.channel);
  for (const Ref ref : range) channel[ref] = {items_[ref].due_ms};
  expect(channel.size() == replay.depth,
         fmt::format("S6: a rewind announces a depth of {}, not {}", replay.depth, channel.size()));
  Bytes bytes = backlog_bytes();
  const std::uint64_t room = terms_.limit_bytes / 4 * 3;
  if (!refused) return expect(!drops() || bytes.least <= room, "S4: a rewind overfills a Topic that drops");
  for (const Item& item : items_)  // The manual says that cancelled messages and the copies of other Channels count here.
    if ((!item.only_for.empty() || item.is_cancelled(replay.channel)) && item.sent_ms >= replay.since_ms) bytes.add(item);
  expect(drops() && bytes.most > room, "S4: a rewind is refused although it fits");
  channels = before;
}

void Stock::declared(const Terms& terms, std::int64_t edited_ms) {
  graces_.push_back({terms_.keep_ms, edited_ms + 3'600'000});
  terms_ = terms;
}

void Stock::pass_time(std::int64_t now_ms) {
  std::int64_t keep_ms = terms_.keep_ms;
  for (const Grace& grace : graces_)
    if (now_ms < grace.until_ms) keep_ms = std::max(keep_ms, grace.keep_ms);
  history_from_ms_ = std::max(history_from_ms_, now_ms + 1 - keep_ms);
}

void Stock::expired_before(std::int64_t cutoff_ms) {
  history_from_ms_ = std::max(history_from_ms_, cutoff_ms);
  for (auto& [name, channel] : channels)
    std::erase_if(channel, [&](const auto& entry) { return items_[entry.first].sent_ms < cutoff_ms; });
}

void Stock::evicted(std::uint64_t oldest, std::int64_t now_ms) {
  history_from_ms_ = now_ms;
  for (auto& [name, channel] : channels) channel.erase(channel.begin(), channel.lower_bound(oldest));
}

std::uint64_t Stock::space_was_short(std::uint64_t reachable, std::int64_t now_ms) {
  pass_time(now_ms);
  const std::vector<Ref> history = newest_first("", history_from_ms_);
  Bytes lost;
  for (std::size_t i = reachable; i < history.size(); ++i) lost.add(items_[history[i]]);
  history_from_ms_ = now_ms;
  return lost.least;
}

}  // namespace rq::ledger
