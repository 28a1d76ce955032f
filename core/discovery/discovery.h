// The program rustqueue-discovery: every two seconds it asks all Brokers what they have, and it answers who has a Topic.
//
//  I1 Cycles never overlap; one that takes longer than the period is followed by the next at once. Long registries hold up none
//     for longer than kPatienceNs.
//  I2 What was learned of a Broker counts for kStaleNs after its last answer and no longer: an answer is right, or a 503. There
//     is none before every Broker was asked to the end.
//  I3 After SIGTERM it reports unready and serves on for the shutdown delay, because Kubernetes removes its endpoint only then.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/discovery/answers.h"
#include "core/discovery/catalog.h"
#include "core/discovery/external_listener.h"
#include "core/discovery/outbox.h"
#include "core/discovery/owners.h"
#include "core/discovery/poller.h"
#include "core/discovery/secret_watch.h"
#include "core/discovery/source.h"
#include "core/http/server.h"
#include "core/io/program.h"
#include "core/io/token_file.h"

namespace rq::discovery {

struct Options {
  std::string address = ":4161";
  Endpoints brokers;
  std::optional<KubeService> service;  // instead of `brokers`
  std::optional<std::string> registry_token_file;
  std::vector<std::string> fallback_token_files;  // for Brokers that have another registry token; a missing one is skipped
  std::vector<std::string> allowed_origins;
  Gateways gateways;
  std::int64_t shutdown_delay_ns = 0;
  std::optional<ExternalOptions> external{};
};

class Discovery final : public io::Program {
 public:
  static constexpr std::int64_t kPeriodNs = 2 * kSecond;
  static constexpr std::int64_t kStartNs = 200 * kMillisecond;  // instead, until a Broker has answered for the first time
  static constexpr std::int64_t kPatienceNs = 1'500 * kMillisecond;
  static constexpr std::int64_t kStaleNs = 5 * kSecond;
  static constexpr std::int64_t kGraceNs = 10 * kSecond;  // for answers that are on their way when it is stopped

  Discovery(io::Host& host, Options options);

  void start(Now now) override;
  void request_stop() override { stop_asked_ = true; }
  const io::End* ended() const override { return ended_ ? &*ended_ : nullptr; }
  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;

  const Catalog& catalog() const { return catalog_; }
  const Source& source() const { return source_; }
  const Owners& owners() const { return owners_; }
  const Poller& poller() const { return poller_; }
  bool ready() const { return source_ready_; }
  std::uint16_t port() const { return server_.port(); }

 private:
  enum class Step : std::uint8_t { waiting, looking, reading_token, polling };
  Instant next_expiry() const;  // of a silent Broker
  void begin_cycle(Now now);
  void read_token(Now now);
  void read_next_token();
  void on_token_step(io::Op&);
  void begin_polls();
  void log_stale_source();
  void log_duplicates();
  void end_cycle(Now now);
  void serve(Now now);
  void set_ready(bool ready);
  void look_after_end(Now now);
  View view() const;

  io::Host& host_;
  const Options options_;
  Catalog catalog_;  // before the server, whose long answers read it
  http::Server server_;
  SecretWatch secrets_;
  Outbox outbox_{server_};
  std::optional<ExternalListener> external_;
  Source source_;
  Poller poller_;
  Owners owners_;
  std::deque<io::TokenFile> tokens_;                 // the registry token, then the fallbacks
  std::size_t reading_ = 0;                          // which of them
  std::vector<io::PreviousTokens> previous_tokens_;  // of each of those files
  io::Op token_step_;
  bool token_lost_ = false;  // at the last reading
  Step step_ = Step::waiting;
  Instant next_cycle_{}, cycle_began_{};
  Instant polls_began_{};
  // The latest polls that a Broker answered began then. So answers end before the first Broker that was heard then is forgotten.
  std::optional<Instant> last_success_;
  bool source_ready_ = false;
  bool told_ = false;  // that it listens
  bool told_stale_ = false;
  std::map<std::uint64_t, std::vector<std::string>> told_duplicates_;
  bool stop_asked_ = false;
  std::optional<Instant> serve_until_;  // the end of the shutdown delay
  std::optional<Instant> stop_by_;
  std::optional<io::End> ended_;
  Histogram cycles_;
};

}  // namespace rq::discovery
