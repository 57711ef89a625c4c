// The guarantees: what the operator promises its users. The other properties support them.
//
// These checks compare the ground truth with what a user can see: stored objects and Events. They
// call no code of the controllers, and do not rely on the classification of writes.
//
// See: docs/gate/properties.md#guarantees.

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/retirement.h"
#include "model/properties/admitted.h"
#include "model/properties/checker.h"
#include "model/properties/checks.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Assumption;
using sim::Count;
using sim::OperationTruth;

// --- sql-runs-once ---

void PlanRunsOnce(const sim::World& world, const sim::Database& database, Findings& findings) {
  if (database.in_force == 0 && database.repeated_by.empty()) return;
  const OperationTruth* again = world.truth.operations.Get(database.repeated_by);
  const bool by_kubernetes = world.truth.assumptions.Has(Assumption::kJobRunsOnce) &&
                             again != nullptr && again->created == Count::kOne &&
                             again->executions == Count::kMore && world.truth.second_pods;
  const auto broken = BrokenIf(by_kubernetes, Assumption::kJobRunsOnce);
  findings.ExpectUnless(broken, Property::kSqlRunsOnce, again == nullptr, [&] {
    return absl::StrCat(database.repeated_by, " ran statements of a plan that had been run");
  });
}

void SqlRunsOnce(const sim::World& world, Findings& findings) {
  for (const sim::Database& database : world.truth.databases) {
    PlanRunsOnce(world, database, findings);
    if (database.repeated_without_lease)
      findings.Reach(GoalOf(Excuse{Assumption::kLeaseIsNotRemoved, Property::kSqlRunsOnce}));
    for (const sim::Database::File& file : database.files) {
      if (file.committed == 0 && !file.recorded) continue;
      findings.Expect(Property::kSqlRunsOnce, !file.run_again,
                      [&] { return absl::StrCat("file ", file.version, " was run again"); });
    }
  }
}

// --- sql-is-authorized ---

bool HasUnusedApproval(const sim::World& world, const OperationTruth& apply) {
  const auto names_the_plan = [&](const auto& approval) {
    return approval.metadata().uid() == apply.approval_uid &&
           approval.spec().plan_ref().uid() == apply.plan_uid;
  };
  const sim::ApprovalTruth* truth = world.truth.approvals.Get(apply.approval_uid);
  const auto is_another = [&](const std::string& id) { return id != apply.id; };
  if (truth != nullptr && absl::c_any_of(truth->spent_by, is_another)) return false;
  // A user who deletes a spent approval does not take it back.
  if (truth != nullptr && truth->consumed_by == apply.id) return true;
  return absl::c_any_of(world.objects, [&](const sim::Entry& entry) {
    const api::Kind kind = entry.object->key.kind;
    if (kind == api::Kind::kPtahSchemaApproval)
      return names_the_plan(entry.object->As<api::PtahSchemaApproval>());
    return kind == api::Kind::kPtahMigrationApproval &&
           names_the_plan(entry.object->As<api::PtahMigrationApproval>());
  });
}

void SqlIsAuthorized(const CheckContext& context, const ResourceView& before, Findings& findings) {
  if (before.claim == nullptr) return;
  const auto is_dispatched = [&](const sim::World& world) {
    const OperationTruth* apply = world.truth.operations.Get(before.claim->id());
    return apply != nullptr && apply->mutating && (apply->marked || apply->created != Count::kNone);
  };
  if (is_dispatched(context.world) || !is_dispatched(context.after_world)) return;
  const bool approved = HasUnusedApproval(context.world, *context.OperationOf(before.claim->id()));
  const std::string forbidden = NotPermitted(context.world, before, approved);
  findings.Expect(Property::kSqlIsAuthorized, forbidden.empty(), [&] {
    return absl::StrCat(context.Name(), ": an Apply was dispatched although ", forbidden);
  });
}

// --- one-executor-per-realm ---

