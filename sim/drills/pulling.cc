#include "sim/drills/pulling.h"

#include <fmt/format.h>

namespace rq::sim::drills {

HttpReply Worker::post(const std::string& target) {
  Client& client = s_.request(host_, "POST", target);
  const HttpReply reply = s_.reply_to(client, 60'000).value_or(HttpReply{});
  client.close();
  return reply;
}

Jobs Worker::receive(Number max, Text query) {
  const HttpReply reply =
      post(fmt::format("/v1/receive?topic=t&channel=c{}{}", query, max > 0 ? fmt::format("&max={}", max) : ""));
  if (reply.status == 204) return {};
  s_.equal(reply.status, 200, fmt::format("for a receive ({:.200}) a status", reply.body));
  PulledJobs pulled = read_jobs(reply, static_cast<std::size_t>(max));
  s_.expect(pulled.defect.empty(), "a batch within its limits, but " + pulled.defect);
  s_.expect(pulled.is_batch || max == 0 || reply.body.size() > PulledJobs::kBatchBytesMax, "the raw form only for a large job");
  return std::move(pulled.jobs);
}

void Worker::send(Text verb, const Jobs& jobs, Text result, Text query) {
  if (jobs.empty()) return;
  std::vector<std::string> receipts;
  for (const PulledJob& job : jobs) receipts.push_back(job.receipt);
  const bool listed = jobs.size() > 1 || s_.coin();
  const HttpReply reply = post(fmt::format("/v1/{}?topic=t&channel=c{}{}", verb, receipts_query(receipts, listed), query));
  const std::vector<ReceiptResult> results = read_results(reply, listed);
  s_.equal(std::ssize(results), std::ssize(jobs), fmt::format("in \"{:.200}\" results", reply.body));
  for (const ReceiptResult& each : results)
    s_.has(each.taken ? "taken" : each.reason, result, fmt::format("for {} a result", verb));
}

}  // namespace rq::sim::drills
