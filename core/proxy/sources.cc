#include "core/proxy/sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/json_writer.h"

namespace rq::proxy {

Sources::Sources(io::Host& host, Inventory& inventory, std::vector<http::Url> urls)
    : host_(host), inventory_(inventory), client_(host, {.connections_max = 64, .connections_by_origin_max = 2}) {
  for (http::Url& url : urls) sources_.emplace_back().url = std::move(url);
}

void Sources::expire(Now now) {
  client_.expire(now);
  serve(now);
}

void Sources::settle(Now now) {
  if (!stopped_ && !asking_ && now.mono >= next_round_) {
    log_disagreement(now);
    round_began_ = now.mono;
    next_round_ = std::max(next_round_ + kPeriodNs, now.mono);  // a late one leaves out what it missed
    asking_ = true;
    for (std::size_t i = 0; i < sources_.size(); ++i) ask(i, Question::head, now);
  }
  serve(now);
  if (asking_ && asked_.empty()) end_round(now);
  client_.settle(now);
}

void Sources::end_round(Now now) {
  asking_ = false;
  round_ended_ = true;
  if (!std::exchange(useful_, false)) next_round_ = std::min(next_round_, now.mono + (learned_ ? kRetryNs : kStartNs));
  if (std::exchange(reconnect_, false)) client_.close_all();
  rounds_.add_us(static_cast<std::uint64_t>((now.mono - round_began_) / kMicrosecond));
}

void Sources::log_disagreement(Now now) {
  if (inventory_.sources_agree()) agreed_at_ = now.mono;
  const bool lasting = now.mono - agreed_at_ > kDisagreementNs;
  if (std::exchange(told_disagreement_, lasting) == lasting) return;
  host_.log.log(lasting ? io::Level::warn : io::Level::info, lasting ? "discoveries_disagree" : "discoveries_agree",
                fmt::format("publishers={} all={}", inventory_.publishers().size(), inventory_.all().size()));
}

Instant Sources::next_deadline() const {
  return std::min(client_.next_deadline(), asking_ || stopped_ ? Instant::never() : next_round_);
}

void Sources::stop() {
  stopped_ = true;
  asked_.clear();
  client_.close_all();
}

void Sources::serve(Now now) {
  while (const auto event = client_.next()) {
    const auto at = asked_.find(event->id);
    if (at == asked_.end()) continue;
    using What = http::CallEvent::What;
    RQ_CHECK(event->what == What::end || event->what == What::failed);  // bodies are gathered
    const Asked asked = at->second;
    asked_.erase(at);
    if (event->what == What::failed) {
      fail(asked.source, std::string(event->failure.reason));
    } else {
      on_answer(asked, client_.head(event->id).status, client_.body(event->id), now);
    }
  }
}

void Sources::ask(std::size_t source, Question question, Now now) {
  static constexpr std::string_view kPaths[] = {"v1/publishers/head", "v1/publishers", "v1/brokers"};
  const http::Url& url = sources_[source].url;
  http::Call call;
  call.origin = {.address = url.address(), .tls = url.https};
  call.target = url.target;
  if (!call.target.ends_with('/')) call.target.push_back('/');
  call.target += kPaths[static_cast<std::size_t>(question)];
  call.gather_bytes_max = question == Question::head ? wire::kProducersHeadBytesMax : wire::kProducersBytesMax;
  call.repeatable = true;
  call.limits.connect_ns = kConnectNs;
  call.limits.all_ns = kRequestNs;
  asked_.emplace(client_.start(std::move(call), now), Asked{source, question});
}

void Sources::on_answer(Asked asked, int status, const Slice& body, Now now) {
  Source& source = sources_[asked.source];
  if (asked.question == Question::head) source.head_at = now.mono;
  if (status != 200) {
    reconnect_ = true;
    return fail(asked.source, fmt::format("HTTP {}", status));
  }
  if (asked.question == Question::head) {
    const auto revision = wire::read_producers_head(body.bytes());
    if (!revision) return fail(asked.source, "its response is not a list of producers: " + revision.error());
    source.head = *revision;
    if (inventory_.confirm(asked.source, *revision, now.mono)) return succeed(asked.source);
    return ask(asked.source, Question::publishers, now);
  }
  auto producers = wire::read_producers(body.bytes());
  if (!producers) return fail(asked.source, "its response is not a list of producers: " + producers.error());
  if (asked.question == Question::brokers) return on_brokers(asked.source, std::move(*producers));
  source.publishers = std::move(*producers);
  ask(asked.source, Question::brokers, now);
}

// Something changed between two answers when their revisions differ; the next round asks again.
void Sources::on_brokers(std::size_t number, wire::Producers brokers) {
  Source& source = sources_[number];
  const std::uint64_t revision = source.publishers.revision;
  if (brokers.revision != revision || source.head != revision) return;
  learned_ = true;
  source.has_publishers = !source.publishers.list.empty();
  succeed(number);
  inventory_.learn(number, revision, std::move(source.publishers.list), std::move(brokers.list), source.head_at, brokers.expected,
                   std::move(brokers.stalled), std::move(brokers.names), brokers.unanswered);
}

void Sources::succeed(std::size_t number) {
  Source& source = sources_[number];
  (source.has_publishers ? useful_ : reconnect_) = true;
  if (source.trouble.empty()) return;
  source.trouble.clear();
  host_.log.log(io::Level::info, "discovery_answers", fmt::format("url={}", source.url.text()));
}

void Sources::fail(std::size_t number, std::string why) {
  Source& source = sources_[number];
  if (source.trouble == why) return;
  host_.log.log(io::Level::warn, "discovery_failed", fmt::format("url={} reason={}", source.url.text(), json_quoted(why)));
  source.trouble = std::move(why);
}

}  // namespace rq::proxy
