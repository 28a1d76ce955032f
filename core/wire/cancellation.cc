#include "core/wire/cancellation.h"

#include <algorithm>

#include "core/wire/fields.h"

namespace rq::wire {

Fields<Fate> fields_of(const Fate&);  // whereabouts.cc

constexpr Field<CancelResult> kCancelResultFields[] = {
    field<&CancelResult::id>("id", kRequired),
    field<&CancelResult::result>("result", kRequired),
    field<&CancelResult::detail>("detail", kIfSet),
    field<&CancelResult::channels>("channels"),
};
Fields<CancelResult> fields_of(const CancelResult&) { return kCancelResultFields; }

constexpr Field<Cancellation> kCancellationFields[] = {
    field<&Cancellation::message>("message", kIfSet),
    field<&Cancellation::detail>("detail", kIfSet),
    field<&Cancellation::node_id>("node_id", kIfSet),
    field<&Cancellation::results>("results"),
};
Fields<Cancellation> fields_of(const Cancellation&) { return kCancellationFields; }

bool Cancellation::any(std::string_view result) const { return std::ranges::count(results, result, &CancelResult::result) > 0; }

bool Cancellation::all(std::string_view result) const {
  return std::ranges::count(results, result, &CancelResult::result) == std::ssize(results);
}

std::string cancel_result_json(const CancelResult& result) { return json_of(result); }
std::string cancellation_json(const Cancellation& cancellation) { return json_of(cancellation); }

std::optional<Cancellation> read_cancellation(std::string_view json) {
  auto cancellation = read_object<Cancellation>(bytes_of(json));
  return cancellation ? std::optional(std::move(*cancellation)) : std::nullopt;
}

}  // namespace rq::wire
