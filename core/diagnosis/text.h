// A sentence, or a part of one, in both languages of the Console. Findings are made only of these, so one without its Chinese
// wording does not compile.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>

namespace rq::diagnosis {

struct Text {
  std::string en, zh;
  std::string quote{};  // ends `en`, and has no translation because another program wrote it
};

template <class Value>
using Worded = const std::conditional_t<std::is_same_v<Value, Text>, std::string, Value>&;

template <class Value>
Worded<Value> worded(const Value& value, [[maybe_unused]] std::string Text::*language) {
  if constexpr (std::is_same_v<Value, Text>) {
    return value.*language;
  } else {
    return value;
  }
}

// A value is a Text, or is the same in both languages, like a name or a size.
template <class... Values>
Text say(fmt::format_string<Worded<Values>...> en, fmt::format_string<Worded<Values>...> zh, const Values&... values) {
  return {fmt::format(en, worded(values, &Text::en)...), fmt::format(zh, worded(values, &Text::zh)...)};
}

Text quoting(Text lead, std::string_view quote);
Text counted(std::uint64_t count, std::string_view en, std::string_view zh);  // `zh` begins with its measure word
Text messages(std::uint64_t count);
Text period(std::uint64_t seconds);
Text listed(std::span<const std::string_view> names);  // "a, b and c"; of a long list, the first few and a count

}  // namespace rq::diagnosis
