// Looks up the Brokers' host names, and remembers their last addresses for the time when DNS fails.
//
//  I1 Each connect asks again. It takes remembered addresses only after a failure, or once a lookup has run for kPatienceNs.
//  I2 Every listed name is also looked up in the background, so that a Broker without connections has an address too.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/io/ports.h"
#include "core/proxy/brokers/inventory.h"

namespace rq::proxy {

bool is_host_name(std::string_view host);  // and not an IP address

class AddressBook {
 public:
  static constexpr std::int64_t kPatienceNs = 150 * kMillisecond;  // leaves time within the shortest timeout of a connect
  static constexpr std::int64_t kLookupNs = 5 * kSecond, kRefreshNs = 10 * kSecond, kForgetNs = 3'600 * kSecond;

  struct Question {
    std::string name;
    std::uint64_t lookups_ended = 0;  // when it was asked
    Instant patient_until = Instant::never();
  };
  struct Answer {
    std::vector<std::string> ips;  // empty: the name has never been resolved
    bool remembered = false;
  };

  explicit AddressBook(io::Host& host) : host_(host) {}

  void refresh(const Inventory::Brokers& brokers, Instant now);
  Question ask(const std::string& name, Instant now);
  std::optional<Answer> answer(const Question& question, Instant now) const;
  std::vector<std::string> unresolved() const;

 private:
  struct Entry : io::Op {
    std::string name;
    std::vector<std::string> found, ips;
    Instant asked_at;
    std::uint64_t lookups_ended = 0;
    bool failed = false, listed = true;
  };
  void on_found(Entry& entry);

  io::Host& host_;
  std::map<std::string, Entry> entries_;
};

}  // namespace rq::proxy
