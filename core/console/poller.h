// Asks every Broker for the head of what it observes, and for all of it where that says there is something new or the last one
// is old.
//
//  I1 A round is over when each Broker has answered or failed. A Broker has kRequestNs for each of the two documents, so one that
//     hangs costs its own answer alone.
//  I2 A Broker that does not have the latest fences gets them first, so what it says then is what holds with them.
//  I3 At most kBrokersMax are asked at a time, each on one connection that is kept between rounds. At most kCatalogsMax long
//     documents are here or on their way; they become values one after another, on a worker.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/admin/broker_client.h"
#include "core/console/snapshot.h"
#include "core/manage/fences.h"

namespace rq::console {

class Poller {
 public:
  static constexpr std::size_t kBrokersMax = 32, kCatalogsMax = 4;
  static constexpr std::int64_t kConnectNs = 500 * kMillisecond, kRequestNs = 1'500 * kMillisecond;
  static constexpr std::int64_t kFencesNs = 15 * kSecond;  // a Broker writes them to its disk

  Poller(io::Host& host, std::int64_t refresh_ns);

  // `fences`: names that nobody may use; null: this Console does not manage them.
  void begin(const std::vector<Place>& places, std::string_view token, const manage::Fences* fences, Now now);
  void expire_catalogs();  // The next round reads every catalog again.
  // The next round reads this one's again. It has an effect once in a refresh period, so it at most doubles the Broker's work.
  void hasten_catalog(std::string_view name, Now now);
  bool asking() const { return left_ > 0; }
  std::vector<Heard> take();  // once, behind a round; one for each place, in their order

  // --- the turn
  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const { return client_.next_deadline(); }
  void stop();
  bool at_rest() const { return client_.at_rest() && !reading_.in_flight; }

  std::uint64_t failures() const { return failures_; }
  std::uint64_t catalogs() const { return catalogs_; }  // that were read

 private:
  // What decides whether a catalog is still current.
  struct Known {
    std::string identity, address, version, start_id;
    std::uint64_t revision = 0;
    std::optional<Instant> at;  // when its round began; nothing: it has expired
    std::uint64_t fences = 0;   // that it was given; 0: none
    bool unmanaged = false;     // and did not want
    Instant hasten_from{};
  };
  struct Question {
    enum class What : std::uint8_t { head, fences, catalog } what;
    std::size_t place;
  };
  struct Document {
    std::size_t place = 0;
    Slice text;
    std::expected<Catalog, std::string> value;
  };

  void serve();
  void ask(Question question);
  void on_fences(std::size_t place, int status);
  void on_head(std::size_t place, int status, const Slice& body);
  void on_catalog(std::size_t place, int status, Slice body);
  void read_next();
  bool lacks_fences(const Place& place, const Head& head) const;
  bool is_current(const Place& place, const Head& head) const;
  void end(std::size_t place);
  void fail(std::size_t place, std::string why);

  io::Host& host_;
  const std::int64_t refresh_ns_;
  admin::BrokerClient client_;
  std::string token_;
  std::uint64_t fences_ = 0;  // of this round
  Slice fences_text_;
  std::vector<Place> places_;
  Instant began_;  // the round
  std::vector<Heard> heard_;
  std::size_t left_ = 0, busy_ = 0, next_ = 0;                // of the places: without an answer; asked; to be asked
  std::vector<Question::What> asked_;                         // by place: what its request in flight is for
  std::deque<Question> wanted_;                               // fences and catalogs
  std::size_t coming_ = 0;                                    // of these
  std::map<std::string, Known, std::less<>> known_;           // by name
  std::map<std::string, std::string, std::less<>> troubles_;  // name: the reason that was logged
  std::deque<Document> documents_;                            // the first is with the worker
  io::Op reading_;
  bool begun_ = false;  // the first one is, or was
  std::uint64_t failures_ = 0, catalogs_ = 0;
};

}  // namespace rq::console
