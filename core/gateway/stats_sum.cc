#include "core/gateway/stats_sum.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/monotonic_resource.hpp>
#include <boost/json/parser.hpp>
#include <boost/json/serialize.hpp>
#include <iterator>
#include <span>

#include "core/base/json_writer.h"
#include "core/base/text.h"
#include "core/nsq/identify.h"

namespace rq::gateway {
namespace {

// Reads the members of one JSON object, and clears `valid` if the object or a member has the wrong type.
class StatsRow {
 public:
  StatsRow(const boost::json::value& value, bool& valid) : object_(value.if_object()), valid_(valid) {
    require(object_ != nullptr);
  }

  std::uint64_t number(std::string_view key) const {
    const boost::json::value* value = find(key);
    if (value == nullptr) return 0;
    if (value->is_uint64()) return value->get_uint64();
    return require(value->is_int64() && value->get_int64() >= 0) ? static_cast<std::uint64_t>(value->get_int64()) : 0;
  }
  bool flag(std::string_view key) const {
    const boost::json::value* value = find(key);
    return value != nullptr && require(value->is_bool()) && value->get_bool();
  }
  std::span<const boost::json::value> list(std::string_view key) const {
    const boost::json::value* value = find(key);
    if (value == nullptr || !require(value->is_array())) return {};
    return {value->get_array().data(), value->get_array().size()};
  }
  // The member `key`, or else "name". One of them is required.
  std::string name(std::string_view key) const {
    for (const boost::json::value* value : {find(key), find("name")}) {
      if (value != nullptr && require(value->is_string()) && !value->get_string().empty())
        return {value->get_string().data(), value->get_string().size()};
    }
    require(false);
    return {};
  }
  void add_to(std::span<std::uint64_t> sums, std::span<const std::string_view> keys) const {
    for (std::size_t i = 0; i < keys.size(); ++i) sums[i] += std::min(number(keys[i]), UINT64_MAX - sums[i]);
  }

 private:
  bool require(bool condition) const {
    valid_ = valid_ && condition;
    return condition;
  }
  const boost::json::value* find(std::string_view key) const {
    const boost::json::value* value = object_ == nullptr ? nullptr : object_->if_contains({key.data(), key.size()});
    return value == nullptr || value->is_null() ? nullptr : value;
  }

  const boost::json::object* object_;
  bool& valid_;
};

// Takes a JSON text apart value by value. As one tree, a document would need several times its own size.
class StatsText {
 public:
  explicit StatsText(std::string_view text) : rest_(text) {}

  bool take(char mark) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
    if (!rest_.starts_with(mark)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  boost::json::value value(bool& valid) {
    boost::system::error_code error;
    parser_.reset(boost::json::make_shared_resource<boost::json::monotonic_resource>());
    rest_.remove_prefix(parser_.write_some(rest_.data(), rest_.size(), error));
    valid = valid && !error;
    return error ? boost::json::value() : parser_.release();
  }
  // Calls `item` at each member or element, until `close` is taken.
  template <class Item>
  void each(char close, bool& valid, const Item& item) {
    if (take(close)) return;
    do item();
    while (valid && take(','));
    valid = valid && take(close);
  }
  bool ended() const { return trimmed(rest_, " \t\r\n").empty(); }

 private:
  std::string_view rest_;
  boost::json::parser parser_;
};

void add_channel(StatsSum::Channel& sum, const StatsRow& row) {
  row.add_to(sum.counters, StatsSum::kChannelCounters);
  sum.paused = row.flag("paused") || sum.paused;
  sum.blocked = row.flag("blocked_by_ack_window") || sum.blocked;
  for (const boost::json::value& client : row.list("clients")) {
    if (!sum.clients.empty()) sum.clients += ',';
    sum.clients += boost::json::serialize(client);
  }
}

// Opens an object with the members that Topics and Channels share. nsqadmin fails without the latency object.
void open_row(std::string& out, std::string_view name_key, const std::string& name, std::span<const std::string_view> keys,
              std::span<const std::uint64_t> counters, bool paused) {
  const auto to = std::back_inserter(out);
  fmt::format_to(to, R"({}{{"{}":{},"name":{})", out.back() == '[' ? "" : ",", name_key, rq::json_quoted(name),
                 rq::json_quoted(name));
  for (std::size_t i = 0; i < keys.size(); ++i) fmt::format_to(to, R"(,"{}":{})", keys[i], counters[i]);
  fmt::format_to(to, R"(,"paused":{},"e2e_processing_latency":{{"count":0,"percentiles":null}})", paused);
}

}  // namespace

bool StatsSum::add(ConstBuf json) {
  StatsText text(text_of(json));
  bool valid = text.take('{'), has_topics = false;
  const auto add_topic = [&] {
    const boost::json::value topic_value = text.value(valid);
    const StatsRow row(topic_value, valid);
    Topic& topic = topics_[row.name("topic_name")];
    row.add_to(topic.counters, kTopicCounters);
    topic.paused = row.flag("paused") || topic.paused;
    for (const boost::json::value& channel_value : row.list("channels")) {
      const StatsRow channel(channel_value, valid);
      add_channel(topic.channels[channel.name("channel_name")], channel);
    }
  };
  text.each('}', valid, [&] {
    const boost::json::value key = text.value(valid);
    valid = valid && key.is_string() && text.take(':');
    if (!valid) return;
    const bool is_topics = key.get_string() == "topics";
    has_topics = has_topics || is_topics;
    if (is_topics && text.take('[')) return text.each(']', valid, add_topic);
    const boost::json::value member = boost::json::object{{key.get_string(), text.value(valid)}};
    const StatsRow broker(member, valid);
    broker.list("topics");  // It may be null.
    if (const std::uint64_t start = broker.number("start_time"); start > 0 && (start_time_ == 0 || start < start_time_))
      start_time_ = start;
  });
  return valid && has_topics && text.ended();
}

std::string StatsSum::json(WallTime now) const {
  const std::uint64_t start = start_time_ > 0 ? start_time_ : static_cast<std::uint64_t>(now.ns / kSecond);
  std::string out =
      fmt::format(R"({{"version":{},"health":"OK","start_time":{},"topics":[)", rq::json_quoted(nsq::server_version()), start);
  for (const auto& [topic_name, topic] : topics_) {
    open_row(out, "topic_name", topic_name, kTopicCounters, topic.counters, topic.paused);
    out += R"(,"channels":[)";
    for (const auto& [name, channel] : topic.channels) {
      open_row(out, "channel_name", name, kChannelCounters, channel.counters, channel.paused);
      fmt::format_to(std::back_inserter(out), R"(,"blocked_by_ack_window":{},"clients":[{}]}})", channel.blocked,
                     channel.clients);
    }
    out += "]}";
  }
  out += "]}";
  return out;
}

}  // namespace rq::gateway
