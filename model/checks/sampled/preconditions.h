// The inputs that each admitted request and each decision of a pass depend on, transcribed from
// docs/lifecycle/. Changing any one of them must prevent the request or decision.
//
// `fields` is a comma-separated list of patterns for the paths of lifecycle/rules/variations.h. A
// pattern covers a field and its subfields, or one change, as in "spec.size cleared". "-" excludes,
// and the last match wins. "a{b|c}" stands for "a.b,a.c". "gone" removes the object.

#ifndef MODEL_CHECKS_SAMPLED_PRECONDITIONS_H_
#define MODEL_CHECKS_SAMPLED_PRECONDITIONS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "lifecycle/api/kind.h"
#include "model/catalog/writes.h"

namespace model::sampled {

// Where a varied value comes from.
enum class Input {
  kRequest,   // The object submitted to the webhook.
  kResource,  // The PtahSchema or PtahMigration.
  kSchema,
  kMigration,
  kPlan,
  kChunk,
  kProjection,
  kPolicy,
  kDecision,  // An approval or acknowledgment.
  kJob,
  kPod,
  kPodSettings,  // A ServiceAccount, LimitRange, RuntimeClass or PriorityClass.
  kLease,
  kFrame,
  kSummary,  // The termination summary, with the frame lost.
  kCopy,     // The copy of an unresolved run.
};

// As the claim of a write's precondition: any claim that does not serve a proof.
inline constexpr char kOutsideAProof[] = "outside a proof";

template <class Action>
struct Precondition {
  Action action;
  // The claim's type, or empty for any. A proof's claims are "proof Observe" and "proof Plan", and
  // "retired" stands for any Job of a retirement record. See also kOutsideAProof.
  absl::string_view claim;
  Input input;
  absl::string_view fields;
};

// For the webhook: creates by kind, and the update that sets a Job's TTL.
absl::Span<const Precondition<lifecycle::api::Kind>> CreatePreconditions();
absl::Span<const Precondition<lifecycle::api::Kind>> CleanupPreconditions();
// For the controller.
absl::Span<const Precondition<Write>> WritePreconditions();

// Splits `fields` into patterns and expands their braces.
std::vector<std::string> PatternsOf(absl::string_view fields);
// Returns whether the patterns cover a variation. An added empty message must be named exactly.
bool Covers(const std::vector<std::string>& patterns, absl::string_view path);

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_PRECONDITIONS_H_
