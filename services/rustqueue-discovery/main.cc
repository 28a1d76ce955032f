// rustqueue-discovery: reads its flags and runs Discovery on the real ports.
#include "services/program/run.h"
#include "services/program/server.h"
#include "services/rustqueue-discovery/command_line.h"

namespace {

int run(int argc, char** argv) {
  using namespace rq;
  const auto line = service::parse_discovery_line(argc, argv);
  if (const int* status = std::get_if<int>(&line)) return *status;
  const auto& given = std::get<service::DiscoveryLine>(line);
  const auto options = service::discovery_options(given);
  if (!options) return service::fail(options.error());
  return service::serve({"rustqueue-discovery", given.log_format, given.loopback_reason},
                        [&](io::Host& host) { return new discovery::Discovery(host, *options); });
}

}  // namespace

int main(int argc, char** argv) { rq::service::leave(run(argc, argv)); }
