#include "core/ctl/inspect/answers.h"

#include <boost/json/value.hpp>

#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/ctl/inspect/backlog.h"

namespace rq::ctl {
namespace {

std::string as_json(std::span<const Answer> answers, const char* member) {
  boost::json::array out;
  for (const Answer& answer : answers) {
    boost::json::object entry;
    entry["broker"] = answer.broker;
    if (answer.failure.empty()) {
      entry[member] = answer.document;
    } else {
      entry["error"] = answer.failure;
    }
    out.push_back(std::move(entry));
  }
  return pretty(out);
}

std::string as_lines(std::span<const Answer> answers) {
  std::string out;
  for (const Answer& answer : answers)
    if (answer.failure.empty()) out.append(answer.broker).append("\t").append(compact(answer.document)).append("\n");
  return out;
}

std::string sums_text(std::span<const Answer> answers) {
  Table table(Format::table, {{"BROKER"},
                              {"TOPICS", true},
                              {"CHANNELS", true},
                              {"STORED", true},
                              {"MIB ON DISK", true},
                              {"FREE", true},
                              {"WAITING", true},
                              {"IN FLIGHT", true},
                              {"DEFERRED", true}});
  for (const Answer& answer : answers) {
    if (!answer.failure.empty()) continue;
    Backlog one;
    one.add(answer.broker, answer.document);
    const Backlog::Sums sums = one.sums();
    const auto free = kube::number_at(answer.document, {"disk_available_bytes"});
    table.add({answer.broker, grouped(one.topics()), grouped(sums.channels), grouped(sums.stored),
               grouped((sums.segment_bytes + (1 << 20) - 1) >> 20), free ? table.bytes(static_cast<std::uint64_t>(*free)) : "",
               grouped(sums.waiting), grouped(sums.in_flight), grouped(sums.deferred)});
  }
  return table.text();
}

std::string checks_text(std::span<const Answer> answers) {
  Table table(Format::table, {{"BROKER"}, {"RECORDS CHECKED", true}, {"RESULT"}});
  for (const Answer& answer : answers) {
    if (!answer.failure.empty()) continue;
    const auto records = kube::number_at(answer.document, {"records_checked"});
    table.add({answer.broker, records ? grouped(static_cast<std::uint64_t>(*records)) : "",
               std::string(kube::text_at(answer.document, {"status"}))});
  }
  return table.text();
}

}  // namespace

std::string answers_text(std::span<const Answer> answers, const Command& command) {
  const bool scrub = command.action == Action::scrub;
  if (command.format == Format::json) return as_json(answers, scrub ? "scrub" : "stats");
  if (command.format == Format::plain) return as_lines(answers);
  return scrub ? checks_text(answers) : sums_text(answers);
}

}  // namespace rq::ctl
