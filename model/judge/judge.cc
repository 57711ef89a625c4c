// Judges a step in three stages: facts, guarantees and exemptions (model/guarantees/).

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "model/checks/queries.h"
#include "model/guarantees/exemptions.h"
#include "model/guarantees/observe.h"
#include "model/guarantees/obstacles.h"
#include "model/guarantees/spec.h"
#include "model/judge/checker.h"

namespace model {
namespace {

void ReportFailure(Property property, const guarantees::Clause& clause, const guarantees::Case& at,
                   Findings& findings) {
  const guarantees::Exemption* exemption =
      guarantees::FindExemption(InfoOf(property).name, clause.name, at.step, at.truth);
  if (exemption != nullptr) return findings.Count(*exemption, at.step);
  findings.For(property).Violate([&] {
    const std::string failure = absl::StrReplaceAll(
        clause.failure,
        {{"{id}", at.facts.id}, {"{lease}", at.facts.lease}, {"{job}", at.facts.dropped_job.name}});
    if (at.truth.resource.name.empty() || at.truth.type == sim::kRivalType) return failure;
    return absl::StrCat(lifecycle::api::ShortName(at.truth.resource), ": ", failure);
  });
}

// Whether a schedule can show the window at this step. It cannot show a stop at a write whose
// response is lost, and no stop is offered beyond the end of a scenario
// (model/search/replanning.h).
bool CanShow(KnownWindow window, const guarantees::Transition& step) {
  if (step.write != nullptr && step.write->fault != WriteFault::kNone) return false;
  const bool offers_stops = step.before.truth.replanning == sim::Replanning::kNotFollowed;
  return offers_stops || !InfoOf(window).needs_stop;
}

void JudgeIdleResource(const PassContext& context, Findings& findings) {
  const bool asks_for_no_pass = context.result.status.ok() && context.result.requeue_after_ms != 0;
  if (!asks_for_no_pass || context.now.key == nullptr) return;
  // A resource is idle once a pass finds nothing to do. It may have changed during a pause.
  if (!context.trace.writes.empty() || context.trace.resumed) return;
  const guarantees::Implication result =
      guarantees::LeavesNoFinalizer(guarantees::ObserveIdle(context.now));
  if (!result.premise) return;
  findings.Expect(result.conclusion, [&] {
    return absl::StrCat(context.Name(), ": went idle with a finalizer that no record needs");
  });
}

void JudgeRejectedPlan(const PassContext& context, Findings& findings) {
  if (context.trace.forbidden.empty()) return;
  const guarantees::Implication result = guarantees::RejectedPlanFreesTheLease(
      guarantees::ObserveStop(context, StartsNewer(context.trace)));
  if (!result.premise) return;
  findings.Expect(result.conclusion, [&] {
    return absl::StrCat(context.Name(), ": keeps the Lease for a Plan whose result is rejected: ",
                        context.trace.forbidden);
  });
}

void JudgeObstacle(const PassContext& context, Findings& findings) {
  if (context.result.status.ok() && context.trace.forbidden.empty()) return;
  const guarantees::Stop stop = guarantees::ObserveStop(context, StartsNewer(context.trace));
  const guarantees::Implication result = guarantees::ObstacleIsShown(stop);
  if (!result.premise) return;
  findings.Expect(result.conclusion, [&] {
    return absl::StrCat(context.Name(),
                        ": its status does not show what stops it: ", stop.obstacle);
  });
}

void JudgeBlock(const CheckContext& context, Findings& findings) {
  if (context.before.migration == nullptr) return;
  const guarantees::Implication result =
      guarantees::FindingStaysShown(guarantees::ObserveBlock(context.write));
  if (!result.premise) return;
  findings.Expect(result.conclusion, [&] {
    return absl::StrCat(context.Name(), ": Blocked turns False, although no ",
                        guarantees::ReadingThatBlocks(context.before),
                        " has found that the obstacle is gone");
  });
}

void JudgeAdmission(const PassContext& context, Findings& findings) {
  // A pass takes no census after it resumes.
  const bool claims_an_apply = !context.trace.resumed &&
                               context.trace.writes.Has(Write::kClaimWritten) &&
                               context.now.claim != nullptr && IsApply(*context.now.claim);
  const guarantees::Implication result = guarantees::IsAdmittedToItsRealm(
      {.claims_an_apply = claims_an_apply,
       .realm_refuses_it = claims_an_apply && CensusRefuses(context)});
  if (!result.premise) return;
  findings.Expect(result.conclusion, [&] {
    return absl::StrCat(context.Name(),
                        ": claims an Apply although its realm is contested or does not admit it");
  });
}

void JudgeReadiness(const CheckContext& context, Findings& findings) {
  const guarantees::Implication result =
      guarantees::ReadyIsTrue(guarantees::ObserveReadiness(context.write));
  if (!result.premise) return;
  findings.Expect(result.conclusion, [&] {
    return absl::StrCat(
        context.Name(), ": is Ready at generation ", ObservedGenerationOf(context.after),
        ", although no reading has found that generation's release in its database");
  });
}

void JudgeAttribution(const CheckContext& context, Findings& findings) {
  const guarantees::Implication result =
      guarantees::OnlyARunIsCredited(guarantees::ObserveAttribution(context.write));
  if (!result.premise) return;
  findings.Expect(result.conclusion, [&] {
    return absl::StrCat(context.Name(), ": status.applied changes, although no run was proved");
  });
}

void JudgeApprovals(const StepContext& context, Findings& findings) {
  for (const guarantees::Approval& approval :
       guarantees::ObserveApprovals(context.before, context.step, context.after)) {
    findings.Expect(guarantees::NamesItsSender(approval), [&] {
      return absl::StrCat(lifecycle::api::ShortName(context.step.target), ": an approval by ",
                          approval.sender, " is stored as one by ", approval.approver);
    });
  }
}

}  // namespace

void Judge(const guarantees::Transition& step, Findings& findings) {
  const std::span<const guarantees::Guarantee> guarantees = guarantees::Guarantees();
  guarantees::ForEachOperation(step, [&](const sim::OperationTruth& operation) {
    const guarantees::Operation facts = guarantees::Observe(step, operation);
    for (size_t at = 0; at < guarantees.size(); ++at) {
      const auto property = static_cast<Property>(at);  // The guarantees come first.
      for (const guarantees::Clause& clause : guarantees[at].clauses) {
        const guarantees::Implication result = clause.predicate(facts);
        if (result.premise) findings.For(property).Premise();
        if (!result.Holds()) ReportFailure(property, clause, {step, operation, facts}, findings);
      }
    }
  });
}

bool Findings::CountIfExempt(const Clause& clause) {
  if (clause.operation == nullptr) return false;
  const guarantees::Transition step = guarantees::TransitionOf(clause.write);
  const guarantees::Exemption* exemption = guarantees::FindExemption(
      InfoOf(property_.value()).name, clause.name, step, *clause.operation);
  if (exemption != nullptr) Count(*exemption, step);
  return exemption != nullptr;
}

void Findings::Count(const guarantees::Exemption& exemption, const guarantees::Transition& step) {
  if (used_ != nullptr) used_->push_back(&exemption);
  // A window is reported with a schedule to the step that opens it. A probe has no schedule.
  // Any harm that a hole does in a run counts, because that run must fail.
  if (const auto* window = std::get_if<KnownWindow>(&exemption.ground)) {
    const bool opens_it = !exemption.cause.is_consequence && CanShow(*window, step);
    if (!in_step() || !(opens_it || InfoOf(*window).is_hole)) return;
  }
  Reach(GoalOf(exemption));
}

// Their sentences and clauses are in model/guarantees/spec.cc.
std::vector<PropertyInfo> GuaranteedProperties() {
  const std::map<absl::string_view, Risk> risks = {
      {"sql-runs-once", Risk::kSqlTwice},
      {"sql-is-authorized", Risk::kUnauthorized},
      {"one-executor-per-realm", Risk::kTwoAtOnce},
      {"operator-stops-no-executor", Risk::kHalfApplied},
      {"no-run-is-forgotten", Risk::kForgotten},
      {"nothing-is-left-in-silence", Risk::kStuck},
      {"claim-or-record", Risk::kForgotten},
      {"status-is-true", Risk::kMisreported},
      {"recovery-ends", Risk::kStuck}};
  std::vector<PropertyInfo> properties;
  for (const guarantees::Guarantee& guarantee : guarantees::Guarantees()) {
    const bool is_liveness = guarantee.name == kRecoveryEnds;
    properties.push_back(
        {.name = guarantee.name,
         .level = Level::kGuarantee,
         .kind = is_liveness ? PropertyKind::kRecovery : PropertyKind::kStep,
         .risk = risks.at(guarantee.name),
         .definition = guarantee.sentence,
         .check = is_liveness ? "On the graph of fault-free steps, and at the end of each walk."
                              : "After each stored write and each step of any actor."});
    if (guarantee.name == "nothing-is-left-in-silence")
      properties.back().after_pass = {JudgeIdleResource, JudgeRejectedPlan};
    if (guarantee.name == "sql-is-authorized") {
      properties.back().at_step = {JudgeApprovals};
      properties.back().after_pass = {JudgeAdmission};
    }
    if (guarantee.name == "status-is-true") {
      properties.back().at_change = {JudgeReadiness, JudgeAttribution, JudgeBlock};
      properties.back().after_pass = {JudgeObstacle};
    }
  }
  return properties;
}

}  // namespace model
