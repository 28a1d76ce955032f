// Who may change something through the Console: the checks of origin, host name, user, session and CSRF token.
//
//  I1 Nothing is admitted from a page of another origin, or without an unlocked session and its CSRF token.
//  I2 Where a proxy names people, a session is that of the one who opened it.
//  I3 Under a name that is not the Console's own every request is refused.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "core/base/slice.h"
#include "core/console/own_hosts.h"
#include "core/http/request_parser.h"
#include "core/http/response.h"
#include "core/kube/json.h"
#include "core/manage/sessions.h"

namespace rq::console {

struct ManagementOptions {
  std::string discovery;  // "host:port" of the registry
  std::string seed;       // of secrets: nobody can guess it
  std::int64_t session_ns = 1'800 * kSecond, tombstone_ns = 600 * kSecond;
  std::string user_header;         // in which a proxy names who asks; empty: everybody is alike
  std::vector<std::string> users;  // who may change something; empty: everybody the proxy names
  std::vector<std::string> hosts;  // names of the Console beside those that it knows itself
  bool topics = true;              // People may change Topics and Channels. That needs Kubernetes.
  bool dead_letters = false;       // People may list, retry and discard dead letters.
};

// A request with its body, and the address that it came from.
struct Incoming {
  const http::Request& request;
  Slice body;
  std::string peer;
};

http::Response refused(const manage::Refusal& refusal);
std::expected<kube::Json, http::Response> json_body(const Incoming& incoming);

class Guard {
 public:
  struct Place {
    std::string name_space;  // empty without Kubernetes
    std::string queue;
  };
  Guard(ManagementOptions options, const Place& place);

  manage::Sessions& sessions() { return sessions_; }
  http::Response status(const http::Request& request, Now now) const;
  http::Response unlock(const Incoming& incoming, Now now);
  http::Response lock(const Incoming& incoming, Now now);

  struct Caller {
    const manage::Session* session = nullptr;  // It is valid until the next unlock or lock.
    manage::Person person;
  };
  // For a request that changes something. The caller has a session.
  std::expected<Caller, http::Response> admit(const Incoming& incoming, Now now) const;
  // For a GET, whose response a page of another origin cannot read. The caller has no session while changes are locked.
  std::expected<Caller, http::Response> identify(const Incoming& incoming, Now now) const;

 private:
  struct Visitor {
    std::string name;  // as the proxy says it
    bool may_change = false;
  };
  std::optional<http::Response> check_page(const http::Request& request) const;
  Visitor visitor(const http::Request& request) const;
  const manage::Session* session(const http::Request& request, const Visitor& visitor, Now now) const;

  const ManagementOptions options_;
  const std::string scope_;
  const OwnHosts hosts_;
  manage::Sessions sessions_;
};

}  // namespace rq::console
