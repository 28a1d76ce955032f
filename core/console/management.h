// What browsers ask of management over HTTP: who may, in which order that is looked at, and how the answers look.
//
//  I1 Nothing is changed for a page of another origin, without an unlocked session, or for a token that was not made for it.
//  I2 Where a proxy names people, a session is that of the one who opened it.
//  I3 Under a name that is not the Console's own every request is refused.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/slice.h"
#include "core/console/answers.h"
#include "core/console/own_hosts.h"
#include "core/http/request_parser.h"
#include "core/http/response.h"
#include "core/manage/manager.h"

namespace rq::console {

struct ManagementOptions {
  std::string discovery;  // "host:port" of the registry
  std::string seed;       // of secrets: nobody can guess it
  std::int64_t session_ns = 1'800 * kSecond, tombstone_ns = 600 * kSecond;
  std::string user_header;         // in which a proxy names who asks; empty: everybody is alike
  std::vector<std::string> users;  // who may change something; empty: everybody the proxy names
  std::vector<std::string> hosts;  // names of the Console beside those that it knows itself
};

class Management {
 public:
  struct Place {
    kube::Config kube;
    std::string queue;           // name of the RustQueue object
    std::string base_path;       // as in Options
    std::int64_t period_ns = 0;  // of rounds
  };
  Management(io::Host& host, ManagementOptions options, const Place& place);

  manage::Manager& manager() { return manager_; }
  const manage::Manager& manager() const { return manager_; }
  http::Response status(const http::Request& request, Now now) const;
  // Nothing: the answer comes by next().
  std::optional<http::Response> ask(std::uint64_t id, ManageRoute route, const http::Request& request, const Slice& body,
                                    std::string_view peer, Now now);
  struct Done {
    std::uint64_t id;
    http::Response response;
  };
  std::optional<Done> next();

 private:
  struct Visitor {
    std::string name;  // as the proxy says it
    bool may_change = false;
  };
  Visitor visitor(const http::Request& request) const;
  const manage::Session* session(const http::Request& request, const Visitor& visitor, Now now) const;
  std::string cookie(std::string_view value, std::int64_t seconds) const;
  http::Response unlock(const kube::Json& body, const Visitor& visitor, Now now);
  http::Response lock(const manage::Session& session);
  http::Response preview(const manage::Session& session, const manage::ChangeRequest& change, Now now);

  const ManagementOptions options_;
  const std::string scope_, base_path_;
  const OwnHosts hosts_;
  manage::Manager manager_;
};

}  // namespace rq::console
