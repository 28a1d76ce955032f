#include "core/base/listen_default.h"

#include "core/base/host_port.h"
#include "core/base/text.h"

namespace rq {

bool is_loopback_host(std::string_view host) {
  return equal_ignoring_case(host, "localhost") || trimmed(host, "[]") == "::1" || (host.starts_with("127.") && is_ipv4(host));
}

}  // namespace rq
