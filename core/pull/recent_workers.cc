#include "core/pull/recent_workers.h"

#include <algorithm>

#include "core/http/query.h"

namespace rq::pull {
namespace {

// The header is a query, with a host and its User-Agent in each pair. No host has this name.
constexpr std::string_view kIncomplete = "*";

}  // namespace

bool RecentWorkers::note(std::string_view host, std::string_view user_agent, Instant until, Instant now) {
  if (now >= sweep_at_) {
    std::erase_if(listed_until_, [&](const auto& each) { return each.second <= now; });
    sweep_at_ = now + kSecond;
  }
  Name name(host.substr(0, kWorkerTextBytesMax), user_agent.substr(0, kWorkerTextBytesMax));
  if (listed_until_.size() == kWorkersMax && !listed_until_.contains(name)) {
    incomplete_until_ = std::max(incomplete_until_, until);
    return false;
  }
  const auto [at, is_new] = listed_until_.try_emplace(std::move(name), until);
  at->second = std::max(at->second, until);
  return is_new;
}

std::vector<RecentWorkers::Name> RecentWorkers::note_header(std::string_view header, Instant until, Instant now) {
  const std::optional<http::Query> pairs = http::Query::parse(header);
  if (!pairs || pairs->find(kIncomplete) != nullptr) incomplete_until_ = std::max(incomplete_until_, until);
  std::vector<Name> named;
  if (!pairs) return named;
  for (const auto& [host, user_agent] : *pairs) {
    if (host == kIncomplete) continue;
    note(host, user_agent, until, now);
    named.emplace_back(host.substr(0, kWorkerTextBytesMax), user_agent.substr(0, kWorkerTextBytesMax));
  }
  return named;
}

std::vector<RecentWorkers::Name> RecentWorkers::list(Instant now) const {
  std::vector<Name> out;
  for (const auto& [name, until] : listed_until_)
    if (now < until) out.push_back(name);
  return out;
}

std::string RecentWorkers::header(std::size_t bytes_max, Instant now) const {
  std::string out;
  bool has_all = is_complete(now);
  for (const auto& [host, user_agent] : list(now)) {
    const std::string pair = http::percent_encode(host) + "=" + http::percent_encode(user_agent, true) + "&";
    has_all = has_all && out.size() + pair.size() < bytes_max;
    if (out.size() + pair.size() < bytes_max) out += pair;
  }
  if (!has_all) return out.append(kIncomplete);
  if (!out.empty()) out.pop_back();
  return out;
}

}  // namespace rq::pull
