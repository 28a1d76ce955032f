#include "sim/broker/damage_trials.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "core/base/crc32c.h"
#include "core/base/hex.h"
#include "core/storage/format/journal_format.h"
#include "core/storage/format/record.h"
#include "sim/broker/damage_site.h"

namespace rq::sim {
namespace {

constexpr std::string_view kJournalName = "rustqueue.journal";

bool has_text(std::string_view text, std::string_view part) { return text.find(part) != std::string_view::npos; }

// After a power loss, the journal may be the only place that has the end of a file.
struct Journaled {
  std::uint64_t offset;
  std::string bytes;
  std::uint64_t end() const { return offset + bytes.size(); }
};
using JournaledFiles = std::map<std::string, Journaled>;

JournaledFiles runs_of(const DataFiles& files) {
  const auto journal = files.find(std::string(kJournalName));
  if (journal == files.end()) return {};
  const ConstBuf file = bytes_of(journal->second);
  JournaledFiles runs;
  if (const auto header = storage::decode_journal_header(file, file.size()))
    for (const auto& [path, run] : storage::read_journal(file, *header).runs)
      runs[path] = {run.offset, storage::bytes_of_run(file, run)};
  return runs;
}

// How many groups the damage has left intact behind the first one that it has changed. The layout is that of journal_format.h.
std::uint64_t groups_behind_damage(std::string_view before, std::string_view after) {
  const storage::JournalHeader header = storage::decode_journal_header(bytes_of(before), before.size()).value();
  const auto block = [&](std::string_view file, storage::Sequence at) {
    return file.substr(header.offset_of(at), storage::kJournalBlockBytes);
  };
  std::uint64_t intact = 0;
  bool damaged = false;
  for (storage::Sequence at = header.start;;) {
    const std::byte* head = bytes_of(block(before, at)).data();
    if (load64(head + 4) != header.epoch || load64(head + 12) != at) return intact;
    const storage::Sequence end = at + std::min(header.blocks, storage::JournalGroup::blocks_for(load32(head + 28)));
    std::string entries;
    bool changed = false;
    for (std::size_t skip = 36; at < end; ++at, skip = 1) {
      entries += block(before, at).substr(skip);
      changed = changed || block(after, at) != block(before, at);
    }
    if (crc32c(bytes_of(entries.substr(0, load32(head + 28))), crc32c({head, 32})) != load32(head + 32)) return intact;
    intact += damaged && !changed ? 1 : 0;
    damaged = damaged || changed;
  }
}

bool gains_checkpoint(const DataFiles& before, const DataFiles& after, const std::string& directory) {
  return std::ranges::any_of(after, [&](const auto& file) {
    return file.first.starts_with(directory) && file.first.ends_with(".checkpoint") && !before.contains(file.first);
  });
}

// The Broker runs on and finishes everything, and then a person puts the older journal back.
std::string restore_the_journal(const DataFiles& files, DamageSite& newer, const DamageSetting& setting) {
  if (runs_of(files).empty() || !newer.stop()) return "";
  DataFiles mixed = newer.files();
  for (const std::string name : {"rustqueue.journal", ".rustqueue.lock"}) mixed[name] = files.at(name);
  DamageSite site(mixed, setting);
  if (site.verify().ok || !has_text(site.start(), kJournalName)) return "BD7 a journal from before the last start is not refused";
  if (const DamageSite::Report report = site.salvage(); !report.ok) return "BD7 salvage fails: " + report.text;
  // With any journal, salvage restores a Channel of which a crash has left only the WAL, and then records in the manifest what
  // compaction has removed. A salvage with the current journal shows what that manifest must be.
  if (const DamageSite::Report report = newer.salvage(); !report.ok) return "BD7 salvage of intact data fails: " + report.text;
  DataFiles salvaged = site.files(), control = newer.files();
  for (const auto& [path, content] : mixed) {
    const bool restores = path.ends_with("/manifest") && gains_checkpoint(mixed, control, path.substr(0, path.rfind('/') + 1));
    if (path.starts_with("topics/") && salvaged[path] != (restores ? control[path] : content))
      return "BD7 an older journal has changed " + path;
  }
  return "";
}

class DamageTrial {
 public:
  DamageTrial(const DataFiles& files, const Damage& damage, const DamageSetting& setting)
      : files_(files), runs_(runs_of(files)), damage_(damage), site_(damage.applied_to(files), setting) {}

