// The names under which a page is the Console's own. Whoever has a domain can make it point at any address; a page of that domain
// then asks the Console with an Origin that equals its Host.
//
//  I1 Without being listed, a name counts only if nobody can register it in the public DNS.
//  I2 The port says nothing: a port-forward or a proxy chooses its own.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace rq::console {

// Labels of letters, digits, '-' and '_' with dots between them: no scheme, port or wildcard.
bool is_host_name(std::string_view text);

class OwnHosts {
 public:
  // IP addresses, localhost, the Service QUEUE-console in `name_space`, and `listed`.
  OwnHosts(const std::string& queue, const std::string& name_space, std::vector<std::string> listed);

  bool has(std::string_view header) const;  // the value of Host

 private:
  std::vector<std::string> names_;
};

}  // namespace rq::console
