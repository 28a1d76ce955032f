#include "services/program/zones.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <stdexcept>
#include <string>

#include "core/base/text.h"

namespace rq::service {
namespace {

const char* zone_directory = nullptr;  // Without one, libstdc++ takes its own copy.

// A damaged file silently leaves few zones. No release of the database drops a name, so a whole one has at least as many.
const std::chrono::tzdb& newest_database() {
  const std::chrono::tzdb& own = std::chrono::get_tzdb();
  const char* chosen = std::getenv("TZDIR");
  zone_directory = chosen != nullptr ? chosen : "/usr/share/zoneinfo";
  try {
    if (std::chrono::remote_version() <= own.version) return own;
    const std::chrono::tzdb& newer = std::chrono::reload_tzdb();
    return newer.zones.size() + newer.links.size() >= own.zones.size() + own.links.size() ? newer : own;
  } catch (const std::exception&) {
    return own;
  }
}

class RealZone final : public io::Zone {
 public:
  RealZone(const std::chrono::time_zone& zone, std::string_view version) : zone_(zone), version_(version) {}

  Period period_at(std::int64_t unix_seconds) const override {
    constexpr std::int64_t kFarSeconds = std::int64_t{1} << 40;  // The first and the last period are endless.
    const std::chrono::sys_info info = zone_.get_info(std::chrono::sys_seconds(std::chrono::seconds(unix_seconds)));
    return {std::max<std::int64_t>(info.begin.time_since_epoch().count(), -kFarSeconds),
            std::min<std::int64_t>(info.end.time_since_epoch().count(), kFarSeconds), info.offset.count()};
  }
  std::string_view name() const override { return zone_.name(); }
  std::string_view version() const override { return version_; }

 private:
  const std::chrono::time_zone& zone_;
  std::string_view version_;
};

struct Database {
  std::map<std::string, RealZone> zones;  // by their names in lower case, in which they still differ
  std::map<std::string, std::string> links;

  Database() {
    const std::chrono::tzdb& data = newest_database();
    for (const std::chrono::time_zone& zone : data.zones) zones.try_emplace(lower(zone.name()), zone, data.version);
    for (const std::chrono::time_zone_link& link : data.links) links.try_emplace(lower(link.name()), lower(link.target()));
  }
};

class RealZones final : public io::Zones {
 public:
  const io::Zone* find(std::string_view name) const override {
    static const Database kDatabase;
    const auto link = kDatabase.links.find(lower(name));
    const auto zone = kDatabase.zones.find(link != kDatabase.links.end() ? link->second : lower(name));
    return zone != kDatabase.zones.end() ? &zone->second : nullptr;
  }
};

}  // namespace

const io::Zones& real_zones() {
  static constexpr RealZones kZones;
  return kZones;
}

}  // namespace rq::service

// libstdc++ calls this if the program defines it.
namespace __gnu_cxx {  // NOLINT(bugprone-reserved-identifier)
[[gnu::visibility("default"), gnu::used, gnu::retain]] const char* zoneinfo_dir_override() { return rq::service::zone_directory; }
}  // namespace __gnu_cxx
