// Writes the files of one Topic. A first pass over the sorted messages plans the log and the Channels without reading a body, so
// a refusal comes before the writing. The second pass copies the bodies. When it has ended, the Topic's directory is durable.
#pragma once

#include <cstdint>

#include "core/migration/channel_marks.h"
#include "core/migration/log_writer.h"

namespace rq::migration {

class TopicImport {
 public:
  TopicImport(Job& job, const SourceTopic& topic);
  bool poll();  // true at the end

 private:
  enum class State : std::uint8_t { sort, plan, begin, copy, clean_up, channels, done };
  bool plan();
  bool accepts_plan();
  void make_directories();
  bool copy();
  void write_channel();
  void write_manifest();

  Job& job_;
  const SourceTopic& topic_;
  State state_ = State::sort;
  TopicMessages messages_;
  ChannelMarks marks_;
  LogPlan plan_;
  LogWriter log_;
  io::DiskUsage usage_;
  std::size_t channel_ = 0;
};

}  // namespace rq::migration
