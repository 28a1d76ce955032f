// Chooses the forward proxy for an API server as kubectl does: the cluster's proxy-url, or else the environment.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "core/http/forward_proxy.h"
#include "core/http/url.h"

namespace rq::service {

struct ProxyVariables {
  std::string https{}, http{};  // HTTPS_PROXY and HTTP_PROXY, by the scheme of the server
  std::string except{};         // NO_PROXY: `*`, domains, addresses and CIDR ranges, separated by commas
};

// The environment never applies to a loopback server. An error does not repeat the URL, which may hold a password.
std::expected<http::ForwardProxy, std::string> choose_proxy(const http::Url& server, std::string_view proxy_url,
                                                            const ProxyVariables& variables);

bool is_loopback(std::string_view host);

}  // namespace rq::service