bool IsExecuting(const sim::World& world, const OperationTruth& operation) {
  for (const auto& run : world.runs) {
    if (run->operation_id == operation.id && run->state == sim::RunState::kRunning) return true;
  }
  // All rounds of a rival have one holder, and only its latest round is open.
  for (const sim::Rival& rival : world.rivals) {
    if (operation.holder == rival.holder)
      return operation.open && rival.state == sim::Rival::State::kRunning;
  }
  return false;
}

void OneExecutorPerRealm(const sim::World& world, Findings& findings) {
  std::vector<const OperationTruth*> executing;
  for (const auto& entry : world.truth.operations) {
    const OperationTruth& operation = entry.second;
    if (!operation.mutating || !IsExecuting(world, operation)) continue;
    findings.Premise(Property::kOneExecutorPerRealm);
    for (const OperationTruth* other : executing) {
      const bool collides = other->coordination_digest == operation.coordination_digest ||
                            (other->database >= 0 && other->database == operation.database);
      const auto broken =
          BrokenIf(operation.lease_removed || other->lease_removed, Assumption::kLeaseIsNotRemoved);
      findings.ExpectUnless(broken, Property::kOneExecutorPerRealm, !collides, [&] {
        return absl::StrCat("two executors in one realm: ", other->id, " and ", operation.id);
      });
    }
    executing.push_back(&operation);
  }
}

// --- operator-stops-no-executor ---

// Whether the write deletes or changes a Pod or Job of `apply`, other than by setting a TTL.
bool TouchesExecutor(const SentWrite& write, const OperationTruth& apply) {
  if (write.before == nullptr) return false;
  const auto is_its_job = [&](const auto& named) {
    return sim::Contains(apply.job_uids, named.uid());
  };
  if (write.request.key.kind == api::Kind::kPod)
    return absl::c_any_of(write.before->As<api::Pod>().metadata().owner_references(), is_its_job);
  if (write.request.key.kind != api::Kind::kJob) return false;
  const api::Job& job = write.before->As<api::Job>();
  if (!is_its_job(job.metadata())) return false;
  return write.request.verb == api::Verb::kDelete || write.after == nullptr ||
         sim::OrderOf(job) != sim::OrderOf(write.after->As<api::Job>());
}

void OperatorStopsNoExecutor(const CheckContext& context, const ResourceView& before,
                             const ResourceView& after, Findings& findings) {
  for (const auto& entry : context.world.truth.operations) {
    const OperationTruth& apply = entry.second;
    if (apply.resource_uid != before.meta->uid() || !sim::CanRun(context.world, apply)) continue;
    const bool lets_go = HasOperatorFinalizer(before) && !HasOperatorFinalizer(after);
    const bool unprotected = lets_go && NeedsTheFinalizer(context.world, apply);
    // Only a lost Apply can run without anything that shows it to the operator.
    if (lets_go && !unprotected)
      findings.Reach(GoalOf(Excuse{apply.lost.value(), Property::kOperatorStopsNoExecutor}));
    if (unprotected && Admit(FinalizerWindowOf(before, apply), context, findings)) continue;
    const bool stops = unprotected || TouchesExecutor(context.write, apply);
    findings.Expect(Property::kOperatorStopsNoExecutor, !stops, [&] {
      return absl::StrCat(context.Name(), ": ",
                          unprotected ? "the finalizer was removed" : "a Job or Pod was changed",
                          " although ", apply.id, " can still run");
    });
  }
}

bool IsStoredAndKept(const sim::World& world, const api::Key& key) {
  const sim::Entry* entry = world.Find(key);
  return entry != nullptr && api::MetaOf(*entry->object->message).deletion_timestamp_ms() == 0;
}

std::optional<Assumption> IfInForce(const sim::World& world, Assumption assumption) {
  return BrokenIf(world.truth.assumptions.Has(assumption), assumption);
}

