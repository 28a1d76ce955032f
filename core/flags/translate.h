// From the options of nsqd to the configuration of a Broker that behaves as nsqd would with them.
//
//  I1 No option is refused because of another one. Budgets grow with the sizes that they must hold, and a value outside the
//     Broker's range becomes the nearest one inside it, with a warning. Without variables, the result passes validate().
//  I2 What nsqd closes stays closed: an option about TLS or AUTH that cannot be followed is refused, never dropped.
//  I3 Existing data keeps its node ID and its feature level. Data of 0.10.1 also keeps the guarantees of that version.
//  I4 RUSTQUEUE_* variables override the options.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/config.h"
#include "core/config/config_notes.h"
#include "core/flags/options.h"
#include "core/flags/resources.h"

namespace rq::flags {

inline constexpr std::string_view kDataFolder = "rustqueue-data";  // below -data-path

// What the translation asks of the machine.
struct Machine {
  struct Stored {
    std::optional<std::uint64_t> node_id;
    std::uint64_t feature_level = 1;
    bool marked = false;  // by storage::kNewDataMarker
  };
  virtual std::string host_name() const = 0;
  virtual std::string absolute(const std::string& path) const = 0;  // The empty path is the working directory.
  virtual std::optional<std::string> ip_of(const std::string& host) const = 0;
  virtual std::optional<Stored> stored(const std::string& data_path) const = 0;  // nothing where no Broker has been
  virtual Resources resources(const std::string& data_path) const = 0;

 protected:
  ~Machine() = default;
};

struct Translation {
  broker::Config config;
  std::string folder;  // of -data-path
  std::vector<broker::Override> overrides;
  std::vector<std::string> warnings;    // one sentence for each value that was changed or dropped
  std::optional<std::string> shortage;  // why no new data is created on this machine; existing data only gets a warning
};

std::expected<Translation, std::string> translate(const Options& options, broker::Environment environment,
                                                  const Machine& machine);

}  // namespace rq::flags
