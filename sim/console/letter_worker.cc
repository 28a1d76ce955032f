#include "sim/console/letter_worker.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/text.h"

namespace rq::sim::desk {

LetterWorker::LetterWorker(Site& site, const Site::Broker& broker, LetterBook& book, SimDisk& disk)
    : site_(site),
      broker_(broker),
      book_(book),
      draws_(site.world().random("worker-" + broker.name)),
      caller_(site.world(), disk, "worker-" + broker.name) {}

void LetterWorker::rest() {
  const auto pause_ms = static_cast<std::int64_t>(draws_.below(static_cast<std::uint64_t>(site_.plan().publish_ms) * 2 + 1));
  site_.world().at(pause_ms * kMillisecond, [this] {
    if (!has_channel_) return create_channel();
    !site_.calm&& draws_.chance(400) ? publish() : receive();
  });
}

void LetterWorker::post(const std::string& target, std::string_view body, Caller::Then then) {
  caller_.ask(broker_.name + ":4151", http_request("POST", target, body, {}), 30 * kSecond, std::move(then));
}

void LetterWorker::create_channel() {
  post("/topic/create?topic=jobs", "", [this](const HttpReply&) {
    post(fmt::format("/channel/create?{}", kJobChannel), "", [this](const HttpReply& reply) {
      has_channel_ = reply.status == 200;
      rest();
    });
  });
}

void LetterWorker::publish() {
  const std::size_t job = book_.add_job(broker_);
  post("/pub?topic=jobs", fmt::format("{}{}", kJobBody, job), [this, job](const HttpReply& reply) {
    reply.status == 200 ? book_.on_published(job) : book_.on_doubt(job);
    rest();
  });
}

void LetterWorker::receive() {
  post(fmt::format("/v1/receive?{}&wait=0&lease=5000", kJobChannel), "", [this](const HttpReply& reply) {
    if (reply.status != 200) return rest();
    const auto job = static_cast<std::size_t>(parse_decimal(reply.body.substr(kJobBody.size())).value());
    book_.on_run(job);
    end(job, reply.header("x-rustqueue-receipt"));
  });
}

// It takes the next job at once, so that a retry of all is soon followed by new failures.
void LetterWorker::end(std::size_t job, const std::string& receipt) {
  const bool fails = !site_.calm && draws_.chance(700);
  book_.on_ending(job, fails);
  post(fmt::format("/v1/{}?{}&receipt={}", fails ? "reject" : "finish", kJobChannel, receipt),
       fails ? fmt::format("{}{}", kJobError, job) : "", [this, job](const HttpReply& reply) {
         if (reply.status != 200) book_.on_doubt(job);
         receive();
       });
}

}  // namespace rq::sim::desk
