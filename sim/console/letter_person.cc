#include "sim/console/letter_person.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/base/text.h"
#include "sim/console/letter_worker.h"

namespace rq::sim::desk {

LetterPerson::LetterPerson(Site& site, LetterBook& book, const std::set<std::string>& logged, SimDisk& disk,
                           const std::string& name)
    : site_(site),
      book_(book),
      logged_(logged),
      draws_(site.world().random(name)),
      caller_(site.world(), disk, name),
      second_click_(site.world(), disk, name + "-again") {}

void LetterPerson::rest() {
  const auto pause_ms = static_cast<std::int64_t>(draws_.below(static_cast<std::uint64_t>(site_.plan().change_ms) * 2 + 1));
  site_.world().at(pause_ms * kMillisecond, [this] {
    idle_ = site_.calm;
    if (!idle_) unlock([this] { list(4, [this](const Listed& listed) { choose(listed); }); });
  });
}

void LetterPerson::retry_all() {
  idle_ = false;
  unlock([this] { preview({{"all", true}}, {}); });
}

void LetterPerson::ask(Caller& caller, std::string_view route, const std::string& body, Caller::Then then) {
  const std::string request = http_request(body.empty() ? "GET" : "POST", fmt::format("/api/v1/management/{}", route), body,
                                           {{"Host", "console:4180"},
                                            {"Origin", "http://console:4180"},
                                            {"Content-Type", "application/json"},
                                            {"Cookie", cookie_},
                                            {"X-RustQueue-CSRF", csrf_}});
  caller.ask("console:4180", request, 60 * kSecond, [this, then = std::move(then)](const HttpReply& reply) {
    if (reply.status == 401) csrf_.clear();
    if (reply.body.find(kJobBody) != std::string::npos) site_.fail("FJ3: the Console shows a body");
    then(reply);
  });
}

void LetterPerson::unlock(std::function<void()> then) {
  if (!csrf_.empty()) return then();
  const std::string body = fmt::format(R"({{"confirmation":"default/{}"}})", kQueue);
  ask(caller_, "unlock", body, [this, then = std::move(then)](const HttpReply& reply) {
    if (reply.status != 200) return rest();
    const std::string cookie = reply.header("set-cookie");
    cookie_ = cookie.substr(0, cookie.find(';'));
    csrf_ = kube::text_at(boost::json::parse(reply.body), {"csrf_token"});
    then();
  });
}

void LetterPerson::list_after(const std::string& cursor, std::uint64_t pages_max, Listed listed, Then then) {
  const std::string route = fmt::format("dead-letters?{}&limit={}&after={}", kJobChannel, draws_.between(1, 8), cursor);
  ask(caller_, route, "", [this, pages_max, listed = std::move(listed), then = std::move(then)](const HttpReply& reply) mutable {
    const kube::Json page = reply.status == 200 ? boost::json::parse(reply.body) : kube::Json();
    for (const kube::Json& row : kube::list_at(page, {"jobs"})) {
      const std::string_view id = kube::text_at(row, {"id"}), error = kube::text_at(row, {"error"});
      const auto job = error.starts_with(kJobError) ? parse_decimal(error.substr(kJobError.size())) : std::nullopt;
      if (!listed.emplace(id, job).second) site_.fail(fmt::format("FJ3: paging shows the dead letter {} twice", id));
    }
    const std::string next(kube::text_at(page, {"next"}));
    if (next.empty() || pages_max == 1) return then(listed);
    list_after(next, pages_max - 1, std::move(listed), std::move(then));
  });
}

void LetterPerson::choose(const Listed& listed) {
  LetterBook::Order order{.discards = draws_.chance(250), .seen = site_.world().now()};
  if (draws_.chance(400)) return preview({{"all", true}}, std::move(order));
  boost::json::array ids;
  order.jobs.emplace();
  for (const auto& [id, job] : listed) {
    if (!job || draws_.chance(512)) continue;
    ids.emplace_back(id);
    order.jobs->push_back(*job);
  }
  if (ids.empty()) return rest();
  preview({{"ids", std::move(ids)}}, std::move(order));
}

void LetterPerson::preview(boost::json::object request, LetterBook::Order order) {
  request.insert({{"topic", "jobs"}, {"channel", "work"}, {"action", order.discards ? "discard" : "retry"}});
  ask(caller_, "dead-letters/preview", boost::json::serialize(request), [this, order](const HttpReply& reply) mutable {
    const kube::Json offered = reply.status == 200 ? boost::json::parse(reply.body) : kube::Json();
    if (kube::text_at(offered, {"action_token"}).empty()) return rest();
    if (!order.jobs) order.seen = site_.world().now();
    const auto hesitation_ms = static_cast<std::int64_t>(draws_.below(draws_.chance(512) ? 5'000 : 10));
    site_.world().at(hesitation_ms * kMillisecond, [this, order, offered] {
      book_.on_order(order);
      apply(offered);
    });
  });
}

void LetterPerson::apply(const kube::Json& preview) {
  const std::string body = fmt::format(R"({{"action_token":"{}","confirmation":"{}"}})", kube::text_at(preview, {"action_token"}),
                                       kube::text_at(preview, {"confirmation_required"}));
  const auto click = [this, body](Caller& caller) {
    ask(caller, "dead-letters/apply", body, [this](const HttpReply& reply) { on_applied(reply); });
  };
  started_.clear();
  clicks_open_ = draws_.chance(300) ? 2 : 1;
  if (clicks_open_ == 2)
    site_.world().at(static_cast<std::int64_t>(draws_.below(300)) * kMillisecond, [this, click] { click(second_click_); });
  click(caller_);
}

void LetterPerson::on_applied(const HttpReply& reply) {
  if (reply.status == 202) {
    const std::string id(kube::text_at(boost::json::parse(reply.body), {"change", "id"}));
    if (started_.insert(id).second) ++changes_;
    if (started_.size() > 1) site_.fail("FJ4: one preview has started two changes");
    if (!logged_.contains(id)) site_.fail(fmt::format("FJ4: the change {} is not in the log", id));
  }
  if (--clicks_open_ == 0) rest();
}

}  // namespace rq::sim::desk
