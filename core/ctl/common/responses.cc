#include "core/ctl/common/responses.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>

#include "core/base/host_port.h"
#include "core/base/text.h"
#include "core/ctl/common/table.h"
#include "core/io/error_text.h"

namespace rq::ctl {
namespace {

constexpr std::size_t kReasonBytesMax = 200;

// A Broker sends these before it has stored or changed anything.
bool is_refused_for_now(std::string_view code) {
  return code == "E_THROTTLED" || code == "E_DRAINING" || code == "E_CONNECTION_LIMIT" || code == "E_MANAGEMENT_UNAVAILABLE" ||
         code == "E_AUTH_UNAVAILABLE" || code == "E_TOPIC_RETIRING";
}

std::string_view advice_for(const Answer& answer, const Command& command) {
  if (answer.status == 401 && command.action == Action::publish)
    return "; name the publish token's file with --publish-token-file, or a user's with --token-file";
  if (answer.status == 401 && command.action == Action::doctor)
    return "; name the Console token's file with --console-token-file";
  if (answer.status == 401 && !on_kubernetes(command)) return "; name the admin token's file with --token-file";
  if (answer.status == 403 && command.action == Action::cancel && command.channel.empty())
    return "; name a Channel of your grant";
  if (answer.code == "NOT_FOUND") return "; this Broker's version does not have that route";
  if (answer.code == "E_BAD_TAIL") return "; look at what it holds now, and run the command without --up-to";
  if (answer.code == "E_VIA_REQUIRED") return "; name one with --via";
  return {};
}

Answer response_of(const Broker& broker, const Command& command, int status, std::string_view body) {
  Answer out{.broker = broker.name, .status = status};
  boost::system::error_code ec;
  out.document = boost::json::parse({body.data(), body.size()}, ec);
  if (status / 100 == 2) {
    if (!out.document.is_object() && !body.empty() && body != "OK") out.failure = "the response is not a JSON object";
    return out;
  }
  out.code = kube::text_at(out.document, {"message"});
  out.temporary = status == 503 || is_refused_for_now(out.code);
  out.may_have_happened = status >= 500 && !is_refused_for_now(out.code);
  const std::string_view detail = kube::text_at(out.document, {"detail"});
  const std::string why = out.code.empty() ? std::string(trimmed(body.substr(0, kReasonBytesMax), " \t\r\n"))
                                           : fmt::format("{}{}{}", out.code, detail.empty() ? "" : ": ", detail);
  out.failure = status / 100 == 3
                    ? fmt::format("{}: unexpected redirect; Brokers never redirect", status)
                    : fmt::format("{}{}{}{}", status, why.empty() ? "" : " ", printable(why), advice_for(out, command));
  return out;
}

}  // namespace

Answer answer_of(const Broker& broker, const Command& command, const admin::Reply& reply) {
  if (reply.responded()) return response_of(broker, command, reply.status, text_of(reply.body.bytes()));
  std::string failure =
      broker.address == broker.name ? std::string(reply.reason) : fmt::format("{}: {}", broker.address, reply.reason);
  if (reply.reason == io::kServerLacksTls)
    failure = "the Broker offers no TLS; give it a certificate, or pass neither --tls-ca, --tls-cert nor https://";
  else if (reply.reason.starts_with("tls"))
    failure = fmt::format("TLS with {} failed: {}; check --tls-ca, --tls-cert and --tls-key", certified_name(command, broker),
                          reply.reason);
  else if (command.route == Route::direct && on_kubernetes(command))
    failure += command.action == Action::consume ? " (consume connects to the Pods, so run it in the cluster or use --lookup)"
                                                 : " (omit --direct to connect through the API server)";
  return {.broker = broker.name,
          .failure = std::move(failure),
          .temporary = true,
          .may_have_happened = reply.outcome == admin::Outcome::unknown};
}

Answer answer_of(const Broker& broker, const Command& command, const kube::PodReply& reply) {
  if (reply.status != 0) return response_of(broker, command, reply.status, text_of(reply.body.bytes()));
  const kube::Failure& why = reply.failure;
  using Kind = kube::Failure::Kind;
  return {.broker = broker.name,
          .failure = "through the API server: " + why.text(),
          .temporary = why.kind != Kind::denied && why.kind != Kind::invalid && why.kind != Kind::unusable,
          .may_have_happened = why.may_have_happened};
}

std::string identity_mismatch(const Broker& broker, const Command& command, const kube::Json& info) {
  const auto node_id = kube::number_at(info, {"node_id"});
  if (!node_id) return "this is not a RustQueue Broker";
  if (broker.node_id != 0 && static_cast<std::uint64_t>(*node_id) != broker.node_id)
    return fmt::format("the Broker there has node id {}, and discovery lists {}", *node_id, broker.node_id);
  if (!on_kubernetes(command)) return {};
  // The operator gives a Broker the address POD.SERVICE.NAMESPACE.svc.
  const std::string_view name = kube::text_at(info, {"broadcast_address"});
  const bool in_space = !name.ends_with(".svc") || name.ends_with("." + command.name_space + ".svc");
  if (name == broker.name || name == host_of(broker.address) || (name.starts_with(broker.name + ".") && in_space)) return {};
  return fmt::format("the Broker there is \"{}\"", printable(name));
}

}  // namespace rq::ctl
