#include "core/kube/client_task.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "core/base/check.h"

namespace rq::kube {

using What = Event::What;

ClientTask::ClientTask(RequestId id, Request&& request, const ClientLimits& limits, Random& random, std::deque<Event>& events,
                       Now now)
    : id_(id),
      request_(std::move(request)),
      limits_(limits),
      random_(random),
      events_(events),
      deadline_(watches() ? Instant::never() : now.mono + request_.limit_ns),
      next_at_(now.mono) {
  if (request_.body.is_null()) return;
  body_ = Slice::copy_of(bytes_of(boost::json::serialize(request_.body)));
  request_.body = nullptr;
}

// ---- between two calls

Instant ClientTask::next_at(Now now) {
  RQ_CHECK(step_ == Step::ready);
  if (std::exchange(planned_, true)) return next_at_;
  if (listed_ && now.mono - asked_at_ >= kSteadyNs) attempts_ = 0;
  std::int64_t pause = 0;
  if (attempts_ > 0) {
    pause = std::min(kPauseNsMin << std::min(attempts_, 10u), kPauseNsMax);
    pause -= static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(pause / 2)));
  }
  next_at_ = now.mono + std::max(pause, wait_ns_);
  if (refused_ && next_at_ >= deadline_) give_up(std::move(*refused_));
  return next_at_;
}

http::Call ClientTask::next_call(Now now) {
  RQ_CHECK(step_ == Step::ready && planned_ && next_at_ <= now.mono);
  step_ = Step::asking;
  asked_at_ = now.mono;
  refused_.reset();
  wait_ns_ = 0;
  refusal_.clear();
  object_.reset();
  input_.emplace(request_.verb == Verb::list || (watches() && !listed_) ? limits_.list_bytes_max - list_bytes_
                                                                        : limits_.object_bytes_max);
  Cursor cursor{.page_token = page_token_, .version = version_, .whole = whole_};
  http::Call next;
  next.method = method_of(request_.verb);
  next.repeatable = !changes(request_.verb);
  next.body = body_;
  next.headers = request_.headers;
  if (!body_.empty()) next.headers.add("Content-Type", content_type_of(request_.verb));
  if (streams()) {
    cursor.watch_seconds = static_cast<std::uint32_t>(random_.between(kWatchSecondsMin, kWatchSecondsMax));
    next.limits = {.connect_ns = kConnectNs, .head_ns = kConnectNs, .silence_ns = cursor.watch_seconds * kSecond + kQuietNs};
  } else {
    next.limits.all_ns = watches() ? kPageNs : deadline_ - now.mono;
  }
  next.target = target_of(request_, cursor);
  return next;
}

// ---- the answer

void ClientTask::on_head(const http::ResponseHead& head) {
  head_ = head;
  if (streams() && head.status == 200 && std::exchange(troubled_, false)) events_.push_back({.what = What::resumed, .id = id_});
}

void ClientTask::on_part(std::string_view bytes) {
  if (head_.status / 100 != 2) {
    refusal_ += bytes.substr(0, kRefusalBytesMax - refusal_.size());
    return;
  }
  while (!bytes.empty() && asking()) {
    bytes.remove_prefix(input_->feed(bytes));
    if (input_->defect() != nullptr) return fail(unusable(input_->defect(), changes(request_.verb)));
    if (input_->has_object()) on_object(input_->take());
  }
}

void ClientTask::on_object(Json object) {
  if (streams()) return on_change(std::move(object));
  if (object_) return fail(unusable("more than one object", changes(request_.verb)));
  object_ = std::move(object);
}

void ClientTask::on_end() {
  RQ_CHECK(asking());
  if (head_.status / 100 != 2) return fail(failure_of(head_, refusal_, changes(request_.verb)));
  if (streams()) {
    ++attempts_;
    return rest();
  }
  if (!object_) return fail(unusable("no object", changes(request_.verb)));
  if (request_.verb == Verb::list || watches()) return on_page(std::move(*object_));
  end({.what = What::done, .id = id_, .object = std::move(*object_)});
}

