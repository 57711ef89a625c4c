#include "lifecycle/migration/acknowledgment.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/migration/approvals.h"
#include "lifecycle/migration/settle.h"
#include "lifecycle/migration/status.h"
#include "lifecycle/migration/unresolved_copy.h"
#include "lifecycle/rules/acknowledgment_rule.h"

namespace lifecycle::migration {
namespace {

using api::PtahMigrationRunAcknowledgment;
using dispatch::StepResult;
using StoredAcknowledgment = api::Stored<PtahMigrationRunAcknowledgment>;

bool IsEvaluated(const PtahMigrationRunAcknowledgment& acknowledgment) {
  return HasTrue(acknowledgment.status(), api::condition::kConsumed) ||
         HasTrue(acknowledgment.status(), api::condition::kStale);
}

bool IsDeleting(const PtahMigrationRunAcknowledgment& acknowledgment) {
  return acknowledgment.metadata().deletion_timestamp_ms() != 0;
}

rules::AcknowledgmentFacts FactsOf(const PtahMigrationRunAcknowledgment& acknowledgment,
                                   const api::PtahMigrationStatus& status) {
  const auto& spec = acknowledgment.spec();
  rules::AcknowledgmentFacts facts;
  facts.unresolved_run = status.has_unresolved_run();
  facts.stamped = !spec.acknowledged_by().username().empty() && spec.acknowledged_at_ms() != 0 &&
                  !spec.mutation_request_uid().empty();
  facts.names_operation =
      facts.unresolved_run && spec.operation_id() == status.unresolved_run().operation_id();
  facts.resolved_run_names_it =
      status.resolved_run().has_acknowledgment_ref() &&
      status.resolved_run().acknowledgment_ref().uid() == acknowledgment.metadata().uid();
  return facts;
}

// acknowledgment-evaluated.
absl::Status MarkEvaluated(const StoredAcknowledgment& acknowledgment, bool consumed, Pass& pass) {
  PtahMigrationRunAcknowledgment next = *acknowledgment;
  const int64_t generation = acknowledgment->metadata().generation();
  dispatch::SetCondition(
      {.type = consumed ? api::condition::kConsumed : api::condition::kStale,
       .status = true,
       .reason = consumed ? api::reason::kRunAcknowledged : api::reason::kRunNotUnresolved,
       .message = "",
       .generation = generation,
       .now_ms = pass.NowMs()},
      *next.mutable_status()->mutable_conditions());
  next.mutable_status()->set_observed_generation(generation);
  return pass.client().Patch(acknowledgment, std::move(next), api::Subresource::kStatus).status();
}

// run-acknowledged: moves the run to resolvedRun and forces fresh readings before the next plan.
absl::Status StoreAcknowledged(const PtahMigrationRunAcknowledgment& acknowledgment, Pass& pass) {
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  return pass.WriteStatus([&](api::PtahMigrationStatus& status) {
    api::ResolvedRun* resolved = status.mutable_resolved_run();
    resolved->Clear();
    resolved->set_operation_id(status.unresolved_run().operation_id());
    resolved->set_outcome(status.unresolved_run().outcome());
    resolved->set_resolution(api::resolution::kAcknowledged);
    resolved->mutable_acknowledgment_ref()->set_name(acknowledgment.metadata().name());
    resolved->mutable_acknowledgment_ref()->set_uid(acknowledgment.metadata().uid());
    *resolved->mutable_acknowledged_by() = acknowledgment.spec().acknowledged_by();
    resolved->set_resolved_at_ms(moment.now_ms);
    status.clear_unresolved_run();
    ShowPhase(api::phase::kPending, moment, status);
    status.set_next_reconciliation_time_ms(moment.now_ms);
    // A dirty history stays an obstacle until a reading shows that it is repaired.
    if (dispatch::IsTrue(status.conditions(), api::condition::kBlocked)) return;
    SetCondition(api::condition::kBlocked, false, api::reason::kRunAcknowledged, "", moment,
                 status);
  });
}

// Re-reads the candidate, uncached, and settles the run if it is unchanged since it was listed.
absl::Status Settle(const PtahMigrationRunAcknowledgment& listed, Pass& pass) {
  pass.client().Journal("process-acknowledgments");
  auto read = pass.client().Get<PtahMigrationRunAcknowledgment>(listed.metadata().namespace_(),
                                                                listed.metadata().name());
  if (!read.ok() && !api::IsNotFound(read.status())) return read.status();
  rules::CandidateFacts facts;
  facts.gone = !read.ok();
  if (read.ok()) {
    facts.uid_equal = (*read)->metadata().uid() == listed.metadata().uid();
    facts.spec_equal = api::Equal((*read)->spec(), listed.spec());
    facts.deleting = IsDeleting(**read);
    facts.evaluated = IsEvaluated(**read);
  }
  if (!rules::CandidateSettles(facts)) return absl::OkStatus();
  RETURN_IF_ERROR(StoreAcknowledged(**read, pass));
  RETURN_IF_ERROR(RemoveSettledCopy(pass));
  return MarkEvaluated(*read, /*consumed=*/true, pass);
}

absl::StatusOr<std::vector<StoredAcknowledgment>> PendingOldestFirst(Pass& pass) {
  ASSIGN_OR_RETURN(auto listed, pass.client().List<PtahMigrationRunAcknowledgment>(
                                    pass.metadata().namespace_(), api::Freshness::kCached));
  listed.erase(std::remove_if(listed.begin(), listed.end(),
                              [&pass](const StoredAcknowledgment& one) {
                                return one->spec().migration_ref().uid() != pass.metadata().uid() ||
                                       IsDeleting(*one) || IsEvaluated(*one);
                              }),
               listed.end());
  std::stable_sort(listed.begin(), listed.end(),
                   [](const StoredAcknowledgment& a, const StoredAcknowledgment& b) {
                     return a->metadata().creation_timestamp_ms() <
                            b->metadata().creation_timestamp_ms();
                   });
  return listed;
}

}  // namespace

StepResult ProcessAcknowledgments(Pass& pass) {
  if (!pass.policy().user_settles_run) return std::nullopt;
  ASSIGN_OR_RETURN(std::vector<StoredAcknowledgment> pending, PendingOldestFirst(pass));
  if (pending.empty()) return std::nullopt;
  pass.client().Journal("read-acknowledgments-early");
  const StoredAcknowledgment* candidate = nullptr;
  for (const StoredAcknowledgment& one : pending) {
    absl::Status evaluated;
    switch (rules::EvaluateAcknowledgment(FactsOf(*one, pass.status()))) {
      case rules::AcknowledgmentAction::kCandidate:
        if (candidate == nullptr) candidate = &one;
        break;
      case rules::AcknowledgmentAction::kMarkConsumed:
        evaluated = MarkEvaluated(one, /*consumed=*/true, pass);
        break;
      case rules::AcknowledgmentAction::kMarkStale:
        evaluated = MarkEvaluated(one, /*consumed=*/false, pass);
        break;
    }
    RETURN_IF_ERROR(evaluated);
  }
  if (candidate == nullptr) return std::nullopt;
  ASSIGN_OR_RETURN(const bool may_write, ExecutorMayWrite(pass.status().unresolved_run(), pass));
  if (may_write) return api::PassResult::After(pass.timing().supervision_poll_ms);
  RETURN_IF_ERROR(Settle(**candidate, pass));
  return std::nullopt;
}

}  // namespace lifecycle::migration
