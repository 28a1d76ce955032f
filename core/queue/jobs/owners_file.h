// Saves what the Broker knows about the other owners, so that a restart costs no Channel its jobs or their order, and lifts no
// pause, even if those owners or discovery are away.
//
//  I1 The file has no Channel that is ordinary here, except for a pause that it has yet to inherit. So in a cluster whose Brokers
//     all have the same Channels, there is nothing to write.
//  I2 A provisional Channel is restored no later in its Topic than a new Channel would start. So a saved position that belongs to
//     an earlier Topic of the same name skips nothing.
#pragma once

#include "core/queue/jobs/side_file.h"
#include "core/storage/format/owners_file.h"

namespace rq::queue {

class OwnersFile final : public SideFile {
 public:
  OwnersFile(Shared& shared, const TopicTable& topics) : SideFile(shared, shared.paths.owners()), topics_(topics) {}

  void restore(Now now);  // once it is loaded and the bootstrap window is open, before anything is delivered or collected

  void advance(Now now) override;
  Instant next_deadline(Now now) const override;

 private:
  void on_looked_up(bool exists) override;
  std::optional<std::string> take(ConstBuf content) override;
  void on_written(bool succeeded) override;
  void restore_channel(const std::string& topic_name, const std::string& name, const storage::ChannelElsewhere& channel, Now now);
  storage::TopicsElsewhere image() const;
  void end_waits();

  const TopicTable& topics_;
  std::optional<storage::TopicsElsewhere> saved_;  // what the file has, if that is known
  std::uint64_t saving_ = 0;                       // Shared::owners_changes when the latest write began
  Instant write_at_{};
  bool restored_ = false;
};

}  // namespace rq::queue
