// Checks that each durable write stores all its fields atomically.
//
// If a controller split such a write in two, a crash between the halves would leave a state that
// the durable-write table does not cover. model/catalog/writes.h classifies a change by its
// distinguishing field; this file requires the other fields, except those that have a property of
// their own.
//
// See: model/catalog/writes.cc.

#ifndef MODEL_CHECKS_WHOLE_WRITES_H_
#define MODEL_CHECKS_WHOLE_WRITES_H_

#include <string>

#include "model/catalog/concessions.h"
#include "model/catalog/writes.h"
#include "sim/apiserver/interner.h"

namespace model {

// Describes the first field missing from a change classified as `writes`, such as
// "schema-binding-rotated without plan removed". Returns an empty string if none is missing.
std::string MissingFieldOf(WriteSet writes, sim::Handle before, sim::Handle after,
                           const Concessions& concessions = ConcessionsOf());

}  // namespace model

#endif  // MODEL_CHECKS_WHOLE_WRITES_H_
