#include "try/oracles/reference/health.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/oracles/reference/errors.h"
#include "try/oracles/reference/readiness.h"
#include "try/oracles/reference/unreachable.h"

namespace try_ {
namespace {

bool ConcernsTheOutcome(const Problem& problem) {
  return problem.kind == Problem::Kind::kUnready || problem.kind == Problem::Kind::kUnmet;
}

}  // namespace

Health HealthOf(const RunRecord& run) {
  if (run.end == RunRecord::End::kError) return {};
  const protocol::Observations& observed = run.observations;
  Readiness readiness = ReadinessOf(observed.views());
  Health health = {.problems = ErrorsIn(run),
                   .conditions = std::move(readiness.conditions),
                   .unreachable = {observed.unreachable().begin(), observed.unreachable().end()},
                   .stuck_pods = {observed.stuck_pods().begin(), observed.stuck_pods().end()}};
  if (observed.app_stub_has_no_files()) {
    health.conditions.emplace_back(
        "app-stub wrote no file in $STUB_DIR, so its state is not compared");
  }
  // A run that has ended early had no chance to reach its outcome.
  if (run.end != RunRecord::End::kConverged) return health;
  Append(readiness.unready, health.problems);
  Append(UnmetExpectations(observed.views()), health.problems);
  const auto context_after = [&](int32_t step) {
    const std::optional<std::string> obstacle = ObstacleAfter(step, observed.views());
    return obstacle ? "; at that point, " + *obstacle : "";
  };
  if (std::optional<Problem> step = BlockedStepIn(observed)) {
    step->text += context_after(observed.blocked_step().number() - 1);
    health.problems.push_back(*step);
  }
  const bool runs_nothing = observed.real_images().empty() && !observed.simulated_images().empty();
  if (runs_nothing && !observed.unused_images().empty()) {
    health.problems.push_back(
        {.kind = Problem::Kind::kUnmet,
         .text = absl::StrCat("no container runs: `images` has ",
                              absl::StrJoin(observed.unused_images(), ", "), ", and the Pods name ",
                              absl::StrJoin(observed.simulated_images(), ", "))});
  }
  const auto fails = [](const auto& point) { return !point.verify_failure().empty(); };
  if (const auto point = absl::c_find_if(run.converged, fails); point != run.converged.end()) {
    health.problems.push_back(
        {.kind = Problem::Kind::kUnmet,
         .text = absl::StrCat("`verify` fails ",
                              point->step() == 0 ? "before the first step"
                                                 : absl::StrCat("after step ", point->step()),
                              ": ", point->verify_failure(), context_after(point->step()))});
  }
  return health;
}

std::optional<Problem> BlockedStepIn(const protocol::Observations& observed) {
  if (!observed.has_blocked_step()) return std::nullopt;
  const protocol::BlockedStep& step = observed.blocked_step();
  return Problem{
      .kind = Problem::Kind::kUnmet,
      .text = absl::StrCat("workload step ", step.number(), " cannot be applied: ", step.error())};
}

Problem OpaqueFileProblem(const std::string& path) {
  return {.kind = Problem::Kind::kUnmet,
          .text = absl::StrCat("the stub's binary file ", path,
                               " differs in every run; keep its state as JSON or text, or ignore "
                               "it with a rule that matches {object: [external], field: [",
                               path, "]}")};
}

void ExcuseStoppedErrors(const protocol::Observations& observed, Health& health) {
  const bool has_failed_call = !observed.unreachable().empty() ||
                               !observed.failed_calls().empty() ||
                               !observed.unanswered_calls().empty();
  if (has_failed_call || !std::ranges::all_of(health.problems, &Problem::has_stopped)) return;
  for (const Problem& problem : health.problems) health.warnings.push_back(problem.text);
  health.problems.clear();
}

std::string StuckPodText(const protocol::StuckPod& pod) {
  return absl::StrCat(pod.is_own() ? "the controller's " : "", pod.name(), " ", pod.cause());
}

bool MayAwaitStuckPod(const protocol::Unreachable& call, const Health& health) {
  return !call.object().empty() && !health.stuck_pods.empty();
}

std::string WithCauseOrRemedy(const Problem& problem, const Health& health) {
  if (!problem.cause.empty()) return absl::StrCat(problem.text, "; it ", problem.cause);
  if (!ConcernsTheOutcome(problem)) return problem.text;
  if (!health.unreachable.empty() && !MayAwaitStuckPod(health.unreachable[0], health))
    return absl::StrCat(problem.text, "; ", UnreachableText(health.unreachable[0]));
  const bool names_pod = problem.lacks_input || absl::StrContains(problem.text, "Pod/");
  if (!health.stuck_pods.empty() && !names_pod)
    return absl::StrCat(problem.text, "; ", OneLine(StuckPodText(health.stuck_pods[0])));
  if (problem.kind != Problem::Kind::kUnready) return problem.text;
  const char* remedy = problem.lacks_input ? "create what it needs with `apply: [FILE]`, or " : "";
  return absl::StrCat(problem.text, "; ", remedy,
                      "if that is intended, add a rule that matches {check: [unready], object: [",
                      SelectorOf(problem.object), "]}");
}

}  // namespace try_
