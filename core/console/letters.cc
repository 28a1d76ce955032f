#include "core/console/letters.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/hex.h"
#include "core/console/blocked_keys.h"
#include "core/http/query.h"
#include "core/nsq/names.h"
#include "core/wire/message_ids.h"
#include "core/wire/tail.h"

namespace rq::console {
namespace {

// The ids that a preview names, without repeats. It is empty for "all", which must be asked for by name.
std::expected<std::vector<std::uint64_t>, std::string> chosen_ids(const kube::Json& body) {
  const boost::json::array& listed = kube::list_at(body, {"ids"});
  if (kube::flag_at(body, {"all"}) ? kube::find(body, {"ids"}) != nullptr : listed.empty() || listed.size() > wire::kIdsMax)
    return std::unexpected(fmt::format("send either all: true, or ids with 1 to {} dead letters", wire::kIdsMax));
  std::set<std::uint64_t> ids;
  for (const kube::Json& text : listed) {
    const std::optional<std::uint64_t> id = parse_hex16(kube::text_at(text, {}));
    if (!id) return std::unexpected<std::string>("each of the ids is 16 lowercase hexadecimal digits");
    ids.insert(*id);
  }
  return std::vector(ids.begin(), ids.end());
}

// Brokers with the same node id give out the same ids, so an id could name two different jobs.
bool shares_node_id(const std::vector<BrokerLetters>& brokers) {
  std::set<std::uint64_t> nodes;
  return std::ranges::any_of(brokers,
                             [&](const BrokerLetters& from) { return from.page && !nodes.insert(from.page->node_id).second; });
}

LetterChange::Part part_of(const BrokerLetters& from, const std::vector<std::uint64_t>& ids,
                           const std::optional<LettersShown>& shown) {
  const LetterPage& page = *from.page;
  if (shown) {
    const LettersShown::Share* share = shown->find(from.broker);
    if (share == nullptr) return {};
    return {.broker = from.broker, .tail = share->tail, .total = std::min(share->count, page.depth)};
  }
  if (ids.empty()) return {.broker = from.broker, .tail = wire::tail_text(page.tail, page.start_id), .total = page.depth};
  LetterChange::Part part{.broker = from.broker, .ids = ids};
  std::erase_if(part.ids, [&](std::uint64_t id) { return wire::node_of(id) != page.node_id; });
  part.total = part.ids.size();
  return part;
}

// The filter of the list to which a preview refers. A value of the wrong type makes it invalid, because it must not widen it.
std::expected<LetterQuery, manage::Refusal> filter_of(const kube::Json& body, const LetterQuery& names) {
  LetterQuery filter{.topic = names.topic, .channel = names.channel, .limit = wire::kIdsMax};
  for (const auto& [key, text] : {std::pair("id", &filter.id), {"error", &filter.error}, {"group", &filter.group}}) {
    const kube::Json* value = kube::find(body, {key});
    if (value != nullptr && !value->is_string() && !value->is_null())
      return std::unexpected(manage::Refusal{422, "E_BAD_BODY", fmt::format("{} has to be a text", key)});
    *text = kube::text_at(body, {key});
  }
  if (const kube::Json* since = kube::find(body, {"since_ms"}); since != nullptr && !since->is_null())
    filter.since_ms = static_cast<std::uint64_t>(kube::number_at(*since, {}).value_or(-1));
  if (std::optional<manage::Refusal> refusal = check_filter(filter)) return std::unexpected(std::move(*refusal));
  return filter;
}

// What has to be typed to confirm a change; empty if nothing has.
std::string confirmation_of(const LetterChange& change) {
  return change.all && change.kind == LetterChange::Action::discard ? change.topic + "/" + change.channel : "";
}

http::Response change_response(int status, const LetterChange* change) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("change");
  if (change == nullptr) {
    json.null();
  } else {
    put_change(json, *change);
  }
  json.end_object();
  return plain_json(status, std::move(out));
}

}  // namespace

Letters::Letters(io::Host& host, const Guard& guard, const std::string& seed)
    : host_(host), guard_(guard), tokens_("letters " + seed), reads_(host), changes_(host) {}

