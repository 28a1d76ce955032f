// Reads the users file. A missing file is invalid, so that a lost mount neither opens the Broker nor locks everybody out.
#pragma once

#include <fmt/format.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/json_writer.h"
#include "core/broker/node/reloaded_file.h"
#include "core/users/users.h"

namespace rq::broker {

class UsersFile final : public ReloadedFile {
 public:
  UsersFile(io::Host& host, const std::optional<std::string>& path, users::FileParser parser)
      : ReloadedFile(host, "users file", path.value_or(""), users::kFileBytesMax), parser_(parser) {
    RQ_CHECK(!path || parser != nullptr);
  }

  std::optional<std::vector<users::User>> take_change() { return std::exchange(change_, std::nullopt); }

 private:
  void parse(std::string_view content) override { parsed_ = parser_(content); }
  std::string apply(bool missing) override {
    if (missing) return "it does not exist";
    if (!parsed_) return parsed_.error();
    host_.log.log(io::Level::info, "users_file_applied", fmt::format("file={} users={}", json_quoted(path_), parsed_->size()));
    change_ = std::move(*parsed_);
    return {};
  }
  void log_invalid() override { host_.log.log(io::Level::error, "users_file_invalid", "reason=" + json_quoted(error())); }

  const users::FileParser parser_;
  users::Parsed parsed_;
  std::optional<std::vector<users::User>> change_;
};

}  // namespace rq::broker
