#include "core/ctl/inspect/credential_use.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>

#include "core/base/utc.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"

namespace rq::ctl {

void CredentialUse::start(Now now) {
  unanswered_ = session_.brokers.size();
  if (unanswered_ == 0) return session_.end(1, no_brokers_text(command_));
  for (const Broker& broker : session_.brokers)
    session_.calls.ask(broker.name, {.target = "/v1/users", .token = session_.tokens.admin}, now);
}

void CredentialUse::on_answer(Answer answer, Now now) {
  if (answer.failure.empty() && !kube::flag_at(answer.document, {"enabled"})) answer.failure = "security.users_file is not set";
  if (answer.failure.empty()) {
    add(answer.document);
  } else {
    session_.report(answer);
    failed_.insert(answer.broker);
  }
  if (--unanswered_ > 0) return;
  if (failed_.size() == session_.brokers.size()) return session_.end(1, "no Broker listed its users");
  session_.terminal.print(command_.format == Format::json ? json() : table(now));
  session_.end(failed_.empty() ? 0 : 1);
}

void CredentialUse::add(const kube::Json& document) {
  since_ms_ = std::max(since_ms_, kube::number_at(document, {"since_ms"}).value_or(0));
  for (const kube::Json& user : kube::list_at(document, {"users"})) {
    for (const auto& [kind, list] : {std::pair{"secret", "secrets"}, std::pair{"token", "tokens"}}) {
      for (const kube::Json& each : kube::list_at(user, {list})) {
        Use& use = uses_[{std::string(kube::text_at(user, {"name"})), kind, std::string(kube::text_at(each, {"hash_prefix"}))}];
        ++use.brokers;
        use.connections += count_at(each, "connections");
        use.last_ms = std::max(use.last_ms, kube::number_at(each, {"last_used_at_ms"}));
      }
    }
  }
}

std::string CredentialUse::table(Now now) const {
  const auto when = [&](std::int64_t ms) {
    if (command_.format != Format::table) return rfc3339_seconds(ms / 1'000);
    return Table::age(static_cast<std::uint64_t>(now.wall.ms() - std::clamp<std::int64_t>(ms, 0, now.wall.ms())) / 1'000) +
           " ago";
  };
  Table table(command_.format, {{"USER"}, {"KIND"}, {"HASH"}, {"BROKERS", true}, {"CONNECTIONS", true}, {"LAST USED"}});
  for (const auto& [key, use] : uses_) {
    const auto& [user, kind, hash] = key;
    table.add({user, kind, hash, table.number(use.brokers), kind == "secret" ? table.number(use.connections) : "",
               use.last_ms ? when(*use.last_ms) : ""});
  }
  if (command_.format != Format::table) return table.text();
  constexpr std::int64_t kReconnectMs = 30'000;  // for discovery's poll, the proxy's poll and its backoff
  return table.text() +
         fmt::format("\nA Broker knows only the uses since its start, and the last one started {}.\n", when(since_ms_)) +
         (since_ms_ > now.wall.ms() - kReconnectMs ? "Clients may still be reconnecting, so remove no secret yet.\n" : "");
}

std::string CredentialUse::json() const {
  boost::json::array credentials;
  for (const auto& [key, use] : uses_) {
    const auto& [user, kind, hash] = key;
    credentials.push_back({{"user", user},
                           {"kind", kind},
                           {"hash_prefix", hash},
                           {"brokers", use.brokers},
                           {"connections", use.connections},
                           {"last_used_at_ms", use.last_ms ? kube::Json(*use.last_ms) : kube::Json()}});
  }
  boost::json::object out;
  out["credentials"] = std::move(credentials);
  out["since_ms"] = since_ms_;
  out["missing_brokers"] = boost::json::array(failed_.begin(), failed_.end());
  return pretty(out);
}

}  // namespace rq::ctl
