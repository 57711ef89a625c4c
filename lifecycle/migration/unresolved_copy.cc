#include "lifecycle/migration/unresolved_copy.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/migration/approvals.h"
#include "lifecycle/migration/status.h"
#include "lifecycle/rules/copy_rule.h"

namespace lifecycle::migration {
namespace {

using api::PassResult;
using dispatch::StepResult;

constexpr size_t kJobNameMax = 253;
constexpr size_t kPtahVersionMax = 128;
constexpr char kUnresolvedRunLost[] = "UnresolvedRunLost";

const std::string* FindCopy(const Pass& pass) {
  if (!pass.policy().copies_unresolved_run) return nullptr;
  const auto& annotations = pass.metadata().annotations();
  const auto found = annotations.find(api::annotation::kUnresolvedRun);
  return found == annotations.end() ? nullptr : &found->second;
}

absl::Status Refuse(absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("the unresolved run's copy ", what));
}

absl::Status Validate(const api::UnresolvedRun& record) {
  if (record.outcome() != api::run_outcome::kPartial &&
      record.outcome() != api::run_outcome::kUnknown) {
    return Refuse("has an outcome that is neither Partial nor Unknown");
  }
  if (!api::IsDigest(record.operation_id())) return Refuse("has no valid operation ID");
  if (record.plan_ref().name().empty() || record.plan_ref().uid().empty()) {
    return Refuse("has an incomplete plan reference");
  }
  if (!record.target_identity_digest().empty() && !api::IsDigest(record.target_identity_digest())) {
    return Refuse("has a malformed target");
  }
  if (record.job_name().size() > kJobNameMax) return Refuse("has a Job name that is too long");
  if (record.recorded_at_ms() == 0) return Refuse("has no recordedAt time");
  if (record.has_dispatched_by() && !IsWellFormed(record.dispatched_by())) {
    return Refuse("has a malformed manager record");
  }
  return absl::OkStatus();
}

absl::Status RemoveCopy(Pass& pass) {
  pass.client().Journal("remove-the-copy");
  return pass.WriteMetadata([](api::ObjectMeta& metadata) {
    metadata.mutable_annotations()->erase(api::annotation::kUnresolvedRun);
  });
}

StepResult ContinueIfOk(const absl::Status& written) {
  RETURN_IF_ERROR(written);
  return std::nullopt;
}

bool SameBlock(const api::PtahMigrationStatus& status, absl::string_view message) {
  if (status.phase() != api::phase::kBlocked) return false;
  for (const api::Condition& condition : status.conditions()) {
    if (condition.type() == api::condition::kBlocked) {
      return condition.status() == api::condition_status::kTrue && condition.message() == message;
    }
  }
  return false;
}

// Sets Blocked once and requeues at the interval, because only the user can fix the copy (no-spin).
PassResult BlockOnUnreadable(const absl::Status& why, Pass& pass) {
  pass.client().Journal("block-on-an-unreadable-copy");
  pass.client().Journal("block-on-a-newer-copy");
  const std::string message = absl::StrCat(
      "the annotation ", api::annotation::kUnresolvedRun, " cannot be read: ", why.message(),
      "; inspect the database, then correct or remove the annotation");
  if (SameBlock(pass.status(), message)) return PassResult::After(pass.IntervalMs());
  const int64_t now_ms = pass.NowMs();
  RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahMigrationStatus& status) {
    ShowBlocked(api::reason::kApplyOutcomeUnknown, message, {now_ms, pass.metadata().generation()},
                status);
    status.set_next_reconciliation_time_ms(now_ms + pass.IntervalMs());
  }));
  return PassResult::After(pass.IntervalMs());
}

// record-restored.
PassResult RestoreRecord(const api::UnresolvedRun& copy, Pass& pass) {
  pass.client().Journal("restore-the-record");
  // The plan was approved without knowledge of this run, so it needs a new approval.
  RETURN_IF_ERROR(
      MarkPlanApprovalsStale(pass.status().plan().uid(), api::reason::kPlanNoLongerCurrent, pass));
  const int64_t now_ms = pass.NowMs();
  RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahMigrationStatus& status) {
    *status.mutable_unresolved_run() = copy;
    status.clear_plan();
    ShowUnresolved("an unresolved run was restored from its copy",
                   {now_ms, pass.metadata().generation()}, status);
    status.set_next_reconciliation_time_ms(now_ms + pass.IntervalMs());
  }));
  pass.Event(true, api::event::kUnresolvedRunRestored,
             absl::StrCat("the unresolved run ", copy.operation_id(),
                          " was restored from the resource's annotation"));
  return PassResult::Now();
}

