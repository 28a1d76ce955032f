#include "core/discovery/poller.h"

#include <fmt/format.h>

#include <algorithm>
#include <expected>
#include <utility>

#include "core/base/check.h"
#include "core/base/json_writer.h"
#include "core/base/probe.h"

namespace rq::discovery {
namespace {

std::string status_text(int status) {
  if (status == 401 || status == 403) return fmt::format("it rejected the registry token (HTTP {})", status);
  if (status == 404) return "it has no registry (HTTP 404)";
  return fmt::format("HTTP {}", status);
}

bool connection_broke(const http::CallFailure& failure) {
  if (failure.stage == http::CallFailure::Stage::connecting) return false;
  return failure.reason != http::kTimedOut && failure.reason != http::kAnswerTooLong && failure.reason != http::kUnusableAnswer;
}

}  // namespace

struct Poller::Registry {
  std::string endpoint;
  Instant began, heard;
  Slice text;
  std::expected<wire::Registry, std::string> value;
  io::Op op;  // of the worker that reads `text` into `value`
  bool reading = false;
  bool left = false;  // the Broker is no longer among the endpoints
};

Poller::Poller(io::Host& host, Catalog& catalog, std::string domain)
    : host_(host),
      catalog_(catalog),
      client_(host, {.connections_max = 1'024, .connections_by_origin_max = 1}),
      identities_(std::move(domain)) {}

Poller::~Poller() = default;

void Poller::begin(const Endpoints& endpoints, Round round) {
  RQ_CHECK(!asking());
  answered_ = 0;
  round_ = std::move(round);
  identities_.retain(endpoints);
  endpoints_ = endpoints.size();
  for (Endpoints* told : {&asked_, &failed_})
    std::erase_if(*told, [&](const std::string& endpoint) { return !endpoints.contains(endpoint); });
  for (const auto& [endpoint, registry] : registries_) registry->left = !endpoints.contains(endpoint);
  for (auto at = endpoints.rbegin(); at != endpoints.rend(); ++at)
    if (!registries_.contains(*at)) waiting_.push_back(*at);
  for (auto at = troubles_.begin(); at != troubles_.end();)
    at = endpoints.contains(at->first) ? std::next(at) : troubles_.erase(at);
}

void Poller::expire(Now now) {
  client_.expire(now);
  serve(now);
}

void Poller::settle(Now now) {
  serve(now);
  read_registries(now);
  while (!waiting_.empty() && heads_ < kHeadsMax) {
    ask({std::move(waiting_.back()), now.mono, round_.fresh ? Document::head : Document::info}, now);
    waiting_.pop_back();
  }
  while (!wanted_.empty() && registries_.size() - wanted_.size() < kRegistriesMax) {
    ask({wanted_.front()->endpoint, wanted_.front()->began, Document::registry, wanted_.front()}, now);
    wanted_.pop_front();
  }
  client_.settle(now);
}

Instant Poller::next_deadline() const { return client_.next_deadline(); }

void Poller::stop() {
  client_.close_all();
  waiting_.clear();
  polls_.clear();
  heads_ = 0;
  wanted_.clear();
  readings_.clear();
  std::erase_if(registries_, [](const auto& entry) { return !entry.second->op.in_flight; });
}

bool Poller::at_rest() const {
  return client_.at_rest() &&
         std::none_of(registries_.begin(), registries_.end(), [](const auto& entry) { return entry.second->op.in_flight; });
}

void Poller::serve(Now now) {
  while (const auto event = client_.next()) {
    const auto at = polls_.find(event->id);
    if (at == polls_.end()) continue;
    using What = http::CallEvent::What;
    RQ_CHECK(event->what == What::end || event->what == What::failed);  // the body is gathered
    Poll poll = std::move(at->second);
    polls_.erase(at);
    if (poll.registry == nullptr) --heads_;
    if (event->what == What::failed) {
      on_failure(std::move(poll), event->failure, now);
    } else {
      on_response(std::move(poll), client_.head(event->id).status, client_.body(event->id), now);
    }
  }
}

void Poller::ask(Poll poll, Now now) {
  const bool whole = poll.registry != nullptr;
  http::Call call;
  call.origin.address = poll.endpoint;
  call.target = whole ? "/v1/registry" : poll.document == Document::head ? "/v1/registry/head" : "/info";
  if (poll.document != Document::info && poll.token < round_.tokens.size())
    call.headers.add("Authorization", "Bearer " + round_.tokens[poll.token]);
  if (poll.document == Document::head) {
    const std::string_view empty_start = volumes_.empty_start(poll.endpoint);
    call.headers.add(wire::kDiscoveryHeader, empty_start.empty() ? "poll" : empty_start);
    if (round_.own_port != 0) call.headers.add(wire::kDiscoveryPortHeader, std::to_string(round_.own_port));
  }
  call.gather_bytes_max = whole ? wire::kRegistryBytesMax : wire::kRegistryHeadBytesMax;
  call.repeatable = true;
  call.limits.connect_ns = kConnectNs;
  if (whole) call.limits.head_ns = call.limits.silence_ns = kRequestNs;
  call.limits.all_ns = whole ? kRegistryNs : kRequestNs;
  if (!whole) ++heads_;
  polls_.emplace(client_.start(std::move(call), now), std::move(poll));
}

void Poller::on_failure(Poll poll, const http::CallFailure& failure, Now now) {
  if (poll.repeated || !connection_broke(failure)) return fail(poll.endpoint, poll.began, std::string(failure.reason), now);
  poll.repeated = true;
  ask(std::move(poll), now);
}

void Poller::on_response(Poll poll, int status, Slice body, Now now) {
  if (poll.document == Document::info) return on_info(std::move(poll), status, body, now);
  if (status == 401 && poll.token + 1 < round_.tokens.size()) {
    RQ_SOMETIMES(true, "discovery.previous_token");
    ++poll.token;
    return ask(std::move(poll), now);
  }
  if (poll.document == Document::head) return on_head(poll, status, body, now);
  on_registry(poll, status, std::move(body), now);
}

void Poller::on_info(Poll poll, int status, const Slice& body, Now now) {
  std::string objection = status == 200 ? identities_.objection(body.bytes()) : fmt::format("its /info returned HTTP {}", status);
  if (!objection.empty()) return fail(poll.endpoint, poll.began, std::move(objection), now);
  poll.document = Document::head;
  ask(std::move(poll), now);
}

void Poller::on_head(const Poll& poll, int status, const Slice& body, Now now) {
  if (status != 404) {  // a Broker without this route has the other one
    if (status < 200 || status > 299) return fail(poll.endpoint, poll.began, status_text(status), now);
    const auto head = wire::read_registry_head(body.bytes());
    if (!head) return fail(poll.endpoint, poll.began, "its registry head is invalid: " + head.error(), now);
    if (catalog_.observe(poll.endpoint, *head, now.mono)) return end(poll.endpoint, poll.began, now);
  }
  auto& registry = registries_[poll.endpoint];
  registry = std::make_unique<Registry>();
  registry->endpoint = poll.endpoint;
  registry->began = poll.began;
  wanted_.push_back(registry.get());
}

void Poller::on_registry(const Poll& poll, int status, Slice body, Now now) {
  if (status < 200 || status > 299) return fail(poll.endpoint, poll.began, status_text(status), now);
  poll.registry->heard = now.mono;
  poll.registry->text = std::move(body);
  poll.registry->op.done = [](io::Op&) noexcept {};  // settle() comes next and looks
  readings_.push_back(poll.registry);
}

void Poller::read_registries(Now now) {
  for (std::size_t i = 0; i < std::min(readings_.size(), kReadingsMax);) {
    Registry& registry = *readings_[i];
    if (!std::exchange(registry.reading, true)) {
      host_.offload.run(
          registry.op,
          [](void* job) noexcept {
            auto& one = *static_cast<Registry*>(job);
            one.value = wire::read_registry(one.text.bytes());
          },
          &registry);
    }
    if (registry.op.in_flight) {
      ++i;
      continue;
    }
    readings_.erase(readings_.begin() + static_cast<std::ptrdiff_t>(i));
    take(registry, now);
  }
}

void Poller::take(Registry& registry, Now now) {
  const std::string endpoint = registry.endpoint;
  const Instant began = registry.began;
  if (!registry.value) return fail(endpoint, began, "its registry is invalid: " + registry.value.error(), now);
  if (registry.left) return over(endpoint, began, now);
  wire::Registry& value = *registry.value;
  if (catalog_.observe(endpoint, value, registry.heard)) return end(endpoint, began, now);
  ++answered_;  // the way to it is fine
  fail(endpoint, began, fmt::format("its data has format {}, and this program reads {}", value.head.format, wire::kFormat), now);
}

void Poller::keep(Now now) {
  for (const auto& [endpoint, registry] : registries_) catalog_.keep(endpoint, now.mono);
}

void Poller::over(const std::string& endpoint, Instant began, Now now) {
  durations_.add_us(static_cast<std::uint64_t>((now.mono - began) / kMicrosecond));
  registries_.erase(endpoint);
}

void Poller::end(const std::string& endpoint, Instant began, Now now) {
  ++answered_;
  asked_.insert(endpoint);
  catalog_.note_poll(endpoint, began);
  if (round_.fresh) identities_.confirm(endpoint, catalog_.producer_at(endpoint), now.wall);
  if (volumes_.observe(endpoint))
    host_.log.log(io::Level::warn, "broker_returned_empty",
                  fmt::format("broker={} node_id={}", endpoint, catalog_.producer_at(endpoint).node_id));
  if (troubles_.erase(endpoint) > 0) host_.log.log(io::Level::info, "broker_answers", fmt::format("broker={}", endpoint));
  over(endpoint, began, now);
}

void Poller::fail(const std::string& endpoint, Instant began, std::string why, Now now) {
  ++failures_;
  catalog_.note_failure(endpoint);
  if (!failed_.insert(endpoint).second) asked_.insert(endpoint);
  std::string& told = troubles_[endpoint];
  if (told != why) {
    std::string fields = fmt::format("broker={} reason=", endpoint);
    put_json_string(fields, why);
    host_.log.log(io::Level::warn, "broker_poll_failed", fields);
    told = std::move(why);
  }
  over(endpoint, began, now);
}

}  // namespace rq::discovery
