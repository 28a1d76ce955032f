#include "sim/cluster/plants.h"

namespace rq::sim::cluster {

const std::vector<Plant>& plants() {
  static const std::vector<Plant> all = {
      {"lose_the_last_topic", "discovery does not see the last Topic of a Broker", "", 20},
      {"keep_the_dead", "discovery never forgets a Broker that does not answer", "kill_ms=8000", 60},
      {"answer_while_unsure", "discovery answers although it knows of no Broker", "brokers=1 kill_ms=4000 cut_ms=0", 60, 2},
      {"stop_without_the_api_server", "discovery polls nobody without a fresh EndpointSlice list",
       "kube=1 moves=0 api_ms=3000 cut_ms=0", 20},
      {"ignore_dns", "discovery uses only the last known addresses while the API server is down",
       "kube=1 moves=1 api_ms=500 cut_ms=0 discovery_ms=0 kill_ms=15000 safety_ms=60000", 60},
      {"trust_old_addresses", "discovery sends its token to an address that it has not checked", "kube=1 api_ms=3000", 20},
      {"refuse_the_previous_token", "a Broker accepts only the newest registry token",
       "token_ms=2000 kill_ms=0 power_loss_ms=0 drain_ms=0 cut_ms=0 discovery_ms=0", 30},
      {"forget_the_previous_token", "discovery sends only the newest registry token",
       "token_ms=2000 kill_ms=0 power_loss_ms=0 drain_ms=0 cut_ms=0 discovery_ms=0", 30},
      {"send_again_in_doubt", "the proxy sends a publish to a second Broker when the first one gives no answer",
       "http_producers=3 kill_ms=3000 publishes=300 gap_ms=50 brokers=3", 60},
      {"relay_http_rejections", "the proxy passes an HTTP E_DRAINING on although another Broker is ready",
       "orderly=1 brokers=3 http_producers=2", 20},
      {"no_http_patience", "the proxy refuses an HTTP publish before discovery can report the Broker that came back",
       "orderly=1 brokers=2 http_producers=2 drain_ms=500 safety_ms=60000", 60},
      {"refuse_in_doubt", "the proxy says that nothing was sent when the Broker gives no answer",
       "http_producers=3 kill_ms=3000 publishes=300 gap_ms=50 brokers=3", 60},
      {"stay_with_a_broker_that_left", "the proxy leaves idle producers at a Broker that drains",
       "drain_ms=5000 age_s=0 nsq_producers=3 publishes=3 brokers=3 notice_ms=20000", 60},
      {"resend_unanswered_publish", "the proxy sends a TCP publish to a second Broker when the first one crashes",
       "orderly=1 brokers=3 kill_ms=1000 publishes=600 gap_ms=30 disk_us=20000", 60},
      {"relay_the_first_rejection", "the proxy passes E_DRAINING on although another Broker is ready", "orderly=1 brokers=3", 60},
      {"move_without_waiting", "the proxy changes Brokers while responses are outstanding",
       "orderly=1 brokers=3 age_s=1 publishes=600 gap_ms=30 disk_us=20000", 60},
      {"close_idle_client_of_a_lost_broker", "the proxy closes a client that had nothing outstanding when its Broker crashed",
       "orderly=1 brokers=3 kill_ms=1000", 60},
      {"stop_without_notice", "a stopping Broker closes a proxy's connection without a frame",
       "orderly=1 brokers=3 notice_ms=0 drained_ms=0 net_us=20000 publishes=600 gap_ms=30", 60},
      {"hide_ambiguous_publish", "the Gateway closes without a frame although the publish may be stored",
       "kodo=1 orderly=1 kill_ms=1000 publishes=600 gap_ms=30 disk_us=20000 nsq_producers=0", 60},
      {"leak_retry_budget", "the proxy does not return the budget of a publish that it retried", "orderly=1 brokers=3", 60},
  };
  return all;
}

}  // namespace rq::sim::cluster
