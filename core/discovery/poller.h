// Asks every Broker for its registry head, and for the whole registry where that says there is something new.
//
//  I1 A round is over when each Broker has answered for its head or failed to. Registries are long and may take longer than a
//     round: whose registry is on its way is not asked in the next one, and keep() says that it is there.
//  I2 At most kHeadsMax heads and kRegistriesMax registries are on their way, each on the one connection of its Broker, which is
//     kept between rounds. At most kReadingsMax registries become values at a time, on workers: lookups are answered meanwhile.
//  I3 A Broker that does not answer, or not with a registry, changes nothing in the catalog. That is logged when its reason is
//     new, and so is the end of it: a Broker that is down for a day costs two lines.
//  I4 Unless the endpoints are fresh, a token is sent only after GET /info has named an expected Broker in the same round.
//  I5 A request whose token is rejected is repeated with each of the fallback tokens in turn.
//  I6 A request whose connection breaks is repeated once, right away. A Broker expires after only two failed polls, and a reset
//     says little about its health.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/histogram.h"
#include "core/discovery/catalog.h"
#include "core/discovery/identities.h"
#include "core/discovery/volumes.h"
#include "core/http/client.h"

namespace rq::discovery {

class Poller {
 public:
  static constexpr std::size_t kHeadsMax = 128, kRegistriesMax = 32, kReadingsMax = 2;
  static constexpr std::int64_t kConnectNs = 300 * kMillisecond;
  static constexpr std::int64_t kRequestNs = 750 * kMillisecond;  // for a head; for silence before and within a registry
  static constexpr std::int64_t kRegistryNs = 4 * kSecond;        // for all of a registry

  // `domain` is the DNS name of the Brokers' Service, if they have one.
  Poller(io::Host& host, Catalog& catalog, std::string domain = {});
  ~Poller();  // at_rest()

  struct Round {
    std::vector<std::string> tokens{};  // the current one, then its fallbacks
    bool fresh = true;                  // the endpoints are known to belong to this queue
    std::uint16_t own_port = 0;         // It invites the Brokers to follow this discovery; 0: it doesn't.
  };
  void begin(const Endpoints& endpoints, Round round);
  bool asking() const { return !waiting_.empty() || heads_ > 0; }
  bool reading() const { return !registries_.empty(); }
  std::size_t answered() const { return answered_; }  // since begin()
  // Of the endpoints that were given last, each has answered since forget(), or failed to twice: one lost connection makes nobody
  // look gone.
  bool asked_all() const { return asked_.size() == endpoints_; }
  void forget() { asked_.clear(), failed_.clear(); }
  void keep(Now now);  // in the catalog, whose registry is on its way
  Volumes& volumes() { return volumes_; }

  // --- the turn
  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const;
  void stop();
  bool at_rest() const;

  const Histogram& durations() const { return durations_; }  // of one Broker's head and registry, failures included
  std::uint64_t failures() const { return failures_; }

 private:
  struct Registry;  // on its way
  enum class Document : std::uint8_t { info, head, registry };
  struct Poll {
    std::string endpoint;
    Instant began;
    Document document = Document::head;
    Registry* registry = nullptr;  // for Document::registry
    std::size_t token = 0;         // its index in Round::tokens
    bool repeated = false;         // after a broken connection
  };
  using Registries = std::map<std::string, std::unique_ptr<Registry>, std::less<>>;  // by endpoint

  void serve(Now now);
  void ask(Poll poll, Now now);
  void on_failure(Poll poll, const http::CallFailure& failure, Now now);
  void on_response(Poll poll, int status, Slice body, Now now);
  void on_info(Poll poll, int status, const Slice& body, Now now);
  void on_head(const Poll& poll, int status, const Slice& body, Now now);
  void on_registry(const Poll& poll, int status, Slice body, Now now);
  void read_registries(Now now);
  void take(Registry& registry, Now now);
  void end(const std::string& endpoint, Instant began, Now now);
  void fail(const std::string& endpoint, Instant began, std::string why, Now now);
  void over(const std::string& endpoint, Instant began, Now now);

  io::Host& host_;
  Catalog& catalog_;
  http::Client client_;
  Identities identities_;
  Volumes volumes_{catalog_};
  Round round_;
  std::vector<std::string> waiting_;  // for their heads; the last is next
  std::map<http::CallId, Poll> polls_;
  std::size_t heads_ = 0;  // those of them that do not fetch a registry
  Registries registries_;
  std::deque<Registry*> wanted_;                              // not asked for yet
  std::deque<Registry*> readings_;                            // here, as text
  std::size_t endpoints_ = 0;                                 // that were given last
  Endpoints asked_, failed_;                                  // of them
  std::map<std::string, std::string, std::less<>> troubles_;  // endpoint: the reason that was logged
  std::size_t answered_ = 0;
  std::uint64_t failures_ = 0;
  Histogram durations_;
};

}  // namespace rq::discovery
