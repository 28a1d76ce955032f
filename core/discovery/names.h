// The Brokers of a list that somebody wrote. A host name may lead to several of them, as that of a Service or of a scaled
// container does: each address behind it is one.
//
//  I1 A name that is not found, or not in time, keeps the addresses that it had. One that never had any stands for itself, so
//     that asking that Broker says what is wrong.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/discovery/catalog.h"
#include "core/io/ports.h"

namespace rq::discovery {

// Whether `name` is POD.DOMAIN, with or without the cluster's domain after it. Such a name resolves to that Pod's IP address.
bool is_pod_name(std::string_view name, std::string_view service_domain);

class Names {
 public:
  static constexpr std::int64_t kLimitNs = kSecond;

  Names(io::Host& host, const Endpoints& listed);

  void ask(Now now);  // for all names at once
  bool asking() const;
  Endpoints endpoints() const;
  Endpoints resolved() const;  // without the names that have no address
  void forget();               // the addresses found so far

 private:
  struct Name {
    std::string text;
    std::vector<std::string> addresses, found;
    io::Op op;
  };
  void on_found(io::Op& op);

  io::Host& host_;
  Endpoints addresses_;  // of the list, which need no look-up
  std::vector<std::unique_ptr<Name>> names_;
};

}  // namespace rq::discovery
