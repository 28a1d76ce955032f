#include "sim/broker/damage_trials.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "core/base/hex.h"
#include "core/storage/journal_format.h"
#include "sim/broker/damage_site.h"

namespace rq::sim {
namespace {

constexpr std::string_view kJournalName = "rustqueue.journal";

bool has_text(std::string_view text, std::string_view part) { return text.find(part) != std::string_view::npos; }

// After a power loss, the journal may be the only place that has the end of a file.
storage::JournalRuns runs_of(const DataFiles& files) {
  const auto journal = files.find(std::string(kJournalName));
  if (journal == files.end()) return {};
  const auto header = storage::decode_journal_header(bytes_of(journal->second), journal->second.size());
  return header ? storage::read_journal(bytes_of(journal->second), *header).runs : storage::JournalRuns{};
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
    if (std::string finding = follow_the_manual(verified, ended); !finding.empty()) return finding;
    std::set<DamageSite::Channel> channels = site_.channels();
    std::erase_if(channels, [](const DamageSite::Channel& channel) { return channel.second == DamageSite::kFirstChannel; });
    for (const auto& [channel, bodies] : expected) channels.insert(channel);
    DamageSite::Drained drained = drain_with_rescued(channels);
    // Salvage may restore a Channel whose deletion was interrupted, and the first Channel of a Topic takes its backlog.
    for (const auto& [channel, bodies] : drained) {
      const auto first = drained.find({channel.first, std::string(DamageSite::kFirstChannel)});
      if (first != drained.end() && !expected.contains(channel)) first->second.insert(bodies.begin(), bodies.end());
    }
    for (const auto& [channel, bodies] : expected)
      if (const std::string finding = compare(channel.first, bodies, drained.at(channel)); !finding.empty())
        return fmt::format("{}/{}: {}", channel.first, channel.second, finding);
    return "";
  }

 private:
  std::string follow_the_manual(const DamageSite::Report& verified, const std::string& ended) {
    const std::string directory = damage_.path.substr(0, damage_.path.rfind('/'));
    if (!ended.empty() && verified.ok && !site_.logged("serving", "")) return "D1 --verify passes, and the Broker ends: " + ended;
    if (!ended.empty() && !has_text(ended, directory)) return "D1 the Broker ends and does not name the file: " + ended;
    const bool needs_salvage = !ended.empty() || site_.logged("storage_damage", directory);
    reported_ = needs_salvage || site_.logged("storage_repair", damage_.path);
    if (!needs_salvage) return "";
    site_.kill();
    // The Broker itself creates a Topic again when it moves a dead letter.
    const bool lost_manifest = damage_.kind == Damage::Kind::deleted && damage_.path.ends_with("/manifest");
    if (lost_manifest && site_.rescue(directory)) rescued_topic_ = from_hex(directory.substr(directory.rfind('/') + 1));
    if (const DamageSite::Report first = site_.salvage(); !first.ok) return "D2 salvage fails: " + first.text;
    if (const DamageSite::Report again = site_.salvage(); !again.text.starts_with("ok: 0 repairs"))
      return "D2 a second salvage finds more: " + again.text;
    if (const std::string again = site_.start(); !again.empty()) return "D2 the Broker ends after a salvage: " + again;
    return "";
  }

  // What a Channel of the rescued files delivers counts for the same Channel of the Topic that they came from.
  DamageSite::Drained drain_with_rescued(std::set<DamageSite::Channel> channels) {
    const std::string rescue(DamageSite::kRescueTopic);
    for (const auto& [topic, channel] : std::set(channels))
      if (topic == rescued_topic_) channels.emplace(rescue, channel);
    DamageSite::Drained drained = site_.drain(channels);
    for (auto& [channel, bodies] : drained) {
      if (channel.first != rescued_topic_) continue;
      std::set<std::string>& old = drained.at({rescue, channel.second});
      old.erase(std::string(DamageSite::kFreshBody));
      bodies.merge(old);
    }
    return drained;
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

  // A damaged journal costs what it has and the files lack. Damage to its last groups looks like a torn write.
  bool journal_excuses(bool has_entry) const {
    const bool obvious = damage_.kind == Damage::Kind::deleted || damage_.kind == Damage::Kind::truncated;
    const auto lacks = [this](const auto& run) {
      const std::string& file = files_.at(run.first);
      return file.size() < run.second.end() || file.compare(run.second.offset, run.second.bytes.size(), run.second.bytes) != 0;
    };
    return damage_.path == kJournalName && has_entry && std::ranges::any_of(runs_, lacks) && (reported_ || !obvious);
  }

  // Without its intent a dead letter stays in its Channel, from which it is moved again.
  bool was_moving(const std::string& topic, const std::string& body) const {
    const auto moves = [&](const auto& file) { return file.first.ends_with(".outbox") && has_text(file.second, body); };
    return topic.ends_with(".DLQ") && std::ranges::any_of(files_, moves);
  }

  std::string compare(const std::string& topic, const std::set<std::string>& expected, const std::set<std::string>& got) const {
    for (const std::string& body : got) {
      if (expected.contains(body) || body == DamageSite::kFreshBody) continue;
      if (!was_stored(topic, body)) return "D3 a body was delivered that was never stored";
      if (!reported_ && !damage_.may_redeliver_silently(files_) && !journal_excuses(true))
        return "D5 a finished message came again, and nothing was reported";
    }
    if (damage_.changes_plain_json()) return "";
    for (const std::string& body : expected) {
      if (got.contains(body) || was_moving(topic, body)) continue;
      if (body == DamageSite::kFreshBody) return "D6 a message that was published afterwards is not delivered";
      if (journal_excuses(std::ranges::any_of(runs_, [&](const auto& run) { return has_text(run.second.bytes, body); })))
        continue;
      if (!damage_.hits_segment() || !holds(damage_.path, body)) return "D4 a message outside the damage is lost";
      if (!reported_ && !damage_.may_lose_silently(files_)) return "D5 a message is lost, and nothing was reported";
    }
    return "";
  }

  const DataFiles& files_;
  const storage::JournalRuns runs_;
  const Damage& damage_;
  DamageSite site_;
  bool reported_ = false;
  std::optional<std::string> rescued_topic_;
};

}  // namespace

std::string run_damage_trials(const DataFiles& files, const DamageSetting& setting, Random draws, std::int64_t trials) {
  // A Broker that crashed in its first start may have left no complete directory.
  if (!files.contains("broker.meta")) return "";
  DataFiles original = files;
  if (draws.below(2) == 0) {
    DamageSite site(files, setting);
    if (!site.start().empty() || !site.stop()) return "the undamaged copy does not start and stop";
    original = site.files();
  }
  DamageSite reference(original, setting);
  if (const std::string ended = reference.start(); !ended.empty()) return "the undamaged copy does not start: " + ended;
  const DamageSite::Drained expected = reference.drain(reference.channels());
  for (std::int64_t i = 0; i < trials; ++i) {
    const Damage damage = Damage::draw(original, draws);
    const std::string finding = DamageTrial(original, damage, setting).run(expected);
    if (!finding.empty()) return damage.text() + ": " + finding;
  }
  return "";
}

}  // namespace rq::sim
