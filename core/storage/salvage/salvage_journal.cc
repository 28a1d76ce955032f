// What --salvage does with the journal, before it looks at any Topic: it replays what it can, and leaves an empty journal.
#include <fmt/format.h>

#include "core/storage/salvage/salvage.h"
#include "core/storage/write/journal.h"

namespace rq::storage {

Progress Salvage::take_journal() {
  if (journal_->missing() && !stored_has_journal_.value_or(false)) return list_topics();
  if (journal_->damage() && !may_be_damage(journal_->damage()->errc)) return give_up(unreadable(*journal_->damage()).message());
  for (const Fault& misfit : journal_->misfits())
    if (!may_be_damage(misfit.errc)) return give_up(unreadable(misfit).message());
  stored_has_journal_ = true;
  runs_ = std::move(journal_->runs());
  next_run_ = runs_.begin();
  return replay_next();
}

Progress Salvage::replay_next() {
  if (next_run_ == runs_.end()) return renew_journal();
  const auto& [path, run] = *next_run_++;
  rewrite_.start({.path = path, .from = run.offset, .end = run.end()});
  return Progress::wait;
}

void Salvage::on_replayed(void* self) {
  Salvage& salvage = *static_cast<Salvage*>(self);
  salvage.rewrite_.fault() ? salvage.give_up(salvage.rewrite_.fault()->message()) : salvage.replay_next();
}

Progress Salvage::renew_journal() {
  const std::string path = paths_.journal();
  begin_script();
  const bool has_entries = !runs_.empty() || !journal_->misfits().empty();
  for (const Fault& misfit : journal_->misfits()) line(misfit.file, misfit.what + "; these bytes are lost");
  repaired_ += journal_->misfits().size();
  if (journal_->missing() || journal_->damage()) {
    ++repaired_;
    constexpr std::string_view kCost = "after a power loss, publishes and FINs that had not reached their files are lost";
    if (const std::optional<Fault>& damage = journal_->damage()) {
      const std::string aside = salvage_name(path, taken_);
      line(path, fmt::format("{}{}: set aside as {}, and made again; its good groups have extended {} files; {}", damage->what,
                             damage->offset ? fmt::format(" (offset {})", *damage->offset) : "", paths_.relative(aside),
                             runs_.size(), kCost));
      script_->rename(path, aside);
    } else {
      line(path, fmt::format("missing, made again; {}", kCost));
    }
    add_journal_creation(*script_, path, JournalHeader::of_new_file(kJournalBytesMin));  // The next start gives it its size.
  } else if (has_entries) {
    add_journal_header(*script_, path, journal_->header()->next_epoch());
  }
  after_script_ = State::journal;
  state_ = State::script;
  script_->start();
  return Progress::wait;
}

}  // namespace rq::storage
