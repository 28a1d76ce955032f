// The port for time zones. It only answers questions, and may be asked from any thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace rq::io {

class Zone {
 public:
  // The Unix seconds [begin, end), during which local time is ahead of UTC by `offset`. That is less than a day either way.
  struct Period {
    std::int64_t begin = 0, end = 0, offset = 0;
  };
  virtual Period period_at(std::int64_t unix_seconds) const = 0;
  virtual std::string_view name() const = 0;
  virtual std::string_view version() const = 0;  // of its data, such as "2026f"

 protected:
  ~Zone() = default;
};

class Zones {
 public:
  virtual const Zone* find(std::string_view name) const = 0;  // Null if it is unknown. A zone lives as long as the process.

 protected:
  ~Zones() = default;
};

}  // namespace rq::io
