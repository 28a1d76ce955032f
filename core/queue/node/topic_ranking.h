// Topics in the order of a number, such as a deadline. Like the link of a WorkList, an entry removes itself when it is destroyed.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <utility>

namespace rq::queue {

// No process gives an id twice, so a Topic that is deleted and created again has another one.
enum class TopicId : std::uint64_t { none = 0 };

class TopicRanking {
 public:
  struct Place {
    std::int64_t key;
    TopicId topic;
    auto operator<=>(const Place&) const = default;
  };
  class Entry {
   public:
    Entry(TopicRanking& ranking, TopicId topic) : places_(ranking.places_), topic_(topic) {}
    Entry(const Entry&) = delete;
    ~Entry() { clear(); }

    bool listed() const { return place_.has_value(); }
    void set(std::int64_t key) {
      if (place_ && (*place_)->key == key) return;
      clear();
      place_ = places_.insert(places_.end(), {key, topic_});  // A new time is usually the latest.
    }
    void clear() {
      if (place_) places_.erase(*place_);
      place_.reset();
    }

   private:
    std::set<Place>& places_;
    const TopicId topic_;
    std::optional<std::set<Place>::iterator> place_;
  };

  bool empty() const { return places_.empty(); }
  std::size_t size() const { return places_.size(); }
  Place first() const { return *places_.begin(); }
  auto begin() const { return places_.begin(); }
  auto end() const { return places_.end(); }
  auto after(Place place) const { return places_.upper_bound(place); }
  auto first_above(std::int64_t key) const { return places_.upper_bound({key, TopicId{UINT64_MAX}}); }

 private:
  std::set<Place> places_;
};

}  // namespace rq::queue
