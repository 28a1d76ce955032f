#include "core/queue/jobs/letter_origins.h"

#include <algorithm>
#include <utility>

#include "core/base/crc32c.h"
#include "core/base/json_writer.h"

namespace rq::queue {

static_assert(static_cast<std::uint16_t>(DeadLetterCause::rejected) == storage::kRejectedCause);

LetterOrigins::LetterOrigins(Shared& shared) : shared_(shared) { io::bind<&LetterOrigins::on_read>(op_, this); }

std::uint32_t LetterOrigins::key_of(std::string_view target) { return crc32c(bytes_of(target)); }

void LetterOrigins::moved(MessageId first_id, std::string_view target, MessageId letter_id, LetterCause why) {
  record({letter_id, first_id, 0, key_of(target), why.deliveries, static_cast<std::uint16_t>(why.cause)});
}

void LetterOrigins::redriven(MessageId letter_id, MessageId new_id) {
  const Origin* known = of_letter(letter_id);
  if (known == nullptr) return;
  Origin origin = *known;
  origin.redriven_id = new_id;
  record(origin);
}

void LetterOrigins::record(const Origin& origin) {
  keep(origin);
  unsaved_ = true;
  if (appends_left_ > 0 && --appends_left_ > 0) storage::put_origin(appendix_, origin);
}

void LetterOrigins::keep(const Origin& origin) {
  const auto at = std::ranges::lower_bound(origins_, origin.letter_id, {}, &Origin::letter_id);
  if (at != origins_.end() && at->letter_id == origin.letter_id) return void(*at = origin);
  origins_.insert(at, origin);
  if (origins_.size() > kLettersMax) origins_.pop_front();
}

const LetterOrigins::Origin* LetterOrigins::of_letter(MessageId letter_id) const {
  const auto at = std::ranges::lower_bound(origins_, letter_id, {}, &Origin::letter_id);
  return at != origins_.end() && at->letter_id == letter_id ? &*at : nullptr;
}

MessageId LetterOrigins::letter_id(std::string_view target, MessageId either_id) const {
  const Origin* origin = traces_of(either_id)[key_of(target)].letter;
  return origin != nullptr ? origin->letter_id : either_id;
}

std::map<std::uint32_t, LetterOrigins::Trace> LetterOrigins::traces_of(MessageId first_id) const {
  std::map<std::uint32_t, Trace> traces;
  for (auto at = std::ranges::upper_bound(origins_, first_id, {}, &Origin::letter_id); at != origins_.end(); ++at) {
    Trace& trace = traces[at->target];
    ++trace.newer_letters;
    if (at->first_id == first_id) trace.letter = &*at;
  }
  return traces;
}

// --- the file

void LetterOrigins::load() {
  file_.begin(shared_.paths.letter_origins(), 2 * kLettersMax * storage::kOriginBytes);
  RQ_CHECK(!file_.poll({shared_.host.disk, op_}));
}

// The first write of a process replaces the file, whose end may be torn.
void LetterOrigins::on_read(io::Op&) {
  using Result = io::FileRead::Result;
  if (!file_.poll({shared_.host.disk, op_}) || file_.result() == Result::missing) return;
  if (file_.result() != Result::ok)
    return warn(file_.result() == Result::failed ? storage::describe(file_.error()) : "it is too large");
  const std::string content = std::exchange(file_.content(), {});
  const std::vector<Origin> stored = storage::decode_origins(bytes_of(content));
  if (stored.size() < content.size() / storage::kOriginBytes) warn("it has damaged records");
  for (const Origin& origin : stored) {
    // A backup that was restored beside this file gives those ids out again.
    const bool stale = std::max(origin.letter_id, origin.redriven_id) > shared_.meta->newest_id_at_start();
    unsaved_ = unsaved_ || stale;
    if (!stale) keep(origin);
  }
}

Instant LetterOrigins::next_deadline(Now now) const {
  if (!unsaved_ || busy() || (idle() && shared_.frozen)) return Instant::never();
  return std::max(retry_at_.value_or(now.mono), now.mono);
}

void LetterOrigins::advance(Now now) {
  if (shared_.fault || next_deadline(now) > now.mono) return;
  if (lacks_space()) return fail("the volume is nearly full");
  std::string content = std::exchange(appendix_, {});
  unsaved_ = false;
  script_ = std::make_unique<storage::Script>(shared_.host, this, &LetterOrigins::on_written);
  if (appends_left_ > 0) {
    script_->append_to(shared_.paths.letter_origins(), std::move(content));
  } else {
    content.clear();
    for (const Origin& origin : origins_) storage::put_origin(content, origin);
    appends_left_ = kLettersMax;
    script_->replace_file(shared_.paths.letter_origins(), std::move(content));
  }
  script_->start();
}

void LetterOrigins::on_written(void* self, storage::Script& script) {
  LetterOrigins& origins = *static_cast<LetterOrigins*>(self);
  script.failed() ? origins.fail(storage::describe(script.error())) : origins.retry_at_.reset();
}

void LetterOrigins::fail(std::string_view reason) {
  if (!retry_at_) warn(reason);
  retry_at_ = shared_.host.clock.now() + kRetryNs;
  appends_left_ = 0;
  unsaved_ = true;
}

void LetterOrigins::warn(std::string_view reason) {
  shared_.host.log.log(io::Level::warn, "retention_file_failed",
                       "file=" + shared_.paths.relative(shared_.paths.letter_origins()) + " reason=" + json_quoted(reason));
}

}  // namespace rq::queue