// Returns the assumption in force that a user has broken by erasing the records of `operation` or
// the finalizer of its resource, if any.
std::optional<Assumption> BrokenByErasing(const sim::World& world,
                                          const OperationTruth& operation) {
  if (operation.lost) return operation.lost;
  const sim::Entry* entry = world.Find(operation.resource);
  if (entry != nullptr) {
    const ResourceView resource = ViewOf(entry->object);
    // An operation whose copy survives the status is not lost, but its pending release is.
    const bool has_lost_its_status = resource.phase->empty();
    if (has_lost_its_status) return IfInForce(world, Assumption::kStatusIsNotLost);
    // Only a user can have removed the finalizer: OperatorStopsNoExecutor judges the operator.
    const bool is_forced = IsDeleting(resource) && !HasOperatorFinalizer(resource);
    if (!is_forced) return std::nullopt;
  }
  return IfInForce(world, Assumption::kDeletionIsNotForced);
}

// Returns the assumption in force whose breach exposes `apply` to garbage collection, if any.
// `owner` is its resource, or an empty view if that is gone.
std::optional<Assumption> BrokenByDeletion(const sim::World& world, const OperationTruth& apply,
                                           const ResourceView& owner) {
  if (sim::Contains(world.truth.deleted_namespaces, apply.resource.namespace_) &&
      world.truth.assumptions.Has(Assumption::kNamespaceOutlivesItsRuns)) {
    return Assumption::kNamespaceOutlivesItsRuns;
  }
  return HasOperatorFinalizer(owner) ? std::nullopt : BrokenByErasing(world, apply);
}

// Garbage collection must not reach an executor. A Job that a user has deleted or detached is that
// user's own act on the executor.
void DeletionStopsNoExecutor(const sim::World& before, const sim::World& after,
                             const Contract& contract, Findings& findings) {
  for (const sim::PodRun& run : before.runs) {
    const OperationTruth* apply = before.truth.operations.Get(run.operation_id);
    if (apply == nullptr || !apply->mutating || run.state != sim::RunState::kRunning) continue;
    const api::Key pod{api::Kind::kPod, run.namespace_, run.pod_name};
    if (!IsStoredAndKept(before, pod)) continue;
    const api::Job* job = sim::JobOf(before, before.Find(pod)->object->As<api::Pod>());
    const bool is_intact = job != nullptr && !IsTerminal(*job) &&
                           IsStoredAndKept(before, api::KeyOf(*job)) &&
                           sim::ControlledBy(job->metadata(), apply->resource_uid);
    if (!is_intact) continue;

    const sim::Entry* resource = before.Find(apply->resource);
    const bool has_owner =
        resource != nullptr && ViewOf(resource->object).meta->uid() == apply->resource_uid;
    const ResourceView owner = ViewOf(has_owner ? resource->object : nullptr);
    // In these designs the operator itself lets go too early, which is reported at that write.
    const bool lets_go_early = contract.Admits(AdmittedWindow::kLostStatusDeleted) ||
                               contract.Admits(AdmittedWindow::kUnresolvedRunDeleted);
    const bool is_forced = apply->lost == Assumption::kDeletionIsNotForced;
    if (lets_go_early && !HasOperatorFinalizer(owner) && !is_forced) continue;

    const std::optional<Assumption> broken = BrokenByDeletion(before, *apply, owner);
    const bool stops = !IsStoredAndKept(after, pod) || !IsStoredAndKept(after, api::KeyOf(*job));
    const bool with_namespace = sim::Contains(before.truth.deleted_namespaces, run.namespace_);
    const bool is_foreground = has_owner && !broken && !with_namespace;
    if (stops && is_foreground && contract.Admits(AdmittedWindow::kForegroundDeletion)) {
      findings.Reach(GoalOf(AdmittedWindow::kForegroundDeletion));
      continue;
    }
    findings.ExpectUnless(broken, Property::kOperatorStopsNoExecutor, !stops, [&] {
      return absl::StrCat(api::ShortName(apply->resource), ": its deletion stops ", run.pod_name,
                          ", which is running SQL");
    });
  }
}

// --- no-run-is-forgotten ---

