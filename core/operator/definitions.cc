#include "core/operator/definitions.h"

#include <fmt/format.h>

#include <utility>

#include "core/operator/schema/json_text.h"

namespace rq::op {
namespace {

using kube::Json;
using State = Definitions::State;

std::string gap_in_schema(const Json& has, const Json& wanted, const std::string& path) {
  if (const Json* preset = kube::find(wanted, {"default"})) {
    const Json* there = kube::find(has, {"default"});
    if (there == nullptr || *there != *preset) return fmt::format("the default of {}", path);
  }
  if (const Json* members = kube::find(wanted, {"properties"}))
    for (const auto& [key, member] : members->as_object()) {
      const std::string name(from_json(key)), inner = path.empty() ? name : fmt::format("{}.{}", path, name);
      const Json* there = kube::find(has, {"properties", name});
      if (there == nullptr) return inner;
      if (std::string gap = gap_in_schema(*there, member, inner); !gap.empty()) return gap;
    }
  for (const char* rest : {"items", "additionalProperties"}) {
    const Json* inner = kube::find(wanted, {rest});
    const Json* there = kube::find(has, {rest});
    if (inner == nullptr) continue;
    if (there == nullptr) return path;
    if (std::string gap = gap_in_schema(*there, *inner, path + "[]"); !gap.empty()) return gap;
  }
  return {};
}

const Json* schema_in(const Json& definition) {
  for (const Json& version : kube::list_at(definition, {"spec", "versions"}))
    if (kube::text_at(version, {"name"}) == kVersion) return kube::find(version, {"schema", "openAPIV3Schema"});
  return nullptr;
}

Definitions outdated(const std::string& what) {
  return {State::outdated,
          fmt::format(
              "{}: run \"rustqueue-operator crd apply\" of this release, or \"kubectl apply --server-side --force-conflicts -f "
              "k8s/crds\"",
              what)};
}

}  // namespace

std::string definition_name(const CustomKind& kind) { return fmt::format("{}.{}", kind.plural, kGroup); }

std::string gap_in(const Json& installed, const CustomKind& kind) {
  const Json wanted = definition_of(kind);
  const Json* has = schema_in(installed);
  return has == nullptr ? fmt::format("version {}", kVersion) : gap_in_schema(*has, *schema_in(wanted), {});
}

DefinitionCheck::DefinitionCheck(kube::Client& client, bool may_read) : client_(client) {
  if (may_read) return;
  next_at_ = Instant::never();
  found_ = {State::unreadable, "the operator runs with --cluster-read=false"};
}

void DefinitionCheck::settle(Now now, bool leads) {
  if (!leads || request_ != kube::RequestId::none || now.mono < next_at_) return;
  request_ = client_.start(
      {.verb = kube::Verb::get, .resource = kDefinitions, .name = definition_name(*kCustomKinds[asked_]), .may_be_old = true},
      now);
}

Instant DefinitionCheck::next_deadline() const { return request_ == kube::RequestId::none ? next_at_ : Instant::never(); }

bool DefinitionCheck::take(kube::Event& event, Now now) {
  if (request_ == kube::RequestId::none || event.id != request_) return false;
  request_ = kube::RequestId::none;
  const CustomKind& kind = *kCustomKinds[asked_];
  if (event.what != kube::Event::What::done) {
    using Kind = kube::Failure::Kind;
    if (event.failure.kind == Kind::not_found) {
      end(outdated(fmt::format("the CRD of {} is not installed", kind.name)), kSoonNs, now);
    } else if (event.failure.kind == Kind::denied) {
      end({State::unreadable, event.failure.text()}, kPauseNs, now);
    } else {
      end(found_, kSoonNs, now);
    }
    return true;
  }
  if (const std::string gap = gap_in(event.object, kind); !gap.empty()) {
    end(outdated(fmt::format("the CRD of {} lacks {}", kind.name, gap)), kSoonNs, now);
  } else if (++asked_ == kCustomKinds.size()) {
    end({State::current, "the CRDs have every field that this operator uses"}, kPauseNs, now);
  }
  return true;
}

void DefinitionCheck::end(Definitions found, std::int64_t pause_ns, Now now) {
  found_ = std::move(found);
  asked_ = 0;
  next_at_ = now.mono + pause_ns;
}

}  // namespace rq::op
