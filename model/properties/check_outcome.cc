// Checks how the outcome of an Apply is determined, recorded and settled.
//
// See: outcome-only-from-the-frame, cleanup-of-own-jobs-only, pod-evidence-only-grows,
// evidence-or-a-person-settles, outcome-names-the-right-database,
// only-success-is-credited, one-pod-or-unknown,
// only-reads-under-a-proof, proof-waits-for-the-executor.

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/retirement.h"
#include "lifecycle/api/runner_contract.h"
#include "model/properties/checks.h"
#include "sim/apiserver/interner.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Count;
using sim::OperationTruth;

// Returns why the Pod's result cannot be trusted, or an empty string if it can.
std::string NotTrusted(const api::Pod& pod, const api::Job& job) {
  const auto& owners = pod.metadata().owner_references();
  if (owners.size() != 1 || owners[0].uid() != job.metadata().uid() || !owners[0].controller()) {
    return "its Pod is not owned solely by the Job";
  }
  const auto& annotations = pod.metadata().annotations();
  const auto carried = annotations.find(api::annotation::kAdmissionSnapshotDigest);
  const auto& expected = job.metadata().annotations();
  const auto wanted = expected.find(api::annotation::kAdmissionSnapshotDigest);
  if (carried == annotations.end() || wanted == expected.end() ||
      carried->second != wanted->second) {
    return "its Pod has a different admission snapshot";
  }
  for (const auto& container : pod.status().container_statuses()) {
    if (container.name() == api::kExecutorContainer && WasSeenToEnd(container)) return "";
  }
  return "its executor has not ended";
}

}  // namespace

std::string MissingReport(const CheckContext& context) {
  const OperationTruth* operation = context.operation;
  if (operation == nullptr || operation->job_uids.size() != 1) return "no single Job ran";
  const auto* job = context.world.Get<api::Job>(context.trace.resource.namespace_,
                                                context.before.claim->job_name());
  if (job == nullptr || job->metadata().uid() != operation->job_uids[0]) return "its Job is gone";
  const auto pods = PodsOf(context.world, operation->job_uids[0]);
  if (pods.size() != 1) return "the Job does not have exactly one Pod";
  const std::string untrusted = NotTrusted(*pods[0], *job);
  if (!untrusted.empty()) return untrusted;
  if (FrameOf(context.world, operation) || SummaryOf(context.world, operation)) return "";
  return "this attempt has neither a frame nor a summary";
}

namespace {

void OutcomeOnlyFromTheFrame(const CheckContext& context, Findings& findings) {
  if (!IsAccount(context)) return;
  const std::string missing = MissingReport(context);
  findings.Expect(Property::kOutcomeOnlyFromTheFrame, missing.empty(), [&] {
    return absl::StrCat(context.Name(), ": an outcome was recorded although ", missing);
  });
}

void CleanupOfOwnJobsOnly(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kJobCleanupSet)) return;
  const api::Job& job = context.write.after->As<api::Job>();
  const ResourceView resource = context.Resource();
  std::string wrong;
  if (job.spec().ttl_seconds_after_finished() != 300) {
    wrong = "it is not 300";
  } else if (resource.key == nullptr) {
    wrong = "the resource is gone";
  } else {
    wrong = WhyNotCleanable(context, resource, context.write.before->As<api::Job>());
  }
  findings.Expect(Property::kCleanupOfOwnJobsOnly, wrong.empty(), [&] {
    return absl::StrCat(context.Name(), ": a cleanup TTL was set although ", wrong);
  });
}