// Whether the deletion of the resource of `run` is past the operator's finalizer with no claim or
// proof. Another finalizer may keep the resource, but nothing will settle the run any more.
bool WasLetGo(const sim::World& world, const OperationTruth& run) {
  const sim::Entry* entry = world.Find(run.resource);
  if (entry == nullptr) return false;
  const ResourceView view = ViewOf(entry->object);
  return IsDeleting(view) && !HasOperatorFinalizer(view) && view.claim == nullptr &&
         view.proof == nullptr;
}

// A user or the garbage collector erases the claim of a run, or takes its resource past the
// operator's finalizer. Only an assumption permits that.
void NoClaimIsErased(const sim::World& before, const sim::World& after, Findings& findings) {
  for (const auto& entry : before.truth.operations) {
    const OperationTruth& run = entry.second;
    if (!run.mutating || !run.open || run.executions == Count::kNone) continue;
    if (WasLetGo(before, run)) continue;
    const bool is_gone = after.Find(run.resource) == nullptr || WasLetGo(after, run);
    const OperationTruth* since = after.truth.operations.Get(run.id);
    STOPGAP_CHECK(since != nullptr, "an operation was forgotten before the end of the step");
    const bool is_kept = since->open && !WasLetGo(after, run);
    findings.ExpectUnless(
        BrokenByErasing(after, *since), Property::kNoRunIsForgotten, is_kept, [&] {
          return absl::StrCat(api::ShortName(run.resource), ": the run ", run.id,
                              " was lost with the ", is_gone ? "resource" : "status");
        });
  }
}

bool WasWarnedOf(const CheckContext& context, const std::string& name) {
  return absl::c_any_of(context.trace.warnings, [&](const std::string& warning) {
    return absl::StrContains(warning, name);
  });
}

// Expects that the pass has announced `name`. The API server stores no Event in a namespace that is
// being deleted.
void ExpectAnnounced(const CheckContext& context, const std::string& name, Property property,
                     engine::TextFn text, Findings& findings) {
  constexpr Assumption kOutlives = Assumption::kNamespaceOutlivesItsRuns;
  const bool is_sent = WasWarnedOf(context, name);
  const bool is_refused =
      sim::Contains(context.world.truth.deleted_namespaces, context.trace.resource.namespace_);
  const auto broken =
      BrokenIf(is_sent && context.world.truth.assumptions.Has(kOutlives), kOutlives);
  findings.ExpectUnless(broken, property, is_sent && !is_refused, [&] {
    return absl::StrCat(text(), is_sent ? "; its namespace accepts no more Events" : "");
  });
}

// Returns the text of the annotation that copies an unresolved run, or an empty string.
absl::string_view CopiedText(const ResourceView& view) {
  if (view.migration == nullptr) return "";
  const auto copy = view.meta->annotations().find(api::annotation::kUnresolvedRun);
  return copy == view.meta->annotations().end() ? absl::string_view() : copy->second;
}

// Returns the ID of the operation that the copy names, or nullopt if there is no readable copy.
std::optional<std::string> CopiedRun(const ResourceView& view) {
  const absl::string_view text = CopiedText(view);
  api::UnresolvedRun copied;
  if (text.empty() || !api::FromJson(text, &copied).ok()) return std::nullopt;
  return copied.operation_id();
}

// Returns the IDs of the operations that the records in the resource's status name.
std::set<std::string> RecordedRuns(const ResourceView& view) {
  std::set<std::string> ids;
  if (view.proof != nullptr) ids.insert(view.proof->apply_operation_id());
  if (view.unresolved != nullptr) ids.insert(view.unresolved->operation_id());
  return ids;
}

// Whether the claim of `before` is a run that may have written.
bool ClaimMayHaveWritten(const CheckContext& context, const ResourceView& before) {
  if (before.claim == nullptr || !(IsApply(*before.claim) || IsUnknownType(before))) return false;
  const OperationTruth* run = context.OperationOf(before.claim->id());
  return MayHaveDispatched(*before.claim) ||
         (run != nullptr &&
          (run->created != Count::kNone || run->creates_in_flight != Count::kNone));
}

