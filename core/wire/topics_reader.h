// JSON targets for the list of Topics in a Broker's statistics. Call sort_by_name() on the result.
#pragma once

#include <string>
#include <vector>

#include "core/wire/json_rows.h"
#include "core/wire/topic_stats.h"

namespace rq::wire {

class ChannelsReader final : public Rows<ChannelCounts> {
 public:
  ChannelsReader() {
    need("name", name_);
    need("depth", numbers_[0]);
    add("message_count", numbers_[1]);
    need("in_flight_count", numbers_[2]);
    need("deferred_count", numbers_[3]);
    add("requeue_count", numbers_[4]);
    add("timeout_count", numbers_[5]);
    add("ack_cursor", numbers_[6]);
    add("ack_gap", numbers_[7]);
    need("paused", flags_[0]);
    add("ephemeral", flags_[1]);
    add("oldest_unfinished_at_ms", optional_[0]);
    add("client_count", optional_[1]);
    add("waiting_seconds", optional_[2]);
    add("timeouts_since_finish", numbers_[8]);
    add("provisional", flags_[2]);
    add("blocked_by_ack_window", flags_[3]);
    add("pause_pending", flags_[4]);
  }
  void into(std::vector<ChannelCounts>& list) { out_ = &list; }

 private:
  JsonText name_{current_.name};
  JsonUnsigned numbers_[9] = {
      JsonUnsigned(current_.depth),      JsonUnsigned(current_.message_count), JsonUnsigned(current_.in_flight),
      JsonUnsigned(current_.deferred),   JsonUnsigned(current_.requeued),      JsonUnsigned(current_.timed_out),
      JsonUnsigned(current_.ack_cursor), JsonUnsigned(current_.ack_gap),       JsonUnsigned(current_.timeouts_since_finish)};
  JsonBool flags_[5] = {JsonBool(current_.paused), JsonBool(current_.ephemeral), JsonBool(current_.provisional),
                        JsonBool(current_.blocked), JsonBool(current_.pause_pending)};
  JsonOptionalUnsigned optional_[3] = {JsonOptionalUnsigned(current_.oldest_ms), JsonOptionalUnsigned(current_.clients),
                                       JsonOptionalUnsigned(current_.waiting_seconds)};
};

class TopicsReader final : public Rows<TopicCounts> {
 public:
  explicit TopicsReader(std::vector<TopicCounts>& list) {
    out_ = &list;
    need("name", name_);
    need("paused", paused_);
    add("policy_pending", policy_pending_);
    add("pause_pending", pause_pending_);
    add("delivery_mode", mode_);
    add("message_ttl_seconds", ttl_);
    add("ttl_discarded_messages", numbers_[0]);
    add("published_count", numbers_[1]);
    need("message_count", numbers_[2]);
    add("segment_count", numbers_[3]);
    add("segment_bytes", numbers_[4]);
    add("last_durable_position", numbers_[5]);
    add("unsynced_messages", numbers_[6]);
    add("unsynced_bytes", numbers_[7]);
    add("sync_lag_ms", numbers_[8]);
    add("unrouted_depth", unrouted_);
    add("oldest_unrouted_at_ms", oldest_unrouted_);
    need("channels", channels_);
  }

 private:
  void begin() override { channels_.into(current_.channels); }
  void end() override {
    current_.policy =
        DeliveryPolicy::parse(std::exchange(mode_text_, {}), std::exchange(ttl_seconds_, {})).value_or(DeliveryPolicy{});
  }
  std::string mode_text_;
  std::optional<std::uint64_t> ttl_seconds_;
  JsonText name_{current_.name}, mode_{mode_text_};
  JsonBool paused_{current_.paused}, policy_pending_{current_.policy_pending}, pause_pending_{current_.pause_pending};
  JsonOptionalUnsigned ttl_{ttl_seconds_}, unrouted_{current_.unrouted_depth}, oldest_unrouted_{current_.oldest_unrouted_ms};
  JsonUnsigned numbers_[9] = {JsonUnsigned(current_.ttl_discarded),
                              JsonUnsigned(current_.published),
                              JsonUnsigned(current_.stored),
                              JsonUnsigned(current_.segments),
                              JsonUnsigned(current_.segment_bytes),
                              JsonUnsigned(current_.last_durable_position),
                              JsonUnsigned(current_.unsynced_messages),
                              JsonUnsigned(current_.unsynced_bytes),
                              JsonUnsigned(current_.sync_lag_ms)};
  ChannelsReader channels_;
};

}  // namespace rq::wire
