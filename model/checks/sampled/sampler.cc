#include "model/checks/sampled/sampler.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/hash.h"
#include "lifecycle/api/names.h"
#include "model/catalog/objects.h"
#include "model/checks/sampled/content.h"
#include "model/checks/sampled/setbacks.h"
#include "model/checks/sampled/vary.h"
#include "model/passes/check_context.h"
#include "sim/state/old_crd.h"

namespace model::sampled {
namespace {

void Report(Findings findings, const api::Key& about, engine::TextFn what,
            const std::vector<std::string>& wrong) {
  findings.Expect(wrong.empty(), [&] {
    constexpr size_t kShownMax = 5;
    return absl::StrCat(api::ShortName(about), ": ", what(), " ",
                        absl::StrJoin(absl::MakeSpan(wrong).subspan(0, kShownMax), "; "),
                        wrong.size() > kShownMax ? "; ..." : "");
  });
}

void ReportDeviations(Findings findings, const Fields& found) {
  findings.Pin(found.deviations().empty(), [&] { return found.deviations().front(); });
}

// Returns the value that Precondition::claim is compared with.
std::string ClaimOf(const ResourceView& view) {
  if (view.schema != nullptr && view.schema->status().pending_binding_retirement().has_job())
    return "retired";
  if (view.claim == nullptr) return "";
  return absl::StrCat(view.proof != nullptr ? "proof " : "", view.claim->type());
}

// Returns the resource with the claim that the write belongs to.
ResourceView ResourceAt(const SentWrite& write) {
  const bool claims = write.writes.Has(Write::kClaimWritten);
  return guarantees::ResourceAt(claims ? *write.world_after : *write.world_before,
                                write.trace.resource);
}

// Passes of one kind very likely take the same path through the controller.
base::Hasher KindOfPass(const PassRecord& record, const ResourceView& start) {
  base::Hasher kind;
  kind.Text(ClaimOf(start))
      .Bool(start.schema != nullptr)
      .Bool(IsDeleting(start))
      .Bool(record.trace.read_result);
  AddToKey(record.trace.writes, kind);
  for (const SentWrite& write : record.writes) {
    if (HasUnrecognized(write.writes)) kind.Text(write.source());
  }
  const ResourceView end = guarantees::ResourceAt(record.end, *start.key);
  return kind.Text(end.key == nullptr ? "" : *end.phase);
}

// Whether the write records a result that a damaged input could not also justify.
bool NeedsValidInputs(const SentWrite& write) {
  const ResourceView after = ViewOf(write.after);
  if (write.writes.Has(Write::kRunAccounted))
    return after.migration->status().last_run().outcome() == api::run_outcome::kApplied;
  return !write.writes.Has(Write::kProofSettled) || *after.phase != api::phase::kPending;
}

}  // namespace

bool Sampler::IsNew(const base::Hasher& kind, const engine::Run& run) {
  return run.Describing() || checked_.insert(kind.Finish().lo).second;
}

void Sampler::CheckContent(const SentWrite& write, engine::Run& run) {
  if (!write.stored || write.after == nullptr || !write.position.fresh) return;
  base::Hasher kind;
  if (write.before != nullptr) kind.Hash(write.before->content);
  if (!IsNew(kind.Hash(write.after->content), run)) return;
  const CheckContext context = ContextOfWrite(write);
  Fields fields;
  if (context.after.key == nullptr) {
    CheckObject(context, fields);
  } else if (write.request.subresource == api::Subresource::kStatus) {
    CheckStatus(context, fields);
    (context.after.schema != nullptr ? CheckSchemaStatus : CheckMigrationStatus)(context, fields);
  }
  Report(
      Findings(run).At(write.position).For("writes-match-their-sources"), write.trace.resource,
      [&] { return WriteNames(write.writes) + " has a wrong value in"; }, fields.wrong());
  ReportDeviations(Findings(run).At(write.position).For("details-keep-their-values"), fields);
}

void Sampler::VaryInputs(const PassRecord& record, const SentWrite& write, engine::Run& run) {
  if (!write.stored || write.after == nullptr || !NeedsValidInputs(write)) return;
  const api::Key& resource = write.trace.resource;
  const ResourceView view = ResourceAt(write);
  const std::string claim = ClaimOf(view);
  // A resumed publication reads the objects that it would otherwise create.
  const bool publishes =
      write.writes.Has(Write::kPlanMadeReady) || write.writes.Has(Write::kMigrationPlanRecorded);
  base::Hasher kind;
  AddToKey(write.writes, kind);
  if (publishes) AddToKey(write.trace.writes, kind);
  if (!IsNew(kind.Text(claim).Bool(view.claim != nullptr), run)) return;
  const Findings findings = Findings(run).At(write.position);
  const std::string name =
      absl::StrCat(WriteNames(write.writes), claim.empty() ? "" : " for ", claim);
  Report(
      findings.For("decisions-check-their-inputs"), resource,
      [&] { return name + " also happens with"; },
      UncheckedInputs({record, options_.timing, options_.design}, write, claim));
  if (write.before != nullptr && write.request.key.kind != api::Kind::kJob) return;
  if (!IsSpecified(write)) return;
  api::AdmissionRequest request;
  request.verb = write.request.verb;
  request.key = write.request.key;
  request.before = write.before == nullptr ? nullptr : write.before->message;
  request.after = write.after->message;
  request.sender = write.request.sender;
  Report(
      findings.For("admission-rejects-forgeries"), resource,
      [&] { return name + " is also admitted with"; },
      AdmittedForgeries(options_.webhook, *write.world_before, request, claim));
}

void Sampler::RunWhatIfs(const SentWrite& write, engine::Run& run) {
  if (!write.stored || write.after == nullptr) return;
  if (what_ifs_.Run(write, ClaimOf(ResourceAt(write))))
    Findings(run).At(write.position).For(kEditedStatesFollowTheRules).Premise();
}

Sampler::RerunFindings Sampler::RerunsOf(const PassRecord& record) const {
  const OriginalPass pass{record, options_.timing, options_.design};
  if (options_.careful == nullptr) return {IgnoredErrors(pass), WrongEvents(pass)};
  const PassTrace& trace = record.trace;
  base::Hasher hasher;
  hasher.Int(trace.id.process).Int(trace.id.work);
  hasher.Hash(sim::ViewDigest(*trace.start, {.exact = true}));
  hasher.Hash(sim::MemoryDigest(*trace.start, {.exact = true}));
  // The result covers the random tokens, which depend on the ground truth.
  const base::Hash128 inputs = hasher.Hash(sim::ViewDigest(record.end, {.exact = true})).Finish();
  if (options_.careful->contains(inputs)) return {};
  RerunFindings found = {IgnoredErrors(pass), WrongEvents(pass)};
  if (found.ignored_errors.IsClean() && found.wrong_events.IsClean())
    options_.careful->insert(inputs);
  return found;
}

void Sampler::OfPass(const PassRecord& record, engine::Run& run) {
  const PassTrace& trace = record.trace;
  const ResourceView start = guarantees::ResourceAt(*trace.start, trace.resource);
  // An old CRD changes the stored values, and a stale clock changes the times among them.
  if (trace.stale_clock || start.key == nullptr || !sim::PrunedFields(*trace.start).empty()) return;
  // Most checks rerun the pass from its start, or require that nothing disturbed it. They know
  // only the reconcilers.
  const bool is_undisturbed =
      trace.Reconciles() && !trace.resumed && !trace.faulted && run.Fresh() && record.result;
  if (is_undisturbed && record.result->status.ok() && run.faults() == 0) {
    for (const SentWrite& write : record.writes) RunWhatIfs(write, run);
  }
  if (!HasSpecifiedDesign()) return;
  for (const SentWrite& write : record.writes) CheckContent(write, run);
  if (!is_undisturbed) return;
  const Fields setbacks = SetbacksOf(record, run.faults() == 0);
  ReportDeviations(Findings(run).For("fault-free-pass-is-tidy"), setbacks);
  Report(
      Findings(run).For("fault-free-run-loses-no-work"), trace.resource,
      [] { return std::string("a pass without faults"); }, setbacks.wrong());
  if (!record.result->status.ok()) return;
  if (options_.vary_inputs) {
    for (const SentWrite& write : record.writes) VaryInputs(record, write, run);
  }
  if (!IsNew(KindOfPass(record, start), run)) return;
  const RerunFindings reruns = RerunsOf(record);
  const std::string name =
      trace.writes.empty() ? "a pass without writes" : "the pass with " + WriteNames(trace.writes);
  Report(
      Findings(run).For("errors-are-not-ignored"), trace.resource,
      [&] { return name + " would ignore"; }, reruns.ignored_errors.wrong());
  ReportDeviations(Findings(run).For("first-error-ends-the-pass"), reruns.ignored_errors);
  ReportDeviations(Findings(run).For("events-follow-writes"), reruns.wrong_events);
}

void Sampler::OfStep(const sim::World& before, const sim::World& after, engine::Run& run) {
  if (!options_.vary_inputs || !HasSpecifiedDesign()) return;
  for (const sim::Entry& entry : after.objects) {
    const api::Key& key = entry.object->key;
    // After a fault, a Pod may belong to a Job that no resource owns.
    const bool checked =
        key.kind == api::Kind::kPod ? run.faults() == 0 : IsInput(Input::kDecision, *entry.object);
    if (!checked || before.Find(key) != nullptr ||
        !IsNew(base::Hasher().Text(api::KindName(key.kind)), run))
      continue;
    api::AdmissionRequest request;
    request.key = key;
    request.after = entry.object->message;
    request.sender = "another user";
    Report(
        Findings(run).For("admission-rejects-forgeries"), key,
        [] { return std::string("its create is also admitted with"); },
        AdmittedForgeries(options_.webhook, before, request, ""));
  }
}

std::vector<PropertyInfo> SampledProperties() {
  return {
      {.name = "writes-match-their-sources",
       .level = Level::kInvariant,
       .kind = PropertyKind::kComparison,
       .risk = Risk::kWrongValue,
       .may_stop_sql = true,
       .definition = "Each written field has the value that docs/lifecycle/objects.md derives "
                     "from the spec, the claim, the frame or the clock, unless a CRD is outdated "
                     "or the clock advanced while the pass was paused.",
       .check = "Once per distinct write of a status, Job, plan, Lease, approval or "
                "acknowledgment. It includes phases, deadlines and the conditions that must be "
                "True."},
      {.name = "details-keep-their-values",
       .level = Level::kConvention,
       .kind = PropertyKind::kComparison,
       .definition = "Names, labels, reasons and informational times have their documented values.",
       .check = "With writes-match-their-sources."},
      {.name = "admission-rejects-forgeries",
       .level = Level::kInvariant,
       .kind = PropertyKind::kComparison,
       .risk = Risk::kUnauthorized,
       .definition = "The webhook rejects a request if any one of its requirements does not hold.",
       .check =
           "In scenarios with `vary_inputs`, one admitted request of each kind is repeated "
           "with one field changed, in the request or in an object that the webhook reads, "
           "or with one read failing. `model/checks/sampled/preconditions.cc` lists the fields, "
           "independently of the webhook."},
      {.name = "decisions-check-their-inputs",
       .level = Level::kInvariant,
       .kind = PropertyKind::kComparison,
       .risk = Risk::kUnauthorized,
       .definition = "The controller does not claim, dispatch or accept a result if any one input "
                     "of that decision is wrong, even without the webhook.",
       .check = "In scenarios with `vary_inputs`, one pass for each kind of write is rerun with "
                "one field changed in an object, frame, summary or copy, or with its encoding "
                "damaged. The fields are listed in `model/checks/sampled/preconditions.cc`."},
      {.name = "edited-states-follow-the-rules",
       .level = Level::kConvention,
       .kind = PropertyKind::kComparison,
       .definition = "The controller and the webhook behave as in the examples that the what-if "
                     "scripts give of their rules.",
       .check = "A script edits a state that the search has reached, runs passes or reviews on it, "
                "and compares the result with its expectations."},
      {.name = "fault-free-run-loses-no-work",
       .level = Level::kInvariant,
       .kind = PropertyKind::kComparison,
       .risk = Risk::kStuck,
       .definition = "Without faults, an overdue Job or an intervention by a user, the controller "
                     "neither loses work nor delays it.",
       .check = "Before the first fault, no pass fails, is rejected by the webhook, retries a "
                "reading, or drops a plan or snapshot, unless a Job is overdue or a user has "
                "intervened. Any pass that meets no fault itself refreshes exactly when a refresh "
                "is due."},
      {.name = "fault-free-pass-is-tidy",
       .level = Level::kConvention,
       .kind = PropertyKind::kComparison,
       .definition = "A pass without faults performs its release and removes a spare finalizer at "
                     "once. No Warning precedes the first fault.",
       .check = "With fault-free-run-loses-no-work."},
      {.name = "errors-are-not-ignored",
       .level = Level::kInvariant,
       .kind = PropertyKind::kComparison,
       .risk = Risk::kUnforeseen,
       .definition = "After a request times out, the pass writes nothing more and reports the "
                     "error, unless the request was a cleanup, the renewal of a deleted "
                     "migration, a read that only looks for a running Pod, or a read whose failure "
                     "changes nothing.",
       .check = "One pass of each kind is rerun with each request failing in turn, cached reads "
                "included. A deferred cleanup emits a Warning. A read may be retried at once. "
                "Each Lease write also gets a 403, and a conflict with a new holder. No Job may "
                "follow, nor a write to that holder's Lease."},
      {.name = "first-error-ends-the-pass",
       .level = Level::kConvention,
       .kind = PropertyKind::kComparison,
       .definition = "After a request times out, the pass sends no further request.",
       .check = "With errors-are-not-ignored, and with the same exceptions."},
      {.name = "events-follow-writes",
       .level = Level::kConvention,
       .kind = PropertyKind::kComparison,
       .definition = "A recorded Job, a restored run and a migration's retry each emit their "
                     "Event, and no Event reports a failure that did not happen.",
       .check = "For one pass of each kind. Every Event names the resource and has a message, and "
                "all but `OperationStarted` are Warnings."},
  };
}

}  // namespace model::sampled
