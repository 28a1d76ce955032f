// The workers that have asked for one Channel's jobs lately. A worker is one host with one User-Agent.
//
// An idle worker waits at the proxy, where no Broker sees it. So the proxy keeps such a list too, and sends it with its watches.
//
//  I1 It keeps at most kWorkersMax. While one is left out, here or by a proxy, the list says that it is incomplete.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"

namespace rq::pull {

inline constexpr std::string_view kWorkersHeader = "X-RustQueue-Workers";
inline constexpr std::size_t kWorkerTextBytesMax = 128;  // of a host or a User-Agent

class RecentWorkers {
 public:
  static constexpr std::size_t kWorkersMax = 256;
  using Name = std::pair<std::string, std::string>;  // the host and the User-Agent

  // It stays listed until then. Returns whether it is new.
  bool note(std::string_view host, std::string_view user_agent, Instant until, Instant now);
  std::vector<Name> note_header(std::string_view header, Instant until, Instant now);  // Returns those that it names.

  std::vector<Name> list(Instant now) const;
  bool is_complete(Instant now) const { return now >= incomplete_until_; }
  std::string header(std::size_t bytes_max, Instant now) const;

 private:
  std::map<Name, Instant> listed_until_;
  Instant incomplete_until_{}, sweep_at_{};
};

}  // namespace rq::pull
