// The part of the opener above the Topics: root directory, lock, FORMAT, COMPATIBILITY, broker.meta, management files, outbox.
#include <algorithm>
#include <array>
#include <cerrno>

#include "core/base/probe.h"
#include "core/storage/format/management_files.h"
#include "core/storage/format/new_data.h"
#include "core/storage/format/outbox.h"
#include "core/storage/opener/opener_impl.h"

namespace rq::storage {
namespace {

using ReadResult = io::FileRead::Result;

constexpr const char* kCheckThePath = "Name the directory that storage.data_path points to";
constexpr std::array kOlderNames = {"rustqueue-format.json", "broker.meta", "catalog.json", "topics", "consensus"};

// "/a/b" -> "/a", "/a/b"
std::vector<std::string> with_parents(const std::string& path) {
  std::vector<std::string> out;
  for (std::size_t slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1))
    out.push_back(path.substr(0, slash));
  out.push_back(path);
  return out;
}

}  // namespace

Progress Opener::Impl::make_root() {
  options_.read_only ? host_.disk.stat(op_, paths_.root(), true, scratch_.stat) : host_.disk.make_dir(op_, paths_.root());
  return Progress::wait;
}

Progress Opener::Impl::take_root() {
  if (options_.read_only) {
    if (op_.error) return refuse(fault_of(paths_.root(), op_.error));
    if (scratch_.stat.kind == io::FileKind::directory) return Progress::next;
    advise(kCheckThePath);
    return refuse(paths_.root(), "not a directory");
  }
  std::vector<std::string>& dirs = scratch_.paths;  // It stays empty unless a parent is missing.
  if (op_.error.code == io::Errc::not_found && dirs.empty()) {
    dirs = with_parents(paths_.root());
  } else if (op_.error) {
    return refuse(fault_of(dirs.empty() ? paths_.root() : dirs[scratch_.at], op_.error));
  } else if (++scratch_.at >= dirs.size()) {
    return Progress::next;
  }
  host_.disk.make_dir(op_, dirs[scratch_.at]);
  return Progress::wait;
}

Progress Opener::Impl::lock() {
  if (options_.locked) return Progress::next;
  host_.disk.lock(op_, paths_.lock(), options_.read_only ? io::LockKind::shared : io::LockKind::exclusive);
  return Progress::wait;
}

Progress Opener::Impl::take_lock() {
  in_use_ = op_.error.code == io::Errc::locked;
  if (in_use_) advise("Stop that process, or use another directory");
  if (in_use_) return refuse(paths_.lock(), "another process holds the lock of this data directory");
  // A copy may be without the file. It is not made here, and no Broker serves a directory without it.
  if (options_.read_only && op_.error.code == io::Errc::not_found) return Progress::next;
  if (!op_.error) lock_ = op_.file();
  return take_lock_call();
}

Progress Opener::Impl::take_lock_call() { return op_.error ? refuse(fault_of(paths_.lock(), op_.error)) : Progress::next; }

Progress Opener::Impl::read_lock() {
  if (lock_ == io::FileId::none) return Progress::next;
  lock_text_.assign(64, '\0');
  host_.disk.read(op_, lock_, 0, std::as_writable_bytes(std::span(lock_text_)));
  return Progress::wait;
}

Progress Opener::Impl::take_lock_text() {
  lock_text_.resize(op_.error ? 0 : op_.value);
  clean_ = is_clean_lock(lock_text_);
  return op_.error.code == io::Errc::eof ? Progress::next : take_lock_call();
}

// The value in the file that this step has read. It is empty if the file is missing, and after a fault, which this adds.
template <class Value>
std::optional<Value> Opener::Impl::decode_file(const std::string& path, const char* too_large,
                                               Decoded<Value> (*decode)(ConstBuf)) {
  if (scratch_.file.result() == ReadResult::too_large) add_fault({path, std::nullopt, too_large});
  if (scratch_.file.result() == ReadResult::failed) add_fault(fault_of(path, scratch_.file.error()));
  if (scratch_.file.result() != ReadResult::ok) return std::nullopt;
  Decoded<Value> value = decode(bytes_of(scratch_.file.content()));
  if (value) return std::move(*value);
  add_fault({path, std::nullopt, value.error()});
  return std::nullopt;
}

Progress Opener::Impl::take_format() {
  if (!scratch_.file.poll(call())) return Progress::wait;
  fresh_ = empty_ = scratch_.file.result() == ReadResult::missing;
  if (fresh_) return Progress::next;
  if (scratch_.file.result() == ReadResult::too_large) return refuse(paths_.format(), "longer than 65536 bytes");
  if (scratch_.file.result() == ReadResult::failed) return refuse(fault_of(paths_.format(), scratch_.file.error()));
  const auto defect = check_format(bytes_of(scratch_.file.content()));
  return defect ? refuse(paths_.format(), *defect) : Progress::next;
}

