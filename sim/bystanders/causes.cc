#include "sim/bystanders/causes.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::sim::bystanders {
namespace {

struct Cause {
  bool possible, certain;  // It may be named only if it is possible, and must be if it is also certain.
  Text code;
  std::string subject;  // An empty subject is the Broker or the cluster.
  Text words = {};      // of the detail

  bool is(const Finding& finding) const { return finding.code == code && (subject.empty() || finding.subject == subject); }
  bool is_named_by(const Finding& finding) const {
    return is(finding) || (code == "dead_letters" && finding.code == "dead_letters_refused" && finding.subject == subject);
  }
};

// Whether that has happened to all publishes of a Topic, from well before `doctor` looked until the trouble's end.
bool lasts(const Plan& plan, const Record& record, Text topic, bool (Publish::*refused)() const) {
  return std::ranges::all_of(record.publishes, [&](const Publish& publish) {
    return publish.topic != topic || publish.sent < plan.end_ms() - 15'000 || publish.answer.empty() || (publish.*refused)();
  });
}

std::vector<Cause> causes_of(const Plan& plan, const Record& record) {
  const bool pressure = lasts(plan, record, "mail", &Publish::met_pressure);
  // Troubles that need new messages fade while these are refused.
  const bool flows = std::ranges::none_of(
      record.publishes, [](const Publish& each) { return each.topic == "orders" && (each.met_limit() || each.met_pressure()); });
  const bool fails = plan.poison > 0 || plan.aged > 0 || plan.outage > 0;
  const bool letters = plan.aged > 0 || (plan.outage > 0 ? plan.deliveries <= 5 : plan.poison > 0);
  // A restart may cut off the poison on its way to the Broker.
  const bool overflow = letters && flows && std::ranges::none_of(record.publishes, [](const Publish& each) {
                          return each.kind == Kind::poison && each.answer.empty();
                        });
  // On such a volume a spent message may be a letter or still in its Channel.
  const bool tight = plan.may_fill_volume() || plan.eviction > 0;
  std::vector<Cause> causes = {
      {fails && tight, false, "dead_letters_refused", "orders/billing"},
      {plan.heavy_letters > 0, false, "dead_letters_refused", "scans/ocr"},
      {plan.may_evict(), false, "messages_evicted", ""},
      {fails, letters && flows, "dead_letters", "orders/billing"},
      {plan.outage > 0 || (plan.poison > 0 && !flows), flows, "consumers_requeue", "orders/billing"},
      {plan.abandoned > 0, flows, "no_consumer", "orders/legacy"},
      {plan.full_topic > 0, false, "no_consumer", "exports/upload"},
      {plan.full_topic == 1, plan.failing == 0 || flows, "topic_full", "exports", "Channel upload"},
      {plan.full_topic == 2, !plan.may_fill_volume(), "topic_dropping", "exports", "Channel upload"},
      {plan.full_topic == 2 || (plan.full_topic == 1 && plan.may_fill_volume() && !flows), false, "topic_filling", "exports"},
      {plan.full_letters > 0, overflow && !tight, "dead_letters_refused", "orders/billing", "is full"},
      {plan.full_letters > 0, overflow && !tight, "topic_full", "orders.billing.DLQ"},
      {plan.full_letters > 0, false, "topic_filling", "orders.billing.DLQ"},
      {plan.full_letters > 1, lasts(plan, record, "orders", &Publish::met_limit), "topic_full", "orders"},
      {plan.full_letters > 1, false, "topic_filling", "orders"},
      {plan.heavy_letters > 0, true, "dead_letters", "scans/ocr"},
      {plan.heavy_letters > 0, false, "consumers_requeue", "scans/ocr"},
      {plan.may_fill_volume(), pressure, "publishes_refused", ""},
      {plan.may_fill_volume(), pressure, "disk_pressure", "",
       plan.failing > 0          ? ""
       : plan.heavy_letters == 0 ? "deferred"
       : plan.history == 0       ? "redrive"
                                 : ""},
      {plan.short_volume() || plan.crowded > 0, false, "disk_filling", ""},
      {(plan.short_volume() || plan.crowded > 0) && plan.level < 3 && (plan.delays > 0 || fails || tight), false,
       "feature_level_low", ""},
  };
  for (Number i = 0; i < plan.failing; ++i) {
    const std::string subject = fmt::format("{}/r{}", plan.topic_of_report(i), i);
    causes.push_back({true, true, "dead_letters", subject});
    causes.push_back({true, false, "dead_letters_refused", subject});
  }
  for (Number i = 0; i < plan.history; ++i)
    causes.push_back({plan.long_history(), false, "history_released", fmt::format("events{}", i)});
  // An eviction may have taken what a trouble has left.
  if (plan.may_evict() && !flows)
    for (Cause& cause : causes) cause.certain = cause.certain && cause.subject.empty();
  return causes;
}

std::string false_alarm(const Finding& finding) {
  return fmt::format("BY3: false alarm: doctor reports {} of {}: {}", finding.code, finding.subject, finding.detail);
}

}  // namespace

std::string judge_causes(const Plan& plan, const Record& record, std::span<const Finding> findings) {
  std::vector<Cause> causes = causes_of(plan, record);
  std::erase_if(causes, [](const Cause& cause) { return !cause.possible; });
  for (const Cause& cause : causes) {
    if (!cause.certain) continue;
    const auto found = std::ranges::find_if(findings, [&](const Finding& finding) { return cause.is_named_by(finding); });
    if (found == findings.end()) return fmt::format("BY3: unnamed: doctor does not report {} {}", cause.code, cause.subject);
    if (found->detail.find(cause.words) == Text::npos)
      return fmt::format("BY3: unnamed: doctor reports {} without \"{}\": {}", cause.code, cause.words, found->detail);
  }
  for (const Finding& finding : findings)
    if (std::ranges::none_of(causes, [&](const Cause& cause) { return cause.is(finding); })) return false_alarm(finding);
  return {};
}

std::string judge_silence(std::span<const Finding> findings) { return findings.empty() ? "" : false_alarm(findings.front()); }

bool outlasts_trouble(const Plan& plan, const Finding& finding) {
  if (finding.code == "disk_filling") return plan.long_history() || plan.crowded > 0;
  if (finding.code == "history_released") return plan.long_history();
  if (finding.code == "messages_evicted") return plan.may_evict();
  return finding.code == "topic_dropping";
}

}  // namespace rq::sim::bystanders
