#include "lifecycle/migration/run_report.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "lifecycle/dispatch/harvest.h"
#include "lifecycle/migration/settle.h"
#include "lifecycle/rules/settle_rule.h"

namespace lifecycle::migration {
namespace {

// The exit code that the runner reports if it never started its child. A valid payload cannot also
// report a mutation.
constexpr int64_t kNotStarted = -1;

constexpr absl::string_view kReachedAnother = "the run reached another database than its plan's";

rules::SettleFacts FactsOf(const api::FramePayload& payload, const api::ActiveOperation& claim) {
  rules::SettleFacts facts;
  facts.report_present = payload.has_migration_run();
  facts.started_nothing = payload.child_exit_code() == kNotStarted;
  facts.reported = rules::RunOutcomeOf(payload.migration_run().outcome());
  facts.uncertain = payload.uncertain();
  facts.coordination_equal = payload.coordination_digest() == claim.coordination_digest();
  facts.target_equal = payload.target_identity_digest() == claim.target_identity_digest();
  return facts;
}

// Builds status.lastRun.message. An empty target digest does not count as a different database.
std::string MessageOf(const api::FramePayload& payload, const rules::SettleFacts& facts,
                      absl::string_view note) {
  const bool another = !payload.target_identity_digest().empty() &&
                       !(facts.coordination_equal && facts.target_equal);
  std::vector<absl::string_view> parts;
  if (another) parts.push_back(kReachedAnother);
  const std::string cause = dispatch::CauseOf(payload);
  if (payload.has_error()) parts.push_back(cause);
  if (!note.empty()) parts.push_back(note);
  if (parts.empty() && !facts.report_present) parts.push_back("the run did not start");
  if (parts.empty() && facts.reported == rules::RunOutcome::kFailed)
    parts.push_back("the run failed");
  if (parts.empty() && rules::LeavesUnresolvedRun(facts.reported)) {
    parts.push_back(facts.reported == rules::RunOutcome::kPartial
                        ? "the run stopped partway through a migration file"
                        : "the run reported an unknown outcome");
  }
  return absl::StrJoin(parts, "; ");
}

}  // namespace

api::PassResult SettleRun(const api::Stored<api::Job>& job, const api::FramePayload& payload,
                          absl::string_view note, Pass& pass) {
  const rules::SettleFacts facts = FactsOf(payload, pass.claim());
  if (!facts.report_present && !facts.started_nothing) {
    pass.client().Journal("unknown-if-report-is-missing");
    return RecordUncertainRun(&job, "the result contains no run report",
                              payload.target_identity_digest(), pass);
  }
  if (facts.report_present && !rules::IsUncertain(facts) &&
      !(facts.coordination_equal && facts.target_equal)) {
    pass.client().Journal("unknown-if-database-differs");
    return RecordUncertainRun(&job, kReachedAnother, payload.target_identity_digest(), pass);
  }
  RunAccount account;
  account.outcome = rules::SettleRun(facts);
  account.reported_target = payload.target_identity_digest();
  account.applied_versions.assign(payload.migration_run().applied().begin(),
                                  payload.migration_run().applied().end());
  account.message = MessageOf(payload, facts, note);
  return AccountRun(job, account, pass);
}

api::FramePayload PayloadOf(const api::TerminationSummary& summary) {
  api::FramePayload payload;
  payload.set_protocol_version(summary.protocol_version());
  payload.set_operation(summary.operation());
  payload.set_operation_id(summary.operation_id());
  payload.set_mutation_started(summary.mutation_started());
  payload.set_uncertain(summary.uncertain());
  payload.set_coordination_digest(summary.coordination_digest());
  payload.set_target_identity_digest(summary.target_identity_digest());
  if (!summary.error_code().empty()) payload.mutable_error()->set_code(summary.error_code());
  if (!summary.has_migration()) {
    // A valid summary without a report implies that nothing was started.
    if (payload.has_error()) payload.set_child_exit_code(kNotStarted);
    return payload;
  }
  api::MigrationRunReport* run = payload.mutable_migration_run();
  run->set_outcome(summary.migration().outcome());
  const int64_t count = summary.migration().applied_count();
  if (count == 1 || count == 2) run->add_applied(summary.migration().first_applied());
  if (count == 2) run->add_applied(summary.migration().last_applied());
  return payload;
}

std::string RangeOf(const api::TerminationSummary& summary) {
  const api::SummaryMigration& migration = summary.migration();
  if (migration.applied_count() <= 2) return "";
  return absl::StrCat(migration.applied_count(), " migrations applied, from ",
                      migration.first_applied(), " to ", migration.last_applied());
}

}  // namespace lifecycle::migration
