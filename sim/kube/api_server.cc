#include "sim/kube/api_server.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/http/server.h"
#include "core/io/turn.h"
#include "sim/kube/api_reads.h"
#include "sim/kube/api_request.h"
#include "sim/kube/port_forwards.h"
#include "sim/kube/rights.h"

namespace rq::sim {
namespace {

constexpr std::uint64_t kBodyBytesMax = 3 << 20;

http::Response json_head(int status) {
  http::Response out;
  out.status = status;
  out.content_type = "application/json";
  out.nsq_header = false;
  return out;
}

http::Response response_of(const Outcome& outcome) {
  http::Response out = json_head(outcome.status);
  out.body = boost::json::serialize(outcome.body);
  return out;
}

}  // namespace

class ApiServer::Shard final : public io::Shard {
 public:
  Shard(ApiServer& owner, io::Host& host) : owner_(owner), server_(host, {}), pods_(host) {
    server_.listen(owner.address_);
    // A server that starts has no memory of its own.
    if (chance(512)) owner_.store_.forget(owner_.store_.version());
  }

  void expire(Now now) override { server_.expire(now); }
  void settle(Now now) override {
    while (const auto arrived = server_.next()) take(*arrived, now);
    std::erase_if(late_, [&](Late& answer) {
      if (answer.due > now.mono) return false;
      give(answer.id, std::move(answer.response), answer.fate);
      return true;
    });
    std::erase_if(watches_, [&](WatchStream& watch) { return !pump(watch, now); });
    for (Late& answer : late_)
      if (answer.due == Instant::never() && is_told(answer.version)) answer.due = now.mono + draw(owner_.faults.late_ns_max);
    pods_.settle();
    server_.settle(now);
  }
  Instant next_deadline() const override {
    Instant next = server_.next_deadline();
    for (const Late& answer : late_) next = std::min(next, answer.due);
    for (const WatchStream& watch : watches_) next = std::min(next, watch.next_deadline());
    return next;
  }

 private:
  enum class Fate : std::uint8_t { whole, cut, lost };
  struct Late {
    Instant due;  // never: it waits until watches have come to `version`
    http::ExchangeId id;
    http::Response response;
    Fate fate;
    std::uint64_t version = 0;
  };

  bool is_told(std::uint64_t version) const {
    return std::ranges::all_of(watches_, [&](const WatchStream& watch) { return watch.version() >= version; });
  }

  bool chance(std::uint32_t rate) { return rate > 0 && owner_.random_.chance(rate); }

  bool loses(std::uint32_t rate, http::ExchangeId id) {
    if (!chance(rate)) return false;
    if (owner_.on_loss) owner_.on_loss(server_.request(id).header("User-Agent"));
    return true;
  }

  void take(const http::Arrived& arrived, Now now) {
    using What = http::Arrived::What;
    if (arrived.what == What::head) server_.take_body(arrived.id, kBodyBytesMax);
    if (arrived.what == What::gone) {
      std::erase_if(watches_, [&](const WatchStream& watch) { return watch.id == arrived.id; });
      std::erase_if(late_, [&](const Late& answer) { return answer.id == arrived.id; });
    }
    if (arrived.what == What::request) serve(arrived.id, now);
  }

  void serve(http::ExchangeId id, Now now) {
    const ApiFaults& rates = owner_.faults;
    ++owner_.requests_;
    if (loses(rates.lose_request, id)) return server_.cut(id);
    http::Response response;
    const bool failing = loses(rates.fail, id);
    if (loses(rates.throttle, id)) {
      response = response_of(refusal(429, "TooManyRequests", "Too many requests, please try again later."));
      response.headers.add("Retry-After", "1");
    } else if (failing && chance(512)) {
      response = response_of(refusal(503, "ServiceUnavailable", "the server is currently unable to handle the request"));
    } else {
      const Outcome outcome = answer(id, now);
      if (outcome.status == 0) return;
      response = response_of(failing ? refusal(504, "Timeout", "Timeout: request did not complete within the allotted timeout")
                                     : outcome);
    }
    const Fate fate = loses(rates.lose_answer, id) ? Fate::lost : loses(rates.cut_answer, id) ? Fate::cut : Fate::whole;
    if (server_.request(id).method != "GET" && chance(rates.overtaken))
      return late_.push_back({Instant::never(), id, std::move(response), fate, owner_.store_.version()});
    if (!chance(rates.late)) return give(id, std::move(response), fate);
    late_.push_back({now.mono + draw(rates.late_ns_max), id, std::move(response), fate});
  }

  std::int64_t draw(std::int64_t max) {
    return max <= 0 ? 0 : static_cast<std::int64_t>(owner_.random_.below(static_cast<std::uint64_t>(max)));
  }

