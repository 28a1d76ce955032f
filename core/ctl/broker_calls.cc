#include "core/ctl/broker_calls.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/text.h"
#include "core/ctl/table.h"

namespace rq::ctl {
namespace {

constexpr std::uint32_t kAnswerBytesMax = 256 << 20;  // some 500,000 Channels
constexpr std::size_t kReasonBytesMax = 200;

// {"message":"E_STORAGE","detail":"..."} as a Broker writes it, or whatever else it is.
std::string reason_in(std::string_view body) {
  boost::json::error_code ec;
  const kube::Json document = boost::json::parse({body.data(), body.size()}, ec);
  const std::string_view code = ec ? std::string_view() : kube::text_at(document, {"message"});
  if (code.empty()) return printable(trimmed(body.substr(0, kReasonBytesMax), " \t\r\n"));
  const std::string_view detail = kube::text_at(document, {"detail"});
  return printable(std::string(code) + (detail.empty() ? "" : ": ") + std::string(detail));
}

std::string refusal(int status, std::string_view body) {
  if (status / 100 == 3) return fmt::format("{}: unexpected redirect; Brokers never redirect", status);
  const std::string why = reason_in(body);
  return fmt::format("{}{}{}", status, why.empty() ? "" : " ", why);
}

}  // namespace

BrokerCalls::BrokerCalls(io::Host& host, kube::Client& api, std::string name_space, Route route)
    : api_(api),
      name_space_(std::move(name_space)),
      route_(route),
      http_(host, {.connections_max = kAtOnceMax, .connections_by_origin_max = 1}) {}

void BrokerCalls::start(Question question, std::vector<Broker> brokers) {
  RQ_CHECK(open() == 0);
  question_ = std::move(question);
  for (Broker& broker : brokers) waiting_.push_back({std::move(broker)});
}

std::vector<std::string> BrokerCalls::asked() const {
  std::vector<std::string> out;
  for (const auto& [id, asked] : direct_) out.push_back(asked.broker.name);
  for (const auto& [id, asked] : proxied_) out.push_back(asked.broker.name);
  return out;
}

void BrokerCalls::settle(Now now) {
  hear();
  while (!waiting_.empty() && direct_.size() + proxied_.size() < kAtOnceMax) {
    Asked next = std::move(waiting_.front());
    waiting_.pop_front();
    ask(std::move(next), now);
  }
  http_.settle(now);
}

Instant BrokerCalls::next_deadline() const {
  const bool more = !waiting_.empty() && direct_.size() + proxied_.size() < kAtOnceMax;
  return more || !answers_.empty() ? Instant{} : http_.next_deadline();
}

void BrokerCalls::ask(Asked asked, Now now) {
  const Broker& broker = asked.broker;
  if (broker.ip.empty()) return tell(broker, "has no address yet: " + (broker.state.empty() ? "its Pod is new" : broker.state));
  if (route_ == Route::proxied || !asked.before.empty() || (route_ == Route::either && out_of_reach_)) {
    kube::Request request{.verb = question_.method == "GET" ? kube::Verb::get : kube::Verb::create,
                          .resource = kPods,
                          .name_space = name_space_,
                          .name = fmt::format("{}:{}", broker.name, kPort),
                          .subresource = "proxy",
                          .path = question_.target,
                          .limit_ns = question_.limit_ns};
    if (!question_.token.empty()) request.headers.add("X-RustQueue-Token", question_.token);
    const kube::RequestId id = api_.start(std::move(request), now);
    proxied_.emplace(id, std::move(asked));
    return;
  }
  http::Call call{.origin = {.address = join_host_port(broker.ip, kPort)},
                  .method = question_.method,
                  .target = question_.target,
                  .gather_bytes_max = kAnswerBytesMax,
                  .repeatable = question_.method == "GET",
                  .limits = {.connect_ns = kConnectNs, .all_ns = question_.limit_ns}};
  // The API server keeps Authorization to itself, so Brokers take this one as well.
  if (!question_.token.empty()) call.headers.add("X-RustQueue-Token", question_.token);
  const http::CallId id = http_.start(std::move(call), now);
  direct_.emplace(id, std::move(asked));
}

void BrokerCalls::hear() {
  while (const auto event = http_.next()) {
    const auto found = direct_.find(event->id);
    if (found == direct_.end()) continue;
    Asked asked = std::move(found->second);
    direct_.erase(found);
    if (event->what == http::CallEvent::What::failed) {
      const http::CallFailure& why = event->failure;
      const bool nobody = why.stage == http::CallFailure::Stage::connecting;
      const std::string reason = fmt::format("{}: {}", join_host_port(asked.broker.ip, kPort), why.reason);
      out_of_reach_ = out_of_reach_ || nobody;
      if (nobody && route_ == Route::either) {
        asked.before = reason;
        waiting_.push_front(std::move(asked));
      } else {
        tell(asked.broker, reason + (nobody ? " (omit --direct to connect through the API server)" : ""));
      }
      continue;
    }
    out_of_reach_ = false;
    const int status = http_.head(event->id).status;
    const Slice body = http_.body(event->id);
    const std::string_view text = text_of(body.bytes());
    if (status != 200) {
      tell(asked.broker, refusal(status, text));
      continue;
    }
    boost::json::error_code ec;
    kube::Json document = boost::json::parse({text.data(), text.size()}, ec);
    if (ec || !document.is_object()) {
      tell(asked.broker, "the response is not a JSON object");
    } else {
      answers_.push_back({asked.broker.name, std::move(document)});
    }
  }
}

bool BrokerCalls::take(kube::Event& event) {
  const auto found = proxied_.find(event.id);
  if (found == proxied_.end()) return false;
  const Asked asked = std::move(found->second);
  proxied_.erase(found);
  if (event.what == kube::Event::What::done) {
    answers_.push_back({asked.broker.name, std::move(event.object)});
    return true;
  }
  const kube::Failure& why = event.failure;
  std::string reason = "through the API server: ";
  // What a Broker refuses comes as the API server got it.
  reason += why.status != 0 && why.reason.empty() ? refusal(why.status, why.message) : why.text();
  tell(asked.broker, asked.before.empty() ? reason : asked.before + "; " + reason);
  return true;
}

std::optional<Answer> BrokerCalls::next() {
  if (answers_.empty()) return std::nullopt;
  Answer out = std::move(answers_.front());
  answers_.pop_front();
  return out;
}

}  // namespace rq::ctl
