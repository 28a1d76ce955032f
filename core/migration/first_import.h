// Builds a new data directory from nsqd's.
//
//  I1 The directory becomes a Broker's in one step, when everything in it is durable. A missing one is built as
//     NAME.importing and renamed. An existing one may be the root of a volume, so it is filled in place, and
//     FORMAT.importing is renamed to FORMAT.
//  I2 It removes only what an earlier import has left: NAME.importing, or the files that it writes beside a FORMAT.importing.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "core/migration/topic_import.h"

namespace rq::migration {

class FirstImport {
 public:
  // `present` lists the data directory if it exists. It has no FORMAT.
  FirstImport(Job& job, const Source& source, std::optional<std::span<const io::DirEntry>> present);
  bool poll();  // true at the end
  // After a failure or an interruption: polled until it returns true.
  bool undo();

 private:
  enum class State : std::uint8_t { check, clear, topics, files, commit, done };
  bool accepts();
  bool clear();
  void begin();
  void write_root_files();
  void commit();
  void warn();

  Job& job_;
  const Source& source_;
  const bool in_place_;
  bool ours_ = false;                      // What the directory holds may be removed.
  std::optional<std::string> in_the_way_;  // a file that an import would overwrite
  State state_ = State::check;
  unsigned cleared_ = 0;  // steps of clear() that have started
  std::optional<TopicImport> topic_;
};

}  // namespace rq::migration
