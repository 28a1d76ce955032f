#include "core/console/poller.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/json_writer.h"

namespace rq::console {
namespace {

constexpr std::int64_t kSlackNs = 100 * kMillisecond;  // rounds do not begin to the microsecond

std::string status_text(int status) {
  if (status == 401 || status == 403) return fmt::format("it refuses the Console's token (HTTP {})", status);
  if (status == 404) return "it has nothing to observe (HTTP 404): is this the HTTP port of a Broker?";
  return fmt::format("HTTP {}", status);
}

}  // namespace

Poller::Poller(io::Host& host, std::int64_t refresh_ns)
    : host_(host), refresh_ns_(refresh_ns), client_(host, {.in_flight_max = kBrokersMax}) {
  reading_.done = [](io::Op&) noexcept {};  // settle() comes next and looks
}

void Poller::begin(const std::vector<Place>& places, std::string_view token, const manage::Fences* fences, Now now) {
  RQ_CHECK(!asking() && documents_.empty());
  places_ = places;
  began_ = now.mono;
  token_ = token;
  if (const std::uint64_t serial = fences == nullptr ? 0 : fences->serial; serial != fences_) {
    fences_ = serial;
    fences_text_ = serial == 0 ? Slice() : Slice::copy_of(bytes_of(fences->text));
  }
  heard_.assign(places_.size(), {});
  for (std::size_t i = 0; i < places_.size(); ++i) heard_[i].name = places_[i].name;
  asked_.resize(places_.size());
  left_ = places_.size();
  busy_ = next_ = 0;
  const auto gone = [&](const auto& entry) {
    const auto at = std::lower_bound(places_.begin(), places_.end(), entry.first,
                                     [](const Place& place, const std::string& name) { return place.name < name; });
    return at == places_.end() || at->name != entry.first;
  };
  std::erase_if(known_, gone);
  std::erase_if(troubles_, gone);
  settle(now);
}

void Poller::expire_catalogs() {
  for (auto& [name, known] : known_) known.at.reset();
}

void Poller::hasten_catalog(std::string_view name, Now now) {
  const auto at = known_.find(name);
  if (at == known_.end() || now.mono < at->second.hasten_from) return;
  at->second.at.reset();
  at->second.hasten_from = now.mono + refresh_ns_;
}

std::vector<Heard> Poller::take() {
  RQ_CHECK(!asking());
  return std::exchange(heard_, {});
}

void Poller::expire(Now now) {
  client_.expire(now);
  serve();
}

void Poller::settle(Now now) {
  serve();
  read_next();
  for (; next_ < places_.size() && busy_ < kBrokersMax; ++next_) {
    ++busy_;
    ask({Question::What::head, next_});
  }
  for (; !wanted_.empty() && coming_ + documents_.size() < kCatalogsMax; wanted_.pop_front()) {
    ++coming_;
    ask(wanted_.front());
  }
  client_.settle(now);
}

void Poller::stop() {
  client_.cancel_all();
  wanted_.clear();
  coming_ = 0;
  left_ = 0;
  next_ = places_.size();
}

void Poller::serve() {
  while (auto reply = client_.next()) {
    const std::size_t place = reply->tag;
    const Question::What what = asked_[place];
    if (what != Question::What::head) --coming_;
    if (!reply->responded()) {
      fail(place, reply->failure());
    } else if (what == Question::What::head) {
      on_head(place, reply->status, reply->body);
    } else if (what == Question::What::fences) {
      on_fences(place, reply->status);
    } else {
      on_catalog(place, reply->status, std::move(reply->body));
    }
  }
}

void Poller::ask(Question question) {
  const bool tells = question.what == Question::What::fences, whole = question.what == Question::What::catalog;
  const Place& place = places_[question.place];
  asked_[question.place] = question.what;
  client_.start({.tag = question.place,
                 .method = tells ? "POST" : "GET",
                 .target = tells   ? "/v1/manage/fences/sync"
                           : whole ? "/v1/observe"
                                   : "/v1/observe/head",
                 .body = tells ? fences_text_ : Slice(),
                 .token = token_,
                 .idempotent = true,
                 .response_bytes_max = whole ? kCatalogBytesMax : kHeadBytesMax,
                 .connect_ns = kConnectNs,
                 .timeout_ns = tells ? kFencesNs : kRequestNs},
                admin::Broker{place.name, place.address});
}

// One that started again in the same Pod says itself that it does not know them.
bool Poller::lacks_fences(const Place& place, const Head& head) const {
  if (fences_ == 0) return false;
  const auto at = known_.find(place.name);
  if (at != known_.end() && at->second.unmanaged) return !is_current(place, head);
  return at == known_.end() || at->second.fences != fences_ || at->second.identity != place.identity ||
         at->second.address != place.address || !kube::flag_at(head.members, {"readiness", "management_fences_ready"});
}

bool Poller::is_current(const Place& place, const Head& head) const {
  const auto at = known_.find(place.name);
  if (at == known_.end()) return false;
  const Known& known = at->second;
  return known.identity == place.identity && known.address == place.address && known.version == head.version &&
         known.start_id == head.health.start_id && known.revision == head.revision && known.at &&
         began_ - *known.at + kSlackNs < refresh_ns_;
}

void Poller::on_head(std::size_t place, int status, const Slice& body) {
  if (status != 200) return fail(place, status_text(status));
  auto head = read_head(body.bytes());
  if (!head) return fail(place, "the head of its observation is no such document: " + head.error());
  const bool lacks = lacks_fences(places_[place], *head), current = !lacks && is_current(places_[place], *head);
  heard_[place].head = std::move(*head);
  if (current) {
    heard_[place].unmanaged = known_[places_[place].name].unmanaged;
    return end(place);
  }
  wanted_.push_back({lacks ? Question::What::fences : Question::What::catalog, place});
}

void Poller::on_fences(std::size_t place, int status) {
  heard_[place].unmanaged = status == 404;
  if (status / 100 != 2 && status != 404) return fail(place, "it does not take the fences: " + status_text(status));
  ++coming_;
  ask({Question::What::catalog, place});
}

void Poller::on_catalog(std::size_t place, int status, Slice body) {
  if (status != 200) return fail(place, status_text(status));
  Document& document = documents_.emplace_back();
  document.place = place;
  document.text = std::move(body);
}

void Poller::read_next() {
  while (!documents_.empty() && !reading_.in_flight) {
    Document& document = documents_.front();
    if (!std::exchange(begun_, true)) {
      host_.offload.run(
          reading_,
          [](void* job) noexcept {
            auto& one = *static_cast<Document*>(job);
            one.value = read_catalog(one.text.bytes());
          },
          &document);
      return;
    }
    begun_ = false;
    const std::size_t place = document.place;
    auto value = std::move(document.value);
    documents_.pop_front();
    if (left_ == 0) continue;  // stopped
    if (!value) {
      fail(place, "its observation is no such document: " + value.error());
      continue;
    }
    ++catalogs_;
    const Place& from = places_[place];
    // The revision is that of the head: a change during the count may be missing from the catalog, but not from its revision.
    const Head& head = *heard_[place].head;
    Known& known = known_[from.name];
    known = {from.identity,           from.address,     head.version, head.health.start_id, head.revision, began_, fences_,
             heard_[place].unmanaged, known.hasten_from};
    heard_[place].catalog = std::move(*value);
    end(place);
  }
}

void Poller::end(std::size_t place) {
  --left_;
  --busy_;
  if (troubles_.erase(places_[place].name) > 0)
    host_.log.log(io::Level::info, "broker_answers", fmt::format("broker={}", places_[place].name));
}

void Poller::fail(std::size_t place, std::string why) {
  --left_;
  --busy_;
  ++failures_;
  heard_[place].head.reset();
  std::string& told = troubles_[places_[place].name];
  if (told != why) {
    std::string fields = fmt::format("broker={} reason=", places_[place].name);
    put_json_string(fields, why);
    host_.log.log(io::Level::warn, "broker_poll_failed", fields);
    told = why;
  }
  heard_[place].error = std::move(why);
}

}  // namespace rq::console