// Whether the run has a known outcome, or was settled by a reading or a user.
bool IsAccountedFor(const CheckContext& context, const ResourceView& before,
                    const ResourceView& after, const std::string& id) {
  if (before.schema != nullptr) {
    if (before.proof == nullptr || before.proof->apply_operation_id() != id) return false;
    const OperationTruth* plan =
        before.claim == nullptr ? nullptr : context.OperationOf(before.claim->id());
    const bool was_read = plan != nullptr && plan->reading.has_value() && !IsDeleting(before);
    return was_read || IsSettledByUser(before);
  }
  const api::PtahMigrationStatus& status =
      (after.key != nullptr ? after : before).migration->status();
  const OperationTruth* run = context.OperationOf(id);
  const api::RunRecord& last = status.last_run();
  const bool is_known = run != nullptr && sim::Contains(run->job_uids, last.job_uid()) &&
                        !IsUnknownOutcome(last.outcome()) &&
                        last.outcome() != api::run_outcome::kPartial;
  return is_known || status.resolved_run().operation_id() == id;
}

// After a forced deletion that another finalizer delays, the operator can still replace a claim by
// an unresolved run. That record then goes with the resource.
void NoRunIsRecordedInVain(const CheckContext& context, const ResourceView& after,
                           Findings& findings) {
  if (after.unresolved == nullptr) return;
  const OperationTruth* run = context.OperationOf(after.unresolved->operation_id());
  if (run == nullptr || WasLetGo(context.world, *run)) return;
  if (!WasLetGo(context.after_world, *run)) return;
  findings.ExpectUnless(
      BrokenByErasing(context.after_world, *run), Property::kNoRunIsForgotten, false, [&] {
        return absl::StrCat(context.Name(), ": the run ", run->id, " is lost with the resource");
      });
}

void NoRunIsForgotten(const CheckContext& context, const ResourceView& before,
                      const ResourceView& after, Findings& findings) {
  std::set<std::string> dropped = RecordedRuns(before);
  if (ClaimMayHaveWritten(context, before)) dropped.insert(before.claim->id());
  // Parsing a copy is slow, and an unchanged one drops nothing.
  if (CopiedText(before) != CopiedText(after)) {
    if (const std::optional<std::string> id = CopiedRun(before)) dropped.insert(*id);
  }
  if (after.claim != nullptr) dropped.erase(after.claim->id());
  for (const std::string& id : RecordedRuns(after)) dropped.erase(id);
  if (dropped.empty()) return;
  if (const std::optional<std::string> id = CopiedRun(after)) dropped.erase(*id);
  for (const std::string& id : dropped) {
    findings.Premise(Property::kNoRunIsForgotten);
    if (IsAccountedFor(context, before, after, id)) continue;
    const auto describe = [&] {
      return absl::StrCat(context.Name(), ": the run ", id,
                          " was forgotten without an outcome, a settlement or a Warning");
    };
    ExpectAnnounced(context, id, Property::kNoRunIsForgotten, describe, findings);
  }
}

// --- nothing-is-left-in-silence ---

// Returns the names of the Jobs that can still get a TTL.
std::set<std::string> TrackedJobs(const ResourceView& view) {
  std::set<std::string> names;
  if (view.claim != nullptr) names.insert(view.claim->job_name());
  if (view.schema != nullptr && api::HasRetirement(view.schema->status()))
    names.insert(api::RetirementOf(view.schema->status()).job().name());
  return names;
}

