// What an auth server said a client may do: its document, checked and compiled. An entry without a Topic matches every one, one
// without permissions grants nothing but counts. The grants of a user of the users file take the same form.
//
//  I1 Limits: 256 authorizations, 256 patterns, 4,096 bytes a pattern, 65,536 of all, a compiled automaton within 256 KiB; one
//     more makes the document invalid. Matching is linear in the name, whatever the pattern.
//  I2 Shared by sessions and the cache through AuthGrants::Ref; counts are plain, grants never leave their shard.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/broker/peers/auth_document.h"
#include "core/users/users.h"

namespace re2 {
class RE2;
}

namespace rq::broker {

class AuthGrants {
 public:
  static constexpr std::size_t kEntriesMax = AuthDocument::kEntriesMax, kPatternsMax = AuthDocument::kPatternsMax;
  static constexpr std::size_t kPatternBytesMax = 4'096, kPatternBytesTotalMax = 65'536;
  static constexpr std::int64_t kAutomatonBytesMax = 256 * 1024;

  enum class Permission : std::uint8_t { subscribe, publish };

  class Ref {
   public:
    Ref() = default;
    explicit Ref(AuthGrants* grants) : grants_(grants) { hold(); }
    Ref(const Ref& other) : grants_(other.grants_) { hold(); }
    Ref(Ref&& other) noexcept : grants_(std::exchange(other.grants_, nullptr)) {}
    Ref& operator=(Ref other) noexcept {
      std::swap(grants_, other.grants_);
      return *this;
    }
    ~Ref();
    explicit operator bool() const { return grants_ != nullptr; }
    const AuthGrants* operator->() const { return grants_; }
    const AuthGrants& operator*() const { return *grants_; }

   private:
    void hold() {
      if (grants_ != nullptr) ++grants_->refs_;
    }
    friend class AuthGrants;
    AuthGrants* grants_ = nullptr;
  };

  // The error says what is wrong with the document, for the log.
  static std::expected<Ref, std::string> parse(std::string_view json);
  static Ref of_user(users::User user, std::string dead_letter_suffix);
  ~AuthGrants();

  // A publish is asked about with an empty Channel.
  bool allows(Permission permission, std::string_view topic, std::string_view channel) const;
  bool empty() const { return count() == 0; }  // a definite denial
  const users::User* user() const { return user_ ? &*user_ : nullptr; }
  static std::string grant_text(Permission permission, std::string_view topic, std::string_view channel);  // for a denial

  const std::string& identity() const { return identity_; }
  const std::string& identity_url() const { return identity_url_; }
  std::size_t count() const { return user_ ? user_->publish.size() + user_->subscribe.size() : entries_.size(); }
  std::int64_t ttl_seconds() const { return ttl_seconds_; }     // at least 1
  std::uint64_t memory_bytes() const { return memory_bytes_; }  // what they are charged

 private:
  struct Entry {
    bool subscribe = false, publish = false;
    std::unique_ptr<re2::RE2> topic;
    std::vector<std::unique_ptr<re2::RE2>> channels;
  };
  struct Compiler;
  AuthGrants();

  std::uint32_t refs_ = 0;
  std::int64_t ttl_seconds_ = 0;
  std::string identity_, identity_url_;
  std::vector<Entry> entries_;
  std::optional<users::User> user_;  // instead of entries
  std::string dead_letter_suffix_;
  std::uint64_t memory_bytes_ = 0;
};

}  // namespace rq::broker
