// The findings from what the proxies report. There may be one on every Node, so each finding lists all that it concerns.
#include <algorithm>
#include <utility>

#include "core/base/host_port.h"
#include "core/diagnosis/diagnoser.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kRefusedReceivesMin = 3;

Text avoidance_text(std::string_view reason, std::span<const std::string_view> proxies, std::string_view detail) {
  if (reason == wire::AvoidedBroker::kTlsFailed)
    return quoting(say("HTTPS requests through {} can't reach it, because the TLS handshake fails",
                       "经 {} 的 HTTPS 请求无法到达它，因为 TLS 握手失败", listed(proxies)),
                   detail);
  const Text why = reason == "slow" ? say("it responds much more slowly than the others", "它的应答比其他 Broker 慢得多")
                   : reason == "timed_out"   ? say("it has left a publish unanswered", "它有发布没有应答")
                   : reason == "unreachable" ? say("it cannot be reached from there", "从那里连接不到它")
                                             : say("it is {}", "其状态为 {}", reason);
  return say("publishes through {} avoid it, because {}", "经 {} 的发布会避开它，因为{}", listed(proxies), why);
}

}  // namespace

void Diagnoser::judge_proxies(std::span<const ProxyReport> proxies, std::vector<Finding>& out) const {
  std::vector<std::string_view> silent, without_broker, without_discovery, without_dns, full;
  std::uint64_t refused_receives = 0;
  std::string_view failure, unresolved;
  for (const auto& [name, status] : proxies) {
    if (!status) {
      silent.push_back(name);
      failure = status.error();
      continue;
    }
    if (status->brokers == 0) without_broker.push_back(name);
    if (status->discovery_stale) without_discovery.push_back(name);
    if (status->refused_receives >= kRefusedReceivesMin) {
      full.push_back(name);
      refused_receives += status->refused_receives;
    }
    if (status->unresolved.empty()) continue;
    without_dns.push_back(name);
    unresolved = status->unresolved.front();
  }
  const auto tell = [&](std::string_view severity, std::string_view code, const Text& detail) {
    out.push_back(about({.name = "proxy"}, severity, code, detail));
  };
  // Producers can use the others, and any dead Node has a silent proxy.
  const bool another_answers = silent.size() < proxies.size();
  if (!silent.empty())
    tell(another_answers ? kWarning : kCritical, "proxy_unreachable",
         quoting(say("there is no response from {}", "{} 没有应答", listed(silent)), failure));
  if (!without_broker.empty() && !judge_outage())
    tell(kCritical, "proxy_without_broker",
         say("publishes through {} fail, because no Broker that accepts them is known or reachable there",
             "经 {} 的发布会失败，因为那里不知道或连接不到任何接受发布的 Broker", listed(without_broker)));
  if (!without_discovery.empty())
    tell(kWarning, "proxy_without_discovery",
         say("discovery gives no list to {}; a proxy keeps the Brokers that it knows, so do not restart it until discovery is "
             "back",
             "发现服务没有向 {} 提供列表；代理会保留已知的 Broker，在发现服务恢复之前请不要重启它", listed(without_discovery)));
  if (!without_dns.empty())
    tell(kWarning, "proxy_without_dns",
         say("{} cannot resolve {}; a proxy keeps the addresses that it knows, so do not restart it until DNS is back",
             "{} 无法解析 {}；代理会保留已知的地址，在 DNS 恢复之前请不要重启它", listed(without_dns), unresolved));
  if (!full.empty())
    tell(
        kWarning, "clients_refused",
        say("{} refused {} receives of HTTP workers, because waiting ones hold half of its connections; raise --max-connections, "
            "or add proxies",
            "{} 拒绝了 HTTP 工作进程的 {} 次接收请求，因为等待中的请求已占用其一半连接；请调高 --max-connections 或增加代理",
            listed(full), refused_receives));
}

// A refusal earns a pause of only seconds, and a stalled Broker has a finding of its own.
void Diagnoser::judge_avoided(std::span<const ProxyReport> proxies, std::vector<Finding>& out) const {
  struct Avoidance {
    std::vector<std::string_view> proxies;
    std::string_view detail;
  };
  std::map<std::pair<std::string, std::string_view>, Avoidance> avoidances;  // by Broker and reason
  for (const auto& [name, status] : proxies) {
    if (!status) continue;
    for (const wire::AvoidedBroker& avoided : status->avoided) {
      const bool known = std::ranges::count(brokers_, avoided.node_id, &BrokerReport::node_id) == 1;
      std::string broker = known ? std::string(std::ranges::find(brokers_, avoided.node_id, &BrokerReport::node_id)->name)
                                 : join_host_port(avoided.name, avoided.http_port);
      if (avoided.reason == "refused" || stalled_.contains(broker)) continue;
      Avoidance& avoidance = avoidances[{std::move(broker), avoided.reason}];
      avoidance.proxies.push_back(name);
      avoidance.detail = avoided.detail;
    }
  }
  for (const auto& [key, avoidance] : avoidances)
    out.push_back(
        about({.name = key.first}, kWarning, "broker_avoided", avoidance_text(key.second, avoidance.proxies, avoidance.detail)));
}

}  // namespace rq::diagnosis