// The inputs to DecideCopy, and the parsed copy.
struct CopyReading {
  rules::CopyFacts facts;
  absl::StatusOr<api::UnresolvedRun> copy = absl::NotFoundError("no copy");
};

CopyReading ReadStoredCopy(const std::string* value, const Pass& pass) {
  const api::PtahMigrationStatus& status = pass.status();
  CopyReading reading;
  if (value != nullptr) reading.copy = ReadCopy(*value);
  const absl::StatusOr<api::UnresolvedRun>& copy = reading.copy;
  rules::CopyFacts& facts = reading.facts;
  facts.record_present = status.has_unresolved_run();
  facts.copy = value == nullptr ? rules::CopyState::kAbsent
               : copy.ok()      ? rules::CopyState::kReadable
                                : rules::CopyState::kUnreadable;
  if (copy.ok()) {
    facts.copy_equals_record =
        status.has_unresolved_run() && api::Equal(*copy, status.unresolved_run());
    facts.names_resolved_run =
        status.has_resolved_run() && copy->operation_id() == status.resolved_run().operation_id();
    facts.names_live_claim = pass.has_claim() && copy->operation_id() == pass.claim().id();
  }
  return reading;
}

std::string Named(const std::string& text) { return text.empty() ? "unknown" : text; }

// announce-a-replaced-run: only one unresolved run can be stored. A new one may overwrite a run
// that a backup restored into status or the annotation.
void AnnounceReplaced(const api::UnresolvedRun& next, const std::string* copy, Pass& pass) {
  const api::PtahMigrationStatus& status = pass.status();
  const auto is_another = [&](const api::UnresolvedRun& run) {
    const std::string& id = run.operation_id();
    return id != next.operation_id() && id != status.resolved_run().operation_id() &&
           !(pass.has_claim() && id == pass.claim().id());
  };
  const auto announce = [&](const absl::StatusOr<api::UnresolvedRun>& run) {
    pass.client().Journal("announce-a-replaced-run");
    ReportLostRun(run, "is replaced by the record of another run", pass);
  };
  const bool recorded = status.has_unresolved_run();
  if (recorded && is_another(status.unresolved_run())) announce(status.unresolved_run());
  if (copy == nullptr) return;
  const absl::StatusOr<api::UnresolvedRun> copied = ReadCopy(*copy);
  // If a record exists, an unreadable copy is assumed to be a copy of it.
  if (!copied.ok() ? recorded : !is_another(*copied)) return;
  if (recorded && copied->operation_id() == status.unresolved_run().operation_id()) return;
  announce(copied);
}

}  // namespace

bool IsWellFormed(const api::ManagerRecord& manager) {
  return api::IsPinnedImage(manager.controller_image()) && !manager.controller_revision().empty() &&
         manager.controller_state_version() > 0 && !manager.ptah_version().empty() &&
         manager.ptah_version().size() <= kPtahVersionMax;
}

std::string WriteCopy(const api::UnresolvedRun& record) { return api::ToJson(record); }

absl::StatusOr<api::UnresolvedRun> ReadCopy(absl::string_view value) {
  api::UnresolvedRun record;
  RETURN_IF_ERROR(api::FromJson(value, &record));
  RETURN_IF_ERROR(Validate(record));
  return record;
}

