#include "sim/kube/nodes/container.h"

#include <fmt/format.h>

#include "core/base/base64.h"
#include "core/base/listen_default.h"
#include "sim/kube/json_edit.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;
using Variables = std::map<std::string, std::string>;

// $(NAME) is replaced by what is known, $$ is a $, and the rest stays as it is.
std::string expanded(std::string_view text, const Variables& known) {
  std::string out;
  while (!text.empty()) {
    const std::size_t close = text.find(')');
    if (text.starts_with("$$")) {
      out += '$';
      text.remove_prefix(2);
    } else if (const auto found =
                   known.find(std::string(text.substr(0, 2) == "$(" && close != text.npos ? text.substr(2, close - 2) : ""));
               found != known.end()) {
      out += found->second;
      text.remove_prefix(close + 1);
    } else {
      out += text.front();
      text.remove_prefix(1);
    }
  }
  return out;
}

std::string_view field(const Json& pod, std::string_view path) {
  if (path == "metadata.name") return kube::name_of(pod);
  if (path == "metadata.namespace") return kube::text_at(pod, {"metadata", "namespace"});
  if (path == "metadata.uid") return kube::uid_of(pod);
  if (path == "spec.nodeName") return kube::text_at(pod, {"spec", "nodeName"});
  return path.starts_with("status.") ? kube::text_at(pod, {"status", path.substr(7)}) : "";
}

// One key of a Secret or ConfigMap as its bytes.
std::string plain(const Json& value, bool secret) {
  const std::string_view text = value.is_string() ? view(json::string_view(value.get_string())) : std::string_view();
  return secret ? from_base64(text).value_or("") : std::string(text);
}

std::string value_from(const Objects& objects, const Json& pod, const Json& source, std::string& missing) {
  if (const Json* from = kube::find(source, {"fieldRef"})) return std::string(field(pod, kube::text_at(*from, {"fieldPath"})));
  for (const bool secret : {true, false}) {
    const Json* from = kube::find(source, {secret ? "secretKeyRef" : "configMapKeyRef"});
    if (from == nullptr) continue;
    const std::string_view name = kube::text_at(*from, {"name"}), key = kube::text_at(*from, {"key"});
    const Object object = objects.find(secret ? "Secret" : "ConfigMap", kube::text_at(pod, {"metadata", "namespace"}), name);
    const Json* value = object == nullptr ? nullptr : kube::find(*object, {"data", key});
    if (value != nullptr) return plain(*value, secret);
    if (!kube::flag_at(*from, {"optional"})) missing = fmt::format("couldn't find key {} in {}", key, name);
  }
  return {};
}

// The keys that `items` names under their paths, or all.
void add_files(const Json& object, const Json& source, const std::string& folder, bool secret, Variables& out) {
  const Json* data = kube::find(object, {"data"});
  if (data == nullptr || !data->is_object()) return;
  const json::array& items = kube::list_at(source, {"items"});
  for (const auto& [key, value] : data->get_object())
    if (items.empty()) out[folder + std::string(view(key))] = plain(value, secret);
  for (const Json& item : items)
    if (const Json* value = kube::find(*data, {kube::text_at(item, {"key"})}))
      out[folder + std::string(kube::text_at(item, {"path"}))] = plain(*value, secret);
}

}  // namespace

std::string_view Container::argument(std::string_view flag) const {
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string_view text = arguments[i];
    if (text == flag && i + 1 < arguments.size()) return arguments[i + 1];
    if (text.starts_with(flag) && text.substr(flag.size()).starts_with('=')) return text.substr(flag.size() + 1);
  }
  return {};
}

Container read_container(const Objects& objects, const Json& pod, std::string& missing) {
  Container out;
  const json::array& containers = kube::list_at(pod, {"spec", "containers"});
  if (containers.empty()) return out;
  const Json& said = main_container(pod);
  for (const Json& variable : kube::list_at(said, {"env"})) {
    const Json* source = kube::find(variable, {"valueFrom"});
    out.environment[std::string(kube::text_at(variable, {"name"}))] =
        source != nullptr ? value_from(objects, pod, *source, missing)
                          : expanded(kube::text_at(variable, {"value"}), out.environment);
  }
  std::vector<std::string> words;
  for (const std::string_view list : {"command", "args"})
    for (const Json& word : kube::list_at(said, {list}))
      if (word.is_string()) words.push_back(expanded(view(json::string_view(word.get_string())), out.environment));
  if (words.empty()) return out;
  out.environment.try_emplace(std::string(kListenEverywhereVariable), "true");  // Every image of ours sets it.
  out.command = words.front().substr(words.front().rfind('/') + 1);
  out.arguments.assign(words.begin() + 1, words.end());
  return out;
}

std::map<std::string, std::string> mounted_files(const Objects& objects, const Json& pod, std::string& missing) {
  Variables out;
  const json::array& containers = kube::list_at(pod, {"spec", "containers"});
  if (containers.empty()) return out;
  for (const Json& volume : kube::list_at(pod, {"spec", "volumes"})) {
    std::string folder;
    for (const Json& mount : kube::list_at(main_container(pod), {"volumeMounts"}))
      if (*kube::find(mount, {"name"}) == *kube::find(volume, {"name"})) folder = kube::text_at(mount, {"mountPath"});
    for (const bool secret : {true, false}) {
      const Json* source = kube::find(volume, {secret ? "secret" : "configMap"});
      if (source == nullptr) continue;
      const std::string_view name = kube::text_at(*source, {secret ? "secretName" : "name"});
      const Object object = objects.find(secret ? "Secret" : "ConfigMap", kube::text_at(pod, {"metadata", "namespace"}), name);
      if (object != nullptr && !folder.empty()) add_files(*object, *source, folder + "/", secret, out);
      if (object == nullptr && !kube::flag_at(*source, {"optional"}))
        missing = fmt::format("{} \"{}\" not found", secret ? "secret" : "configmap", name);
    }
  }
  return out;
}

}  // namespace rq::sim
