#include "core/ctl/summary.h"

#include <fmt/format.h>

#include "core/ctl/common/table.h"

namespace rq::ctl {
namespace {

using kube::Json;

std::string text(const Json& queue, kube::Path path) { return printable(kube::text_at(queue, path)); }

void put_line(std::string& out, std::string_view what, const std::string& value) {
  if (!value.empty()) out += fmt::format("{:<12}{}\n", what, value);
}

std::string operation_of(const Json& queue) {
  const Json* operation = kube::find(queue, {"status", "currentOperation"});
  if (operation == nullptr || !operation->is_object()) return {};
  std::string out = text(*operation, {"kind"}) + ", " + text(*operation, {"phase"});
  if (const std::string broker = text(*operation, {"currentBroker"}); !broker.empty()) out += ", at " + broker;
  if (const std::string since = text(*operation, {"updatedAt"}); !since.empty()) out += ", " + since;
  if (const std::string why = text(*operation, {"message"}); !why.empty()) out += ": " + why;
  return out;
}

}  // namespace

std::string summary_of(const Json& queue) {
  std::string out = fmt::format("{:<12}{} in {}\n", "RustQueue", kube::name_of(queue), text(queue, {"metadata", "namespace"}));
  const std::string phase = text(queue, {"status", "phase"}), message = text(queue, {"status", "message"});
  put_line(out, "Phase",
           phase.empty() ? "none yet: the operator has not seen it" : phase + (message.empty() ? "" : ": " + message));
  const auto ready = kube::number_at(queue, {"status", "readyBrokers"}),
             wanted = kube::number_at(queue, {"status", "desiredBrokers"});
  if (ready && wanted && !phase.empty()) put_line(out, "Brokers", fmt::format("{} of {} ready", *ready, *wanted));
  put_line(out, "Image", text(queue, {"spec", "image"}));
  if (const std::string back = text(queue, {"spec", "rollout", "rollbackToImage"}); !back.empty())
    put_line(out, "Rolled back", "to " + back);
  put_line(out, "Storage", text(queue, {"spec", "storageSize"}));
  put_line(out, "Operation", operation_of(queue));
  if (kube::flag_at(queue, {"spec", "rollout", "paused"})) put_line(out, "Rollout", "paused");
  if (kube::flag_at(queue, {"spec", "maintenance", "enabled"}, kube::find(queue, {"spec", "maintenance", "broker"}) != nullptr))
    put_line(out, "Maintenance", text(queue, {"spec", "maintenance", "broker"}));
  const auto& conditions = kube::list_at(queue, {"status", "conditions"});
  if (conditions.empty()) return out;
  Table table(Format::table, {{"CONDITION"}, {"STATUS"}, {"REASON"}, {"SINCE"}, {"MESSAGE"}});
  for (const Json& each : conditions) {
    table.add({text(each, {"type"}), text(each, {"status"}), text(each, {"reason"}), text(each, {"lastTransitionTime"}),
               text(each, {"message"})});
  }
  return out + '\n' + table.text();
}

}  // namespace rq::ctl
