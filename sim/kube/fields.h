// The fields of an object as a flat list, and who owns which: what server-side apply decides by.
//
//  I1 A path leads to a value that is replaced as a whole, or to an element of a keyed list or set, which is there or not.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/kube/kinds.h"

namespace rq::sim {

// Names of members; an element of a list as "[k=v]".
using FieldPath = std::vector<std::string>;
using Fields = std::map<FieldPath, std::string>;  // each with its value as text; of an element an empty one
using FieldSet = std::set<FieldPath>;

// Without what names the object or is the server's own.
Fields fields_of(const Kind& kind, const kube::Json& object);

// `wanted` over `live`: members and elements that `wanted` does not name stay.
void merge_fields(const Kind& kind, kube::Json& live, const kube::Json& wanted);
void remove_field(const Kind& kind, kube::Json& object, const FieldPath& path);  // and what is empty then

// A JSON merge patch (RFC 7396).
void merge_patch(kube::Json& target, const kube::Json& patch);

// Who set what. A manager has one entry for what it applies and another for its other writes, and those again for each
// subresource.
class FieldOwners {
 public:
  struct Manager {
    std::string name;
    bool applies = false;
    std::string subresource;
    auto operator<=>(const Manager&) const = default;
  };
  // After a write that was no apply: what it changed belongs to its manager alone.
  void changed(const Manager& by, const Fields& before, const Fields& after);
  // An apply takes what it names, and gives back what it named before: those fields that nobody else has.
  FieldSet applied(const Manager& by, const Fields& live, const Fields& wanted);
  // Who owns the fields of a subresource matters only once somebody applies to it.
  bool has_applier(std::string_view subresource) const {
    return std::ranges::any_of(owned_,
                               [&](const auto& one) { return one.first.applies && one.first.subresource == subresource; });
  }

 private:
  std::map<Manager, FieldSet> owned_;
};

}  // namespace rq::sim
