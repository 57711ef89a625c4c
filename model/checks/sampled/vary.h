// Checks admission-rejects-forgeries and decisions-check-their-inputs, by changing one input of an
// accepted request or a decision at a time (preconditions.h).

#ifndef MODEL_CHECKS_SAMPLED_VARY_H_
#define MODEL_CHECKS_SAMPLED_VARY_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "model/checks/sampled/preconditions.h"
#include "model/checks/sampled/rerun.h"

namespace model::sampled {

// Returns the changes despite which the webhook admits `request`, which it admitted in `world`.
std::vector<std::string> AdmittedForgeries(const api::Admission& webhook, const sim::World& world,
                                           const api::AdmissionRequest& request,
                                           absl::string_view claim);

// Returns the changes despite which the pass still makes `write`.
std::vector<std::string> UncheckedInputs(const OriginalPass& pass, const SentWrite& write,
                                         absl::string_view claim);

using VisitVariation =
    absl::FunctionRef<void(const std::string& path, const api::MessagePtr& varied)>;

// Visits the variations of `message` that `fields` covers. `varied` is null for "gone".
void Vary(const Message& message, absl::string_view fields, VisitVariation visit);

// Returns whether the stored object is an input of this type.
bool IsInput(Input input, const sim::StoredObject& object);

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_VARY_H_
