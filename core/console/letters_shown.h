// Which dead letters a list has shown, as a text that the page sends back with "retry all" or "discard all". It has each Broker's
// tail, so the Console need not remember its lists.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/console/letter_pages.h"

namespace rq::console {

class LettersShown {
 public:
  struct Share {
    std::uint64_t broker = 0;  // a hash of its name
    std::string tail{};
    std::uint64_t count = 0;
  };

  // Empty if nothing matches, or if the query has a filter and does not count.
  static std::string text_of(const LetterQuery& query, const std::vector<BrokerLetters>& brokers);
  // Nothing if the text is not of a list with this Channel and this filter.
  static std::optional<LettersShown> read(std::string_view text, const LetterQuery& query);

  const Share* find(std::string_view broker) const;

 private:
  std::vector<Share> shares_;
};

}  // namespace rq::console
