#include "sim/drills/fleet.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>

#include "core/console/clients.h"
#include "core/diagnosis/examination.h"

namespace rq::sim::drills {

HttpReply Fleet::ask(const std::string& host, Text method, const std::string& target, const std::string& user_agent) {
  client_.connect(host + ":4151", "");
  client_.send(http_request(method, target, "", {{"User-Agent", user_agent}}));
  HttpReply reply = s_.reply_to(client_, 60'000).value_or(HttpReply{});
  client_.close();
  return reply;
}

Fleet::Member& Fleet::hire(Text name, Number slots) {
  return members.emplace_back(fmt::format("rustqueue-python/0.18.0 ({})", name), slots);
}

bool Fleet::receive(Member& member) {
  const HttpReply reply =
      ask("proxy", "POST", fmt::format("/v1/receive?topic=t&channel=c&wait=0&lease={}&max=1", lease_ms), member.user_agent);
  if (reply.status != 200) return false;
  const Number takes_ms = job_ms[static_cast<std::size_t>(s_.draw(0, std::ssize(job_ms) - 1))];
  member.jobs.push_back({read_jobs(reply, 1).jobs.at(0).receipt, s_.now() + takes_ms, s_.now() + lease_ms / 3});
  return true;
}

void Fleet::take_a_job(Member& member) {
  publish(1);
  for (const Number end = s_.now() + 2'000; !receive(member); s_.pass(50))
    s_.expect(s_.now() < end, "a worker gets a waiting job");
}

void Fleet::tend_jobs(Member& member) {
  std::erase_if(member.jobs, [&](Job& job) {
    const bool done = s_.now() >= job.done_at;
    if (!done && s_.now() < job.renew_at) return false;
    const std::string target = fmt::format("/v1/{}?topic=t&channel=c&receipt={}", done ? "finish" : "extend", job.receipt);
    s_.equal(ask("proxy", "POST", target, member.user_agent).status, 200, "for a healthy worker's request a status");
    job.renew_at = s_.now() + lease_ms / 3;
    return done;
  });
}

void Fleet::work_until(Number time) {
  constexpr Number kPollMs = 2'000;
  while (s_.now() < time) {
    if (publish_every_ms > 0 && s_.now() >= publish_at_) {
      publish(1);
      publish_at_ = s_.now() + publish_every_ms;
    }
    Number next = std::min(time, s_.now() + kPollMs);
    bool jobs_wait = true;
    for (Member& member : members) {
      tend_jobs(member);
      while (jobs_wait && std::ssize(member.jobs) < member.slots) jobs_wait = receive(member);
      for (const Job& job : member.jobs) next = std::min({next, job.done_at, job.renew_at});
    }
    s_.pass(std::max<Number>(next - s_.now(), 1));
  }
}

kube::Json Fleet::page() {
  std::vector<console::StatsAnswer> answers;
  for (const ProxyScene::Node& node : s_.nodes)
    answers.push_back(
        {node.name, Slice::copy_of(bytes_of(ask(node.name, "GET", "/stats?format=json&topic=t&channel=c").body)), {}});
  const std::string text = console::clients_json("t", "c", s_.now(), diagnosis::Options{}.grace_seconds, answers).json;
  s_.world.note("page: " + text);
  return boost::json::parse(text);
}

std::string Fleet::doctor(Number between_ms) {
  diagnosis::Examination examination;
  for (const Number pause : {Number{0}, between_ms}) {
    work_until(s_.now() + pause);
    for (const ProxyScene::Node& node : s_.nodes) examination.add(node.name, bytes_of(ask(node.name, "GET", "/v1/observe").body));
  }
  std::string out;
  for (const diagnosis::Finding& finding : examination.findings({}))
    if (!finding.topic.empty()) out += fmt::format("{}: {}; ", finding.code, finding.detail);
  s_.world.note("doctor: " + out);
  return out;
}

}  // namespace rq::sim::drills