StepResult ReconcileCopy(Pass& pass) {
  if (!pass.policy().copies_unresolved_run) return std::nullopt;
  const std::string* value = FindCopy(pass);
  const api::PtahMigrationStatus& status = pass.status();
  if (value == nullptr && !status.has_unresolved_run()) return std::nullopt;
  // Serialization is deterministic, so the common case can skip parsing.
  if (value != nullptr && status.has_unresolved_run() &&
      *value == WriteCopy(status.unresolved_run())) {
    return std::nullopt;
  }
  pass.client().Journal("check-the-copy-first");
  pass.client().Journal("hold-copy-and-record-together");
  const CopyReading existing = ReadStoredCopy(value, pass);
  switch (rules::DecideCopy(existing.facts)) {
    case rules::CopyAction::kNothing:
      pass.client().Journal("leave-the-live-claims-copy");
      return std::nullopt;
    case rules::CopyAction::kRewriteCopy:
      pass.client().Journal("rewrite-the-copy");
      return ContinueIfOk(PutCopy(status.unresolved_run(), pass));
    case rules::CopyAction::kBlocked:
      // Keep supervising a dispatched claim. An unreadable copy prevents new claims, so it appeared
      // after this one.
      if (pass.has_claim() && dispatch::MayHaveDispatched(pass.claim())) return std::nullopt;
      return BlockOnUnreadable(existing.copy.status(), pass);
    case rules::CopyAction::kRemoveCopy:
      pass.client().Journal("finish-removing-the-copy");
      return ContinueIfOk(RemoveCopy(pass));
    case rules::CopyAction::kRestoreRecord:
      return RestoreRecord(*existing.copy, pass);
  }
  return std::nullopt;
}

std::optional<absl::StatusOr<api::UnresolvedRun>> HeldUnresolvedRun(const Pass& pass) {
  if (pass.status().has_unresolved_run()) return pass.status().unresolved_run();
  CopyReading existing = ReadStoredCopy(FindCopy(pass), pass);
  switch (rules::DecideCopy(existing.facts)) {
    case rules::CopyAction::kRestoreRecord:
    case rules::CopyAction::kBlocked:
      return std::move(existing.copy);
    case rules::CopyAction::kNothing:
    case rules::CopyAction::kRewriteCopy:
    case rules::CopyAction::kRemoveCopy:
      break;
  }
  return std::nullopt;
}

void ReportLostRun(const absl::StatusOr<api::UnresolvedRun>& run, absl::string_view how,
                   Pass& pass) {
  if (!run.ok()) {
    pass.Event(true, kUnresolvedRunLost,
               absl::StrCat("an unresolved run ", how,
                            ", and its copy cannot be read: ", run.status().message()));
    return;
  }
  pass.Event(
      true, kUnresolvedRunLost,
      absl::StrCat("a run whose outcome is ", run->outcome(), " ", how, ", unresolved: Job ",
                   Named(run->job_name()), ", plan ", Named(run->plan_ref().name()), ", database ",
                   Named(run->target_identity_digest()), ", operation ", run->operation_id()));
}

int64_t RecordedSinceMs(absl::string_view operation_id, Pass& pass) {
  const std::string* value = FindCopy(pass);
  const absl::StatusOr<api::UnresolvedRun> copy =
      value == nullptr ? absl::NotFoundError("no copy") : ReadCopy(*value);
  return copy.ok() && copy->operation_id() == operation_id ? copy->recorded_at_ms() : pass.NowMs();
}

absl::Status PutCopy(const api::UnresolvedRun& record, Pass& pass) {
  if (!pass.policy().copies_unresolved_run) return absl::OkStatus();
  std::string value = WriteCopy(record);
  const std::string* existing = FindCopy(pass);
  AnnounceReplaced(record, existing, pass);
  if (existing != nullptr && *existing == value) return absl::OkStatus();
  pass.client().Journal("copy-the-unresolved-record");
  return pass.WriteMetadata([&value](api::ObjectMeta& metadata) {
    (*metadata.mutable_annotations())[api::annotation::kUnresolvedRun] = std::move(value);
  });
}

absl::Status RemoveSettledCopy(Pass& pass) {
  if (pass.status().has_unresolved_run() || !pass.status().has_resolved_run()) {
    return absl::OkStatus();
  }
  return RemoveCopyOf(pass.status().resolved_run().operation_id(), pass);
}

absl::Status RemoveCopyOf(absl::string_view operation_id, Pass& pass) {
  const std::string* value = FindCopy(pass);
  if (value == nullptr) return absl::OkStatus();
  const absl::StatusOr<api::UnresolvedRun> copy = ReadCopy(*value);
  // An unreadable copy stays and blocks the next pass (hold-copy-and-record-together).
  if (!copy.ok() || copy->operation_id() != operation_id) return absl::OkStatus();
  return RemoveCopy(pass);
}

}  // namespace lifecycle::migration
