// Checks dispatch: each Apply creates at most one Job, and only after its prerequisites are stored.

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/checks/queries.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Count;
using sim::OperationTruth;

void NeverDispatchedTwice(const CheckContext& context, Findings& findings) {
  if (!IsJobCreate(context.write.request)) return;
  const OperationTruth* operation = OperationOfJob(context.world, context.write.request.key.name);
  if (operation == nullptr || !operation->mutating) return;
  const sim::Entry* entry = context.trace.start->Find(operation->resource);
  const ResourceView at_start = ViewOf(entry == nullptr ? nullptr : entry->object);
  const bool dispatched = at_start.claim != nullptr && at_start.claim->id() == operation->id &&
                          MayHaveDispatched(*at_start.claim) && !context.trace.marked_before;
  // A pause excuses nothing, because the write of the mark tells a pass whether it came first.
  findings.Through(nullptr).Expect(!dispatched, [&] {
    return absl::StrCat(context.Name(), ": a pass sent the create of ",
                        context.write.request.key.name,
                        " although another pass had marked its claim as dispatched");
  });
}

void SnapshotBeforeJob(const CheckContext& context, Findings& findings) {
  if (!IsJobCreate(context.write.request) || !context.write.stored) return;
  const api::Job& job = context.write.after->As<api::Job>();
  const ResourceView resource = context.Resource();
  const auto digest = job.metadata().annotations().find(api::annotation::kAdmissionSnapshotDigest);
  const bool carried = digest != job.metadata().annotations().end() && resource.claim != nullptr &&
                       resource.claim->has_admission_snapshot() &&
                       digest->second == resource.claim->admission_snapshot().digest();
  findings.Expect(carried, [&] {
    return absl::StrCat(context.Name(), ": ", context.write.request.key.name,
                        " was stored without the digest of a stored snapshot");
  });
}

// Describes the first missing or incorrect ConfigMap of the plan; empty if there is none.
std::string MissingProjection(const sim::World& world, const api::PtahSchema& schema) {
  const std::string& space = schema.metadata().namespace_();
  const auto* plan = world.Get<api::PtahSchemaPlan>(space, schema.status().plan().name());
  if (plan == nullptr || plan->metadata().uid() != schema.status().plan().uid()) {
    return "the plan is gone";
  }
  for (const auto& chunk : plan->spec().chunks()) {
    const auto* projection = world.Get<api::ConfigMap>(space, chunk.name());
    if (projection == nullptr) return absl::StrCat("projection ", chunk.name(), " is missing");
    if (!projection->immutable() || projection->binary_data_size() != 1) {
      return absl::StrCat("projection ", chunk.name(), " is not immutable with exactly one value");
    }
    const std::string& data = projection->binary_data().begin()->second;
    if (static_cast<int64_t>(data.size()) != chunk.size() ||
        api::DigestOf(data) != chunk.digest()) {
      return absl::StrCat("projection ", chunk.name(), " is not its plan's chunk");
    }
  }
  return "";
}

// Describes how the claim lacks its Lease at the dispatch mark; empty if it does not.
std::string MissingLease(const CheckContext& context) {
  const api::ActiveOperation& claim = *context.after.claim;
  // A pause can outlast the Lease, but then also the dispatch deadline, so no executor starts.
  if (context.trace.resumed && context.WallMs() >= claim.dispatch_not_after_ms()) return "";
  const api::Lease* lease = LeaseOf(context.world, claim.coordination_digest());
  if (lease == nullptr || lease->spec().holder_identity() != context.operation->holder) {
    return "the realm's Lease is not held";
  }
  // No pass can see a user edit the epoch during its pause. A real loss also changes the holder.
  if (!context.trace.resumed && EpochOf(*lease) != claim.lease_epoch())
    return "the Lease has another epoch";
  return "";
}

// Describes the first other unmet prerequisite of the dispatch mark; empty if there is none.
std::string MissingAtMark(const CheckContext& context) {
  const api::ActiveOperation& claim = *context.after.claim;
  if (!claim.has_admission_snapshot()) return "there is no admission snapshot";
  // If a projection disappears during a pause, the webhook rejects the create.
  if (context.after.schema != nullptr && !context.trace.resumed) {
    const std::string missing = MissingProjection(context.world, *context.after.schema);
    if (!missing.empty()) return missing;
  }
  if (!context.operation->approval_uid.empty()) {
    const auto approval = context.world.truth.approvals.find(context.operation->approval_uid);
    if (approval == context.world.truth.approvals.end() ||
        approval->second.consumed_by != context.operation->id) {
      return "the approval is not spent";
    }
  }
  return "";
}