void ClientTask::on_failure(const http::CallFailure& why) {
  // Connections end, and a watch with them: what it had is still good.
  if (streams() && why.stage == http::CallFailure::Stage::body && head_.status == 200) {
    ++attempts_;
    return rest();
  }
  fail(failure_of(why, changes(request_.verb)));
}

// ---- a list

void ClientTask::on_page(Json page) {
  Json* items = const_cast<Json*>(find(page, {"items"}));
  const std::string_view version = version_of(page), next = text_at(page, {"metadata", "continue"});
  if (version.empty() || version.size() > kCursorBytesMax || next.size() > kCursorBytesMax)
    return fail(unusable("not a list", false));
  version_ = version;
  page_token_ = next;
  // A server may write null for an empty list.
  const bool has_items = items != nullptr && items->is_array(), trims = has_items && request_.trim != nullptr;
  if (trims) std::ranges::for_each(items->get_array(), request_.trim);
  list_bytes_ += trims ? std::min(input_->bytes(), boost::json::serialize(*items).size()) : input_->bytes();
  if (has_items)
    for (Json& item : items->get_array()) items_.push_back(std::move(item));
  if (!page_token_.empty()) {
    if (++pages_ >= kPagesMax) return fail(unusable("the list has no end", false));
    return go_on();
  }
  Event event{.what = What::done, .id = id_, .items = std::exchange(items_, {}), .version = version_};
  if (!watches()) return end(std::move(event));
  event.what = What::listed;
  whole_ = troubled_ = false;
  events_.push_back(std::move(event));
  listed_ = true;
  go_on();
}

void ClientTask::list_again() {
  items_.clear();
  version_.clear();
  page_token_.clear();
  list_bytes_ = pages_ = 0;
  listed_ = false;
}

// ---- a watch

void ClientTask::on_change(Json change) {
  const std::string_view type = text_at(change, {"type"});
  Json* object = const_cast<Json*>(find(change, {"object"}));
  if (object == nullptr) return fail(unusable("not a change", false));
  if (type == "ERROR") return fail(failure_of(*object));
  const std::string_view version = version_of(*object);
  const bool known = type == "ADDED" || type == "MODIFIED" || type == "DELETED" || type == "BOOKMARK";
  if (!known || version.empty() || version.size() > kCursorBytesMax) return fail(unusable("not a change", false));
  version_ = version;
  attempts_ = 0;
  if (type == "BOOKMARK") return;
  events_.push_back({.what = type == "DELETED" ? What::deleted : What::changed, .id = id_, .object = std::move(*object)});
}

// ---- what becomes of it

void ClientTask::go_on() {
  step_ = Step::ready;
  next_at_ = {};
}

void ClientTask::rest() {
  step_ = Step::ready;
  planned_ = false;
}

void ClientTask::fail(Failure failure) {
  RQ_CHECK(step_ != Step::over);
  rest();
  wait_ns_ = failure.retry_after_ns;
  const bool forgotten = failure.kind == Failure::Kind::gone;
  if (forgotten && !page_token_.empty()) {
    whole_ = true;
    return list_again();
  }
  if (watches()) {
    ++attempts_;
    // What was heard of a watch stays good unless the server has forgotten it, or has another idea of it than this client.
    const bool misunderstood = failure.kind == Failure::Kind::unusable || failure.kind == Failure::Kind::invalid;
    if (!listed_ || forgotten || misunderstood || attempts_ >= kAttemptsMax) list_again();
    if (forgotten) return;
    troubled_ = true;
    events_.push_back({.what = What::troubled, .id = id_, .failure = std::move(failure)});
    return;
  }
  const bool may_ask_again = failure.kind == Failure::Kind::throttled ||
                             (failure.kind == Failure::Kind::unavailable && wait_ns_ > 0 && !changes(request_.verb));
  if (!may_ask_again) return give_up(std::move(failure));
  ++attempts_;
  refused_ = std::move(failure);
}

void ClientTask::end(Event event) {
  step_ = Step::over;
  events_.push_back(std::move(event));
}

}  // namespace rq::kube
