// Whether an object that is there needs a write: most passes find that none does.
//
//  I1 needs_apply() is false for an object right after it was applied, however a server writes it back.
//  I2 Admission may change what was applied. An object that is still as it came back from the last write needs no other one.
#pragma once

#include "core/operator/objects/blueprint.h"

namespace rq::op {

// Notes in the object what is wanted of it, so that the next pass sees whether that has changed.
void sign(Object& wanted);

// `live`: null when there is none. Fields that `wanted` does not name are others' business.
bool needs_apply(const kube::Json* live, const Object& wanted);

// What the operator can have written of an object: all but its status and the server's own metadata.
kube::Json content_of(const kube::Json& object);
// Whether writing `wanted` would only repeat the last write, whose result had the content `admitted`.
bool is_as_admitted(const kube::Json& live, const Object& wanted, const kube::Json& admitted);

// Whether the operator may write and delete this object: a RustQueue of this name controls it, or it has no controller and
// the labels of this queue, as after a restore from a backup.
bool is_own(const kube::Json& live, std::string_view queue);

// Every field of `wanted` has its value in `live`. Elements of lists are found by their name where they have one.
bool covers(const kube::Json& live, const kube::Json& wanted);

}  // namespace rq::op
