// The structural operations on one Topic: create, delete, empty, pause, configure, and the Channel's side of SUB. They run in
// order of arrival. One that changes files has a begin, which starts its script, and a finish after that script.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/queue/node/reply_to.h"
#include "core/queue/topic/id_search.h"
#include "core/queue/topic/rewind.h"
#include "core/storage/write/script.h"

namespace rq::queue {

struct Operation {
  Admin action = Admin::create_topic;
  bool subscribe = false;  // create the Channel when missing, then attach
  std::string channel{};
  ReplyTo reply{};
  SubscribeOptions options{};
  DeliveryPolicy policy{};  // configure_topic
  bool create_missing = false;
  bool changed = false;               // this operation has made the Topic, or has changed its policy
  bool if_unused = false;             // delete_topic: only if there is no Channel by then
  bool if_provisional = false;        // create_channel: only if it is still provisional by then
  bool handed_over = false;           // delete_channel: it goes on existing on other Brokers
  bool takes_letters = false;         // empty_topic: for a redrive or a purge, which provisional Channels do not stop
  std::optional<IdSearch> tail = {};  // empty_topic, empty_channel: newer messages stay
  bool inherited = false;             // pause_topic, pause_channel: only if the pause is still pending by then
  bool declared = false;              // The topics file asks for it. As create_channel, it stands for all declared Channels.
  bool managed = false;               // It has passed the fences and the declarations, and has a revision of its own.
  std::unique_ptr<Rewind> rewind{};   // rewind_channel
  bool keeps_policy = false;          // configure_topic: the manifest only records where the policy comes from
  std::optional<std::uint64_t> owners_change{};  // An unpause waits until this one of Shared::owners_changes is saved.

  void answer(Events& events, const Outcome& outcome) const {
    subscribe ? reply.answer(events.subscribed, outcome) : reply.answer(events.admin, outcome);
  }
  bool creates_topic() const {  // if that is missing
    if (subscribe) return !options.live_feed && options.creates_channel;
    return create_missing || action == Admin::create_topic || action == Admin::create_channel;
  }
};

class Operations {
 public:
  Operations(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  void add(Operation operation);
  void make_ordinary(const std::string& channel);  // if it is provisional
  void pump(Now now);
  bool running() const { return running_.has_value(); }
  std::string_view running_channel() const { return running_ ? running_->channel : std::string_view(); }
  bool idle() const;
  bool configuring() const;  // A change of the policy waits or runs.
  void fail_all(const Outcome& outcome);
  // Those that came after the deletion. They go to a new Topic of the same name.
  std::deque<Operation> take_waiting() { return std::move(queue_); }

 private:
  enum class Progress : std::uint8_t {
    done,    // it is answered, or its Channel's WAL will answer it
    waits,   // it has to begin again when the Topic is marked
    writes,  // its script runs
  };
  Progress begin(Operation& operation, Now now);
  Progress finish(Operation& operation, Now now);
  Code refusal_of(const Operation& operation, Now now) const;
  Progress answer(const Operation& operation, const Outcome& outcome = {});
  static Progress start(storage::Script& script);
  void bump_revision(const Operation& operation);
  void log_discard(std::string_view action, const Operation& operation, std::uint64_t messages);
  bool decide_pause(const Operation& operation);
  bool hold_could_return(Operation& unpause);
  std::optional<Position> emptied_through(Operation& operation);

  // --- operations_topic.cc
  Progress begin_delete_topic(const Operation& operation, Now now);
  Progress finish_delete_topic(const Operation& operation);
  Progress begin_empty_topic(Operation& operation);
  Progress begin_pause_topic(const Operation& operation);
  Progress finish_pause_topic(const Operation& operation);
  Progress begin_configure(Operation& operation, Now now);
  Progress finish_configure(Operation& operation, Now now);
  Progress answer_configure(const Operation& operation, Now now);

  // --- operations_channel.cc
  Progress begin_create_channel(const Operation& operation, Now now);
  Progress finish_create_channel(const Operation& operation);
  bool begin_declared_channels(Now now);
  Progress finish_declared_channels();
  storage::ChannelImage new_channel(const std::string& name, Position start);
  Progress create_durable(const std::vector<std::string>& names, Position start, Now now);
  Progress write_channels(const std::vector<storage::ChannelImage>& images);
  bool room_for_channel(const std::string& name) const;
  Progress enter_channel(const Operation& operation, ChannelLane& lane);
  Progress begin_delete_channel(const Operation& operation, Now now);
  Progress finish_delete_channel(const Operation& operation, Now now);
  void note_deletion(const Operation& operation, Now now);
  Position new_boundary(Now now);
  Progress empty_channel(Operation& operation, Now now);
  Progress pause_channel(const Operation& operation, Now now);
  Progress commit(const Operation& operation, ChannelLane& lane, const std::optional<storage::WalCommand>& command, Now now);

  // --- operations_rewind.cc
  Progress begin_rewind(Operation& operation, Now now);
  Progress create_rewound(Operation& operation, Now now);
  Progress finish_rewind(const Operation& operation);
  Progress answer_rewind(const Operation& operation);

  Shared& shared_;
  Topic& topic_;
  std::optional<Operation> running_;  // between its begin and its finish
  std::deque<Operation> queue_;
  std::vector<std::string> creating_;  // the declared Channels whose files are being written
};

}  // namespace rq::queue
