#include "core/operator/operator.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"
#include "core/base/metrics_text.h"
#include "core/operator/pass/secrets.h"

namespace rq::op {
namespace {

// A refusal is a response too.
bool is_response(const kube::Event& event) {
  const bool failed = event.what == kube::Event::What::failed || event.what == kube::Event::What::troubled;
  return !failed || event.failure.status != 0;
}

}  // namespace

Operator::Operator(io::Host& host, Options options)
    : host_(host),
      options_(std::move(options)),
      server_(host, {.connections_max = 256}),
      client_(host, options_.kube, kube::ClientLimits{}),
      election_(client_, {.name_space = options_.kube.name_space, .lease = std::string(kLease), .identity = options_.identity}),
      definitions_(client_, options_.whole_cluster),
      cache_(client_, options_.kube.name_space, options_.whole_cluster, definitions_.found()),
      tokens_(options_.token_seed) {}

void Operator::start(Now now) {
  server_.listen(options_.address);
  cache_.start(now);
}

// --- the turn

void Operator::expire(Now now) {
  server_.expire(now);
  client_.expire(now);
  for (auto& [name, controller] : controllers_) controller->expire(now);
  serve(now);
}

void Operator::settle(Now now) {
  serve(now);
  if (!stop_by_) {
    election_.settle(now);
    definitions_.settle(now, election_.leads(now));
    look_after_queues(now);
    for (auto& [name, controller] : controllers_) controller->settle(now, election_.leads(now));
    tell_changes(now);
  } else {
    for (auto& [name, controller] : controllers_) controller->finish(now);
  }
  client_.settle(now);
  server_.settle(now);
  look_after_end(now);
}

Instant Operator::next_deadline() const {
  Instant next = std::min(server_.next_deadline(), client_.next_deadline());
  if (stop_by_) return std::min(next, *stop_by_);
  next = std::min(next, election_.next_deadline());
  if (led_) next = std::min(next, definitions_.next_deadline());
  for (const auto& [name, controller] : controllers_) next = std::min(next, controller->next_deadline());
  return next;
}

void Operator::serve(Now now) {
  while (auto event = client_.next()) {
    has_reached_api_ |= is_response(*event);
    if (election_.take(*event, now) || cache_.take(*event) || definitions_.take(*event, now)) continue;
    for (auto& [name, controller] : controllers_)
      if (controller->take(*event, now)) break;
  }
  while (const auto arrived = server_.next()) {
    if (arrived->what != http::Arrived::What::request) continue;
    const std::string_view target = server_.request(arrived->id).target;
    http::Response response = http::text_response("ok");
    if (target == "/metrics") {
      response = http::text_response(metrics(now));
      response.content_type = "text/plain; version=0.0.4; charset=utf-8";
    } else if (target == "/readyz" && !has_reached_api_) {
      response = http::text_response("the API server has not responded yet");
      response.status = 503;
    } else if (target != "/healthz" && target != "/readyz") {
      response = http::text_response("not found");
      response.status = 404;
    }
    response.nsq_header = false;
    server_.answer(arrived->id, std::move(response));
  }
}

// --- clusters

void Operator::look_after_queues(Now now) {
  std::erase_if(controllers_, [](const auto& item) { return item.second->gone() && item.second->at_rest(); });
  for (const auto& [name, object] : cache_.queues()) {
    auto& controller = controllers_[name];
    if (controller == nullptr)
      controller = std::make_unique<Controller>(host_, client_, cache_, tokens_, options_.users_parser, options_.topics_parser,
                                                options_.zones, name);
  }
  if (std::exchange(topic_source_changes_, cache_.topic_source_changes()) != cache_.topic_source_changes())
    for (auto& [name, controller] : controllers_) controller->wake(now);
  // What a person changed, or a Pod that became ready, is worth a pass before its time.
  if (queue_changes_ == cache_.queue_changes() && pod_changes_ == cache_.pod_changes()) return;
  queue_changes_ = cache_.queue_changes();
  pod_changes_ = cache_.pod_changes();
  for (auto& [name, controller] : controllers_) controller->wake(now);
  std::vector<std::string> secrets;
  for (const auto& [name, object] : cache_.queues()) {
    for (std::string& secret : named_secrets(object)) secrets.push_back(std::move(secret));
  }
  cache_.keep_secrets(secrets);
}

void Operator::tell_changes(Now now) {
  if (const bool leads = election_.leads(now); leads != std::exchange(led_, leads))
    host_.log.log(io::Level::info, leads ? "leading" : "not_leading", fmt::format("identity={}", options_.identity));
  std::string trouble = cache_.trouble();
  if (trouble == trouble_) return;
  if (trouble.empty()) {
    host_.log.log(io::Level::info, "watching", fmt::format("queues={}", cache_.queues().size()));
  } else {
    host_.log.log(io::Level::warn, "not_watching", "reason=" + json_quoted(trouble));
  }
  trouble_ = std::move(trouble);
}

std::string Operator::metrics(Now now) const {
  std::string out;
  MetricsText text(out);
  text.gauge("rustqueue_operator_up", "Always 1.", 1);
  text.gauge("rustqueue_operator_leader", "1 while this replica is the leader.", election_.leads(now) ? 1 : 0);
  const auto label = [](const std::string& queue) { return fmt::format("queue=\"{}\"", metrics_label(queue)); };
  text.family("rustqueue_operator_queue_ready", "gauge", "1 while the cluster matches its `RustQueue` object. Label: `queue`.");
  for (const auto& [name, controller] : controllers_)
    if (!controller->phase().empty()) text.sample("rustqueue_operator_queue_ready", label(name), controller->ready() ? "1" : "0");
  text.family("rustqueue_operator_queue_phase", "gauge", "1 for the cluster's current phase. Labels: `queue`, `phase`.");
  for (const auto& [name, controller] : controllers_)
    if (!controller->phase().empty())
      text.sample("rustqueue_operator_queue_phase",
                  fmt::format("{},phase=\"{}\"", label(name), metrics_label(controller->phase())), "1");
  text.family("rustqueue_operator_queue_stalled", "gauge",
              "1 while the condition `Stalled` of `queue` is true, with its `reason`.");
  for (const auto& [name, controller] : controllers_)
    if (!controller->stall().empty())
      text.sample("rustqueue_operator_queue_stalled",
                  fmt::format("{},reason=\"{}\"", label(name), metrics_label(controller->stall())), "1");
  text.family("rustqueue_operator_queue_unread_volume", "gauge",
              "1 while a retained volume is not known to be empty. Label: `queue`.");
  for (const auto& [name, controller] : controllers_)
    if (!controller->phase().empty())
      text.sample("rustqueue_operator_queue_unread_volume", label(name), controller->doubts_volumes() ? "1" : "0");
  text.family("rustqueue_operator_queue_external_ready", "gauge",
              "1 while the condition `ExternalAccessReady` of `queue` is true. It is absent without external access.");
  for (const auto& [name, controller] : controllers_)
    if (const auto ready = controller->external_ready(); ready && !controller->phase().empty())
      text.sample("rustqueue_operator_queue_external_ready", label(name), *ready ? "1" : "0");
  // A Pod without an address is no target of Prometheus, so no scrape of its own shows that.
  text.family("rustqueue_operator_broker_down", "gauge",
              "1 while the Broker in `broker` does not respond to the operator, with or without a Pod. It is absent until that "
              "Broker has run.");
  for (const auto& [name, controller] : controllers_)
    for (const auto& [broker, down] : controller->down())
      text.sample("rustqueue_operator_broker_down", fmt::format("{},broker=\"{}\"", label(name), metrics_label(broker)),
                  down ? "1" : "0");
  // A Broker exits within 250 ms of a storage fault, so no scrape of its own shows that.
  constexpr std::int64_t kFailedNs = 900 * kSecond;
  text.family("rustqueue_operator_broker_failed", "gauge",
              "1 for 15 minutes after the Pod in `broker` has exited with an error, such as a storage fault.");
  for (const auto& [name, controller] : controllers_)
    for (const Pod& pod : controller->brokers())
      if (pod.failed_at && now.wall.ns - pod.failed_at->ns < kFailedNs)
        text.sample("rustqueue_operator_broker_failed", fmt::format("{},broker=\"{}\"", label(name), metrics_label(pod.name)),
                    "1");
  text.family("rustqueue_operator_reconcile_errors_total", "counter", "Reconciliations that failed. Label: `queue`.");
  for (const auto& [name, controller] : controllers_)
    text.sample("rustqueue_operator_reconcile_errors_total", label(name), fmt::format("{}", controller->failures()));
  return out;
}

// --- the end

void Operator::look_after_end(Now now) {
  if (ended_) return;
  if (server_.failed()) {
    ended_ = io::End{1, server_.failure()};
    return;
  }
  if (server_.listening() && !std::exchange(told_, true))
    host_.log.log(io::Level::info, "serving", fmt::format("port={}", server_.port()));
  if (stop_asked_ && !stop_by_) {
    stop_by_ = now.mono + kGraceNs;
    for (auto& [name, controller] : controllers_) controller->stop();
    cache_.stop();
    client_.close();
    server_.stop_accepting();
  }
  if (!stop_by_) return;
  if (now.mono >= *stop_by_) server_.close_all();
  const bool rest = std::ranges::all_of(controllers_, [](const auto& item) { return item.second->at_rest(); });
  if (server_.connections() == 0 && client_.at_rest() && rest) ended_ = io::End{0, {}};
}

}  // namespace rq::op
