// Which token opens which HTTP routes: a class of routes has one file, read at start and once a second (core/io/token_file.h).
//
//  I1 A class without a file is open, except that publishing and administration need a credential if the NSQ port does, and that
//     a publish token closes administration too. A class whose latest reading failed is closed, never open.
//  I2 The previous registry token stays valid for a while, so that rotating it does not hide the Broker from discovery. Every
//     other token ends as soon as its file changes.
//  I3 The consumers' routes have no file of their own. They are open on a Broker that asks no client for a credential. On any
//     other, they take the admin token if there is one. Without a console token, so does the route that finds a message.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/config/config.h"
#include "core/io/ports.h"
#include "core/io/token_file.h"

namespace rq::broker {

enum class TokenClass : std::uint8_t { none, publish, admin, registry_or_console, console, admin_or_console, consumer };

// The keys whose tokens open a class, with commas.
std::string_view keys_of(TokenClass routes);
inline bool admits_users(TokenClass routes) {
  return routes == TokenClass::publish || routes == TokenClass::admin || routes == TokenClass::admin_or_console ||
         routes == TokenClass::consumer;
}
// If `authorization` says "Bearer <token>", it counts alone. Otherwise `header` is the token.
std::string_view presented_token(std::string_view authorization, std::string_view header);

class TokenClasses {
 public:
  static constexpr std::int64_t kPeriodNs = kSecond;
  static constexpr std::int64_t kInUseNs = 6 * kSecond;  // three polls of discovery

  TokenClasses(io::Host& host, const Config::Security& security);
  TokenClasses(const TokenClasses&) = delete;

  void begin() { begun_ = true; }
  bool known() const { return rounds_ > 0; }               // every file was read once
  const std::string& failure() const { return failure_; }  // of the first round; empty when it succeeded
  enum class Verdict : std::uint8_t { ok, unauthorized, unavailable };
  // `is_certified` says that the client's certificate alone would admit it to the NSQ port.
  Verdict check(TokenClass wanted, std::string_view presented, bool is_certified, Instant now);
  bool is_registry_token(std::string_view presented) const;  // the current one, or one that is still valid
  // Somebody still depends on the previous registry token, which a restart would make this Broker forget.
  bool previous_in_use(Instant now) const { return now < previous_in_use_until_; }

  void settle(Now now);  // starts a round when one is due
  void end() { begun_ = false; }
  Instant next_deadline() const { return begun_ && !reading_ ? next_at_ : Instant::never(); }

 private:
  struct Source {
    std::string_view scope;  // of the log lines
    std::optional<io::TokenFile> file;
  };
  enum : std::size_t { kPublish, kAdmin, kRegistry, kConsole, kSources };
  void on_step(io::Op& op);
  void go_on();
  void tell(const Source& source);

  io::Host& host_;
  const bool guards_http_, guards_receives_;
  io::Op op_;
  std::array<Source, kSources> sources_;
  io::PreviousTokens previous_registry_;
  Instant round_began_{}, previous_in_use_until_{};
  std::size_t at_ = 0;
  bool begun_ = false, reading_ = false;
  std::uint64_t rounds_ = 0;
  std::string failure_;
  Instant next_at_{};
};

// Classes that anybody may use: "publish,admin,registry,console" or a part of it; empty when every class has a file. The
// registry's routes take the console's token as well, so they are open only without either.
std::string open_token_classes(const Config::Security& security);

}  // namespace rq::broker
