#include "sim/drills/crew.h"

#include <fmt/format.h>

#include <utility>

#include "sim/kit/pull_replies.h"

namespace rq::sim::drills {

void Crew::hire(Number nsq_workers, Number http_workers, Number slots) {
  nsq_.resize(static_cast<std::size_t>(nsq_workers));
  http_.resize(static_cast<std::size_t>(http_workers));
  slots_ = slots;
  connect();
}

void Crew::connect() {
  for (HttpWorker& worker : http_) {
    worker.client = &s_.dial(http_host_ + ":4151", "");
    worker.read_bytes = 0;
    worker.asks = HttpWorker::Asks::nothing;
  }
  for (NsqWorker& worker : nsq_) {
    worker = {&s_.connect(nsq_host_)};
    worker.client->sub("t", "c");
    s_.answers(*worker.client, "OK");
  }
  for (NsqWorker& worker : nsq_) worker.client->rdy(static_cast<std::uint64_t>(slots_));
}

Crew::Record Crew::work(Number ms, const std::function<bool()>& until) {
  step();
  record_ = {};
  for (const Number end = s_.now() + ms; s_.now() < end && !(until && until());) {
    s_.pass(1);
    step();
  }
  return std::exchange(record_, {});
}

void Crew::go_home() {
  leaving_ = true;
  for (NsqWorker& worker : std::exchange(nsq_, {})) worker.client->close();
  const auto is_done = [](const HttpWorker& each) { return each.receipts.empty() && each.asks == HttpWorker::Asks::nothing; };
  work(job_ms_max + 5'000, [&] { return std::ranges::all_of(http_, is_done); });
  s_.expect(std::ranges::all_of(http_, is_done), "the workers finish their last jobs");
}

void Crew::step() {
  for (NsqWorker& worker : nsq_) listen(worker);
  for (HttpWorker& worker : http_) listen(worker);
  for (NsqWorker& worker : nsq_) act(worker);
  for (HttpWorker& worker : http_) act(worker);
}

void Crew::listen(NsqWorker& worker) {
  const std::vector<Message> messages = worker.client->messages();
  worker.client->take_frames();
  for (const Message& message : messages) {
    worker.jobs.emplace(s_.now() + s_.draw(job_ms_min, job_ms_max), message);
    note_start(message.body);
  }
  if (worker.client->closed()) worker.jobs.clear();  // Their leases end with the connection.
}

void Crew::listen(HttpWorker& worker) {
  using Asks = HttpWorker::Asks;
  if (worker.asks == Asks::nothing) return;
  const std::optional<HttpReply> reply = parse_reply(Text(worker.client->raw()).substr(worker.read_bytes), false);
  if (!reply) return;
  worker.read_bytes = worker.client->raw().size();
  const Asks asked = std::exchange(worker.asks, Asks::nothing);
  if (reply->status != 200) return;
  worker.receipts.clear();
  if (asked == Asks::end) return;
  worker.bodies.clear();
  worker.runs = true;
  worker.done_at = s_.now() + s_.draw(job_ms_min, job_ms_max);
  for (const PulledJob& job : read_jobs(*reply, static_cast<std::size_t>(slots_)).jobs) {
    worker.receipts.push_back(job.receipt);
    worker.bodies.push_back(job.body);
    note_start(job.body);
  }
}

void Crew::act(NsqWorker& worker) {
  for (; !worker.jobs.empty() && worker.jobs.begin()->first <= s_.now(); worker.jobs.erase(worker.jobs.begin())) {
    const std::string& id = worker.jobs.begin()->second.id;
    fails(worker.jobs.begin()->second.body) ? worker.client->req(id, retry_ms) : worker.client->fin(id);
  }
}

void Crew::act(HttpWorker& worker) {
  using Asks = HttpWorker::Asks;
  worker.runs = worker.runs && s_.now() < worker.done_at;
  if (worker.runs || worker.asks != Asks::nothing || worker.client->closed() || (leaving_ && worker.receipts.empty())) return;
  worker.asks = worker.receipts.empty() ? Asks::jobs : Asks::end;
  std::string target = fmt::format("/v1/receive?topic=t&channel=c&wait=1000&max={}", slots_);
  if (worker.asks == Asks::end) {
    const std::string verb = fails(worker.bodies.front()) ? fmt::format("requeue?defer={}&", retry_ms) : "finish?";
    target = fmt::format("/v1/{}topic=t&channel=c{}", verb, receipts_query(worker.receipts, true));
  }
  worker.client->send(http_request("POST", target, "", {{"Connection", "keep-alive"}}));
}

void Crew::note_start(const std::string& body) {
  record_.starts_us.push_back(s_.now_us());
  record_.running_max = std::max<Number>(record_.running_max, std::ssize(running_jobs()));
  if (on_start) on_start(body);
}

void Crew::drop_jobs() {
  for (HttpWorker& worker : http_) worker = {};
}

std::vector<std::string> Crew::running_jobs() const {
  std::vector<std::string> bodies;
  for (const NsqWorker& worker : nsq_)
    for (const auto& [end, message] : worker.jobs) bodies.push_back(message.body);
  for (const HttpWorker& worker : http_)
    if (worker.runs) bodies.insert(bodies.end(), worker.bodies.begin(), worker.bodies.end());
  return bodies;
}

}  // namespace rq::sim::drills
