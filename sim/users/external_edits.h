// What somebody who has no part in an operation does to its Job and its Pods: take the name, put
// another Job in its place, take it from its owner, suspend it, write on it or on a Pod, or slip a
// Pod in.
//
// A cluster lets whoever has the rights do so. The Pod template of a Job never changes, and of Jobs
// the operator's webhook judges only what the manager writes; owner references, labels and
// annotations are anybody's. It judges every Pod that is created, so one that is slipped in comes
// past admission, as from a backup. Each act is a disturbance, but for resuming a Job, is offered
// for Jobs whose name a claim reserves, and leaves the truth of what the manager did as it was.
//
// See: create-the-job, confirm-the-job, evaluate-the-job, hold-the-job-to-its-claim,
// gather-pod-evidence, doubt-the-run, docs/lifecycle/tables.md#verdict-on-a-job.

#ifndef SIM_USERS_EXTERNAL_EDITS_H_
#define SIM_USERS_EXTERNAL_EDITS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/state/actor.h"

namespace sim {

namespace act {
// A Job that nobody runs, and that no resource owns, takes the name before the claim's own does.
inline constexpr char kSquatJob[] = "squat-job";
// The claim's Job is deleted and made anew, as a replacement by force does: the same in all that a
// client sets, under another UID. Only once the claim records a UID: before that nobody, the
// operator included, can tell the copy from the Job it made.
inline constexpr char kReplaceJob[] = "replace-job";
// The claim's Job loses its owner reference.
inline constexpr char kDisownJob[] = "disown-job";
// The claim's Job gets an annotation that it was not made with.
inline constexpr char kAnnotateJob[] = "annotate-job";
// A Pod of the claim's Job loses the annotation that says which envelope it was admitted under.
inline constexpr char kStripPod[] = "strip-pod";
// A Pod of another making is given to the claim's Job: with its labels and its owner reference, but
// not of its template, and it never starts. The Job controller counts it as the Job's.
inline constexpr char kPlantPod[] = "plant-pod";
// The claim's Job is suspended, as a queue does that needs its place, or is to have no Pods.
inline constexpr char kSuspendJob[] = "suspend-job";
inline constexpr char kScaleJobDown[] = "scale-job-down";
// Either is taken back.
inline constexpr char kResumeJob[] = "resume-job";
}  // namespace act

// Notes in the truth that somebody else changed the Job or the Pod of an operation, if it is one's.
void NoteDisturbanceOf(World& world, const lifecycle::api::Key& target);

bool IsExternalEdit(absl::string_view what);

// Offers and takes kPerson of these acts. The target is the Job, or the Pod.
void OfferExternalEdits(const ActorContext& context, const World& world,
                        std::vector<WorldStep>& steps);
void TakeExternalEdit(const ActorContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_EXTERNAL_EDITS_H_
