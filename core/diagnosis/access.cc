// The findings about what keeps clients out of a Broker, or lets the wrong ones in.
#include <algorithm>

#include "core/diagnosis/diagnoser.h"

namespace rq::diagnosis {

std::optional<Finding> Diagnoser::judge_admission(const BrokerReport& broker) const {
  if (broker.health == nullptr) return std::nullopt;
  const wire::AccessState& access = broker.health->access;
  const auto now = static_cast<std::int64_t>(broker.health->collected_at_ms / 1'000);
  if (const std::int64_t expiry = std::max<std::int64_t>(0, access.certificate_expires_at.value_or(INT64_MAX)); expiry <= now)
    return about(broker, kCritical, "certificate_expired",
                 say("its certificate expired {} ago, so clients that verify it cannot connect; renew it",
                     "其证书已过期 {}，校验证书的客户端无法连接；请续期", period(static_cast<std::uint64_t>(now - expiry))));
  if (access.refused_in_a_row == 0) return std::nullopt;
  return about(
      broker, kCritical, "admits_nobody",
      quoting(say("the last {} attempts to connect have all failed", "最近 {} 次连接尝试全部失败", access.refused_in_a_row),
              access.refusal));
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
