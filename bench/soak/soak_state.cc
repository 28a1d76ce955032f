// What Soak does with its state file.
#include <fmt/format.h>

#include <algorithm>

#include "bench/soak/soak.h"

namespace rq::soak {
namespace {

constexpr std::int64_t kBatchNs = 50 * kMillisecond;  // so long a message may wait to be finished
constexpr std::int64_t kIdleNs = kSecond;             // when only the clock has moved
constexpr std::uint64_t kReservedMin = 10'000;
constexpr std::uint64_t kBatchBytesMax = 16 * 1024 * 1024;  // then the file is written anew

}  // namespace

void Soak::load(Now now) {
  if (journal_) {
    journal_->settle();
    if (!journal_->error().empty()) return fail(journal_->error());
    if (journal_->was_read()) {
      if (!journal_->content().empty()) {
        if (const auto why = record_.load(journal_->content()))
          return fail(fmt::format("--state {}: {}", options_.state_file, *why));
        publishing_.skip_to(record_.totals.used);
      }
      if (!publishing_.name_addresses()) return fail(fmt::format("--state {}: it names too many addresses", options_.state_file));
      reserve_numbers();
      journal_->replace(record_.save(now.wall.ms()));
    }
    if (!journal_->ready()) return;
    publishing_.allow(record_.totals.used);
  } else {
    publishing_.name_addresses();
  }
  state_ = State::connecting;
  heard_ = since_ = now.mono;
  limit_ = now.mono + kBarrierNs;
  if (record_.totals.begun) announce();
}

// Enough for the time until the next ones are on record.
void Soak::reserve_numbers() {
  record_.totals.used = publishing_.number() + std::max(kReservedMin, 2 * static_cast<std::uint64_t>(options_.rate));
}

void Soak::write_down(Now now) {
  if (state_ == State::loading) return;
  if (!journal_) {
    for (const auto& [address, each] : subscribers_) each->seal();
    return release();
  }
  journal_->settle();
  if (!journal_->error().empty()) return fail(journal_->error());
  if (!journal_->ready()) return;
  if (writing_) {
    writing_ = false;
    publishing_.allow(record_.totals.used);
    release();
  }
  if (now.mono < next_write()) return;
  if (record_.totals.used - publishing_.number() < kReservedMin / 2) reserve_numbers();
  for (const auto& [address, each] : subscribers_) each->seal();
  writing_ = true;
  wrote_ = now.mono;
  if (journal_->appended_bytes() < kBatchBytesMax && !io::buggify(host_, "ledger_state_anew")) {
    journal_->append(record_.take_batch(now.wall.ms()));
  } else {
    journal_->replace(record_.save(now.wall.ms()));
  }
}

Instant Soak::next_write() const {
  const bool soon = record_.changed() || record_.totals.used - publishing_.number() < kReservedMin / 2;
  return wrote_ + (soon ? kBatchNs : kIdleNs);
}

void Soak::release() {
  for (const auto& [address, each] : subscribers_) each->release();
}

bool Soak::all_released() const {
  return std::all_of(subscribers_.begin(), subscribers_.end(), [](const auto& entry) { return entry.second->released(); });
}

}  // namespace rq::soak
