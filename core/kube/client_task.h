// One request of a Client: which HTTP calls it takes, one after another, and what their answers come to.
//
//   ready -> asking -> ready (a further page, a pause, a watch that goes on) -> ... -> over
//
//  I1 Between ready and asking lies next_at(): a server that refuses, or ends one watch after another, is asked more and more
//     seldom.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/random.h"
#include "core/base/slice.h"
#include "core/kube/client.h"
#include "core/kube/json_stream.h"

namespace rq::kube {

class ClientTask {
 public:
  ClientTask(RequestId id, Request&& request, const ClientLimits& limits, Random& random, std::deque<Event>& events, Now now);

  RequestId id() const { return id_; }
  http::CallId call = http::CallId::none;  // the Client's, as is `touched`
  bool touched = false;

  // --- between two calls
  Instant next_at(Now now);  // for the next call. It may be over then: the time was not enough
  Instant deadline() const { return deadline_; }
  http::Call next_call(Now now);                              // without origin and the headers that all requests have
  void refuse(Failure failure) { fail(std::move(failure)); }  // as if the server had
  void give_up(Failure failure) { end({.what = Event::What::failed, .id = id_, .failure = std::move(failure)}); }

  // --- of the call
  void on_head(const http::ResponseHead& head);
  void on_part(std::string_view bytes);
  void on_end();
  void on_failure(const http::CallFailure& why);
  bool asking() const { return step_ == Step::asking; }
  bool over() const { return step_ == Step::over; }  // and the event that says so is among the events

 private:
  enum class Step : std::uint8_t { ready, asking, over };
  static constexpr std::size_t kRefusalBytesMax = 64 * 1024;
  static constexpr std::size_t kCursorBytesMax = 4 * 1024;  // of a page token or a version
  static constexpr std::uint32_t kPagesMax = 10'000;
  static constexpr std::uint32_t kAttemptsMax = 8;  // to go on with a watch; then it begins anew
  static constexpr std::uint32_t kWatchSecondsMin = 45, kWatchSecondsMax = 75;
  static constexpr std::int64_t kPageNs = 60 * kSecond;     // for one of a watch
  static constexpr std::int64_t kConnectNs = 10 * kSecond;  // and as much for the head
  static constexpr std::int64_t kQuietNs = 15 * kSecond;    // behind the time at which a watch should have ended
  static constexpr std::int64_t kSteadyNs = 5 * kSecond;    // a watch that held for so long is no failed attempt
  static constexpr std::int64_t kPauseNsMin = 100 * kMillisecond, kPauseNsMax = 30 * kSecond;

  bool watches() const { return request_.verb == Verb::watch; }
  bool streams() const { return watches() && listed_; }
  void on_object(Json object);
  void on_page(Json page);
  void on_change(Json change);
  void list_again();
  void go_on();  // the call is over, the next one follows
  void rest();   // ... or a pause
  void fail(Failure failure);
  void end(Event event);

  const RequestId id_;
  Request request_;
  const ClientLimits& limits_;
  Random& random_;
  std::deque<Event>& events_;
  const Instant deadline_;
  Slice body_;
  Step step_ = Step::ready;

  // The answer.
  http::ResponseHead head_;
  std::string refusal_;  // the body of one that is none of 2xx
  std::optional<JsonStream> input_;
  std::optional<Json> object_;  // of one that is no stream

  // The list.
  std::vector<Json> items_;
  std::string version_, page_token_;
  std::size_t list_bytes_ = 0;
  std::uint32_t pages_ = 0;
  bool whole_ = false;     // pages ran out before the last one was read: the next list has none
  bool listed_ = false;    // changes from version_ on are next
  bool troubled_ = false;  // was told, and nothing behind it

  // The pause.
  std::uint32_t attempts_ = 0;      // since something came of one
  std::int64_t wait_ns_ = 0;        // as the server wishes
  std::optional<Failure> refused_;  // may be asked again if there is time
  bool planned_ = true;
  Instant asked_at_{}, next_at_{};
};

}  // namespace rq::kube
