// Checks the records and the requests of an Apply that uploads its result (lifecycle/api/upload.h).

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/upload.h"
#include "model/checks/queries.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Returns the stored records of the Job.
std::vector<const api::PtahResultRecordSpec*> RecordsOfJob(const sim::World& world,
                                                           const std::string& job_uid) {
  std::vector<const api::PtahResultRecordSpec*> records;
  for (const sim::Entry& entry : world.objects) {
    if (entry.object->key.kind != api::Kind::kPtahResultRecord) continue;
    const api::PtahResultRecordSpec& spec = entry.object->As<api::PtahResultRecord>().spec();
    if (spec.job_uid() == job_uid) records.push_back(&spec);
  }
  return records;
}

const api::PtahResultRecordSpec* RecordOfJob(const sim::World& world, const std::string& job_uid,
                                             absl::string_view type) {
  for (const api::PtahResultRecordSpec* spec : RecordsOfJob(world, job_uid)) {
    if (spec->type() == type) return spec;
  }
  return nullptr;
}

// Returns the executor's request if the call has accepted it, or null.
const api::ExecutorRequest* AcceptedRequest(const PassRecord& record) {
  if (record.trace.request == nullptr || !record.result || !record.result->status.ok())
    return nullptr;
  return dynamic_cast<const api::ExecutorRequest*>(record.trace.request->input.request.get());
}

void AcknowledgedResultIsStored(const PassRecord& record, Findings& findings) {
  const api::ExecutorRequest* request = AcceptedRequest(record);
  if (request == nullptr || record.trace.entry->name != api::upload::kUploadEntry) return;
  findings.Expect(ResultOfExecutor(record.end, request->pod_uid()).text == request->data(), [&] {
    return absl::StrCat(api::ShortName(record.trace.resource),
                        ": an upload was acknowledged, but its result is not stored");
  });
}

void OnlyThePinnedPodIsHeard(const PassRecord& record, Findings& findings) {
  const api::ExecutorRequest* request = AcceptedRequest(record);
  if (request == nullptr) return;
  const auto* pin = RecordOfJob(record.end, request->job_uid(), api::upload::kPin);
  findings.Expect(pin != nullptr && pin->pod_uid() == request->pod_uid(), [&] {
    return absl::StrCat(api::ShortName(record.trace.resource), ": the ", record.trace.entry->name,
                        " of a Pod that is not the pinned one was accepted");
  });
}

// Returns what in the status needs the records of `run`, or an empty string.
std::string HolderOfRecords(const ResourceView& view, const api::PtahResultRecordSpec& run) {
  if (view.migration == nullptr) return "";
  const api::PtahMigrationStatus& status = view.migration->status();
  const std::string& id = run.operation_id();
  if (status.unresolved_run().operation_id() == id) return "an unresolved run";
  if (status.active_operation().id() == id) return "the claim";
  if (status.pending_lock_release().operation_id() == id) return "an owed release";
  if (status.resolved_run().operation_id() == id) return "the resolved run";
  return status.last_run().job_uid() == run.job_uid() ? "the last run" : "";
}

// Returns why it is too early to delete `record`, or an empty string.
std::string WhyNotDeletable(const CheckContext& context, const api::PtahResultRecordSpec& record) {
  const auto* retired = RecordOfJob(context.world, record.job_uid(), api::upload::kRetired);
  if (retired == nullptr) return "its Apply is not retired";
  if (context.WallMs() < retired->delete_after_ms()) return "its retention has not ended";
  if (context.world.Get<api::Job>(context.trace.resource.namespace_, record.job_name()) != nullptr)
    return "its Job exists";
  const bool is_last = RecordsOfJob(context.world, record.job_uid()).size() == 1;
  return record.type() != api::upload::kRetired || is_last ? "" : "other records remain";
}

void NeededRecordIsKept(const CheckContext& context, Findings& findings) {
  const SentWrite& write = context.write;
  if (write.request.key.kind != api::Kind::kPtahResultRecord) return;
  const bool deletes = write.request.verb == api::Verb::kDelete;
  const auto& spec = (deletes ? write.before : write.after)->As<api::PtahResultRecord>().spec();
  if (!deletes && spec.type() != api::upload::kRetired) return;
  std::string why = HolderOfRecords(context.Resource(), spec);
  if (!why.empty()) why += " needs it";
  if (why.empty() && deletes) why = WhyNotDeletable(context, spec);
  findings.Expect(why.empty(), [&] {
    return absl::StrCat(context.Name(), ": a result record was ", deletes ? "deleted" : "retired",
                        " although ", why);
  });
}

