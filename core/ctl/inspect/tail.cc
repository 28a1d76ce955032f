#include "core/ctl/inspect/tail.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/ctl/common/holding.h"
#include "core/ctl/common/table.h"
#include "core/nsq/tail_channel.h"

namespace rq::ctl {

void Tail::on_brokers(Now now) {
  if (feeds_.empty()) begun_ns_ = now.wall.ns;
  for (auto& [name, feed] : feeds_) feed.listed = false;
  for (const Broker& broker : session_.brokers) {
    const auto [entry, is_new] = feeds_.try_emplace(broker.name);
    Feed& feed = entry->second;
    feed.listed = true;
    if (!broker.nsq_address.empty()) feed.port = nsq_port_of(command_, broker.nsq_address);
    if (!is_new || !announced_) continue;
    feed.from = 1;
    feed.since_ns = begun_ns_;
  }
  session_.find_brokers_at = now.mono + kRefreshNs;
}

void Tail::settle(Now now) {
  for (auto& [broker, feed] : feeds_) {
    if (!feed.port.address.empty()) {
      tend_subscription(broker, feed, now);
    } else if (feed.ask_at <= now.mono) {
      poll(broker, feed, now);
    }
  }
  announce();
}

Instant Tail::next_deadline() const {
  Instant next = Instant::never();
  for (const auto& [broker, feed] : feeds_)
    next = std::min(next, feed.subscription ? feed.subscription->next_deadline() : feed.ask_at);
  return next;
}

// ---- polling

void Tail::poll(const std::string& broker, Feed& feed, Now now) {
  feed.ask_at = Instant::never();
  if (feed.withholds)
    return session_.calls.ask(broker, {.target = target_of("/v1/stats", {{"topic", command_.argument}}), .limit_ns = kReadNs},
                              now);
  const bool reads = feed.from && !feed.verifies;
  const std::string target =
      target_of("/v1/peek", {{"topic", command_.argument},
                             {"scope", "log"},
                             {"from", feed.from ? std::to_string(*feed.from - (feed.verifies ? 1 : 0)) : ""},
                             {"limit", reads ? "1000" : "1"},
                             {"body_bytes", reads ? std::to_string(kMessageBytesMax) : "1"}});
  session_.calls.ask(broker, {.target = target, .token = session_.tokens.admin, .limit_ns = feed.from ? 3 * kReadNs : kReadNs},
                     now);
}

void Tail::on_answer(Answer answer, Now now) {
  Feed& feed = feeds_.at(answer.broker);
  feed.ask_at = now.mono + kPollNs;
  if (feed.withholds) {
    feed.ask_at = answer.failure.empty() ? now.mono : now.mono + kRetryNs;
    if (!answer.failure.empty()) return note(answer.broker, feed, answer.failure);
    feed.port = session_.calls.take_nsq_port(answer);
    return;
  }
  const bool withheld = answer.failure.empty()
                            ? !kube::flag_at(answer.document, {"bodies"})
                            : answer.status == 401 || answer.code == "E_FORBIDDEN" || answer.code == "NOT_FOUND";
  if (withheld && !on_kubernetes(command_)) {
    feed.withholds = true;
    feed.ask_at = now.mono;
  } else if (withheld) {
    session_.end(
        1, answer.broker + ": " + (answer.failure.empty() ? "it has no admin token, so it shows no bodies" : answer.failure));
  } else if (answer.target_missing()) {
    feed.from = 1;
    feed.verifies = false;
    note(answer.broker, feed, {});
  } else if (!answer.failure.empty()) {
    feed.ask_at = now.mono + kRetryNs;
    note(answer.broker, feed, answer.failure);
  } else {
    take_page(answer.broker, feed, answer.document, now);
  }
}

void Tail::take_page(const std::string& broker, Feed& feed, const kube::Json& page, Now now) {
  topic_seen_ = true;
  note(broker, feed, {});
  const std::uint64_t end = count_at(page, "end"), next = count_at(page, "next");
  const bool same_id = std::exchange(feed.log_id, kube::text_at(page, {"log_id"})) == kube::text_at(page, {"log_id"});
  if (feed.from && end < *feed.from) return start_over(feed);
  if (feed.verifies || (!same_id && feed.from.value_or(1) > 1)) {
    feed.ask_at = now.mono;
    if (std::exchange(feed.verifies, true)) verify(feed, page);
    return;
  }
  feed.tail = kube::text_at(page, {"tail"});
  if (!feed.from) {
    feed.from = end;
    return;
  }
  const std::uint64_t until = next > 0 ? next : end;
  const auto& rows = kube::list_at(page, {"messages"});
  const std::uint64_t passed = until - std::min(until, *feed.from);
  if (passed > rows.size() && feed.since_ns == 0)
    session_.terminal.complain(fmt::format("{}: {} expired or were deleted before they could be read", broker,
                                           count_of(passed - rows.size(), "message")));
  for (const kube::Json& row : rows) {
    Message message = message_of(broker, row);
    message.state.clear();
    if (message.timestamp_ns >= feed.since_ns) print(message);
    message.body.reset();
    feed.last = std::move(message);
  }
  feed.from = until;
  if (next > 0) feed.ask_at = now.mono;
  if (next == 0) feed.since_ns = 0;
}

// If that message is gone, so are all before it, and nothing is missed by going on.
void Tail::verify(Feed& feed, const kube::Json& page) {
  feed.verifies = false;
  const auto& rows = kube::list_at(page, {"messages"});
  if (rows.empty()) return;
  const Message found = message_of({}, rows.front());
  if (found.position + 1 != *feed.from) return;
  const bool known = feed.last && feed.last->position == found.position;
  if (known ? found.id != feed.last->id || found.timestamp_ns != feed.last->timestamp_ns : found.id > feed.tail) start_over(feed);
}

void Tail::start_over(Feed& feed) const {
  feed.from = 1;
  feed.verifies = false;
  feed.since_ns = std::max(feed.since_ns, feed.last ? feed.last->timestamp_ns + 1 : begun_ns_);
}

// ---- an ephemeral Channel

void Tail::tend_subscription(const std::string& broker, Feed& feed, Now now) {
  if (!feed.subscription) {
    if (now.mono < feed.ask_at) return;
    feed.ask_at = now.mono + kRetryNs;
    if (!feed.listed) return;
    const std::string channel = nsq::tail_channel(static_cast<std::uint32_t>(session_.host.random.below(1ull << 32)));
    feed.subscription =
        std::make_unique<Subscription>(session_.host, command_, feed.port, channel, Subscription::Role::watcher, now);
  }
  Subscription& subscription = *feed.subscription;
  subscription.settle(now);
  for (Message& message : subscription.take_messages()) {
    message.broker = broker;
    print(message);
  }
  topic_seen_ = topic_seen_ || subscription.subscribed();
  if (subscription.subscribed() || !subscription.failure().empty()) note(broker, feed, subscription.failure());
  if (subscription.failure().empty() || !subscription.at_rest()) return;
  feed.subscription.reset();
  if (feed.withholds) feed.port = {};
  feed.ask_at = now.mono + kRetryNs;
}

// ---- output

void Tail::note(const std::string& broker, Feed& feed, const std::string& trouble) {
  feed.tried = true;
  if (trouble.empty() == feed.trouble.empty()) return;
  feed.trouble = trouble;
  session_.terminal.complain(broker + ": " + (trouble.empty() ? "following again" : trouble));
}

// Once this line is printed, no later message of those Brokers is missed. Scripts can wait for it.
void Tail::announce() {
  if (announced_ || session_.ended || !std::ranges::all_of(feeds_, [](const auto& entry) { return entry.second.tried; })) return;
  announced_ = true;
  const auto following = std::ranges::count_if(feeds_, [](const auto& entry) { return entry.second.trouble.empty(); });
  if (following == 0 && !feeds_.empty()) return session_.end(1, "no Broker could be followed");
  session_.terminal.complain(fmt::format("following Topic {} on {} of {}{}", command_.argument, following,
                                         count_of(feeds_.size(), "Broker"), topic_seen_ ? "" : "; it does not exist yet"));
}

void Tail::print(const Message& message) {
  if (session_.ended || !message.body) return;
  if (command_.raw) {
    session_.print_raw(*message.body);
  } else {
    session_.terminal.say(command_.format == Format::json ? message_json(message) : escaped_controls(*message.body));
  }
  if (++printed_ == command_.limit) session_.end(0);
}

}  // namespace rq::ctl
