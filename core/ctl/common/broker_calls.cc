#include "core/ctl/common/broker_calls.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/host_port.h"
#include "core/ctl/common/responses.h"

namespace rq::ctl {
namespace {

constexpr std::uint32_t kAnswerBytesMax = 256 << 20;  // some 500,000 Channels, or the largest message as base64

std::string_view content_type_of(const Question& question) {
  return question.json ? "application/json" : "application/octet-stream";
}

}  // namespace

BrokerCalls::BrokerCalls(io::Host& host, const kube::Config& api, const Command& command)
    : api_(api), command_(command), direct_(host, {.in_flight_max = kAtOnceMax}), forwarded_(host, api) {}

void BrokerCalls::set_brokers(std::span<const Broker> brokers) {
  const bool direct_first =
      !on_kubernetes(command_) || command_.route == Route::direct || (command_.route == Route::either && command_.in_pod);
  for (const Broker& broker : brokers) {
    Link& link = links_.try_emplace(broker.name, Link{broker, direct_first ? Way::direct : Way::proxied}).first->second;
    if (link.broker.address != broker.address) link.identified = false;
    link.broker = broker;
  }
}

void BrokerCalls::ask(const std::string& broker, Question question, Now now) {
  Link& link = links_.at(broker);
  RQ_CHECK(link.step == Step::idle);
  link.question = std::move(question);
  link.step = Step::due;
  link.due_at = now.mono;
  link.uncertain = false;
  link.last_failure.clear();
}

std::optional<Answer> BrokerCalls::next() {
  if (answers_.empty()) return std::nullopt;
  Answer out = std::move(answers_.front());
  answers_.pop_front();
  return out;
}

std::string BrokerCalls::awaited() const {
  std::string out;
  for (const auto& [name, link] : links_)
    if (link.step != Step::idle)
      out +=
          fmt::format("{}{}{}", out.empty() ? "" : ", ", name, link.last_failure.empty() ? "" : " (" + link.last_failure + ")");
  return out;
}

bool BrokerCalls::refused() const {
  return std::ranges::any_of(links_, [](const auto& entry) { return entry.second.refused; });
}

NsqPort BrokerCalls::take_nsq_port(const Answer& stats) {
  Link& link = links_.at(stats.broker);
  if (on_kubernetes(command_)) return link.nsq_port;
  link.identified = false;
  link.nsq_port.start_id = kube::text_at(stats.document, {"start_id"});
  return link.nsq_port;
}

// ---- the turn

std::size_t BrokerCalls::in_flight() const {
  return static_cast<std::size_t>(std::ranges::count_if(links_, [](const auto& entry) { return entry.second.step > Step::due; }));
}

void BrokerCalls::settle(Now now) {
  while (const auto reply = direct_.next()) take_direct(*reply, now);
  forwarded_.settle(now);
  while (const auto reply = forwarded_.next()) {
    Link& link = links_.at(reply->from.pod);
    conclude(link, answer_of(link.broker, command_, *reply), now);
  }
  std::size_t busy = in_flight();
  for (auto& [name, link] : links_) {
    if (link.step != Step::due || link.due_at > now.mono || busy >= kAtOnceMax) continue;
    send(link, now);
    if (link.step > Step::due) ++busy;
  }
  direct_.settle(now);
  forwarded_.settle(now);
}

Instant BrokerCalls::next_deadline() const {
  Instant next = answers_.empty() ? std::min(direct_.next_deadline(), forwarded_.next_deadline()) : Instant{};
  if (in_flight() >= kAtOnceMax) return next;
  for (const auto& [name, link] : links_)
    if (link.step == Step::due) next = std::min(next, link.due_at);
  return next;
}

// ---- one attempt

void BrokerCalls::send(Link& link, Now now) {
  const Broker& broker = link.broker;
  const Question& question = link.question;
  if (broker.address.empty()) return conclude(link, {.broker = broker.name, .failure = broker.absence, .temporary = true}, now);
  if (link.way == Way::direct) {
    const bool harmless = question.target == "/v1/health" && question.token.empty() && !on_kubernetes(command_);
    // The proxy passes /info on to some Broker, but answers /v1/health itself. Only a user can mistake it for a Broker.
    return send_direct(link, link.identified || harmless || question.of_proxy ? Step::asking
                             : command_.brokers.empty()                       ? Step::identity
                                                                              : Step::health);
  }
  send_forwarded(link, now);
}

// TLS protects the way to the API server, and from there to the Pod's Node.
void BrokerCalls::send_forwarded(Link& link, Now now) {
  if (command_.credentials.want_tls() && !api_.server.https && !is_this_machine(api_.server.host))
    return conclude(
        link, {.broker = link.broker.name, .failure = "the API server has no TLS, which --tls-ca or --tls-cert asks for"}, now);
  const Question& question = link.question;
  kube::PodRequest request{.to = {command_.name_space, link.broker.name, kBrokerHttpPort},
                           .method = question.method,
                           .target = question.target,
                           .body = question.body,
                           .repeatable = question.repeatable,
                           .response_bytes_max = kAnswerBytesMax,
                           .limit_ns = question.limit_ns};
  if (!question.token.empty()) request.headers.add("Authorization", "Bearer " + question.token);
  if (!question.body.empty()) request.headers.add("Content-Type", content_type_of(question));
  link.step = Step::asking;
  forwarded_.start(std::move(request), now);
}

void BrokerCalls::send_direct(Link& link, Step step) {
  link.step = step;
  admin::Request request{
      .target = step == Step::health ? "/v1/health" : "/info", .connect_ns = kConnectNs, .timeout_ns = kIdentityNs};
  if (step == Step::asking) {
    const Question& question = link.question;
    request = {.method = question.method,
               .target = question.target,
               .body = question.body.empty() ? Slice() : Slice::copy_of(bytes_of(question.body)),
               .content_type = content_type_of(question),
               .token = question.token,
               .idempotent = question.repeatable,
               .response_bytes_max = kAnswerBytesMax,
               .connect_ns = kConnectNs,
               .timeout_ns = question.limit_ns};
  }
  admin::Broker to{link.broker.name, link.broker.address};
  // A proxy reports its status only on its plain port, and that request has neither a token nor a body.
  if (command_.https.contains(to.address) || (command_.credentials.want_tls() && !link.question.of_proxy))
    to.tls = tls_of(command_, certified_name(command_, link.broker));
  direct_.start(std::move(request), std::move(to));
}

void BrokerCalls::take_direct(const admin::Reply& reply, Now now) {
  Link& link = links_.at(reply.broker);
  Answer answer = answer_of(link.broker, command_, reply);
  if (!reply.responded()) link.identified = false;  // another host may have the address by the next attempt
  if (link.step == Step::asking) return conclude(link, std::move(answer), now);
  check_identity(link, std::move(answer), now);
}

void BrokerCalls::check_identity(Link& link, Answer answer, Now now) {
  answer.may_have_happened = false;
  const bool not_serving = link.step == Step::identity && answer.status == 503;
  if (answer.status == 0 || not_serving) return conclude(link, std::move(answer), now);
  const bool is_proxy = kube::find(answer.document, {"brokers"}) != nullptr;
  if (link.step == Step::health && !is_proxy) return send_direct(link, Step::identity);
  const std::string mismatch = is_proxy ? "this is the proxy or discovery, not a Broker; give discovery's address to --lookup"
                                        : identity_mismatch(link.broker, command_, answer.document);
  if (!mismatch.empty()) {
    const std::string place = link.broker.address == link.broker.name ? "" : link.broker.address + ": ";
    return conclude(link, {.broker = link.broker.name, .failure = place + mismatch}, now);
  }
  link.identified = true;
  const auto port = static_cast<std::uint16_t>(kube::number_at(answer.document, {"tcp_port"}).value_or(0));
  const std::string_view host = host_of(link.broker.address);
  link.nsq_port = {join_host_port(host, port)};
  if (!on_kubernetes(command_) && !command_.https.contains(link.broker.address))
    link.nsq_port.mapped =
        kube::number_at(answer.document, {"http_port"}) != split_host_port(link.broker.address).value_or(HostPort{}).port;
  if (command_.credentials.want_tls() || command_.https.contains(link.broker.address))
    link.nsq_port.tls = tls_of(command_, certified_name(command_, link.broker));
  send_direct(link, Step::asking);
}

// An attempt has ended. It is followed by one on the other way, by one after a pause, or by the answer.
void BrokerCalls::conclude(Link& link, Answer answer, Now now) {
  link.uncertain = link.uncertain || (answer.may_have_happened && link.question.method != "GET");
  const bool may_repeat = link.question.repeatable || !link.uncertain;
  const bool two_ways = on_kubernetes(command_) && command_.route == Route::either && !link.broker.address.empty();
  const std::string other_failure = std::exchange(link.other_failure, {});
  link.step = Step::due;
  link.due_at = now.mono;
  if (answer.status == 0 && two_ways && may_repeat) {
    link.way = link.way == Way::direct ? Way::proxied : Way::direct;  // back to the first one if both have failed
    if (other_failure.empty()) {
      link.other_failure = std::move(answer.failure);
      return;
    }
    answer.failure = other_failure + "; " + answer.failure;
  }
  if (!answer.failure.empty() && answer.temporary && may_repeat && now.mono < link.question.retry_until) {
    link.last_failure = std::move(answer.failure);
    link.due_at = now.mono + kPauseNs;
    return;
  }
  link.step = Step::idle;
  link.refused = answer.status != 0 && !answer.failure.empty();
  answer.may_have_happened = link.uncertain && !answer.failure.empty();
  answers_.push_back(std::move(answer));
}

}  // namespace rq::ctl