void PodEvidenceOnlyGrows(const CheckContext& context, Findings& findings) {
  if (context.before.proof == nullptr || context.after.proof == nullptr) return;
  bool retained = context.after.proof->apply_pod_count() >= context.before.proof->apply_pod_count();
  for (const std::string& uid : context.before.proof->apply_pod_uids()) {
    const auto& now = context.after.proof->apply_pod_uids();
    retained &= std::find(now.begin(), now.end(), uid) != now.end();
  }
  if (context.after.proof->apply_pod_count() > 1) {
    retained &= context.after.proof->outcome() == api::proof_outcome::kOutcomeUnknown;
  }
  findings.Expect(Property::kPodEvidenceOnlyGrows, retained, [&] {
    return absl::StrCat(context.Name(), ": Pod evidence of the proof was lost");
  });
}

void OnlySuccessIsCredited(const CheckContext& context, Findings& findings) {
  if (context.before.schema == nullptr || context.after.schema == nullptr) return;
  if (context.before.proof == nullptr || context.after.proof != nullptr) return;
  const bool attributed = AttributesApply(context);
  const OperationTruth* apply = context.OperationOf(context.before.proof->apply_operation_id());
  const bool read = context.before.proof->outcome() == api::proof_outcome::kApplySucceeded &&
                    apply != nullptr && apply->executions == Count::kOne && apply->finished_ok;
  findings.Expect(Property::kOnlySuccessIsCredited, !attributed || read, [&] {
    return absl::StrCat(context.Name(),
                        ": attributed convergence to an Apply not known to have succeeded");
  });
  // Conversely, status.applied must describe an Apply that converged (lifecycle/api/schema.proto).
  // It need not change: the same plan can converge twice within the resolution of a timestamp.
  const api::AppliedRecord& applied = context.after.schema->status().applied();
  const bool is_current = applied.plan_ref().uid() == context.before.proof->plan().uid() &&
                          applied.completed_at_ms() == context.WallMs();
  const bool converged = context.before.proof->outcome() == api::proof_outcome::kApplySucceeded &&
                         *context.after.phase == api::phase::kInSync;
  findings.Expect(Property::kOnlySuccessIsCredited, !converged || attributed || is_current, [&] {
    return absl::StrCat(context.Name(), ": an Apply converged but status.applied was not updated");
  });
}

// Whether the claim read a history that needs user intervention.
bool IsHistoryRefused(const CheckContext& context) {
  return context.operation != nullptr && context.operation->reading &&
         !HistoryRefused(context.world, *context.operation->reading).empty();
}

// Whether the claim is a Plan that read the database its proof is about.
bool PlansForTheProof(const CheckContext& context) {
  return context.before.claim != nullptr && context.before.claim->type() == api::operation::kPlan &&
         context.operation != nullptr && context.operation->reading &&
         context.operation->reading->database ==
             context.before.proof->plan().target_identity_digest();
}

void EvidenceOrAPersonSettles(const CheckContext& context, Findings& findings) {
  if (context.before.proof != nullptr && context.after.key != nullptr &&
      context.after.proof == nullptr) {
    const bool over =
        context.before.meta->deletion_timestamp_ms() != 0 ||
        (context.write.writes.Has(Write::kProofWaived) && IsSettledByUser(context.before)) ||
        IsWithoutItsArtifact(context.world, *context.before.proof);
    findings.Expect(Property::kEvidenceOrAPersonSettles, over || PlansForTheProof(context), [&] {
      return absl::StrCat(context.Name(), ": a proof ended without a Plan of its database");
    });
  }
  if (context.before.unresolved != nullptr && context.after.key != nullptr &&
      context.after.unresolved == nullptr) {
    const api::PtahMigrationStatus& status = context.after.migration->status();
    const api::ResolvedRun& resolved = status.resolved_run();
    const bool named = resolved.has_acknowledged_by() || resolved.has_acknowledgment_ref();
    const bool person = resolved.resolution() == api::resolution::kAcknowledged && named;
    const bool reading = resolved.resolution() == api::resolution::kHistoryRead && !named &&
                         context.before.claim != nullptr &&
                         context.before.claim->type() == api::operation::kHistory &&
                         status.history().pending_count() == 0 && !IsHistoryRefused(context) &&
                         !context.before.unresolved->target_identity_digest().empty() &&
                         status.history().target_identity_digest() ==
                             context.before.unresolved->target_identity_digest();
    const bool suspended = context.before.migration->spec().suspend();
    findings.Expect(Property::kEvidenceOrAPersonSettles, (person || reading) && !suspended, [&] {
      return absl::StrCat(
          context.Name(),
          ": settled an unresolved run without a valid history reading or acknowledgment");
    });
  }
}

