#include "sim/broker/namer.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/base/attributes.h"
#include "core/base/hex.h"
#include "core/wire/unique_ids.h"
#include "sim/broker/canceller.h"

namespace rq::sim {
namespace {

constexpr std::uint64_t kRecentIds = 6, kMovingIds = 3, kBatchMax = 5, kReminderMsMax = 6'000;

void put_big_endian(std::string& out, std::size_t value) {
  for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(value >> shift);
}

std::string unique_batch(const std::vector<Names::Draft>& drafts) {
  std::string batch(4, '\0');
  put_big_endian(batch, drafts.size());
  for (const Names::Draft& draft : drafts) {
    std::string message;
    for (const std::string& text : {Canceller::key_of(draft.body), std::string(), draft.name.unique_id})
      put_short_text(message, text);
    put_big_endian(batch, message.size() + draft.body.size());
    batch += message + draft.body;
  }
  return batch;
}

}  // namespace

// All callers wake on the same beat, so their requests often share a commit.
void Namer::on_time(Now now) {
  if (stage_.calm && !sent_) give_up();
  if (!idle() || stage_.calm || now.mono < next_) return;
  const std::int64_t beat_ns = stage_.swarm.unique_gap_ms * kMillisecond;
  next_ = Instant{(now.mono.ns / beat_ns + 1 + static_cast<std::int64_t>(random_.below(2))) * beat_ns};
  topic_ = fmt::format("topic{}", next_.ns / beat_ns / 8 % stage_.swarm.topics);
  defer_ms_ = random_.chance(700) ? 0 : static_cast<std::int64_t>(random_.below(kReminderMsMax));
  random_.chance(400) ? choose_move() : choose_batch();
}

void Namer::choose_batch() {
  if (random_.chance(400)) ++names_.fresh_ids;
  for (std::uint64_t left = random_.chance(512) ? 1 : 1 + random_.below(kBatchMax); left > 0; --left) {
    const std::uint64_t back = random_.chance(512) ? 0 : random_.below(random_.chance(800) ? kRecentIds : names_.fresh_ids + 1);
    add_draft(random_.chance(128) ? "" : fmt::format("once-{}", names_.fresh_ids + kRecentIds - back), false);
  }
  write_publish();
}

// The first ID is never cancelled, so its newest job is always owed.
void Namer::choose_move() {
  const std::uint64_t which = random_.below(kMovingIds);
  std::string unique_id = fmt::format("moving-{}", which);
  if (which > 0 && random_.chance(200)) {
    cancelled_ = {topic_, unique_id};
    request_ = http_request("POST", fmt::format("/topic/cancel?topic={}&unique_id={}", topic_, unique_id), "", {});
    return;
  }
  add_draft(std::move(unique_id), random_.chance(850));
  write_publish();
}

void Namer::add_draft(std::string unique_id, bool replaces) {
  const std::string key = stage_.swarm.has_keys() && random_.chance(512) ? fmt::format("keyed-{}-", "abf"[random_.below(3)]) : "";
  drafts_.push_back(
      {{topic_, std::move(unique_id)}, fmt::format("{}named-{}", key, ++names_.bodies), defer_ms_ * kMillisecond, replaces});
}

void Namer::write_publish() {
  std::vector<std::pair<std::string, std::string>> headers;
  has_request_id_ = random_.chance(700);
  if (has_request_id_) headers = {{std::string(wire::kRequestIdHeader), hex16(names_.bodies)}, {"User-Agent", "rustqueue-sim"}};
  const std::string target =
      fmt::format("/mpub?topic={}&binary=unique&defer={}&replace={}", topic_, defer_ms_, drafts_.front().replaces);
  request_ = http_request("POST", target, unique_batch(drafts_), headers);
}

void Namer::on_connected(Now now) {
  if (idle()) return link_->close();
  sent_ = true;
  repeated_ = !jobs_.empty();
  if (!repeated_) {
    first_sent_ = now.mono;
    for (const Names::Draft& draft : drafts_) jobs_.push_back(names_.sent(draft));
  }
  if (drafts_.empty()) names_.cancel_sent(cancelled_);
  link_->send(request_);
  if (stage_.exposed && random_.chance(128)) stage_.exposed(Stage::Moment::batch);
}

void Namer::on_bytes(Now now) {
  const std::optional<HttpReply> reply = parse_reply(link_->inbox, false);
  if (!reply) return;
  link_->inbox.clear();
  link_->close();
  on_reply(*reply, now);
}

void Namer::on_closed(Now now) { on_reply({}, now); }

// Where the Broker can have forgotten the request, or lose a job that it has delivered, the ledger would find a second id.
bool Namer::may_repeat(Now now) const {
  const Swarm& swarm = stage_.swarm;
  return !drafts_.empty() && has_request_id_ && !stage_.calm && now.mono - first_sent_ < 60 * kSecond && swarm.ack_mode == 0 &&
         swarm.clock_step_ms == 0 && swarm.unique_bytes == Swarm{}.unique_bytes && (swarm.declared == 1 || swarm.removals == 0);
}

void Namer::give_up() {
  for (const Names::JobRef job : std::exchange(jobs_, {})) names_.lost(job);
  drafts_.clear();
  request_.clear();
}

void Namer::on_reply(const HttpReply& reply, Now now) {
  if (!std::exchange(sent_, false)) return;
  stage_.world.note(fmt::format("{} {} {}", request_.substr(0, request_.find('\r')), reply.status, reply.body));
  const auto says = [&](std::string_view code) { return reply.body.contains(code); };
  if (reply.status == 400 || reply.status == 413 || says(wire::kNoUniqueIds))
    stage_.complain(fmt::format("a request with unique IDs is answered with {} {}", reply.status, reply.body));
  if (reply.status == 200) {
    drafts_.empty() ? on_cancelled(reply) : on_published(reply);
    if (stage_.exposed && random_.chance(128))
      stage_.world.at(0, [&stage = stage_] { stage.exposed(Stage::Moment::confirmation); });
  } else if (!repeated_ && (reply.status == 429 || says("E_DRAINING") || says("E_FEATURE_LEVEL"))) {
    for (const Names::JobRef job : std::exchange(jobs_, {})) names_.refused(job);
  } else if (may_repeat(now)) {
    return;
  }
  give_up();
}

void Namer::on_published(const HttpReply& reply) {
  const boost::json::value document = boost::json::parse(reply.body);
  const boost::json::array& duplicates = document.at("duplicates").as_array();
  const std::vector<Names::JobRef> jobs = std::exchange(jobs_, {});
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    const std::string id(document.at("ids").at(i).as_string());
    std::ranges::contains(duplicates, boost::json::value(i)) ? names_.duplicate(jobs[i], id, repeated_)
                                                             : names_.stored(jobs[i], id);
  }
}

void Namer::on_cancelled(const HttpReply& reply) {
  const boost::json::value document = boost::json::parse(reply.body);
  const boost::json::value& result = document.at("results").at(0);
  if (result.at("result") != "unknown") names_.cancelled(cancelled_, std::string(result.at("id").as_string()));
}

}  // namespace rq::sim
