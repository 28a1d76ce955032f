// How an Operation bounds the Brokers whose tails were not read when the original command began (cutoff.h).
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/base/utc.h"
#include "core/ctl/change/operation.h"
#include "core/wire/tail.h"

namespace rq::ctl {

void Operation::take_clock(Share& share, const kube::Json& stats, Now now) {
  if (!needs_tail(command_)) return;
  const std::int64_t read_ms = kube::number_at(stats, {"collected_at_ms"}).value_or(0);
  share.skew = {.least_ms = read_ms - now.wall.ms() - 1, .most_ms = read_ms - began_.wall.ms() + 1};
  const bool late =
      resumes(command_) ? !command_.up_to.contains(share.holding.broker) : command_.wait_ns && now.mono - began_.mono > kPromptNs;
  if (late) share.late_tail = std::exchange(share.holding.tail, {});
}

void Operation::find_tails(Now now) {
  step_ = Step::bounding;
  std::vector<Skew> witnesses;
  for (const Share& share : shares_)
    if (share.skew && share.late_tail.empty()) witnesses.push_back(*share.skew);
  if (witnesses.empty() && !resumes(command_))
    witnesses.emplace_back();  // It has waited for all, so this machine is the witness.
  agreed_ms_ = resumes(command_) ? command_.up_to_ms : agreed_time_ms(began_.wall.ms(), witnesses);
  const auto is_named = [this](const Share& share) { return command_.up_to.contains(share.holding.broker); };
  if (!command_.up_to.empty() && std::ranges::none_of(shares_, is_named)) return make_plan(now);  // which refuses that
  for (Share& share : shares_) {
    const bool has_work = command_.action == Action::empty ? share.holding.has_target : share.holding.messages > 0;
    if (!share.late_tail.empty() && !share.failed() && has_work) find_tail(share, witnesses, now);
  }
  if (busy_ == 0) make_plan(now);
}

void Operation::find_tail(Share& share, std::span<const Skew> witnesses, Now now) {
  if (agreed_ms_ == 0)
    return fail(share, "--up-to has neither its tail nor a time, so its newer messages cannot be told from the older ones");
  if (witnesses.empty())
    return fail(share, "none of the Brokers in --up-to has responded, so its clock cannot be compared with theirs");
  const std::int64_t cutoff = cutoff_ms(agreed_ms_, *share.skew, witnesses);
  const std::int64_t likely = agreed_ms_ + share.skew->least_ms - agreed_time_ms(0, witnesses);
  if (const std::int64_t seconds = (likely - cutoff) / 1'000; seconds > 0)
    session_.terminal.complain(
        fmt::format("{}: its clock is ahead, or another Broker was slow, so it may keep messages from the {} before the command",
                    share.holding.broker, duration_text(std::min<std::int64_t>(seconds, INT32_MAX) * kSecond)));
  std::vector<std::string> topics;
  if (command_.action == Action::empty || share.holding.refused > 0) topics.push_back(command_.argument);
  if (command_.action != Action::empty) topics.push_back(share.letter_topic);
  share.search.emplace(std::move(topics), cutoff);
  send(share, share.search->request(), now);
}

void Operation::take_page(Share& share, const Answer& answer, Now now) {
  if (!answer.failure.empty() && !answer.target_missing()) return fail(share, answer.failure);
  share.search->take(answer.document);
  if (!share.search->done()) return send(share, share.search->request(), now);
  agreed_ms_ = std::min(agreed_ms_, share.search->cutoff_ms());  // With a tail, this Broker is a witness for the next run.
  const wire::Tail read = wire::parse_tail(share.late_tail).value();
  const std::uint64_t before_all = read.id >> 48 << 48;
  share.holding.tail = wire::tail_text(hex16(std::clamp(share.search->id(), before_all, read.id)), hex16(read.start.value()));
}

}  // namespace rq::ctl