// Whether the run stays unresolved and its message reports that it used another database.
bool ReportsAnotherDatabase(const CheckContext& context) {
  return context.after.unresolved != nullptr &&
         absl::StrContains(context.after.migration->status().last_run().message(),
                           "another database");
}

void OutcomeNamesTheRightDatabase(const CheckContext& context, Findings& findings) {
  if (!IsAccount(context)) return;
  const std::optional<api::FramePayload> frame = FrameOf(context.world, context.operation);
  if (!frame || frame->child_exit_code() == -1) return;  // No SQL ran.
  const api::ActiveOperation& claim = *context.before.claim;
  const bool right = frame->coordination_digest() == claim.coordination_digest() &&
                     frame->target_identity_digest() == claim.target_identity_digest();
  const bool reported = right || ReportsAnotherDatabase(context);
  findings.Expect(Property::kOutcomeNamesTheRightDatabase, reported, [&] {
    return absl::StrCat(context.Name(), ": a run against another database was accounted");
  });
}

// An unresolved run must name the database in its frame, if the frame was read.
void RecordNamesTheReportedDatabase(const CheckContext& context, Findings& findings) {
  if (!RetiresApply(context) || context.after.unresolved == nullptr || !context.trace.read_log)
    return;
  // The record of an earlier run, restored from its copy, says nothing about this frame.
  const std::string& id = context.after.unresolved->operation_id();
  if (id != context.before.claim->id() && context.before.unresolved != nullptr &&
      context.before.unresolved->operation_id() == id)
    return;
  const std::optional<api::FramePayload> frame = FrameOf(context.world, context.operation);
  if (!frame || frame->target_identity_digest().empty()) return;
  // A request for a blocked log counts as a read, but returns no frame.
  for (const api::Pod* pod : PodsOf(context.world, context.before.claim->job_uid())) {
    const sim::PodLog* log = context.world.logs.Get(pod->metadata().uid());
    if (log != nullptr && log->unreadable) return;
  }
  const bool named =
      context.after.unresolved->target_identity_digest() == frame->target_identity_digest();
  findings.Expect(Property::kOutcomeNamesTheRightDatabase, named, [&] {
    return absl::StrCat(context.Name(),
                        ": the unresolved run and its frame name different databases");
  });
}

void OnePodOrUnknown(const CheckContext& context, Findings& findings) {
  // When the outcome is recorded.
  if (RetiresApply(context) && context.operation != nullptr && !OutcomeOf(context).empty()) {
    size_t pods = 0;
    for (const std::string& uid : context.operation->job_uids) {
      pods += PodsOf(context.world, uid).size();
    }
    if (pods > 1) {
      findings.Expect(Property::kOnePodOrUnknown, IsUnknownOutcome(OutcomeOf(context)), [&] {
        return absl::StrCat(context.Name(), ": a run of ", pods, " Pods was accounted");
      });
    }
    // The ground truth also counts executors whose Pods are gone.
    if (context.operation->executions == Count::kMore) {
      findings.Expect(Property::kOnePodOrUnknown, IsUnknownOutcome(OutcomeOf(context)), [&] {
        return absl::StrCat(context.Name(),
                            ": recorded a known outcome although the executor ran more than once");
      });
    }
  }
  // A schema must also notice extra Pods before it continues or ends a proof.
  if (context.before.proof == nullptr) return;
  const bool decides =
      context.write.writes.Has(Write::kClaimWritten) || context.after.proof == nullptr;
  const size_t seen =
      std::max(PodsOf(*context.trace.start, context.before.proof->apply_job_uid()).size(),
               static_cast<size_t>(context.before.proof->apply_pod_count()));
  if (!decides || seen <= 1) return;
  findings.Expect(Property::kOnePodOrUnknown, IsUnknownOutcome(context.before.proof->outcome()),
                  [&] {
                    return absl::StrCat(context.Name(), ": an Apply of ", seen,
                                        " Pods is proved as if one had run");
                  });
}

