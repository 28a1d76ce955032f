#include "core/wire/failed_jobs.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/text.h"
#include "core/wire/fields.h"

namespace rq::wire {

constexpr Field<FailedJob> kFailedJobFields[] = {
    field<&FailedJob::id>("id", kRequired),
    field<&FailedJob::dead_letter_id>("dead_letter_id", kRequired),
    field<&FailedJob::position>("position", kRequired),
    field<&FailedJob::failed_at_ms>("failed_at_ms", kRequired),
    field<&FailedJob::attempts>("attempts", kIfSet),
    field<&FailedJob::cause>("cause", kIfSet),
    field<&FailedJob::error>("error", kIfSet),
    field<&FailedJob::key>("key", kIfSet),
    field<&FailedJob::traceparent>("traceparent", kIfSet),
    field<&FailedJob::size>("size"),
    field<&FailedJob::body_base64>("body_base64"),
};
Fields<FailedJob> fields_of(const FailedJob&) { return kFailedJobFields; }

constexpr Field<FailedPage> kFailedPageFields[] = {
    field<&FailedPage::node_id>("node_id", kIfSet), field<&FailedPage::total>("total", kRequired),
    field<&FailedPage::partial>("partial"),         field<&FailedPage::missing>("missing", kIfSet),
    field<&FailedPage::next>("next", kIfSet),       field<&FailedPage::jobs>("jobs", kRequired),
};
Fields<FailedPage> fields_of(const FailedPage&) { return kFailedPageFields; }

constexpr Field<FailedChange> kFailedChangeFields[] = {
    field<&FailedChange::node_id>("node_id", kRequired),
    field<&FailedChange::count>("count", kRequired),
    field<&FailedChange::not_found>("not_found"),
};
Fields<FailedChange> fields_of(const FailedChange&) { return kFailedChangeFields; }

std::string failed_page_json(const FailedPage& page) { return json_of(page); }

std::optional<FailedPage> read_failed_page(std::string_view json) {
  auto page = read_object<FailedPage>(bytes_of(json));
  return page ? std::optional(std::move(*page)) : std::nullopt;
}

std::string failed_change_json(const FailedChange& change) { return json_of(change); }

std::optional<FailedChange> read_failed_change(std::string_view json) {
  auto change = read_object<FailedChange>(bytes_of(json));
  return change ? std::optional(std::move(*change)) : std::nullopt;
}

std::optional<FailedCursor> parse_failed_cursor(std::string_view text) {
  FailedCursor cursor;
  while (!text.empty()) {
    const std::string_view entry = text.substr(0, text.find('-'));
    const std::size_t dot = entry.find('.');
    if (dot == std::string_view::npos) return std::nullopt;
    const std::optional<std::uint64_t> node_id = parse_decimal(entry.substr(0, dot));
    const std::optional<std::uint64_t> position = parse_decimal(entry.substr(dot + 1));
    if (!node_id || *node_id > UINT16_MAX || !position || *position > INT64_MAX) return std::nullopt;
    if (!cursor.emplace(*node_id, *position).second) return std::nullopt;
    text.remove_prefix(std::min(text.size(), entry.size() + 1));
  }
  return cursor;
}

std::string failed_cursor_text(const FailedCursor& cursor) {
  std::string text;
  for (const auto& [node_id, position] : cursor) text += fmt::format("{}{}.{}", text.empty() ? "" : "-", node_id, position);
  return text;
}

}  // namespace rq::wire
