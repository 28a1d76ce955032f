// How Ctl asks before a maintenance gives up a history. The count is a courtesy: the command needs no permission to reach
// Brokers.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/ctl/ctl.h"

namespace rq::ctl {
namespace {

// Such as "100 messages"; empty if the Broker has not said it.
std::string history_in(const Answer& statistics) {
  const auto topics = wire::read_topic_stats(bytes_of(compact(statistics.document)));
  if (!statistics.failure.empty() || !topics) return {};
  std::uint64_t messages = 0;
  for (const wire::TopicCounts& topic : *topics) messages += history_of(topic);
  return count_of(messages, "message");
}

}  // namespace

void Ctl::count_history(const std::vector<kube::Json>& pods, Now now) {
  const std::vector<Broker> brokers = read_brokers(pods);
  if (std::ranges::count(brokers, command_.argument, &Broker::name) == 0) return ask_to_continue({});
  calls_.set_brokers(brokers);
  calls_.ask(command_.argument, {.target = "/v1/stats", .limit_ns = Task::kReadNs}, now);
}

void Ctl::ask_to_continue(std::string_view history) {
  if (!history.empty()) terminal_.complain(fmt::format("{} keeps a history of {}.", command_.argument, history));
  terminal_.ask("Continue? [y/N] ");
  asks_terminal_ = true;
}

void Ctl::settle_confirmation(Now now) {
  calls_.settle(now);
  if (const auto statistics = calls_.next()) ask_to_continue(history_in(*statistics));
  if (!asks_terminal_ || terminal_.wanted() != Terminal::Input::none) return;
  const std::string answer = lower(trimmed(terminal_.take_input(), " \t\r\n"));
  if (answer != "y" && answer != "yes") return end(1, "cancelled; nothing was changed");
  if (command_.wait_ns) wait_until_ = now.mono + *command_.wait_ns;
  send_patch(*std::exchange(unconfirmed_, std::nullopt), now);
}

}  // namespace rq::ctl
