// Lists and watches of the simulated API server: pages of one version, and the changes behind one.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "core/http/server.h"
#include "sim/kube/api_request.h"

namespace rq::sim {

// `forgets`: the page that is asked for is too old. `stale_by`: versions that a read with resourceVersion=0 may be behind.
Outcome list(const Store& store, const ApiRequest& request, bool forgets, std::uint64_t stale_by);

class WatchStream {
 public:
  WatchStream(http::ExchangeId exchange, ApiRequest request, const Store& store, bool forgets, Now now, std::int64_t bookmark_ns);

  http::ExchangeId id;
  // The next event, as its line; nothing: not now.
  std::optional<std::string> next(const Store& store, Now now);
  bool notices(const Store& store);  // true: there are changes, for the first time since it had told all
  void wait(Instant until) { not_before_ = until; }
  bool over(Now now) const { return over_ || now.mono >= ends_at_; }
  Instant next_deadline() const;
  std::uint64_t version() const { return version_; }  // it has told all up to this one

 private:
  Instant bookmark_due() const;
  std::string line(std::string_view type, const kube::Json& object, std::uint64_t version) const;

  ApiRequest request_;
  std::deque<std::string> first_;  // what is there when it begins
  std::uint64_t version_;
  bool over_ = false;
  bool behind_ = false;    // there may be more changes than were told
  bool farewell_ = false;  // the last bookmark was told
  std::int64_t bookmark_ns_;
  Instant not_before_{}, bookmark_at_, ends_at_;
};

}  // namespace rq::sim
