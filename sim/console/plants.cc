#include "sim/console/plants.h"

namespace rq::sim::desk {

const std::vector<Plant>& plants() {
  static const std::vector<Plant> all = {
      {"write_without_looking", "an object is written whatever it says by now",
       "api_trouble=100 api_lag_ms=5000 change_ms=500 client_changes=100", 200, 17},
      {"delete_before_fences", "a name is deleted before every Broker knows that", "brokers=3 change_ms=500 spread=0", 200},
      {"another_name_each_time", "a Broker that is asked again cannot know that", "ambush=300 change_ms=500", 200},
      {"forget_the_fences", "a Broker that starts gets an empty list of deleted names", "brokers=3 change_ms=500 spread=0", 200},
      {"adopt_over_operations", "what Brokers have is taken over while an operation goes on", "change_ms=500 client_changes=100",
       200},
      {"take_silence_for_done", "an owner that gives no answer is recorded as done", "slow_ms=5000 broker_ms=10000 change_ms=500",
       200},
      {"forget_an_owner", "an owner that has done it is not recorded", "brokers=2", 200},
      {"trust_the_cache_after_a_lost_write", "orders are judged by a cache that may lack a write whose response was lost",
       "api_trouble=200 api_lag_ms=5000 change_ms=500 topics=1 people=3", 200},
      {"ignore_late_owners", "an operation does not reach an owner that appears while it runs",
       "brokers=3 spread=0 rush=1024 change_ms=500 topics=4", 200},
      {"empty_without_a_tail", "a late empty removes messages that were published after it",
       "brokers=3 change_ms=500 publish_ms=100", 200},
      {"take_tails_from_an_old_round", "an empty leaves messages that were published just before it",
       "change_ms=500 publish_ms=100", 200},
      {"ask_the_done_again", "an operation that every owner has done is begun again", "", 200},
  };
  return all;
}

}  // namespace rq::sim::desk
