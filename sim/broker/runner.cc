#include "sim/broker/runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <memory>

#include "core/base/probe.h"
#include "io/sim/machine_disk.h"
#include "io/sim/world.h"
#include "ledger/ledger.h"
#include "sim/broker/aimed_faults.h"
#include "sim/broker/broker_life.h"
#include "sim/broker/cast.h"
#include "sim/broker/damage_trials.h"
#include "sim/broker/declared_topics.h"
#include "sim/broker/disk_bound.h"
#include "sim/broker/evictions.h"
#include "sim/broker/fault_chains.h"
#include "sim/broker/lookups.h"
#include "sim/broker/manager.h"
#include "sim/broker/policies.h"
#include "sim/broker/rare_paths.h"
#include "sim/broker/rehearsals.h"
#include "sim/broker/swarm.h"
#include "sim/broker/topics_file.h"
#include "sim/broker/trouble.h"
#include "sim/broker/watch.h"
#include "sim/kit/chaos.h"
#include "sim/kit/conclusion.h"
#include "sim/plants/planted.h"

namespace rq::sim {
namespace {

constexpr std::int64_t kConvergeLimit = 400 * kSecond;
constexpr std::int64_t kServeLimit = 60 * kSecond;
constexpr std::int64_t kStopLimit = 60 * kSecond;
constexpr std::int64_t kLookupLimit = 120 * kSecond;
constexpr std::int64_t kLeasesLimit = 120 * kSecond;
constexpr std::uint64_t kIdleTurnsMax = 500;
constexpr std::int64_t kWallStartNs = WorldOptions{}.wall_start_ns + 60 * kSecond - TopicsFile::kFirstTickNs;
constexpr std::int64_t kPoll = 100 * kMillisecond;

ledger::Settings ledger_settings(const Swarm& swarm) {
  ledger::Settings settings;
  settings.bootstrap_ns = swarm.bootstrap_s * kSecond;
  settings.transit_ns = settings.settle_ns = swarm.transit_ns();
  settings.wire_ns = 100 * kMillisecond + 40 * (swarm.net_us + 1'000 * swarm.bulk_ms) * kMicrosecond;
  if (swarm.has_letters()) settings.dead_letter_suffix = swarm.config().queue.dead_letter_suffix;
  settings.unsynced_finishes = swarm.config().queue.unsynced_finishes;
  settings.age_max_ns = swarm.retention_s * kSecond;
  if (swarm.small_batches != 0) settings.letter_batch = 2;
  settings.attempts_max = static_cast<std::uint16_t>(swarm.max_attempts);
  constexpr std::int64_t kCallsOfASync = 20;  // It may wait for the one before it.
  if (swarm.ack_mode != 0)
    settings.relaxed_ns = (swarm.relaxed_ms + 5) * kMillisecond + kCallsOfASync * swarm.disk_us * kMicrosecond;
  return settings;
}

std::uint64_t pieces_decoded_by_workers() {
  for (const Probe* probe = probe_list(); probe != nullptr; probe = probe->next)
    if (std::string_view(probe->name) == "broker.decoded_by_a_worker") return probe->hits;
  return 0;
}

class Run {
 public:
  Run(std::uint64_t seed, const RunOptions& options)
      : world_(seed, world_options(options)),
        swarm_(plan(world_, options)),
        ledger_(ledger_settings(swarm_)),
        stage_(world_, swarm_, ledger_),
        bugs_(options.plants),
        chaos_(world_.random("chaos"), static_cast<std::uint32_t>(swarm_.buggify)),
        disk_(static_cast<MachineDisk&>(world_.make_disk("broker"))),
        client_disk_(world_.make_disk("clients")),
        keep_directories_(options.keep_directories) {
    stage_.wall_start_ns = kWallStartNs;
    world_.set_chaos(&chaos_);
    for (const std::string_view site : forced_sites(swarm_)) chaos_.force(site);
    life_ = std::make_unique<BrokerLife>(stage_, disk_);
    topics_file_ = std::make_unique<TopicsFile>(stage_, *life_, disk_);
    policies_ = std::make_unique<Policies>(life_->process(), ledger_, swarm_);
    watch_ = std::make_unique<Watch>(stage_, *life_, *policies_, disk_);
    cast_ = std::make_unique<Cast>(stage_, client_disk_);
    lookups_ = std::make_unique<Lookups>(stage_, client_disk_);
    trouble_ = std::make_unique<Trouble>(stage_, disk_, chaos_);
    aimed_ = std::make_unique<AimedFaults>(stage_, *life_, disk_);
    chains_ = std::make_unique<FaultChains>(stage_, *life_, disk_);
    rehearsals_ = std::make_unique<Rehearsals>(stage_, *life_, disk_);
    disk_.tracer = [this](const MachineDisk::TracedCall& call) {
      evictions_.before_call(call);
      rehearsals_->before_call(call);
      chains_->before_call(call);
      return io::Error{};
    };
  }
  Run(const Run&) = delete;
  ~Run() { disk_.tracer = nullptr; }

  RunResult go() {
    if (const auto refused = broker::validate(swarm_.config()))
      stage_.fail("BR1: the plan's configuration is refused: " + *refused);
    if (stage_.failure.empty()) safety();
    keep_directory("safety");
    if (stage_.failure.empty()) liveness();
    if (stage_.failure.empty()) audit();
    if (stage_.failure.empty() && swarm_.damages > 0) damage();
    return result();
  }

 private:
  static WorldOptions world_options(const RunOptions& options) {
    WorldOptions world{.trace = options.trace, .one_machine = true};
    world.wall_start_ns = kWallStartNs;
    return world;
  }

  static Swarm plan(const World& world, const RunOptions& options) {
    if (!options.plain) return Swarm::draw(world.random("swarm"), options.overrides);
    Swarm swarm;
    std::string error;
    RQ_CHECK(swarm.apply(options.overrides, error));
    return swarm;
  }

  bool failed() {
    if (!stage_.trouble.empty()) stage_.fail("BR2: protocol: " + stage_.trouble);
    if (!ledger_.findings().empty()) stage_.fail("ledger: " + ledger_.findings()[0].rule + " " + ledger_.findings()[0].text);
    const BrokerProcess& process = life_->process();
    if (process.idle_turns_max() > kIdleTurnsMax)
      stage_.fail(
          fmt::format("BR3: spin: {} turns without an event, asked for by {}", process.idle_turns_max(), process.idle_cause()));
    return !stage_.failure.empty();
  }

  void safety() {
    trouble_->set_rates();
    if (swarm_.manage_gap_ms > 0) disk_.put(Manager::kTokenFile, stage_.token);
    topics_file_->declare();
    lookups_->start();
    life_->boot();
    cast_->populate();
    trouble_->crashes(*life_);
    trouble_->raise_level(*life_);
    trouble_->retunes(*life_);
    trouble_->ambushes(*life_);
    trouble_->every("chain", swarm_.chain_ms, [this](Random&) { chains_->begin(); });
    trouble_->every("edit", swarm_.edit_ms, [this](Random& draws) { topics_file_->edit(draws); });
    trouble_->clocks(*life_);
    trouble_->policies(*policies_);
    if (swarm_.policy_gap_ms > 0) watch_->look_at_policies();
    trouble_->pressure(*watch_);
    trouble_->tokens();
    trouble_->storage(*life_);
    watch_->look_inside();
    trouble_->network(*cast_);
    if (lookups_->count() > 0)
      trouble_->every("lookup", swarm_.lookup_gap_ms, [this](Random& draws) { lookups_->disturb(draws); });
    const std::uint64_t decoded = pieces_decoded_by_workers();
    const Instant end = world_.now() + swarm_.safety_ms * kMillisecond;
    while (world_.now() < end && !failed()) world_.run_for(std::min<std::int64_t>(kSecond, end - world_.now()));
    if (swarm_.bulk_ms > 0) slowly_decoded_ = pieces_decoded_by_workers() - decoded;
    RQ_SOMETIMES(slowly_decoded_ > 0, "workers: a large compressed publish waits for a slow one");
  }

  // Polls until it holds; false when the limit passed first or something was found.
  bool wait(const std::function<bool()>& condition, std::int64_t limit_ns) {
    const Instant end = world_.now() + limit_ns;
    while (!condition()) {
      if (failed() || world_.now() >= end) return false;
      world_.run_for(kPoll);
    }
    return !failed();
  }

  bool wait_until_drained() {
    return wait([this] { return cast_->drained(); }, kConvergeLimit);
  }

  // A volume without a free byte has no room for most dead letters. The neighbour leaves if nothing else is left, apart from
  // what waits behind them at a Channel's limit. They must then move by themselves.
  bool make_room_for_letters() {
    const std::uint64_t window = swarm_.gap_bytes < Swarm{}.gap_bytes ? 1 : life_->process().config.queue.max_ack_gap;
    if (failed() || !disk_.crowded() || !ledger_.only_letters_are_missing(window, stage_.now())) return false;
    trouble_->neighbour_leaves();
    return true;
  }

  bool converge(const char* phase) {
    Administrator& administrator = cast_->administrator();
    administrator.forget_backlog();
    cast_->poke_all();
    const std::int64_t limit = swarm_.slow(kServeLimit);
    if (!wait([this] { return life_->serving(); }, limit)) {
      stage_.fail(fmt::format("BR4: {}: the Broker does not serve after {} s", phase, limit / kSecond));
      return false;
    }
    const Instant began = world_.now();
    if (!wait_until_drained() && !(make_room_for_letters() && wait_until_drained())) {
      stage_.fail(fmt::format("BR4: {}: not drained after {} s: {} acknowledged messages unfinished, {} in /stats", phase,
                              (world_.now() - began) / kSecond, ledger_.missing(),
                              administrator.backlog() ? std::to_string(administrator.backlog()->durable) : "nothing"));
      ledger_.audit(stage_.now());  // names them
      return false;
    }
    return true;
  }

  // Each lookup server that works holds what /stats shows.
  bool registered(const char* phase) {
    if (lookups_->count() == 0) return true;
    std::string difference = " nothing is known";
    const auto equal = [&] {
      const auto& shown = cast_->administrator().backlog();
      if (shown) difference = lookups_->difference(shown->names);
      return difference.empty();
    };
    if (wait(equal, swarm_.slow(kLookupLimit))) return true;
    stage_.fail(fmt::format("BR5: {}: lookup servers hold other names than the Broker after {} s:{}", phase,
                            swarm_.slow(kLookupLimit) / kSecond, difference));
    return false;
  }

  bool has_known(const std::string& topic, std::size_t server) {
    return life_->serving() && life_->broker().engine().has_channel(topic, Lookups::channel(server));
  }

  // The Channels that only lookup servers or the topics file know: whoever made them, somebody consumes them now.
  void consume_known() {
    for (std::int64_t t = 0; t < swarm_.topics; ++t) {
      const std::string topic = "topic" + std::to_string(t);
      if (swarm_.declared != 0 && swarm_.unread != 0) cast_->subscribe(topic, kUnreadChannel, 1);
      for (std::size_t i = 0; i < lookups_->count(); ++i) {
        if (has_known(topic, i)) ++channels_learned_;
        cast_->subscribe(topic, Lookups::channel(i), 1);
      }
    }
  }

  // A Topic that is new here gets the Channels that the servers know of it, and no others.
  void find_channels() {
    if (!registered("liveness") || lookups_->count() == 0) return;
    cast_->subscribe(Lookups::kNewTopic, "seeker", 1);
    for (std::size_t i = 0; i < lookups_->count(); ++i) {
      if (lookups_->broken(i)) continue;
      if (!wait([&] { return has_known(Lookups::kNewTopic, i); }, swarm_.slow(kLookupLimit)))
        stage_.fail("BR5: liveness: a Channel that a lookup server knows of a new Topic is not made");
    }
    if (!registered("liveness, new Topic")) return;
    for (const std::string& name : cast_->administrator().backlog()->names)
      if (name.find("ghost") != std::string::npos) stage_.fail("BR5: a lookup server made the Broker create \"" + name + "\"");
  }

  // This comes before the audit, whose restarts would clear whatever has leaked.
  void rest_pullers() {
    stage_.pull = false;
    const auto& shown = cast_->administrator().backlog();
    if (!wait([&] { return shown && shown->pulling == 0; }, swarm_.slow(kLeasesLimit)))
      stage_.fail(fmt::format("BR10: {} leases and watchers outlast their workers", shown ? shown->pulling : 0));
    stage_.pull = true;
    cast_->poke_all();
  }

  // R61: from now on everything has to go without a free byte. The reserve for that is complete before, and the last publish has
  // come to its end: one that finds no room ends the Broker.
  bool crowd() {
    const auto ready = [this] {
      if (!life_->serving() || !cast_->published()) return false;
      const queue::Engine& engine = life_->broker().engine();
      return engine.reserve_held() >= queue::kReserveBytes && engine.reserve_missing() == 0 &&
             life_->broker().publish_bytes_in_flight() == 0;
    };
    for (int i = 0; i < 2; ++i) {
      if (!wait(ready, swarm_.slow(kConvergeLimit))) {
        stage_.fail("BR4: liveness: the reserve is not complete, or a publish does not end");
        return false;
      }
      world_.run_for(swarm_.transit_ns());  // half-open connections may still bring something
    }
    trouble_->neighbour_comes();
    return true;
  }

  // While no client reaches the Broker, its files shrink to the bound of compaction. A frozen Broker does not compact.
  bool compact() {
    cast_->cut_off();
    std::string finding = "the Broker does not serve";
    const auto within_bound = [&] {
      if (life_->serving()) {
        const bool compacts = life_->broker().engine().identity().journal && !life_->broker().frozen();
        finding = compacts ? segment_above_its_bound(data_files(disk_)) : "";
      }
      if (!finding.empty()) {
        ledger_.held_up(world_.now() + kSecond + kPoll);
        world_.run_for(kSecond);
      }
      return finding.empty();
    };
    if (!wait(within_bound, swarm_.slow(kConvergeLimit))) stage_.fail("BR8: compaction: " + finding);
    world_.heal();
    return !failed();
  }

  void liveness() {
    trouble_->heal(*life_);
    if (swarm_.damages > 0) crashed_ = data_files(disk_);
    lookups_->heal();
    stage_.calm = true;
    stage_.publish = false;
    cast_->poke_all();
    if (!life_->running()) life_->boot();
    topics_file_->end_schedule();
    if (!wait([this] { return topics_file_->applied(); }, swarm_.slow(kServeLimit)))
      return stage_.fail("BT1: liveness: an edit of the topics file is not applied");
    check_size_limits(stage_);
    // A long history holds finished messages back from compaction.
    if (swarm_.journal != 0 && swarm_.keep_s < 60 && !compact()) return;
    if (swarm_.crowded != 0 && !crowd()) return;
    consume_known();
    if (!converge("liveness")) return;
    find_channels();
    if (swarm_.pullers > 0) rest_pullers();
    // What expires would change the states that the audit compares.
    if (!wait([this] { return policies_->settle(stage_.now()); }, swarm_.slow(kServeLimit)))
      stage_.fail("BR4: liveness: a policy does not change");
  }

  bool stop(const char* phase) {
    life_->hold(true);
    life_->request_stop();
    if (wait([this] { return !life_->running(); }, swarm_.slow(kStopLimit))) return true;
    stage_.fail(fmt::format("BR4: {}: no clean stop within {} s", phase, swarm_.slow(kStopLimit) / kSecond));
    return false;
  }

  // The state that opening finds; 0 on failure.
  std::uint64_t open_and_digest() {
    cast_->cut_off();
    life_->boot();
    if (!wait([this] { return life_->serving(); }, swarm_.slow(kServeLimit))) {
      stage_.fail("BR4: audit: the Broker does not serve");
      return 0;
    }
    life_->broker().check_invariants();
    Hasher hasher;
    life_->broker().engine().digest(hasher);
    return hasher.value;
  }

  void audit() {
    cast_->settle_fins();
    // Collection would change what opening finds. A full volume does not wait for the delay, but it keeps the bootstrap window.
    life_->process().config.queue.bootstrap_retention_seconds = 1'000'000;
    life_->process().config.storage.maintenance_startup_delay_seconds = 1'000'000;
    if (!stop("audit")) return;
    if (!wait([this] { return lookups_->difference({}).empty(); }, kLookupLimit))
      return stage_.fail("BR5: audit: a stop leaves names on a lookup server:" + lookups_->difference({}));
    if (swarm_.crowded != 0 && swarm_.policy_gap_ms > 0) {  // What has expired goes in spite of the window.
      open_and_digest();
      world_.run_for(swarm_.slow(5 * kSecond));
      if (!stop("audit, expired")) return;
    }
    const std::uint64_t first = open_and_digest();
    if (failed() || !stop("audit, second")) return;
    const std::uint64_t second = open_and_digest();
    if (failed()) return;
    // R59, R60: what recovery finds depends on the disk alone, and a clean stop has made all of it durable.
    if (first != second) return stage_.fail("BR6: audit: opening twice gives two states");
    life_->kill(true);
    const std::uint64_t third = open_and_digest();
    if (failed()) return;
    if (first != third) return stage_.fail("BR6: audit: a power loss after a clean stop changed the state");
    world_.heal();
    life_->hold(false);
    if (!converge("audit") || !registered("audit")) return;
    world_.run_for(5 * kSecond);  // anything that comes now was hidden
    // A half-open peer's half a body is charged until its time limit.
    if (!wait([this] { return life_->broker().publish_bytes_in_flight() == 0; }, 120 * kSecond))
      return stage_.fail("BR4: audit: publish bytes are still charged");
    life_->broker().check_invariants();
    cast_->names().audit();
    ledger_.audit(stage_.now());
    failed();
  }

  void damage() {
    const DamageSetting setting{world_.seed(), life_->process().config.storage.feature_level};
    const std::string finding = run_damage_trials(crashed_, setting, world_.random("damage"), swarm_.damages);
    if (!finding.empty()) stage_.fail("damage: " + finding);
  }

  void keep_directory(const char* moment) {
    if (!keep_directories_) return;
    for (const std::string& path : disk_.files()) directories_[moment][path] = disk_.content(path);
  }

  RunResult result() {
    failed();
    RunResult out;
    keep_directory("end");
    out.directories = std::move(directories_);
    out.failure = stage_.failure;
    out.plan = swarm_.text();
    out.report = ledger_.report();
    conclude(world_, out);
    const ledger::Totals totals = ledger_.totals();
    const FaultCounts faults = world_.counts();
    const BrokerLife::Ends& ends = life_->ends();
    out.sends = totals.messages;
    out.acknowledgements = totals.acknowledged;
    out.deliveries = totals.deliveries;
    out.kills = ends.kills;
    out.power_losses = ends.power_losses;
    const auto count = [&](const char* name, std::uint64_t value) {
      out.figures.counts[name] = static_cast<std::int64_t>(value);
    };
    count("ambiguous messages", totals.ambiguous);
    count("FINs seen durable", totals.fins_durable);
    count("messages cancelled", totals.cancelled);
    count("duplicates", cast_->names().duplicates());
    count("jobs replaced", cast_->names().replaced());
    count("starts with a key", totals.keyed_starts);
    count("pairs of starts in order", totals.ordered_pairs);
    count("copies audited", totals.audited);
    count("Broker starts", life_->process().boots());
    count("clean stops", ends.clean_exits);
    count("exits after a storage fault", ends.failed_exits);
    count("crashes while opening", ends.while_opening);
    count("bits flipped", life_->rot().flipped());
    count("bits flipped and named", life_->rot().found());
    count("fsync failures", faults.sync_failures);
    count("ENOSPC", faults.no_space);
    count("I/O errors", faults.io_errors);
    count("resets", faults.resets);
    count("torn appends", faults.torn_appends);
    count("times quiesced", watch_->quiesced());
    count("misbehaving connections", stage_.misdeeds);
    count("feed messages", stage_.feed_messages);
    count("dead letters", totals.letters);
    count("dead letters charged to a crash", totals.repeated_letters);
    count("chains of faults", chains_->completed());
    count("power losses rehearsed", rehearsals_->count());
    count("evictions", evictions_.count());
    count("pieces decoded by slow workers", slowly_decoded_);
    count("Channels learned", channels_learned_);
    return out;
  }

  World world_;
  const Swarm swarm_;
  ledger::Ledger ledger_;
  Stage stage_;
  const Planted bugs_;
  SimChaos chaos_;
  MachineDisk& disk_;
  SimDisk& client_disk_;
  std::unique_ptr<BrokerLife> life_;
  std::unique_ptr<TopicsFile> topics_file_;
  std::unique_ptr<Policies> policies_;
  std::unique_ptr<Watch> watch_;
  std::unique_ptr<Cast> cast_;
  std::unique_ptr<Lookups> lookups_;
  std::unique_ptr<Trouble> trouble_;
  std::unique_ptr<AimedFaults> aimed_;
  std::unique_ptr<FaultChains> chains_;
  std::unique_ptr<Rehearsals> rehearsals_;
  Evictions evictions_{stage_, disk_};
  std::uint64_t channels_learned_ = 0, slowly_decoded_ = 0;
  DataFiles crashed_;  // for the damage trials
  const bool keep_directories_;
  std::map<std::string, std::map<std::string, std::string>> directories_;  // by moment
};

}  // namespace

RunResult run_seed(std::uint64_t seed, const RunOptions& options) {
  auto run = std::make_unique<Run>(seed, options);
  return run->go();
}

}  // namespace rq::sim
