#include "core/wire/tables.h"

namespace rq::wire {

constexpr Field<LostWorker> kLostWorkerFields[] = {
    field<&LostWorker::host>("host"),
    field<&LostWorker::user_agent>("user_agent"),
    field<&LostWorker::jobs>("jobs"),
    field<&LostWorker::first_seen_at_ms>("first_seen_at_ms", kIfSet),
    field<&LostWorker::received_at_ms>("received_at_ms"),
    field<&LostWorker::missed_at_ms>("missed_at_ms"),
    field<&LostWorker::heard_at_ms>("heard_at_ms"),
    field<&LostWorker::expired_seconds>("expired_seconds"),
    field<&LostWorker::renews>("renews", kIfSet),
};
Fields<LostWorker> fields_of(const LostWorker&) { return kLostWorkerFields; }

constexpr Field<ChannelCounts> kChannelCountsFields[] = {
    field<&ChannelCounts::name>("name", kRequired),
    field<&ChannelCounts::depth>("depth", kRequired),
    field<&ChannelCounts::message_count>("message_count"),
    field<&ChannelCounts::in_flight_count>("in_flight_count", kRequired),
    field<&ChannelCounts::deferred_count>("deferred_count", kRequired),
    field<&ChannelCounts::requeue_count>("requeue_count"),
    field<&ChannelCounts::timeout_count>("timeout_count"),
    field<&ChannelCounts::paused>("paused", kRequired),
    field<&ChannelCounts::ephemeral>("ephemeral"),
    field<&ChannelCounts::provisional>("provisional", kIfSet),
    field<&ChannelCounts::owner_absent>("owner_absent", kIfSet),
    field<&ChannelCounts::pause_pending>("pause_pending", kIfSet),
    field<&ChannelCounts::ack_cursor>("ack_cursor"),
    field<&ChannelCounts::ack_gap>("ack_gap"),
    field<&ChannelCounts::gap_percent>("gap_percent", kIfSet),
    field<&ChannelCounts::delay_gaps>("delay_gaps", kIfSet),
    field<&ChannelCounts::key_gaps>("key_gaps", kIfSet),
    field<&ChannelCounts::requeue_gaps>("requeue_gaps", kIfSet),
    field<&ChannelCounts::client_count>("client_count", kDetail),
    field<&ChannelCounts::proxied_clients>("proxied_clients", kIfSet),
    field<&ChannelCounts::http_clients>("http_clients", kIfSet),
    field<&ChannelCounts::last_receive_seconds>("last_receive_seconds", kIfSet),
    field<&ChannelCounts::rate_per_hour>("rate_per_hour", kIfSet),
    field<&ChannelCounts::unready_seconds>("unready_seconds", kIfSet),
    field<&ChannelCounts::ready_seconds>("ready_seconds", kIfSet),
    field<&ChannelCounts::last_finish_seconds>("last_finish_seconds", kIfSet),
    field<&ChannelCounts::lost_consumers>("lost_consumers", kIfSet),
    field<&ChannelCounts::first_lost_seconds>("first_lost_seconds", kIfSet),
    field<&ChannelCounts::last_lost_seconds>("last_lost_seconds", kIfSet),
    field<&ChannelCounts::oldest_lease_seconds>("oldest_lease_seconds", kIfSet),
    field<&ChannelCounts::last_lease_seconds>("last_lease_seconds", kIfSet),
    field<&ChannelCounts::expiry_rounds>("expiry_rounds", kIfSet),
    field<&ChannelCounts::first_expiry_seconds>("first_expiry_seconds", kIfSet),
    field<&ChannelCounts::last_expiry_seconds>("last_expiry_seconds", kIfSet),
    field<&ChannelCounts::job_ms>("job_ms", kIfSet),
    field<&ChannelCounts::longest_job_ms>("longest_job_ms", kIfSet),
    field<&ChannelCounts::timed_jobs>("timed_jobs", kIfSet),
    field<&ChannelCounts::max_lease_seconds>("max_lease_seconds", kIfSet),
    field<&ChannelCounts::silent_jobs>("silent_jobs", kIfSet),
    field<&ChannelCounts::lost_workers>("lost_workers", kIfSet),
    field<&ChannelCounts::fsync_wait_ms>("fsync_wait_ms", kIfSet),
    field<&ChannelCounts::waiting_seconds>("waiting_seconds", kDetail),
    field<&ChannelCounts::timeouts_since_finish>("timeouts_since_finish", kDetail),
    field<&ChannelCounts::unanswered_seconds>("unanswered_seconds", kIfSet),
    field<&ChannelCounts::requeues_since_finish>("requeues_since_finish", kIfSet),
    field<&ChannelCounts::requeuing_seconds>("requeuing_seconds", kIfSet),
    field<&ChannelCounts::blocked_by_ack_window>("blocked_by_ack_window", kDetail),
    field<&ChannelCounts::dead_letters_refused>("dead_letters_refused", kIfSet),
    field<&ChannelCounts::dead_letters_pending>("dead_letters_pending", kIfSet),
    field<&ChannelCounts::oldest_unfinished_ms>("oldest_unfinished_at_ms", kIfSet),
    field<&ChannelCounts::declared>("declared", kIfSet),
    field<&ChannelCounts::max_deliveries>("max_deliveries", kIfSet),
    field<&ChannelCounts::rate>("rate", kIfSet),
    field<&ChannelCounts::max_running>("max_running", kIfSet),
    field<&ChannelCounts::limited_by>("limited_by", kIfSet),
    field<&ChannelCounts::move_waits_for>("move_waits_for", kIfSet),
    field<&ChannelCounts::move_node_id>("move_node_id", kIfSet),
    field<&ChannelCounts::max_running_per_key>("max_running_per_key", kIfSet),
    field<&ChannelCounts::waiting_for_key>("waiting_for_key", kIfSet),
    field<&ChannelCounts::rate_per_key>("rate_per_key", kIfSet),
    field<&ChannelCounts::blocked_keys>("blocked_keys", kIfSet),
    field<&ChannelCounts::key_blocker_id>("key_blocker_id", kIfSet),
    field<&ChannelCounts::key_blocker_attempts>("key_blocker_attempts", kIfSet),
    field<&ChannelCounts::key_blocker_waiting>("key_blocker_waiting", kIfSet),
};
Fields<ChannelCounts> fields_of(const ChannelCounts&) { return kChannelCountsFields; }

constexpr Field<DeclaredFigures> kDeclaredFiguresFields[] = {
    field<&DeclaredFigures::entry>("entry"),
    field<&DeclaredFigures::max_backlog_bytes>("max_backlog_bytes"),
    field<&DeclaredFigures::backlog_bytes>("backlog_bytes"),
    field<&DeclaredFigures::drop_oldest>("drop_oldest"),
    field<&DeclaredFigures::refused_publishes>("refused_publishes"),
    field<&DeclaredFigures::dropped_messages>("dropped_messages"),
    field<&DeclaredFigures::dropped_at_ms>("dropped_at_ms", kIfSet),
    field<&DeclaredFigures::keep_finished_seconds>("keep_finished_seconds"),
    field<&DeclaredFigures::ttl_seconds>("ttl_seconds"),
    field<&DeclaredFigures::rewindable_since_ms>("rewindable_since_ms"),
    field<&DeclaredFigures::counts_from_position>("counts_from_position", kIfSet),
    field<&DeclaredFigures::counts_from_id>("counts_from_id", kIfSet),
    field<&DeclaredFigures::max_lease_seconds>("max_lease_seconds", kIfSet),
    field<&DeclaredFigures::home>("home", kIfSet),
    field<&DeclaredFigures::schedule>("schedule", kIfSet),
    field<&DeclaredFigures::next_tick_at_ms>("next_tick_at_ms", kIfSet),
    field<&DeclaredFigures::last_timestamp_ms>("last_timestamp_ms", kIfSet),
    field<&DeclaredFigures::time_zone>("time_zone", kIfSet),
    field<&DeclaredFigures::unique_seconds>("unique_seconds", kIfSet),
    field<&DeclaredFigures::unique_bytes>("unique_bytes", kIfSet),
    field<&DeclaredFigures::duplicate_messages>("duplicate_messages", kIfSet),
    field<&DeclaredFigures::replaced_messages>("replaced_messages", kIfSet),
    field<&DeclaredFigures::sources>("sources", kIfSet),
    field<&DeclaredFigures::last_tick_at_ms>("last_tick_at_ms", kIfSet),
    field<&DeclaredFigures::last_tick_id>("last_tick_id", kIfSet),
    field<&DeclaredFigures::skipped_ticks>("skipped_ticks", kIfSet),
    field<&DeclaredFigures::last_skipped_at_ms>("last_skipped_at_ms", kIfSet),
};
Fields<DeclaredFigures> fields_of(const DeclaredFigures&) { return kDeclaredFiguresFields; }

constexpr Field<Home> kHomeFields[] = {
    field<&Home::node_id>("node_id"),
    field<&Home::topic>("topic"),
    field<&Home::here>("here", kIfSet),
    field<&Home::entries>("entries", kIfSet),
    field<&Home::entry_count>("entry_count", kIfSet),
};
Fields<Home> fields_of(const Home&) { return kHomeFields; }

constexpr Field<Rewound> kRewoundFields[] = {
    field<&Rewound::messages>("messages", kRequired),
    field<&Rewound::finished>("finished"),
    field<&Rewound::depth>("depth"),
    field<&Rewound::reached_ms>("reached_ms", kRequired),
    field<&Rewound::complete>("complete"),
    field<&Rewound::created>("created"),
    field<&Rewound::backlog_bytes>("backlog_bytes"),
    field<&Rewound::max_backlog_bytes>("max_backlog_bytes"),
    field<&Rewound::drop_oldest>("drop_oldest"),
    field<&Rewound::beyond_retention>("beyond_retention"),
    field<&Rewound::overfills>("overfills", kIfSet),
    field<&Rewound::fits_since_ms>("fits_since_ms", kIfSet),
    field<&Rewound::long_delays>("long_delays", kIfSet),
};
Fields<Rewound> fields_of(const Rewound&) { return kRewoundFields; }

constexpr Field<TopicFigures> kTopicFiguresFields[] = {
    field<&TopicFigures::name>("name", kRequired),
    field<&TopicFigures::paused>("paused", kRequired),
    policy_fields<&TopicFigures::policy, DeliveryPolicy::NoTtl::null>(),
    field<&TopicFigures::policy_pending>("policy_pending", kIfSet),
    field<&TopicFigures::pause_pending>("pause_pending", kIfSet),
    field<&TopicFigures::ttl_discarded_messages>("ttl_discarded_messages"),
    field<&TopicFigures::published_count>("published_count"),
    field<&TopicFigures::message_count>("message_count", kRequired),
    field<&TopicFigures::segment_count>("segment_count"),
    field<&TopicFigures::segment_bytes>("segment_bytes"),
    field<&TopicFigures::last_durable_position>("last_durable_position"),
    field<&TopicFigures::unsynced_messages>("unsynced_messages"),
    field<&TopicFigures::unsynced_bytes>("unsynced_bytes"),
    field<&TopicFigures::sync_lag_ms>("sync_lag_ms"),
    field<&TopicFigures::unrouted_depth>("unrouted_depth", kDetail),
    field<&TopicFigures::oldest_unrouted_ms>("oldest_unrouted_at_ms", kIfSet),
    field<&TopicFigures::declared>("declared", kIfSet),
    field<&TopicFigures::history_shortens_at_ms>("history_shortens_at_ms", kIfSet),
    field<&TopicFigures::history_released_through_ms>("history_released_through_ms", kIfSet),
    field<&TopicFigures::ephemeral_channels_consume>("ephemeral_channels_consume", kIfSet),
    field<&TopicFigures::kept_for_lookupd_channel>("kept_for_lookupd_channel", kIfSet),
};
Fields<TopicFigures> fields_of(const TopicFigures&) { return kTopicFiguresFields; }

constexpr Field<TopicCounts> kTopicCountsFields[] = {
    base_fields<TopicFigures, TopicCounts>(),
    field<&TopicCounts::channels>("channels", kRequired),
};
Fields<TopicCounts> fields_of(const TopicCounts&) { return kTopicCountsFields; }

constexpr Field<Statistics> kStatisticsFields[] = {
    field<&Statistics::complete>("complete"),
    field<&Statistics::node_id>("node_id"),
    field<&Statistics::collected_at_ms>("collected_at_ms"),
    field<&Statistics::tail>("tail"),
    field<&Statistics::start_id>("start_id"),
    field<&Statistics::topics>("topics", kRequired),
    field<&Statistics::disk_total_bytes>("disk_total_bytes"),
    field<&Statistics::disk_available_bytes>("disk_available_bytes"),
    field<&Statistics::dead_letter_suffix>("dead_letter_suffix"),
    field<&Statistics::dropped_trace_contexts>("dropped_trace_contexts", kIfSet),
};
Fields<Statistics> fields_of(const Statistics&) { return kStatisticsFields; }

constexpr Field<BacklogTotals> kBacklogTotalsFields[] = {
    field<&BacklogTotals::stored>("stored_messages"),
    field<&BacklogTotals::waiting>("waiting"),
    field<&BacklogTotals::in_flight>("in_flight"),
    field<&BacklogTotals::deferred>("deferred"),
};
Fields<BacklogTotals> fields_of(const BacklogTotals&) { return kBacklogTotalsFields; }

constexpr Field<RegistryHead> kRegistryHeadFields[] = {
    field<&RegistryHead::format>("format", kRequired),      field<&RegistryHead::revision>("revision", kRequired),
    field<&RegistryHead::start_id>("start_id", kIfSet),     field<&RegistryHead::node_id>("node_id", kRequired),
    field<&RegistryHead::ready>("ready", kRequired),        field<&RegistryHead::publish_ready>("publish_ready"),
    field<&RegistryHead::consume_ready>("consume_ready"),   field<&RegistryHead::stalled>("stalled", kIfSet),
    field<&RegistryHead::new_data>("new_data", kIfSet),     field<&RegistryHead::drained>("drained", kIfSet),
    field<&RegistryHead::shares>("reports_shares", kIfSet),
};
Fields<RegistryHead> fields_of(const RegistryHead&) { return kRegistryHeadFields; }

constexpr Field<Claim> kClaimFields[] = {
    field<&Claim::channel>("channel", kRequired),
    field<&Claim::ticket>("ticket", kIfSet),
    field<&Claim::holds>("holds", kIfSet),
    field<&Claim::beat>("beat", kIfSet),
};
Fields<Claim> fields_of(const Claim&) { return kClaimFields; }

constexpr Field<Share> kShareFields[] = {
    field<&Share::node_id>("node_id", kRequired), field<&Share::home>("home", kIfSet),
    field<&Share::arriving>("arriving", kIfSet),  field<&Share::claims>("claims", kIfSet),
    field<&Share::schedule>("schedule", kIfSet),  field<&Share::ticks_after>("ticks_after", kIfSet),
};
Fields<Share> fields_of(const Share&) { return kShareFields; }

constexpr Field<RegistryTopic> kRegistryTopicFields[] = {
    field<&RegistryTopic::name>("name", kRequired),
    field<&RegistryTopic::paused>("paused"),
    field<&RegistryTopic::channels>("channels"),
    field<&RegistryTopic::stored_messages>("stored_messages"),
    policy_fields<&RegistryTopic::policy, DeliveryPolicy::NoTtl::omitted>(),
    field<&RegistryTopic::policy_pending>("policy_pending", kIfSet),
    field<&RegistryTopic::pause_pending>("pause_pending", kIfSet),
    field<&RegistryTopic::paused_channels>("paused_channels", kIfSet),
    field<&RegistryTopic::pause_pending_channels>("pause_pending_channels", kIfSet),
    field<&RegistryTopic::absent_channels>("absent_channels", kIfSet),
    field<&RegistryTopic::shares>("shares", kIfSet),
};
Fields<RegistryTopic> fields_of(const RegistryTopic&) { return kRegistryTopicFields; }

constexpr Field<Registry> kRegistryFields[] = {
    part_fields<&Registry::head>(),
    field<&Registry::broadcast_address>("broadcast_address", kRequired),
    field<&Registry::tcp_port>("tcp_port", kRequired),
    field<&Registry::http_port>("http_port", kRequired),
    field<&Registry::stored_messages>("stored_messages"),
    field<&Registry::depth>("depth"),
    field<&Registry::in_flight>("in_flight"),
    field<&Registry::tail>("tail"),
    field<&Registry::topics>("topics", kRequired),
    field<&Registry::compatibility>("compatibility"),
};
Fields<Registry> fields_of(const Registry&) { return kRegistryFields; }

constexpr Field<Owners> kOwnersFields[] = {
    field<&Owners::revision>("revision", kRequired),
    field<&Owners::complete>("complete", kRequired),
    field<&Owners::age_ms>("age_ms", kRequired),
    field<&Owners::brokers>("brokers"),
    field<&Owners::topics>("topics"),
};
Fields<Owners> fields_of(const Owners&) { return kOwnersFields; }

constexpr Field<Capabilities> kCapabilitiesFields[] = {
    field<&Capabilities::version>("binary_version"),
    field<&Capabilities::format>("data_format"),
    field<&Capabilities::least_reader>("minimum_reader_feature_level"),
    field<&Capabilities::most_reader>("maximum_reader_feature_level"),
    field<&Capabilities::most_writer>("maximum_writer_feature_level"),
    field<&Capabilities::message_bytes>("maximum_message_bytes"),
    field<&Capabilities::batch_bytes>("maximum_batch_bytes"),
    field<&Capabilities::live_feed>("websocket_ttl_live_v1"),
    field<&Capabilities::kodo_gateway>("kodo_gateway_v1"),
    field<&Capabilities::users_file>("users_file_v1", kIfSet),
    field<&Capabilities::time_zones>("time_zones_v1", kIfSet),
};
Fields<Capabilities> fields_of(const Capabilities&) { return kCapabilitiesFields; }

constexpr Field<StoredLevels> kStoredLevelsFields[] = {
    field<&StoredLevels::format>("data_format"),
    field<&StoredLevels::level>("active_writer_feature_level"),
    field<&StoredLevels::least_reader>("minimum_reader_feature_level"),
    field<&StoredLevels::generation>("generation"),
};
Fields<StoredLevels> fields_of(const StoredLevels&) { return kStoredLevelsFields; }

constexpr Field<ProcessState> kProcessStateFields[] = {
    field<&ProcessState::previous_token_in_use>("previous_registry_token_in_use"),
    field<&ProcessState::config_crc32c>("config_crc32c"),
    field<&ProcessState::topics_crc32c>("topics_crc32c", kIfSet),
    field<&ProcessState::topics_error>("topics_error", kIfSet),
    field<&ProcessState::users_crc32c>("users_crc32c", kIfSet),
    field<&ProcessState::admits_nobody>("admits_nobody", kIfSet),
    field<&ProcessState::certificate_lacks>("certificate_lacks", kIfSet),
};
Fields<ProcessState> fields_of(const ProcessState&) { return kProcessStateFields; }

constexpr Field<BrokerCapabilities> kBrokerCapabilitiesFields[] = {
    field<&BrokerCapabilities::binary>("binary", kRequired),
    field<&BrokerCapabilities::storage>("storage", kRequired),
    field<&BrokerCapabilities::process>("process"),
};
Fields<BrokerCapabilities> fields_of(const BrokerCapabilities&) { return kBrokerCapabilitiesFields; }

constexpr Field<FailingRequests> kFailingRequestsFields[] = {
    field<&FailingRequests::operation>("operation"),
    field<&FailingRequests::topic>("topic"),
    field<&FailingRequests::channel>("channel", kIfSet),
    field<&FailingRequests::user>("user", kIfSet),
    field<&FailingRequests::error>("error"),
    field<&FailingRequests::failures>("failures"),
    field<&FailingRequests::seconds>("seconds"),
    field<&FailingRequests::idle_seconds>("idle_seconds"),
};
Fields<FailingRequests> fields_of(const FailingRequests&) { return kFailingRequestsFields; }

constexpr Field<AccessState> kAccessStateFields[] = {
    field<&AccessState::users_crc32c>("users_crc32c", kIfSet),
    field<&AccessState::users_error>("users_error", kIfSet),
    field<&AccessState::certificate_expires_at>("certificate_expires_at", kIfSet),
    field<&AccessState::certificate_lifetime_seconds>("certificate_lifetime_seconds", kIfSet),
    field<&AccessState::certificate_lacks>("certificate_lacks", kIfSet),
    field<&AccessState::refused_in_a_row>("refused_in_a_row", kIfSet),
    field<&AccessState::partly_refused>("partly_refused", kIfSet),
    field<&AccessState::refusal>("refusal", kIfSet),
    field<&AccessState::refusals_total>("refusals_total", kIfSet),
    field<&AccessState::clients_at_fault>("clients_at_fault", kIfSet),
    field<&AccessState::failing_requests>("failing_requests", kIfSet),
};
Fields<AccessState> fields_of(const AccessState&) { return kAccessStateFields; }

constexpr Field<Holding> kHoldingFields[] = {
    field<&Holding::topic>("topic"),
    field<&Holding::channel>("channel", kIfSet),
    field<&Holding::messages>("messages"),
    field<&Holding::channels>("channels"),
    field<&Holding::deferred>("deferred"),
    field<&Holding::consumers>("consumers"),
    field<&Holding::paused>("paused"),
    field<&Holding::client_id>("client_id"),
    field<&Holding::remote_address>("remote_address"),
};
Fields<Holding> fields_of(const Holding&) { return kHoldingFields; }

constexpr Field<DrainState> kDrainStateFields[] = {
    field<&DrainState::draining>("draining", kRequired),
    field<&DrainState::frozen>("delivery_frozen"),
    field<&DrainState::quiesced>("quiesced"),
    field<&DrainState::empty>("empty"),
    field<&DrainState::drained>("drained", kRequired),
    field<&DrainState::stored_messages>("stored_messages"),
    field<&DrainState::depth>("depth"),
    field<&DrainState::in_flight>("in_flight"),
    field<&DrainState::publish_inflight_bytes>("publish_inflight_bytes"),
    field<&DrainState::delivery_inflight_bytes>("delivery_inflight_bytes"),
    field<&DrainState::holding>("holding"),
    field<&DrainState::in_flight_at>("in_flight_at"),
    field<&DrainState::last_due_at_ms>("last_due_at_ms"),
    field<&DrainState::stalled_seconds>("stalled_seconds", kIfSet),
    field<&DrainState::replay_only_messages>("replay_only_messages", kIfSet),
};
Fields<DrainState> fields_of(const DrainState&) { return kDrainStateFields; }

constexpr Field<Vitals> kVitalsFields[] = {
    field<&Vitals::stalled_seconds>("stalled_seconds", kIfSet),
    field<&Vitals::disk_wait_seconds>("disk_wait_seconds", kIfSet),
    field<&Vitals::recent_sync_us>("recent_sync_us", kIfSet),
    field<&Vitals::sync_age_seconds>("sync_age_seconds", kIfSet),
    field<&Vitals::returned_empty>("returned_empty", kIfSet),
    field<&Vitals::topics_ahead>("topics_ahead", kIfSet),
    field<&Vitals::ahead_seconds>("ahead_seconds", kIfSet),
    field<&Vitals::ahead_topic>("ahead_topic", kIfSet),
    field<&Vitals::loop_cpu_us>("loop_cpu_us", kIfSet),
    field<&Vitals::loop_busy_percent>("loop_busy_percent", kIfSet),
    field<&Vitals::advised_io_threads>("advised_io_threads", kIfSet),
};
Fields<Vitals> fields_of(const Vitals&) { return kVitalsFields; }

constexpr Field<Health> kHealthReadinessFields[] = {
    field<&Health::process_ready>("process_ready", kRequired),
    field<&Health::storage_healthy>("storage_healthy", kRequired),
    field<&Health::disk_ready>("disk_ready"),
    field<&Health::publish_ready>("publish_ready", kRequired),
    field<&Health::consume_ready>("consume_ready", kRequired),
    field<&Health::draining>("draining", kRequired),
    field<&Health::fences_ready>("management_fences_ready"),
    field<&Health::frozen>("delivery_frozen"),
};

constexpr Field<Health> kHealthDiskFields[] = {
    field_at<Health, &Health::volume, &Volume::total_bytes>("total_bytes"),
    field_at<Health, &Health::volume, &Volume::available_bytes>("available_bytes"),
    field_at<Health, &Health::volume, &Volume::used_percent>("used_percent"),
    field<&Health::disk_pressure>("pressure", kRequired),
    field_at<Health, &Health::volume, &Volume::high_watermark_percent>("high_watermark_percent"),
    field_at<Health, &Health::volume, &Volume::low_watermark_percent>("low_watermark_percent"),
    field_at<Health, &Health::volume, &Volume::min_free_bytes>("min_free_bytes"),
    field_at<Health, &Health::volume, &Volume::awaited_bytes>("awaited_bytes", kIfSet),
    field_at<Health, &Health::volume, &Volume::starved>("starved", kIfSet),
    field_at<Health, &Health::volume, &Volume::id>("volume_id", kIfSet),
    field_at<Health, &Health::volume, &Volume::evicts>("protective_eviction_enabled"),
};

// `runtime`, `limits` and `access` have more keys than Health, so the Broker writes them itself.
constexpr Field<Health> kHealthRuntimeFields[] = {
    field<&Health::finished_messages>("finished_messages", kRequired),
    field<&Health::evicted_messages>("protective_evicted_messages"),
};

constexpr Field<Health> kHealthLimitsFields[] = {
    field<&Health::dead_letter_suffix>("dead_letter_suffix"),
    field<&Health::bootstrap_retention_seconds>("bootstrap_retention_seconds"),
};

constexpr Field<Health> kHealthFields[] = {
    field<&Health::collected_at_ms>("collected_at_ms", kRequired),
    field<&Health::tail>("tail"),
    field<&Health::start_id>("start_id"),
    field<&Health::bootstrap_extension_ended>("bootstrap_extension_ended", kIfSet),
    field<&Health::discovery_unreachable>("discovery_unreachable", kIfSet),
    field<&Health::topics_crc32c>("topics_crc32c", kIfSet),
    field<&Health::topics_doubt>("topics_doubt", kIfSet),
    field<&Health::topics_error>("topics_error", kIfSet),
    field<&Health::declared_over_limit>("declared_over_limit", kIfSet),
    field<&Health::declared_lost>("declared_lost", kIfSet),
    field<&Health::unique_percent>("unique_percent", kIfSet),
    field<&Health::homes>("homes", kIfSet),
    field<&Health::evicted_at_ms>("evicted_at_ms", kIfSet),
    part_fields<&Health::vitals>(),
    field<&Health::journal_without_room>("journal_without_room", kIfSet),
    field<&Health::needs_journal>("needs_journal", kIfSet),
    field<&Health::needs_compaction>("needs_compaction", kIfSet),
    place_of<Health>("node"),
    nested_fields<Health, kHealthReadinessFields>("readiness", kRequired),
    nested_fields<Health, kHealthDiskFields>("disk", kRequired),
    nested_fields<Health, kHealthRuntimeFields>("runtime", kRequired),
    nested_fields<Health, kHealthLimitsFields>("limits", kRequired),
    field<&Health::access>("access"),
};
Fields<Health> fields_of(const Health&) { return kHealthFields; }

}  // namespace rq::wire
