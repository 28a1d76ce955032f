#include "core/wire/whereabouts.h"

#include "core/wire/fields.h"

namespace rq::wire {

constexpr Field<Fate> kFateFields[] = {
    field<&Fate::channel>("channel"),
    field<&Fate::state>("state", kRequired),
    field<&Fate::attempts>("attempts", kIfSet),
    field<&Fate::due_at_ms>("due_at_ms"),
    field<&Fate::holder>("holder", kIfSet),
    field<&Fate::cause>("cause", kIfSet),
    field<&Fate::letter_id>("letter_id", kIfSet),
    field<&Fate::redriven_id>("redriven_id", kIfSet),
    field<&Fate::redriven_state>("redriven_state", kIfSet),
    field<&Fate::letter_ids>("letter_ids", kIfSet),
    field<&Fate::cancelled>("cancelled"),
};
Fields<Fate> fields_of(const Fate&) { return kFateFields; }

constexpr Field<Whereabouts> kWhereaboutsFields[] = {
    field<&Whereabouts::id>("id", kRequired),
    field<&Whereabouts::status>("status", kRequired),
    field<&Whereabouts::published_at_ms>("published_at_ms"),
    field<&Whereabouts::stored_since_ms>("stored_since_ms"),
    field<&Whereabouts::has_topic>("has_topic"),
    field<&Whereabouts::channels>("channels"),
    field<&Whereabouts::letter_topics>("letter_topics", kIfSet),
    field<&Whereabouts::topic>("topic", kIfSet),
};
Fields<Whereabouts> fields_of(const Whereabouts&) { return kWhereaboutsFields; }

bool Whereabouts::found() const {
  return status == "stored" || std::ranges::any_of(channels, [](const Fate& fate) { return !fate.letter_id.empty(); });
}

std::string whereabouts_json(const Whereabouts& message) { return json_of(message); }

std::optional<Whereabouts> read_whereabouts(std::string_view json) {
  auto message = read_object<Whereabouts>(bytes_of(json));
  return message ? std::optional(std::move(*message)) : std::nullopt;
}

// An id names its Broker, so the silence of the others does not matter.
std::string_view verdict_of(std::span<const Whereabouts> answers, bool all_answered) {
  const auto any = [&](std::string_view status) { return std::ranges::count(answers, status, &Whereabouts::status) > 0; };
  if (std::ranges::any_of(answers, &Whereabouts::found)) return "found";
  if (all_answered && std::ranges::none_of(answers, &Whereabouts::has_topic)) return "no_topic";
  if (any("gone")) return "no_longer_stored";
  return all_answered || any("absent") ? "not_found" : "broker_down";
}

}  // namespace rq::wire