  std::string run(const DamageSite::Drained& expected) {
    const DamageSite::Report verified = site_.verify();
    const std::string ended = site_.start();
    // A valid file with another node id or feature level is for a person to correct.
    const bool identity = damage_.path == "broker.meta" || damage_.path == "COMPATIBILITY";
    if (identity && damage_.changes_plain_json() && has_text(ended, damage_.path)) return "";
    if (std::string finding = check_cut(); !finding.empty()) return finding;
    if (std::string finding = follow_the_manual(verified, ended); !finding.empty()) return finding;
    std::set<DamageSite::Channel> channels = site_.channels();
    std::erase_if(channels, [](const DamageSite::Channel& channel) { return channel.second == DamageSite::kFirstChannel; });
    for (const auto& [channel, bodies] : expected) channels.insert(channel);
    DamageSite::Drained drained = site_.drain(channels);
    // Salvage may restore a Channel whose deletion was interrupted, and the first Channel of a Topic takes its backlog.
    for (const auto& [channel, bodies] : drained) {
      const auto first = drained.find({channel.first, std::string(DamageSite::kFirstChannel)});
      if (first != drained.end() && !expected.contains(channel)) first->second.insert(bodies.begin(), bodies.end());
    }
    for (const auto& [channel, bodies] : expected)
      if (const std::string finding = compare(channel.first, bodies, drained.at(channel), drained); !finding.empty())
        return fmt::format("{}/{}: {}", channel.first, channel.second, finding);
    return "";
  }

 private:
  std::string follow_the_manual(const DamageSite::Report& verified, const std::string& ended) {
    const std::string directory = damage_.path.substr(0, damage_.path.rfind('/'));
    if (!ended.empty() && verified.ok) return "BD1 --verify passes, and the Broker ends: " + ended;
    if (!ended.empty() && !has_text(ended, directory)) return "BD1 the Broker ends and does not name the file: " + ended;
    const bool needs_salvage = !ended.empty() || site_.logged("storage_damage", directory);
    reported_ = needs_salvage || site_.logged("storage_repair", damage_.path);
    if (!needs_salvage) return "";
    site_.kill();
    if (const DamageSite::Report first = site_.salvage(); !first.ok) return "BD2 salvage fails: " + first.text;
    if (const DamageSite::Report again = site_.salvage(); !again.text.starts_with("ok: 0 repairs"))
      return "BD2 a second salvage finds more: " + again.text;
    if (const std::string again = site_.start(); !again.empty()) return "BD2 the Broker ends after a salvage: " + again;
    return "";
  }

  // Looks at the intact records that a start has taken from the damaged segment.
  std::string check_cut() {
    if (!damage_.hits_segment() || damage_.kind == Damage::Kind::deleted) return "";
    const DataFiles now = site_.files();
    const std::string damaged = damage_.applied_to(files_).at(damage_.path);
    const std::string_view before = files_.at(damage_.path);
    std::uint64_t cut = 0;  // records so far
    storage::RecordHeader header;
    ConstBuf payload;
    for (std::size_t at = now.contains(damage_.path) ? now.at(damage_.path).size() : SIZE_MAX;
         at < damaged.size() && storage::scan_record(bytes_of(before.substr(at)), header, payload) == storage::RecordScan::record;
         at += header.encoded_bytes(), ++cut) {
      const std::string_view record = before.substr(at, header.encoded_bytes());
      if (damaged.compare(at, record.size(), record) != 0) continue;
      if (storage::unsynced_before(header.flags) < cut)
        return "BD8 a start has cut a record that a later one shows to have been durable";
      const auto saves = [&](const auto& file) { return has_text(file.first, ".salvage") && has_text(file.second, record); };
      if (std::ranges::none_of(now, saves)) return "BD8 a start has cut an intact record without a copy";
    }
    return "";
  }

  // Dead letters that were on their way are in the outbox or in their source Topic.
  bool was_stored(const std::string& topic, const std::string& body) const {
    const std::string directory = topic.ends_with(".DLQ") ? "" : "topics/" + to_hex(topic) + "/";
    return std::ranges::any_of(files_,
                               [&](const auto& file) { return file.first.starts_with(directory) && holds(file.first, body); });
  }

