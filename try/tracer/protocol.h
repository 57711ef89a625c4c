// The messages between `tracer serve` and its client, in native byte order. Each Request gets one
// Response. No program runs at any other time. The Go package internal/host/lockstep has the same
// structures.

#ifndef TRY_TRACER_PROTOCOL_H_
#define TRY_TRACER_PROTOCOL_H_

#include <cstdint>

#include "try/tracer/page.h"

namespace try_::tracer {

struct Request {
  enum class Type : int32_t {
    // Creates the next program, which first runs in a kTurn. `value` seeds its random numbers. The
    // request carries its standard input, output and error, and up to four namespaces to join, as
    // SCM_RIGHTS. `size` bytes follow: the number of arguments, the working directory (empty to
    // keep it), the arguments and the environment, each terminated by a zero byte.
    kStart,
    kTurn,      // Runs the program's threads until all are blocked.
    kHasInput,  // Only sets Response::has_input.
    kSignal,    // Sends the signal `value` to the program's first process.
    kKill,      // Kills all its processes.
  };
  enum class Placement : int32_t {
    kHost,
    kOwnRoot,  // Like kHost, but it joins a mount namespace, which needs the tracer's /proc.
    // It is the first process of a PID namespace, for which it mounts /proc. The files in
    // /dev/.proc then cover those of that name.
    kNewContainer,
    kJoinedContainer,  // It runs in the PID namespace of `container`, which must not have exited.
  };
  Type type;
  int32_t program;  // Counts the kStart requests, from 0.
  uint64_t value;
  uint64_t size;

  // The rest is for kStart.
  uint64_t order;  // Seeds the order of its threads; 0 is first in, first out.
  Placement placement;
  int32_t container;
  uint32_t user, group;  // In a container; see identity.h.
};

struct Response {
  Nanos next_timer = kNever;  // The program's earliest deadline.
  int32_t exit_code = -1;     // Of its first process, as a shell reports it; -1 while it exists.
  bool has_run = false;
  bool has_input = false;      // A descriptor that a thread waited for was ready.
  bool was_preempted = false;  // A thread was stopped at a point that is not reproducible.
  bool has_spun = false;       // A thread was stopped in a spin, which takes real time.
  bool has_processes = false;  // Others may outlive the first.
};

}  // namespace try_::tracer

#endif  // TRY_TRACER_PROTOCOL_H_
