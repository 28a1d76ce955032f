// How Ctl finds the Brokers and their tokens, and drives the command's Task.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/api/names.h"
#include "core/base/base64.h"
#include "core/base/host_port.h"
#include "core/base/text.h"
#include "core/ctl/change/cancel.h"
#include "core/ctl/change/drain.h"
#include "core/ctl/change/operation.h"
#include "core/ctl/change/publish.h"
#include "core/ctl/ctl.h"
#include "core/ctl/inspect/blocked_keys.h"
#include "core/ctl/inspect/consumers.h"
#include "core/ctl/inspect/credential_use.h"
#include "core/ctl/inspect/doctor.h"
#include "core/ctl/inspect/find.h"
#include "core/ctl/inspect/peek.h"
#include "core/ctl/inspect/roster.h"
#include "core/ctl/inspect/survey.h"
#include "core/ctl/inspect/tail.h"
#include "core/ctl/worker/consume.h"

namespace rq::ctl {
namespace {

std::unique_ptr<Task> make_task(Session& session) {
  const Action action = session.command.action;
  if (action == Action::brokers) return std::make_unique<Roster>(session);
  if (action == Action::users) return std::make_unique<CredentialUse>(session);
  if (action == Action::clients) return std::make_unique<Consumers>(session);
  if (is_survey(action) || action == Action::letters_overview) return std::make_unique<Survey>(session);
  if (action == Action::cancel) return std::make_unique<Cancel>(session);
  if (is_operation(action)) return std::make_unique<Operation>(session);
  if (action == Action::peek || action == Action::letters_list) return std::make_unique<Peek>(session);
  if (action == Action::keys_blocked || action == Action::keys_retry) return std::make_unique<BlockedKeys>(session);
  if (action == Action::publish) return std::make_unique<Publish>(session);
  if (action == Action::consume) return std::make_unique<Consume>(session);
  if (action == Action::find) return std::make_unique<Find>(session);
  if (action == Action::tail) return std::make_unique<Tail>(session);
  if (action == Action::doctor) return std::make_unique<Doctor>(session);
  return std::make_unique<Drain>(session);
}

// Without requireCredentials, the Secret of such a queue need not have a publish token.
bool closes_http(const kube::Json& queue) {
  return !kube::list_at(queue, {"spec", "auth", "addresses"}).empty() ||
         kube::text_at(queue, {"spec", "clientTls", "clientAuth"}).starts_with("require");
}

// Each command reads the least powerful token that will do.
std::string_view secret_key_for(Action action, const kube::Json& queue) {
  if (action == Action::publish && (kube::flag_at(queue, {"spec", "requireCredentials"}) || closes_http(queue)))
    return "publish-token";
  // Under the Kodo profile, the admin token is also the Brokers' publish token.
  if (action == Action::publish) return kube::flag_at(queue, {"spec", "kodoCompatibility", "enabled"}) ? "admin-token" : "";
  if (action == Action::brokers || action == Action::topics || action == Action::clients || action == Action::letters_overview)
    return {};
  if (action == Action::consume) return {};
  return action == Action::stats ? "registry-token" : action == Action::doctor ? "console-token" : "admin-token";
}

std::string& token_for(Action action, Tokens& tokens, std::string_view key) {
  if (action == Action::publish) return tokens.publish;
  return key == "admin-token" ? tokens.admin : key == "console-token" ? tokens.console : tokens.registry;
}

bool is_on_this_machine(const Broker& broker) { return broker.address.empty() || is_this_machine(host_of(broker.address)); }

}  // namespace

void Ctl::find_token(Now now) {
  const std::string_view key = secret_key_for(command_.action, queue_);
  if (key.empty() || !token_for(command_.action, session_.tokens, key).empty()) return find_brokers(now);
  ask(Step::secret, {.verb = kube::Verb::get, .resource = api::kSecrets, .name = api::secret_name(queue_)}, now);
}

void Ctl::on_secret(const kube::Json& secret, Now now) {
  const std::string_view key = secret_key_for(command_.action, queue_);
  const auto token = read_token(from_base64(kube::text_at(secret, {"data", key})).value_or(""));
  if (!token && key == "publish-token" && !kube::flag_at(queue_, {"spec", "requireCredentials"})) return find_brokers(now);
  if (!token) return end(1, fmt::format("Secret \"{}\" has no usable {}", kube::name_of(secret), key));
  token_for(command_.action, session_.tokens, key) = *token;
  find_brokers(now);
}

void Ctl::find_brokers(Now now) {
  session_.find_brokers_at = Instant::never();
  if (!command_.lookups.empty()) return lookup_.start(now);
  if (on_kubernetes(command_) && command_.action == Action::doctor && step_ != Step::proxies)
    return ask(Step::proxies, {.verb = kube::Verb::list, .resource = kPods, .labels = labels_of_proxies(command_.name)}, now);
  if (on_kubernetes(command_))
    return ask(Step::pods, {.verb = kube::Verb::list, .resource = kPods, .labels = labels_of_brokers(command_.name)}, now);
  std::vector<Broker> brokers;
  for (const std::string& address : command_.brokers) brokers.push_back({.name = address, .address = address});
  on_brokers(std::move(brokers), now);
}

void Ctl::on_pods(const std::vector<kube::Json>& pods, Now now) {
  std::vector<Broker> brokers = read_brokers(pods);
  if (command_.action == Action::brokers) {
    terminal_.print(brokers_text(brokers, command_.format));
    return end(0);
  }
  // A Broker whose Pod is being replaced still has its messages.
  const std::int64_t desired = is_survey(command_.action) ? 0 : kube::number_at(queue_, {"status", "desiredBrokers"}).value_or(0);
  for (std::int64_t ordinal = 0; ordinal < std::min<std::int64_t>(desired, 65'535); ++ordinal) {
    const std::string name = fmt::format("{}-{}", command_.name, ordinal);
    if (std::ranges::count(brokers, name, &Broker::name) == 0)
      brokers.push_back({.name = name, .absence = "its Pod does not exist"});
  }
  on_brokers(std::move(brokers), now);
}

void Ctl::on_proxies(const std::vector<kube::Json>& pods, Now now) {
  session_.proxies = read_brokers(pods);
  find_brokers(now);
}

void Ctl::on_lookup(Lookup::Result result, Now now) {
  const bool waits = !task_ && command_.wait_ns && now.mono < wait_until_;
  if (!result && !task_ && !waits) return end(1, result.error());
  if (!result || (result->missing > 0 && waits)) {
    complain_once(result ? fmt::format("waiting for {}: {}", result->brokers.back().name, result->brokers.back().absence)
                         : result.error());
    session_.find_brokers_at = now.mono + kLookNs;
    return;
  }
  if (!result->doubt.empty()) complain_once("Warning: --lookup " + result->doubt);
  if (!task_ && !result->counted && (is_operation(command_.action) || command_.action == Action::doctor))
    terminal_.complain(
        "This lookup server cannot tell whether a Broker is down and unlisted. To be sure, name them with --brokers.");
  on_brokers(std::move(result->brokers), now, result->owners_only);
}

void Ctl::on_brokers(std::vector<Broker> brokers, Now now, bool may_be_none) {
  if (!command_.broker.empty()) {
    std::string names;
    for (const Broker& broker : brokers) names += (names.empty() ? "; the Brokers are " : ", ") + broker.name;
    std::erase_if(brokers, [&](const Broker& broker) { return broker.name != command_.broker; });
    if (brokers.empty() && !task_) return end(1, fmt::format("there is no Broker \"{}\"{}", command_.broker, names));
  }
  if (brokers.empty() && !task_ && !may_be_none && !is_survey(command_.action)) return end(1, no_brokers_text(command_));
  if (!on_kubernetes(command_) && command_.tokens.admin.empty())
    session_.tokens.admin = std::ranges::all_of(brokers, is_on_this_machine) ? command_.tokens.local_admin : "";
  calls_.set_brokers(brokers);
  session_.brokers = std::move(brokers);
  if (task_) return task_->on_brokers(now);
  task_ = make_task(session_);
  progress_at_ = now.mono + kProgressNs;
  task_->start(now);
}

// An answer may lead to a question, which has to leave in the same turn.
void Ctl::drive_task(Now now) {
  calls_.settle(now);
  while (!ended()) {
    auto answer = calls_.next();
    if (!answer) break;
    task_->on_answer(std::move(*answer), now);
  }
  if (!ended()) task_->settle(now);
  if (ended()) return;
  calls_.settle(now);
  if (now.mono < progress_at_) return;
  progress_at_ = now.mono + kProgressNs;
  std::string line = task_->progress(now);
  if (!line.empty() && line != progress_) terminal_.complain(line);
  progress_ = std::move(line);
}

}  // namespace rq::ctl