std::optional<http::Response> Letters::ask(std::uint64_t id, ManageRoute route, const Incoming& incoming,
                                           const BrokerAccess& access, Now now) {
  if (route != ManageRoute::letters_preview && route != ManageRoute::letters_apply) return get(id, route, incoming, access, now);
  auto body = json_body(incoming);
  if (!body) return std::move(body.error());
  auto caller = guard_.admit(incoming, now);
  if (!caller) return std::move(caller.error());
  if (route == ManageRoute::letters_preview) return begin_preview(id, *body, std::move(*caller), access);
  return apply(*body, std::move(*caller), access);
}

// --- reading

std::optional<http::Response> Letters::get(std::uint64_t id, ManageRoute route, const Incoming& incoming,
                                           const BrokerAccess& access, Now now) {
  auto caller = guard_.identify(incoming, now);
  if (!caller) return std::move(caller.error());
  const std::string_view target = incoming.request.target;
  auto query = read_letter_query(target.substr(std::min(target.find('?'), target.size() - 1) + 1));
  if (!query) return refused(query.error());
  if (route == ManageRoute::letters_progress) return progress(*query);
  query->blocked_keys = route == ManageRoute::blocked_keys;
  if (query->reads_errors() && caller->session == nullptr)
    return refusal(401, "E_MANAGEMENT_LOCKED", "errors can be searched only while the page is unlocked");
  query->errors = (query->errors || query->reads_errors()) && caller->session != nullptr;
  return read(id, std::move(*query), {std::move(caller->person)}, access);
}

std::optional<http::Response> Letters::read(std::uint64_t id, LetterQuery query, Reader reader, const BrokerAccess& access) {
  if (!reads_.start(id, std::move(query), access)) return refusal(503, "E_BUSY", "too many ask the Brokers at the moment");
  readers_.emplace(id, std::move(reader));
  return std::nullopt;
}

std::optional<Letters::Done> Letters::next() {
  const std::optional<LetterReads::Read> read = reads_.next();
  if (!read) return std::nullopt;
  Reader reader = std::move(readers_.extract(read->id).mapped());
  if (reader.preview) return Done{read->id, end_preview(std::move(*reader.preview), read->brokers)};
  LettersText text = (read->query.blocked_keys ? blocked_keys_json : letters_json)(read->query, read->brokers);
  if (text.errors > 0)
    host_.log.log(io::Level::info, "errors_read",
                  fmt::format("{} errors={}", audit_fields(reader.person, read->query.topic, read->query.channel), text.errors));
  return Done{read->id, plain_json(200, std::move(text.json))};
}

// Without an id it is the running change, which a page that was reloaded does not know.
http::Response Letters::progress(const LetterQuery& query) const {
  const LetterChange* change = query.id.empty() ? changes_.running() : changes_.find(query.id);
  const bool is_meant = change != nullptr && change->topic == query.topic && change->channel == query.channel;
  return change_response(200, is_meant ? change : nullptr);
}

// --- changing

std::optional<http::Response> Letters::begin_preview(std::uint64_t id, const kube::Json& body, Guard::Caller caller,
                                                     const BrokerAccess& access) {
  const auto* action = std::ranges::find(LetterChange::kActions, kube::text_at(body, {"action"}));
  if (action == std::end(LetterChange::kActions))
    return refusal(400, "E_BAD_ACTION", "action is retry, discard, retry_now or skip");
  LetterQuery query{
      .topic = std::string(kube::text_at(body, {"topic"})), .channel = std::string(kube::text_at(body, {"channel"})), .limit = 1};
  if (!nsq::valid_name(query.topic)) return refusal(400, "E_BAD_TOPIC", "topic is the name of a Topic");
  if (!nsq::valid_name(query.channel)) return refusal(400, "E_BAD_CHANNEL", "channel is the name of a Channel");
  auto ids = chosen_ids(body);
  if (!ids) return refusal(422, "E_BAD_BODY", ids.error());
  LetterChange change{.kind = static_cast<LetterChange::Action>(action - LetterChange::kActions),
                      .all = ids->empty(),
                      .topic = query.topic,
                      .channel = query.channel};
  for (const kube::Json& text : kube::list_at(body, {"job_ids"})) {
    const std::optional<std::uint64_t> shown = parse_hex16(kube::text_at(text, {}));
    if (!shown || change.job_ids.size() == ids->size())
      return refusal(422, "E_BAD_BODY", "job_ids has at most one ID for each of the ids");
    change.job_ids.push_back(*shown);
  }
  Preview preview{.session = caller.session->id, .change = std::move(change), .ids = std::move(*ids)};
  if (preview.change.releases_key()) {
    const std::string broker(kube::text_at(body, {"broker"}));
    if (preview.ids.size() != 1 || !std::ranges::contains(access.site.places, broker, &Place::name))
      return refusal(422, "E_BAD_BODY", "send ids with the one job that blocks its key, and the broker that has it");
    preview.change.parts.push_back({.broker = broker, .ids = preview.ids, .total = 1});
    return offer(std::move(preview), {});
  }
  if (preview.change.all) {
    std::expected<LetterQuery, manage::Refusal> filter = filter_of(body, query);
    if (!filter) return refused(filter.error());
    if (filter->is_filtered() || kube::find(body, {"shown"}) != nullptr) {
      preview.shown = LettersShown::read(kube::text_at(body, {"shown"}), *filter);
      if (!preview.shown)
        return refusal(409, "E_LIST_OUTDATED", "shown is not that of a list with this filter: list the jobs again");
    }
    if (filter->is_filtered()) preview.change.filter = std::move(*filter);
  }
  return read(id, std::move(query), {std::move(caller.person), std::move(preview)}, access);
}

