// The Engine's calls. The turn is in engine_turn.cc, and the stop in engine_stop.cc.
#include "core/queue/api/engine.h"

#include <algorithm>
#include <utility>

#include "core/nsq/names.h"
#include "core/queue/engine_impl.h"

namespace rq::queue {

void Events::clear() {
  published.clear();
  subscribed.clear();
  deliveries.clear();
  commands.clear();
  timed_out.clear();
  supplies.clear();
  restored.clear();
  closed.clear();
  policy_changes.clear();
  admin.clear();
  stats.clear();
  managed.clear();
  scrubbed.clear();
  peeked.clear();
  found.clear();
  transferred.clear();
  cancelled.clear();
}

Engine::Engine(io::Host& host, EngineOptions options) : impl_(std::make_unique<Impl>(host, std::move(options))) {}
Engine::~Engine() { impl_->shared.holds.close(); }

void Engine::open() {
  RQ_CHECK(impl_->shared.state == EngineState::closed);
  storage::OpenOptions options;
  options.data_path = impl_->options.data_path;
  options.node_id = impl_->options.node_id;
  options.feature_level = impl_->options.feature_level;
  options.journal_bytes = impl_->options.journal_bytes;
  options.max_topics = impl_->options.max_topics;
  options.new_installation = impl_->options.new_installation;
  options.first_sequence = impl_->options.first_sequence;
  options.handles_max = impl_->options.write_handles_max;
  options.pid = impl_->options.pid;
  options.reserve = &impl_->shared.reserve;
  impl_->opener = std::make_unique<storage::Opener>(impl_->host, std::move(options));
  impl_->shared.state = EngineState::opening;
  impl_->opener->start();
}

EngineState Engine::state() const { return impl_->shared.state; }
const storage::Fault* Engine::fault() const { return impl_->shared.fault ? &*impl_->shared.fault : nullptr; }
std::uint64_t Engine::recovered_topics() const { return impl_->opener ? impl_->opener->topics_done() : 0; }
bool Engine::has_new_directory() const { return state() == EngineState::opening && impl_->opener && impl_->opener->is_empty(); }
std::uint64_t Engine::recoverable_topics() const { return impl_->opener ? impl_->opener->topics_total() : 0; }
Events& Engine::events() { return impl_->shared.events; }
std::vector<std::string> Engine::take_letter_sources() {
  std::vector<std::string> names;
  for (const auto& [serial, lane] : impl_->shared.lanes) {
    const std::uint64_t letters = lane->outcomes.dead_letters;
    if (std::exchange(lane->letters_told, letters) != letters)
      names.push_back(lane->topic().name() + "/" + lane->channel().name());
  }
  std::ranges::sort(names);
  return names;
}

const EngineMetrics& Engine::metrics() const {
  Shared& shared = impl_->shared;
  shared.metrics.barriers = shared.committer.barriers();
  shared.metrics.appends = shared.committer.appends();
  shared.metrics.appended_bytes = shared.committer.appended_bytes();
  shared.metrics.barrier_us = shared.committer.segment_barrier_us();
  shared.metrics.channel_barrier_us = shared.committer.wal_barrier_us();
  shared.metrics.journal = shared.committer.journal_metrics();
  shared.metrics.publish_workers = shared.publish_workers.size();
  shared.metrics.metadata_reads = shared.logs.metadata_reads;
  shared.metrics.in_flight_messages = shared.slots_in_use;
  shared.metrics.delivery_bytes = shared.holds.in_use();
  shared.metrics.delivery_waiters = shared.holds.waiting();
  shared.metrics.delivery_waits = shared.holds.waited();
  return shared.metrics;
}
const storage::BrokerImage& Engine::identity() const { return impl_->identity; }
std::uint64_t Engine::registry_revision() const { return impl_->shared.meta ? impl_->shared.meta->revision() : 0; }

bool Engine::has_topic(std::string_view topic) const { return impl_->topics.live(topic) != nullptr; }
bool Engine::has_channel(std::string_view topic, std::string_view channel) const {
  Topic* found = impl_->topics.live(topic);
  if (found == nullptr) return false;
  ChannelLane* lane = found->lane(channel);
  return lane != nullptr ? lane->exists() : found->provisional.contains(channel);
}

bool Engine::is_changing(std::string_view topic, std::string_view channel) const {
  Topic* found = impl_->topics.find(topic);
  if (found == nullptr) return false;
  const ChannelLane* lane = found->lane(channel);
  return !found->live() || (lane != nullptr && lane->removing);
}

Outcome Engine::publish(std::string_view topic, std::vector<Slice> bodies, std::int64_t defer_ms, WaiterId waiter, Now now,
                        Source source, std::span<const Attributes> attributes, PublishNames names) {
  Impl& impl = *impl_;
  if (!impl.shared.serving()) return impl.shared.check_open();
  if (!nsq::valid_name(topic)) return {Code::bad_topic_name, {}};
  if (const Code code = impl.shared.access.check(topic, now.wall); code != Code::ok) return {code, {}};
  if (bodies.empty() || bodies.size() > storage::kBatchMessagesMax) return {Code::batch_too_large, "1 to 65536 messages"};
  for (const Slice& body : bodies) {
    if (body.empty()) return {Code::empty_message, {}};
    if (body.size() > impl.options.max_message_bytes) return {Code::message_too_large, {}};
  }
  RQ_CHECK(attributes.empty() || impl.shared.has_keys());
  const std::uint64_t envelopes = impl.shared.has_keys() ? storage::envelopes_bytes(bodies, attributes) : 0;
  const std::uint64_t encoded = storage::TopicLog::encoded_bytes(bodies) + envelopes;
  const std::uint64_t payload_max = impl.options.feature_level >= 2 ? storage::kPayloadBytesMax : storage::kPayloadBytesMaxLevel1;
  if (encoded - storage::kRecordHeaderBytes > payload_max)
    return {Code::batch_too_large,
            "one publish can store at most " + std::to_string(payload_max) + " bytes at this feature level"};
  if (defer_ms < 0 || (defer_ms > 0 && defer_ms > defer_ms_max(topic))) return {Code::batch_too_large, "delay out of range"};
  Topic* found = impl.topics.find(topic);
  const declared::Entry* entry = found != nullptr ? found->declared.entry() : impl.shared.entry_of(topic);
  if (!names.ids.empty() && (entry == nullptr || !entry->unique_seconds)) return lacks_unique_seconds(topic);
  if (source == Source::client && entry != nullptr && !entry->at_home_on(impl.options.node_id))
    return away_from_home(entry->home);
  // Until the old home has read the file, a later job could still get there, and its backlog goes first.
  if (source == Source::client && entry != nullptr && entry->home != 0 && impl.shared.takes_part_in_moves())
    if (const std::uint64_t old_home = impl.shared.shares.takes_publishes_instead(topic, *entry, now.mono))
      return away_from_home(old_home);
  if (found == nullptr) {
    if (Outcome allowed = impl.topics.check_creation(topic, true); !allowed.ok()) return allowed;
  } else {
    found->prefetch();
  }
  if (found != nullptr && found->retiring()) return {Code::topic_retiring, "the Topic is being deleted"};
  const bool commits = !nsq::ephemeral_name(topic);
  if (commits && !impl.has_worker_for(found)) return {Code::worker_limit, "all publish workers are busy", Limit::workers};
  if (found == nullptr) found = &impl.topics.create(std::string(topic));
  if (commits) found->publisher.use_worker(now.mono);
  if (envelopes > 0) storage::add_envelopes(bodies, attributes);
  Publish request{waiter, std::move(bodies), defer_ms, encoded, now.mono};
  if (entry != nullptr && entry->has_home() && (names.request || !names.ids.empty()))
    request.naming = std::make_unique<Naming>(std::move(names));
  found->publisher.add(std::move(request));
  return {};
}

// `topic` is null if it has yet to be created.
bool Engine::Impl::has_worker_for(const Topic* topic) {
  if (topic != nullptr && topic->publisher.worker.listed()) return true;
  if (shared.publish_workers.size() < options.max_publish_workers || retire_worker(Instant::never())) return true;
  ++shared.metrics.publish_workers_rejected;
  return false;
}

// Retires the worker that was used longest ago, among those that have no publish in progress and none after `used_until`.
bool Engine::Impl::retire_worker(Instant used_until) {
  const TopicRanking& workers = shared.publish_workers;
  TopicRanking::Place place{};
  for (auto at = workers.begin(); at != workers.end() && at->key <= used_until.ns; at = workers.after(place)) {
    place = *at;
    Publisher& publisher = topics.at(place.topic).publisher;
    if (publisher.worker_used().ns > place.key) {
      publisher.worker.set(publisher.worker_used().ns);
      continue;
    }
    if (publisher.queued() > 0 || publisher.owes_answers()) continue;
    publisher.worker.clear();
    ++shared.metrics.publish_workers_retired;
    return true;
  }
  return false;
}

bool Engine::Impl::well_formed(std::string_view topic, const Operation& operation) {
  if (!nsq::valid_name(topic))
    refuse(operation, Code::bad_topic_name);
  else if (operation.action >= Admin::create_channel && !nsq::valid_name(operation.channel))
    refuse(operation, Code::bad_channel_name);
  else if (!operation.policy.valid())
    refuse(operation, Code::invalid_policy, policy_message("{discard} needs 1 to {max} seconds"));
  else
    return true;
  return false;
}

// As TopicTable::operate(), for names and a policy that nobody has checked yet.
void Engine::Impl::request(std::string_view topic, Operation operation, Now now) {
  if (well_formed(topic, operation)) topics.operate(topic, std::move(operation), now);
}

void Engine::subscribe(std::string_view topic, std::string_view channel, const SubscribeOptions& options, WaiterId waiter,
                       Now now) {
  Operation operation{Admin::create_channel, true, std::string(channel), waiter, options};
  operation.if_provisional = !options.creates_channel;
  if (!impl_->well_formed(topic, operation)) return;
  if (const Outcome allowed = impl_->check_new_channel(topic, channel, now); !allowed.ok() && impl_->shared.serving())
    return operation.answer(impl_->shared.events, allowed);
  impl_->topics.operate(topic, std::move(operation), now);
}

void Engine::admin(Admin action, std::string_view topic, std::string_view channel, WaiterId waiter, Now now) {
  Operation operation{.action = action, .channel = std::string(channel), .reply = waiter};
  if (impl_->well_formed(topic, operation)) impl_->administration.add(topic, std::move(operation), now);
}

void Engine::hand_over(std::string_view topic, std::string_view channel, WaiterId waiter, Now now) {
  impl_->request(topic, {.action = Admin::delete_channel, .channel = std::string(channel), .reply = waiter, .handed_over = true},
                 now);
}

void Engine::configure(std::string_view topic, const DeliveryPolicy& policy, bool create_missing, WaiterId waiter, Now now) {
  impl_->request(topic, {.action = Admin::configure_topic, .reply = waiter, .policy = policy, .create_missing = create_missing},
                 now);
}

std::optional<DeliveryPolicy> Engine::policy_of(std::string_view topic) const {
  const Topic* found = impl_->topics.live(topic);
  if (found == nullptr) return std::nullopt;
  return found->policy();
}

std::uint64_t Engine::reliable_epoch_of(std::string_view topic) const {
  const Topic* found = impl_->topics.live(topic);
  return found == nullptr ? 0 : found->expiry.reliable_epoch();
}

void Engine::unsubscribe(ConsumerId id, Now now, bool abandons) {
  Consumer* consumer = impl_->shared.consumers.find(id);
  if (consumer == nullptr) return;  // the Channel went first
  consumer->lane->topic().dispatcher.detach(*consumer, abandons, now);
  impl_->shared.consumers.remove(id);
}

void Engine::set_ready(ConsumerId id, std::uint32_t rdy) {
  Consumer* consumer = impl_->shared.consumers.find(id);
  if (consumer == nullptr || consumer->rdy == rdy) return;
  consumer->rdy = rdy;
  consumer->rdy_since = impl_->host.clock.now();
  if (consumer->is_lease()) consumer->lane->topic().dispatcher.open_lease(*consumer);
  consumer->lane->mark();
}

void Engine::set_writable(ConsumerId id, bool writable) {
  Consumer* consumer = impl_->shared.consumers.find(id);
  if (consumer == nullptr || consumer->writable == writable) return;
  consumer->writable = writable;
  if (writable) consumer->lane->mark();
}

namespace {
Code code_of(Held held) {
  switch (held) {
    case Held::ok:
      return Code::ok;
    case Held::not_in_flight:
      return Code::not_in_flight;
    case Held::not_owner:
      return Code::not_owner;
  }
  return Code::not_in_flight;
}

// An HTTP rejection names no delay. If its Channel has no dead letters, the job would otherwise come straight back indefinitely.
std::int64_t rejection_delay_ms(std::uint16_t attempts) {
  constexpr std::int64_t kFirstMs = 1'000, kLongestMs = 600'000;
  constexpr int kDoublingsMax = 10;
  static_assert((kFirstMs << kDoublingsMax) >= kLongestMs);
  return std::min(kFirstMs << std::clamp(attempts - 1, 0, kDoublingsMax), kLongestMs);
}
}  // namespace

// At its deadline a message is no longer in flight, also before the discard that takes it away.
bool Engine::Impl::held_too_long(const Consumer& consumer, MessageId message, Now now) {
  if (!consumer.lane->topic().policy().ttl_discard) return false;
  const std::optional<std::int64_t> timestamp_ns = consumer.lane->channel().timestamp_in_flight(message);
  return timestamp_ns && consumer.lane->topic().expiry.expired(*timestamp_ns, now);
}

Code Engine::Impl::check_command(ConsumerId id, MessageId message, Now now) const {
  if (shared.fault) return Code::storage;
  const Consumer* consumer = shared.consumers.find(id);
  if (consumer == nullptr || consumer->lane->removing) return Code::not_in_flight;
  if (const Code code = access_of(*consumer, now); code != Code::ok) return code;
  return held_too_long(*consumer, message, now) ? Code::not_in_flight : Code::ok;
}

Code Engine::finish(ConsumerId id, MessageId message, Now now) {
  const Code code = finish(id, std::span(&message, 1), now).code;
  if (Consumer* refused = code == Code::ok ? nullptr : impl_->shared.consumers.find(id)) refused->library.note_refused_response();
  return code;
}

Engine::Finished Engine::finish(ConsumerId id, std::span<const MessageId> messages, Now now) {
  if (impl_->shared.fault) return {0, Code::storage};
  Consumer* consumer = impl_->shared.consumers.find(id);
  if (consumer == nullptr) return {0, Code::not_in_flight};
  consumer->lane->prefetch();
  consumer->lane->topic().prefetch();
  if (consumer->lane->removing) return {0, Code::not_in_flight};
  if (const Code code = impl_->access_of(*consumer, now); code != Code::ok) return {0, code};
  Channel& channel = consumer->lane->channel();
  std::size_t done = 0;
  while (done < messages.size()) {
    const MessageId first = messages[done];
    if (impl_->held_too_long(*consumer, first, now)) return {done, Code::not_in_flight};  // the rest of a run is no older
    if (consumer->lane->takes_for_discard(*consumer, first)) {
      const std::optional<storage::WalCommand> rejection = channel.discard(id, first, now);
      impl_->letter_log.keep(*consumer->lane, first, LibraryDiscards::kError);
      consumer->lane->commit(rejection, {.consumer = id, .id = first, .requeue = true}, now);
      consumer->lane->mark();
      ++done;
      continue;
    }
    std::optional<storage::WalCommand> command;
    // Asking for the timestamp takes the message out of its batch, so each FIN is then a run of its own.
    const auto timestamp_ns = impl_->options.latency_quantiles.empty() ? std::nullopt : channel.timestamp_in_flight(first);
    const auto [held, count] = channel.finish_run(id, messages.subspan(done), command);
    if (held != Held::ok) return {done, code_of(held)};
    if (timestamp_ns) {
      std::unique_ptr<LatencyWindow>& latency = consumer->lane->latency;
      if (!latency) latency = std::make_unique<LatencyWindow>(impl_->options.latency_window_ms * kMillisecond);
      latency->add(*timestamp_ns, now);
    }
    const bool silent = consumer->options.live_feed;
    consumer->lane->commit(command, {.consumer = id, .id = first, .count = count, .silent = silent}, now);
    done += count;
  }
  return {done, Code::ok};
}

Code Engine::requeue(ConsumerId id, MessageId message, std::int64_t delay_ms, Now now, bool rejects, std::string_view error) {
  if (const Code code = impl_->check_command(id, message, now); code != Code::ok) return code;
  Consumer* consumer = impl_->shared.consumers.find(id);
  std::optional<storage::WalCommand> command;
  if (rejects && consumer->options.role == Role::lease)
    delay_ms = std::min(rejection_delay_ms(consumer->lane->channel().attempts_in_flight(message)), impl_->options.max_defer_ms);
  const std::int64_t delay = std::clamp<std::int64_t>(delay_ms, 0, requeue_ms_max(id));
  const std::uint64_t dead_before = consumer->lane->channel().dead_count();
  const std::uint16_t attempts = consumer->lane->channel().attempts_in_flight(message);
  const bool blocks_key = consumer->lane->channel().blocks_its_key(message);
  if (!rejects) consumer->lane->note_handled(*consumer, message);
  const Held held = consumer->lane->channel().requeue(id, message, delay, now, command, rejects);
  if (held != Held::ok) consumer->library.note_refused_response();
  if (held != Held::ok) return code_of(held);
  if (!error.empty() && consumer->lane->channel().dead_count() > dead_before) {
    impl_->letter_log.keep(*consumer->lane, message, error);
  } else if (!error.empty() && blocks_key) {
    impl_->letter_log.keep_of_retry(*consumer->lane, message, attempts, error);
  }
  consumer->lane->commit(command, {.consumer = id, .id = message, .requeue = true}, now);
  consumer->lane->mark();
  return Code::ok;
}

Code Engine::touch(ConsumerId id, MessageId message, Now now, std::optional<std::int64_t> lease_ms) {
  if (const Code code = impl_->check_command(id, message, now); code != Code::ok) return code;
  Consumer* consumer = impl_->shared.consumers.find(id);
  consumer->lane->note_handled(*consumer, message);
  const Held held = consumer->lane->channel().touch(id, message, now, lease_ms ? *lease_ms * kMillisecond : consumer->lease_ns(),
                                                    consumer->lane->topic().dispatcher.lease_cap_ns(*consumer));
  if (held != Held::ok) return code_of(held);
  if (consumer->lane->topic().policy().ttl_discard) {
    if (const auto timestamp_ns = consumer->lane->channel().timestamp_in_flight(message))
      consumer->lane->cap_lease_at_ttl(message, *timestamp_ns, now);
  }
  consumer->lane->mark();
  return Code::ok;
}

void Engine::written(ConsumerId id, std::uint64_t body_bytes) {
  Consumer* consumer = impl_->shared.consumers.find(id);
  if (consumer == nullptr) return;
  impl_->shared.give_back_bytes(*consumer, 2 * body_bytes);
  if (std::exchange(consumer->full, false)) consumer->lane->mark();
}

std::uint64_t Engine::keep_charge(ConsumerId id) {
  Consumer* consumer = impl_->shared.consumers.find(id);
  if (consumer == nullptr) return 0;
  impl_->shared.kept_bytes += consumer->held_bytes;
  return std::exchange(consumer->held_bytes, 0);
}

void Engine::release_charge(std::uint64_t charge) {
  RQ_CHECK(charge <= impl_->shared.kept_bytes);
  impl_->shared.kept_bytes -= charge;
  impl_->shared.holds.give_back(charge);
}

void Engine::cancel(ConsumerId id, MessageId message, Token token) {
  Consumer* consumer = impl_->shared.consumers.find(id);
  if (consumer == nullptr || !consumer->lane->channel().cancel(message, token)) return;
  impl_->shared.give_back_slot(*consumer);
  consumer->lane->mark();
}

std::uint32_t Engine::ready_of(ConsumerId id) const {
  const Consumer* consumer = impl_->shared.consumers.find(id);
  return consumer == nullptr ? 0 : consumer->rdy;
}
std::uint64_t Engine::in_flight_of(ConsumerId id) const {
  const Consumer* consumer = impl_->shared.consumers.find(id);
  return consumer == nullptr ? 0 : consumer->outstanding;
}

void Engine::stats(std::string_view topic, std::string_view channel, WaiterId waiter, Now) {
  impl_->statistics.request({.waiter = waiter, .topic = std::string(topic), .channel = std::string(channel)});
}

void Engine::summary(std::string_view topic, WaiterId waiter) {
  impl_->summaries.request({.waiter = waiter, .topic = std::string(topic)});
}

void Engine::scrub(WaiterId waiter) {
  Impl& impl = *impl_;
  if (!impl.shared.serving()) return impl.shared.events.scrubbed.push_back({waiter, impl.shared.check_open()});
  impl.scrub.request(waiter);
}

void Engine::end_scrub() { impl_->scrub.fail_all({Code::exiting, "exiting"}); }

void Engine::digest(Hasher& hasher) const {
  for (const auto& [name, topic] : impl_->topics) topic->digest(hasher);
  if (impl_->shared.meta) impl_->management.digest(hasher);
}

void Engine::check_invariants() const {
  impl_->shared.committer.check_invariants();
  std::uint64_t slots = 0, bytes = impl_->shared.kept_bytes;
  for (const auto& [name, topic] : impl_->topics) {
    topic->check_invariants();
    bytes += topic->dispatcher.fetch_bytes();
    for (const auto& [channel, lane] : topic->lanes())
      for (ConsumerId id : lane->all_consumers()) {
        slots += impl_->shared.consumers.find(id)->outstanding;
        bytes += impl_->shared.consumers.find(id)->held_bytes;
      }
  }
  RQ_CHECK(slots == impl_->shared.slots_in_use && bytes == impl_->shared.holds.in_use());  // R44: nothing leaks
  // Nobody waits for what is there, but for the next turn.
  const Shared& shared = impl_->shared;
  const bool done = shared.dirty.empty() && !shared.fault;
  RQ_CHECK(!done || !shared.slot_left() || shared.slot_turns.empty());
  RQ_CHECK(!done || !shared.read_left() || shared.read_turns.empty());
}

}  // namespace rq::queue
