#include "sim/broker/rehearsals.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "core/base/probe.h"
#include "core/storage/format/format_files.h"
#include "core/storage/format/paths.h"
#include "core/storage/opener/opener.h"
#include "sim/broker/stored_messages.h"

namespace rq::sim {
namespace {

struct Recovery final : io::Shard {
  Recovery(io::Host& host, const storage::OpenOptions& options) : opener(host, options) { opener.start(); }
  void expire(Now) override {}
  void settle(Now) override {}
  Instant next_deadline() const override { return Instant::never(); }
  storage::Opener opener;
};

struct RecoveredTopic {
  std::map<std::uint64_t, storage::Position> positions;  // by the hash of the body
  std::map<std::string_view, const storage::ChannelImage*> channels;
  const storage::Cancellations* cancellations = nullptr;
  std::span<const storage::UniqueEntry> replaced;

  bool has_cancelled(std::string_view channel, storage::Position position) const {
    return std::ranges::any_of(*cancellations, [&](const auto& each) {
      return (each.first.empty() || each.first == channel) && each.second.cancelled.contains(position);
    });
  }
  // A start finishes such a job in every Channel before it delivers anything.
  bool has_replaced(storage::Position position) const {
    return std::ranges::contains(replaced, position, &storage::UniqueEntry::position) || has_cancelled("", position);
  }
};
using RecoveredTopics = std::map<std::string, RecoveredTopic>;

RecoveredTopics recovered_topics(const storage::BrokerImage& image, const SimDisk& disk, const storage::DataPaths& paths) {
  RecoveredTopics topics;
  for (const storage::TopicImage& topic : image.topics) {
    RecoveredTopic& found = topics[topic.name];
    found.cancellations = &topic.cancellations;
    found.replaced = topic.unique.replaced;
    for (const storage::ChannelImage& channel : topic.channels) found.channels[channel.name] = &channel;
    const auto read = [&](const storage::SegmentInfo& segment) {
      each_stored_message(disk.content(paths.segment(topic.name, segment.base)),
                          [&](storage::Position position, std::string_view body) { found.positions[hash64(body)] = position; });
    };
    std::ranges::for_each(topic.sealed, read);
    read(topic.active.info);
  }
  return topics;
}

std::string broken_promise(const Stage& stage, RecoveredTopics topics, std::string_view letter_suffix) {
  for (const ledger::Ledger::Promise& promise : stage.ledger.promises(stage.now())) {
    RecoveredTopic& topic = topics[std::string(promise.topic)];
    const auto stored = topic.positions.find(promise.body_hash);
    const storage::ChannelImage* channel = topic.channels[promise.channel];
    const bool unfinished = stored != topic.positions.end() && channel != nullptr && stored->second > channel->ack_floor &&
                            !channel->acknowledged.contains(stored->second) &&
                            (promise.cancelled || !topic.has_replaced(stored->second));
    if (promise.cancelled && stored != topic.positions.end() && !topic.has_cancelled(promise.channel, stored->second))
      return fmt::format("forgets a cancellation in {}/{}: \"{}\"", promise.topic, promise.channel, promise.label);
    if (unfinished != promise.finished) continue;
    const RecoveredTopic& letters = topics[fmt::format("{}.{}{}", promise.topic, promise.channel, letter_suffix)];
    if (!promise.finished && letters.positions.contains(promise.body_hash)) continue;
    return fmt::format("{} {}/{}: \"{}\"", promise.finished ? "takes back a FIN of" : "loses a message of", promise.topic,
                       promise.channel, promise.label);
  }
  return "";
}

std::string harm_of_a_power_loss(const Stage& stage, const MachineDisk& disk, const broker::Config& config) {
  World world(stage.world.seed());
  auto& copy = static_cast<MachineDisk&>(world.make_disk("copy"));
  copy.tree.copy_synced(*disk.tree.root(), *copy.tree.root());
  const storage::OpenOptions options{.data_path = config.storage.data_path,
                                     .node_id = config.node.id,
                                     .feature_level = static_cast<std::uint32_t>(config.storage.feature_level),
                                     .journal_bytes = config.storage.journal_bytes};
  Process& process = world.make_process("recovery", copy, [&](io::Host& host, io::Turn&) {
    return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(
        std::make_unique<Recovery>(host, options).release(),
        [](io::Shard* shard) { std::default_delete<Recovery>()(static_cast<Recovery*>(shard)); });
  });
  process.start();
  storage::Opener& opener = static_cast<Recovery*>(process.shard())->opener;
  if (!world.run_until([&] { return opener.done(); }, 600 * kSecond)) return "leaves a recovery that does not end";
  if (!opener.faults().empty()) return "makes the start fail: " + opener.faults().front().message();
  return broken_promise(stage, recovered_topics(*opener.result(), copy, storage::DataPaths(options.data_path)),
                        config.queue.dead_letter_suffix);
}

}  // namespace

// Without a journal, the truncation of a WAL may wait for the fsync of its next command.
void Rehearsals::check_opened_logs() {
  if (std::exchange(opened_, life_.process().boots()) == life_.process().boots()) return;
  const auto levels = storage::decode_compatibility(bytes_of(disk_.content("data/COMPATIBILITY")));
  disk_.tree.each_file([&](const std::string& path, const InodePtr& file) {
    const bool log =
        path.ends_with(".rqlog") || (path.ends_with(".wal") && (file->data.size() > 0 || (levels && levels->has_journal())));
    if (log && file->data.content() != file->data.synced() &&
        disk_.exists(storage::parent_of(storage::parent_of(path)) + "/manifest"))
      stage_.fail("BR9: rehearsal: a recovery ends, and a power loss would still change " + path);
  });
}

void Rehearsals::before_call(const MachineDisk::TracedCall& call) {
  const bool ends_recovery = call.name == "rename" && call.path == "data/broker.meta";
  if (ends_recovery && (stage_.swarm.rehearsals > 0 || stage_.swarm.chain_ms > 0)) check_opened_logs();
  if (stage_.swarm.rehearsals == 0 || !stage_.failure.empty()) return;
  if (call.name != "barrier" && call.name != "sync_dir" && call.name != "truncate") return;
  if (std::exchange(event_, stage_.world.events()) == stage_.world.events()) return;  // another file of the same barrier
  const ledger::Totals& totals = stage_.ledger.totals();
  const std::uint64_t answers = totals.acknowledged + totals.fins_durable + totals.cancelled;
  const std::uint64_t start = life_.process().served() ? life_.process().boots() : start_;
  const bool each_sync = stage_.swarm.rehearsals > 1 && !stage_.calm;
  if ((answers == answers_ && start == start_ && !each_sync) || !disk_.rotten().empty()) return;
  answers_ = answers;
  start_ = start;
  ++count_;
  ProbeWatcher* const watcher = std::exchange(ProbeWatcher::current, nullptr);  // No fault is aimed at the copy.
  RQ_SOMETIMES(answers > 0, "rehearsal: a copy of the synced data is recovered");
  const std::string harm = harm_of_a_power_loss(stage_, disk_, life_.process().config);
  ProbeWatcher::current = watcher;
  if (!harm.empty())
    stage_.fail(fmt::format("BR9: rehearsal: a power loss at {} us {}", stage_.world.now().ns / kMicrosecond, harm));
}

}  // namespace rq::sim