Progress Opener::Impl::find_older_format() {
  if (!fresh_) return Progress::next;
  host_.disk.stat(op_, paths_.in_root(kOlderNames[scratch_.at]), true, scratch_.stat);
  return Progress::wait;
}

Progress Opener::Impl::take_older_format() {
  const std::string path = paths_.in_root(kOlderNames[scratch_.at]);
  if (!op_.error) return refuse(path, "exists without FORMAT: this directory has an older format or has lost its FORMAT");
  if (op_.error.code != io::Errc::not_found) return refuse(fault_of(path, op_.error));
  if (++scratch_.at < kOlderNames.size()) return find_older_format();
  // A Broker would start here, with no messages. That must not pass for a usable copy.
  if (!options_.read_only) return Progress::next;
  advise(kCheckThePath);
  return refuse(paths_.format(), "missing: this is not the data directory of a Broker");
}

Progress Opener::Impl::take_compatibility() {
  if (!scratch_.file.poll(call())) return Progress::wait;
  const auto stored = decode_file(paths_.compatibility(), "longer than 65536 bytes", decode_compatibility);
  if (!faults_.empty()) return Progress::refuse;
  compatibility_ = stored.value_or(Compatibility{});
  compatibility_changes_ = !stored;
  const auto fence = check_reader_level(compatibility_);
  if (!fence) return Progress::next;
  advise("Run the version that wrote this data, or a newer one");
  return refuse(paths_.compatibility(), *fence);
}

Progress Opener::Impl::take_broker_meta() {
  if (!scratch_.file.poll(call())) return Progress::wait;
  meta_.node_id = options_.node_id;
  meta_missing_ = scratch_.file.result() == ReadResult::missing;
  if (meta_missing_) meta_.next_sequence = meta_.registry_revision = 1;
  const auto stored = decode_file(paths_.broker_meta(), "above 64 MiB", decode_broker_meta);
  if (stored && stored->node_id != options_.node_id && !options_.read_only) {
    advise("Set node.id to that of the data, or use this node's own directory");
    return refuse(paths_.broker_meta(), "belongs to node " + std::to_string(stored->node_id) + ", configured is node " +
                                            std::to_string(options_.node_id));
  }
  if (stored) meta_ = *stored;
  return Progress::next;
}

// A raise from below level 3 is left to the step that follows the creation of the journal.
Progress Opener::Impl::settle_level() {
  if (options_.read_only) return Progress::next;
  const Decoded<Compatibility> raised = raise_level(compatibility_, options_.feature_level);
  if (!raised || (compatibility_.has_journal() && raised->active_writer_level < kJournalLevel)) {
    advise("Set storage.feature_level to the level of the data");
    return refuse(paths_.compatibility(), raised ? "the data has feature level 3, which cannot be lowered" : raised.error());
  }
  if (raised->has_journal() == compatibility_.has_journal()) {
    compatibility_changes_ = compatibility_changes_ || !(*raised == compatibility_);
    compatibility_ = *raised;
  }
  return Progress::next;
}

Progress Opener::Impl::take_fences() {
  if (!scratch_.file.poll(call())) return Progress::wait;
  if (auto stored = decode_file(paths_.fences(), "above 64 MiB", decode_fences)) fences_ = std::move(*stored);
  return Progress::next;
}

Progress Opener::Impl::take_operations() {
  if (!scratch_.file.poll(call())) return Progress::wait;
  if (auto stored = decode_file(paths_.operations(), "above 64 MiB", decode_operations)) operations_ = std::move(*stored);
  return Progress::next;
}

void Opener::Impl::note_temporaries(const std::string& dir) {
  for (const io::DirEntry& entry : scratch_.entries)
    if (entry.name.ends_with(".tmp") && entry.kind != io::FileKind::directory) temporaries_.push_back(dir + "/" + entry.name);
}

Progress Opener::Impl::take_outbox_list() {
  if (op_.error && op_.error.code != io::Errc::not_found) {
    add_fault(fault_of(paths_.outbox(), op_.error));
    return Progress::next;
  }
  for (const io::DirEntry& entry : scratch_.entries)
    if (entry.name.ends_with(".outbox")) outbox_.push_back(entry.name);
  note_temporaries(paths_.outbox());
  return Progress::next;
}

Progress Opener::Impl::read_outbox() {
  if (scratch_.at == outbox_.size() || (!faults_.empty() && !options_.read_only)) return Progress::next;
  return read_file(paths_.outbox() + "/" + outbox_[scratch_.at], kOutboxBytesMax);
}

