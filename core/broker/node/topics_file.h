// Hands the topics file, or a directory of them, to the engine. A missing file is invalid, because a misspelt path would leave
// Topics without their Channels. Only in a Pod is it an empty one, since the operator removes it from the ConfigMap before the
// Pods are replaced.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/base/crc32c.h"
#include "core/broker/node/reloaded_file.h"
#include "core/config/config.h"
#include "core/declared/document.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

class TopicsFile final : public ReloadedFile {
 public:
  TopicsFile(io::Host& host, const Config& config, declared::FileParser parser, queue::Engine& engine);

  const std::string& doubt() const { return doubt_; }            // the first warning about the content in force
  bool take_change() { return std::exchange(changed_, false); }  // true once after the engine has got new declarations

 private:
  void parse(std::string_view content) override { parsed_ = parser_(content); }
  std::string apply(bool missing) override;
  void log_invalid() override;
  void begin_directory(std::optional<DirectoryRead>& read) const override;

  const declared::FileParser parser_;
  queue::Engine& engine_;
  const std::string dead_letter_suffix_;
  const std::uint64_t topics_max_;
  const std::uint64_t feature_level_;
  const bool in_pod_;
  declared::Parsed parsed_;
  std::string doubt_;
  bool changed_ = false;
};

inline constexpr std::string_view kTopicsFileMissing = "it does not exist; create it, or correct or unset queue.topics_file";

// Adds a warning if the file names more Topics than the Broker may have.
void warn_of_excess(declared::Document& document, std::uint64_t topics_max);

}  // namespace rq::broker
