// What the Channels of one Topic must hold on each Broker, by what its administrator was told. Nobody consumes the Topic. The
// book does not know whether a Channel is ordinary or provisional on a Broker, because the same rules hold for both.
//
//  JB1 A Channel holds every message that was acknowledged after its creation on any Broker, until a command takes it from that
//     very Channel.
//  JB2 A message that an empty or a move has taken from a Channel does not return to it, except by its own redrive.
//  JB3 A redrive gives the other Channels nothing. Only a restart of that Broker excuses a second copy.
//  JB4 A pause that a Broker has confirmed lasts there until an unpause.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace rq::sim::ops {

class ChannelBook {
 public:
  const std::set<std::string>& channels() const { return channels_; }
  std::set<std::string> brokers() const;  // that have acknowledged a message

  void created(const std::string& channel) { channels_.insert(channel); }
  void deleting(const std::string& channel) { channels_.erase(channel); }
  void published(const std::string& broker, const std::string& body);
  void restarted(const std::string& broker);

  // The messages that this Broker has now may leave the Channel.
  void release(const std::string& broker, const std::string& channel);
  void emptied(const std::string& broker, const std::string& channel);

  // `ok` is false for a command that may take effect at any later time, or never.
  void moved(const std::string& channel, const std::string& body, bool ok);
  void redriving(const std::string& channel);
  void redriven(const std::string& channel, bool ok);

  // An empty `channel` stands for the Topic.
  void paused(const std::string& broker, const std::string& channel) { pauses_.emplace(broker, channel); }
  void unpausing(const std::string& channel);
  void unpause_failed(const std::string& channel) { may_unpause_.insert(channel); }  // it may still arrive
  bool must_be_paused(const std::string& broker, const std::string& channel) const {
    return pauses_.contains({broker, channel}) && !may_unpause_.contains(channel);
  }

  // Empty if a Channel may hold exactly these bodies on that Broker.
  std::string defect_of(const std::string& broker, const std::string& channel, const std::vector<std::string>& bodies) const;

 private:
  enum class Place : std::uint8_t {
    either,  // until the next empty
    held,
    gone,
    letter,
    unknown,  // for good
  };
  struct Message {
    std::string broker;
    std::map<std::string, Place> places{};  // by Channel; `either` if it is not here
    bool copied = false;                    // a redrive has begun
    bool copy_may_show = false;             // ... and the Broker has restarted since then
  };

  std::set<std::string> channels_, may_unpause_;
  std::set<std::pair<std::string, std::string>> pauses_;  // Broker and Channel
  std::map<std::string, Message> messages_;               // by body
};

}  // namespace rq::sim::ops
