// Judges a step in three stages: facts, guarantees and exemptions (model/guarantees/).

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "model/guarantees/exemptions.h"
#include "model/guarantees/observe.h"
#include "model/guarantees/spec.h"
#include "model/properties/checker.h"
#include "model/properties/checks.h"

namespace model {
namespace {

// Returns the Property of each of spec::Guarantees().
const std::vector<Property>& GuaranteedProperties() {
  static const auto& properties = *new std::vector<Property>([] {
    std::vector<Property> named;
    for (const spec::Guarantee& guarantee : spec::Guarantees())
      named.push_back(PropertyByName(guarantee.name).value());
    return named;
  }());
  return properties;
}

void ReportFailure(Property property, const spec::Clause& clause, const spec::Case& at,
                   Findings& findings) {
  const spec::Exemption* exemption =
      spec::FindExemption(InfoOf(property).name, clause.name, at.step, at.truth);
  if (exemption != nullptr) return findings.Count(*exemption, at.step);
  findings.Violate(property, [&] {
    const std::string failure = absl::StrReplaceAll(
        clause.failure,
        {{"{id}", at.facts.id}, {"{lease}", at.facts.lease}, {"{job}", at.facts.dropped_job.name}});
    if (at.truth.resource.name.empty()) return failure;
    return absl::StrCat(lifecycle::api::ShortName(at.truth.resource), ": ", failure);
  });
}

// Whether a schedule can show the window at this step. It cannot show a stop at a write whose
// response is lost, and no stop is offered beyond the end of a scenario (model/replanning.h).
bool CanShow(AdmittedWindow window, const spec::Transition& step) {
  if (step.write != nullptr && step.write->fault != WriteFault::kNone) return false;
  const bool offers_stops = step.before.truth.replanning == sim::Replanning::kNotFollowed;
  return offers_stops || !InfoOf(window).needs_stop;
}

}  // namespace

void Judge(const spec::Transition& step, Findings& findings) {
  const std::span<const spec::Guarantee> guarantees = spec::Guarantees();
  const std::vector<Property>& properties = GuaranteedProperties();
  spec::ForEachOperation(step, [&](const sim::OperationTruth& operation) {
    const spec::Operation facts = spec::Observe(step, operation);
    for (size_t at = 0; at < guarantees.size(); ++at) {
      for (const spec::Clause& clause : guarantees[at].clauses) {
        const spec::Implication result = clause.predicate(facts);
        if (result.premise) findings.Premise(properties[at]);
        if (!result.Holds())
          ReportFailure(properties[at], clause, {step, operation, facts}, findings);
      }
    }
  });
}

void JudgeIdleResource(const PassContext& context, Findings& findings) {
  const bool asks_for_no_pass = context.result.status.ok() && context.result.requeue_after_ms != 0;
  if (!asks_for_no_pass || context.now.key == nullptr) return;
  // The removal of a record triggers another pass, and so does a change during a pause.
  if (spec::ObserveIdle(context.start).has_record || context.trace.resumed) return;
  const spec::Implication result = spec::LeavesNoFinalizer(spec::ObserveIdle(context.now));
  if (!result.premise) return;
  findings.Expect(Property::kNothingIsLeftInSilence, result.conclusion, [&] {
    return absl::StrCat(context.Name(), ": went idle with a finalizer that no record needs");
  });
}

bool Findings::CountIfExempt(const Clause& clause) {
  if (clause.operation == nullptr) return false;
  const spec::Transition step = spec::TransitionOf(clause.write);
  const spec::Exemption* exemption =
      spec::FindExemption(InfoOf(clause.property).name, clause.name, step, *clause.operation);
  if (exemption != nullptr) Count(*exemption, step);
  return exemption != nullptr;
}

void Findings::Count(const spec::Exemption& exemption, const spec::Transition& step) {
  if (used_ != nullptr) used_->push_back(&exemption);
  // A window is reported with a schedule to the step that opens it. A probe has no schedule.
  if (const auto* window = std::get_if<AdmittedWindow>(&exemption.ground)) {
    if (exemption.cause.is_consequence || !in_step() || !CanShow(*window, step)) return;
  }
  Reach(GoalOf(exemption));
}

}  // namespace model
