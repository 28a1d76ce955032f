// The fields of spec.topics, made from the table of core/declared. The reader there judges what a schema cannot.
#include <vector>

#include "core/declared/settings.h"
#include "core/operator/schema/schema.h"

namespace rq::op {
namespace {

std::span<const Field> declared_channel_fields();

template <class Owner>
std::vector<Field> fields_of_settings(std::span<const declared::Setting<Owner>> settings) {
  std::vector<Field> out;
  for (const declared::Setting<Owner>& setting : settings) {
    Field& field = out.emplace_back(Field{.name = setting.field, .type = Type::text, .about = setting.about});
    switch (setting.kind) {
      case declared::Kind::name:
        field.limits = {.least = 1, .required = true};
        break;
      case declared::Kind::size:
      case declared::Kind::duration:
        field.type = Type::quantity;
        break;
      case declared::Kind::count:
        field.type = Type::int32;
        field.limits = {.least = 0, .most = static_cast<std::int64_t>(declared::kDeliveriesMax)};
        break;
      case declared::Kind::slots:
        field.type = Type::int32;
        field.limits = {.least = 1, .most = static_cast<std::int64_t>(declared::kRunningMax)};
        break;
      case declared::Kind::node:
        field.type = Type::int32;
        field.limits = {.least = 1, .most = static_cast<std::int64_t>(declared::kHomeMax)};
        break;
      case declared::Kind::rate:
      case declared::Kind::schedule:
        break;
      case declared::Kind::overflow:
        field.limits.choices = declared::kOverflowNames;
        break;
      case declared::Kind::channels:
        field.type = Type::list;
        field.limits.most = static_cast<std::int64_t>(declared::kEntryChannelsMax);
        field.items = Type::object;
        field.make_members = &declared_channel_fields;
        break;
    }
  }
  return out;
}

std::span<const Field> declared_channel_fields() {
  static const std::vector<Field> fields = fields_of_settings(declared::channel_settings());
  return fields;
}

}  // namespace

std::span<const Field> declared_topic_fields() {
  static const std::vector<Field> fields = fields_of_settings(declared::entry_settings());
  return fields;
}

}  // namespace rq::op
