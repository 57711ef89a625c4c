#include "try/search/endless_deletions.h"

#include "absl/algorithm/container.h"
#include "try/config/campaign.h"
#include "try/oracles/experiments/permitted.h"
#include "try/oracles/reference/errors.h"
#include "try/oracles/reference/health.h"

namespace try_ {

StuckDeletions EndlessDeletionsIn(const RunRecord& reference, Session& session) {
  // The finalizer may need an answer that `rest-api` lacks.
  if (reference.end != RunRecord::End::kConverged ||
      !reference.observations.unanswered_calls().empty())
    return {};
  const config::Campaign& campaign = session.campaign();
  const auto stuck_in = [&](const RunRecord& run) {
    return StuckDeletionsIn(run, session.opened().service_account(), session.snapshots());
  };
  StuckDeletions stuck = stuck_in(reference);
  if (stuck.empty()) return stuck;
  const Rules rules({campaign.rules().begin(), campaign.rules().end()});
  const Problems problems = HealthOf(reference).problems;
  std::erase_if(stuck, [&](const StuckDeletion& one) {
    return absl::c_any_of(problems, [&](const Problem& problem) {
      return problem.object == one.object &&
             rules.Accepts(
                 {.kind = CheckKind::kUnready, .object = one.object, .found = problem.text});
    });
  });
  if (stuck.empty() || !session.opened().virtual_clock() || !campaign.images().empty())
    return stuck;
  // The controller may wait for a retention period.
  constexpr uint32_t kPatienceSeconds = 3600;
  const auto horizon_seconds =
      static_cast<uint32_t>(config::Milliseconds(campaign.horizon()) / 1000);
  const RunRecord* longer = Alternatives(session.pool())
                                .StayingIn(reference.converged.back().step(),
                                           horizon_seconds + kPatienceSeconds, reference);
  if (!longer) return stuck;
  const StuckDeletions still = stuck_in(*longer);
  std::erase_if(stuck, [&](const StuckDeletion& one) {
    return absl::c_none_of(still, [&](const auto& other) { return other.object == one.object; });
  });
  return stuck;
}

Problems ProblemsBesideDeletions(const RunRecord& reference, const Rules& rules,
                                 std::set<size_t>& used) {
  Problems problems = HealthOf(reference).problems;
  std::erase_if(problems, [&](const Problem& problem) {
    if (problem.kind == Problem::Kind::kUnmet) return false;
    const auto is_its_line = [&](const std::string& line) {
      return problem.text == PanicProblem(line).text;
    };
    Difference error = {.kind = CheckKind::kError, .found = problem.text};
    return absl::c_none_of(reference.observations.panics(), is_its_line) ||
           !rules.Apply(error, {}, used) || error.severity == Severity::kWarning;
  });
  return problems;
}

}  // namespace try_
