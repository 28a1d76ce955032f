// Members of a document from elsewhere, taken by a table: what is known is kept, in the table's order; everything else is left
// out.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "core/base/json_writer.h"
#include "core/kube/json.h"

namespace rq::console {

struct Member {
  enum class Kind : std::uint8_t { number, flag, text, object, histogram };
  std::string_view object;  // that it stands in; empty: the document itself
  std::string_view key;
  Kind kind = Kind::number;
  bool needed = false;  // without it the document is refused; otherwise 0, false, "" or {} stands for it
};

// The failure names the member.
std::expected<kube::Json, std::string> pick(const kube::Json& document, std::span<const Member> members);

inline boost::json::string_view view_of(std::string_view text) { return {text.data(), text.size()}; }  // as keys are looked up

std::uint64_t count_at(const kube::Json& from, kube::Path path);  // 0 for what is missing or below 0

void put_json(JsonWriter& json, const kube::Json& value);

}  // namespace rq::console
