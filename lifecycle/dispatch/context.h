// Context bundles the per-process dependencies of a pass (one Reconcile call).
//
// Each call of an entry point gets one. Data about the resource being reconciled is
// passed separately.
//
// See: docs/internals/design.md.

#ifndef LIFECYCLE_DISPATCH_CONTEXT_H_
#define LIFECYCLE_DISPATCH_CONTEXT_H_

#include "lifecycle/api/client.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/memory.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/design.h"

namespace lifecycle::dispatch {

// The referenced objects must outlive the pass.
struct Context {
  api::Client& client;
  api::Memory& memory;
  const api::Configuration& configuration;
  const api::Timing& timing;
  const Design& design;
};

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_CONTEXT_H_
