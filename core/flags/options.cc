#include "core/flags/options.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "core/base/check.h"
#include "core/base/json_writer.h"
#include "core/base/text.h"
#include "core/base/time.h"
#include "core/config/values.h"
#include "core/flags/literals.h"

namespace rq::flags {
namespace {

using Texts = std::vector<std::string>;

const char* expected_form(Type type) {
  switch (type) {
    case Type::integer:
      return "an integer";
    case Type::duration:
      return "a duration with a unit, such as 250ms, 90s or 1h30m";
    case Type::boolean:
      return "true or false";
    case Type::quantiles:
      return "numbers above 0 and at most 1, such as 0.99";
    case Type::log_level:
      return "debug, info, warn, error or fatal";
    case Type::tls_required:
      return "true, false or tcp-https";
    case Type::tls_version:
      return "tls1.0, tls1.1, tls1.2 or tls1.3";
    case Type::list:
      return "a list of strings";
    case Type::text:
      break;
  }
  return "a string";
}

Texts at_commas(std::string_view text) {
  Texts out(1);
  for (const char c : text) c == ',' ? void(out.emplace_back()) : out.back().push_back(c);
  return out;
}

template <class T>
std::optional<Value> as_value(const std::optional<T>& parsed) {
  return parsed ? std::optional<Value>(*parsed) : std::nullopt;
}

std::optional<Value> quantile_list(const Texts& texts) {
  Texts out;
  for (const std::string& text : texts) {
    const auto quantile = broker::parse_quantile(trimmed(text, " "));
    if (!quantile) return std::nullopt;
    out.push_back(broker::quantile_text(*quantile));
  }
  return out;
}

std::optional<Value> typed_value(Type type, std::string_view text) {
  const std::string small = lower(text);
  switch (type) {
    case Type::integer:
      return as_value(parse_integer(text));
    case Type::duration:
      return as_value(parse_duration(text));
    case Type::boolean:
      return as_value(parse_boolean(text));
    case Type::list:
      return Texts{std::string(text)};
    case Type::quantiles:
      return quantile_list(at_commas(text));
    case Type::log_level:
      return broker::parse_log_level(text) ? std::optional<Value>(small) : std::nullopt;
    case Type::tls_required:
      if (small == "tcp-https") return std::int64_t{kTlsExceptHttp};
      if (const auto required = parse_boolean(small)) return std::int64_t{*required ? kTlsEverywhere : kTlsOptional};
      return std::nullopt;
    case Type::tls_version:
      for (const std::string_view known : {"", "tls1.0", "tls1.1", "tls1.2", "tls1.3"})
        if (small == known) return small;
      return std::nullopt;
    case Type::text:
      break;
  }
  return std::string(text);
}

std::optional<Value> file_value(Type type, const FileEntry& entry) {
  using Kind = FileEntry::Kind;
  if (entry.kind == Kind::other) return std::nullopt;
  if (type == Type::list || type == Type::quantiles) {
    const Texts items = entry.kind == Kind::list ? entry.items : at_commas(entry.text);
    return type == Type::list ? items : quantile_list(items);
  }
  if (entry.kind == Kind::list) return std::nullopt;
  const std::optional<std::int64_t> number = parse_plain_integer(entry.text);
  if (type == Type::integer) return as_value(number);
  if (type == Type::duration && entry.kind == Kind::integer) return as_value(parse_duration(entry.text + "ms"));
  if (type == Type::boolean && entry.kind == Kind::integer) return number == 0;  // nsqd does read 0 as true.
  return typed_value(type, entry.text);
}

void store(Options& options, const Flag& flag, Value value) {
  const auto [at, fresh] = options.given.try_emplace(flag.name, value);
  if (auto* list = std::get_if<Texts>(&at->second)) {
    if (!fresh) list->insert(list->end(), std::get<Texts>(value).begin(), std::get<Texts>(value).end());
    if (flag.type == Type::quantiles) std::sort(list->begin(), list->end(), std::greater<>());  // "1", then "0.99"
  } else {
    at->second = std::move(value);
  }
  if (fresh && flag.effect == Effect::none) options.ignored.push_back("-" + std::string(flag.name));
}

}  // namespace

Value Options::value(std::string_view name) const {
  if (const auto found = given.find(name); found != given.end()) return found->second;
  const Flag* flag = find_flag(name);
  RQ_CHECK(flag != nullptr);
  if (flag->type == Type::list || flag->type == Type::quantiles) return Texts();
  return typed_value(flag->type, flag->preset).value_or(std::int64_t{0});
}

std::expected<Options, Refusal> read_command_line(std::span<const std::string> words) {
  const auto refuse = [](int status, std::string why) { return std::unexpected(Refusal{status, std::move(why)}); };
  Options options;
  std::size_t at = 0;
  while (at < words.size() && words[at].size() > 1 && words[at].front() == '-') {
    const std::string_view word = words[at++];
    if (word == "--") break;
    const std::string_view rest = word.substr(word[1] == '-' ? 2 : 1), name = rest.substr(0, rest.find('='));
    if (name == "h" || name == "help") {
      options.help = true;
      return options;
    }
    const Flag* flag = find_flag(name);
    if (flag == nullptr) return refuse(2, fmt::format("unknown flag {}", word.substr(0, word.find('='))));
    const bool joined = name.size() < rest.size();
    if (!joined && !flag->stands_alone() && at == words.size()) return refuse(2, fmt::format("the flag -{} needs a value", name));
    std::string_view text = "true";
    if (joined) text = rest.substr(name.size() + 1);
    if (!joined && !flag->stands_alone()) text = words[at++];
    std::optional<Value> value = typed_value(flag->type, text);
    if (!value)
      return refuse(flag->type == Type::quantiles ? 1 : 2, fmt::format("invalid value {} for the flag -{}: expected {}",
                                                                       rq::json_quoted(text), name, expected_form(flag->type)));
    store(options, *flag, std::move(*value));
  }
  // The URL of an auth server can hold a password.
  for (const std::string& word : words.subspan(at))
    options.ignored.push_back(word.find('@') == std::string::npos ? word : "..." + word.substr(word.rfind('@')));
  return options;
}

std::optional<std::string> add_file(Options& options, const std::vector<FileEntry>& file) {
  for (const FileEntry& entry : file) {
    const Flag* flag = find_file_key(entry.key);
    if (flag == nullptr || flag->effect == Effect::none) options.ignored.push_back(entry.key);
    if (flag == nullptr || options.given.contains(flag->name)) continue;
    std::optional<Value> value = file_value(flag->type, entry);
    if (value) options.given.emplace(flag->name, std::move(*value));
    if (!value && flag->effect != Effect::none) return fmt::format("{}: expected {}", entry.key, expected_form(flag->type));
  }
  return std::nullopt;
}

}  // namespace rq::flags
