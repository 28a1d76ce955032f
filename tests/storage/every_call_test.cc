// Fails every disk call of an opening and of a salvage, and cuts the power after each one.
#include "tests/support/every_call.h"

#include <memory>
#include <sstream>

#include "core/storage/format/new_data.h"
#include "core/storage/format/outbox.h"
#include "sim/plants/planted.h"
#include "tests/storage/ring.h"
#include "tests/storage/salvage_run.h"

namespace rq::storage::testing {
namespace {

using every_call::Interruption;
using Files = std::map<std::string, std::string>;
using PutDirectory = void (*)(Machine&);

void put_nothing(Machine& machine) {
  machine.options.feature_level = 3;
  machine.options.journal_bytes = kJournalBytesMin;
}

void put_stopped_at_level_1(Machine& machine) {
  put_nothing(machine);
  put_g1(machine);
  machine.put(kPaths.lock(), lock_content(1, true));
}

void put_without_room_for_a_journal(Machine& machine) {
  put_stopped_at_level_1(machine);
  machine.disk.capacity = machine.disk.used() + kJournalBytesMin;
}

// A crash at level 3 has left work for every step of the opener.
void put_crashed(Machine& machine) {
  put_nothing(machine);
  machine.options.journal_bytes *= 2;
  put_three_segments(machine);
  machine.put(kPaths.compatibility(), encode_compatibility(raise_level({}, 3).value()));
  machine.put(kPaths.lock(), lock_content(1, false));
  machine.disk.remove(kPaths.sidecar("events", 3));
  machine.put(kWal, frame(finish(1)));
  machine.put(temporary_of(kCheckpoint), "half");

  Log only_in_the_journal;
  only_in_the_journal.add(7, 7, "acknowledged");
  Ring ring;
  ring.add(kPaths.relative(kPaths.segment("events", 7)), 0, only_in_the_journal.bytes);
  ring.add(kPaths.relative(kWal), frame(finish(1)).size(), frame(finish(2)));
  machine.put(kPaths.journal(), ring.file);

  Log unwritten;
  unwritten.add(1, 1, "acknowledged");
  unwritten.add(2, 2, std::string(2'000, 'u'));
  unwritten.add(3, 3, "later");
  put_manifest(machine, {.name = "zeros", .unrouted_from = 1});
  machine.put(kPaths.segment("zeros", 1), unwritten.bytes.replace(512, 512, 512, '\0'));

  put_manifest(machine, {.name = "deleted", .deleted = true, .unrouted_from = 1});
  machine.put(kPaths.segment("deleted", 1), examples::kEx1);
  machine.put(kPaths.segments("unfinished") + "/" + segment_file_name(1), "");

  const OutboxEntry letter{"events", "workers", "events.workers.DLQ", examples::kFirstId, "poison"};
  machine.put(kPaths.outbox() + "/" + outbox_file_name(letter), encode_outbox(letter));
  machine.put(kPaths.outbox() + "/a.1-1.tmp", "half");
  machine.put(kPaths.audit() + "/b.json.tmp", "half");
}

void flip_a_bit(Machine& machine, const std::string& path, std::size_t at) { RQ_CHECK(machine.disk.rot(path, at)); }

void put_damaged(Machine& machine) {
  put_crashed(machine);
  Manifest paused = events_manifest(7);
  paused.paused = true;
  put_manifest(machine, paused);
  machine.disk.remove(kPaths.format());
  machine.put(kPaths.fences(), "{");
  machine.put(kPaths.manifest("zeros"), "{");
  flip_a_bit(machine, kPaths.segment("events", 3), machine.content(kPaths.segment("events", 3)).size() - 1);
  flip_a_bit(machine, kWal, frame(finish(1)).size() - 1);
}

void put_damaged_journal(Machine& machine) {
  put_g1(machine);
  put_nothing(machine);
  machine.put(kPaths.compatibility(), encode_compatibility(raise_level({}, 3).value()));
  machine.put(kPaths.journal(), std::string(kJournalBytesMin, 'x'));
}

Files files_of(Machine& machine) {
  Files files;
  for (const std::string& path : machine.disk.files()) files[path] = machine.content(path);
  return files;
}

// What the next start serves. It is read after a power loss, because everything that a start has found must be durable.
std::string served_by_the_next_start(Machine& machine) {
  if (const Opened opened = machine.open(); !opened.ok()) return "the next start is refused: " + opened.faults[0].message();
  machine.disk.power_loss();
  const Opened found = machine.verify();
  if (!found.ok()) return "the next start leaves a fault: " + found.faults[0].message();
  std::string served = fmt::format("level {}, {} dead letters, new data {}; ", found.image->active_writer_level,
                                   found.image->outbox.size(), machine.disk.exists(kPaths.in_root(kNewDataMarker)));
  for (const TopicImage& topic : found.image->topics) {
    served += fmt::format("{} (paused {}) has", topic.name, topic.paused);
    for (const SegmentInfo& segment : topic.sealed)
      for (Position at = segment.first_position; at <= segment.last_position; ++at) served += fmt::format(" {}", at);
    for (const MessageMeta& message : topic.active.messages) served += fmt::format(" {}", message.position);
    for (const ChannelImage& channel : topic.channels) served += fmt::format(", {} at {}", channel.name, channel.ack_floor);
    served += "; ";
  }
  return served;
}

// Names a file of which some bytes are neither in their place nor in a saved copy.
std::string unsaved_file(const Files& before, const Files& after) {
  for (const auto& [path, bytes] : before) {
    const bool holds_data = path.ends_with(".rqlog") || path.ends_with(".wal") || path.ends_with(".outbox");
    if (!holds_data || path.starts_with(kPaths.topic("deleted"))) continue;
    std::size_t kept = 0;
    for (std::size_t round = 0; round < after.size() && kept < bytes.size(); ++round)
      for (auto copy = after.lower_bound(path); copy != after.end() && copy->first.starts_with(path); ++copy) {
        const std::size_t dash = copy->first.find('-', path.size());
        const std::size_t from = dash == std::string::npos ? 0 : std::stoul(copy->first.substr(dash + 1));
        if (from > kept) continue;
        const std::string_view rest = std::string_view(bytes).substr(from);
        kept = std::max(kept, from + static_cast<std::size_t>(std::ranges::mismatch(rest, copy->second).in1 - rest.begin()));
      }
    if (kept < bytes.size()) return fmt::format("{} has lost its bytes from {} on", path, kept);
  }
  return "";
}

class OnMachine {
 public:
  OnMachine(PutDirectory put, std::string wanted) : wanted_(std::move(wanted)) {
    put(machine_);
    before_ = files_of(machine_);
  }
  sim::World& world() { return machine_.world; }
  sim::SimDisk& disk() { return machine_.disk; }
  void kill() { process_->kill(); }

 protected:
  std::string losses_at_next_start(bool may_serve_less) {
    const std::string served = served_by_the_next_start(machine_);
    if (served != wanted_ && (!may_serve_less || served.starts_with("the next start"))) return served;
    return unsaved_file(before_, files_of(machine_));
  }

  Machine machine_;
  sim::Process* process_ = nullptr;
  Files before_;
  const std::string wanted_;
};

// No data depends on these calls: a closed file is synced already, and a sidecar is made again.
bool is_dispensable(const Interruption& failed) {
  const std::string& path = failed.call.paths.front();
  return failed.call.is({"close", "usage"}) || (failed.is_read() && path.ends_with(".rqidx")) ||
         (failed.call.is({"list"}) && path == kPaths.audit());
}

class Opening : public OnMachine {
 public:
  using OnMachine::OnMachine;
  void start() { process_ = &machine_.start(); }
  bool ended() { return opener().done(); }
  std::string report() {
    std::string lines;
    for (const Fault& fault : opener().faults()) lines += fault.message() + "\n";
    return lines.empty() ? "opened" : lines + opener().next_step();
  }
  // The opener has a second way for some calls that lack space or a file handle.
  bool may_ignore(const Interruption& failed) const { return is_dispensable(failed) || failed.is_shortage(); }
  std::string losses(const Interruption&) { return losses_at_next_start(false); }

 private:
  Opener& opener() { return static_cast<OpenerShard*>(process_->shard())->opener; }
};

class Verifying : public Opening {
 public:
  using Opening::Opening;
  void start() {
    machine_.options.read_only = machine_.options.reads_sealed = true;
    Opening::start();
  }
  std::string losses(const Interruption&) { return files_of(machine_) == before_ ? "" : "it has changed a file"; }
};

class Salvaging : public OnMachine {
 public:
  using OnMachine::OnMachine;
  void start() { process_ = &start_salvage(machine_); }
  bool ended() { return run().done(); }
  std::string report() {
    // The final verification reads every other file again, but no sealed segment.
    std::istringstream lines(run().report());
    for (std::string line; std::getline(lines, line);)
      hid_a_topic_ |= run().ok() && line.find("/segments") != line.npos && line.ends_with(": left alone");
    return run().report();
  }
  // A read that fails is tried again in smaller pieces, or by the next look at the Topic.
  bool may_ignore(const Interruption& failed) const { return is_dispensable(failed) || failed.is_read(); }
  // Salvage gives up a file that the device cannot read, and says so. It still keeps every byte of it.
  std::string losses(const Interruption& failed) {
    if (hid_a_topic_) return "it succeeds without having checked a Topic";
    if (const Salvaged again = salvage(machine_); !again.ok) return "the next salvage fails: " + again.report;
    return losses_at_next_start(failed.reported && failed.error.code == io::Errc::io && failed.is_read());
  }

 private:
  Salvage& run() { return static_cast<SalvageShard*>(process_->shard())->salvage; }

  bool hid_a_topic_ = false;
};

template <class Procedure>
std::string findings_of(PutDirectory put, const std::string& wanted) {
  return every_call::Trial::findings(kPaths.root(), [&] { return std::make_unique<Procedure>(put, wanted); });
}

const std::string kServedWhenNew = "level 3, 0 dead letters, new data true; ";

TEST(EveryCall, OfAFirstStart) { EXPECT_EQ(findings_of<Opening>(put_nothing, kServedWhenNew), ""); }

TEST(EveryCall, FindsTwoSwappedWrites) {
  const sim::Planted bug({"make_topics_before_format"});
  EXPECT_NE(findings_of<Opening>(put_nothing, kServedWhenNew).find("refused: topics: exists without FORMAT"), std::string::npos);
}

TEST(EveryCall, OfAStartThatRaisesTheLevel) {
  EXPECT_EQ(findings_of<Opening>(put_stopped_at_level_1,
                                 "level 3, 0 dead letters, new data false; events (paused false) has 1 2 3, workers at 1; "),
            "");
}

TEST(EveryCall, OfAStartWithoutRoomForAJournal) {
  EXPECT_EQ(findings_of<Opening>(put_without_room_for_a_journal,
                                 "level 1, 0 dead letters, new data false; events (paused false) has 1 2 3, workers at 1; "),
            "");
}

TEST(EveryCall, OfARecovery) {
  EXPECT_EQ(
      findings_of<Opening>(put_crashed,
                           "level 3, 1 dead letters, new data false; events (paused false) has 1 2 3 4 5 6 7, workers at 2; "
                           "zeros (paused false) has 1; "),
      "");
}

TEST(EveryCall, OfAVerification) { EXPECT_EQ(findings_of<Verifying>(put_crashed, ""), ""); }

TEST(EveryCall, OfASalvage) {
  EXPECT_EQ(findings_of<Salvaging>(put_damaged,
                                   "level 3, 1 dead letters, new data false; events (paused true) has 1 2 3 5 6 7, workers at 0; "
                                   "zeros (paused false) has 1; "),
            "");
}

TEST(EveryCall, OfASalvageOfTheJournal) {
  EXPECT_EQ(findings_of<Salvaging>(put_damaged_journal,
                                   "level 3, 0 dead letters, new data false; events (paused false) has 1 2 3, workers at 1; "),
            "");
}

}  // namespace
}  // namespace rq::storage::testing
