// The real time zones. libstdc++ has a copy of the IANA database, and the system's tzdata.zi replaces it if that is newer.
#pragma once

#include "core/io/zones.h"

namespace rq::service {

const io::Zones& real_zones();  // It reads nothing until a zone is looked up.

}  // namespace rq::service
