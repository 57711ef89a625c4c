// What a durable write has to store together.
//
// An entry of docs/lifecycle/writes.md names its fields, and most of the order of the lifecycle
// rests on their being one write: a stop between two halves of it is a window that no table of
// stops shows. The registry (writes.h) tells which entry a change is by what makes it that entry;
// this file says what else has to stand in the same write. What a property asks of every such write
// is asked there alone: of proof-lease-lost it is no-result-after-a-lost-lease, and
// acknowledgment-names-its-run asks whose word an acknowledged run was settled by.
//
// See: docs/lifecycle/writes.md, docs/lifecycle/tables.md#effects-of-a-rotation.

#ifndef MODEL_PROPERTIES_WHOLE_WRITES_H_
#define MODEL_PROPERTIES_WHOLE_WRITES_H_

#include <string>

#include "model/passes/writes.h"
#include "sim/apiserver/interner.h"

namespace model {

// Returns what the change from `before` to `after` lacks of the entries it was taken for, such as
// "schema-binding-rotated without plan removed"; empty when it is whole.
std::string LackOf(WriteSet writes, sim::Handle before, sim::Handle after);

}  // namespace model

#endif  // MODEL_PROPERTIES_WHOLE_WRITES_H_
