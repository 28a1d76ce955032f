#include "core/kube/json.h"

namespace rq::kube {
namespace {

// Most objects are small, and most names of one length differ in their first letter, so a scan beats the library's lookup.
const Json* member_named(const boost::json::object& object, std::string_view name) {
  if (object.size() > 18 || name.empty()) return object.if_contains({name.data(), name.size()});
  for (const boost::json::key_value_pair& member : object) {
    const std::string_view key(member.key().data(), member.key().size());
    if (key.size() == name.size() && key[0] == name[0] && key == name) return &member.value();
  }
  return nullptr;
}

}  // namespace

const Json* find(const Json& from, Path path) {
  const Json* at = &from;
  for (const std::string_view name : path) {
    const boost::json::object* object = at->if_object();
    at = object == nullptr ? nullptr : member_named(*object, name);
    if (at == nullptr) return nullptr;
  }
  return at;
}

std::string_view text_at(const Json& from, Path path) {
  const Json* value = find(from, path);
  const boost::json::string* text = value == nullptr ? nullptr : value->if_string();
  return text == nullptr ? std::string_view() : std::string_view(text->data(), text->size());
}

std::optional<std::int64_t> number_at(const Json& from, Path path) {
  const Json* value = find(from, path);
  const std::int64_t* number = value == nullptr ? nullptr : value->if_int64();
  return number == nullptr ? std::nullopt : std::optional(*number);
}

bool flag_at(const Json& from, Path path, bool otherwise) {
  const Json* value = find(from, path);
  const bool* flag = value == nullptr ? nullptr : value->if_bool();
  return flag == nullptr ? otherwise : *flag;
}

const boost::json::array& list_at(const Json& from, Path path) {
  static const boost::json::array kNone;
  const Json* value = find(from, path);
  const boost::json::array* list = value == nullptr ? nullptr : value->if_array();
  return list == nullptr ? kNone : *list;
}

}  // namespace rq::kube
