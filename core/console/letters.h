// The routes through which browsers list, retry and discard a Channel's dead letters, which the page calls failed jobs, and
// release its blocked keys:
//
//   list -> preview: a token for exactly these jobs -> apply: the change starts -> progress, until it has ended
//
//  I1 A token starts at most one change, and only in the session that asked for it. A repeat, as after a lost response,
//     gets that same change.
//  I2 A preview of "all" pins each Broker's tail as the page's list has shown it, so a job that fails afterwards is not part
//     of it. A preview therefore cannot become outdated, and lasts as long as its session.
//  I3 Errors and keys are read or searched only for an unlocked session, and each page that shows some is logged.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "core/base/token_source.h"
#include "core/console/answers.h"
#include "core/console/guard.h"
#include "core/console/letter_changes.h"
#include "core/console/letter_reads.h"
#include "core/console/letters_shown.h"

namespace rq::console {

class Letters {
 public:
  static constexpr std::size_t kPreviewsMax = 256;  // One more replaces the oldest.

  Letters(io::Host& host, const Guard& guard, const std::string& seed);

  // Nothing: the response comes by next().
  std::optional<http::Response> ask(std::uint64_t id, ManageRoute route, const Incoming& incoming, const BrokerAccess& access,
                                    Now now);
  struct Done {
    std::uint64_t id;
    http::Response response;
  };
  std::optional<Done> next();

  // --- the turn
  void expire(Now now);
  void settle(const BrokerAccess& access, Now now);
  Instant next_deadline() const { return std::min(reads_.next_deadline(), changes_.next_deadline()); }
  void stop();
  bool at_rest() const { return reads_.at_rest() && changes_.at_rest(); }

 private:
  struct Preview {
    std::string token{}, session{};
    LetterChange change{};
    std::vector<std::uint64_t> ids{};  // that were chosen
    std::optional<LettersShown> shown{};
  };
  // Who waits for a read, and what for.
  struct Reader {
    manage::Person person;
    std::optional<Preview> preview{};
  };
  std::optional<http::Response> read(std::uint64_t id, LetterQuery query, Reader reader, const BrokerAccess& access);
  std::optional<http::Response> get(std::uint64_t id, ManageRoute route, const Incoming& incoming, const BrokerAccess& access,
                                    Now now);
  std::optional<http::Response> begin_preview(std::uint64_t id, const kube::Json& body, Guard::Caller caller,
                                              const BrokerAccess& access);
  http::Response end_preview(Preview preview, const std::vector<BrokerLetters>& brokers);
  http::Response offer(Preview preview, const std::vector<BrokerLetters>& brokers);
  http::Response apply(const kube::Json& body, Guard::Caller caller, const BrokerAccess& access);
  http::Response progress(const LetterQuery& query) const;

  io::Host& host_;
  const Guard& guard_;
  TokenSource tokens_;
  LetterReads reads_;
  LetterChanges changes_;
  std::map<std::uint64_t, Reader> readers_;
  std::deque<Preview> previews_;  // the oldest first
};

}  // namespace rq::console
