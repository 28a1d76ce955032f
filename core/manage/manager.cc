#include "core/manage/manager.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/fingerprint.h"

namespace rq::manage {

Manager::Manager(io::Host& host, Sessions& sessions, Options options)
    : host_(host),
      options_(std::move(options)),
      queue_{options_.kube.name_space, options_.queue, {}},
      kube_(host, options_.kube, {}),
      brokers_(host, {.connections_max = 64}),
      records_(kube_, queue_.name_space, queue_.name),
      sessions_(sessions) {}

// --- rounds

void Manager::start(Now now) { records_.start(now); }

void Manager::begin_round() {
  if (std::exchange(probing_, true)) return;
  brokers_.start({.tag = kProbe, .target = "/v1/health", .connect_ns = kConnectNs, .timeout_ns = kProbeNs},
                 admin::Broker{"discovery", options_.discovery});
}

std::optional<Listed> Manager::take_listed() {
  if (std::exchange(listed_changes_, records_.changes()) == records_.changes()) return std::nullopt;
  Listed rows;
  rows.reserve(records_.rows().size());
  for (const auto& [target, row] : records_.rows()) rows.push_back(*row);
  return rows;
}

void Manager::take(Seen seen, std::string_view queue_uid, std::string_view token, Now now) {
  queue_.uid = queue_uid;
  token_ = token;
  if (seen.same_topics && seen_) seen.topics = std::move(seen_->topics);
  seen_ = std::move(seen);
  revisions_.clear();
  hurries_ = false;
  check_due_ = in_doubt_.has_value();
  to_adopt_ = seen_->trouble.empty() && records_.known();
  std::erase_if(settled_, [&](const auto& entry) { return entry.second < seen_->began; });
  todo_.clear();
  // A Channel waits for its Topic.
  for (const bool channels : {false, true})
    for (const auto& [target, row] : records_.rows())
      if (target.is_channel() == channels && row->pending()) todo_.push_back(target);
  settle(now);
}

std::optional<Refusal> Manager::trouble(Now now) const {
  const auto refuse = [](std::string why) { return Refusal{503, "E_MANAGEMENT_UNAVAILABLE", std::move(why)}; };
  if (!seen_) return refuse("the first look at the Brokers is not over");
  if (now.mono - seen_->began > options_.stale_ns) return refuse("the latest look at the Brokers is too old");
  if (!seen_->trouble.empty()) return refuse("not everything is known about the Brokers: " + seen_->trouble);
  if (!records_.known()) return refuse("the objects of Topics and Channels were not read yet");
  if (!records_.trouble().empty()) return refuse("the objects of Topics and Channels cannot be read: " + records_.trouble());
  if (in_doubt_)
    return refuse(fmt::format("it is not known yet whether Kubernetes recorded the change of {}", in_doubt_->text()));
  if (!adoption_trouble_.empty()) return refuse(adoption_trouble_);
  if (!registry_trouble_.empty()) return refuse("discovery: " + registry_trouble_);
  return std::nullopt;
}

bool Manager::awaits_round(const Waiting& order) const {
  return order.round_after && seen_ && seen_->began <= *order.round_after;
}

bool Manager::needs_fresh_round() const {
  return std::ranges::any_of(waiting_, [this](const Waiting& order) { return awaits_round(order); });
}

// --- people

std::expected<Manager::Offered, Refusal> Manager::preview(const Session& session, const ChangeRequest& request, Now now) {
  if (auto why = trouble(now)) return std::unexpected(std::move(*why));
  auto preview = look_ahead(request, records_, *seen_);
  if (!preview) return std::unexpected(std::move(preview.error()));
  Offered out;
  out.token = sessions_.promise(session, preview->offer, now);
  out.expires_ms = now.wall.ms() + Sessions::kTokenNs / kMillisecond;
  out.preview = std::move(*preview);
  return out;
}

void Manager::apply(std::uint64_t id, const Session& session, Order order, Now now) {
  auto taken = sessions_.take(session, order.token, now);
  if (!taken) return answer(id, {409, "E_ACTION_TOKEN_EXPIRED", "this preview is over or was used: ask for another"});
  if (taken->offer.request != order.request)
    return answer(id, {409, "E_ACTION_TOKEN_MISMATCH", "the preview was for another change"});
  if (taken->offer.confirmation != order.confirmation)
    return answer(id, {400, "E_CONFIRMATION_MISMATCH", "the text that was typed is not the name"});
  if (waiting_.size() >= kWaitingMax) return answer(id, {503, "E_MANAGEMENT_UNAVAILABLE", "too many changes wait"});
  std::string operation = "op-" + fingerprint(order.token);
  waiting_.push_back({id, std::move(taken->offer), taken->ends, std::move(operation), std::move(order.person),
                      empties(order.request, records_) ? std::optional(now.mono) : std::nullopt});
}

std::optional<Manager::Answer> Manager::next() {
  if (answers_.empty()) return std::nullopt;
  Answer out = std::move(answers_.front());
  answers_.pop_front();
  return out;
}

void Manager::answer(std::uint64_t id, Refusal refusal) { answers_.push_back({id, {}, 0, std::move(refusal)}); }

// --- the turn

void Manager::expire(Now now) {
  kube_.expire(now);
  brokers_.expire(now);
  serve(now);
}

void Manager::settle(Now now) {
  serve(now);
  refresh(now);
  work(now);
  kube_.settle(now);
  brokers_.settle(now);
}

void Manager::stop() {
  stopped_ = true;
  kube_.close();
  brokers_.cancel_all();
}

void Manager::serve(Now now) {
  while (auto event = kube_.next()) {
    if (!records_.take(*event)) on_written(*event, now);
  }
  while (const auto reply = brokers_.next()) {
    if (reply->tag == kProbe) {
      on_probe(*reply);
    } else {
      on_answer(*reply, now);
    }
  }
}

void Manager::refresh(Now now) {
  records_.settle();
  if (!records_.known() || std::exchange(fenced_changes_, records_.changes()) == records_.changes()) return;
  update_fences(fences_, records_.rows(), now.wall);
}

void Manager::on_probe(const admin::Reply& reply) {
  probing_ = false;
  if (!reply.responded()) {
    registry_trouble_ = fmt::format("{} does not answer: {}", options_.discovery, reply.reason);
  } else if (!reply.done()) {
    registry_trouble_ = fmt::format("{} is not ready (HTTP {})", options_.discovery, reply.status);
  } else {
    registry_trouble_.clear();
  }
}

}  // namespace rq::manage
