// The two calls from the model checker into the operator: a pass and an admission review.
//
// Both are weak symbols that only forward. tools/mutation/ replaces them at link time, to
// distinguish the operator's use of lifecycle/api/ from the simulator's and to rerun passes.

#ifndef MODEL_PASSES_OPERATOR_CALLS_H_
#define MODEL_PASSES_OPERATOR_CALLS_H_

#include "lifecycle/api/admission.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/entry.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/memory.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/design.h"

namespace model {

// The constant inputs of a pass.
struct Controller {
  const lifecycle::api::EntryPoint& entry;
  lifecycle::api::Input input;
  const lifecycle::api::Configuration& configuration;
  const lifecycle::api::Timing& timing;
  const lifecycle::dispatch::Design& design;

  // Calls the entry point once.
  lifecycle::api::PassResult Run(lifecycle::api::Env& env, lifecycle::api::Memory& memory) const;
};

// Returns controller.Run(env, memory).
lifecycle::api::PassResult CallController(const Controller& controller, lifecycle::api::Env& env,
                                          lifecycle::api::Memory& memory);

// Returns webhook.Review(request, reader).
lifecycle::api::AdmissionResponse CallWebhook(const lifecycle::api::Admission& webhook,
                                              const lifecycle::api::AdmissionRequest& request,
                                              const lifecycle::api::DirectReader& reader);

}  // namespace model

#endif  // MODEL_PASSES_OPERATOR_CALLS_H_
