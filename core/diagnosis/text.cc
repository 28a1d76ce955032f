#include "core/diagnosis/text.h"

#include <algorithm>

#include "core/diagnosis/words.h"

namespace rq::diagnosis {

Text quoting(Text lead, std::string_view quote) {
  lead.en.append(lead.en.empty() || quote.empty() ? "" : ": ").append(quote);
  lead.quote = quote;
  return lead;
}

Text counted(std::uint64_t count, std::string_view en, std::string_view zh) {
  return {count_of(count, en), fmt::format("{} {}", grouped(count), zh)};
}

Text messages(std::uint64_t count) { return counted(count, "message", "条消息"); }

Text period(std::uint64_t seconds) {
  const std::string en = age_text(seconds);
  return {en, en.substr(0, en.find(' ')) + (en.ends_with('s') ? " 秒" : en.ends_with('h') ? " 小时" : " 分钟")};
}

Text listed(std::span<const std::string_view> names) {
  constexpr std::size_t kNamesMax = 5;
  Text out;
  for (std::size_t i = 0; i < std::min(names.size(), kNamesMax); ++i) {
    out.en.append(i == 0 ? "" : i + 1 == names.size() ? " and " : ", ").append(names[i]);
    out.zh.append(i == 0 ? "" : "、").append(names[i]);
  }
  return names.size() > kNamesMax ? say("{} and {} more", "{} 及另外 {} 个", out, names.size() - kNamesMax) : out;
}

}  // namespace rq::diagnosis
