// The jobs that block a Channel's keys, merged from the lists of its Brokers. As with dead letters, keys and errors are passed on
// only if the query asked for errors.
#pragma once

#include <vector>

#include "core/console/letter_pages.h"

namespace rq::console {

LettersText blocked_keys_json(const LetterQuery& query, const std::vector<BrokerLetters>& brokers);

}  // namespace rq::console
