#include "sim/broker/damage.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <vector>

#include "core/storage/format/paths.h"
#include "core/storage/format/record.h"
#include "core/storage/recovery/cancel_load.h"
#include "core/storage/recovery/unique_load.h"

namespace rq::sim {
namespace {

constexpr std::string_view kDataRoot = "/data/";

std::string_view file_type(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  const std::size_t dot = name.rfind('.');
  return dot == std::string_view::npos ? name : name.substr(dot);
}

// Segments and WALs have no recorded length while they grow, so a cut between two entries looks like a shorter history.
bool cuts_between_entries(const Damage& damage, const DataFiles& files) {
  const std::string_view magic = damage.hits_segment() ? "RQV7" : "RCW7";
  return damage.kind == Damage::Kind::truncated && std::string_view(files.at(damage.path)).substr(damage.at).starts_with(magic);
}

// The name of a later segment shows a loss, provided that it has a whole record or an earlier segment is left.
bool ends_its_log(const Damage& damage, const DataFiles& files) {
  const std::string directory = damage.path.substr(0, damage.path.rfind('/') + 1);
  const auto is_segment = [&](const auto& file) { return file.first.starts_with(directory) && file.first.ends_with(".rqlog"); };
  const auto has_other_records = [&](const auto& file) {
    storage::RecordHeader header;
    ConstBuf payload;
    return is_segment(file) && file.first != damage.path &&
           storage::scan_record(bytes_of(file.second), header, payload) == storage::RecordScan::record;
  };
  return std::none_of(files.upper_bound(damage.path), files.end(), is_segment) ||
         (damage.kind == Damage::Kind::deleted && std::ranges::none_of(files, has_other_records));
}

}  // namespace

DataFiles data_files(const SimDisk& disk) {
  DataFiles files;
  for (const std::string& path : disk.files())
    if (path.starts_with(kDataRoot) && !path.ends_with(".reserve")) files[path.substr(kDataRoot.size())] = disk.content(path);
  return files;
}

void put_data_files(SimDisk& disk, const DataFiles& files) {
  for (const auto& [path, content] : files) disk.put(std::string(kDataRoot) + path, content);
  // A whole copy has this directory even when every Topic was deleted, and --verify relies on that.
  const std::string marker = std::string(kDataRoot) + "topics/marker";
  disk.put(marker, "");
  disk.remove(marker);
}

Damage Damage::draw(const DataFiles& files, Random& draws) {
  std::map<std::string_view, std::vector<const std::string*>> by_type;
  for (const auto& [path, content] : files) by_type[file_type(path)].push_back(&path);
  const auto& paths = std::next(by_type.begin(), static_cast<std::ptrdiff_t>(draws.below(by_type.size())))->second;
  Damage damage;
  damage.path = *paths[draws.below(paths.size())];
  const std::string& content = files.at(damage.path);
  if (content.empty()) return damage;
  if (damage.path.ends_with(".rqidx") && draws.below(2) == 0) {
    damage.kind = Kind::replaced;
    damage.source = *paths[draws.below(paths.size())];
    if (damage.source != damage.path && storage::parent_of(damage.source) == storage::parent_of(damage.path)) return damage;
  }
  damage.kind = static_cast<Kind>(draws.below(5));
  damage.at = draws.below(4) == 0 ? 0 : draws.below(content.size());
  if (damage.kind == Kind::truncated && draws.below(2) == 0) {
    const std::size_t entry = content.rfind(damage.hits_segment() ? "RQV7" : "RCW7", damage.at);
    if (entry != std::string::npos) damage.at = entry;
  }
  if (damage.kind == Kind::zeroed && draws.below(2) == 0) {  // A whole sector looks most like the work of a power loss.
    damage.at -= damage.at % 512;
    damage.bytes = std::min<std::size_t>(512, content.size() - damage.at);
    return damage;
  }
  const std::size_t rest = content.size() - damage.at;
  damage.bytes = draws.below(2) == 0 ? rest : 1 + draws.below(std::min<std::size_t>(rest, 64));
  return damage;
}

DataFiles Damage::applied_to(DataFiles files) const {
  std::string& content = files.at(path);
  switch (kind) {
    case Kind::deleted:
      files.erase(path);
      break;
    case Kind::truncated:
      content.resize(at);
      break;
    case Kind::zeroed:
    case Kind::overwritten:
      content.replace(at, bytes, bytes, kind == Kind::zeroed ? '\0' : '\xff');
      break;
    case Kind::replaced:
      content = files.at(source);
      break;
    case Kind::bit_flipped:
      content[at] = static_cast<char>(content[at] ^ 1);
      break;
  }
  return files;
}

std::string Damage::text() const {
  static constexpr std::array kWords = {"deleted", "truncated", "zeroed", "overwritten", "bit flipped", "replaced by another"};
  return fmt::format("{} {} (offset {}, {} bytes)", path, kWords.at(static_cast<std::size_t>(kind)), at, bytes);
}

bool Damage::changes_plain_json() const {
  return kind == Kind::bit_flipped && (path.ends_with("/manifest") || path.find('/') == std::string::npos);
}

bool Damage::may_lose_silently(const DataFiles& files) const {
  return hits_segment() && ends_its_log(*this, files) && (kind == Kind::deleted || cuts_between_entries(*this, files));
}

bool Damage::may_redeliver_silently(const DataFiles& files) const {
  // These logs decide a delivery only after a crash that has kept their last records from the Channels' WALs.
  if (path.ends_with(storage::cancel_log_name()) || path.ends_with(storage::unique_log_name()))
    return kind == Kind::deleted || kind == Kind::truncated;
  if (path.ends_with(".wal")) return cuts_between_entries(*this, files);
  const bool optional_file = path.ends_with(".outbox") || path.starts_with("management-");
  return changes_plain_json() || (optional_file && kind == Kind::deleted);
}

}  // namespace rq::sim
