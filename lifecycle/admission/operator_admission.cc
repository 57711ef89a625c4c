#include "lifecycle/admission/operator_admission.h"

#include "absl/strings/str_cat.h"
#include "lifecycle/admission/author.h"
#include "lifecycle/admission/decisions.h"
#include "lifecycle/admission/job_writes.h"
#include "lifecycle/admission/migration_plan.h"
#include "lifecycle/admission/pod_intent.h"
#include "lifecycle/admission/reading.h"
#include "lifecycle/admission/schema_plan.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/api/schema.pb.h"

namespace lifecycle::admission {
namespace {

using api::AdmissionRequest;
using api::AdmissionResponse;
using api::DirectReader;
using api::Kind;
using api::Verb;

// Returns whether only the manager may write the status of this kind.
bool IsManagersStatus(Kind kind) { return api::IsCustom(kind) && api::HasStatusSubresource(kind); }

// Rejects spec changes to plans, chunks, approvals and acknowledgments.
absl::Status ReviewPublishedUpdate(const AdmissionRequest& request) {
  const auto unchanged = [](bool equal) {
    return equal ? absl::OkStatus() : Refused("the spec of a published plan is immutable");
  };
  switch (request.key.kind) {
    case Kind::kPtahSchemaPlan:
      return unchanged(api::Equal(As<api::PtahSchemaPlan>(request.before).spec(),
                                  As<api::PtahSchemaPlan>(request.after).spec()));
    case Kind::kPtahSchemaPlanChunk:
      return unchanged(api::Equal(As<api::PtahSchemaPlanChunk>(request.before).spec(),
                                  As<api::PtahSchemaPlanChunk>(request.after).spec()));
    case Kind::kPtahMigrationPlan:
      return unchanged(api::Equal(As<api::PtahMigrationPlan>(request.before).spec(),
                                  As<api::PtahMigrationPlan>(request.after).spec()));
    default:
      return ReviewDecisionUpdate(request);
  }
}

// Runs the checks that apply to every sender.
AdmissionResponse ReviewDecisions(const AdmissionRequest& request, const DirectReader& reader) {
  if (request.key.kind == Kind::kPtahMigration) return StampAuthor(request);
  if (request.verb != Verb::kCreate) return {ReviewPublishedUpdate(request), nullptr};
  switch (request.key.kind) {
    case Kind::kPod:
      return {ReviewPod(As<api::Pod>(request.after), reader), nullptr};
    case Kind::kPtahSchemaApproval:
      return ReviewSchemaApproval(request, reader);
    case Kind::kPtahMigrationApproval:
      return ReviewMigrationApproval(request, reader);
    case Kind::kPtahMigrationRunAcknowledgment:
      return ReviewAcknowledgment(request, reader);
    default:
      return {};
  }
}

absl::Status ReviewManagersCreate(const AdmissionRequest& request, const DirectReader& reader,
                                  const api::Configuration& configuration) {
  switch (request.key.kind) {
    case Kind::kJob:
      return ReviewJobCreate(As<api::Job>(request.after), reader, configuration);
    case Kind::kPtahSchemaPlan:
      return ReviewSchemaPlan(As<api::PtahSchemaPlan>(request.after), reader, configuration);
    case Kind::kPtahSchemaPlanChunk:
      return ReviewChunk(As<api::PtahSchemaPlanChunk>(request.after), reader);
    case Kind::kConfigMap:
      return ReviewProjection(As<api::ConfigMap>(request.after), reader);
    case Kind::kPtahMigrationPlan:
      return ReviewMigrationPlan(As<api::PtahMigrationPlan>(request.after), reader, configuration);
    default:
      return absl::OkStatus();
  }
}

// Runs the additional checks for the manager's writes.
absl::Status ReviewManager(const AdmissionRequest& request, const DirectReader& reader,
                           const api::Configuration& configuration) {
  if (request.verb == Verb::kCreate) return ReviewManagersCreate(request, reader, configuration);
  if (request.key.kind == Kind::kJob) {
    return ReviewJobUpdate(As<api::Job>(request.before), As<api::Job>(request.after), reader);
  }
  return absl::OkStatus();
}

AdmissionResponse ReviewWrite(const AdmissionRequest& request, const DirectReader& reader,
                              const api::Configuration& configuration) {
  if (request.verb == Verb::kDelete) {
    if (request.key.kind != Kind::kJob) return {};
    return {ReviewJobDelete(As<api::Job>(request.before), reader), nullptr};
  }
  const bool manager = request.sender == configuration.user;
  if (request.subresource == api::Subresource::kStatus) {
    if (!manager && IsManagersStatus(request.key.kind)) {
      return {Refused("only the manager may write this status"), nullptr};
    }
    return {};
  }
  if (manager) {
    absl::Status reviewed = ReviewManager(request, reader, configuration);
    if (!reviewed.ok()) return {reviewed, nullptr};
  }
  return ReviewDecisions(request, reader);
}

}  // namespace

AdmissionResponse OperatorAdmission::Review(const AdmissionRequest& request,
                                            const DirectReader& reader) const {
  AdmissionResponse response = ReviewWrite(request, reader, configuration_);
  const absl::Status read = reader.status();
  if (read.ok()) return response;
  return {absl::UnavailableError(absl::StrCat("a read failed: ", read.message())), nullptr};
}

}  // namespace lifecycle::admission
