// Who may change something right now. A browser unlocks for a fixed time; before each change it gets a token for exactly that
// change. All of it is in memory: when the program starts again everybody is locked.
//
//  I1 A token is used once, whatever comes of it.
//  I2 At most kSessionsMax sessions, and kTokensMax tokens in each: one more takes the place of the one that ends first.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/time.h"
#include "core/base/token_source.h"
#include "core/manage/rules.h"

namespace rq::manage {

struct Person {
  std::string name, address, agent;
};

struct Session {
  std::string id, csrf;
  std::string user;  // whom a proxy vouched for
  std::int64_t expires_ms = 0;
};

class Sessions {
 public:
  static constexpr std::size_t kSessionsMax = 1'024, kTokensMax = 64;
  static constexpr std::int64_t kTokenNs = 60 * kSecond;

  // `seed`: nobody can guess it.
  Sessions(std::string seed, std::int64_t session_ns) : texts_(std::move(seed)), session_ns_(session_ns) {}

  const Session& open(std::string user, Now now);
  void close(std::string_view id);
  // Null: it never was, or is over, or is that of somebody else.
  const Session* find(std::string_view id, std::string_view user, Now now) const;

  std::string promise(const Session& session, Offer offer, Now now);  // the token
  struct Taken {
    Offer offer;
    Instant ends;
  };
  std::optional<Taken> take(const Session& session, std::string_view token, Now now);

  std::size_t size() const { return sessions_.size(); }
  std::size_t tokens(const Session& session) const { return sessions_.find(session.id)->second.tokens.size(); }

 private:
  struct Open {
    Instant ends{};
    Session facts;
    std::map<std::string, Taken, std::less<>> tokens;
  };

  TokenSource texts_;
  const std::int64_t session_ns_;
  std::map<std::string, Open, std::less<>> sessions_;
};

// Takes as long for a wrong text as for the right one.
bool equal_secretly(std::string_view a, std::string_view b);

}  // namespace rq::manage