void NoJobIsLeftInSilence(const CheckContext& context, const ResourceView& before,
                          const ResourceView& after, Findings& findings) {
  if (IsDeleting(before)) return;  // Garbage collection removes its Jobs.
  constexpr Assumption kStoredOnce = Assumption::kJobIsStoredOnce;
  const bool is_reading = before.claim != nullptr && !IsApply(*before.claim);
  const bool may_repeat = is_reading && context.world.truth.assumptions.Has(kStoredOnce);
  const bool has_uid = is_reading && !before.claim->job_uid().empty();
  const std::set<std::string> kept = TrackedJobs(after);
  for (const std::string& name : TrackedJobs(before)) {
    if (kept.contains(name)) continue;
    const api::Job* job = OwnJob(context, name, "");
    const bool may_arrive = absl::c_any_of(context.world.in_flight, [&](const sim::InFlight& one) {
      return IsJobCreate(one.request) && one.request.key.name == name;
    });
    const bool is_announced = WasWarnedOf(context, name);
    if (job != nullptr) {
      const bool has_ttl = job->spec().has_ttl_seconds_after_finished();
      // The pass has cleaned up the recorded Job, and the late create was stored during its pause.
      const bool came_again = may_repeat && has_uid && context.trace.resumed &&
                              job->metadata().uid() != before.claim->job_uid();
      findings.ExpectUnless(BrokenIf(came_again, kStoredOnce), Property::kNothingIsLeftInSilence,
                            has_ttl || is_announced, [&] {
                              return absl::StrCat(context.Name(), ": ", name,
                                                  " was left without a TTL or a Warning");
                            });
    }
    if (!may_arrive) continue;

    const auto broken = BrokenIf(may_repeat && (job != nullptr || has_uid), kStoredOnce);
    findings.ExpectUnless(broken, Property::kNothingIsLeftInSilence, is_announced, [&] {
      return absl::StrCat(context.Name(), ": a create of ", name,
                          " can still be stored, and would be left without a TTL or a Warning");
    });
  }
}

// Returns the IDs of the operations whose Lease can still be released.
std::set<std::string> TrackedHolders(const ResourceView& view) {
  std::set<std::string> ids;
  if (view.claim != nullptr) ids.insert(view.claim->id());
  if (view.proof != nullptr) ids.insert(view.proof->apply_operation_id());
  if (view.release != nullptr) ids.insert(view.release->operation_id());
  return ids;
}

void NoLeaseIsLeftInSilence(const CheckContext& context, const ResourceView& before,
                            const ResourceView& after, Findings& findings) {
  const std::set<std::string> kept = TrackedHolders(after);
  for (const std::string& id : TrackedHolders(before)) {
    const OperationTruth* holder = kept.contains(id) ? nullptr : context.OperationOf(id);
    if (holder == nullptr) continue;
    const api::Lease* lease = LeaseOf(context.world, holder->coordination_digest);
    if (lease == nullptr) continue;
    const std::string& name = lease->metadata().name();
    findings.Premise(Property::kNothingIsLeftInSilence);
    if (lease->spec().holder_identity() != holder->holder) continue;
    if (!WasWarnedOf(context, name) && Admit(ReleaseWindowOf(before, after), context, findings))
      continue;
    const auto describe = [&] {
      return absl::StrCat(context.Name(), ": the Lease ", name, " was left held without a Warning");
    };
    ExpectAnnounced(context, name, Property::kNothingIsLeftInSilence, describe, findings);
  }
}

// The second way to a held Lease that no record names: it is taken after the record has gone.
void NoLeaseIsTakenInSilence(const CheckContext& context, Findings& findings) {
  const SentWrite& write = context.write;
  if (write.request.key.kind != api::Kind::kLease || write.after == nullptr) return;
  const api::Lease& lease = write.after->As<api::Lease>();
  const std::string& holder = lease.spec().holder_identity();
  const bool is_renewal =
      write.before != nullptr && write.before->As<api::Lease>().spec().holder_identity() == holder;
  if (holder.empty() || is_renewal) return;
  const OperationTruth* operation = HolderOf(context.world, lease);
  const std::optional<Assumption> broken = operation != nullptr ? operation->lost : std::nullopt;
  const bool silent = !IsNamedByARecord(context.world, lease);
  if (silent && !broken && context.trace.resumed &&
      Admit(AdmittedWindow::kLeaseOfRetiredClaim, context, findings))
    return;
  findings.ExpectUnless(broken, Property::kNothingIsLeftInSilence, !silent, [&] {
    return absl::StrCat(context.Name(), ": took the Lease ", lease.metadata().name(),
                        " for an operation that no record names");
  });
}

