#include "core/proxy/pull/give_backs.h"

#include <utility>

#include "core/base/probe.h"
#include "core/base/text.h"
#include "core/pull/request.h"
#include "core/pull/response.h"

namespace rq::proxy {
namespace {

constexpr std::uint32_t kResultsBytesMax = 16 * 1024;

}  // namespace

std::string_view receipts_in(const http::ResponseHead& head) {
  if (head.status != 200) return {};
  const std::string* receipts = head.headers.find(pull::kReceiptHeader);
  if (receipts == nullptr) receipts = head.headers.find(pull::kReceiptsHeader);
  return receipts != nullptr ? std::string_view(*receipts) : std::string_view();
}

void GiveBacks::adopt(http::CallId receive, Source source, Now now) {
  if (receives_.size() >= kCallsMax) return client_.cancel(receive);
  client_.withdraw(receive, kLateNs, now);
  receives_.emplace(receive, std::move(source));
}

void GiveBacks::give_back(const Source& source, const http::ResponseHead& head, Now now) {
  auto receipts = pull::parse_receipts(receipts_in(head));
  if (!receipts || requeues_.size() >= kCallsMax) return;
  RQ_SOMETIMES(true, "proxy.pull: a job is given back");
  const pull::Request request{.verb = pull::Verb::requeue,
                              .topic = source.topic,
                              .channel = source.channel,
                              .receipts = std::move(*receipts),
                              .lists_receipts = true,
                              .counts_attempt = false};
  http::Call call{.origin = {source.broker}, .method = "POST", .target = request.target(), .headers = source.headers};
  call.gather_bytes_max = kResultsBytesMax;
  call.repeatable = true;
  call.limits.all_ns = kLateNs;
  if (source.tls) broker_tls_.secure(call);
  requeues_.insert(client_.start(std::move(call), now));
}

// A late body is read to its end and dropped. If the connection closed instead, a Broker that is still sending would end the
// lease, and count the attempt, before the requeue arrives.
void GiveBacks::on_event(const http::CallEvent& event, Now now) {
  using What = http::CallEvent::What;
  if (requeues_.erase(event.id) > 0) {
    if (event.what == What::end) messages_ += pull::successes_in(text_of(client_.body(event.id).bytes()));
    return;
  }
  const auto late = receives_.find(event.id);
  if (late == receives_.end()) return;
  if (event.what == What::head) return give_back(late->second, client_.head(event.id), now);
  if (event.what == What::part) {
    client_.take_part(event.id);
  } else {
    receives_.erase(late);
  }
}

void GiveBacks::clear() {
  receives_.clear();
  requeues_.clear();
}

}  // namespace rq::proxy
