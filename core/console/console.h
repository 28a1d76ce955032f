// The program rustqueue-console: every few seconds it looks at a cluster, and it shows people what that looks like.
//
//  I1 Rounds never overlap; one that takes longer than the period is followed by the next at once.
//  I2 It observes: without `management` nothing is written to a Broker or to Kubernetes. No body is ever read.
//  I3 When a round fails, what is known stays and says that it is not complete.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/histogram.h"
#include "core/console/answers.h"
#include "core/console/files.h"
#include "core/console/inquiries.h"
#include "core/console/letters.h"
#include "core/console/management.h"
#include "core/console/pages.h"
#include "core/console/poller.h"
#include "core/console/sender.h"
#include "core/console/source.h"
#include "core/http/server.h"
#include "core/io/program.h"
#include "core/io/token_file.h"

namespace rq::console {

struct Options {
  std::string address = ":4180";
  std::string name = "rustqueue";    // of the RustQueue object
  std::vector<std::string> brokers;  // "host:port"
  std::optional<KubeQueue> queue;    // instead of `brokers`
  std::optional<std::string> token_file;
  std::string folder = "/usr/share/rustqueue-console";  // of the web page
  std::string base_path;                                // "" or "/queue"
  bool management_wanted = false;                       // it is told where there is none
  std::optional<ManagementOptions> management;          // what people may change
  std::int64_t period_ns = 2 * kSecond, refresh_ns = 30 * kSecond, history_ns = 900 * kSecond;
  std::uint64_t grace_seconds = diagnosis::Options{}.grace_seconds;  // before a backlog is an anomaly
};

class Console final : public io::Program {
 public:
  static constexpr std::int64_t kStaleNsMin = 10 * kSecond;     // or three periods, if that is longer
  static constexpr std::int64_t kHurryNs = 250 * kMillisecond;  // between rounds while a change goes on
  static constexpr std::int64_t kGraceNs = 5 * kSecond;         // for answers that are on their way when it is stopped
  static constexpr std::int64_t kBodyNs = 10 * kSecond;
  static constexpr std::uint64_t kBodyBytesMax = 2 << 20;

  Console(io::Host& host, Options options);

  void start(Now now) override;
  void request_stop() override { stop_asked_ = true; }
  const io::End* ended() const override { return ended_ ? &*ended_ : nullptr; }
  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;

  std::uint16_t port() const { return server_.port(); }

 private:
  static constexpr std::uint64_t kPageCheck = UINT64_MAX;  // the id of the Console's own request for its page, at the start

  enum class Step : std::uint8_t { waiting, looking, reading_token, token_read, polling, drawing };
  struct Waiting {
    enum class For : std::uint8_t { snapshot, file, clients, change } what = For::snapshot;
    bool gzip = false;
    bool with_stamp = false;  // of a snapshot
    std::string tag;          // of what the browser has: a file, or the Topics
  };

  // --- the round
  void begin_round(Now now);
  void read_token(Now now);
  void on_token_step(io::Op&);
  void begin_polls(Now now);
  bool polling() const;
  Instant round_due() const;
  void draw(Now now, std::string failure);
  void end_round(Now now);
  void go_on(Now now);

  // --- answers
  void serve(Now now);
  void on_request(http::ExchangeId id, Now now);
  void answer_snapshots();
  void answer_files();
  void answer_inquiries();
  void manage(http::ExchangeId id, const Asked& asked, Now now);
  std::optional<http::Response> route_change(http::ExchangeId id, ManageRoute route, Now now);
  void answer_changes();
  BrokerAccess broker_access() const;
  bool fresh(Now now) const;
  std::string metrics() const;

  void look_after_end(Now now);

  io::Host& host_;
  const Options options_;
  http::Server server_;
  Sender sender_;
  Source source_;
  Poller poller_;
  Pages pages_;
  Files files_;
  Inquiries inquiries_;
  std::optional<Guard> guard_;  // for the next two
  std::optional<Management> management_;
  std::optional<Letters> letters_;
  std::optional<io::TokenFile> token_;
  io::Op token_step_;
  Step step_ = Step::waiting;
  bool failed_ = false;  // this round
  std::string trouble_;  // that was logged
  Instant next_round_{}, round_began_{};
  std::uint64_t fences_ = 0;  // that Brokers get in this round
  std::optional<Instant> last_success_;
  std::map<http::ExchangeId, Waiting> waiting_;
  bool told_ = false;  // that it listens
  bool stop_asked_ = false;
  std::optional<Instant> stop_by_;
  std::optional<io::End> ended_;
  Histogram rounds_;
  std::uint64_t failures_ = 0;  // of rounds
};

}  // namespace rq::console