void ReadingUnderAProofWaits(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kClaimWritten) || context.before.proof == nullptr) return;
  const api::ActiveOperation& claim = *context.after.claim;
  const bool reads =
      (claim.type() == api::operation::kObserve || claim.type() == api::operation::kPlan) &&
      claim.lease_epoch() == context.before.proof->lease_epoch();
  findings.Expect(Property::kOnlyReadsUnderAProof, reads, [&] {
    return absl::StrCat(context.Name(), ": a ", claim.type(), " was claimed under a proof");
  });
  const OperationTruth* apply = context.OperationOf(context.before.proof->apply_operation_id());
  const bool can_run = apply != nullptr && sim::CanRun(context.world, *apply);
  const bool early = context.before.proof->observe_after_ms() > context.WallMs();
  findings.Expect(Property::kProofWaitsForTheExecutor, !can_run && !early, [&] {
    return absl::StrCat(context.Name(), ": a proof was claimed ",
                        early ? "before observeAfter" : "while the Apply can still run");
  });
}

}  // namespace

void CheckOutcomeStored(const CheckContext& context, Findings& findings) {
  CleanupOfOwnJobsOnly(context, findings);
}

void CheckOutcomeChanged(const CheckContext& context, Findings& findings) {
  OutcomeOnlyFromTheFrame(context, findings);
  PodEvidenceOnlyGrows(context, findings);
  OnlySuccessIsCredited(context, findings);
  EvidenceOrAPersonSettles(context, findings);
  OutcomeNamesTheRightDatabase(context, findings);
  RecordNamesTheReportedDatabase(context, findings);
  OnePodOrUnknown(context, findings);
  ReadingUnderAProofWaits(context, findings);
}

bool AttributesApply(const CheckContext& context) {
  return context.after.schema->status().has_applied() &&
         !(context.before.schema->status().has_applied() &&
           SameMessage(context.before.schema->status().applied(),
                       context.after.schema->status().applied()));
}

std::string WhyNotCleanable(const CheckContext& context, const ResourceView& resource,
                            const api::Job& job) {
  const std::string& uid = job.metadata().uid();
  if (resource.schema != nullptr &&
      api::RetirementOf(resource.schema->status()).job().uid() == uid) {
    // A Job retired by a rotation must finish before cleanup.
    if (!IsTerminal(job)) return "the Job is still running";
    // The Pods of a reading are covered by retired-reading-keeps-its-realm.
    const auto pods = PodsOf(context.world, uid);
    if (resource.claim == nullptr &&
        !std::all_of(pods.begin(), pods.end(),
                     [](const api::Pod* pod) { return HasStopped(*pod); })) {
      return "a Pod of it is still running";
    }
    const OperationTruth* made_for =
        sim::OperationOfJobName(context.world, job.metadata().namespace_(), job.metadata().name());
    return made_for == nullptr ? "no claim has reserved its name" : WhyNotAsMade(*made_for, job);
  }
  if (resource.claim == nullptr || resource.claim->job_uid() != uid)
    return "no claim records the Job";
  const std::string wrong = WhyNotJobOfClaim(context.world, context.trace.resource, uid);
  if (!wrong.empty()) return wrong;
  const bool running_allowed = resource.schema != nullptr && IsApply(*resource.claim);
  return IsTerminal(job) || running_allowed ? "" : "the Job is still running";
}

}  // namespace model