Progress Opener::Impl::take_outbox() {
  if (!scratch_.file.poll(call())) return Progress::wait;
  const std::string& name = outbox_[scratch_.at++];
  const std::string path = paths_.outbox() + "/" + name;
  const auto entry = decode_file(path, "impossible length", decode_outbox);
  if (scratch_.file.result() == ReadResult::missing) add_fault({path, std::nullopt, "listed, but missing"});
  if (entry && !outbox_name_fits(name, *entry)) add_fault({path, std::nullopt, "name does not fit its content"});
  return read_outbox();
}

// No data depends on this folder, so a failed listing is no fault.
Progress Opener::Impl::take_audit_list() {
  note_temporaries(paths_.audit());
  return Progress::next;
}

// What is left is no clean marker, and the file keeps the block that the next one needs.
Progress Opener::Impl::cut_lock() {
  RQ_CHECK(lock_ != io::FileId::none);
  host_.disk.truncate(op_, lock_, std::min<std::uint64_t>(lock_text_.size(), 1));
  return Progress::wait;
}

Progress Opener::Impl::take_lock_cut() { return op_.error.code == io::Errc::no_space ? Progress::next : take_lock_call(); }

// The cut needs space if the file shares its block with a copy.
Progress Opener::Impl::cut_lock_on_reserve() {
  if (op_.error.code != io::Errc::no_space) return Progress::next;
  new_script().truncate(paths_.lock(), 1);
  return run_script();
}

Progress Opener::Impl::write_lock() {
  lock_text_ = lock_content(options_.pid, false);
  host_.disk.rewrite(op_, lock_, 0, bytes_of(lock_text_));
  return Progress::wait;
}

Progress Opener::Impl::sync_lock() {
  const io::BarrierFile file{lock_, io::Durability::full};
  host_.disk.barrier(op_, {&file, 1});
  return Progress::wait;
}

void Opener::Impl::add_marker(Script& script, const std::string& path, std::string content) {
  script.write_new(paths_.format_temporary(), std::move(content));
  script.rename(paths_.format_temporary(), path);
  script.sync_dir(paths_.root());
}

// Writes nothing that can stay as it is: a volume without a free byte has to open, too.
Progress Opener::Impl::write_root_files() {
  Script& script = new_script();
  if (fresh_) {
    script.write_new(paths_.in_root(kNewDataMarker), {});
    if (options_.new_installation) script.write_new(paths_.in_root(kNewInstallationMarker), {});
    script.sync_dir(paths_.root());
  }
  if (compatibility_changes_) add_marker(script, paths_.compatibility(), encode_compatibility(compatibility_));
  script.unlink(paths_.format_temporary());
  for (const std::string& path : {paths_.broker_meta(), paths_.fences(), paths_.operations()}) script.unlink(temporary_of(path));
  if (wants_journal()) script.unlink(temporary_of(paths_.journal()));
  // A killed start may have left FORMAT without a sync, and topics/ without FORMAT is refused for good.
  script.sync_dir(paths_.root());
  return run_script();
}

// A kill on the first start may have left the name of the data directory without a sync, and of those above it.
Progress Opener::Impl::sync_parents() {
  if (!fresh_ && clean_) return Progress::next;
  if (scratch_.paths.empty()) scratch_.paths = with_parents(paths_.root());
  host_.disk.sync_dir(op_, parent_of(scratch_.paths.back()));
  return Progress::wait;
}

// A directory above may be closed to us, or of a kind that cannot be synced. After anything else, nothing below is certain.
Progress Opener::Impl::take_parent() {
  if (op_.error && op_.error.code != io::Errc::denied && op_.error.os != EINVAL)
    return refuse(fault_of(parent_of(scratch_.paths.back()), op_.error));
  scratch_.paths.pop_back();
  return scratch_.paths.empty() ? Progress::next : sync_parents();
}

// A directory counts as new until it has FORMAT, and topics/ without FORMAT is refused for good.
Progress Opener::Impl::write_layout() {
  Script& script = new_script();
  if (fresh_) add_marker(script, paths_.format(), encode_format());
  script.make_dir(paths_.topics());
  script.make_dir(paths_.outbox());
  script.make_dir(paths_.audit());
  script.sync_dir(paths_.root());
  RQ_SOMETIMES(!temporaries_.empty(), "opener: temporaries of a crash are removed");
  for (const std::string& path : temporaries_) script.unlink(path);
  if (!temporaries_.empty()) {
    script.sync_dir(paths_.outbox());
    script.sync_dir(paths_.audit());
  }
  return run_script();
}

}  // namespace rq::storage
