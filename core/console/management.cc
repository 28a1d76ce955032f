#include "core/console/management.h"

#include <utility>

#include "core/base/json_writer.h"

namespace rq::console {
namespace {

void put_impact(JsonWriter& json, const manage::Preview& preview) {
  const manage::Impact& impact = preview.impact;
  json.key("impact").begin_object().key("owners").begin_array();
  for (const std::string& owner : preview.offer.owners) json.value(owner);
  json.end_array().key("stored_messages").value(impact.stored).key("depth").value(impact.depth);
  json.key("in_flight").value(impact.in_flight).key("deferred").value(impact.deferred);
  json.key("connections").value(impact.connections).key("warnings").begin_array();
  for (const std::string_view warning : impact.warnings) json.value(warning);
  json.end_array().end_object();
}

}  // namespace

Management::Management(io::Host& host, Guard& guard, manage::Options options)
    : guard_(guard), manager_(host, guard.sessions(), std::move(options)) {}

std::optional<http::Response> Management::ask(std::uint64_t id, ManageRoute route, const Incoming& incoming, Now now) {
  auto document = json_body(incoming);
  if (!document) return std::move(document.error());
  auto change = manage::read_change_request(*document);
  if (!change && change.error().status == 422) return refused(change.error());
  auto caller = guard_.admit(incoming, now);
  if (!caller) return std::move(caller.error());
  if (!change) return refused(change.error());
  if (route == ManageRoute::preview) return preview(*caller->session, *change, now);

  manage::Manager::Order order;
  order.request = std::move(*change);
  order.token = kube::text_at(*document, {"action_token"});
  order.confirmation = kube::text_at(*document, {"confirmation"});
  order.person = std::move(caller->person);
  manager_.apply(id, *caller->session, std::move(order), now);
  return std::nullopt;
}

std::optional<Management::Done> Management::next() {
  auto answer = manager_.next();
  if (!answer) return std::nullopt;
  if (answer->refusal) return Done{answer->id, refused(*answer->refusal)};
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("status").value("accepted").key("operation_id").value(answer->operation);
  json.key("resource_revision").value(answer->revision).key("refresh_required").value(true).end_object();
  return Done{answer->id, plain_json(202, std::move(out))};
}

http::Response Management::preview(const manage::Session& session, const manage::ChangeRequest& change, Now now) {
  const auto offered = manager_.preview(session, change, now);
  if (!offered) return refused(offered.error());
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("action_token").value(offered->token).key("expires_at_ms").value(offered->expires_ms);
  json.key("confirmation_required").text_or_null(offered->preview.offer.confirmation);
  put_impact(json, offered->preview);
  json.end_object();
  return plain_json(200, std::move(out));
}

}  // namespace rq::console
