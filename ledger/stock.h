// One Topic's stock of messages, as a user counts it who waits for each answer. The count is exact, and knows nothing of files.
//
//  S1 Each Channel has exactly the messages that it was given and that no rule here has taken.
//  S2 A publish is refused, and messages are dropped, only once the backlog has reached the limit. Neither fails to happen then.
//  S3 Only a publish drops. It takes the oldest, leaves seven eighths of the limit less one message, and spares itself.
//     A later Channel's window is shortened if, and only if, it would overfill a Topic that drops.
//  S4 Under drop_oldest, a rewind or a redrive fills three quarters of the limit at most, and is refused for nothing else.
//  S5 History is owed unless space was short or a TTL took it. A shortened history is owed for another hour.
//  S6 Every count that a command announces is what then happens.
//  S7 A redriven copy belongs to its Channel, and a rewound message starts again. A cancelled one does not come back.
//  S8 A ready ephemeral consumer gets every new message. Where such consumers consume, a message stays until one has finished it.
//  S9 The order of delivery, the counters and the files are as the manual says.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace rq::ledger {

class Stock {
 public:
  using Ref = std::size_t;  // Messages are numbered in the order in which they were stored.
  struct Item {
    std::string body;
    std::int64_t sent_ms = 0, due_ms = 0;
    std::string only_for = {};                 // the Channel of a redriven copy
    std::set<std::string> cancelled_for = {};  // The empty name stands for all Channels.

    bool is_cancelled(const std::string& channel) const { return cancelled_for.contains("") || cancelled_for.contains(channel); }
  };
  struct Unfinished {
    std::int64_t due_ms = 0;
    bool attempted = false;
  };
  using Channel = std::map<Ref, Unfinished>;
  struct Terms {
    std::uint64_t limit_bytes = 0;
    bool drop_oldest = false;
    std::int64_t keep_ms = 0;
  };
  struct Replay {
    std::string channel;
    std::int64_t since_ms = 0;
    std::uint64_t messages = 0, depth = 0;  // as announced
  };

  bool counts_gaps = true;                            // Below feature level 3, so does all that follows an unfinished message.
  std::map<std::string, Channel> channels{{"", {}}};  // Without any other, "" has the unrouted messages.
  std::string finding;                                // the first one

  const std::vector<Item>& items() const { return items_; }
  const Terms& terms() const { return terms_; }
  std::set<Ref> backlog() const;
  void expect(bool holds, const std::string& otherwise);

  void declared(const Terms& terms, std::int64_t edited_ms);
  void pass_time(std::int64_t now_ms);
  void store(const Item& item);
  void published(const std::vector<Item>& batch, std::uint64_t dropped);
  void publish_refused();
  void redriven(const std::vector<Item>& copies, const Item* left_behind);
  void channel_created(const std::string& name, std::uint64_t depth, std::uint64_t cut = 0);  // `cut` from its window
  void cancelled(Ref ref, const std::string& channel) { items_[ref].cancelled_for.insert(channel); }
  void channel_deleted(const std::string& name);
  void replayed(const Replay& replay, bool refused);
  void expired_before(std::int64_t cutoff_ms);
  void evicted(std::uint64_t oldest, std::int64_t now_ms);  // so many of all that were ever stored
  // Returns the bytes of the history that a new Channel can no longer reach.
  std::uint64_t space_was_short(std::uint64_t reachable, std::int64_t now_ms);

 private:
  // A message takes its body and 20 bytes, and 52 more unless it shares them with others of its publish.
  struct Bytes {
    std::uint64_t least = 0, most = 0;
    void add(const Item& item) {
      least += item.body.size() + 20;
      most += item.body.size() + 72;
    }
  };
  struct Grace {
    std::int64_t keep_ms, until_ms;
  };
  Bytes backlog_bytes() const;
  bool drops() const { return terms_.limit_bytes > 0 && terms_.drop_oldest; }
  std::vector<Ref> newest_first(const std::string& channel, std::int64_t since_ms) const;
  Channel& route_to(const std::string& name);

  std::vector<Item> items_;
  Terms terms_;
  std::vector<Grace> graces_;
  std::int64_t history_from_ms_ = 0;
};

}  // namespace rq::ledger
