#include "core/wire/fields.h"

namespace rq::wire {

void FieldsReader::add_member(std::string_view name, Presence presence, std::unique_ptr<JsonTarget> target) {
  add(name, *targets_.emplace_back(std::move(target)), presence <= needed_ ? Need::required : Need::optional);
}

FieldsReader& FieldsReader::add_policy_keys() {
  add_member(DeliveryPolicy::kModeKey, kIfSet, reader_of(mode_));
  add_member(DeliveryPolicy::kTtlKey, kIfSet, reader_of(ttl_));
  return *this;
}

const char* FieldsReader::on_object_end() {
  std::optional<DeliveryPolicy> policy = DeliveryPolicy::parse(std::exchange(mode_, {}), std::exchange(ttl_, {}));
  if (policy && !policy->ttl_discard) policy.emplace();
  if (policy && !policy->valid()) return "a TTL Topic without a valid TTL";
  if (policy && policy_ != nullptr) *policy_ = *policy;
  if (reported_ != nullptr) *reported_ = policy;
  return JsonObject::on_object_end();
}

}  // namespace rq::wire
