#include "lifecycle/migration/gates.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/census.h"
#include "lifecycle/migration/status.h"
#include "lifecycle/rules/names_rule.h"

namespace lifecycle::migration {
namespace {

using api::PassResult;
using dispatch::StepResult;

}  // namespace

StepResult GateEngine(Pass& pass) {
  const std::string& engine = pass.spec().target().engine();
  if (rules::IsSupportedEngine(engine)) return std::nullopt;
  pass.client().Journal("refuse-an-unsupported-engine");
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahMigrationStatus& status) {
    status.set_observed_generation(moment.generation);
    status.clear_next_reconciliation_time_ms();
    ShowBlocked(api::reason::kUnsupportedEngine,
                absl::StrCat("engine ", engine, " is not supported"), moment, status);
  }));
  return PassResult::Done();
}

StepResult GateSuspension(Pass& pass) {
  if (!pass.spec().suspend()) return std::nullopt;
  pass.client().Journal("stay-idle-when-suspended");
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahMigrationStatus& status) {
    status.set_observed_generation(moment.generation);
    status.clear_next_reconciliation_time_ms();
    ShowSuspended(moment, status);
  }));
  return PassResult::Done();
}

StepResult GateCensus(Pass& pass) {
  ASSIGN_OR_RETURN(const std::optional<dispatch::CensusRefusal> census,
                   dispatch::TakeCensus(dispatch::ClaimantOf(pass), pass.context()));
  if (!census) return std::nullopt;
  pass.client().Journal("wait-in-a-refused-realm");
  const dispatch::CensusRefusal& refusal = *census;
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahMigrationStatus& status) {
    status.set_observed_generation(moment.generation);
    status.set_next_reconciliation_time_ms(refusal.recheck_at_ms);
    ShowBlocked(refusal.reason, refusal.message, moment, status);
  }));
  return PassResult::After(refusal.recheck_at_ms - moment.now_ms);
}

}  // namespace lifecycle::migration
