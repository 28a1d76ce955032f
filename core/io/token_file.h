// A secret in a file that is read again and again, so that a new one counts without a restart.
//
//  I1 After a reading that failed there is no token, never an old one.
//  I2 A comparison takes the same time wherever the two texts differ; only another length returns early.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/io/file_read.h"

namespace rq::io {

bool same_token(std::string_view a, std::string_view b);

// The token in the content of a file, without the blanks around it. The error is a literal that completes "token file PATH".
std::expected<std::string_view, const char*> parse_token(std::string_view content);

class TokenFile {
 public:
  static constexpr std::uint64_t kBytesMax = 64 * 1024;
  enum class Change : std::uint8_t { none, renewed, lost };

  explicit TokenFile(std::string path) : path_(std::move(path)) {}

  // One reading, as a step for a machine with one Op (core/io/file_read.h).
  void begin() { file_.begin(path_, kBytesMax); }
  bool poll(DiskCall call);

  const std::string& path() const { return path_; }
  const std::optional<std::string>& token() const { return token_; }  // without blanks around it; none of a file without one
  const char* defect() const { return defect_; }                      // why there is none, in the words of parse_token()
  Change change() const { return change_; }                           // by the latest reading

 private:
  std::string path_;
  FileRead file_;
  std::optional<std::string> token_;
  const char* defect_ = "has not been read";
  Change change_ = Change::none;
};

// The tokens that a file held before its current one. Pods receive a changed Secret at different times, and may skip a version
// of it, so both sides of the registry token keep using each replaced one for kOverlapNs.
class PreviousTokens {
 public:
  static constexpr std::int64_t kOverlapNs = 300 * kSecond;
  static constexpr std::size_t kTokensMax = 4;

  struct Replaced {
    std::string token;
    Instant until;
  };
  void observe(const TokenFile& file, Instant now);               // after each reading
  const std::vector<Replaced>& all() const { return replaced_; }  // the latest first

 private:
  std::string current_;
  std::vector<Replaced> replaced_;
};

}  // namespace rq::io