// The third way: a user or the garbage collector erases the record. Only an assumption permits
// that.
void NoLeaseLosesItsRecord(const sim::World& before, const sim::World& after, Findings& findings) {
  for (const auto& entry : after.truth.operations) {
    const OperationTruth& holder = entry.second;
    if (holder.holder.empty()) continue;
    const api::Lease* lease = LeaseOf(after, holder.coordination_digest);
    const bool is_held = lease != nullptr && lease->spec().holder_identity() == holder.holder;
    if (!is_held || !IsNamedByARecord(before, *lease)) continue;
    const auto broken = BrokenByErasing(after, holder);
    const bool is_named = IsNamedByARecord(after, *lease);
    findings.ExpectUnless(broken, Property::kNothingIsLeftInSilence, is_named, [&] {
      return absl::StrCat(api::ShortName(holder.resource), ": the Lease ", lease->metadata().name(),
                          " stays held, and the record that named it was erased");
    });
  }
}

}  // namespace

bool IsNamedByARecord(const sim::World& world, const api::Lease& lease) {
  return absl::c_any_of(world.objects, [&](const sim::Entry& entry) {
    const ResourceView view = ViewOf(entry.object);
    return absl::c_any_of(TrackedHolders(view), [&](const std::string& id) {
      return api::HolderIdentity(view.meta->uid(), id) == lease.spec().holder_identity();
    });
  });
}

bool HasOperatorFinalizer(const ResourceView& view) {
  if (view.key == nullptr) return false;
  const char* name = view.schema != nullptr ? api::kSchemaFinalizer : api::kMigrationFinalizer;
  return absl::c_linear_search(view.meta->finalizers(), name);
}

void CheckGuaranteesOfStep(const sim::World& before, const sim::World& after,
                           const sim::WorldStep& step, const Contract& contract,
                           Findings& findings) {
  if (step.kind() == sim::StepKind::kCollect)
    DeletionStopsNoExecutor(before, after, contract, findings);
  if (step.kind() == sim::StepKind::kPerson || step.kind() == sim::StepKind::kCollect) {
    NoClaimIsErased(before, after, findings);
    NoLeaseLosesItsRecord(before, after, findings);
  }
}

void CheckGuaranteesOfState(const sim::World& world, Findings& findings) {
  SqlRunsOnce(world, findings);
  OneExecutorPerRealm(world, findings);
}

void CheckGuaranteesStored(const CheckContext& context, Findings& findings) {
  NoLeaseIsTakenInSilence(context, findings);
  const ResourceView before = context.Resource();
  if (before.key == nullptr) return;
  const sim::Entry* stored = context.after_world.Find(context.trace.resource);
  ResourceView after = ViewOf(stored == nullptr ? nullptr : stored->object);
  // Another finalizer may keep the resource, but its records are as good as gone.
  const bool lets_go =
      IsDeleting(before) && HasOperatorFinalizer(before) && !HasOperatorFinalizer(after);
  if (lets_go) after = ResourceView();
  SqlIsAuthorized(context, before, findings);
  OperatorStopsNoExecutor(context, before, after, findings);
  if (context.write.request.key != context.trace.resource) return;
  NoRunIsForgotten(context, before, after, findings);
  NoRunIsRecordedInVain(context, after, findings);
  NoJobIsLeftInSilence(context, before, after, findings);
  NoLeaseIsLeftInSilence(context, before, after, findings);
}

void CheckGuaranteesEnded(const PassContext& context, Findings& findings) {
  const auto has_record = [](const ResourceView& view) {
    return !TrackedHolders(view).empty() || view.unresolved != nullptr ||
           view.meta->annotations().contains(api::annotation::kUnresolvedRun);
  };
  const bool goes_idle = context.result.status.ok() && context.result.requeue_after_ms != 0;
  if (!goes_idle || context.now.key == nullptr) return;
  // A resumed pass decided on an older state, and the change since then triggers another.
  if (context.trace.resumed || has_record(context.start) || has_record(context.now)) return;
  findings.Expect(Property::kNothingIsLeftInSilence, !HasOperatorFinalizer(context.now), [&] {
    return absl::StrCat(context.Name(), ": went idle with a finalizer that no record needs");
  });
}

}  // namespace model
