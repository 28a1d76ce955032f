// The budget of message metadata: 64 bytes for each message of an active tail, 65,536 for a cached page of a sealed segment. A
// request that does not fit waits while the largest tails are sealed; it is never refused.
//
//  I1 After every append tails <= limit - one page, but for a single request larger than that: it is appended when there is no
//     tail at all, and its segment is sealed at once.
//  I2 Requests are admitted in the order in which their Topics asked, so that a large one is not overtaken for ever.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "core/queue/node/topic_ranking.h"
#include "core/queue/node/work_list.h"

namespace rq::queue {

class Topic;

class MetadataBudget {
 public:
  static constexpr std::uint64_t kMessageBytes = 64;

  // What the budget knows of one Topic; a member of the Topic.
  class Tail {
   public:
    // The budget marks the Topic by adding `mark` to `dirty`.
    Tail(MetadataBudget& budget, TopicId topic, WorkList<Topic>& dirty, WorkList<Topic>::Link& mark)
        : budget_(budget), topic_(topic), dirty_(dirty), mark_(mark) {}
    ~Tail();
    bool sealing() const { return sealing_; }              // It was asked to seal.
    bool waiting() const { return waiting_.is_linked(); }  // It has a request that was not admitted.

   private:
    friend class MetadataBudget;
    void mark() { dirty_.add(mark_); }

    MetadataBudget& budget_;
    const TopicId topic_;
    WorkList<Topic>& dirty_;
    WorkList<Topic>::Link& mark_;
    WorkList<Tail>::Link waiting_{*this}, grown_{*this};
    std::uint64_t messages_ = 0;
    std::uint64_t ranked_as_ = 0;  // its key in by_size_
    bool sealing_ = false;
  };

  // `bytes` is storage.message_index_cache_bytes, at least 65,536.
  explicit MetadataBudget(std::uint64_t bytes);

  // The active segment of the Topic holds that many messages now.
  void set_active(Tail& tail, std::uint64_t messages);
  // A request of so many messages wants to be appended. False: it has to wait; the Topic is marked when it should ask again.
  bool admit(Tail& tail, std::uint64_t messages);
  // The Topic was just appended to: it seals its segment if tails are above their share now.
  void after_append(Tail& tail);
  // Its request was dropped.
  void leave(Tail& tail);
  // Seals until the tails are within their share: what was recovered may be above it.
  void shrink() { seal_for(0); }
  // Asks the Topic to seal its tail, which has messages and is not being sealed yet.
  void seal(Tail& tail);

  std::uint64_t active_bytes() const { return active_ * kMessageBytes; }
  // What tails leave for cached pages, in bytes.
  std::uint64_t left_for_pages() const;

 private:
  bool fits(std::uint64_t tails, std::uint64_t messages) const;
  void seal_for(std::uint64_t messages);
  void unrank(Tail& tail);
  void wake();

  std::uint64_t bytes_;
  std::uint64_t active_max_;                                    // messages
  std::uint64_t active_ = 0;                                    // messages
  std::uint64_t sealing_ = 0;                                   // of these, in tails that are being sealed
  std::map<std::pair<std::uint64_t, TopicId>, Tail*> by_size_;  // the other tails, by their messages
  WorkList<Tail> grown_;                                        // Ranking them is put off until one has to be sealed.
  WorkList<Tail> waiting_;
};

}  // namespace rq::queue
