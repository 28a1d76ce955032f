#include "core/migration/migration.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"
#include "core/migration/catch_up.h"
#include "core/migration/first_import.h"

namespace rq::migration {
namespace {
constexpr std::int64_t kImportProgressNs = 5 * kSecond;
}  // namespace

class Migration::Impl {
 public:
  Impl(io::Host& host, Options options) : job_(host, std::move(options)), survey_(job_) {}

  void settle(Now now);
  void catch_up(queue::Engine& engine, queue::WaiterId waiter);

  State state = State::working;
  std::string failure;
  bool interrupted = false;
  std::optional<CatchUp> catching_up;

 private:
  enum class Step : std::uint8_t { lock, locked, survey, list, look, read_record, compare, import, undo, catch_up };
  void poll(Now now);
  void look();
  void compare();
  void announce(std::string_view what);
  void on_trouble(const std::string& reason);
  std::string explain(const storage::Fault& failed) const;
  void finish();
  const io::DirEntry* find(std::string_view name) const;

  Job job_;
  Step step_ = Step::lock;
  Survey survey_;
  bool source_missing_ = false;
  std::vector<io::DirEntry> present_;  // in the Broker's directory
  std::string record_text_;
  ImportRecord record_;
  std::optional<FirstImport> import_;
  Instant progress_at_ = Instant::never();
};

void Migration::Impl::settle(Now now) {
  while (state == State::working && !job_.disk.busy() && !(catching_up && catching_up->awaits_answer())) {
    if (const auto failed = job_.disk.take_failure()) {
      on_trouble(explain(*failed));
    } else if (const auto refusal = std::exchange(job_.refusal, std::nullopt)) {
      on_trouble(*refusal);
    } else if (interrupted && step_ == Step::import) {
      step_ = Step::undo;
    } else if (interrupted && step_ != Step::undo) {
      state = State::interrupted;
    } else {
      poll(now);
    }
  }
  if (state != State::working || now.mono < progress_at_) return;
  progress_at_ = now.mono + kImportProgressNs;
  job_.tell_state("running");
}

void Migration::Impl::poll(Now now) {
  switch (step_) {
    case Step::lock:
      job_.begun = now.wall;
      job_.begun_mono = now.mono;
      step_ = Step::locked;
      return job_.disk.lock_directory(job_.nsqd.root());
    case Step::locked:
      source_missing_ = job_.disk.missing();
      step_ = source_missing_ ? Step::list : Step::survey;
      return;
    case Step::survey:
      if (!survey_.poll()) return;
      step_ = Step::list;
      job_.disk.close();
      return;
    case Step::list:
      step_ = Step::look;
      return job_.disk.list(job_.target.root(), present_);
    case Step::look:
      return look();
    case Step::read_record:
      step_ = Step::compare;
      if (const io::DirEntry* file = find(kRecordFile)) {
        record_text_.resize(std::min(file->bytes, storage::kJsonBytesMax));
        job_.disk.read(job_.target.in_root(kRecordFile), 0, writable(record_text_));
      }
      return;
    case Step::compare:
      if (!job_.disk.close()) compare();
      return;
    case Step::import:
      if (import_->poll()) finish();
      return;
    case Step::undo:
      if (import_->undo()) state = failure.empty() ? State::interrupted : State::failed;
      return;
    case Step::catch_up:
      if (catching_up->poll(now)) finish();
      return;
  }
}

const io::DirEntry* Migration::Impl::find(std::string_view name) const {
  const auto found = std::ranges::find(present_, name, &io::DirEntry::name);
  return found == present_.end() ? nullptr : &*found;
}

// Once the Broker has data, it starts without nsqd's directory too, whose volume may have been given up.
void Migration::Impl::look() {
  if (find("FORMAT") == nullptr) {
    if (source_missing_) return on_trouble("the directory does not exist");
    std::optional<std::span<const io::DirEntry>> present;
    if (!job_.disk.missing()) present = present_;
    import_.emplace(job_, survey_.source(), present);
    step_ = Step::import;
    return announce("started");
  }
  if (source_missing_) job_.warn(job_.nsqd.root() + " does not exist. Remove storage.nsqd_data_path if nsqd is gone for good");
  step_ = Step::read_record;
  if (find(kRunsFile) == nullptr) return;
  storage::Script& script = job_.disk.new_script();
  script.unlink(job_.target.in_root(kRunsFile));
  script.start();
}

// Without a record, nothing of nsqd's counts as imported.
void Migration::Impl::compare() {
  const Source& source = survey_.source();
  if (find(kRecordFile) != nullptr) {
    const auto record = decode_import_record(bytes_of(record_text_));
    if (!record && source.files > 0)
      return on_trouble(
          fmt::format("{}: {}. Delete nsqd's files if they were imported, or this file to publish their messages again",
                      job_.target.in_root(kRecordFile), record.error()));
    if (record) record_ = *record;
  }
  if (source.files == 0 || record_.fingerprint == source.fingerprint) return finish();
  state = State::behind;
}

void Migration::Impl::catch_up(queue::Engine& engine, queue::WaiterId waiter) {
  RQ_CHECK(state == State::behind);
  const Source& source = survey_.source();
  catching_up.emplace(job_, source, std::move(record_), engine, waiter);
  state = State::working;
  step_ = Step::catch_up;
  announce("catching_up");
  // The Broker's own messages must not wait for this file.
  if (source.names_defect)
    job_.warn(fmt::format("{}: {}. Only queues with messages are read", job_.nsqd_file(source.names_file), *source.names_defect));
}

void Migration::Impl::announce(std::string_view what) {
  const Source& source = survey_.source();
  job_.tally.topics = source.topics.size();
  for (const SourceTopic& topic : source.topics)
    for (const UnreadFile& file : topic.files) job_.tally.unread_bytes += file.bytes - file.from;
  if (source.files == 0 && source.omissions.empty()) return;
  job_.tell_state(what);
  for (const Omission& omission : source.omissions) job_.tell(omission);
  progress_at_ = job_.host.clock.now() + kImportProgressNs;
}

std::string Migration::Impl::explain(const storage::Fault& failed) const {
  if (failed.errc == io::Errc::locked) return "nsqd or another Broker is using it. Stop that process first";
  if (failed.errc == io::Errc::no_space)
    return fmt::format("{}, after {} bytes. {}", failed.message(), job_.tally.written_bytes, kWayOutOfSpace);
  if (failed.read_only) return failed.message() + ". Mount the volume for writing";
  if (failed.errc == io::Errc::denied) return failed.message() + ". Run the Broker as the user who ran nsqd";
  return failed.message();
}

// If the removal fails as well, the next import finishes it.
void Migration::Impl::on_trouble(const std::string& reason) {
  if (step_ == Step::catch_up) return catching_up->skip_topic(reason);
  if (failure.empty()) failure = fmt::format("cannot import nsqd's directory {}: {}", job_.nsqd.root(), reason);
  if (step_ == Step::import) {
    step_ = Step::undo;
  } else {
    state = State::failed;
  }
}

void Migration::Impl::finish() {
  state = State::done;
  const Source& source = survey_.source();
  if (source.files == 0) return;
  const bool complete = !catching_up || catching_up->complete();
  if (import_ || catching_up) job_.tell_state(complete ? "finished" : "incomplete");
  if (!complete) return;
  job_.host.log.log(
      io::Level::info, "nsqd_files_kept",
      fmt::format("path={} files={} bytes={} reason=\"they are imported, except what was logged as damaged or left out. "
                  "Delete nsqd.dat and *.diskqueue.* once you will not go back to nsqd\"",
                  rq::json_quoted(job_.nsqd.root()), source.files, source.bytes));
}

Migration::Migration(io::Host& host, Options options) : impl_(std::make_unique<Impl>(host, std::move(options))) {}
Migration::~Migration() = default;

void Migration::settle(Now now) { impl_->settle(now); }
Migration::State Migration::state() const { return impl_->state; }
const std::string& Migration::failure() const { return impl_->failure; }
bool Migration::incomplete() const { return impl_->catching_up && !impl_->catching_up->complete(); }
void Migration::interrupt() { impl_->interrupted = true; }
void Migration::catch_up(queue::Engine& engine, queue::WaiterId waiter) { impl_->catch_up(engine, waiter); }
void Migration::on_answer(const queue::Outcome& outcome) { impl_->catching_up->on_answer(outcome); }

}  // namespace rq::migration
