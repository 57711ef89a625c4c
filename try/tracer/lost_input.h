// Loses a message that a program has been sent, but has not read yet. The client sees a message to
// a container only once it has arrived, and the container's next read is the last chance to drop
// it.

#ifndef TRY_TRACER_LOST_INPUT_H_
#define TRY_TRACER_LOST_INPUT_H_

#include "try/tracer/page.h"
#include "try/tracer/tracee.h"

namespace try_::tracer {

// If the call that `tracee` is entering reads from Page::LostSender, discards the input and shuts
// the connection down, so that both ends see its end. `process` is a pidfd.
void DropLostInput(Tracee& tracee, int process, Page& page);

}  // namespace try_::tracer

#endif  // TRY_TRACER_LOST_INPUT_H_
