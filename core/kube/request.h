// What can be asked of an API server, and how it is written as HTTP.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/http/headers.h"
#include "core/kube/json.h"

namespace rq::kube {

// A kind of objects, as it stands in paths.
struct Resource {
  std::string_view group;  // empty: the core group
  std::string_view version;
  std::string_view plural;
  bool operator==(const Resource&) const = default;
};

inline constexpr Resource kConfigMaps{"", "v1", "configmaps"};
inline constexpr Resource kEndpointSlices{"discovery.k8s.io", "v1", "endpointslices"};
inline constexpr Resource kLeases{"coordination.k8s.io", "v1", "leases"};

enum class Verb : std::uint8_t {
  get,
  list,     // all pages
  watch,    // a list, and every change from then on, until it is cancelled
  create,   // `body` is the object; with a name and a subresource it is posted there
  replace,  // `body` is the object. With a resourceVersion in it, only if it still has that one
  merge,    // `body` is a merge patch (RFC 7396)
  apply,    // `body` is what `manager` wants of the object (server-side apply); it takes fields that others own
  remove,   // `body` may be what deletion() gives
};
constexpr bool changes(Verb verb) { return verb >= Verb::create; }

struct Request {
  Verb verb = Verb::get;
  Resource resource;
  std::string name_space{};  // empty: objects without one, or a list and a watch of all
  std::string name{};
  std::string subresource{};       // "status"
  std::string labels{}, fields{};  // selectors of a list or watch
  Json body{};
  http::Headers headers{};   // further ones
  std::string manager{};     // of the fields that are written; the server takes the user agent when it is empty
  bool may_be_old = false;   // a get or list from the server's memory: cheap for it, and perhaps behind what was read before
  std::uint32_t page = 500;  // objects in one answer of a list; 0: as many as the server gives
  void (*trim)(Json& item) = nullptr;    // is applied to each page of a list, whose size limit then counts only what is kept
  std::int64_t limit_ns = 10 * kSecond;  // for all of it. A watch has none
};

// Options of a deletion. An object with another uid or version is left alone: the failure is a conflict.
struct Deletion {
  std::string_view uid{}, version{};
  std::optional<std::int64_t> grace_seconds{};
  std::string_view propagation{};  // "Background", "Foreground", "Orphan"
};
Json deletion(const Deletion& options);

// The state of a list or watch that stands in its next question.
struct Cursor {
  std::string_view page_token{};    // of the next page
  std::string_view version{};       // to watch from
  std::uint32_t watch_seconds = 0;  // after which the server ends a watch; 0: a list
  bool whole = false;               // without pages
};
// Null: it can be asked. Without its name the deletion of an object would be one of all.
const char* defect_of(const Request& request);
std::string_view method_of(Verb verb);
std::string_view content_type_of(Verb verb);
std::string target_of(const Request& request, const Cursor& cursor);  // path and query, without a path of the server's own

}  // namespace rq::kube