void AllBeforeTheMark(const CheckContext& context, Findings& findings) {
  if (!IsMark(context)) return;
  std::string missing = MissingAtMark(context);
  const Clause clause{missing.empty() ? "lease" : "", context.write, context.operation};
  if (missing.empty()) missing = MissingLease(context);
  findings.Expect(clause, missing.empty(), [&] {
    return absl::StrCat(context.Name(), ": set the dispatch mark although ", missing);
  });
}

// Whether the claim's inputs are unchanged but this release would build a different Job.
bool RebuiltAsAnother(const CheckContext& context) {
  const ResourceView& view = context.before;
  if (view.meta->generation() != ObservedGenerationOf(view) ||
      view.claim->execution_binding_id() != BindingOf(view).epoch()) {
    return false;  // The inputs changed.
  }
  // The verification policy is an input of a migration's Verify.
  if (view.migration != nullptr && view.claim->type() == api::operation::kVerify) {
    const std::string moved = guarantees::PolicyMoved(
        context.world, view.key->namespace_,
        view.migration->spec().artifact().verification_policy_from(),
        view.claim->verification_policy_uid(), view.claim->verification_policy_digest());
    if (!moved.empty()) return false;
  }
  const auto* job = context.world.Get<api::Job>(view.key->namespace_, view.claim->job_name());
  return job != nullptr && BuildsDifferentJob(*context.process().configuration, *job);
}

void RecordedJobWasReadBack(const CheckContext& context, Findings& findings) {
  if (context.before.claim == nullptr || context.after.claim == nullptr ||
      context.before.claim->id() != context.after.claim->id() ||
      !context.before.claim->job_uid().empty() || context.after.claim->job_uid().empty()) {
    return;
  }
  const std::string& uid = context.after.claim->job_uid();
  const bool read =
      context.operation != nullptr && sim::Contains(context.operation->read_back, uid);
  const bool matches = WhyNotJobOfClaim(context.world, context.trace.resource, uid).empty() &&
                       !RebuiltAsAnother(context);
  findings.Expect(read && matches, [&] {
    return absl::StrCat(context.Name(), ": recorded the UID of a Job that ",
                        read ? "does not match its claim" : "was never read back");
  });
}

void UnresolvedRunBlocks(const CheckContext& context, Findings& findings) {
  const ResourceView resource = context.Resource();
  if (resource.unresolved == nullptr) return;
  bool applies = context.write.writes.Has(Write::kClaimWritten) && IsApply(*context.after.claim);
  // A resumed pass may send an outdated create, provided that it is not stored (create-the-job).
  const bool late = context.trace.resumed && !context.write.stored;
  if (IsJobCreate(context.write.request) && !late) {
    const OperationTruth* operation = OperationOfJob(context.world, context.write.request.key.name);
    applies |= operation != nullptr && operation->mutating;
  }
  findings.Expect(!applies, [&] {
    return absl::StrCat(context.Name(), ": started an Apply while a run is unresolved");
  });
}

void UnmarkedApplyHasNoJob(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kMarkWithdrawn)) return;
  // A later pass of the same process may retry a withdrawal that failed.
  const bool refused = context.trace.create_refused && !context.trace.create_ambiguous;
  const bool known =
      context.operation != nullptr && context.operation->refused_to == context.process().name;
  findings.Expect(refused || known, [&] {
    return absl::StrCat(context.Name(),
                        ": the mark was withdrawn by a process whose create was not refused before "
                        "storage");
  });
}

// Without the finalizer, a deletion would remove the claim or proof unnoticed.
void FinalizerStays(const CheckContext& context, Findings& findings) {
  const sim::Entry* entry = context.after_world.Find(context.trace.resource);
  const ResourceView resource = ViewOf(entry == nullptr ? nullptr : entry->object);
  if (resource.key == nullptr || AwaitsItsFinalizer(context)) return;
  if (resource.claim != nullptr || resource.proof != nullptr) {
    findings.Expect(HasOperatorFinalizer(resource), [&] {
      return absl::StrCat(context.Name(), ": works on a ",
                          resource.claim != nullptr ? "claim" : "proof", " without the finalizer");
    });
  }
}

void UnmarkedClaimHasNoJob(const ResourceContext& context, Findings& findings) {
  const sim::World& world = context.world;
  const ResourceView& view = context.view;
  if (view.claim == nullptr) return;
  const auto found = world.truth.operations.find(view.claim->id());
  if (!IsApply(*view.claim) || MayHaveDispatched(*view.claim) ||
      found == world.truth.operations.end()) {
    return;
  }
  findings.Expect(found->second.created == Count::kNone, [&] {
    return absl::StrCat(api::ShortName(*view.key),
                        ": a Job exists for a claim without the dispatch mark");
  });
}

}  // namespace

