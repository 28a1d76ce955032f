#include "core/wire/nsq_stats.h"

#include "core/wire/tables.h"

namespace rq::wire {

constexpr Field<PubCount> kPubCountFields[] = {
    field<&PubCount::topic>("topic"),
    field<&PubCount::count>("count"),
};
Fields<PubCount> fields_of(const PubCount&) { return kPubCountFields; }

constexpr Field<RecentWorker> kRecentWorkerFields[] = {field<&RecentWorker::host>("host"),
                                                       field<&RecentWorker::user_agent>("user_agent")};
Fields<RecentWorker> fields_of(const RecentWorker&) { return kRecentWorkerFields; }

constexpr Field<StatsClient> kStatsClientFields[] = {
    field<&StatsClient::client_id>("client_id"),
    field<&StatsClient::hostname>("hostname"),
    field<&StatsClient::protocol>("version"),
    field<&StatsClient::remote_address>("remote_address"),
    field<&StatsClient::state>("state"),
    field<&StatsClient::ready_count>("ready_count"),
    field<&StatsClient::in_flight_count>("in_flight_count"),
    field<&StatsClient::message_count>("message_count"),
    field<&StatsClient::finish_count>("finish_count"),
    field<&StatsClient::requeue_count>("requeue_count"),
    field<&StatsClient::connect_ts>("connect_ts"),
    field<&StatsClient::sample_rate>("sample_rate"),
    field<&StatsClient::deflate>("deflate"),
    field<&StatsClient::snappy>("snappy"),
    field<&StatsClient::user_agent>("user_agent"),
    field<&StatsClient::authed>("authed", kIfSet),
    field<&StatsClient::auth_identity>("auth_identity", kIfSet),
    field<&StatsClient::auth_identity_url>("auth_identity_url", kIfSet),
    field<&StatsClient::pub_counts>("pub_counts", kIfSet),
    field<&StatsClient::tls>("tls"),
    field<&StatsClient::tls_cipher_suite>("tls_cipher_suite"),
    field<&StatsClient::tls_version>("tls_version"),
    blank_field<std::string, StatsClient>("tls_negotiated_protocol"),
    echo_field<&StatsClient::tls>("tls_negotiated_protocol_is_mutual"),
    field<&StatsClient::last_finish_ts>("last_finish_ts", kIfSet),
    field<&StatsClient::unanswered_seconds>("unanswered_seconds", kIfSet),
    field<&StatsClient::rate_per_hour>("rate_per_hour", kIfSet),
    field<&StatsClient::recent_workers>("recent_workers", kIfSet),
    field<&StatsClient::lists_all_workers>("lists_all_workers", kIfSet),
    field<&StatsClient::held_seconds>("held_seconds", kIfSet),
    field<&StatsClient::heard_at_ms>("heard_at_ms", kIfSet),
    field<&StatsClient::missed_at_ms>("missed_at_ms", kIfSet),
};
Fields<StatsClient> fields_of(const StatsClient&) { return kStatsClientFields; }

constexpr Field<Outcomes> kOutcomesFields[] = {
    field<&Outcomes::finished>("finished"),
    field<&Outcomes::requeued>("requeued"),
    field<&Outcomes::timed_out>("timed_out"),
    field<&Outcomes::dead_letters>("dead_letters"),
};
Fields<Outcomes> fields_of(const Outcomes&) { return kOutcomesFields; }

constexpr Field<StatsChannel> kStatsChannelFields[] = {
    field<&StatsChannel::name, StatsChannel>("channel_name", kRequired),
    field<&StatsChannel::waiting_depth, StatsChannel>("depth"),
    echo_field<&StatsChannel::waiting_depth>("backend_depth"),
    field<&StatsChannel::in_flight_count, StatsChannel>("in_flight_count"),
    field<&StatsChannel::deferred_count, StatsChannel>("deferred_count"),
    field<&StatsChannel::message_count, StatsChannel>("message_count"),
    field<&StatsChannel::requeue_count, StatsChannel>("requeue_count"),
    field<&StatsChannel::timeout_count, StatsChannel>("timeout_count"),
    field<&StatsChannel::client_count, StatsChannel>("client_count"),
    field<&StatsChannel::clients, StatsChannel>("clients"),
    field<&StatsChannel::paused, StatsChannel>("paused"),
    field<&StatsChannel::provisional, StatsChannel>("provisional", kIfSet),
    place_of<StatsChannel>(kLatencyKey),
    echo_field<&StatsChannel::name, StatsChannel>("name"),
    blank_field<std::uint64_t, StatsChannel>("memory_depth"),
    field<&StatsChannel::blocked_by_ack_window, StatsChannel>("blocked_by_ack_window"),
    field<&StatsChannel::timeouts_since_finish, StatsChannel>("timeouts_since_finish"),
    field<&StatsChannel::requeues_since_finish, StatsChannel>("requeues_since_finish", kIfSet),
    field<&StatsChannel::requeuing_seconds, StatsChannel>("requeuing_seconds", kIfSet),
    field<&StatsChannel::http_clients, StatsChannel>("http_clients", kIfSet),
    field<&StatsChannel::last_receive_seconds, StatsChannel>("last_receive_seconds", kIfSet),
    field<&StatsChannel::rate_per_hour, StatsChannel>("rate_per_hour", kIfSet),
    field<&StatsChannel::unready_seconds, StatsChannel>("unready_seconds", kIfSet),
    field<&StatsChannel::ready_seconds, StatsChannel>("ready_seconds", kIfSet),
    field<&StatsChannel::last_finish_seconds, StatsChannel>("last_finish_seconds", kIfSet),
    field<&StatsChannel::lost_consumers, StatsChannel>("lost_consumers", kIfSet),
    field<&StatsChannel::first_lost_seconds, StatsChannel>("first_lost_seconds", kIfSet),
    field<&StatsChannel::last_lost_seconds, StatsChannel>("last_lost_seconds", kIfSet),
    field<&StatsChannel::oldest_lease_seconds, StatsChannel>("oldest_lease_seconds", kIfSet),
    field<&StatsChannel::last_lease_seconds, StatsChannel>("last_lease_seconds", kIfSet),
    field<&StatsChannel::expiry_rounds, StatsChannel>("expiry_rounds", kIfSet),
    field<&StatsChannel::first_expiry_seconds, StatsChannel>("first_expiry_seconds", kIfSet),
    field<&StatsChannel::last_expiry_seconds, StatsChannel>("last_expiry_seconds", kIfSet),
    field<&StatsChannel::job_ms, StatsChannel>("job_ms", kIfSet),
    field<&StatsChannel::longest_job_ms, StatsChannel>("longest_job_ms", kIfSet),
    field<&StatsChannel::timed_jobs, StatsChannel>("timed_jobs", kIfSet),
    field<&StatsChannel::max_lease_seconds, StatsChannel>("max_lease_seconds", kIfSet),
    field<&StatsChannel::silent_jobs, StatsChannel>("silent_jobs", kIfSet),
    field<&StatsChannel::lost_workers, StatsChannel>("lost_workers", kIfSet),
    field<&StatsChannel::blocked_keys, StatsChannel>("blocked_keys", kIfSet),
    field<&StatsChannel::limited_by, StatsChannel>("limited_by", kIfSet),
    field<&StatsChannel::outcomes, StatsChannel>("outcomes"),
};
Fields<StatsChannel> fields_of(const StatsChannel&) { return kStatsChannelFields; }

constexpr Field<StatsTopic> kStatsTopicFields[] = {
    field<&StatsTopic::name>("topic_name", kRequired),
    field<&StatsTopic::channels>("channels", kRequired),
    field<&StatsTopic::depth>("depth"),
    echo_field<&StatsTopic::depth>("backend_depth"),
    field<&StatsTopic::message_count>("message_count"),
    field<&StatsTopic::message_bytes>("message_bytes"),
    field<&StatsTopic::paused>("paused"),
    place_of<StatsTopic>(kLatencyKey),
    echo_field<&StatsTopic::name>("name"),
    blank_field<std::uint64_t, StatsTopic>("memory_depth"),
};
Fields<StatsTopic> fields_of(const StatsTopic&) { return kStatsTopicFields; }

constexpr Field<NsqStats> kNsqStatsFields[] = {
    field<&NsqStats::version>("version"),
    field<&NsqStats::health>("health"),
    field<&NsqStats::start_time>("start_time"),
    field<&NsqStats::topics>("topics", kRequired),
};
Fields<NsqStats> fields_of(const NsqStats&) { return kNsqStatsFields; }

std::expected<NsqStats, std::string> read_nsq_stats(ConstBuf json) { return read_object<NsqStats>(json); }

}  // namespace rq::wire
