#include "core/wire/tables.h"

namespace rq::wire {

Fields<ChannelCounts> fields_of(const ChannelCounts&) {
  using Row = ChannelCounts;
  static constexpr Field<Row> kFields[] = {
      field<&Row::name>("name", kRequired),
      field<&Row::depth>("depth", kRequired),
      field<&Row::message_count>("message_count"),
      field<&Row::in_flight_count>("in_flight_count", kRequired),
      field<&Row::deferred_count>("deferred_count", kRequired),
      field<&Row::requeue_count>("requeue_count"),
      field<&Row::timeout_count>("timeout_count"),
      field<&Row::paused>("paused", kRequired),
      field<&Row::ephemeral>("ephemeral"),
      field<&Row::provisional>("provisional", kIfSet),
      field<&Row::pause_pending>("pause_pending", kIfSet),
      field<&Row::ack_cursor>("ack_cursor"),
      field<&Row::ack_gap>("ack_gap"),
      field<&Row::client_count>("client_count", kAdded),
      field<&Row::waiting_seconds>("waiting_seconds", kAdded),
      field<&Row::timeouts_since_finish>("timeouts_since_finish", kAdded),
      field<&Row::blocked_by_ack_window>("blocked_by_ack_window", kAdded),
      field<&Row::oldest_unfinished_ms>("oldest_unfinished_at_ms", kAdded),
  };
  return kFields;
}

Fields<TopicFigures> fields_of(const TopicFigures&) {
  using Row = TopicFigures;
  static constexpr Field<Row> kFields[] = {
      field<&Row::name>("name", kRequired),
      field<&Row::paused>("paused", kRequired),
      policy_fields<&Row::policy, DeliveryPolicy::NoTtl::null>(),
      field<&Row::policy_pending>("policy_pending", kIfSet),
      field<&Row::pause_pending>("pause_pending", kIfSet),
      field<&Row::ttl_discarded_messages>("ttl_discarded_messages"),
      field<&Row::published_count>("published_count"),
      field<&Row::message_count>("message_count", kRequired),
      field<&Row::segment_count>("segment_count"),
      field<&Row::segment_bytes>("segment_bytes"),
      field<&Row::last_durable_position>("last_durable_position"),
      field<&Row::unsynced_messages>("unsynced_messages"),
      field<&Row::unsynced_bytes>("unsynced_bytes"),
      field<&Row::sync_lag_ms>("sync_lag_ms"),
      field<&Row::unrouted_depth>("unrouted_depth", kAdded),
      field<&Row::oldest_unrouted_ms>("oldest_unrouted_at_ms", kAdded),
  };
  return kFields;
}

Fields<TopicCounts> fields_of(const TopicCounts&) {
  using Row = TopicCounts;
  static constexpr Field<Row> kFields[] = {
      base_fields<TopicFigures, Row>(),
      field<&Row::channels>("channels", kRequired),
  };
  return kFields;
}

Fields<Statistics> fields_of(const Statistics&) {
  using Row = Statistics;
  static constexpr Field<Row> kFields[] = {
      field<&Row::complete>("complete"),
      field<&Row::node_id>("node_id"),
      field<&Row::collected_at_ms>("collected_at_ms"),
      field<&Row::tail>("tail", kAdded),
      field<&Row::start_id>("start_id", kAdded),
      field<&Row::topics>("topics", kRequired),
  };
  return kFields;
}

Fields<RegistryHead> fields_of(const RegistryHead&) {
  using Row = RegistryHead;
  static constexpr Field<Row> kFields[] = {
      field<&Row::format>("format", kRequired),    field<&Row::revision>("revision", kRequired),
      field<&Row::start_id>("start_id", kAdded),   field<&Row::node_id>("node_id", kRequired),
      field<&Row::ready>("ready", kRequired),      field<&Row::publish_ready>("publish_ready"),
      field<&Row::consume_ready>("consume_ready"),
  };
  return kFields;
}

Fields<RegistryTopic> fields_of(const RegistryTopic&) {
  using Row = RegistryTopic;
  static constexpr Field<Row> kFields[] = {
      field<&Row::name>("name", kRequired),
      field<&Row::paused>("paused"),
      field<&Row::channels>("channels"),
      field<&Row::stored_messages>("stored_messages"),
      policy_fields<&Row::policy, DeliveryPolicy::NoTtl::omitted>(),
      field<&Row::policy_pending>("policy_pending", kIfSet),
      field<&Row::pause_pending>("pause_pending", kIfSet),
      field<&Row::paused_channels>("paused_channels", kIfSet),
      field<&Row::pause_pending_channels>("pause_pending_channels", kIfSet),
  };
  return kFields;
}

Fields<Registry> fields_of(const Registry&) {
  using Row = Registry;
  static constexpr Field<Row> kFields[] = {
      part_fields<&Row::head>(),
      field<&Row::broadcast_address>("broadcast_address", kRequired),
      field<&Row::tcp_port>("tcp_port", kRequired),
      field<&Row::http_port>("http_port", kRequired),
      field<&Row::stored_messages>("stored_messages"),
      field<&Row::depth>("depth"),
      field<&Row::in_flight>("in_flight"),
      field<&Row::tail>("tail", kAdded),
      field<&Row::channel_pauses>("channel_pauses", kAdded),
      field<&Row::topics>("topics", kRequired),
      field<&Row::compatibility>("compatibility"),
  };
  return kFields;
}

Fields<Owners> fields_of(const Owners&) {
  using Row = Owners;
  static constexpr Field<Row> kFields[] = {
      field<&Row::revision>("revision", kRequired),
      field<&Row::complete>("complete", kRequired),
      field<&Row::age_ms>("age_ms", kRequired),
      field<&Row::channel_pauses>("channel_pauses", kAdded),
      field<&Row::topics>("topics"),
  };
  return kFields;
}

Fields<Capabilities> fields_of(const Capabilities&) {
  using Row = Capabilities;
  static constexpr Field<Row> kFields[] = {
      field<&Row::version>("binary_version"),
      field<&Row::format>("data_format"),
      field<&Row::least_reader>("minimum_reader_feature_level"),
      field<&Row::most_reader>("maximum_reader_feature_level"),
      field<&Row::most_writer>("maximum_writer_feature_level"),
      field<&Row::message_bytes>("maximum_message_bytes", kAdded),
      field<&Row::batch_bytes>("maximum_batch_bytes", kAdded),
      field<&Row::live_feed>("websocket_ttl_live_v1", kAdded),
      field<&Row::kodo_gateway>("kodo_gateway_v1", kAdded),
  };
  return kFields;
}

Fields<StoredLevels> fields_of(const StoredLevels&) {
  using Row = StoredLevels;
  static constexpr Field<Row> kFields[] = {
      field<&Row::format>("data_format"),
      field<&Row::level>("active_writer_feature_level"),
      field<&Row::least_reader>("minimum_reader_feature_level"),
      field<&Row::generation>("generation"),
  };
  return kFields;
}

Fields<ProcessState> fields_of(const ProcessState&) {
  using Row = ProcessState;
  static constexpr Field<Row> kFields[] = {
      field<&Row::previous_token_in_use>("previous_registry_token_in_use", kAdded),
      field<&Row::config_crc32c>("config_crc32c", kAdded),
  };
  return kFields;
}

Fields<BrokerCapabilities> fields_of(const BrokerCapabilities&) {
  using Row = BrokerCapabilities;
  static constexpr Field<Row> kFields[] = {
      field<&Row::binary>("binary", kRequired),
      field<&Row::storage>("storage", kRequired),
      field<&Row::process>("process", kAdded),
  };
  return kFields;
}

Fields<Holding> fields_of(const Holding&) {
  using Row = Holding;
  static constexpr Field<Row> kFields[] = {
      field<&Row::topic>("topic"),
      field<&Row::channel>("channel", kIfSet),
      field<&Row::messages>("messages"),
      field<&Row::channels>("channels", kAdded),
      field<&Row::deferred>("deferred", kAdded),
      field<&Row::consumers>("consumers", kAdded),
      field<&Row::paused>("paused", kAdded),
      field<&Row::client_id>("client_id", kAdded),
      field<&Row::remote_address>("remote_address", kAdded),
  };
  return kFields;
}

Fields<DrainState> fields_of(const DrainState&) {
  using Row = DrainState;
  static constexpr Field<Row> kFields[] = {
      field<&Row::draining>("draining", kRequired),
      field<&Row::frozen>("delivery_frozen"),
      field<&Row::quiesced>("quiesced"),
      field<&Row::empty>("empty"),
      field<&Row::drained>("drained", kRequired),
      field<&Row::stored_messages>("stored_messages"),
      field<&Row::depth>("depth"),
      field<&Row::in_flight>("in_flight"),
      field<&Row::publish_inflight_bytes>("publish_inflight_bytes"),
      field<&Row::delivery_inflight_bytes>("delivery_inflight_bytes"),
      field<&Row::holding>("holding", kAdded),
      field<&Row::in_flight_at>("in_flight_at", kAdded),
  };
  return kFields;
}

}  // namespace rq::wire
