// Recognizes a thread that spins: it repeats a loop that only another thread can end.
//
// The point at which real time interrupts a thread is arbitrary. A thread that computes must
// therefore go on, and one that spins must stop at an instruction that depends only on its loop.
//
// See: Li et al., "Spin Detection Hardware for Improved Management of Multithreaded Systems" (IEEE
// TPDS 2006), for the criterion that the state recurs.

#ifndef TRY_TRACER_SPIN_H_
#define TRY_TRACER_SPIN_H_

#include <sys/types.h>

#include "try/tracer/emulation.h"
#include "try/tracer/page.h"

namespace try_::tracer {

struct Probe {
  int steps_max;
  // Whether a loop may change a value in the heap in each round. A JVM counts the rounds of a spin
  // there, but Python also keeps the whole progress of a computation there.
  bool accepts_counting;
  // Whether to accept a loop only if `suspect` names it. A computation may pass through a short
  // loop that looks like a spin, but is no longer there milliseconds later.
  bool needs_confirmation;
};

// Single-steps a thread that PTRACE_INTERRUPT has stopped, and returns whether its registers and
// the top of its stack recur. If they do, it leaves the thread at the first instruction of the
// loop's outermost function, and reseeds Go's generator from `entropy` if the loop draws from it. A
// loop that makes a system call or reads the clock is no spin. Any other event of the thread is
// left to NextEvent. `suspect` is the address of the loop that the last probe has left unconfirmed,
// or 0, and is updated.
bool StepIntoSpin(pid_t id, Probe probe, uint64_t& suspect, const Page& page, Random& entropy);

}  // namespace try_::tracer

#endif  // TRY_TRACER_SPIN_H_
