#include "try/search/judge.h"

#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "try/config/campaign.h"
#include "try/faults/edits.h"
#include "try/search/guesses.h"
#include "try/search/injected.h"
#include "try/search/redactor.h"
#include "try/search/replayer.h"

namespace try_ {
namespace {

void MakeUnconfirmed(RunResult& run) {
  run.is_unconfirmed = true;
  for (Difference& one : run.differences) one.severity = Severity::kWarning;
}

}  // namespace

// Makes the differences warnings, and the search incomplete.
void Judge::WithholdVerdict(const std::string& reason, RunResult& run) {
  MakeUnconfirmed(run);
  const std::string line = "a difference is unconfirmed, because " + reason;
  if (!absl::c_linear_search(withheld_, line)) withheld_.push_back(line);
}

// Sets the run's roots, and removes the differences that a rule accepts by their id. Any other
// differences then have roots of their own.
void Judge::AcceptKnownBugs(const std::string& shown_id, RunResult& run) {
  run.roots =
      RootsOf(*run.run, run.differences, run.BaselineOr(*reference_.run), session_.snapshots());
  for (int at = 0; at < session_.campaign().rules_size() && !run.roots.empty(); ++at) {
    const config::Match& match = session_.campaign().rules(at).match();
    if (match.id().empty() || absl::c_linear_search(match.id(), shown_id)) continue;
    Circumstances around = {.faults = run.faults};
    const Environment redactor = RedactorOf(session_);
    const Difference& lead = run.differences[LeadOf(*run.run, run.differences).index];
    for (const Root& root : run.roots) {
      if (root.is_link()) continue;
      for (const Root& one : WithGraverEffects(root, lead))
        around.ids.insert(RedactedIdOf(one, redactor));
    }
    const auto is_accepted = [&](const Difference& one) { return Matches(match, one, around); };
    if (std::erase_if(run.differences, is_accepted) == 0) continue;
    run.rules.insert(at);
    return AcceptKnownBugs(shown_id, run);
  }
}

// Sets the run's questions if its errors may follow from a guess of `rest-api`. An error in a step
// before the first guess needs none, and the differences that follow the guess are then dropped.
void Judge::DoubtGuesses(const std::string& shown_id, RunResult& run) {
  const std::vector<protocol::Guess> guesses = GuessesIn(*run.run, *reference_.run);
  if (guesses.empty() || !HasError(run.differences)) return;
  const auto follows_guess = [&](const Difference& one) { return one.step >= guesses[0].step(); };
  if (!follows_guess(run.differences[0])) {
    std::erase_if(run.differences, follows_guess);
    return AcceptKnownBugs(shown_id, run);
  }
  for (const protocol::Guess& guess : guesses) {
    if (guess.step() <= run.differences[0].step) run.questions.insert(QuestionAbout(guess));
  }
}

Judge::Variant::Variant(const Fault& edit, Session& session)
    : runner(session.judging_runner(), edit),
      snapshots(session.options().pool.directory),
      without_faults(session.pool().Run({.faults = {edit}})) {
  if (without_faults == nullptr || without_faults->end != RunRecord::End::kConverged) return;
  const RunRecord& run = runner.WithoutEdit(*without_faults);
  oracle = LearnOracle(run, {}, runner, snapshots, session);
  PlanExperiments(run, snapshots, session, *oracle);
  session.judging_runner().Allow(session.campaign().judging_runs_max());
}

Verdict Judge::VerdictOn(const RunRecord& record, const InjectedFaults& faults) {
  if (EditOf(record.request) == nullptr || IsOnlyEdit(record.request))
    return reference_.oracle->Check(record, faults);
  const Fault& edit = record.request.faults[0];
  Variant& variant = variants_.try_emplace(edit, edit, session_).first->second;
  if (variant.oracle == nullptr)
    return {.differences = {}, .rules = {}, .obstacle = "the variant does not converge"};
  Verdict verdict = variant.oracle->Check(variant.runner.WithoutEdit(record), faults);
  verdict.baseline = variant.without_faults;
  return verdict;
}

RunResult Judge::ResultOf(const RunRecord& record, const std::string& shown_id) {
  std::vector<std::string> step_names = config::StepNamesOf(session_.campaign());
  if (EditOf(record.request) != nullptr) step_names = {step_names[0], kDerivedEdit.name};
  const InjectedFaults faults = InjectedFaultsOf(record, *reference_.run, reference_.targets,
                                                 step_names, session_.snapshots());
  session_.activity().runs_before_check = session_.pool().runs_done();
  const Verdict verdict = VerdictOn(record, faults);
  session_.activity().runs_before_check.reset();
  session_.activity().suspicion.clear();
  RunResult run = {.run = &record,
                   .differences = verdict.differences,
                   .rules = verdict.rules,
                   .faults = faults,
                   .unjudged = verdict.unjudged,
                   .forgiven = verdict.forgiven,
                   .baseline = verdict.baseline,
                   .obstacle = verdict.obstacle};
  AcceptKnownBugs(shown_id, run);
  DoubtGuesses(shown_id, run);
  for (const Difference& one : run.differences) {
    if (one.is_asked && !HasError(run.differences)) run.questions.insert(QuestionAbout(one));
  }
  const bool is_known_bug = HasError(verdict.differences) && !HasError(run.differences);
  // A missing run may have excused a difference, or have failed to.
  if (const auto refusal = session_.judging_runner().TakeRefusal(); refusal && !is_known_bug) {
    WithholdVerdict(
        refusal == JudgingRunner::Refusal::kOutOfTime
            ? "the time budget ran out"
            : absl::StrCat("judging it takes more than ", session_.campaign().judging_runs_max(),
                           " runs; raise judging-runs-max in stopgap.yaml"),
        run);
  }
  if (session_.was_interrupted() && HasError(run.differences))
    WithholdVerdict("the campaign was interrupted", run);
  // The preemption itself may have caused a difference, by the time that it let pass or used up.
  const bool was_preempted = reference_.run->was_preempted || record.was_preempted;
  if (was_preempted && HasError(run.differences)) WithholdVerdict(kPreemption, run);
  run.lead = LeadOf(record, run.differences);
  for (Difference& one : run.differences) {
    if (one.kind == CheckKind::kCrashLoop && session_.options().is_for_upload)
      one.found = kLoggedText;
  }
  if (!run.questions.empty()) MakeUnconfirmed(run);
  return run;
}

std::vector<RunResult> Judge::Separated(RunResult whole, const std::string& shown_id) {
  // The leftovers have no key, and the lists that one patch replaces have its index.
  std::map<std::optional<size_t>, Differences> groups;
  const auto is_separate = [](const Difference& one) {
    return OracleOf(one) == OracleKind::kConventions;
  };
  for (const Difference& one : whole.differences) {
    if (is_separate(one))
      groups[one.kind == CheckKind::kLeftover ? std::nullopt : one.write].push_back(one);
  }
  if (groups.empty()) return {whole};
  std::erase_if(whole.differences, is_separate);
  std::vector<RunResult> parts = {whole};
  for (auto& [write, differences] : groups) {
    absl::c_stable_sort(differences, [](const Difference& a, const Difference& b) {
      return std::pair(a.severity, GravityOfLeftover(a)) <
             std::pair(b.severity, GravityOfLeftover(b));
    });
    parts.push_back({.run = whole.run,
                     .differences = std::move(differences),
                     .is_unconfirmed = whole.is_unconfirmed,
                     .repeats_run = true});
  }
  for (RunResult& part : parts) {
    AcceptKnownBugs(shown_id, part);
    part.lead = LeadOf(*part.run, part.differences);
  }
  return parts;
}

// A run without faults stands for the whole workload, including a step that it omits as broken.
std::vector<RunResult> Judge::PartsOf(const RunRecord& record, const std::string& shown_id) {
  std::vector<RunResult> parts = Separated(ResultOf(record, shown_id), shown_id);
  const std::optional<BrokenStep>& broken = reference_.broken_step;
  if (!broken || !record.request.faults.empty() || record.request.old_version) return parts;
  const Verdict verdict = reference_.oracle->Decide(broken->differences, {});
  RunResult& result = parts.emplace_back(RunResult{.run = broken->run,
                                                   .differences = verdict.differences,
                                                   .rules = verdict.rules,
                                                   .repeats_run = true,
                                                   .baseline = broken->run});
  AcceptKnownBugs(shown_id, result);
  result.lead = LeadOf(*result.run, result.differences);
  return parts;
}

std::vector<RunResult> Judge::ResultsWithoutFaults() { return PartsOf(*reference_.run, ""); }

// Returns whether a failing run has gone through the whole workload without the trigger's harm.
bool Judge::LacksHarmOf(const SavedTrigger& saved, const RunResult& run) const {
  const Environment redactor = RedactorOf(session_);
  const bool has_converged = run.run->end == RunRecord::End::kConverged;
  return has_converged && reference_.success.IsProven() && !saved.trigger.harm().empty() &&
         absl::c_none_of(run.differences, [&](const Difference& one) {
           return one.kind == CheckKind::kBlocked ||
                  HarmIdOf(one, redactor) == saved.trigger.harm();
         });
}

std::optional<RunResult> Judge::Follow(SavedTrigger& saved) {
  using reports::TriggerReport;
  if (saved.report.outcome() != TriggerReport::undecided) return std::nullopt;
  Replayer replayer(session_.pool(), session_.snapshots(), PlannerOptionsOf(session_));
  absl::Status error;
  std::optional<RunResult> first, other_failure;
  for (uint32_t seed = 0; seed < saved.seeds; ++seed) {
    const auto runs = replayer.Follow(saved.trigger.run(), seed, /*any_occurrence=*/seed == 0);
    if (!runs.ok() && !absl::IsFailedPrecondition(runs.status()))
      return other_failure ? other_failure : first;
    error.Update(runs.status());
    for (const RunRecord* followed : runs.value_or(std::vector<const RunRecord*>())) {
      session_.judging_runner().Allow(session_.campaign().judging_runs_max());
      const std::vector<RunResult> parts = PartsOf(*followed, saved.finding_id);
      if (!parts[0].obstacle.empty()) {
        error.Update(absl::FailedPreconditionError(parts[0].obstacle));
        continue;
      }
      const auto harmful = absl::c_find_if(parts, [&](const RunResult& part) {
        return !part.differences.empty() && !LacksHarmOf(saved, part);
      });
      RunResult result = harmful != parts.end() ? *harmful : parts[0];
      result.saved_id = saved.finding_id;
      if (result.is_unconfirmed) return other_failure.value_or(result);
      if (!result.differences.empty() &&
          IsAtLeast(result.differences[0].severity, saved.severity)) {
        saved.report.set_reason(Describe(followed->request));
        if (!LacksHarmOf(saved, result)) {
          saved.report.set_outcome(TriggerReport::fails);
          return result;
        }
        other_failure = result;
      }
      if (!first) first = result;
    }
  }
  if (other_failure) {
    saved.report.set_outcome(TriggerReport::fails_otherwise);
    return other_failure;
  }
  if (!first) {
    saved.report.set_outcome(TriggerReport::unreached);
    saved.report.set_reason(std::string(error.message()));
  } else if (reference_.success.IsProven() && session_.pool().errors().empty() &&
             !session_.was_interrupted()) {
    saved.report.set_outcome(TriggerReport::gone);
    saved.trigger.set_faults(Describe(first->run->request));
  }
  return first;
}

}  // namespace try_