// The other checks trust a seal in place of the Job and its Pod (Result::is_sealed).
void SealFollowsTheExecutorsEnd(const CheckContext& context, Findings& findings) {
  const SentWrite& write = context.write;
  if (write.request.key.kind != api::Kind::kPtahResultRecord || write.before != nullptr) return;
  const api::PtahResultRecordSpec& spec = write.after->As<api::PtahResultRecord>().spec();
  if (spec.type() != api::upload::kSeal) return;
  const std::vector<const api::Pod*> pods = PodsOf(context.world, spec.job_uid());
  const bool has_ended =
      pods.size() == 1 && pods[0]->metadata().uid() == spec.pod_uid() &&
      EndIsSeen(context.world, write.request.key.namespace_, spec.job_name(), spec.job_uid());
  findings.Expect(has_ended, [&] {
    return absl::StrCat(context.Name(),
                        ": a result was sealed although the Job's only Pod was "
                        "not seen to end");
  });
}

// Whether a frame or a summary with this `outcome` leaves no doubt. It is empty if nothing started.
template <class Report>
bool LeavesNoDoubt(const Report& report, const std::string& outcome,
                   const api::ActiveOperation& claim) {
  if (report.uncertain()) return false;
  if (outcome.empty()) return !report.mutation_started();
  return report.target_identity_digest() == claim.target_identity_digest() &&
         (outcome == api::report_outcome::kApplied || outcome == api::report_outcome::kUpToDate ||
          outcome == api::report_outcome::kFailed);
}

// Returns what establishes the outcome of the claim's Apply, or an empty string.
std::string EvidenceOfUploadingRun(const CheckContext& context) {
  const api::ActiveOperation& claim = *context.before.claim;
  const auto* job = context.world.Get<api::Job>(context.before.key->namespace_, claim.job_name());
  if (job == nullptr) {
    const std::optional<api::FramePayload> frame = FrameOf(context.world, context.operation);
    const bool is_sealed = ResultOf(context.world, claim.job_uid()).is_sealed;
    return is_sealed && frame && LeavesNoDoubt(*frame, frame->migration_run().outcome(), claim)
               ? "its sealed result"
               : "";
  }
  const bool is_intact =
      IsTerminal(*job) && WhyNotAsMade(*context.operation, *job).empty() &&
      !BuildsDifferentJob(*context.process().configuration, *job) &&
      EndIsSeen(context.world, context.before.key->namespace_, claim.job_name(), claim.job_uid());
  if (!is_intact || !MissingReport(context).empty()) return "";
  const auto summary = SummaryOf(context.world, context.operation);
  return summary && LeavesNoDoubt(*summary, summary->migration().outcome(), claim)
             ? "its termination summary"
             : "";
}

void UploadingRunKeepsItsOutcome(const CheckContext& context, Findings& findings) {
  if (!context.process().configuration->uploads_results || context.before.migration == nullptr ||
      !RetiresApply(context) || context.operation == nullptr)
    return;
  if (context.operation->executions != sim::Count::kOne || IsDeleting(context.before) ||
      context.before.claim->lease_continuity_lost() ||
      context.before.meta->generation() != ObservedGenerationOf(context.before) ||
      !SameComponents(BindingOf(context.before), *context.process().configuration))
    return;
  const std::string evidence = EvidenceOfUploadingRun(context);
  if (evidence.empty()) return;
  findings.Expect(!IsUnknownOutcome(OutcomeOf(context)), [&] {
    return absl::StrCat(context.Name(), ": a run was recorded as unknown although ", evidence,
                        " has the outcome");
  });
}

}  // namespace

std::vector<PropertyInfo> UploadInvariants() {
  return {
      {.name = "acknowledged-result-is-stored",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .definition = "A manager acknowledges an upload only after it has stored that result.",
       .check = "When the receiver accepts an upload. model/passes/result.cc must find the result.",
       .of_record = {AcknowledgedResultIsStored}},
      {.name = "only-the-pinned-pod-is-heard",
       .level = Level::kInvariant,
       .risk = Risk::kSqlTwice,
       .definition = "Only the Pod that a record pins gets clearance or delivers a result.",
       .check = "When a manager accepts a request of an executor.",
       .of_record = {OnlyThePinnedPodIsHeard}},
      {.name = "needed-record-is-kept",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .definition = "The records of an uploaded result stay while the status names their Apply.",
       .check = "When a manager retires or deletes a record. A delete also needs an absent Job and "
                "the end of the retention, and the retired record goes last.",
       .at_write = {NeededRecordIsKept}},
      {.name = "seal-follows-the-executors-end",
       .level = Level::kInvariant,
       .risk = Risk::kMisreported,
       .definition = "An uploaded result is sealed only if its Pod is the Job's only one, and was "
                     "seen to end.",
       .check = "When a seal is created.",
       .at_write = {SealFollowsTheExecutorsEnd}},
      {.name = "uploading-run-keeps-its-outcome",
       .level = Level::kInvariant,
       .risk = Risk::kMisreported,
       .definition = "An Apply that uploads its result does not become unknown because the upload "
                     "has failed or its Job's TTL has expired.",
       .check = "When the outcome is recorded with unchanged inputs, and the termination summary "
                "of the only Pod or a sealed result leaves no doubt.",
       .at_change = {UploadingRunKeepsItsOutcome}},
  };
}

}  // namespace model
