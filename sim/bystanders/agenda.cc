#include "sim/bystanders/agenda.h"

#include <algorithm>

namespace rq::sim::bystanders {
namespace {

using Handler = Traffic::Handler;
constexpr Number kSparseMs = 2'500, kDenseMs = 50, kDenseForMs = 2'500, kEagerForMs = 500;

void burst(Traffic& traffic, Number time, Number messages, const Publish& each) {
  traffic.at(time, [&traffic, messages, publish = each]() mutable {
    for (Number left = messages; left > 0; left -= publish.count) {
      publish.count = std::min(publish.count, left);
      traffic.publish(publish);
    }
  });
}

void repeat(Traffic& traffic, const Period& period, const Publish& each) {
  for (Number time = period.from; time < period.until; time += period.every) burst(traffic, time, each.count, each);
}

void change_handler(Traffic& traffic, Number time, const std::string& topic, const std::string& channel, Handler handler) {
  traffic.at(time, [=, &traffic] { traffic.set_handler(topic, channel, handler); });
}

void trouble_billing(Traffic& traffic, const Plan& plan) {
  const Number leaves = plan.peak_ms() - 1'000 * (Plan::kAgeSeconds + 5);
  if (plan.aged > 0) change_handler(traffic, leaves, "orders", "billing", Handler::away);
  // The backlog comes no faster than the other Channels consume it.
  for (Number sent = 0; sent < plan.aged; sent += 100) burst(traffic, leaves + sent, 100, {.topic = "orders", .count = 100});
  change_handler(traffic, plan.peak_ms(), "orders", "billing", plan.outage > 0 ? Handler::fails : Handler::fails_on_poison);
  change_handler(traffic, plan.end_ms(), "orders", "billing", Handler::works);
  if (plan.poison == 0) return;
  burst(traffic, plan.peak_ms(), plan.poison, {.topic = "orders", .kind = Kind::poison, .count = 100});
  repeat(traffic, {plan.peak_ms(), plan.end_ms(), 4 * kSparseMs}, {.topic = "orders", .kind = Kind::poison});
}

// The bootstrap window of this flow takes about three tenths of the volume, and all of it takes more than the volume.
void trouble_volume(Traffic& traffic, const Plan& plan) {
  const Number flows = plan.history > 0 && plan.heavy_letters > 0 ? 2 : 1;
  const Number bytes = Plan::kVolumeBytes * kSparseMs / 300'000 / flows;
  for (Number i = 0; i < plan.history; ++i) {
    const std::string topic = "events" + std::to_string(i);
    traffic.set_handler(topic, "index", Handler::works);
    if (plan.delays > 0) repeat(traffic, {Plan::kBeginMs, plan.end_ms(), 100'000}, {.topic = topic, .due = plan.end_ms()});
    repeat(traffic, {Plan::kBeginMs + i * kSparseMs, plan.end_ms(), plan.history * kSparseMs},
           {.topic = topic, .count = 4, .bytes = bytes / 4});
  }
  if (plan.heavy_letters == 0) return;
  traffic.set_handler("scans", "ocr", Handler::fails_on_poison);
  repeat(traffic, {Plan::kBeginMs, plan.end_ms(), kSparseMs}, {.topic = "scans", .kind = Kind::poison, .bytes = bytes});
  change_handler(traffic, plan.end_ms(), "scans", "ocr", Handler::works);
}

// A backlog is stored once, and each Channel that fails on it needs a copy of its own.
void trouble_reports(Traffic& traffic, const Plan& plan) {
  constexpr Number kReports = 100, kEveryMs = 100;
  const Number bytes = plan.own_topics > 0 ? Plan::kVolumeBytes * 2 / 3 / plan.failing : Plan::kVolumeBytes * 2 / 5;
  for (Number i = 0; i < plan.failing; ++i) {
    const std::string topic = plan.topic_of_report(i), channel = "r" + std::to_string(i);
    traffic.set_handler(topic, channel, Handler::away);
    change_handler(traffic, plan.peak_ms(), topic, channel, Handler::fails_on_poison);
    change_handler(traffic, plan.end_ms(), topic, channel, Handler::works);
    if (i > 0 && plan.own_topics == 0) continue;
    repeat(traffic, {Plan::kBeginMs, Plan::kBeginMs + kReports * kEveryMs, kEveryMs},
           {.topic = topic, .kind = Kind::poison, .bytes = bytes / kReports});
  }
}

}  // namespace

std::vector<Period> periods_of(const Plan& plan) {
  const Number end = plan.end_ms();
  return {{2 * kSparseMs, plan.peak_ms(), kSparseMs},
          {plan.peak_ms(), plan.peak_ms() + kDenseForMs, kDenseMs},
          {plan.peak_ms() + kDenseForMs, end, kSparseMs},
          {end, end + kDenseForMs, kDenseMs},
          {end + kDenseForMs, end + 30'000, kSparseMs}};
}

std::vector<Period> eager_spells_of(const Plan& plan) {
  return {{plan.peak_ms(), plan.peak_ms() + kEagerForMs, 0}, {plan.end_ms(), plan.end_ms() + kEagerForMs, 0}};
}

void publish_ordinary(Traffic& traffic, const Plan& plan) {
  for (const char* topic : {"orders", "mail"}) traffic.publish({.topic = topic, .kind = Kind::ordinary, .count = plan.batch});
}

void schedule_ordinary(Traffic& traffic, const Plan& plan) {
  traffic.set_handler("orders", "billing", Handler::works);
  traffic.set_handler("orders", "audit", Handler::works);
  traffic.set_handler("mail", "send", Handler::works);
  traffic.set_handler("clicks", "count", Handler::works);
  for (const Period& spell : eager_spells_of(plan))
    burst(traffic, spell.from, 1, {.topic = "clicks", .kind = Kind::eager, .bytes = 20, .again_until = spell.until});
  for (const Period& period : periods_of(plan))
    for (Number time = period.from; time < period.until; time += period.every)
      traffic.at(time, [&] { publish_ordinary(traffic, plan); });
}

void schedule_troubles(Traffic& traffic, const Plan& plan) {
  trouble_billing(traffic, plan);
  trouble_volume(traffic, plan);
  if (plan.failing > 0) trouble_reports(traffic, plan);
  // Ordinary messages come between the delayed ones, which leaves gaps in each Channel.
  for (Number i = 0; i < plan.delays; i += 20)
    burst(traffic, plan.peak_ms() + kDenseForMs * i / plan.delays, std::min<Number>(20, plan.delays - i),
          {.topic = "orders", .due = plan.end_ms()});
  if (plan.abandoned > 0) traffic.set_handler("orders", "legacy", Handler::away);
  if (plan.full_topic > 0) {
    traffic.set_handler("exports", "upload", Handler::away);
    repeat(traffic, {Plan::kBeginMs, plan.end_ms(), kSparseMs}, {.topic = "exports", .bytes = Plan::kExportBytes});
  }
  if (plan.restart > 0)
    traffic.at(plan.peak_ms() + plan.restart_ms, [&] { traffic.restart_broker(static_cast<drills::Ending>(plan.restart - 1)); });
}

}  // namespace rq::sim::bystanders
