#include "model/guarantees/observe.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "base/hash.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/retirement.h"
#include "model/guarantees/authorization.h"
#include "model/passes/check_context.h"
#include "sim/ptah/database.h"
#include "sim/ptah/runner.h"
#include "sim/state/actor.h"
#include "sim/users/users.h"

namespace model::guarantees {
namespace {

namespace api = lifecycle::api;
using sim::OperationTruth;

// A rival has no resource in this cluster.
bool IsRival(const OperationTruth& operation) {
  return operation.resource.kind == api::Kind::kLease;
}

bool IsExecuting(const sim::World& world, const OperationTruth& operation) {
  if (!operation.mutating) return false;
  for (const sim::PodRun& run : world.runs) {
    if (run.state == sim::RunState::kRunning && run.operation_id == operation.id) return true;
  }
  // All rounds of a rival have one holder, and only its latest round is open.
  return absl::c_any_of(world.rivals, [&](const sim::Rival& rival) {
    return rival.state == sim::Rival::State::kRunning && operation.open &&
           rival.holder == operation.holder;
  });
}

// A rival keeps its own records, so its Lease is left out.
const api::Lease* LeaseHeldBy(const sim::World& world, const OperationTruth& operation) {
  if (operation.holder.empty() || IsRival(operation)) return nullptr;
  for (const sim::Entry& entry : world.objects) {
    if (entry.object->key.kind != api::Kind::kLease) continue;
    const api::Lease& lease = entry.object->As<api::Lease>();
    if (lease.spec().holder_identity() == operation.holder) return &lease;
  }
  return nullptr;
}

base::Hash128 HashOfId(const std::string& id) { return base::Hasher().Text(id).Finish(); }

// Returns zero if there is no readable copy.
base::Hash128 HashOfCopiedId(const api::PtahMigration& migration) {
  const auto& annotations = migration.metadata().annotations();
  const auto copy = annotations.find(api::annotation::kUnresolvedRun);
  api::UnresolvedRun copied;
  if (copy == annotations.end() || !api::FromJson(copy->second, &copied).ok()) return {};
  return HashOfId(copied.operation_id());
}

// Parsing a copy is slow, so the interned object keeps the result.
bool HasCopyOf(const sim::StoredObject& migration, const std::string& id) {
  const base::Hash128 copied = migration.Digest<api::PtahMigration, HashOfCopiedId>();
  return copied != base::Hash128{} && copied == HashOfId(id);
}

bool HasOutcomeOf(const api::PtahMigrationStatus& status, const OperationTruth& run) {
  if (status.resolved_run().operation_id() == run.id) return true;
  if (!sim::Contains(run.job_uids, status.last_run().job_uid())) return false;
  const std::string& outcome = status.last_run().outcome();
  return !outcome.empty() && !IsUnknownOutcome(outcome) && outcome != api::run_outcome::kPartial;
}

Outcome RecordedOutcome(const api::RunRecord& record, const OperationTruth& run) {
  if (!sim::Contains(run.job_uids, record.job_uid())) return Outcome::kNoneOrUnknown;
  if (record.outcome() == api::run_outcome::kApplied) return Outcome::kApplied;
  if (record.outcome() == api::run_outcome::kUpToDate) return Outcome::kUpToDate;
  if (record.outcome() == api::run_outcome::kFailed) return Outcome::kFailed;
  if (record.outcome() == api::run_outcome::kPartial) return Outcome::kPartial;
  return Outcome::kNoneOrUnknown;
}

void AddRecords(sim::Handle resource, const OperationTruth& operation, Moment& moment) {
  const ResourceView view = ViewOf(resource);
  const std::string& id = operation.id;
  moment.is_deleted = IsDeleting(view);
  moment.has_finalizer = HasOperatorFinalizer(view);
  moment.has_claim = view.claim != nullptr && view.claim->id() == id;
  if (moment.has_claim) {
    moment.is_marked = MayHaveDispatched(*view.claim);
    moment.is_apply = IsApply(*view.claim);
    moment.has_unknown_type = !moment.is_apply && IsUnknownType(view);
  }
  moment.has_proof = view.proof != nullptr && view.proof->apply_operation_id() == id;
  moment.has_pending_release = view.release != nullptr && view.release->operation_id() == id;
  if (moment.has_proof && view.proof->outcome() == api::proof_outcome::kApplySucceeded)
    moment.outcome = Outcome::kApplied;
  if (view.migration == nullptr) return;
  moment.outcome = RecordedOutcome(view.migration->status().last_run(), operation);
  moment.is_unblocked = !IsTrue(ConditionsOf(view), api::condition::kBlocked);
  moment.has_outcome = HasOutcomeOf(view.migration->status(), operation);
  // Another finalizer may keep the resource, but no pass will settle or announce the run any more.
  const bool is_as_good_as_gone = moment.is_deleted && !moment.has_finalizer;
  if (is_as_good_as_gone) return;
  moment.is_unresolved = view.unresolved != nullptr && view.unresolved->operation_id() == id;
  moment.has_copy = HasCopyOf(*resource, id);
}

// Returns null if the resource is gone, even if another one has its name.
sim::Handle OwnerOf(const sim::World& world, const OperationTruth& operation) {
  const sim::Entry* entry = world.Find(operation.resource);
  if (entry == nullptr || IsRival(operation)) return nullptr;
  return ViewOf(entry->object).meta->uid() == operation.resource_uid ? entry->object : nullptr;
}

Moment MomentOf(const sim::World& world, const OperationTruth& operation, sim::Handle owner) {
  Moment moment;
  moment.is_apply = operation.mutating;
  moment.has_job =
      operation.created != sim::Count::kNone || operation.creates_in_flight != sim::Count::kNone;
  moment.can_run = sim::CanRun(world, operation);
  moment.is_executing = IsExecuting(world, operation);
  moment.holds_lease = LeaseHeldBy(world, operation) != nullptr;
  moment.is_deleted = true;
  if (owner != nullptr) AddRecords(owner, operation, moment);
  moment.has_outcome |= operation.completed_by_upgrade;
  return moment;
}

Effect EffectOf(const OperationTruth& apply, const ResourceView& resource) {
  Effect effect{
      .has_completed = apply.finished_ok,
      .opened_planned_database = apply.database >= 0 && apply.database == apply.planned_database,
      .sent_sql_elsewhere = apply.sent_sql_elsewhere};
  for (const sim::FileEffect& file : apply.effect) {
    effect.has_applied_a_file |= file.recorded;
    effect.has_left_a_part |= !file.recorded && file.committed > 0;
    if (file.recorded && resource.migration != nullptr)
      effect.applied_versions.push_back(sim::VersionNumber({.version = file.version}));
  }
  if (resource.migration != nullptr) {
    const auto& listed = resource.migration->status().last_run().applied_versions();
    effect.listed_versions.assign(listed.begin(), listed.end());
  }
  return effect;
}

bool ChangesApplied(const ResourceView& was, const ResourceView& is) {
  if (was.schema == nullptr || is.schema == nullptr || !is.schema->status().has_applied())
    return false;
  return !SameMessage(was.schema->status().applied(), is.schema->status().applied());
}

// Only the plan has the artifact's digest, so that is not compared once the plan is deleted.
bool Describes(const api::AppliedRecord& record, const sim::World& world,
               const OperationTruth& apply) {
  const auto* plan =
      world.Get<api::PtahSchemaPlan>(apply.resource.namespace_, record.plan_ref().name());
  const bool plan_exists = plan != nullptr && plan->metadata().uid() == apply.plan_uid;
  if (plan_exists && record.artifact_digest() != plan->spec().artifact_digest()) return false;
  return record.plan_ref().uid() == apply.plan_uid && apply.database >= 0 &&
         record.target_identity_digest() == world.truth.databases[apply.database]->identity_digest;
}

// Returns the ID of the operation that repeats a statement in this step, or null.
const std::string* RepeaterIn(const Transition& step) {
  for (size_t at = 0; at < step.before.truth.databases.size(); ++at) {
    const sim::Database& database = *step.after.truth.databases[at];
    if (database.repeats > step.before.truth.databases[at]->repeats)
      return &database.last_changed_by;
  }
  return nullptr;
}

Target SqlTargetOf(const sim::World& world, const OperationTruth& operation) {
  Target target{.realm = operation.coordination_digest};
  for (const sim::PodRun& run : world.runs) {
    if (run.state == sim::RunState::kRunning && run.operation_id == operation.id)
      target.databases.push_back(run.database);
  }
  return target;
}

// A step copies a database when it edits it, so one that it has left alone keeps its address.
bool ChangesDatabase(const Transition& step, const OperationTruth& operation, int32_t index) {
  const sim::Database& database = *step.after.truth.databases[index];
  return &database != &*step.before.truth.databases[index] &&
         database.last_changed_by == operation.id;
}

std::vector<Executor> ExecutorsBeside(const sim::World& world, const OperationTruth& operation) {
  std::vector<Executor> others;
  for (const auto& [id, other] : world.truth.operations) {
    if (id != operation.id && IsExecuting(world, other))
      others.push_back({other.id, SqlTargetOf(world, other)});
  }
  const Target own = SqlTargetOf(world, operation);
  const auto is_shared = [&](int32_t at) { return absl::c_count(own.databases, at) > 1; };
  if (absl::c_any_of(own.databases, is_shared)) others.push_back({operation.id, own});
  for (int32_t at = 0; at < std::ssize(world.truth.databases); ++at) {
    const std::optional<sim::Orphan>& orphan = world.truth.databases[at]->orphan;
    if (orphan.has_value()) others.push_back({orphan->operation_id, {.databases = {at}}});
  }
  return others;
}

bool WriteDisturbs(const SentWrite& write, const OperationTruth& apply) {
  if (write.before == nullptr || !write.stored) return false;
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

bool IsKept(const sim::World& world, const api::Key& key) {
  const sim::Entry* entry = world.Find(key);
  return entry != nullptr && api::MetaOf(*entry->object->message).deletion_timestamp_ms() == 0;
}

bool CollectionDisturbs(const Transition& step, const OperationTruth& apply) {
  return absl::c_any_of(step.before.runs, [&](const sim::PodRun& run) {
    if (run.operation_id != apply.id || run.state != sim::RunState::kRunning) return false;
    const api::Key pod{api::Kind::kPod, run.namespace_, run.pod_name};
    if (!IsKept(step.before, pod)) return false;
    const api::Job* job = sim::JobOf(step.before, step.before.Find(pod)->object->As<api::Pod>());
    if (job == nullptr || IsTerminal(*job) || !IsKept(step.before, api::KeyOf(*job))) return false;
    const bool is_attached =
        apply.resource_replaced || sim::ControlledBy(job->metadata(), apply.resource_uid);
    return is_attached && !(IsKept(step.after, pod) && IsKept(step.after, api::KeyOf(*job)));
  });
}

// Whether `claim` has compared the artifact with `database`, and its result has reached the pass.
// An empty `database` stands for any.
bool HasCompared(const Transition& step, const api::ActiveOperation& claim,
                 const std::string& database) {
  const bool compares =
      claim.type() == api::operation::kPlan || claim.type() == api::operation::kHistory;
  const OperationTruth* reader = step.before.truth.operations.Get(claim.id());
  if (!compares || reader == nullptr || !reader->reading) return false;
  return step.write->trace.read_result &&
         (database.empty() || reader->reading->database == database);
}

// Adds what bears on a proof or an unresolved run that the operator's write removes.
void AddEndOfRecord(const Transition& step, const ResourceView& was, const ResourceView& is,
                    Operation& facts) {
  if (is.key == nullptr) return;
  const bool retires_claim =
      was.claim != nullptr && (is.claim == nullptr || is.claim->id() != was.claim->id());
  const std::string& database = was.proof != nullptr ? was.proof->plan().target_identity_digest()
                                                     : was.unresolved->target_identity_digest();
  facts.reading_ends = retires_claim && HasCompared(step, *was.claim, database);
  if (was.proof != nullptr) {
    facts.user_settles = IsSettledByUser(was);
    facts.artifact_is_gone = IsWithoutItsArtifact(step.before, *was.proof);
    return;
  }
  // A migration also stores how its run was settled.
  facts.reading_ends &= facts.is.has_outcome;
  const std::string& acknowledgment =
      is.migration->status().resolved_run().acknowledgment_ref().uid();
  facts.user_settles =
      facts.is.has_outcome && sim::Contains(step.write->trace.decisions, acknowledgment);
  facts.later_run_is_kept =
      retires_claim && is.unresolved != nullptr && is.unresolved->operation_id() == was.claim->id();
}

// Whether a pass can still find the Job in order to give it a TTL.
bool TracksJob(const ResourceView& view, const std::string& name) {
  if (view.claim != nullptr && view.claim->job_name() == name) return true;
  return view.schema != nullptr && api::HasRetirement(view.schema->status()) &&
         api::RetirementOf(view.schema->status()).job().name() == name;
}

DroppedJob JobDroppedBy(const sim::World& world, const OperationTruth& operation,
                        const ResourceView& was, const ResourceView& is) {
  for (const std::string& name : operation.job_names) {
    if (!TracksJob(was, name) || TracksJob(is, name)) continue;
    const auto* job = world.Get<api::Job>(operation.resource.namespace_, name);
    const bool is_own = job != nullptr && job->metadata().owner_references_size() == 1 &&
                        job->metadata().owner_references(0).uid() == operation.resource_uid;
    const auto creates_it = [&](const sim::InFlight& one) {
      return IsJobCreate(one.request) && one.request.key.name == name;
    };
    return {.name = name,
            .lacks_ttl = is_own && !job->spec().has_ttl_seconds_after_finished(),
            .may_arrive = absl::c_any_of(world.in_flight, creates_it)};
  }
  return {};
}

// A pass that has resumed may have looked before the end.
bool HasVisiblyEnded(const Transition& step, const OperationTruth& run,
                     const api::ActiveOperation& claim) {
  const PassTrace& trace = step.write->trace;
  if (trace.read_failed || trace.resumed || claim.job_uid().empty()) return false;
  if (sim::CanRun(step.before, run) || run.creates_in_flight != sim::Count::kNone) return false;
  const std::string& space = run.resource.namespace_;
  return EndIsSeen(step.before, space, claim.job_name(), claim.job_uid()) &&
         IsTerminal(*step.before.Get<api::Job>(space, claim.job_name()));
}

// Returns the holder that the operator's write gives to a Lease, or null.
const std::string* NewHolderIn(const Transition& step) {
  const SentWrite* write = step.write;
  if (write == nullptr || write->request.key.kind != api::Kind::kLease || write->after == nullptr)
    return nullptr;
  const std::string& holder = write->after->As<api::Lease>().spec().holder_identity();
  return holder.empty() ? nullptr : &holder;
}

// Returns the release and database of the generation that the status has observed. Its tag may
// have moved since the status resolved it.
sim::FoundRelease WantedRelease(const sim::World& world, const ResourceView& view) {
  const sim::Wanted wanted = sim::WantedByObservedSpec(world, *view.object);
  const sim::Registry& registry = *world.truth.registry;
  const std::string& resolved = ResolvedDigestOf(view);
  const std::string digest = registry.HasHad(wanted.reference, resolved) ? resolved : "";
  const auto is_its_secret = [&](const std::string& secret) { return secret == wanted.secret; };
  return {.resource_uid = view.meta->uid(),
          .release = registry.ContentOf(wanted.reference, digest).release,
          .database = sim::DatabaseBehind(world, is_its_secret, /*coordination_digest=*/""),
          .secret = wanted.secret};
}

// A Secret that a user has repointed since counts as drift.
bool IsTheSame(const sim::FoundRelease& one, const sim::FoundRelease& other) {
  const bool has_same_database =
      (one.database >= 0 && one.database == other.database) || one.secret == other.secret;
  return one.resource_uid == other.resource_uid && one.release == other.release &&
         has_same_database;
}

}  // namespace

Transition TransitionOf(const SentWrite& write) {
  return {*write.world_before, *write.world_after, *write.trace.concessions, Actor::kOperator,
          &write};
}

Transition TransitionOf(const sim::World& before, const sim::WorldStep& step,
                        const sim::World& after, const Concessions& concessions) {
  const bool collects = step.kind() == sim::StepKind::kCollect;
  return {before, after, concessions, collects ? Actor::kGarbageCollector : Actor::kOther};
}

void ForEachOperation(const Transition& step,
                      absl::FunctionRef<void(const OperationTruth&)> visit) {
  const std::string* unclaimed_holder = NewHolderIn(step);
  for (const auto& [id, operation] : step.after.truth.operations) {
    visit(operation);
    if (unclaimed_holder != nullptr && operation.holder == *unclaimed_holder)
      unclaimed_holder = nullptr;
  }
  if (unclaimed_holder != nullptr) {
    OperationTruth stand_in;
    stand_in.id = stand_in.holder = *unclaimed_holder;
    stand_in.resource = step.write->trace.resource;
    visit(stand_in);
  }
  const std::string* repeater = RepeaterIn(step);
  if (repeater != nullptr && !step.after.truth.operations.contains(*repeater)) {
    OperationTruth stand_in;
    stand_in.id = *repeater;
    stand_in.mutating = true;
    visit(stand_in);
  }
}

Operation Observe(const Transition& step, const OperationTruth& operation) {
  const OperationTruth* known = step.before.truth.operations.Get(operation.id);
  const OperationTruth& earlier = known != nullptr ? *known : operation;
  const sim::Handle old_owner = OwnerOf(step.before, earlier);
  const sim::Handle new_owner = OwnerOf(step.after, operation);
  Operation facts{.id = operation.id,
                  .actor = step.actor,
                  .was = MomentOf(step.before, earlier, old_owner),
                  .is = MomentOf(step.after, operation, new_owner)};
  if (facts.is.holds_lease) facts.lease = LeaseHeldBy(step.after, operation)->metadata().name();
  if (facts.is.is_executing) {
    facts.target = SqlTargetOf(step.after, operation);
    facts.other_executors = ExecutorsBeside(step.after, operation);
  }
  const std::string* repeater = RepeaterIn(step);
  facts.repeats_sql = repeater != nullptr && *repeater == operation.id;
  facts.sends_sql =
      facts.repeats_sql || (&earlier != &operation && earlier.effect != operation.effect);
  if (const std::optional<sim::UnseenSql>& unseen = *step.before.truth.unseen) {
    facts.follows_unseen_sql = facts.sends_sql &&
                               ChangesDatabase(step, operation, unseen->database) &&
                               operation.resource == (*step.before.truth.lasting_failure)->resource;
    facts.is_asked_again = unseen->is_asked_again;
  }
  facts.leaves_its_plan = facts.sends_sql && HasLeftItsPlan(step.after, operation);
  facts.is_cut_short = operation.was_cut_short && !earlier.was_cut_short;
  facts.strays = operation.sent_sql_elsewhere && !earlier.sent_sql_elsewhere;

  const bool is_dispatch_step =
      facts.is.is_marked != facts.was.is_marked || facts.is.has_job != facts.was.has_job;
  if (facts.is.is_apply && is_dispatch_step && old_owner != nullptr)
    facts.authorization = AuthorizationOf(step.before, ViewOf(old_owner), operation);

  if (old_owner != new_owner) {
    const ResourceView was = ViewOf(old_owner);
    const ResourceView is = ViewOf(new_owner);
    facts.dropped_job = JobDroppedBy(step.after, operation, was, is);
    const bool loses_record = (facts.was.has_proof && !facts.is.has_proof) ||
                              (facts.was.is_unresolved && !facts.is.is_unresolved);
    if (loses_record && step.write != nullptr) AddEndOfRecord(step, was, is, facts);
    if (facts.was.has_claim && facts.is.is_unresolved && step.write != nullptr)
      facts.has_visibly_ended = HasVisiblyEnded(step, earlier, *was.claim);
    facts.is_credited = facts.was.has_proof && ChangesApplied(was, is);
    facts.is_misdescribed =
        facts.is_credited && !Describes(is.schema->status().applied(), step.before, operation);
  }
  if (facts.is.outcome != Outcome::kNoneOrUnknown || facts.is_credited)
    facts.effect = EffectOf(operation, ViewOf(new_owner));

  if (step.actor == Actor::kGarbageCollector)
    facts.disturbs_executor = CollectionDisturbs(step, earlier);
  if (step.write == nullptr) return facts;
  const PassTrace& trace = step.write->trace;
  facts.disturbs_executor = facts.was.can_run && WriteDisturbs(*step.write, earlier);
  if (!sim::DeliversEvents(step.before, trace.resource.namespace_)) return facts;
  facts.announced = {.operation = HasWarnedOf(trace, facts.id),
                     .lease = HasWarnedOf(trace, facts.lease),
                     .job = HasWarnedOf(trace, facts.dropped_job.name)};
  return facts;
}

IdleResource ObserveIdle(const ResourceView& view) {
  const bool has_record = view.claim != nullptr || view.proof != nullptr ||
                          view.release != nullptr || view.unresolved != nullptr ||
                          view.meta->annotations().contains(api::annotation::kUnresolvedRun);
  return {.has_finalizer = HasOperatorFinalizer(view), .has_record = has_record};
}

Readiness ObserveReadiness(const SentWrite& write) {
  const ResourceView was = ViewOf(write.before);
  const ResourceView is = ViewOf(write.after);
  Readiness facts{.was_ready = IsTrue(ConditionsOf(was), api::condition::kReady),
                  .is_ready = IsTrue(ConditionsOf(is), api::condition::kReady)};
  if (!facts.is_ready) return facts;
  const sim::FoundRelease wanted = WantedRelease(*write.world_after, is);
  facts.wants_the_same = ObservedGenerationOf(was) == ObservedGenerationOf(is) ||
                         IsTheSame(WantedRelease(*write.world_before, was), wanted);
  facts.release_was_found =
      absl::c_any_of(*write.world_before->truth.found_releases,
                     [&](const sim::FoundRelease& found) { return IsTheSame(found, wanted); });
  return facts;
}

Attribution ObserveAttribution(const SentWrite& write) {
  const ResourceView was = ViewOf(write.before);
  return {.sets_applied = ChangesApplied(was, ViewOf(write.after)),
          .had_proof = was.proof != nullptr};
}

std::vector<Approval> ObserveApprovals(const sim::World& before, const sim::WorldStep& step,
                                       const sim::World& after) {
  std::vector<Approval> approvals;
  if (!step.Is(sim::Act::kApprove) && !step.Is(sim::Act::kApproveAsAnother)) return approvals;
  for (const sim::Entry& entry : after.objects) {
    const sim::StoredObject& object = *entry.object;
    if (before.Find(object.key) != nullptr) continue;
    if (object.key.kind == api::Kind::kPtahSchemaApproval) {
      approvals.push_back(
          {sim::UserOf(step), object.As<api::PtahSchemaApproval>().spec().approver().username()});
    } else if (object.key.kind == api::Kind::kPtahMigrationApproval) {
      approvals.push_back({sim::UserOf(step),
                           object.As<api::PtahMigrationApproval>().spec().approver().username()});
    }
  }
  return approvals;
}

ResourceView ResourceAt(const sim::World& world, const api::Key& key) {
  const sim::Entry* entry = world.Find(key);
  return ViewOf(entry == nullptr ? nullptr : entry->object);
}

bool HasWarnedOf(const PassTrace& trace, absl::string_view subject) {
  return !subject.empty() && absl::c_any_of(trace.warnings, [&](const std::string& warning) {
    return absl::StrContains(warning, subject);
  });
}

}  // namespace model::guarantees
