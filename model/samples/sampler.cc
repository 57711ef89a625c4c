#include "model/samples/sampler.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/hash.h"
#include "lifecycle/api/names.h"
#include "model/passes/check_context.h"
#include "model/passes/objects.h"
#include "model/samples/content.h"
#include "model/samples/setbacks.h"
#include "model/samples/vary.h"
#include "sim/state/old_crd.h"

namespace model::samples {
namespace {

void Report(Findings findings, Property property, const api::Key& about, engine::TextFn what,
            const std::vector<std::string>& wrong) {
  findings.Expect(property, wrong.empty(), [&] {
    constexpr size_t kShownMax = 5;
    return absl::StrCat(api::ShortName(about), ": ", what(), " ",
                        absl::StrJoin(absl::MakeSpan(wrong).subspan(0, kShownMax), "; "),
                        wrong.size() > kShownMax ? "; ..." : "");
  });
}

ResourceView ResourceIn(const sim::World& world, const api::Key& key) {
  const sim::Entry* entry = world.Find(key);
  return ViewOf(entry == nullptr ? nullptr : entry->object);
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
  return ResourceIn(claims ? *write.world_after : *write.world_before, write.trace.resource);
}

// Passes of one kind very likely take the same path through the controller.
base::Hasher KindOfPass(const PassRecord& record, const ResourceView& start) {
  base::Hasher kind;
  kind.Text(ClaimOf(start))
      .Bool(start.schema != nullptr)
      .Bool(IsDeleting(start))
      .Bool(record.trace.read_log);
  kind.Int(record.trace.writes.bits());
  const ResourceView end = ResourceIn(record.end, *start.key);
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
  const CheckContext context{write,
                             write.trace,
                             *write.world_before,
                             *write.world_after,
                             ViewOf(write.before),
                             ViewOf(write.after)};
  Fields fields;
  if (context.after.key == nullptr) {
    CheckObject(context, fields);
  } else if (write.request.subresource == api::Subresource::kStatus) {
    CheckStatus(context, fields);
    (context.after.schema != nullptr ? CheckSchemaStatus : CheckMigrationStatus)(context, fields);
  }
  Report(
      Findings(run).At(write.position), Property::kWritesMatchTheirSources, write.trace.resource,
      [&] { return WriteNames(write.writes) + " has a wrong value in"; }, fields.wrong());
}

void Sampler::VaryInputs(const PassRecord& record, const SentWrite& write, engine::Run& run) {
  if (!write.stored || write.after == nullptr || !NeedsValidInputs(write)) return;
  const api::Key& resource = write.trace.resource;
  const ResourceView view = ResourceAt(write);
  const std::string claim = ClaimOf(view);
  // A resumed publication reads the objects that it would otherwise create.
  const bool publishes =
      write.writes.Has(Write::kPlanMadeReady) || write.writes.Has(Write::kMigrationPlanRecorded);
  if (!IsNew(base::Hasher()
                 .Int(write.writes.bits())
                 .Text(claim)
                 .Bool(view.claim != nullptr)
                 .Int(publishes ? write.trace.writes.bits() : 0),
             run))
    return;
  const Findings findings = Findings(run).At(write.position);
  const std::string name =
      absl::StrCat(WriteNames(write.writes), claim.empty() ? "" : " for ", claim);
  Report(
      findings, Property::kDecisionsCheckTheirInputs, resource,
      [&] { return name + " also happens with"; },
      UncheckedInputs({record, options_.timing, options_.design}, write, claim));
  if (write.before != nullptr && write.request.key.kind != api::Kind::kJob) return;
  api::AdmissionRequest request;
  request.verb = write.request.verb;
  request.key = write.request.key;
  request.before = write.before == nullptr ? nullptr : write.before->message;
  request.after = write.after->message;
  request.sender = write.request.sender;
  Report(
      findings, Property::kAdmissionRejectsForgeries, resource,
      [&] { return name + " is also admitted with"; },
      AdmittedForgeries(options_.webhook, *write.world_before, request, claim));
}

void Sampler::RunWhatIfs(const SentWrite& write, engine::Run& run) {
  if (!write.stored || write.after == nullptr) return;
  auto failures = what_ifs_.Run(write, ClaimOf(ResourceAt(write)), run.Describing());
  if (!failures) return;
  if (const size_t count = failures->size(); count > 1)
    *failures = {absl::StrCat(failures->front(), " (and ", count - 1, " other scripts)")};
  Report(
      Findings(run).At(write.position), Property::kEditedStatesFollowTheRules, write.trace.resource,
      [&] { return "a what-if before " + WriteNames(write.writes) + " breaks"; }, *failures);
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
  if (found.ignored_errors.empty() && found.wrong_events.empty()) options_.careful->insert(inputs);
  return found;
}

void Sampler::OfPass(const PassRecord& record, engine::Run& run) {
  const PassTrace& trace = record.trace;
  const ResourceView start = ResourceIn(*trace.start, trace.resource);
  // An old CRD changes the stored values, and a stale clock changes the times among them.
  if (trace.stale_clock || start.key == nullptr || !sim::PrunedFields(*trace.start).empty()) return;
  for (const SentWrite& write : record.writes) CheckContent(write, run);
  // The other checks rerun the pass from its start, or require that nothing disturbed it.
  if (trace.resumed || trace.faulted || !run.Fresh() || !record.result) return;
  Report(
      Findings(run), Property::kFaultFreeRunLosesNoWork, trace.resource,
      [] { return std::string("a pass without faults"); }, SetbacksOf(record, run.faults() == 0));
  if (!record.result->status.ok()) return;
  if (run.faults() == 0) {
    for (const SentWrite& write : record.writes) RunWhatIfs(write, run);
  }
  if (options_.vary_inputs) {
    for (const SentWrite& write : record.writes) VaryInputs(record, write, run);
  }
  if (!IsNew(KindOfPass(record, start), run)) return;
  const RerunFindings reruns = RerunsOf(record);
  const std::string name =
      trace.writes.empty() ? "a pass without writes" : "the pass with " + WriteNames(trace.writes);
  Report(
      Findings(run), Property::kErrorsAreNotIgnored, trace.resource,
      [&] { return name + " would ignore"; }, reruns.ignored_errors);
  Report(
      Findings(run), Property::kEventsFollowWrites, trace.resource,
      [&] { return name + " has a missing or wrong Event:"; }, reruns.wrong_events);
}

void Sampler::OfStep(const sim::World& before, const sim::World& after, engine::Run& run) {
  if (!options_.vary_inputs) return;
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
        Findings(run), Property::kAdmissionRejectsForgeries, key,
        [] { return std::string("its create is also admitted with"); },
        AdmittedForgeries(options_.webhook, before, request, ""));
  }
}

}  // namespace model::samples