// It leaves out the jobs of a missing Broker.
http::Response Letters::end_preview(Preview preview, const std::vector<BrokerLetters>& brokers) {
  LetterChange& change = preview.change;
  if (!change.all && shares_node_id(brokers))
    return refusal(409, "E_NODE_ID_SHARED", "two Brokers have the same node.id, so an ID can name two jobs");
  for (const BrokerLetters& from : brokers)
    if (from.page) change.parts.push_back(part_of(from, preview.ids, preview.shown));
  std::erase_if(change.parts, [](const LetterChange::Part& part) { return part.total == 0; });
  return offer(std::move(preview), brokers);
}

// Without any job, it has no token.
http::Response Letters::offer(Preview preview, const std::vector<BrokerLetters>& brokers) {
  const LetterChange& change = preview.change;
  if (!change.parts.empty()) preview.token = tokens_.draw();
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("action_token").text_or_null(preview.token).key("total").value(change.sum(&LetterChange::Part::total));
  json.key("confirmation_required").text_or_null(confirmation_of(change));
  put_missing_brokers(json, brokers);
  json.end_object();
  if (!preview.token.empty()) previews_.push_back(std::move(preview));
  if (previews_.size() > kPreviewsMax) previews_.pop_front();
  return plain_json(200, std::move(out));
}

http::Response Letters::apply(const kube::Json& body, Guard::Caller caller, const BrokerAccess& access) {
  const auto preview = std::ranges::find_if(previews_, [&](const Preview& each) {
    return each.session == caller.session->id && manage::equal_secretly(each.token, kube::text_at(body, {"action_token"}));
  });
  if (preview == previews_.end()) return refusal(409, "E_ACTION_TOKEN_EXPIRED", "this preview is over: ask for another");
  if (kube::text_at(body, {"confirmation"}) != confirmation_of(preview->change))
    return refusal(400, "E_CONFIRMATION_MISMATCH", "the text that was typed is not the name");
  if (const LetterChange* started = changes_.find(preview->change.id)) return change_response(202, started);
  if (!preview->change.id.empty()) return refusal(409, "E_ACTION_TOKEN_EXPIRED", "this preview was used: ask for another");
  if (changes_.stopped()) return refusal(503, "E_MANAGEMENT_UNAVAILABLE", "the Console is stopping");
  if (changes_.running() != nullptr) return refusal(409, "E_CHANGE_RUNNING", "another retry or discard is running");
  preview->change.id = hex16(host_.random.next());
  preview->change.person = std::move(caller.person);
  return change_response(202, &changes_.start(preview->change, access));
}

// --- the turn

void Letters::expire(Now now) {
  reads_.expire(now);
  changes_.expire(now);
}

void Letters::settle(const BrokerAccess& access, Now now) {
  reads_.settle(access, now);
  changes_.settle(access, now);
}

void Letters::stop() {
  reads_.stop();
  changes_.stop();
}

}  // namespace rq::console
