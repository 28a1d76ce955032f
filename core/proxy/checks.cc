#include "core/proxy/checks.h"

#include "core/base/host_port.h"
#include "core/proxy/broker_info.h"

namespace rq::proxy {

void Checks::expire(Now now) {
  client_.expire(now);
  while (const auto event = client_.next()) conclude(running_.extract(event->id).mapped(), *event, now);
}

void Checks::settle(Now now) {
  for (const wire::Producer& broker : balancer_.take_checks())
    running_.emplace(client_.start(BrokerInfo::call(join_host_port(broker.address, broker.http_port), Balancer::kCheckNs), now),
                     broker);
  client_.settle(now);
}

void Checks::conclude(const wire::Producer& broker, const http::CallEvent& event, Now now) {
  if (event.what == http::CallEvent::What::failed) return balancer_.on_check_failed(broker, event.failure.reason, now.mono);
  const BrokerInfo info = BrokerInfo::read(client_.body(event.id).bytes());
  // The address may have changed hands while discovery still listed it, so that this connection was never verified.
  if ((inventory_.stale() || inventory_.is_spare(broker)) && !info.name.empty() && !info.is(broker, inventory_, now))
    return balancer_.on_check_failed(broker, "another process has its address", now.mono);
  balancer_.on_check_answered(broker, info, now.mono);
}

}  // namespace rq::proxy
