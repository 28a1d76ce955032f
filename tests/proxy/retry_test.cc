// Whether the proxy tries a publish again, as a table of cases for both ports.
#include "core/proxy/retry.h"

#include <gtest/gtest.h>

#include <vector>

namespace rq::proxy {
namespace {

struct Met {
  Setback setback;
  std::uint64_t node_id = 1;
};

struct RetryCase {
  const char* name;
  std::vector<Met> history;
  RetryFacts facts;
  Retry over_http, over_nsq;
};

std::vector<RetryCase> retry_cases() {
  using enum Setback;
  using enum Retry;
  const RetryFacts none_left{.has_broker = false}, too_late{.has_broker = false, .has_time = false};
  const RetryFacts home_away{.has_broker = false, .needs_home = true};
  return {
      {"a new publish", {}, {}, next_broker, next_broker},
      {"no Broker is known", {}, none_left, next_round, next_round},
      {"none has appeared in time", {}, too_late, time_out, time_out},

      {"no response", {{unanswered}}, {}, ambiguous, ambiguous},
      {"no response after a rejection", {{refused}, {unanswered, 2}}, {}, ambiguous, ambiguous},
      {"no response, and no copy", {{unanswered}}, {.can_send = false}, ambiguous, ambiguous},
      {"no response, and no time", {{unanswered}}, too_late, ambiguous, ambiguous},

      {"the caller has left", {}, {.caller_left = true}, drop, drop},
      {"it has left while all drain", {{unavailable}}, {.caller_left = true, .has_broker = false}, drop, drop},
      {"it has left, and there was no response", {{unanswered}}, {.caller_left = true}, ambiguous, ambiguous},

      {"a failed connect", {{unreachable}}, {}, next_broker, next_broker},
      {"a failed connect at the Gateway", {{unreachable}}, {.resends_partial = false}, next_broker, next_broker},
      {"every connect has failed", {{unreachable}, {unreachable, 2}}, none_left, next_round, next_round},
      {"an incomplete send", {{cut_off}}, {}, next_broker, next_broker},
      {"an incomplete send at the Gateway", {{cut_off}}, {.resends_partial = false}, refuse, refuse},

      {"one Broker drains", {{unavailable}}, {}, next_broker, next_broker},
      {"one drains, and there is no copy", {{unavailable}}, {.can_send = false}, refuse, refuse},
      {"one drains, and only the time for more rounds is over", {{unavailable}}, {.has_time = false}, next_broker, next_broker},
      {"all drain", {{unavailable}, {unavailable, 2}}, none_left, next_round, next_round},
      {"all drain for too long", {{unavailable}, {unavailable, 2}}, too_late, time_out, time_out},

      {"one Broker throttles", {{refused}}, {}, next_broker, next_broker},
      {"all throttle", {{refused}, {refused, 2}}, none_left, refuse, refuse},
      {"one drains and one throttles", {{unavailable}, {refused, 2}}, none_left, refuse, refuse},
      {"one throttles and one drains", {{refused}, {unavailable, 2}}, none_left, refuse, refuse},
      {"one throttles and one is down", {{refused}, {unreachable, 2}}, none_left, refuse, refuse},
      {"the Topic is full on one", {{topic_full}}, {}, next_broker, next_broker},
      {"it is full on all", {{topic_full}, {topic_full, 2}}, none_left, refuse, refuse},
      {"too many delays on one", {{too_many_delays}}, {}, next_broker, refuse},
      {"too many delays on all", {{too_many_delays}}, none_left, refuse, refuse},
      {"the Topic is fenced", {{fenced}}, {}, refuse, refuse},

      {"a Broker names the home", {{not_home, 2}}, {.needs_home = true}, next_broker, next_broker},
      {"the home is away", {{not_home, 2}}, home_away, next_round, refuse},
      {"the home drains", {{not_home, 2}, {unavailable, 2}}, home_away, next_round, refuse},
      {"the home stays away", {{not_home, 2}}, {.has_broker = false, .needs_home = true, .has_time = false}, time_out, refuse},
      {"the home throttles", {{not_home, 2}, {refused, 2}}, home_away, refuse, refuse},
      {"the home throttles, and is named again", {{refused, 2}, {not_home, 2}}, home_away, refuse, refuse},
      {"another Broker throttles, and the home is away", {{refused, 1}, {not_home, 2}}, home_away, next_round, refuse},
  };
}

TEST(Retry, EachCaseHasItsDecision) {
  for (RetryCase& each : retry_cases()) {
    for (const Met& met : each.history) each.facts.setbacks.add(met.setback, met.node_id);
    each.facts.port = Port::http;
    EXPECT_EQ(decide_retry(each.facts), each.over_http) << "over HTTP: " << each.name;
    each.facts.port = Port::tcp;
    EXPECT_EQ(decide_retry(each.facts), each.over_nsq) << "over NSQ: " << each.name;
  }
}

TEST(Retry, TheCallerHearsTheLatestReasonThatLasts) {
  Setbacks setbacks;
  EXPECT_TRUE(setbacks.add(Setback::unavailable, 1));
  EXPECT_TRUE(setbacks.add(Setback::topic_full, 2));
  EXPECT_FALSE(setbacks.add(Setback::unavailable, 3));
  EXPECT_TRUE(setbacks.add(Setback::refused, 4));
  EXPECT_FALSE(setbacks.add(Setback::not_home, 4)) << "the home has given its own reason";
  EXPECT_TRUE(setbacks.add(Setback::not_home, 5));
  EXPECT_TRUE(setbacks.met_full_topic());
}

}  // namespace
}  // namespace rq::proxy
