// The record of a paused pass, and what the pass would have looked like without the pause.
//
// A pass cannot know what changed after it read an object. A rule such as "record the outcome that
// the log shows" therefore holds if it holds at the write, or at the time of the read.
//
// See: docs/internals/design.md#paused-passes.
#ifndef MODEL_PASSES_PAUSED_H_
#define MODEL_PASSES_PAUSED_H_

#include <memory>
#include <vector>

#include "model/passes/pass_record.h"
#include "sim/state/world.h"

namespace model {

// The part of a pass from its start or resumption up to a pause.
struct PassSegment {
  sim::World start;
  PassRecord record;  // `end` is the world at the pause. Its traces point to `start`.
};

// Returns one record for each pause of `resumed`, in which no other actor has stepped since that
// pause and the pass has sent the same writes. Only the objects that it wrote are as they really
// were, since a precondition could have told it of their changes. The records point into
// `resumed`, and report their findings at its positions.
std::vector<PassRecord> WithoutPauses(const PassRecord& resumed);

}  // namespace model

#endif  // MODEL_PASSES_PAUSED_H_
