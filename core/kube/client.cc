#include "core/kube/client.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/text.h"
#include "core/kube/client_task.h"

namespace rq::kube {
namespace {

constexpr std::uint32_t slot_of(RequestId id) { return static_cast<std::uint32_t>(id); }

// Of the server's URL, without the slash that begins what follows.
std::string prefix_of(std::string_view target) {
  while (target.ends_with('/')) target.remove_suffix(1);
  return std::string(target);
}

http::ClientLimits http_limits(const ClientLimits& limits) {
  return {.connections_max = limits.requests_max, .connections_by_origin_max = limits.requests_max};
}

}  // namespace

Client::Client(io::Host& host, Config config, const ClientLimits& limits)
    : host_(host),
      config_(std::move(config)),
      prefix_(prefix_of(config_.server.target)),
      limits_(limits),
      http_(host, http_limits(limits)),
      random_(host.random.split("kube")),
      token_file_(config_.token_file),
      token_(config_.token),
      token_known_(config_.token_file.empty()) {
  io::bind<&Client::on_token>(token_op_, this);
}

Client::~Client() = default;

// ---- the turn

void Client::expire(Now now) {
  http_.expire(now);
  while (waiting_.earliest() <= now.mono) look_at(waiting_.pop());
}

std::optional<Event> Client::next() {
  while (true) {
    while (!events_.empty()) {
      Event event = std::move(events_.front());
      events_.pop_front();
      if (find(event.id) == nullptr) continue;  // cancelled
      if (event.what == Event::What::done || event.what == Event::What::failed) remove(slot_of(event.id));
      return event;
    }
    const auto heard = http_.next();
    if (!heard) return std::nullopt;
    take(*heard);
  }
}

void Client::settle(Now now) {
  read_token(now);
  std::vector<std::uint32_t> again;
  std::swap(again, touched_);
  for (const std::uint32_t slot : again) go_on(slot, now);
  http_.settle(now);
}

Instant Client::next_deadline() const {
  if (!events_.empty() || (!touched_.empty() && token_known_)) return Instant{};
  Instant next = std::min(http_.next_deadline(), waiting_.earliest());
  if (!closed_ && !config_.token_file.empty() && !token_op_.in_flight) next = std::min(next, token_at_);
  return next;
}

// ---- requests

RequestId Client::start(Request request, Now now) {
  const char* defect = defect_of(request);
  const bool full = tasks_.size() >= limits_.requests_max;
  RequestId id{};
  ClientTask& task = tasks_.add([&](std::uint32_t slot) {
    id = RequestId{std::uint64_t{++started_} << 32 | slot};
    return std::make_unique<ClientTask>(id, std::move(request), limits_, random_, events_, now);
  });
  if (defect == nullptr && !full && !closed_) {
    look_at(slot_of(id));
    return id;
  }
  Failure failure;
  failure.kind = defect != nullptr ? Failure::Kind::invalid : Failure::Kind::throttled;
  failure.message = defect != nullptr ? defect : "too many requests";
  task.give_up(std::move(failure));
  return id;
}

void Client::cancel(RequestId id) {
  if (find(id) != nullptr) remove(slot_of(id));
}

void Client::close() {
  closed_ = true;
  for (std::uint32_t slot = 0; slot < tasks_.bound(); ++slot)
    if (tasks_.at(slot) != nullptr) remove(slot);
  http_.close_all();
}

ClientTask* Client::find(RequestId id) const {
  ClientTask* task = tasks_.at(slot_of(id));
  return task != nullptr && task->id() == id ? task : nullptr;
}

void Client::remove(std::uint32_t slot) {
  const http::CallId call = tasks_.at(slot)->call;
  if (call != http::CallId::none) {
    http_.cancel(call);
    calls_.erase(call);
  }
  waiting_.remove(slot);
  std::erase(touched_, slot);
  tasks_.remove(slot);
}

void Client::look_at(std::uint32_t slot) {
  if (!std::exchange(tasks_.at(slot)->touched, true)) touched_.push_back(slot);
}

// A task without a call: asks now, or waits.
void Client::go_on(std::uint32_t slot, Now now) {
  ClientTask& task = *tasks_.at(slot);
  task.touched = false;
  if (task.over() || task.asking()) return;
  if (now.mono >= task.deadline()) return task.give_up(Failure{.message = http::kTimedOut});
  const Instant at = task.next_at(now);
  if (task.over()) return;
  if (at > now.mono) return waiting_.lower(slot, at);
  if (!token_known_) {
    look_at(slot);
    return waiting_.lower(slot, task.deadline());
  }
  waiting_.remove(slot);
  if (token_.empty() && !config_.token_file.empty()) {
    task.refuse({.kind = Failure::Kind::denied, .message = "token file " + config_.token_file + " " + token_file_.defect()});
    return look_at(slot);
  }
  ask(slot, task, now);
}

void Client::ask(std::uint32_t slot, ClientTask& task, Now now) {
  http::Call call = task.next_call(now);
  call.origin = {
      .address = config_.server.address(), .tls = config_.server.https, .tls_options = config_.tls, .proxy = config_.proxy};
  if (config_.credentials != nullptr) {
    CredentialSource::Credential credential = config_.credentials->current();
    token_ = std::move(credential.token);
    call.origin.tls_options.certificate = std::move(credential.certificate);
    call.origin.tls_options.private_key = std::move(credential.private_key);
  }
  call.target.insert(0, prefix_);
  call.headers.add("Accept", "application/json");
  call.headers.add("User-Agent", config_.user_agent);
  if (!token_.empty()) call.headers.add("Authorization", "Bearer " + token_);
  for (const http::Header& header : config_.headers) call.headers.add(header.name, header.value);
  task.call = http_.start(std::move(call), now);
  calls_.emplace(task.call, slot);
}

void Client::take(const http::CallEvent& event) {
  const auto entry = calls_.find(event.id);
  RQ_CHECK(entry != calls_.end());
  const std::uint32_t slot = entry->second;
  ClientTask& task = *tasks_.at(slot);
  switch (event.what) {
    case http::CallEvent::What::sent:
      return;
    case http::CallEvent::What::head:
      if (http_.head(event.id).status == 401) {
        token_at_ = {};  // there may be a new one
        if (config_.credentials != nullptr) config_.credentials->rejected();
      }
      return task.on_head(http_.head(event.id));
    case http::CallEvent::What::part:
      task.on_part(text_of(http_.take_part(event.id).bytes()));
      if (task.asking()) return;
      http_.cancel(event.id);
      break;
    case http::CallEvent::What::end:
      task.on_end();
      break;
    case http::CallEvent::What::failed:
      task.on_failure(event.failure);
      break;
  }
  task.call = http::CallId::none;
  calls_.erase(entry);
  if (!task.over()) look_at(slot);
}

// ---- the token

void Client::read_token(Now now) {
  if (closed_ || config_.token_file.empty() || token_op_.in_flight || now.mono < token_at_) return;
  token_at_ = now.mono + kTokenNs;
  token_file_.begin();
  RQ_CHECK(!token_file_.poll({host_.disk, token_op_}));
}

void Client::on_token(io::Op&) {
  if (!token_file_.poll({host_.disk, token_op_})) return;
  token_known_ = true;
  if (token_file_.token()) token_ = *token_file_.token();
}

void Client::check_invariants() const {
  http_.check_invariants();
  for (const auto& [call, slot] : calls_) RQ_CHECK(tasks_.at(slot) != nullptr && tasks_.at(slot)->call == call);
  tasks_.for_each([&](const ClientTask& task) { RQ_CHECK(task.asking() == (calls_.find(task.call) != calls_.end())); });
}

}  // namespace rq::kube
