#include "sim/drills/team.h"

#include <fmt/format.h>

#include "core/diagnosis/examination.h"

namespace rq::sim::drills {
namespace {

constexpr Number kTeamStepMs = 2'000, kBetweenReadingsMs = 4'000;

Client& start_cluster(ProxyScene& s, Text settings) {
  s.add_brokers(s.draw(1, 3));
  for (ProxyScene::Node& node : s.nodes) {
    node.process.config.queue.http_consumers = true;
    node.process.config.queue.max_delivery_attempts = 1'000;
    node.process.config.queue.topics_file = "topics.toml";
    node.process.config.shutdown.grace_seconds = 2;
    node.process.process().disk().put("topics.toml",
                                      fmt::format("[[topics]]\nname = 't'\nchannels = [{{name = 'c'}}]\n{}\n", settings));
  }
  s.start();
  return s.dial("proxy:4151", "");
}

}  // namespace

Team::Team(ProxyScene& scene, Text settings) : s_(scene), client_(start_cluster(scene, settings)) {}

HttpReply Team::ask(const std::string& host, Text method, const std::string& target, Text content) {
  client_.connect(host + ":4151", "");
  client_.send(http_request(method, target, content, {}));
  HttpReply reply = s_.reply_to(client_, 60'000).value_or(HttpReply{});
  client_.close();
  return reply;
}

void Team::publish(Number count, Text body) {
  for (; count > 0; --count) {
    const ProxyScene::Node& node = s_.nodes[static_cast<std::size_t>(s_.draw(0, std::ssize(s_.nodes) - 1))];
    s_.equal(ask(node.name, "POST", "/pub?topic=t", body).status, 200, "for a publish a status");
  }
  published_at_ = s_.now();
}

void Team::work_for(Number ms) {
  for (const Number end = s_.now() + ms; s_.now() < end; s_.pass(kTeamStepMs)) {
    if (publish_every_ms > 0 && s_.now() >= published_at_ + publish_every_ms) publish(1);
    tend_jobs();
    fill_slots();
  }
}

void Team::tend_jobs() {
  for (Running& job : std::exchange(running_, {})) {
    const bool done = s_.now() >= job.done_at;
    if (done || (extends && s_.now() >= job.extend_at)) {
      ask("proxy", "POST", fmt::format("/v1/{}?topic=t&channel=c&receipt={}", done ? "finish" : "extend", job.receipt));
      job.extend_at = s_.now() + lease_ms / 3;
    }
    if (!done) running_.push_back(std::move(job));
  }
}

void Team::fill_slots() {
  while (running() < slots) {
    const Number max = s_.draw(1, slots - running());
    const HttpReply reply =
        ask("proxy", "POST", fmt::format("/v1/receive?topic=t&channel=c&wait=0&lease={}&max={}", lease_ms, max));
    if (reply.status != 200) return;
    for (const PulledJob& job : read_jobs(reply, static_cast<std::size_t>(max)).jobs)
      if (job.body != kEndlessJob) running_.push_back({job.receipt, s_.now() + job_ms, s_.now() + lease_ms / 3});
  }
}

void Team::stop() {
  slots = 0;
  for (const Running& job : std::exchange(running_, {}))
    ask("proxy", "POST", "/v1/requeue?topic=t&channel=c&attempt=false&receipt=" + job.receipt);
}

std::string Team::doctor() {
  diagnosis::Examination examination;
  for (const Number pause : {Number{0}, kBetweenReadingsMs}) {
    work_for(pause);
    for (const ProxyScene::Node& node : s_.nodes) examination.add(node.name, bytes_of(ask(node.name, "GET", "/v1/observe").body));
  }
  std::string out;
  for (const diagnosis::Finding& finding : examination.findings({.grace_seconds = static_cast<std::uint64_t>(grace_seconds)})) {
    if (finding.code == "discovery_unreachable") continue;  // That is true, because the scene runs discovery only at its start.
    out += fmt::format("{}: {}; ", finding.code, finding.detail);
  }
  s_.world.note("doctor: " + out);
  return out;
}

}  // namespace rq::sim::drills
