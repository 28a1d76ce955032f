#include "core/operator/interview.h"

#include <boost/json/parse.hpp>

#include "core/base/bytes.h"
#include "core/base/host_port.h"

namespace rq::op {
namespace {

std::string refusal_text(int status) {
  if (status == 401 || status == 403) return fmt::format("it rejected the token (HTTP {})", status);
  return fmt::format("HTTP {}", status);
}

}  // namespace

std::string Interview::address_of(const std::string& ip) { return join_host_port(ip, kPort); }

void Interview::ask(const std::vector<Pod>& brokers, const std::map<std::string, Tokens>& tokens) {
  answers_.clear();
  for (const Pod& pod : brokers) {
    const auto own = tokens.find(pod.name);
    if (pod.ip.empty() || own == tokens.end()) continue;
    waiting_.push_back({pod.name, pod.ip, About::drain, own->second.registry, {}});
    waiting_.push_back({pod.name, pod.ip, About::abilities, own->second.registry, {}});
  }
}

void Interview::tell(const Command& command, const std::string& ip, const Tokens& tokens) {
  refusal_.clear();
  waiting_.push_back({command.pod, ip, About::command, tokens.admin,
                      fmt::format(R"({{"enabled":{},"freeze_deliveries":{}}})", command.drain, command.freeze)});
}

void Interview::expire(Now now) {
  client_.expire(now);
  serve();
}

void Interview::settle(Now now) {
  serve();
  while (!waiting_.empty() && asked_.size() < kAsksMax) {
    Ask ask = std::move(waiting_.back());
    waiting_.pop_back();
    send(std::move(ask), now);
  }
  client_.settle(now);
}

void Interview::stop() {
  waiting_.clear();
  asked_.clear();
  commanded_ = false;
  refusal_.clear();
  client_.close_all();
}

void Interview::send(Ask ask, Now now) {
  const bool command = ask.about == About::command;
  http::Call call;
  call.origin.address = address_of(ask.ip);
  call.method = command ? "POST" : "GET";
  call.target = ask.about == About::abilities ? "/v1/capabilities" : "/v1/drain";
  call.headers.add("Authorization", "Bearer " + ask.token);
  if (command) {
    call.headers.add("Content-Type", "application/json");
    call.body = Slice::copy_of(bytes_of(ask.body));
  }
  call.gather_bytes_max = kBytesMax;
  call.repeatable = true;
  call.limits.connect_ns = kConnectNs;
  call.limits.all_ns = kAllNs;
  asked_.emplace(client_.start(std::move(call), now), std::move(ask));
}

void Interview::serve() {
  while (const auto event = client_.next()) {
    const auto at = asked_.find(event->id);
    if (at == asked_.end()) continue;
    const Ask ask = std::move(at->second);
    asked_.erase(at);
    commanded_ |= ask.about == About::command;
    if (event->what == http::CallEvent::What::end) {
      take(ask, client_.head(event->id).status, text_of(client_.body(event->id).bytes()));
    } else if (ask.about == About::command) {
      refusal_ = event->failure.reason;
    } else {
      answers_[ask.pod].trouble = event->failure.reason;
    }
  }
}

void Interview::take(const Ask& ask, int status, std::string_view body) {
  const bool good = status >= 200 && status < 300;
  if (ask.about == About::command) {
    if (!good) refusal_ = refusal_text(status);
    return;
  }
  Answer& answer = answers_[ask.pod];
  if (!good) {
    answer.trouble = refusal_text(status);
    return;
  }
  boost::system::error_code bad;
  const Json document = boost::json::parse(to_json(body), bad);
  if (ask.about == About::drain) {
    answer.drain = bad ? std::nullopt : drain_of(document);
    if (!answer.drain) answer.trouble = "its drain status response is invalid";
    return;
  }
  const Json* binary = bad ? nullptr : kube::find(document, {"binary"});
  const auto ability = binary == nullptr ? std::nullopt : ability_of(*binary);
  if (!ability || kube::find(document, {"storage"}) == nullptr) {
    answer.trouble = "its capabilities response is invalid";
    return;
  }
  answer.binary = *ability;
  answer.format = kube::number_at(document, {"storage", "data_format"}).value_or(0);
  answer.level = kube::number_at(document, {"storage", "active_writer_feature_level"}).value_or(1);
  answer.least_reader = kube::number_at(document, {"storage", "minimum_reader_feature_level"}).value_or(1);
}

}  // namespace rq::op
