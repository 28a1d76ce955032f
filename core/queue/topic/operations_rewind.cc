// The rewind of a Channel: its consumers are closed, its state is written anew, and a new lane takes the place of the old one.
//
//  I1 An ordinary checkpoint empties the WAL before the rewound one is written. Otherwise a replay would finish the messages
//     again. A crash therefore leaves the old state or the new one.
//  I2 The range is fixed in the step that starts the script. While an operation runs, nothing is collected, expired or dropped,
//     and no compaction records its holes; afterwards the new lane's floor protects the range.
#include <fmt/format.h>

#include <algorithm>

#include "core/queue/topic/operations.h"
#include "core/queue/topic/topic.h"
#include "core/storage/format/checkpoint.h"

namespace rq::queue {

Operations::Progress Operations::begin_rewind(Operation& operation, Now now) {
  Rewind& rewind = *operation.rewind;
  ChannelLane* lane = topic_.lane(operation.channel);
  if (lane == nullptr && !rewind.request.create && !topic_.provisional.contains(operation.channel))
    return answer(operation, {Code::channel_not_found, {}});
  if (!rewind.after) rewind.locate(shared_, topic_, now);
  if (!rewind.after || !rewind.weigh(topic_)) return Progress::waits;
  if (rewind.result.overfills && !rewind.request.dry_run) return answer(operation, rewind.refusal());
  if (!rewind.locate(shared_, topic_, now)) return Progress::waits;  // Messages may have gone during any wait.
  if (lane == nullptr) return create_rewound(operation, now);
  if (!lane->rewinding)
    if (const Outcome refused = rewind.gap_refusal(topic_, lane->channel()); !refused.ok()) return answer(operation, refused);
  if (!rewind.request.dry_run) {
    lane->removing = lane->rewinding = true;
    topic_.dispatcher.close_consumers(*lane);
    if (!lane->idle()) lane->pump(now);
    if (!lane->idle()) return Progress::waits;  // for its last commands, whose barrier marks the Topic
    // Messages whose letters are being stored are finished first, or the new lane would move them again.
    if (lane->letters.copying_through != 0) return Progress::waits;
  }
  rewind.count(topic_, operation.channel, lane, rewind.after.value_or(0));
  if (rewind.request.dry_run) return answer_rewind(operation);
  rewind.set_image(topic_, lane->channel());
  storage::Script& script = topic_.work.new_script(Work::operation);
  lane->add_retirement(script);
  lane->note_changed();  // The WAL may hold commands that its checkpoint has too.
  lane->add_checkpoint(script);
  script.replace_file(shared_.paths.checkpoint(topic_.name(), operation.channel), storage::encode_checkpoint(rewind.image));
  return start(script);
}

// The first durable Channel takes the whole unrouted backlog, since nobody else would ever get it.
Operations::Progress Operations::create_rewound(Operation& operation, Now now) {
  Rewind& rewind = *operation.rewind;
  if (!room_for_channel(operation.channel)) return answer(operation, {Code::channel_limit, "the Topic has 1024 Channels"});
  Position start = rewind.after.value_or(0);
  if (topic_.manifest->unrouted_from) start = std::min(start, topic_.retention.channel_start(false, now));
  if (const std::optional<Position> held = topic_.provisional.start_of(operation.channel))
    start = std::min(start, topic_.retention.view_floor(*held));
  rewind.count(topic_, operation.channel, nullptr, start);
  rewind.result.created = true;
  return rewind.request.dry_run ? answer_rewind(operation) : write_channels({new_channel(operation.channel, start)});
}

Operations::Progress Operations::finish_rewind(const Operation& operation) {
  const Rewind& rewind = *operation.rewind;
  if (rewind.result.created) {
    finish_create_channel({.channel = operation.channel});
  } else {
    topic_.dispatcher.mark(topic_.replace_lane(rewind.image));
  }
  shared_.host.log.log(io::Level::info, "channel_rewound",
                       fmt::format("topic={} channel={} reached_ms={} messages={} created={}", topic_.name(), operation.channel,
                                   rewind.result.reached_ms, rewind.result.messages, rewind.result.created));
  return answer_rewind(operation);
}

Operations::Progress Operations::answer_rewind(const Operation& operation) {
  if (operation.reply) shared_.events.admin.push_back({operation.reply.waiter(), {}, false, operation.rewind->result});
  return Progress::done;
}

}  // namespace rq::queue
