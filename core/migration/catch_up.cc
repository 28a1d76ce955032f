#include "core/migration/catch_up.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/storage/format/sidecar.h"

namespace rq::migration {
namespace {
constexpr std::size_t kCatchUpBatchMax = 8'192;
constexpr std::uint64_t kBatchedMessageBytes = storage::kBatchItemBytes + storage::kMetadataEntryBytes;  // beside the body
}  // namespace

CatchUp::CatchUp(Job& job, const Source& source, ImportRecord record, queue::Engine& engine, queue::WaiterId waiter)
    : job_(job), source_(source), record_(std::move(record)), engine_(engine), waiter_(waiter) {
  job.tally.newest_ns = record_.newest_timestamp_ns;
}

bool CatchUp::poll(Now now) {
  for (; job_.tally.topics_done < source_.topics.size(); ++job_.tally.topics_done) {
    if (!poll_topic(now)) return false;
    state_ = State::next_topic;
  }
  messages_.reset();
  if (state_ == State::done) return true;
  if (std::exchange(state_, State::done) == State::recorded) {
    job_.disk.remove_tree(job_.target.in_root(kProgressFolder));
    return false;
  }
  if (!complete_) return true;
  state_ = State::recorded;
  storage::Script& script = job_.disk.new_script();
  script.replace_file(job_.target.in_root(kRecordFile), encode_import_record(record_of(source_, job_.tally.newest_ns)));
  script.start();
  return false;
}

bool CatchUp::poll_topic(Now now) {
  if (std::exchange(unsaved_, false)) {
    save_progress();
    return false;
  }
  switch (state_) {
    case State::next_topic:
      messages_.emplace(job_, topic(), record_.newest_timestamp_ns, &progress_);
      has_newer_.assign(topic().channels.size() + 1, false);
      bytes_ = 0;
      warned_ = false;
      state_ = State::read;
      job_.disk.stat(progress_file(), progress_stat_);
      return false;
    case State::read:
      state_ = State::resume;
      progress_text_.resize(job_.disk.missing() ? 0 : std::min(progress_stat_.bytes, storage::kJsonBytesMax));
      if (!progress_text_.empty()) job_.disk.read(progress_file(), 0, writable(progress_text_));
      return false;
    case State::resume:
      resume();
      state_ = State::sort;
      [[fallthrough]];
    case State::sort:
      if (!messages_->sort()) return false;
      state_ = State::plan;
      [[fallthrough]];
    case State::plan:
      if (!plan()) return false;
      state_ = State::measure;
      job_.disk.usage(job_.target.root(), usage_);
      return false;
    case State::measure:
      // The Engine takes a full volume for a storage fault. The limits that prevent it apply only to clients.
      if (bytes_ > 0 && !job_.fits(bytes_, usage_, "publishing")) return false;
      plan_names();
      messages_->rewind();
      state_ = State::names;
      [[fallthrough]];
    case State::names:
      if (!requests_.empty()) {
        asked_ = true;
        engine_.admin(requests_.back().action, topic().name, requests_.back().channel, waiter_, now);
        requests_.pop_back();
        return false;
      }
      state_ = State::publish;
      [[fallthrough]];
    case State::publish:
      if (!publish(now)) return false;
      state_ = State::clean_up;
      [[fallthrough]];
    case State::clean_up:
      return messages_->clean_up();
    case State::recorded:
    case State::done:
      break;
  }
  return true;
}

std::string CatchUp::progress_file() const { return job_.target.in_root(kProgressFolder) + "/" + to_hex(topic().name); }

void CatchUp::resume() {
  const auto stored = decode_progress(bytes_of(progress_text_));
  if (!stored && !progress_text_.empty())
    job_.warn(fmt::format("{}: {}. Messages of Topic {} may be published again", progress_file(), stored.error(), topic().name));
  progress_ = stored.value_or(TopicProgress{});
  progress_.resume(source_.fingerprint, job_.begun);
  for (const TopicProgress::Mark& mark : progress_.marks)
    job_.tally.newest_ns = std::max(job_.tally.newest_ns, job_.clamped(mark.timestamp_ns));
}

void CatchUp::save_progress() {
  storage::Script& script = job_.disk.new_script();
  if (!std::exchange(has_folder_, true)) {
    script.make_dir(job_.target.in_root(kProgressFolder));
    script.sync_dir(job_.target.root());
  }
  script.replace_file(progress_file(), encode_progress(progress_));
  script.start();
}

bool CatchUp::plan() {
  Pull pulled = messages_->next();
  for (; pulled == Pull::item; pulled = messages_->next()) {
    const SourceMessage& message = messages_->message();
    for (const SourceMessage::Copy& copy : message.copies)
      has_newer_[std::min<std::size_t>(copy.queue, has_newer_.size() - 1)] = true;
    bytes_ += kBatchedMessageBytes + message.first.body_bytes;
    job_.tally.newest_ns = std::max(job_.tally.newest_ns, job_.clamped(message.first.timestamp_ns));
  }
  return pulled == Pull::end;
}

// A name that this Broker has known keeps its own pause. The new names are saved once all requests have succeeded.
void CatchUp::plan_names() {
  using queue::Admin;
  const SourceTopic& source = topic();
  const auto learn = [&](const std::string& name) {
    if (std::ranges::binary_search(record_.names, name) || std::ranges::count(progress_.names, name) > 0) return false;
    progress_.names.push_back(name);
    return true;
  };
  for (std::size_t i = 0; i < source.channels.size(); ++i) {
    const NsqdChannel& channel = source.channels[i];
    const bool wanted = has_newer_[i] || has_newer_.back();
    if (!learn(source.name + ":" + channel.name) && (!wanted || engine_.has_channel(source.name, channel.name))) continue;
    if (channel.paused) requests_.push_back({Admin::pause_channel, channel.name});
    requests_.push_back({Admin::create_channel, channel.name});
  }
  const bool wanted = bytes_ > 0 || !requests_.empty();
  if (!learn(source.name) && (!wanted || engine_.has_topic(source.name))) return;
  if (source.paused) requests_.push_back({Admin::pause_topic, {}});
  requests_.push_back({Admin::create_topic, {}});
}

bool CatchUp::publish(Now now) {
  for (Slice body; !asked_;) {
    const Pull pulled = messages_->next_with_body(body);
    if (pulled == Pull::wait) return false;
    if (pulled == Pull::end) {
      send(now);
      return !asked_;
    }
    if (body.size() > job_.options.max_message_bytes) {
      give_up(fmt::format("a message of {} bytes is above queue.max_message_bytes", body.size()));
      continue;
    }
    if (batch_.size() == kCatchUpBatchMax || batch_bytes_ + body.size() > job_.options.bounds.write_bytes) send(now);
    if (state_ != State::publish) return false;
    batch_last_ = messages_->message().first;
    batch_bytes_ += body.size();
    batch_.push_back(Slice::copy_of(body.bytes()));  // The Engine's cache must not keep a whole window alive.
  }
  return false;
}

void CatchUp::send(Now now) {
  if (batch_.empty()) return;
  sent_messages_ = batch_.size();
  sent_last_ = batch_last_;
  sent_bytes_ = std::exchange(batch_bytes_, 0) + sent_messages_ * kBatchedMessageBytes;
  const queue::Outcome outcome =
      engine_.publish(topic().name, std::exchange(batch_, {}), 0, waiter_, now, queue::Engine::Source::nsqd);
  asked_ = true;
  if (!outcome.ok()) on_answer(outcome);
}

void CatchUp::on_answer(const queue::Outcome& outcome) {
  asked_ = false;
  const std::uint64_t messages = std::exchange(sent_messages_, 0), bytes = std::exchange(sent_bytes_, 0);
  if (!outcome.ok())
    return skip_topic(outcome.detail.empty() ? "the Topic or a Channel is fenced or over a limit" : outcome.detail);
  if (messages > 0) progress_.advance(sent_last_, job_.options.max_message_bytes);
  unsaved_ = requests_.empty();
  job_.tally.messages += messages;
  job_.tally.written_bytes += bytes;
}

void CatchUp::give_up(const std::string& reason) {
  complete_ = false;
  if (std::exchange(warned_, true)) return;
  job_.warn(fmt::format("newer messages of Topic {} stay in nsqd's files, and the next start tries them again: {}", topic().name,
                        reason));
}

void CatchUp::skip_topic(const std::string& reason) {
  if (state_ == State::recorded || state_ == State::done) {
    state_ = State::done;
    return job_.warn("all newer messages are published, but that could not be recorded in full: " + reason);
  }
  has_folder_ = false;  // Its creation may be what has failed.
  requests_.clear();
  give_up(reason);
  batch_.clear();
  batch_bytes_ = 0;
  state_ = State::clean_up;
}

}  // namespace rq::migration