  void give(http::ExchangeId id, http::Response response, Fate fate) {
    if (fate == Fate::lost) return server_.cut(id);
    if (fate == Fate::whole) return server_.answer(id, std::move(response));
    const std::string body = std::exchange(response.body, {});
    server_.begin_answer(id, response, body.size());
    server_.send(id, bytes_of(body).first(body.size() / 2));
    server_.end_answer(id);
  }

  // An empty one may do everything. Nothing: nobody knows who asks.
  std::optional<std::string> user_of(const http::Request& request) const {
    const std::string_view shown = http::bearer_token(request.header("Authorization")).value_or("");
    if (shown.starts_with(kAccountPrefix)) {
      const std::string_view account = shown.substr(kAccountPrefix.size());
      const std::size_t colon = std::min(account.find(':'), account.size() - 1);
      const Place place{&kind_named("ServiceAccount"), std::string(account.substr(0, colon)),
                        std::string(account.substr(colon + 1))};
      return owner_.store_.find(place) == nullptr ? std::nullopt : std::optional<std::string>(shown);
    }
    if (!owner_.token.empty() && shown != owner_.token) return std::nullopt;
    return std::string(request.header("Impersonate-User"));
  }

  // Status 0: a watch has begun, or a port is forwarded.
  Outcome answer(http::ExchangeId id, Now now) {
    const http::Request& request = server_.request(id);
    const auto user = user_of(request);
    if (!user) return refusal(401, "Unauthorized", "Unauthorized");
    const auto asked = read_api_request(request.target);
    if (!asked) return refusal(404, "NotFound", "the server could not find the requested resource");
    const std::string text(text_of(server_.body(id).bytes()));
    boost::system::error_code ec;
    const kube::Json body = text.empty() ? kube::Json() : boost::json::parse(text, ec);
    if (ec) return refusal(400, "BadRequest", "the body is no JSON");
    const bool forwards = asked->subresource == "portforward";
    if (owner_.on_ask && !forwards) owner_.on_ask(request.header("User-Agent"), request.method, *asked, body);
    Store& store = owner_.store_;
    const Place& place = asked->place;
    if (!user->empty())
      if (auto refused = Rights(store, *user).refuse(*asked, request.method, body)) return *refused;
    if (forwards) return pods_.take(server_, id, *asked, store, now).value_or(Outcome{0, {}});
    if (request.method == "GET" && !place.name.empty())
      return asked->parameter("resourceVersion") == "0" ? store.get_at(store.version() - stale_by(), place) : store.get(place);
    if (request.method == "GET") {
      const bool forgets = loses(owner_.faults.forget, id);
      if (asked->parameter("watch") != "true") return list(store, *asked, forgets, stale_by());
      watches_.emplace_back(id, std::move(*asked), store, forgets, now, owner_.bookmark_ns);
      server_.begin_answer(id, json_head(200), std::nullopt);
      return {0, {}};
    }
    Store::Write write{.subresource = asked->subresource, .now = now.wall};
    write.manager = asked->parameter("fieldManager").empty() ? request.header("User-Agent") : asked->parameter("fieldManager");
    if (asked->subresource == "eviction") return store.evict(place, body, write);
    if (request.method == "POST") return store.create(place, body, write);
    if (request.method == "PUT") return store.replace(place, body, write);
    if (request.method == "DELETE") return store.remove(place, body, write);
    if (request.header("Content-Type") == "application/merge-patch+json") return store.merge(place, body, write);
    if (request.header("Content-Type") == "application/apply-patch+yaml") return store.apply(place, body, write);
    return refusal(415, "UnsupportedMediaType", "the body of the request was in an unknown format");
  }

  // How many versions back a read from memory may be.
  std::uint64_t stale_by() { return owner_.faults.lag_ns_max > 0 ? owner_.random_.below(20) : 0; }

  // False: the stream has ended.
  bool pump(WatchStream& watch, Now now) {
    if (watch.notices(owner_.store_)) watch.wait(now.mono + draw(owner_.faults.lag_ns_max));
    while (auto text = watch.next(owner_.store_, now)) {
      server_.send(watch.id, bytes_of(*text));
      if (loses(owner_.faults.end_watch, watch.id)) {
        server_.cut(watch.id);
        return false;
      }
    }
    if (!watch.over(now)) return true;
    server_.end_answer(watch.id);
    return false;
  }

  ApiServer& owner_;
  http::Server server_;
  PortForwards pods_;
  std::vector<Late> late_;
  std::vector<WatchStream> watches_;
};

ApiServer::ApiServer(World& world, SimDisk& disk, std::string_view name, std::string address)
    : address_(std::move(address)),
      random_(world.random("kube")),
      process_(world.make_process(name, disk, [this](io::Host& host, io::Turn&) {
        return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(new Shard(*this, host),
                                                                [](io::Shard* shard) { delete static_cast<Shard*>(shard); });
      })) {}

}  // namespace rq::sim