bool AwaitsItsFinalizer(const CheckContext& context) {
  if (!HasSeenTheResource(context)) return true;  // A user may have removed it during a pause.
  const ResourceView resource = context.Resource();
  if (resource.key == nullptr || HasOperatorFinalizer(resource)) return false;
  // show-a-stall: the write that would restore it may be the one that is rejected.
  const bool shows_a_stall = context.write.writes == Write::kWaitingShown &&
                             IsTrue(ConditionsOf(context.after), api::condition::kStalled);
  if (shows_a_stall) return true;
  // The API server accepts no new finalizer once a deletion has begun (deletion-is-not-forced), and
  // a pending release has a pass of its own (release-what-is-owed-first).
  const bool is_about_the_lease = context.write.request.key.kind == api::Kind::kLease ||
                                  context.write.writes == Write::kReleaseCleared;
  return IsDeleting(resource) || (resource.release != nullptr && is_about_the_lease);
}

void CheckDispatchedTemplate(const ResourceView& view, const api::Job& sent,
                             const std::string& digest, Findings& findings) {
  const bool equal = view.claim->admission_snapshot().template_digest() == digest;
  findings.For("all-before-the-mark").Expect(equal, [&] {
    return absl::StrCat(api::ShortName(*view.key), ": ", sent.metadata().name(),
                        " has a Pod template that differs from its admission snapshot");
  });
}

std::vector<PropertyInfo> DispatchInvariants() {
  return {
      {.name = "never-dispatched-twice",
       .level = Level::kInvariant,
       .risk = Risk::kSqlTwice,
       .definition = "An Apply that may have been dispatched is never dispatched again. If its "
                     "Job is missing, its outcome is unknown.",
       .check = "A pass that creates the Job must have started with a claim that had no mark or "
                "Job UID. Only withdraw-the-mark resets a claim.",
       .at_request = {NeverDispatchedTwice}},
      {.name = "finalizer-before-claim",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .may_stop_sql = true,
       .definition = "The operator works on a claim or a proof only under the finalizer, so that "
                     "the resource cannot disappear while its Job runs.",
       .check = "After every write. If a user removes the finalizer, only a pending Lease release "
                "or `Stalled` precedes its restoration. Once the deletion has begun, it cannot be "
                "restored "
                "(deletion-is-not-forced).",
       .at_write = {FinalizerStays}},
      {.name = "snapshot-before-job",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "A claim stores its admission snapshot before its Job is stored.",
       .check = "Each new Job carries the digest of the stored snapshot.",
       .at_write = {SnapshotBeforeJob}},
      {.name = "all-before-the-mark",
       .level = Level::kInvariant,
       .risk = Risk::kSqlTwice,
       .definition = "An Apply is marked as dispatched only when everything its Job needs is "
                     "stored.",
       .check = "At the mark, the Lease is held under the recorded epoch, the snapshot is stored, "
                "a schema's plan is projected immutably with correct digests, and any required "
                "approval is spent by this claim. At the create, the Pod template matches the "
                "snapshot.",
       .at_change = {AllBeforeTheMark}},
      {.name = "recorded-job-was-read-back",
       .level = Level::kInvariant,
       .risk = Risk::kSqlTwice,
       .definition = "A claim records a Job's UID only after reading the Job back and validating "
                     "it.",
       .check = "The Job was read after it was stored. Unless the pass has paused since, the Job "
                "matches the claim and, if the inputs are unchanged, this manager would build the "
                "same Job.",
       .at_change = {RecordedJobWasReadBack}},
      {.name = "unresolved-run-blocks",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .definition = "A migration with an unresolved run starts no other Apply.",
       .check = "While `unresolvedRun` is stored, no write claims an Apply or creates its Job.",
       .at_request = {UnresolvedRunBlocks}},
      {.name = "unmarked-apply-has-no-job",
       .level = Level::kInvariant,
       .risk = Risk::kSqlTwice,
       .definition = "The dispatch mark is withdrawn only if the create was rejected before "
                     "storage, so an unmarked Apply has no Job.",
       .check = "In every state and at each withdrawal. The withdrawing process sent the create "
                "itself and has had no ambiguous response about the Job or claim since.",
       .of_resource = {UnmarkedClaimHasNoJob},
       .at_change = {UnmarkedApplyHasNoJob}},
  };
}

}  // namespace model
