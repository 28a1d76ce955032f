#include "core/proxy/agreement.h"

#include <algorithm>

#include "core/base/json_reader.h"

namespace rq::proxy {

std::optional<Agreement::Reply> Agreement::reply_to(const nsq::Identify& wish) const {
  if (!terms_) return std::nullopt;
  auto granted = nsq::negotiate(wish, nsq::defaults(*terms_), *terms_);
  if (!granted) return std::nullopt;
  granted->followed = granted->reject = false;
  return Reply{nsq::identify_reply(*granted, *terms_), terms_->auth_required};
}

// A reply shows a Broker's default only where the client has left the choice to it, and it omits some limits. Those are taken to
// be the usual ones, or as wide as a wish that was granted.
void Agreement::renew(const nsq::Identify& wish, std::string_view greeting) {
  constexpr auto kOptional = JsonObject::Need::optional;
  nsq::IdentifyLimits terms = terms_.value_or(nsq::IdentifyLimits{.tls_available = true});
  JsonObject reply;
  reply.add("auth_required", terms.auth_required);
  reply.add("max_rdy_count", terms.max_rdy_count, kOptional);
  reply.add("max_msg_timeout", terms.max_msg_timeout_ms, kOptional);
  reply.add("max_deflate_level", terms.max_deflate_level, kOptional);
  if (wish.msg_timeout == 0) reply.add("msg_timeout", terms.msg_timeout_ms, kOptional);
  if (wish.output_buffer_size == 0) reply.add("output_buffer_size", terms.output_buffer_size, kOptional);
  if (wish.output_buffer_timeout == 0 && wish.output_buffer_size != -1)
    reply.add("output_buffer_timeout", terms.output_buffer_timeout_ms, kOptional);
  if (read_json(bytes_of(greeting), reply)) return;
  terms.max_heartbeat_ms = std::max(terms.max_heartbeat_ms, wish.heartbeat_interval);
  terms.max_output_buffer_size = std::max(terms.max_output_buffer_size, wish.output_buffer_size);
  terms.max_output_buffer_timeout_ms = std::max(terms.max_output_buffer_timeout_ms, wish.output_buffer_timeout);
  if (wish.output_buffer_timeout > 0)
    terms.min_output_buffer_timeout_ms = std::min(terms.min_output_buffer_timeout_ms, wish.output_buffer_timeout);
  terms_ = terms;
  queue_.wake_all();
}

// While a cluster is being secured, the connections of the old kind close one by one, and must not undo the new terms.
void Agreement::forget(bool auth_required) {
  if (terms_ && terms_->auth_required == auth_required) terms_.reset();
}

void Agreement::decline() {
  terms_.reset();
  ++declines_;
  queue_.wake_all();
}

}  // namespace rq::proxy