  bool holds(const std::string& path, const std::string& body) const {
    const auto run = runs_.find(path);
    return has_text(files_.at(path), body) || (run != runs_.end() && has_text(run->second.bytes, body));
  }

  // A damaged journal costs what it has and the files lack. The damage looks like a torn write only if fewer than two
  // intact groups follow it.
  bool journal_excuses(bool has_entry) const {
    const bool obvious = damage_.kind == Damage::Kind::deleted || damage_.kind == Damage::Kind::truncated;
    const auto lacks = [this](const auto& run) {
      const std::string& file = files_.at(run.first);
      return file.size() < run.second.end() || file.compare(run.second.offset, run.second.bytes.size(), run.second.bytes) != 0;
    };
    if (damage_.path != kJournalName || !has_entry || std::ranges::none_of(runs_, lacks)) return false;
    return reported_ ||
           (!obvious && groups_behind_damage(files_.at(damage_.path), damage_.applied_to(files_).at(damage_.path)) < 2);
  }

  // Without its intent a dead letter stays in its Channel, from which it is moved again.
  bool was_moving(const std::string& topic, const std::string& body) const {
    const auto moves = [&](const auto& file) { return file.first.ends_with(".outbox") && has_text(file.second, body); };
    return topic.ends_with(".DLQ") && std::ranges::any_of(files_, moves);
  }

  // A Channel that has lost its attempts delivers a job again that was about to become a dead letter.
  bool has_new_attempts(const std::string& topic, const std::string& body, const DamageSite::Drained& drained) const {
    return std::ranges::any_of(drained, [&](const auto& source) {
      const auto& [name, channel] = source.first;
      return topic == fmt::format("{}.{}.DLQ", name, channel) && source.second.contains(body) &&
             damage_.path.starts_with(fmt::format("topics/{}/channels/{}.", to_hex(name), to_hex(channel)));
    });
  }

  std::string compare(const std::string& topic, const std::set<std::string>& expected, const std::set<std::string>& got,
                      const DamageSite::Drained& drained) const {
    for (const std::string& body : got) {
      if (expected.contains(body) || body == DamageSite::kFreshBody) continue;
      if (!was_stored(topic, body)) return "BD3 a body was delivered that was never stored";
      if (!reported_ && !damage_.may_redeliver_silently(files_) && !journal_excuses(true))
        return "BD5 a finished message came again, and nothing was reported";
    }
    if (damage_.changes_plain_json()) return "";
    for (const std::string& body : expected) {
      if (got.contains(body) || was_moving(topic, body) || has_new_attempts(topic, body, drained)) continue;
      if (body == DamageSite::kFreshBody) return "BD6 a message that was published afterwards is not delivered";
      if (journal_excuses(std::ranges::any_of(runs_, [&](const auto& run) { return has_text(run.second.bytes, body); })))
        continue;
      if (!damage_.hits_segment() || !holds(damage_.path, body)) return "BD4 a message outside the damage is lost";
      if (!reported_ && !damage_.may_lose_silently(files_)) return "BD5 a message is lost, and nothing was reported";
    }
    return "";
  }

  const DataFiles& files_;
  const JournaledFiles runs_;
  const Damage& damage_;
  DamageSite site_;
  bool reported_ = false;
};

}  // namespace

std::string run_damage_trials(const DataFiles& files, const DamageSetting& setting, Random draws, std::int64_t trials) {
  // A Broker that crashed in its first start may have left no complete directory.
  if (!files.contains("broker.meta")) return "";
  DataFiles original = files;
  if (draws.below(2) == 0) {
    DamageSite site(files, setting);
    if (!site.start().empty() || !site.stop()) return "BR4: the undamaged copy does not start and stop";
    original = site.files();
  }
  DamageSite reference(original, setting);
  if (const std::string ended = reference.start(); !ended.empty()) return "BR4: the undamaged copy does not start: " + ended;
  const DamageSite::Drained expected = reference.drain(reference.channels());
  for (std::int64_t i = 0; i < trials; ++i) {
    const Damage damage = Damage::draw(original, draws);
    const std::string finding = DamageTrial(original, damage, setting).run(expected);
    if (!finding.empty()) return damage.text() + ": " + finding;
  }
  return restore_the_journal(original, reference, setting);
}

}  // namespace rq::sim
