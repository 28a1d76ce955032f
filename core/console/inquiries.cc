#include "core/console/inquiries.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/admin/changes.h"
#include "core/base/check.h"
#include "core/console/found.h"
#include "core/http/query.h"

namespace rq::console {

Inquiries::Inquiries(io::Host& host, std::uint64_t grace_seconds)
    : host_(host),
      grace_seconds_(grace_seconds),
      client_(host, {.in_flight_max = 256, .connections_max = 256, .connections_per_broker_max = 4}) {
  op_.done = [](io::Op&) noexcept {};  // settle() comes next and looks
}

Inquiries::~Inquiries() = default;

bool Inquiries::ask(std::uint64_t id, std::string_view topic, std::string_view channel, const std::vector<Place>& places,
                    Now now) {
  if (open_.size() >= kInquiriesMax) return false;
  Inquiry& inquiry = *open_.emplace_back(std::make_unique<Inquiry>());
  inquiry.id = id;
  inquiry.topic = topic;
  inquiry.channel = channel;
  inquiry.at_ms = now.wall.ms();
  inquiry.grace_seconds = grace_seconds_;
  const admin::Request request{.tag = id,
                               .target = fmt::format("/stats?format=json&include_mem=false&topic={}&channel={}",
                                                     http::percent_encode(topic), http::percent_encode(channel)),
                               .response_bytes_max = kStatsBytesMax,
                               .connect_ns = kConnectNs,
                               .timeout_ns = kRequestNs};
  send(inquiry, request, places);
  return true;
}

bool Inquiries::find(std::uint64_t id, const Sought& message, std::string token, const Site& site) {
  if (open_.size() >= kInquiriesMax) return false;
  Inquiry& inquiry = *open_.emplace_back(std::make_unique<Inquiry>());
  inquiry.id = id;
  inquiry.finds_among = std::max<std::uint64_t>({site.desired_brokers, site.places.size(), 1});  // A Pod may be missing.
  const admin::Request request{
      .tag = id,
      .target = admin::target_of("/v1/find", {{"id", message.id}, {"unique_id", message.unique_id}, {"topic", message.topic}}),
      .token = std::move(token),
      .response_bytes_max = kStatsBytesMax,
      .connect_ns = kConnectNs,
      .timeout_ns = kFindNs};
  send(inquiry, request, site.places);
  return true;
}

void Inquiries::send(Inquiry& inquiry, const admin::Request& request, const std::vector<Place>& places) {
  inquiry.left = places.size();
  for (const Place& place : places) {
    inquiry.answers.push_back({place.name, {}, {}});
    client_.start(request, admin::Broker{place.name, place.address});
  }
}

std::optional<Inquiries::Done> Inquiries::next() {
  if (done_.empty()) return std::nullopt;
  Done done = std::move(done_.front());
  done_.pop_front();
  return done;
}

void Inquiries::expire(Now now) {
  client_.expire(now);
  serve();
}

void Inquiries::settle(Now now) {
  serve();
  client_.settle(now);
  if (op_.in_flight) return;
  if (writing_ != nullptr) {
    done_.push_back({writing_->id, std::move(writing_->text)});
    std::erase_if(open_, [&](const auto& inquiry) { return inquiry.get() == writing_; });
    writing_ = nullptr;
  }
  const auto ready = std::find_if(open_.begin(), open_.end(), [](const auto& inquiry) { return inquiry->left == 0; });
  if (ready == open_.end()) return;
  writing_ = ready->get();
  host_.offload.run(
      op_,
      [](void* given) noexcept {
        auto& one = *static_cast<Inquiry*>(given);
        one.text = one.finds_among ? ClientsText{true, found_json(one.answers, *one.finds_among)}
                                   : clients_json(one.topic, one.channel, one.at_ms, one.grace_seconds, one.answers);
      },
      writing_);
}

void Inquiries::stop() {
  RQ_CHECK(!asking());
  client_.cancel_all();
}

void Inquiries::serve() {
  while (auto reply = client_.next()) {
    Inquiry& inquiry = **std::ranges::find(open_, reply->tag, [](const auto& one) { return one->id; });
    StatsAnswer& answer = *std::ranges::find(inquiry.answers, reply->broker, &StatsAnswer::broker);
    --inquiry.left;
    answer.error = reply->failure();
    answer.lacks_topic = reply->code() == "TOPIC_NOT_FOUND";
    (reply->done() ? answer.body : answer.refusal) = std::move(reply->body);
  }
}

}  // namespace rq::console
