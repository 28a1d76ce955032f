#include "sim/bystanders/service.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>

#include "sim/bystanders/agenda.h"

namespace rq::sim::bystanders {
namespace {

constexpr Number kLaterMsMax = 1'000, kAgedPerMs = 5;
constexpr Number kOvertakesMs = 10;                             // A publish on another connection may come first.
constexpr Number kMessageOverhead = 20, kPublishOverhead = 52;  // as a size limit counts

// One healthy message in one Channel. An extra message has no twin in the run alone.
struct Passage {
  const Reader* reader;
  Number due, finished;
  std::optional<Number> took_alone;
};

bool meets(Number time, Number from, Number until) { return from - kLaterMsMax <= time && time <= until; }

bool is_healthy(const Publish& publish, const Reader& reader) {
  if (publish.topic != reader.topic || publish.answer != "OK") return false;
  if (publish.kind == Kind::poison && reader.channel != "audit") return false;
  return !meets(publish.due, reader.down_from, reader.down_until);
}

bool may_have_evicted(const Plan& plan, const Record& record) {
  return plan.may_evict() && std::ranges::any_of(record.publishes, &Publish::met_pressure);
}

std::vector<Passage> passages_of(const Plan& plan, const Record& alone, const Record& beside) {
  std::vector<Passage> out;
  const bool evicted = may_have_evicted(plan, beside);
  auto next_twin = alone.publishes.begin();
  for (const Publish& publish : beside.publishes) {
    next_twin = std::ranges::find(next_twin, alone.publishes.end(), Kind::ordinary, &Publish::kind);
    const Publish* twin = publish.kind == Kind::ordinary ? &*next_twin++ : nullptr;
    for (const auto& [name, reader] : beside.readers) {
      if (!is_healthy(publish, reader)) continue;
      for (Number i = 0; i < publish.count; ++i) {
        Passage passage{&reader, publish.due, reader.finished_at(publish.first + i), {}};
        if (evicted && publish.due > publish.sent && passage.finished == kNever) continue;
        // A message that was discarded has waited until then.
        if (publish.sent <= reader.discarded_until) passage.finished = std::min(passage.finished, reader.discarded_until);
        if (twin != nullptr && alone.readers.contains(name))
          passage.took_alone = alone.readers.at(name).finished_at(twin->first + i) - twin->sent;
        out.push_back(passage);
      }
    }
  }
  return out;
}

Number excused_ms(const Plan& plan, const Record& record, const Passage& passage) {
  const auto overlap = [&](Number from, Number until) {
    return std::max<Number>(0, std::min(passage.finished, until) - std::max(passage.due, from));
  };
  return overlap(record.stopped, record.restarted) +
         (passage.reader->channel == "billing" ? overlap(plan.peak_ms(), plan.peak_ms() + plan.aged / kAgedPerMs) : 0);
}

}  // namespace

std::string judge_answers(const Plan& plan, const Record& record) {
  std::map<std::string, Number> stored;
  Number total = 0;
  const auto may_be_stored = [&](const Publish& publish) {
    return publish.answer == "OK" || (publish.answer.empty() && meets(publish.sent, record.stopped, record.restarted));
  };
  auto next = record.publishes.begin();
  for (const Publish& publish : record.publishes) {
    if (may_be_stored(publish)) continue;
    for (; next != record.publishes.end() && next->sent <= publish.sent + kOvertakesMs; ++next) {
      const Number bytes = may_be_stored(*next) ? kPublishOverhead + next->count * (next->bytes + kMessageOverhead) : 0;
      stored[next->topic] += bytes;
      total += bytes;
    }
    const Number limit = plan.limit_of(publish.topic);
    const bool full = publish.met_limit() ? limit > 0 && stored[publish.topic] >= limit
                                          : publish.met_pressure() && plan.may_fill_volume() && total >= Plan::kVolumeBytes / 3;
    if (!full || publish.sent >= record.recovered)
      return fmt::format("BY2: refused: a publish to {} at {} ms got \"{}\"", publish.topic, publish.sent, publish.answer);
  }
  return {};
}

std::string judge_rates(const Plan& plan, const Record& alone, const Record& beside) {
  const std::vector<Passage> passages = passages_of(plan, alone, beside);
  for (const Period& period : periods_of(plan)) {
    for (const auto& [name, reader] : beside.readers) {
      Number usual = 0, got = 0;
      for (const Passage& passage : passages) {
        if (passage.reader != &reader || !passage.took_alone || passage.due < period.from) continue;
        if (passage.due + *passage.took_alone >= period.until) continue;
        ++usual;
        if (passage.finished - excused_ms(plan, beside, passage) < period.until) ++got;
      }
      if (10 * got < 9 * usual)
        return fmt::format("BY1: starved: {} got {} healthy messages from {} to {} ms, and {} alone", name, got, period.from,
                           period.until, usual);
    }
  }
  return {};
}

std::string judge_arrivals(const Plan& plan, const Record& alone, const Record& beside) {
  for (const Passage& passage : passages_of(plan, alone, beside))
    if (passage.finished == kNever)
      return fmt::format("BY2: lost: {} never got a healthy message of {} ms", passage.reader->name(), passage.due);
  return {};
}

std::string judge_delays(const Plan& plan, const Record& alone, const Record& beside, Figures& figures) {
  Number& longest = figures.peaks["added delay (ms)"];
  for (const Passage& passage : passages_of(plan, alone, beside)) {
    const std::string name = passage.reader->name();
    if (passage.finished == kNever) continue;  // judge_arrivals() reports it.
    const Number later = passage.finished - passage.due - excused_ms(plan, beside, passage) - passage.took_alone.value_or(0);
    longest = std::max(longest, later);
    if (later > kLaterMsMax)
      return fmt::format("BY1: late: {} got a healthy message of {} ms {} ms later than alone", name, passage.due, later);
  }
  return {};
}

std::string judge_eager_rate(const Plan& plan, const Record& alone, const Record& beside, Figures& figures) {
  for (const Period& spell : eager_spells_of(plan)) {
    const auto within = [&](const Publish& each) {
      return each.kind == Kind::eager && spell.from <= each.sent && each.sent < spell.until;
    };
    // judge_answers() says whether the spell may have ended like that.
    if (meets(spell.from, beside.stopped, beside.restarted) ||
        std::ranges::any_of(beside.publishes, [&](const Publish& each) { return within(each) && each.answer != "OK"; }))
      continue;
    const Number usual = std::ranges::count_if(alone.publishes, within), got = std::ranges::count_if(beside.publishes, within);
    Number& worst = figures.peaks["eager producer's loss (%)"];
    worst = std::max(worst, 100 - 100 * got / usual);
    if (2 * got < usual)
      return fmt::format("BY1: slowed: {} publishes were answered from {} ms on, and {} alone", got, spell.from, usual);
  }
  return {};
}

std::string judge_repeats(const Plan& plan, const Record& record) {
  constexpr Number kBatchMessages = 1'024, kBatchBytes = 1 << 20;
  const bool crashed = plan.restart > 1 && record.stopped != kNever;
  for (const auto& [name, reader] : record.readers) {
    Number letters = 0, bytes = 0;
    std::set<Number> seen;
    for (const Number serial : reader.repeats) {
      if (!seen.insert(serial).second) return fmt::format("BY2: repeated: {} finished message {} three times", name, serial);
      if (meets(reader.finished_at(serial), record.stopped, record.restarted)) continue;
      const Publish& publish = *std::prev(std::ranges::upper_bound(record.publishes, serial, {}, &Publish::first));
      bytes += publish.bytes;
      if (!crashed || publish.sent > record.stopped || is_healthy(publish, reader) || ++letters > kBatchMessages ||
          bytes > kBatchBytes)
        return fmt::format("BY2: repeated: {} got message {} again, which it finished at {} ms", name, serial,
                           reader.finished_at(serial));
    }
  }
  return {};
}

std::string judge_letters(const Plan& plan, const Record& record) {
  const Number after = record.readers.at("orders/billing").given_up_after;
  if (plan.aged > 0 || after + (plan.restart > 0 ? 1 : 0) >= plan.deliveries) return {};
  return fmt::format("BY2: given up: a message of orders/billing became a letter after {} of {} deliveries", after,
                     plan.deliveries);
}

std::string judge_losses(const Plan& plan, const Record& record) {
  if (may_have_evicted(plan, record)) return {};  // judge_arrivals() still misses every healthy message.
  for (const Publish& publish : record.publishes) {
    if (publish.answer != "OK" || (publish.topic == "exports" && plan.full_topic > 1)) continue;
    for (const auto& [name, reader] : record.readers) {
      if (reader.topic != publish.topic || publish.sent <= reader.discarded_until) continue;
      for (Number serial = publish.first; serial < publish.first + publish.count; ++serial)
        if (reader.finished_at(serial) == kNever)
          return fmt::format("BY2: lost: {} never finished message {} of {} ms", name, serial, publish.sent);
    }
  }
  return {};
}

}  // namespace rq::sim::bystanders
