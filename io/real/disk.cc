#include "io/real/disk.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "io/real/clock.h"
#include "io/real/errors.h"

namespace rq::real {

namespace {
constexpr std::uint64_t kAloneBytes = 1 << 20;      // a file with so much to write gets a job of its own
constexpr std::size_t kGroupJobs = 8;               // jobs over which the files of one barrier are spread
constexpr std::size_t kAppendHereBytes = 64 << 10;  // longer appends are worth a worker
constexpr std::int64_t kTailCachedNs = 30 * kSecond;
constexpr std::int64_t kPacedNs = 2 * kSecond;  // after a small commit

}  // namespace

// The queues of one or more files. All are written before the first is synced: the device has their blocks at once, and one
// commit of a journal carries all their lengths.
struct RealDisk::FilesJob final : Job {
  struct Part {
    std::uint32_t index;
    FileHandle* handle;  // null: syncs only, which run beside appends (I5) on a copy of the handle
    FileHandle beside;
    FileCall* calls;
    FileCall* left = calls;  // to execute
    FileHandle& file() { return handle != nullptr ? *handle : beside; }
  };
  FilesJob(RealDisk& disk_, Lane lane_) : disk(disk_) { lane = lane_; }
  void execute() noexcept override {
    const Instant began = monotonic_now();
    if (parts.size() > 1)
      for (Part& part : parts) part.left = write_ahead(part.file(), part.left);
    for (Part& part : parts) execute_calls(part.file(), part.left);
    if (commits) disk.read_pace_.note_commit(began, monotonic_now());
  }
  void finish() override {
    for (Part& part : parts) {
      File& file = disk.files_[part.index];
      if (part.handle != nullptr) {
        file.busy = false;
      } else {
        file.syncing = false;
        if (!part.beside.torn) file.sync_fault = part.beside.fault;  // The handle knows of a failed append already.
      }
      if (!file.busy && file.sync_fault) {
        file.handle.fault = std::exchange(file.sync_fault, {});
        file.handle.torn = false;
      }
      disk.finish_calls(part.index, part.calls);
    }
    delete this;
  }
  RealDisk& disk;
  std::vector<Part> parts;
  bool commits = false;
};

struct RealDisk::SyncfsJob final : Job {
  SyncfsJob(RealDisk& disk_, BarrierCall& barrier_) : disk(disk_), barrier(barrier_) { lane = Lane::commit; }
  void execute() noexcept override {
    const Instant began = monotonic_now();
    int result = 0;
    do result = ::syncfs(disk.gate_.fd());
    while (result != 0 && errno == EINTR);
    if (result != 0) error = error_from(errno, "syncfs");
    disk.read_pace_.note_commit(began, monotonic_now());
  }
  void finish() override {
    disk.finish_syncfs(barrier, error);
    delete this;
  }
  RealDisk& disk;
  BarrierCall& barrier;
  io::Error error{};
};

RealDisk::RealDisk(io::Turn& turn, Pool& pool, DiskOptions options)
    : turn_(turn),
      pool_(pool),
      journal_(options.journal),
      paces_appends_(options.paces_appends),
      tries_both_(options.barrier == BarrierStrategy::automatic),
      data_root_(options.data_path.substr(0, options.data_path.find_last_not_of('/') + 1)),
      gate_(tries_both_ && journal_ ? BarrierStrategy::fdatasync : options.barrier, std::move(options.data_path)) {}

RealDisk::~RealDisk() {
  while (free_calls_ != nullptr) {
    FileCall* call = free_calls_;
    free_calls_ = call->next;
    delete call;
  }
  for (File& file : files_) {
    if (file.handle.fd >= 0) ::close(file.handle.fd);
  }
}

// ---- handles

RealDisk::File* RealDisk::find(io::FileId id) {
  const std::uint32_t index = index_of(id);
  if (index >= files_.size()) return nullptr;
  File& file = files_[index];
  return file.open && id_of(index) == id ? &file : nullptr;
}

io::FileId RealDisk::id_of(std::uint32_t index) const {
  return static_cast<io::FileId>(std::uint64_t{files_[index].generation} << 32 | (std::uint64_t{index} + 1));
}

io::FileId RealDisk::adopt(const FileHandle& handle, Lane lane) {
  if (free_files_.empty()) {
    free_files_.push_back(static_cast<std::uint32_t>(files_.size()));
    files_.emplace_back();
  }
  const std::uint32_t index = free_files_.back();
  free_files_.pop_back();
  File& file = files_[index];
  RQ_CHECK(!file.open && !file.busy && file.head == nullptr);
  file.handle = handle;
  file.open = true;
  file.lane = lane;
  file.cached_bytes_due = 0;
  file.tail_cached_until = handle.end == 0 ? Instant::never() : Instant{};
  file.writes_awaited = false;
  file.dirty_bytes = 0;
  return id_of(index);
}

void RealDisk::stale(io::Op& op, const char* name) {
  ++counters_.stale_calls;
  turn_.complete(op, {io::Errc::cancelled, 0, name});
}

// ---- calls on files

FileCall& RealDisk::take_call(CallKind kind, io::Op* op) {
  FileCall* call = free_calls_;
  if (call == nullptr) {
    call = new FileCall;
  } else {
    free_calls_ = call->next;
  }
  call->next = nullptr;
  call->kind = kind;
  call->op = op;
  return *call;
}

void RealDisk::recycle(FileCall& call) {
  std::vector<ConstBuf> pieces = std::move(call.pieces);  // keeps its capacity
  pieces.clear();
  call = FileCall{};
  call.pieces = std::move(pieces);
  call.next = free_calls_;
  free_calls_ = &call;
}

void RealDisk::queue(std::uint32_t index, FileCall& call) {
  File& file = files_[index];
  *file.tail = &call;
  file.tail = &call.next;
  if (!file.busy && file.reads_aside == 0) make_ready(index);
}

void RealDisk::make_ready(std::uint32_t index) {
  File& file = files_[index];
  if (file.listed) return;
  file.listed = true;
  ready_.push_back(index);
}

void RealDisk::append(io::Op& op, io::FileId id, std::span<const ConstBuf> pieces) {
  io::submit(op);
  File* file = find(id);
  if (file == nullptr) return stale(op, "append");
  FileCall& call = take_call(CallKind::append, &op);
  call.pieces.assign(pieces.begin(), pieces.end());
  for (const ConstBuf& piece : pieces) call.bytes += piece.size();
  file->dirty_bytes += call.bytes;
  queue(index_of(id), call);
}

void RealDisk::rewrite(io::Op& op, io::FileId id, std::uint64_t at, ConstBuf bytes) {
  io::submit(op);
  File* file = find(id);
  if (file == nullptr) return stale(op, "rewrite");
  FileCall& call = take_call(CallKind::rewrite, &op);
  call.at = at;
  call.bytes = bytes.size();
  call.pieces.assign(1, bytes);
  file->dirty_bytes += bytes.size();
  queue(index_of(id), call);
}

void RealDisk::truncate(io::Op& op, io::FileId id, std::uint64_t bytes) {
  io::submit(op);
  if (find(id) == nullptr) return stale(op, "truncate");
  FileCall& call = take_call(CallKind::truncate, &op);
  call.at = bytes;
  queue(index_of(id), call);
}

void RealDisk::reserve(io::Op& op, io::FileId id, std::uint64_t bytes) {
  io::submit(op);
  if (find(id) == nullptr) return stale(op, "reserve");
  FileCall& call = take_call(CallKind::reserve, &op);
  call.at = bytes;
  queue(index_of(id), call);
}

void RealDisk::hand_over(io::Op& op, io::FileId from, io::FileId to, std::uint64_t bytes) {
  io::submit(op);
  const File* giver = find(from);
  if (giver == nullptr || find(to) == nullptr) return stale(op, "hand_over");
  FileCall& call = take_call(CallKind::hand_over, &op);
  call.at = bytes;
  call.from = giver->handle.fd;
  queue(index_of(to), call);
}

void RealDisk::close(io::Op& op, io::FileId id) {
  io::submit(op);
  File* file = find(id);
  if (file == nullptr) return stale(op, "close");
  file->open = false;
  queue(index_of(id), take_call(CallKind::close, &op));
}

void RealDisk::barrier(io::Op& op, std::span<const io::BarrierFile> files) {
  io::submit(op);
  ++counters_.barriers;
  BarrierCall* barrier = new BarrierCall;
  barrier->op = &op;
  barrier->parts_left = 1;  // held by this function
  std::uint64_t largest_dirty = 0;
  bool commits = false;
  for (const io::BarrierFile& entry : files) {
    const File* file = find(entry.file);
    if (file == nullptr) continue;
    largest_dirty = std::max(largest_dirty, file->dirty_bytes);
    commits = commits || (file->lane == Lane::commit && file->dirty_bytes > 0);
  }
  if (paces_appends_ && commits && largest_dirty <= kAppendHereBytes) paced_until_ = monotonic_now() + kPacedNs;
  barrier->syncfs = gate_.chosen(files.size(), largest_dirty);
  if (barrier->syncfs && tries_both_) {
    barrier->on_trial = monotonic_now();
    barrier->syncfs = trial_.use_syncfs(barrier->on_trial);
  }
  if (barrier->syncfs) barrier->files.assign(files.begin(), files.end());
  queue_parts(*barrier, files, {io::Errc::cancelled, 0, "barrier"});
  finish_part(*barrier, {});
}

// One sync for each file; those whose handle is closed fail with `gone`.
void RealDisk::queue_parts(BarrierCall& barrier, std::span<const io::BarrierFile> files, io::Error gone) {
  for (const io::BarrierFile& entry : files) {
    File* file = find(entry.file);
    if (file == nullptr) {
      ++counters_.stale_calls;
      if (!barrier.error) barrier.error = gone;
      continue;
    }
    FileCall& call = take_call(CallKind::sync, nullptr);
    call.barrier = &barrier;
    call.how = entry.how;
    call.sync_here = !barrier.syncfs;
    ++barrier.parts_left;
    file->dirty_bytes = 0;
    file->group = &barrier;
    queue(index_of(entry.file), call);
  }
}

void RealDisk::finish_part(BarrierCall& barrier, io::Error error) {
  if (error && !barrier.error) barrier.error = error;
  if (--barrier.parts_left > 0) return;
  if (barrier.syncfs && !barrier.error) {
    ++counters_.jobs;
    ++counters_.syncfs_barriers;
    pool_.submit(*new SyncfsJob(*this, barrier));
    return;
  }
  if (barrier.on_trial != Instant::never()) trial_.took(!barrier.files.empty(), barrier.on_trial, monotonic_now());
  turn_.complete(*barrier.op, barrier.error);
  delete &barrier;
}

// A failure may be a stranger's, of whatever lies on the file system: each file is asked for its own.
void RealDisk::finish_syncfs(BarrierCall& barrier, io::Error error) {
  barrier.syncfs = false;
  barrier.parts_left = 1;  // held by this function
  if (error) {
    gate_.note_failure();
    queue_parts(barrier, barrier.files, error);
  }
  finish_part(barrier, {});
}

// Writes the appends at the head of the queue, where somebody waits for the write itself (I5).
void RealDisk::append_here(std::uint32_t index) {
  File& file = files_[index];
  FileCall* end = file.head;
  std::uint64_t bytes = 0;
  for (; end != nullptr && end->kind == CallKind::append; end = end->next) bytes += end->bytes;
  if (end == file.head || bytes > kAppendHereBytes) return;
  if (end == nullptr) file.writes_awaited = true;
  if (!file.writes_awaited) return;
  const Instant before = monotonic_now();
  if (before > std::exchange(file.tail_cached_until, before + kTailCachedNs) || !stalls_.may_write(before)) return;
  FileCall* calls = file.head;
  FileCall* last = calls;
  while (last->next != end) last = last->next;
  last->next = nullptr;
  file.head = end;
  if (end == nullptr) file.tail = &file.head;
  execute_calls(file.handle, calls);
  stalls_.took(before, monotonic_now());
  ++counters_.appends_here;
  while (calls != nullptr) {
    FileCall& call = *calls;
    calls = call.next;
    finish_call(index, call);
  }
}

// I6
Lane RealDisk::choose_lane(File& file, std::uint64_t bytes) {
  const bool appends = file.lane == Lane::commit || file.head->kind == CallKind::append;
  file.handle.paced = bytes > kAloneBytes && appends && monotonic_now() < paced_until_;
  if (!file.handle.paced) return file.lane;
  ++counters_.paced_jobs;
  return Lane::paced;
}

void RealDisk::flush() {
  if (ready_.empty()) return;
  // A barrier's files go to at most kGroupJobs jobs, so that small barriers do not wait behind each other; a large file goes
  // alone, so that nothing waits behind it.
  // Files that are no logs share jobs across their barriers, which batches the fsyncs of a stop or a recovery.
  std::pair<Lane, BarrierCall*> group{};
  std::array<FilesJob*, kGroupJobs> jobs{};
  std::size_t turn = 0;
  const auto submit_group = [&] {
    for (FilesJob*& job : jobs) {
      if (job != nullptr) pool_.submit(*job);
      job = nullptr;
    }
    turn = 0;
  };
  for (const std::uint32_t index : ready_) {
    File& file = files_[index];
    RQ_CHECK(file.listed && !file.busy && file.reads_aside == 0 && file.head != nullptr);
    file.listed = false;
    append_here(index);
    if (file.head == nullptr) continue;
    std::uint64_t bytes = 0;
    bool syncs_only = true, appends_only = true;
    for (const FileCall* call = file.head; call != nullptr; call = call->next) {
      bytes += call->bytes;
      syncs_only = syncs_only && call->kind == CallKind::sync;
      appends_only = appends_only && call->kind == CallKind::append;
    }
    if (file.syncing && !appends_only) continue;
    const std::pair own_group{file.lane, file.lane == Lane::commit ? file.group : nullptr};
    if (std::exchange(group, own_group) != own_group) submit_group();
    FilesJob* alone = nullptr;
    const bool background = journal_ && syncs_only && file.writes_awaited;
    FilesJob*& job = bytes > kAloneBytes ? alone : jobs[background ? 0 : turn++ % kGroupJobs];
    if (job == nullptr) {
      job = new FilesJob(*this, choose_lane(file, bytes));
      ++counters_.jobs;
    }
    if (own_group.second != nullptr && !own_group.second->syncfs && !background) job->commits = true;
    job->parts.push_back({index, syncs_only ? nullptr : &file.handle, file.handle, file.head});
    file.head = nullptr;
    file.tail = &file.head;
    file.busy = !syncs_only;
    file.syncing = file.syncing || syncs_only;
    file.group = nullptr;
    if (alone != nullptr) pool_.submit(*alone);
  }
  submit_group();
  ready_.clear();
}

void RealDisk::finish_calls(std::uint32_t index, FileCall* calls) {
  while (calls != nullptr) {
    FileCall& call = *calls;
    calls = call.next;
    finish_call(index, call);
  }
  // A read beside a sync that has ended may still run; its end makes the file ready.
  const File& file = files_[index];
  if (file.head != nullptr && !file.busy && file.reads_aside == 0) make_ready(index);
}

void RealDisk::finish_call(std::uint32_t index, FileCall& call) {
  const io::Error error = call.error;
  const std::uint64_t value = call.value;
  io::Op* op = call.op;
  BarrierCall* barrier = call.barrier;
  const bool closed = call.kind == CallKind::close;
  recycle(call);
  if (barrier != nullptr) return finish_part(*barrier, error);
  if (closed) {
    File& file = files_[index];
    ++file.generation;
    file.group = nullptr;
    free_files_.push_back(index);
  }
  turn_.complete(*op, error, value);
}

}  // namespace rq::real
