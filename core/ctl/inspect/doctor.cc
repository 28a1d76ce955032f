#include "core/ctl/inspect/doctor.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>

#include "core/api/scale_down.h"
#include "core/base/utc.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/ctl/inspect/doctor_conditions.h"

namespace rq::ctl {
namespace {

std::string findings_json(const std::vector<diagnosis::Finding>& findings, std::size_t brokers) {
  const auto or_null = [](const std::string& text) { return text.empty() ? kube::Json() : kube::Json(text); };
  boost::json::array rows;
  for (const diagnosis::Finding& each : findings) {
    rows.push_back({{"severity", std::string(each.severity)},
                    {"code", std::string(each.code)},
                    {"subject", each.subject},
                    {"topic", or_null(each.topic)},
                    {"channel", or_null(each.channel)},
                    {"messages", each.count},
                    {"detail", each.detail},
                    {"fix", or_null(each.fix)},
                    {"last_resort", or_null(each.last_resort)}});
  }
  return pretty(boost::json::object{{"healthy", findings.empty()}, {"brokers", brokers}, {"findings", std::move(rows)}});
}

bool cannot_start(const Broker& pod) {
  return pod.state.ends_with("BackOff") || pod.state.ends_with("Error") || pod.state.starts_with("Err") ||
         pod.state == "Unschedulable";
}

}  // namespace

void Doctor::start(Now now) { read(now); }

void Doctor::read(Now now) {
  ++readings_;
  unanswered_ = session_.brokers.size();
  for (const Broker& broker : session_.brokers)
    session_.calls.ask(broker.name, {.target = "/v1/observe", .token = session_.tokens.console, .limit_ns = kReadNs}, now);
}

void Doctor::on_answer(Answer answer, Now now) {
  if (reading_proxies_) return on_proxy(answer);
  // A wrong token says nothing about the cluster.
  if (answer.status == 401) return session_.end(1, answer.broker + ": " + answer.failure);
  if (answer.failure.empty()) {
    exposure_.add(answer.broker, answer.document);
    examination_.add(answer.broker, bytes_of(compact(answer.document)));
  } else {
    const auto pod = std::ranges::find(session_.brokers, answer.broker, &Broker::name);
    examination_.add_failure(answer.broker, answer.failure, pod == session_.brokers.end() ? "" : pod->node);
  }
  if (--unanswered_ > 0) return;
  if (readings_ == 2) return read_proxies(now);
  second_reading_at_ = now.mono + command_.interval_ns;
}

void Doctor::read_proxies(Now now) {
  reading_proxies_ = true;
  std::vector<Broker> proxies;
  for (const std::string& address : command_.proxies) proxies.push_back({.name = address, .address = address});
  for (const bool ready : {false, true}) {  // Those that are not ready have the most to tell.
    for (const Broker& pod : session_.proxies) {
      if (pod.ready != ready) continue;
      if (cannot_start(pod)) examination_.add_proxy({pod.name, std::unexpected(pod.state)});
      if (pod.state != "Running") continue;
      if (proxies.size() < kProxiesMax) {
        proxies.push_back(pod);
      } else {
        ++unread_proxies_;
      }
    }
  }
  session_.calls.set_brokers(proxies);
  for (const Broker& proxy : proxies)
    session_.calls.ask(proxy.name, {.target = std::string(wire::kProxyStatusPath), .limit_ns = kProxyNs, .of_proxy = true}, now);
  unanswered_ = proxies.size();
  asked_a_proxy_ = !proxies.empty();
  if (unanswered_ == 0) finish();
}

void Doctor::on_proxy(const Answer& answer) {
  const auto is_ready_pod = [&](const Broker& pod) { return pod.name == answer.broker && pod.ready; };
  if (auto status = wire::read_proxy_status(bytes_of(compact(answer.document))); status && answer.failure.empty()) {
    exposure_.add_proxy(answer.broker, *status);
    examination_.add_proxy({answer.broker, std::move(status)});
  } else if (answer.status == 0 && std::ranges::none_of(session_.proxies, is_ready_pod)) {
    examination_.add_proxy({answer.broker, std::unexpected(answer.failure)});
  } else {
    ++unread_proxies_;
  }
  if (--unanswered_ == 0) finish();
}

void Doctor::settle(Now now) {
  if (now.mono < second_reading_at_) return;
  second_reading_at_ = Instant::never();
  read(now);
}

std::string Doctor::progress(Now) const {
  if (unanswered_ > 0) return "waiting for " + session_.calls.awaited();
  return command_.format == Format::table ? "measuring rates for " + duration_text(command_.interval_ns) : "";
}

std::string Doctor::text(const std::vector<diagnosis::Finding>& findings) const {
  if (command_.format == Format::json) return findings_json(findings, session_.brokers.size());
  if (command_.format == Format::plain) {
    Table table(Format::plain, {{"SEVERITY"}, {"CODE"}, {"SUBJECT"}, {"DETAIL"}, {"FIX"}, {"LAST RESORT"}});
    for (const diagnosis::Finding& each : findings)
      table.add({std::string(each.severity), std::string(each.code), each.subject, each.detail, each.fix, each.last_resort});
    return table.text();
  }
  if (findings.empty()) return fmt::format("No problems found on {}.\n", count_of(session_.brokers.size(), "Broker"));
  std::string out;
  for (const diagnosis::Finding& each : findings) {
    out += fmt::format("{}: {} ({})\n  {}\n", each.severity, printable(each.subject), each.code, printable(each.detail));
    if (!each.fix.empty()) out += fmt::format("  $ {}\n", printable(each.fix));
    if (!each.last_resort.empty())
      out +=
          fmt::format("  Only if nobody needs these messages, because it discards them:\n  $ {}\n", printable(each.last_resort));
    out += '\n';
  }
  return out;
}

void Doctor::finish() {
  std::vector<diagnosis::Finding> findings =
      examination_.findings({.grace_seconds = command_.grace_seconds,
                             .kubernetes = on_kubernetes(command_),
                             .flags = command_.cluster_flags,
                             .leaving = std::string(api::leaving_broker_of(session_.queue))});
  std::vector<std::string> brokers;
  for (const Broker& broker : session_.brokers) brokers.push_back(broker.name);
  add_operator_findings(session_.queue, brokers, command_.cluster_flags, findings);
  session_.terminal.print(text(findings));
  if (!asked_a_proxy_)
    session_.terminal.complain(on_kubernetes(command_) ? "No proxy was checked, because none has a running Pod."
                                                       : "No proxy was checked. If you run any, name them with --proxies.");
  if (unread_proxies_ > 0) session_.terminal.complain(fmt::format("The state of {} of the proxies is unknown.", unread_proxies_));
  for (const std::string& warning : exposure_.warnings(session_.queue)) session_.terminal.complain("warning: " + warning);
  // A Broker that is reached over HTTPS may have closed plain HTTP altogether.
  if (const std::string plain = exposure_.clear_text(); !plain.empty() && command_.https.empty())
    session_.terminal.complain("note: " + plain);
  session_.end(findings.empty() ? 0 : 1, findings.empty() ? "" : "found " + count_of(findings.size(), "problem"));
}

}  // namespace rq::ctl
