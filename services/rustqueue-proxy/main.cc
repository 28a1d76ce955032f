// rustqueue-proxy: reads its flags and runs Proxy or Gateway on the real ports.
#include "core/gateway/gateway.h"
#include "services/program/run.h"
#include "services/program/server.h"
#include "services/rustqueue-proxy/command_line.h"

namespace {

int run(int argc, char** argv) {
  using namespace rq;
  const auto line = service::parse_proxy_line(argc, argv);
  if (const int* status = std::get_if<int>(&line)) return *status;
  const auto& given = std::get<service::ProxyLine>(line);
  const auto options = service::proxy_options(given);
  if (!options) return service::fail(options.error());
  return service::serve(
      {"rustqueue-proxy", given.log_format, given.loopback_reason, given.tls_cert_file, given.tls_key_file, given.broker_ca_file},
      [&](io::Host& host) -> io::Program* {
        if (given.kodo) return new gateway::Gateway(host, *options);
        return new proxy::Proxy(host, *options);
      });
}

}  // namespace

int main(int argc, char** argv) { rq::service::leave(run(argc, argv)); }
