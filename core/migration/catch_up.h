// Brings over what nsqd has accepted since the import, after a user went back to nsqd and then forward again. It works through
// the open Engine, before clients are served.
//
//  I1 Every message that is newer than the record is published to its Topic, so it reaches all Channels with a new timestamp.
//  I2 A name is created only if the record lacks it or it has newer messages. A name that was deleted here does not return.
//  I3 A Topic's progress is stored after each batch and before the next one, so an interruption repeats at most one batch.
//  I4 The record is replaced only after every publish has succeeded. Until then, each start tries what is left.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/migration/import_record.h"
#include "core/migration/topic_messages.h"
#include "core/queue/api/engine.h"

namespace rq::migration {

class CatchUp {
 public:
  CatchUp(Job& job, const Source& source, ImportRecord record, queue::Engine& engine, queue::WaiterId waiter);

  bool poll(Now now);  // true at the end
  bool awaits_answer() const { return asked_; }
  void on_answer(const queue::Outcome& outcome);
  // After a refusal or a failed step: the current Topic is left for the next start.
  void skip_topic(const std::string& reason);
  bool complete() const { return complete_; }

 private:
  enum class State : std::uint8_t { next_topic, read, resume, sort, plan, measure, names, publish, clean_up, recorded, done };
  struct Request {
    queue::Admin action;
    std::string channel;
  };
  const SourceTopic& topic() const { return source_.topics[job_.tally.topics_done]; }
  bool poll_topic(Now now);
  std::string progress_file() const;
  void resume();
  void save_progress();
  bool plan();
  void plan_names();
  bool publish(Now now);
  void send(Now now);
  void give_up(const std::string& reason);

  Job& job_;
  const Source& source_;
  const ImportRecord record_;
  queue::Engine& engine_;
  const queue::WaiterId waiter_;
  State state_ = State::next_topic;
  bool asked_ = false, complete_ = true, has_folder_ = false;
  std::optional<TopicMessages> messages_;
  // Of the current Topic:
  TopicProgress progress_;
  io::Stat progress_stat_;
  std::string progress_text_;
  bool unsaved_ = false;         // progress_ is ahead of its file
  std::vector<bool> has_newer_;  // each Channel's queue, and last the Topic's
  std::uint64_t bytes_ = 0;
  io::DiskUsage usage_;
  std::vector<Request> requests_;  // the next one last
  std::vector<Slice> batch_;
  Entry batch_last_, sent_last_;
  std::uint64_t batch_bytes_ = 0, sent_messages_ = 0, sent_bytes_ = 0;
  bool warned_ = false;
};

}  // namespace rq::migration
