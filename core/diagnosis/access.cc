// The findings about what keeps clients out of a Broker or a proxy, or lets the wrong ones in.
#include <algorithm>
#include <utility>

#include "core/diagnosis/diagnoser.h"

namespace rq::diagnosis {
namespace {

struct Verdict {
  std::string_view severity, code;
  Text symptom;
  std::string_view cause{};  // in the program's own words
};

// The one rule for Brokers and proxies. `now_ms` is by the program's own clock.
std::optional<Verdict> judge_access(const wire::AccessState& access, std::uint64_t now_ms) {
  if (const auto now = static_cast<std::int64_t>(now_ms / 1'000); access.certificate_expired(now)) {
    const auto seconds = static_cast<std::uint64_t>(now - std::max<std::int64_t>(0, *access.certificate_expires_at));
    return Verdict{kCritical, "certificate_expired",
                   say("its certificate expired {} ago, so clients that verify it cannot connect; renew it",
                       "其证书已过期 {}，校验证书的客户端无法连接；请续期", period(seconds))};
  }
  if (access.refused_in_a_row > 0)
    return Verdict{kCritical, "admits_nobody",
                   say("the last {} attempts to connect have all failed", "最近 {} 次连接尝试全部失败", access.refused_in_a_row),
                   access.refusal};
  if (access.partly_refused == 0) return std::nullopt;
  return Verdict{kWarning, "clients_refused",
                 say("it has refused {} consecutive connection attempts, which may be the fault of those clients",
                     "它连续拒绝了 {} 次连接尝试，问题可能出在这些客户端", access.partly_refused),
                 access.refusal};
}

}  // namespace

std::optional<Finding> Diagnoser::judge_admission(const BrokerReport& broker) const {
  if (broker.health == nullptr) return std::nullopt;
  const std::optional<Verdict> verdict = judge_access(broker.health->access, broker.health->collected_at_ms);
  if (!verdict) return std::nullopt;
  return about(broker, verdict->severity, verdict->code, quoting(verdict->symptom, verdict->cause));
}

// There may be a proxy on every Node, so one finding lists all that have the same code, and describes the first.
void Diagnoser::judge_proxy_admission(std::span<const ProxyReport> proxies, std::vector<Finding>& out) const {
  std::map<std::string_view, std::pair<Verdict, std::vector<std::string_view>>> by_code;
  for (const auto& [name, status] : proxies) {
    const std::optional<Verdict> verdict = status ? judge_access(status->access, status->collected_at_ms) : std::nullopt;
    if (verdict)
      by_code.try_emplace(verdict->code, *verdict, std::vector<std::string_view>{}).first->second.second.push_back(name);
  }
  for (const auto& [code, found] : by_code) {
    const auto& [verdict, names] = found;
    const Text where = names.size() == 1
                           ? say("{}", "{}", names.front())
                           : say("{}, and likewise {}", "{}（{} 同样如此）", names.front(), listed(std::span(names).subspan(1)));
    out.push_back(about({.name = "proxy"}, verdict.severity, code,
                        quoting(say("at {}, {}", "{}：{}", where, verdict.symptom), verdict.cause)));
  }
}

// Consumers may verify another name, or none. A proxy that ends TLS always verifies the broadcast address.
void Diagnoser::judge_names(std::span<const ProxyReport> proxies, std::vector<Finding>& out) const {
  const auto ends_tls = [](const ProxyReport& proxy) { return proxy.status && proxy.status->access.certificate_expires_at; };
  if (std::ranges::none_of(proxies, ends_tls)) return;
  const auto is_usable = [](const BrokerReport& one) {
    return one.health != nullptr && one.health->access.certificate_lacks.empty();
  };
  const std::string_view severity = std::ranges::any_of(brokers_, is_usable) ? kWarning : kCritical;
  for (const BrokerReport& broker : brokers_) {
    if (broker.health == nullptr || is_usable(broker)) continue;
    out.push_back(
        about(broker, severity, "certificate_lacks_name",
              say("its certificate is not valid for its broadcast address {}, so the proxy cannot send it the publishes "
                  "of producers with TLS; issue one with that name",
                  "其证书对其广播地址 {} 无效，代理无法把 TLS 生产者的发布转给它；请签发包含该名称的证书",
                  broker.health->access.certificate_lacks)));
  }
}

// The file that most Brokers have counts as the intended one.
std::optional<Finding> Diagnoser::judge_users_file(const BrokerReport& broker) const {
  if (broker.health == nullptr) return std::nullopt;
  if (!broker.health->access.users_error.empty())
    return about(broker, kWarning, "users_file_invalid",
                 quoting(say("it ignores the latest change of its users file, and would not start again",
                             "它忽略了用户文件的最新修改，且重启会失败"),
                         broker.health->access.users_error));
  const auto file_of = [](const BrokerReport& one) {
    return one.health == nullptr ? std::nullopt : one.health->access.users_crc32c;
  };
  const auto sharers = [&](const BrokerReport& one) {
    return file_of(one) ? std::ranges::count(brokers_, file_of(one), file_of) : 0;
  };
  const BrokerReport& model = *std::ranges::max_element(brokers_, {}, sharers);
  if (file_of(model) == file_of(broker)) return std::nullopt;
  return about(broker, kWarning, "users_file_differs",
               file_of(broker) ? say("its users file differs from that of {}", "其用户文件与 {} 的不同", model.name)
                               : say("it has no users file, unlike {}", "与 {} 不同，它没有用户文件", model.name));
}

}  // namespace rq::diagnosis
