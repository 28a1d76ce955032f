// The certificates of the Brokers and of the proxies. A Secret holds the number of an issued certificate, and each Pod has the
// one that its mounted file names.
#pragma once

#include <string_view>
#include <vector>

#include "io/sim/world.h"

namespace rq::sim::ops {

class Site;

class TlsSecrets {
 public:
  explicit TlsSecrets(Site& site);

  void install();  // creates both Secrets and names them in the spec, unless it has done so
  void replace(std::string_view component, const TlsFiles& files);  // of "broker" or "proxy"
  const TlsFiles& good() const { return issued_.front(); }

 private:
  void load(Process& process);
  void reload();

  Site& site_;
  std::vector<TlsFiles> issued_;
  bool installed_ = false;
};

}  // namespace rq::sim::ops
