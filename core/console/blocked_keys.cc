#include "core/console/blocked_keys.h"

#include <algorithm>
#include <functional>
#include <ranges>

namespace rq::console {

LettersText blocked_keys_json(const LetterQuery& query, const std::vector<BrokerLetters>& brokers) {
  struct Row {
    const BlockingJob* job;
    std::string_view broker;
  };
  std::vector<Row> rows;
  std::uint64_t total = 0;
  bool complete = true, has_errors = false;
  for (const BrokerLetters& from : brokers) {
    complete = complete && from.reason.empty() && (!from.keys || from.keys->complete);
    if (!from.keys) continue;
    total += from.keys->blocked;
    has_errors = has_errors || from.keys->shows_errors;
    for (const BlockingJob& job : from.keys->jobs) rows.push_back({&job, from.broker});
  }
  std::ranges::stable_sort(rows, std::greater(), [](const Row& row) { return row.job->waiting; });

  LettersText out;
  JsonWriter json(out.json);
  json.begin_object().key("total").value(total).key("complete").value(complete);
  json.key("has_errors").value(has_errors).key("with_errors").value(query.errors);
  put_missing_brokers(json, brokers);
  json.key("jobs").begin_array();
  for (const auto& [job, broker] : rows | std::views::take(query.limit)) {
    json.begin_object().key("id").value(job->id).key("broker").value(broker).key("state").value(job->state);
    json.key("attempts").value(job->attempts).key("waiting").value(job->waiting);
    json.key("published_at_ms").value(job->timestamp_ns / kMillisecond).key("due_at_ms").or_null(job->due_at_ms);
    put_error(json, job->key, job->error, query.errors);
    json.end_object();
    if (query.errors && !(job->error.empty() && job->key.empty())) ++out.errors;
  }
  json.end_array().end_object();
  return out;
}

}  // namespace rq::console
