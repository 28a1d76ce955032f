// The actions that name messages by their ids: cancels, and the purge or redrive of chosen letters.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "core/base/base64.h"
#include "sim/retention/user.h"

namespace rq::sim::retention {
namespace {

// Ids by body, oldest first.
std::vector<std::pair<std::string, std::string>> listed(const HttpReply& page) {
  std::vector<std::pair<std::string, std::string>> messages;
  if (page.status != 200) return messages;
  const boost::json::value document = boost::json::parse(page.body);
  for (const boost::json::value& row : document.at("messages").as_array())
    messages.emplace_back(from_base64(row.at("body_base64").as_string()).value(), row.at("id").as_string());
  return messages;
}

}  // namespace

// A body that has been a letter may be stored twice, so it does not tell which message an id names.
User::Chosen User::choose_cancel() {
  const std::string name = any_channel();
  if (name.empty()) return {};
  Chosen chosen{.target = {}, .channel = random_.chance(512) ? name : ""};
  if (chosen.channel.empty()) make_ordinary("elsewhere");
  const auto share = static_cast<std::uint32_t>(one_to(1'024));
  for (const auto& [body, id] : listed(h_.http("GET", "/v1/peek?topic=t&limit=200&channel=" + name))) {
    const auto item = std::ranges::find(stock_.items(), body, &Stock::Item::body);
    if (lettered_.contains(body) || item == stock_.items().end() || !random_.chance(share)) continue;
    chosen.messages.push_back(static_cast<Stock::Ref>(item - stock_.items().begin()));
    chosen.target += (chosen.target.empty() ? "/topic/cancel?topic=t&id=" : ",") + id;
  }
  if (!chosen.target.empty() && !chosen.channel.empty()) chosen.target += "&channel=" + name;
  return chosen;
}

void User::take_cancel(const Chosen& chosen, const HttpReply& reply) {
  stock_.expect(reply.status == 200, "S6: a cancel answers " + reply.body);
  if (!well()) return;
  const boost::json::value document = boost::json::parse(reply.body);
  for (std::size_t i = 0; i < chosen.messages.size(); ++i) {
    std::set<std::string> said, had;
    for (const boost::json::value& fate : document.at("results").at(i).at("channels").as_array())
      if (fate.at("state") == "waiting" || fate.at("state") == "deferred") said.emplace(fate.at("channel").as_string());
    for (auto& [name, channel] : stock_.channels)
      if ((chosen.channel.empty() || chosen.channel == name) && channel.erase(chosen.messages[i]) > 0) had.insert(name);
    stock_.cancelled(chosen.messages[i], chosen.channel);
    stock_.expect(said == had, "S6: a cancel names other Channels than those that had the message: " + reply.body);
  }
}

void User::cancel() {
  if (const Chosen chosen = choose_cancel(); !chosen.target.empty()) take_cancel(chosen, h_.http("POST", chosen.target));
}

void User::choose_letters() {
  const std::string name = any_channel();
  if (name.empty()) return;
  add_letters(name);
  std::deque<std::string>& letters = letters_[name];
  const std::string list = "/v1/dead-letters?topic=t&limit=1000&channel=" + name;
  const auto bodies_of = [](const auto& messages) {
    std::deque<std::string> bodies;
    for (const auto& [body, id] : messages) bodies.push_back(body);
    return bodies;
  };
  const auto before = listed(h_.http("GET", list));
  stock_.expect(bodies_of(before) == letters, "S1: the list has other letters than those that were left");
  // A limit may stop a redrive, and the plain one is judged for that.
  const bool redrives = stock_.terms().limit_bytes == 0 && random_.chance(512);
  std::vector<Stock::Item> copies;
  std::string ids;
  for (const auto& [body, id] : before) {
    if (copies.size() == 256 || !random_.chance(400)) continue;
    ids.append(ids.empty() ? "" : ",").append(id);
    copies.push_back({body, 0, 0, name});
    std::erase(letters, body);
  }
  const Chosen beside = choose_cancel();
  if (!well() || ids.empty()) return;
  std::optional<HttpReply> cancelled;
  if (!bystander_) bystander_ = std::make_unique<Caller>(h_.world(), h_.world().make_disk("bystander"), "bystander");
  if (!beside.target.empty())
    h_.world().at(static_cast<std::int64_t>(random_.below(3'000)) * kMicrosecond, [&] {
      bystander_->ask(h_.http_address(), http_request("POST", beside.target, "", {}), kSecond,
                      [&](const HttpReply& reply) { cancelled = reply; });
    });
  for (Stock::Item& copy : copies) copy.sent_ms = wall_ms();
  const HttpReply reply =
      h_.http("POST", fmt::format("/v1/dead-letters/{}-ids?topic=t&channel={}&id={}", redrives ? "redrive" : "purge", name, ids));
  if (!beside.target.empty() && h_.run_until([&] { return cancelled.has_value(); })) take_cancel(beside, *cancelled);
  stock_.expect(reply.body.find(fmt::format("\"{}\":{},\"remaining\":0}}", redrives ? "moved" : "purged", copies.size())) !=
                    reply.body.npos,
                "S6: a choice of letters answers " + reply.body);
  if (redrives && well()) stock_.redriven(copies, nullptr);
  stock_.expect(bodies_of(listed(h_.http("GET", list))) == letters, "S1: a choice of letters takes others than those it names");
}

}  // namespace rq::sim::retention
