#include "sim/drills/runner.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "sim/drills/broker_scene.h"
#include "sim/drills/secured_scene.h"
#include "sim/kit/conclusion.h"
#include "sim/plants/planted.h"

namespace rq::sim::drills {

// clang-format off
#define RQ_DRILLS(X) \
  X(BrokerScene, deliveries_keep_their_order) \
  X(BrokerScene, consumers_share_a_channel) \
  X(BrokerScene, a_sample_is_delivered) \
  X(BrokerScene, the_ack_window_blocks_a_channel) \
  X(BrokerScene, channels_take_turns_at_the_slots) \
  X(BrokerScene, a_stalled_consumer_holds_bounded_memory) \
  X(BrokerScene, a_lease_begins_after_a_slow_read) \
  X(BrokerScene, waiting_messages_are_reported) \
  X(BrokerScene, delays_ignore_the_wall_clock) \
  X(BrokerScene, a_drain_names_what_it_waits_for) \
  X(BrokerScene, a_failed_call_ends_the_broker) \
  X(BrokerScene, a_failed_call_ends_a_start) \
  X(BrokerScene, a_flipped_bit_is_found) \
  X(BrokerScene, a_bad_sector_is_located) \
  X(BrokerScene, a_lost_segment_is_reported) \
  X(BrokerScene, a_failed_commit_is_named) \
  X(BrokerScene, a_start_removes_leftovers) \
  X(BrokerScene, a_channel_follows_its_model) \
  X(BrokerScene, finished_messages_free_their_space) \
  X(BrokerScene, compaction_frees_what_it_reports) \
  X(BrokerScene, messages_expire_on_time) \
  X(BrokerScene, a_size_limit_reports_its_work) \
  X(BrokerScene, eviction_leaves_a_record) \
  X(BrokerScene, pressure_ends_after_a_minute_with_a_margin) \
  X(BrokerScene, an_ephemeral_queue_counts_its_losses) \
  X(BrokerScene, a_lone_client_waits_for_one_commit) \
  X(BrokerScene, publishes_share_commits) \
  X(BrokerScene, many_channels_keep_their_pace) \
  X(BrokerScene, the_journal_saves_fsyncs) \
  X(BrokerScene, relaxed_modes_sync_at_their_limits) \
  X(BrokerScene, a_backlog_is_read_in_batches) \
  X(BrokerScene, the_wal_stays_short) \
  X(BrokerScene, producers_fall_into_step) \
  X(BrokerScene, a_steady_stream_keeps_the_disk_busy) \
  X(BrokerScene, a_slow_commit_holds_up_nobody_else) \
  X(BrokerScene, a_group_has_a_limit) \
  X(BrokerScene, a_fin_waits_only_while_nobody_needs_it) \
  X(BrokerScene, a_wal_records_little) \
  X(BrokerScene, a_rotation_is_a_short_pause) \
  X(BrokerScene, the_journal_is_kept_cheaply) \
  X(BrokerScene, scattered_messages_are_read_sparingly) \
  X(BrokerScene, an_index_is_read_once) \
  X(BrokerScene, the_cache_serves_those_who_keep_up) \
  X(BrokerScene, a_failed_read_is_located) \
  X(BrokerScene, a_start_does_only_what_is_needed) \
  X(BrokerScene, a_start_names_the_call_that_failed) \
  X(BrokerScene, a_start_cuts_a_torn_end) \
  X(BrokerScene, a_stop_keeps_the_attempts) \
  X(BrokerScene, compaction_waits_until_a_segment_halves) \
  X(BrokerScene, compaction_keeps_its_pace) \
  X(BrokerScene, a_rotation_frees_space_at_once) \
  X(BrokerScene, a_compaction_gives_way) \
  X(BrokerScene, an_expired_message_frees_its_consumer) \
  X(BrokerScene, a_delay_beyond_the_ttl_is_reported) \
  X(BrokerScene, every_drop_is_logged) \
  X(BrokerScene, counters_are_stored_once) \
  X(BrokerScene, a_checkpoint_is_a_short_pause) \
  X(BrokerScene, returned_messages_pass_a_backlog) \
  X(BrokerScene, a_burst_comes_in_one_batch) \
  X(BrokerScene, a_start_saves_a_doubtful_record) \
  X(BrokerScene, a_late_channel_gets_the_window) \
  X(BrokerScene, whole_segments_expire_unread) \
  X(BrokerScene, a_stop_ends_with_the_last_lease) \
  X(BrokerScene, a_channel_resumes_when_another_frees_the_gap_budget) \
  X(BrokerScene, a_declared_channel_returns_after_its_fence) \
  X(BrokerScene, an_ephemeral_topic_waits_for_its_first_channel) \
  X(BrokerScene, an_ephemeral_channel_waits_for_its_last_consumer) \
  X(ProxyScene, requests_find_their_route) \
  X(ProxyScene, bad_requests_are_refused) \
  X(ProxyScene, a_slow_reader_holds_the_budget) \
  X(ProxyScene, requests_queue_for_a_busy_broker) \
  X(ProxyScene, a_request_is_in_doubt) \
  X(ProxyScene, administration_reaches_every_broker) \
  X(ProxyScene, a_broker_advertises_a_wrong_address) \
  X(ProxyScene, discovery_fails) \
  X(ProxyScene, discoveries_disagree) \
  X(ProxyScene, it_stops_in_steps) \
  X(ProxyScene, load_is_spread) \
  X(ProxyScene, connections_move_by_age) \
  X(ProxyScene, connections_follow_the_list) \
  X(ProxyScene, one_broker_refuses) \
  X(ProxyScene, all_brokers_refuse) \
  X(ProxyScene, a_publish_waits_for_a_broker) \
  X(ProxyScene, a_refusal_closes_some_clients) \
  X(ProxyScene, a_tcp_publish_is_in_doubt) \
  X(ProxyScene, an_idle_broker_goes) \
  X(ProxyScene, a_topic_is_full) \
  X(ProxyScene, the_only_broker_ends) \
  X(ProxyScene, it_talks_like_a_broker) \
  X(ProxyScene, heartbeats_keep_a_connection) \
  X(ProxyScene, a_body_arrives_slowly) \
  X(ProxyScene, a_slow_broker_slows_its_producer) \
  X(ProxyScene, tcp_limits_hold) \
  X(ProxyScene, identify_needs_no_broker) \
  X(ProxyScene, a_stranger_is_not_believed) \
  X(ProxyScene, a_client_does_not_read) \
  X(ProxyScene, a_tunnel_finds_a_broker) \
  X(ProxyScene, a_tunnel_closes_when_it_is_quiet) \
  X(SecuredScene, no_tls_handshake_waits_for_a_dial) \
  X(SecuredScene, the_reply_with_tls_is_that_of_a_broker) \
  X(SecuredScene, tls_clients_wait_while_no_broker_serves) \
  X(SecuredScene, secrets_stay_inside_verified_tls) \
  X(SecuredScene, a_denied_producer_is_named) \
  X(SecuredScene, a_quiet_producer_keeps_its_secret_in_use) \
  X(BrokerScene, a_limit_on_connections_ends_with_them) \
  X(BrokerScene, a_limit_on_consumers_ends_with_them) \
  X(BrokerScene, a_limit_on_requests_ends_with_them) \
  X(BrokerScene, a_limit_on_live_feeds_ends_with_them) \
  X(BrokerScene, a_limit_on_topics_ends_with_a_deletion) \
  X(BrokerScene, the_publish_budget_returns_after_stalled_uploads) \
  X(BrokerScene, publishes_return_after_a_drain_or_disk_pressure) \
  X(BrokerScene, a_full_topic_accepts_once_it_has_room) \
  X(BrokerScene, a_name_returns_when_its_fence_is_lifted) \
  X(BrokerScene, deliveries_return_after_each_pause) \
  X(BrokerScene, deliveries_return_when_a_held_message_goes) \
  X(BrokerScene, the_delivery_budget_returns_after_stalled_readers) \
  X(BrokerScene, clients_are_admitted_when_the_auth_server_is_back) \
  X(BrokerScene, clients_are_told_the_settings) \
  X(BrokerScene, a_client_may_ask_for_exactly_the_limits) \
  X(BrokerScene, slow_clients_get_exactly_their_time) \
  X(BrokerScene, a_refused_publish_closes_as_configured) \
  X(BrokerScene, a_letter_shows_its_body_and_error_only_if_bodies_are_open) \
  X(ProxyScene, the_proxy_serves_once_a_broker_does) \
  X(ProxyScene, an_avoided_broker_gets_traffic_again) \
  X(ProxyScene, a_slow_broker_gets_traffic_again) \
  X(ProxyScene, the_limit_of_the_proxy_ends_with_its_connections) \
  X(SecuredScene, tls_clients_are_served_once_the_brokers_are_trusted) \
  X(BrokerScene, the_topics_file_applies_in_both_directions) \
  X(BrokerScene, the_users_file_applies_in_both_directions) \
  X(BrokerScene, token_files_apply_in_both_directions) \
  X(BrokerScene, plain_clients_are_refused_only_where_tls_is_required) \
  X(BrokerScene, ephemeral_topics_keep_their_budget_and_get_it_back) \
  X(ProxyScene, clients_that_leave_cost_the_others_no_response) \
  X(BrokerScene, a_message_is_cancelled_or_a_letter_and_never_both) \
  X(ProxyScene, a_hang_in_a_large_commit_has_a_deadline) \
  X(SecuredScene, plain_clients_hide_no_outage_of_tls) \
  X(BrokerScene, a_publish_worker_returns_after_a_slow_commit) \
  X(BrokerScene, connections_are_accepted_once_there_are_descriptors) \
  X(ProxyScene, a_grant_lasts_exactly_its_time_for_every_client) \
  X(ProxyScene, a_cancel_is_unresolved_for_as_long_as_its_broker_is_away) \
  X(BrokerScene, discovery_offers_each_replaced_token_for_five_minutes) \
  X(SecuredScene, a_late_refusal_answers_only_commands) \
  X(BrokerScene, a_lack_of_inodes_refuses_publishes_and_deletes_nothing) \
  X(BrokerScene, a_cancel_waits_for_a_redrive_and_cancels_its_copy) \
  X(BrokerScene, a_cancel_waits_until_a_purge_is_durable) \
  X(ProxyScene, workers_empty_a_draining_broker) \
  X(BrokerScene, a_lease_survives_clean_stops) \
  X(BrokerScene, a_restored_lease_ends_on_time) \
  X(BrokerScene, a_bad_lease_file_causes_only_redelivery) \
  X(BrokerScene, batches_keep_their_limits) \
  X(ProxyScene, a_paused_broker_costs_no_attempt) \
  X(BrokerScene, requests_that_queue_up_cost_no_attempt) \
  X(ProxyScene, hung_workers_are_named) \
  X(ProxyScene, expiring_leases_are_named) \
  X(ProxyScene, one_job_that_outlasts_its_lease_is_named) \
  X(ProxyScene, refused_workers_are_named) \
  X(ProxyScene, stopped_workers_are_not_called_too_few) \
  X(ProxyScene, healthy_workers_cause_no_finding) \
  X(ProxyScene, one_killed_worker_causes_no_finding) \
  X(ProxyScene, a_new_broker_does_not_open_an_old_cluster) \
  X(BrokerScene, each_tick_is_stored_once) \
  X(BrokerScene, a_rate_holds_for_all_workers) \
  X(BrokerScene, max_running_holds_for_all_workers) \
  X(ProxyScene, a_proxy_waits_for_a_limit) \
  X(BrokerScene, a_library_that_gives_up_leaves_dead_letters) \
  X(BrokerScene, a_library_without_a_limit_leaves_no_spare_letter) \
  X(BrokerScene, the_jobs_of_a_key_run_in_order) \
  X(BrokerScene, a_limit_for_each_key_changes_under_work) \
  X(BrokerScene, a_subscription_ends_with_its_grant_but_outlasts_an_outage) \
  X(BrokerScene, a_cancellation_survives_a_power_loss_at_its_reply) \
  X(BrokerScene, ticks_follow_local_time) \
  X(ProxyScene, a_move_keeps_limits_order_and_ticks) \
  X(ProxyScene, a_move_stops_no_channel_for_long) \
  X(ProxyScene, busy_workers_are_told_from_dead_ones) \
  X(ProxyScene, a_move_back_keeps_the_order)
// clang-format on

#define RQ_DECLARE_DRILL(Stage, name) void name(Stage& s);
RQ_DRILLS(RQ_DECLARE_DRILL)

namespace {

template <class Stage>
void perform(void (*drill)(Stage&), const char* name, World& world, RunResult& result) {
  Stage scene(world);
  try {
    drill(scene);
    scene.audit();
  } catch (const std::exception& broken) {
    result.failure = fmt::format("{}: {}", name, broken.what());
  }
  result.sends = scene.checks;
  world.set_log({});
}

#define RQ_LIST_DRILL(Stage, name) [](World& world, RunResult& result) { perform(name, #name, world, result); },
constexpr void (*kDrills[])(World&, RunResult&) = {RQ_DRILLS(RQ_LIST_DRILL)};

#define RQ_NAME_DRILL(Stage, name) #name,
constexpr std::string_view kDrillNames[] = {RQ_DRILLS(RQ_NAME_DRILL)};

}  // namespace

std::span<const Plan::Key> Plan::keys() {
  static constexpr Key kAll[] = {{"drill", &Plan::drill}};
  return kAll;
}

RunOptions only(std::string_view drill) {
  const auto found = std::ranges::find(kDrillNames, drill);
  RQ_CHECK(found != std::end(kDrillNames));
  RunOptions options;
  options.overrides = fmt::format("drill={}", found - kDrillNames);
  return options;
}

RunResult run_seed(std::uint64_t seed, const RunOptions& options) {
  RunResult result;
  Plan plan;
  if (!options.plain) plan.drill = static_cast<std::int64_t>(seed % std::size(kDrills));
  if (!plan.apply(options.overrides, result.failure)) return result;
  result.plan = plan.text();
  const Planted bugs(options.plants);
  World world(seed, {.trace = options.trace});
  kDrills[plan.drill % std::ssize(kDrills)](world, result);
  conclude(world, result);
  result.kills = world.counts().kills;
  return result;
}

}  // namespace rq::sim::drills
