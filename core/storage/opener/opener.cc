// The order of an opening, and the loop that follows it.
#include <utility>

#include "core/storage/opener/opener_impl.h"

namespace rq::storage {

// A fault in these steps leaves the directory as it was. That includes the clean marker, without which the next start would take
// zeros at the end of a log for the work of a power loss.
const Opener::Impl::Step Opener::Impl::kReading[] = {
    {"data directory", &Impl::make_root, &Impl::take_root},
    {"lock", &Impl::lock, &Impl::take_lock},
    {"clean marker", &Impl::read_lock, &Impl::take_lock_text},
    {"FORMAT", &Impl::read_format, &Impl::take_format},
    {"older formats", &Impl::find_older_format, &Impl::take_older_format},
    {"COMPATIBILITY", &Impl::read_compatibility, &Impl::take_compatibility},
    {"broker.meta", &Impl::read_broker_meta, &Impl::take_broker_meta},  // Its epoch exposes an older journal.
    {"journal", &Impl::read_journal, &Impl::read_journal},
    {"journaled files", &Impl::find_journaled_files, &Impl::pump},
    {"journal's faults", &Impl::check_journal},
    {"feature level", &Impl::settle_level},  // Without COMPATIBILITY, only the journal shows the level.
    {"fences", &Impl::read_fences, &Impl::take_fences},
    {"operations", &Impl::read_operations, &Impl::take_operations},
    {"outbox's names", &Impl::list_outbox, &Impl::take_outbox_list},
    {"outbox", &Impl::read_outbox, &Impl::take_outbox},
    {"audit's names", &Impl::list_audit, &Impl::take_audit_list},
    {"Topics' names", &Impl::list_topics, &Impl::take_topic_list},
    {"volume", &Impl::measure_volume, &Impl::take_volume},
    {"Topics", &Impl::recover_topics, &Impl::pump},  // They are read as the replay will leave them.
    {"Topics' limits", &Impl::check_topics},
};

// A crash may come between any two of these steps. --verify runs none of them.
const Opener::Impl::Step Opener::Impl::kWriting[] = {
    {"findings", &Impl::log_findings},
    {"cut the marker", &Impl::cut_lock, &Impl::take_lock_cut},
    {"cut it on the reserve", &Impl::cut_lock_on_reserve, &Impl::take_script},  // It reads the error of the row above.
    {"process id", &Impl::write_lock, &Impl::take_lock_call},
    {"sync the lock", &Impl::sync_lock, &Impl::take_lock_call},  // From here on, a crash counts as an unclean stop.
    {"root files", &Impl::write_root_files, &Impl::take_script},
    {"parents", &Impl::sync_parents, &Impl::take_parent},
    {"replay", &Impl::replay, &Impl::pump},             // It is durable before the epoch voids its entries.
    {"epoch", &Impl::start_epoch, &Impl::take_script},  // No other step may change a Topic before it.
    {"room", &Impl::measure_room, &Impl::take_room},
    {"new journal", &Impl::make_journal, &Impl::take_journal_file},
    {"no room", &Impl::go_without_room, &Impl::take_script},
    {"level 3", &Impl::raise_to_journal_level, &Impl::take_script},  // It is stored only once the journal is there.
    {"FORMAT", &Impl::write_layout, &Impl::take_script},             // A new directory's level is final from here on.
    {"deleted Topics", &Impl::remove_topics, &Impl::remove_topics},
    {"copies", &Impl::save_ends, &Impl::pump},  // An end is saved before it is cut.
    {"ends of logs", &Impl::sync_tails, &Impl::pump},
    {"ends on the reserve", &Impl::rewrite_tails, &Impl::pump},
    {"repairs", &Impl::repair_topics, &Impl::pump},                // What they store relies on durable logs.
    {"broker.meta", &Impl::finish_directory, &Impl::take_script},  // It makes the opening count.
};

Opener::Impl::Impl(io::Host& host, OpenOptions options)
    : host_(host), options_(std::move(options)), paths_(options_.data_path), retries_(options_.reserve, false) {
  io::bind<&Impl::on_op>(op_, this);
  for (const Step& step : kReading) steps_.push_back(&step);
  if (options_.read_only) return;
  for (const Step& step : kWriting) steps_.push_back(&step);
}

void Opener::Impl::go_on(Progress progress) {
  while (progress == Progress::next && !steps_.empty() && (faults_.empty() || options_.read_only)) {
    step_ = steps_.front();
    steps_.pop_front();
    scratch_ = {};
    progress = (this->*step_->start)();
    RQ_CHECK(progress != Progress::wait || step_->take != nullptr);
  }
  if (progress != Progress::wait) end();
}

// Only a Broker that starts keeps the lock. In every other case this runs again once the lock is released.
void Opener::Impl::end() {
  step_ = nullptr;
  if (lock_ != io::FileId::none && (options_.read_only || !faults_.empty()))
    return host_.disk.close(op_, std::exchange(lock_, io::FileId::none));
  if (faults_.empty()) {
    make_image(*result_);
  } else {
    if (options_.read_only) make_image(partial_);
    result_ = std::unexpected(faults_.front());
  }
  done_ = true;
}

void Opener::Impl::add_fault(Fault fault) {
  fault.file = paths_.relative(fault.file);
  faults_.push_back(std::move(fault));
}

Progress Opener::Impl::refuse(Fault fault) {
  add_fault(std::move(fault));
  return Progress::refuse;
}

void Opener::Impl::advise(const char* next_step) {
  if (faults_.empty()) next_step_ = next_step;
}

Progress Opener::Impl::read_file(std::string path, std::uint64_t bytes_max) {
  scratch_.file.begin(std::move(path), bytes_max);
  RQ_CHECK(!scratch_.file.poll(call()));
  return Progress::wait;
}

Progress Opener::Impl::list(const std::string& dir) {
  host_.disk.list(op_, dir, scratch_.entries);
  return Progress::wait;
}

Script& Opener::Impl::new_script() { return *(script_ = std::make_unique<Script>(host_, this, &Impl::on_script, &retries_)); }

Progress Opener::Impl::run_script() {
  script_->start();
  return Progress::wait;
}

void Opener::Impl::on_script(void* self, Script&) {
  Impl& impl = *static_cast<Impl*>(self);
  impl.finished_ = std::move(impl.script_);  // It must outlive its own callback.
  impl.used_lanes_.clear();
  impl.resume();
}

namespace {

// A salvage gives up data, so it is named only where the call may have met damage.
const char* advice_for_call(const Fault& fault) {
  if (fault.read_only)
    return "The volume is read-only. Mount it for writing. If the kernel has remounted it after an error, check the device first";
  if (fault.errc == io::Errc::denied) return "Check the owner and the permissions of the path";
  if (fault.errc == io::Errc::no_space) return "Free some space, and check the volume's inodes and quotas";
  if (fault.errc == io::Errc::no_handles) return "Raise ulimit -n";
  return "Check the path and the device. For a lost file or a bad sector, run rustqueued --salvage";
}

}  // namespace

Opener::Opener(io::Host& host, OpenOptions options) : impl_(std::make_unique<Impl>(host, std::move(options))) {}
Opener::~Opener() = default;

void Opener::start() { impl_->start(); }
bool Opener::done() const { return impl_->done_; }
Result<BrokerImage>& Opener::result() { return impl_->result_; }
const std::vector<Fault>& Opener::faults() const { return impl_->faults_; }
const BrokerImage& Opener::image() const { return impl_->result_ ? *impl_->result_ : impl_->partial_; }
const std::vector<std::string>& Opener::repairs() const { return impl_->repairs_; }
const std::vector<std::string>& Opener::damage() const { return impl_->damage_; }
io::FileId Opener::lock_file() const { return impl_->lock_; }
bool Opener::in_use() const { return impl_->in_use_; }
bool Opener::was_clean() const { return impl_->clean_; }
std::uint64_t Opener::topics_done() const { return impl_->topics_done_; }
bool Opener::is_empty() const { return impl_->empty_; }
std::uint64_t Opener::topics_total() const { return impl_->topics_total_; }

std::string Opener::next_step() const {
  if (impl_->next_step_ != nullptr) return impl_->next_step_;
  if (!impl_->faults_.empty() && impl_->faults_.front().errc != io::Errc::ok) return advice_for_call(impl_->faults_.front());
  const bool of_segment = !impl_->faults_.empty() && impl_->faults_.front().file.ends_with(".rqlog");
  return std::string(impl_->options_.read_only ? "" : "rustqueued --verify lists all damage. ") +
         (of_segment ? "A sealed segment can be put back from a backup. " : "") +
         "To give up what is damaged, run rustqueued --salvage " + impl_->paths_.root();
}

}  // namespace rq::storage
