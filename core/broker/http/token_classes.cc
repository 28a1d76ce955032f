#include "core/broker/http/token_classes.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/text_file.h"
#include "core/http/headers.h"

namespace rq::broker {

std::string_view keys_of(TokenClass routes) {
  switch (routes) {
    case TokenClass::none:
      break;
    case TokenClass::publish:
      return "security.publish_token_file";
    case TokenClass::admin:
    case TokenClass::consumer:
      return "security.admin_token_file";
    case TokenClass::registry_or_console:
      return "security.registry_token_file,security.console_token_file";
    case TokenClass::console:
      return "security.console_token_file";
    case TokenClass::admin_or_console:
      return "security.admin_token_file,security.console_token_file";
  }
  return {};
}

TokenClasses::TokenClasses(io::Host& host, const Config::Security& security)
    : host_(host), guards_http_(security.guards_http()), guards_receives_(security.guards_receives()) {
  io::bind<&TokenClasses::on_step>(op_, this);
  const auto file = [](const std::optional<std::string>& path) {
    return path ? std::optional<io::TokenFile>(*path) : std::nullopt;
  };
  sources_[kPublish] = {"publish", file(security.publish_token_file)};
  sources_[kAdmin] = {"admin", file(security.admin_token_file)};
  sources_[kRegistry] = {"registry", file(security.registry_token_file)};
  sources_[kConsole] = {"console", file(security.console_token_file)};
}

void TokenClasses::settle(Now now) {
  if (!begun_ || reading_ || now.mono < next_at_) return;
  next_at_ = now.mono + kPeriodNs;
  round_began_ = now.mono;
  at_ = 0;
  reading_ = true;
  go_on();
}

// The next file that is configured, or the end of the round.
void TokenClasses::go_on() {
  while (at_ < sources_.size() && !sources_[at_].file) ++at_;
  if (at_ == sources_.size()) {
    reading_ = false;
    ++rounds_;
    return;
  }
  sources_[at_].file->begin();
  RQ_CHECK(!sources_[at_].file->poll({host_.disk, op_}));
}

void TokenClasses::on_step(io::Op&) {
  if (!sources_[at_].file->poll({host_.disk, op_})) return;
  tell(sources_[at_]);
  if (at_ == kRegistry) previous_registry_.observe(*sources_[at_].file, round_began_);
  ++at_;
  go_on();
}

void TokenClasses::tell(const Source& source) {
  const io::TokenFile& file = *source.file;
  if (rounds_ == 0) {
    if (!file.token() && failure_.empty()) failure_ = "token file " + file.path() + " " + file.defect();
    return;
  }
  const std::string scope = std::string("scope=").append(source.scope);
  if (file.change() == io::TokenFile::Change::renewed) host_.log.log(io::Level::info, "token_reloaded", scope);
  if (file.change() == io::TokenFile::Change::lost)
    host_.log.log(io::Level::warn, "token_unavailable", scope + " file=\"" + file.path() + "\" reason=\"" + file.defect() + '"');
}

// A script sends the content of the file as it is, with its byte order mark.
std::string_view presented_token(std::string_view authorization, std::string_view header) {
  const std::string_view token = http::bearer_token(authorization).value_or(header);
  return utf8_text(token).value_or(token);
}

TokenClasses::Verdict TokenClasses::check(TokenClass wanted, std::string_view presented, bool is_certified, Instant now) {
  const bool needs_credential = guards_http_ && !is_certified;
  const auto one = [&](std::size_t which) {
    const std::optional<io::TokenFile>& file = sources_[which].file;
    if (!file && which == kAdmin && sources_[kPublish].file) return Verdict::unauthorized;  // also for a certified client
    if (!file) return needs_credential && (which == kPublish || which == kAdmin) ? Verdict::unauthorized : Verdict::ok;
    if (!file->token()) return Verdict::unavailable;
    return io::same_token(*file->token(), presented) ? Verdict::ok : Verdict::unauthorized;
  };
  switch (wanted) {
    case TokenClass::none:
      return Verdict::ok;
    case TokenClass::publish:
      return one(kPublish);
    case TokenClass::admin:
      return one(kAdmin);
    case TokenClass::console:
      return one(kConsole);
    case TokenClass::admin_or_console:
      if (sources_[kAdmin].file && one(kAdmin) == Verdict::ok) return Verdict::ok;
      if (sources_[kConsole].file) return one(kConsole);
      // A Console without a token has none to show, so it gets in wherever it could consume the messages anyway.
      return !guards_receives_ || is_certified ? Verdict::ok : sources_[kAdmin].file ? one(kAdmin) : Verdict::unauthorized;
    case TokenClass::consumer:
      return !guards_receives_ ? Verdict::ok : sources_[kAdmin].file ? one(kAdmin) : Verdict::unauthorized;
    case TokenClass::registry_or_console:
      break;
  }
  bool configured = false, matched = false;
  for (const std::size_t which : {std::size_t{kRegistry}, std::size_t{kConsole}}) {
    if (!sources_[which].file) continue;
    configured = true;
    const Verdict verdict = one(which);
    if (verdict == Verdict::unavailable) return verdict;
    matched = matched || verdict == Verdict::ok;
  }
  for (const io::PreviousTokens::Replaced& previous : previous_registry_.all()) {
    if (matched || !io::same_token(previous.token, presented)) continue;
    matched = true;
    previous_in_use_until_ = now + kInUseNs;
  }
  return !configured || matched ? Verdict::ok : Verdict::unauthorized;
}

bool TokenClasses::is_registry_token(std::string_view presented) const {
  const std::optional<io::TokenFile>& file = sources_[kRegistry].file;
  const auto is_it = [&](const io::PreviousTokens::Replaced& previous) { return io::same_token(previous.token, presented); };
  return file && file->token() &&
         (io::same_token(*file->token(), presented) || std::ranges::any_of(previous_registry_.all(), is_it));
}

std::string open_token_classes(const Config::Security& security) {
  const std::pair<const char*, bool> classes[] = {
      {"publish", !security.publish_token_file && !security.guards_http()},
      {"admin", !security.guards_admin()},
      {"registry", !security.registry_token_file && !security.console_token_file},
      {"console", !security.console_token_file},
  };
  std::string names;
  for (const auto& [name, open] : classes) {
    if (!open) continue;
    if (!names.empty()) names += ',';
    names += name;
  }
  return names;
}

}  // namespace rq::broker
