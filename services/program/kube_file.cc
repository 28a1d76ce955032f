#include "services/program/kube_file.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <optional>

#include "core/base/base64.h"
#include "core/base/text.h"

namespace rq::service::kubeconfig {
namespace {

constexpr std::size_t kFileBytesMax = 4 << 20;
constexpr int kNestingMax = 16;  // an alias may refer to the mapping that contains it

void add_entries(Entries& out, const fs::path& file, const YAML::Node& root, const char* list, const char* member) {
  const YAML::Node all = member_of(root, list);
  if (all.IsNull()) return;
  if (!all.IsSequence()) refuse("{}: {} is not a list", file.string(), list);
  for (const YAML::Node& item : all) {
    if (!item.IsMap() || !member_of(item, "name").IsScalar())
      refuse("{}: line {}: an element of {} has no name", file.string(), item.Mark().line + 1, list);
    const std::string name = member_of(item, "name").Scalar();
    Entry entry{file, fmt::format("{} \"{}\"", member, name), member_of(item, member)};
    if (!entry.members.IsNull() && !entry.members.IsMap()) entry.wrong("is not a mapping");
    out.emplace(name, std::move(entry));
  }
}

// What looks like a blank and is none for YAML, whose parser complains of something behind it.
void refuse_odd_blanks(const fs::path& file, std::string_view text) {
  for (std::size_t line = 1; !text.empty(); ++line) {
    const std::string_view one = text.substr(0, text.find('\n'));
    const std::size_t indent = one.find_first_not_of(" \t");
    if (indent != one.npos && one.substr(0, indent).find('\t') != one.npos)
      refuse("{}: line {} is indented with a tab; YAML allows only spaces", file.string(), line);
    if (one.find("\xc2\xa0") != one.npos)
      refuse("{}: line {} has a no-break space; YAML allows only plain spaces", file.string(), line);
    text.remove_prefix(std::min(one.size() + 1, text.size()));
  }
}

// yaml-cpp rejects two forms that kubectl reads: JSON with surrogate pairs, and lines that end in CR alone.
std::string for_yaml_parser(std::string text) {
  boost::system::error_code ec;
  if (const kube::Json document = boost::json::parse(text, ec); !ec && text.find("\\u") != text.npos)
    return boost::json::serialize(document);
  if (text.find('\n') == text.npos) std::ranges::replace(text, '\r', '\n');
  return text;
}

}  // namespace

std::string read_file(const fs::path& path) {
  if (fs::is_directory(path)) refuse("{}: is a directory", path.string());
  std::ifstream in(path, std::ios::binary);
  if (!in) refuse("{}: {}", path.string(), std::strerror(errno));
  std::string text(std::istreambuf_iterator<char>(in), {});
  if (text.size() > kFileBytesMax) refuse("{}: is larger than {} MiB", path.string(), kFileBytesMax >> 20);
  return text;
}

YAML::Node member_of(const YAML::Node& mapping, const char* name, int depth) {
  if (depth > kNestingMax) refuse("kubeconfig: merge keys are nested too deeply");
  if (!mapping.IsMap()) return {};
  if (const YAML::Node own = mapping[name]; own.IsDefined()) return own;
  const YAML::Node merged = mapping["<<"];
  if (!merged.IsDefined()) return {};
  if (!merged.IsSequence()) return member_of(merged, name, depth + 1);
  for (const YAML::Node& each : merged)
    if (const YAML::Node found = member_of(each, name, depth + 1); !found.IsNull()) return found;
  return {};
}

kube::Json json_of(const YAML::Node& node, int depth) {
  if (depth > kNestingMax) refuse("kubeconfig: an extension is nested too deeply");
  if (node.IsMap()) {
    boost::json::object out;
    for (const auto& member : node) out[member.first.Scalar()] = json_of(member.second, depth + 1);
    return out;
  }
  if (node.IsSequence()) {
    boost::json::array out;
    for (const YAML::Node& item : node) out.push_back(json_of(item, depth + 1));
    return out;
  }
  if (!node.IsScalar()) return nullptr;
  const std::string& text = node.Scalar();
  const bool quoted = node.Tag() == "!";
  if (!quoted && (text == "true" || text == "false")) return kube::Json(text == "true");
  if (const auto number = parse_decimal(text); number && !quoted) return kube::Json(*number);
  return kube::Json(text);
}

std::string Entry::text(const char* name) const {
  const YAML::Node value = member_of(members, name);
  if (value.IsNull()) return {};
  if (!value.IsScalar()) wrong(std::string(name) + " is not a string");
  return std::string(trimmed(value.Scalar(), kBlanks));
}

// Kubernetes reads YAML 1.1, which has more words for a boolean than true and false.
bool Entry::flag(const char* name) const {
  const std::string value = lower(text(name));
  if (value == "true" || value == "yes" || value == "on" || value == "y") return true;
  if (value != "" && value != "false" && value != "no" && value != "off" && value != "n")
    wrong(std::string(name) + " is neither true nor false");
  return false;
}

std::vector<YAML::Node> Entry::list(const char* name) const {
  const YAML::Node value = member_of(members, name);
  if (!value.IsNull() && !value.IsSequence()) wrong(std::string(name) + " is not a list");
  std::vector<YAML::Node> out;
  for (const YAML::Node& item : value) out.push_back(item);
  return out;
}

std::vector<std::string> Entry::texts(const char* name) const {
  std::vector<std::string> out;
  for (const YAML::Node& item : list(name)) {
    if (!item.IsScalar()) wrong(fmt::format("an element of {} is not a string", name));
    out.push_back(item.Scalar());
  }
  return out;
}

Entry Entry::section(const char* name) const {
  Entry out{file, label + ": " + name, member_of(members, name)};
  if (!out.members.IsMap()) out.wrong("is not a mapping");
  return out;
}

std::string Entry::path(const char* name) const {
  const std::string named = text(name);
  if (named.empty()) return {};
  const fs::path full = (file.parent_path() / named).lexically_normal();
  try {
    read_file(full);
  } catch (const Refusal& refusal) {
    wrong(fmt::format("{} {}", name, refusal.what()));
  }
  return full.string();
}

io::Pem Entry::pem(const char* name) const {
  const std::string data = std::string(name) + "-data";
  std::string encoded = text(data.c_str());
  if (encoded.empty()) return {.file = path(name)};
  std::erase_if(encoded, [](char c) { return kBlanks.find(c) != kBlanks.npos; });
  const std::optional<std::string> decoded = from_base64(encoded);
  if (!decoded) wrong(data + " is not valid base64");
  if (decoded->find("-----BEGIN ") == std::string::npos) wrong(data + " contains no PEM data");
  return {.text = *decoded};
}

void add_file(KubeFiles& out, const fs::path& file) {
  const std::string text = for_yaml_parser(read_file(file));
  out.names += (out.names.empty() ? "" : ", ") + file.string();
  YAML::Node root;
  try {
    root = YAML::Load(text);
  } catch (const YAML::Exception& error) {
    refuse_odd_blanks(file, text);
    refuse("{}: line {}, column {}: {}", file.string(), error.mark.line + 1, error.mark.column + 1, error.msg);
  }
  if (root.IsNull()) return;  // as a new one is, before anything is written into it
  if (!root.IsMap()) refuse("{}: is not a kubeconfig", file.string());
  add_entries(out.clusters, file, root, "clusters", "cluster");
  add_entries(out.users, file, root, "users", "user");
  add_entries(out.contexts, file, root, "contexts", "context");
  const YAML::Node current = member_of(root, "current-context");
  if (out.current.empty() && current.IsScalar()) out.current = trimmed(current.Scalar(), kBlanks);
}

const Entry& look_up(const Entries& entries, const std::string& name, std::string_view member, const Entry& context) {
  const auto found = entries.find(name);
  if (found == entries.end()) context.wrong(fmt::format("there is no {} \"{}\"", member, name));
  return found->second;
}

}  // namespace rq::service::kubeconfig
