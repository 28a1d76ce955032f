#include "sim/operator/tls_secrets.h"

#include <fmt/format.h>

#include <utility>

#include "sim/cluster/held_fault.h"
#include "sim/operator/site.h"

namespace rq::sim::ops {

TlsSecrets::TlsSecrets(Site& site) : site_(site), issued_{TlsFiles{cluster::good_certificate()}} {}

void TlsSecrets::install() {
  if (std::exchange(installed_, true)) return;
  for (const char* secret : {"broker-tls", "proxy-tls"}) {
    site_.create(
        "Secret",
        fmt::format(R"({{"metadata":{{"name":"{0}"}},"stringData":{{"tls.crt":"0","tls.key":"{0}","ca.crt":"ca"}}}})", secret));
  }
  site_.patch(R"({"clientTlsSecretName":"broker-tls","proxyTlsSecretName":"proxy-tls"})");
  site_.on_start.emplace_back([this](const std::string&, ProgramProcess& process) { load(process.process()); });
  reload();
}

void TlsSecrets::replace(std::string_view component, const TlsFiles& files) {
  issued_.push_back(files);
  site_.merge("Secret", fmt::format("{}-tls", component),
              fmt::format(R"({{"stringData":{{"tls.crt":"{}"}}}})", issued_.size() - 1));
  site_.disturb((site_.plan().secret_lag_s + 15) * kSecond);
}

void TlsSecrets::load(Process& process) {
  constexpr std::string_view kFile = "/run/tls/rustqueue/tls.crt";
  if (process.disk().exists(kFile)) process.tls = issued_.at(std::stoul(process.disk().content(kFile)));
}

void TlsSecrets::reload() {
  for (const std::string_view component : {"broker", "proxy"})
    for (const Object& pod : site_.pods(component))
      if (ProgramProcess* process = site_.k8s().process(kube::name_of(*pod))) load(process->process());
  site_.world().at(10 * kSecond, [this] { reload(); });
}

}  // namespace rq::sim::ops
