#include "sim/kube/api_reads.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "core/base/text.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

constexpr std::int64_t kFarewellNs = 2 * kSecond;  // the last bookmark before a watch ends

Outcome too_old(std::string_view what) { return refusal(410, "Expired", what); }

struct PageToken {
  std::uint64_t version;
  Place after;
};

// "VERSION/NAMESPACE/NAME"
std::optional<PageToken> read_token(std::string_view text, const Kind& kind) {
  const std::size_t first = text.find('/'), second = text.find('/', first + 1);
  const auto version = parse_decimal(text.substr(0, first));
  if (!version || second == text.npos) return std::nullopt;
  return PageToken{*version,
                   {&kind, std::string(text.substr(first + 1, second - first - 1)), std::string(text.substr(second + 1))}};
}

}  // namespace

Outcome list(const Store& store, const ApiRequest& request, bool forgets, std::uint64_t stale_by) {
  const Kind& kind = *request.place.kind;
  std::uint64_t version = store.version();
  std::optional<PageToken> token;
  if (const std::string_view text = request.parameter("continue"); !text.empty()) {
    token = read_token(text, kind);
    if (!token) return refusal(400, "BadRequest", "continue key is not valid");
    if (forgets || token->version < store.oldest()) return too_old("The provided continue parameter is too old");
    version = token->version;
  } else if (request.parameter("resourceVersion") == "0") {
    version = std::max(store.oldest(), version - std::min(version, stale_by));
  }
  const std::uint64_t limit = parse_decimal(request.parameter("limit")).value_or(0);
  json::array items;
  std::string next;
  Place last;
  for (const auto& [place, object] : store.state_at(version, kind)) {
    if ((token && !(token->after < place)) || !request.selects(*object)) continue;
    if (limit > 0 && items.size() == limit) {
      next = fmt::format("{}/{}/{}", version, last.name_space, last.name);
      break;
    }
    json::object item = object->get_object();
    item.erase("apiVersion");
    item.erase("kind");
    items.emplace_back(std::move(item));
    last = place;
  }
  json::object metadata{{"resourceVersion", std::to_string(version)}};
  if (!next.empty()) metadata["continue"] = next;
  return {200, json::object{{"kind", std::string(kind.name) + "List"},
                            {"apiVersion", kind.api_version()},
                            {"metadata", std::move(metadata)},
                            {"items", std::move(items)}}};
}

// ---- a watch

WatchStream::WatchStream(http::ExchangeId exchange, ApiRequest request, const Store& store, bool forgets, Now now,
                         std::int64_t bookmark_ns)
    : id(exchange),
      request_(std::move(request)),
      version_(parse_decimal(request_.parameter("resourceVersion")).value_or(0)),
      bookmark_ns_(bookmark_ns),
      bookmark_at_(now.mono + bookmark_ns),
      ends_at_(now.mono +
               static_cast<std::int64_t>(parse_decimal(request_.parameter("timeoutSeconds")).value_or(1'800)) * kSecond) {
  if (request_.parameter("allowWatchBookmarks") != "true") {
    farewell_ = true;
    bookmark_at_ = Instant::never();
  }
  if (version_ == 0) {
    version_ = store.version();
    for (const auto& [place, object] : store.state_at(version_, *request_.place.kind))
      if (request_.selects(*object)) first_.push_back(line("ADDED", *object, 0));
  } else if (forgets || version_ < store.oldest()) {
    const Outcome gone = too_old(fmt::format("too old resource version: {} ({})", version_, store.oldest()));
    first_.push_back(line("ERROR", gone.body, 0));
    over_ = true;
  }
}

// With another resourceVersion unless `version` is 0.
std::string WatchStream::line(std::string_view type, const Json& object, std::uint64_t version) const {
  if (version == 0) return fmt::format("{{\"type\":\"{}\",\"object\":{}}}\n", type, json::serialize(object));
  Json later = object;
  later.get_object()["metadata"].get_object()["resourceVersion"] = std::to_string(version);
  return line(type, later, 0);
}

bool WatchStream::notices(const Store& store) { return store.version() > version_ && !std::exchange(behind_, true); }

Instant WatchStream::bookmark_due() const { return farewell_ ? bookmark_at_ : std::min(bookmark_at_, ends_at_ + -kFarewellNs); }

std::optional<std::string> WatchStream::next(const Store& store, Now now) {
  if (!first_.empty()) {
    std::string text = std::move(first_.front());
    first_.pop_front();
    return text;
  }
  if (over_ || now.mono < not_before_) return std::nullopt;
  const auto& changes = store.changes();
  auto change = version_ >= store.version() ? changes.end() : std::ranges::upper_bound(changes, version_, {}, &Change::version);
  for (; change != changes.end(); ++change) {
    version_ = change->version;
    if (change->place.kind != request_.place.kind) continue;
    const bool was = change->before != nullptr && request_.selects(*change->before);
    const bool is = change->after != nullptr && request_.selects(*change->after);
    if (is) return line(was ? "MODIFIED" : "ADDED", *change->after, 0);
    if (was) return line("DELETED", change->after == nullptr ? *change->before : *change->after, change->version);
  }
  behind_ = false;
  if (now.mono < bookmark_due()) return std::nullopt;
  farewell_ = now.mono >= ends_at_ + -kFarewellNs;
  bookmark_at_ = farewell_ ? Instant::never() : now.mono + bookmark_ns_;
  const Kind& kind = *request_.place.kind;
  const json::object mark{{"kind", json::string_view(kind.name.data(), kind.name.size())},
                          {"apiVersion", kind.api_version()},
                          {"metadata", json::object{{"resourceVersion", std::to_string(version_)}}}};
  return line("BOOKMARK", mark, 0);
}

Instant WatchStream::next_deadline() const {
  if (behind_) return not_before_;
  return std::min(bookmark_due(), ends_at_);
}

}  // namespace rq::sim
