#include "lifecycle/dispatch/design.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace lifecycle::dispatch {
namespace {

constexpr absl::string_view kExchangePrefix = "exchange ";

std::optional<Step> StepByName(absl::string_view name) {
  for (const Step step : Design{}.order) {
    if (StepName(step) == name) return step;
  }
  return std::nullopt;
}

}  // namespace

absl::string_view StepName(Step step) {
  switch (step) {
    case Step::kAuthorize:
      return "authorize";
    case Step::kLease:
      return "lease";
    case Step::kStage:
      return "stage";
    case Step::kSnapshot:
      return "snapshot";
    case Step::kConsume:
      return "consume";
    case Step::kMark:
      return "mark";
    case Step::kCreate:
      return "create";
    case Step::kConfirm:
      return "confirm";
    case Step::kRecord:
      return "record";
  }
  return "";
}

Design CurrentDesign() { return Design{}; }

std::vector<Design> NamedDesigns() {
  Design newer{.name = "newer"};
  newer.policy.looks_after_unclear_create = false;
  newer.policy.waits_for_create = false;
  newer.policy.finishes_run_before_rotation = false;
  newer.policy.ends_proof_without_artifact = false;
  newer.policy.refreshes_snapshot = false;
  newer.policy.keeps_plan_of_invalid_approval = false;
  newer.policy.waits_for_unresolved_executor = false;
  newer.policy.lists_owned_jobs = false;
  newer.policy.reviews_deletions = false;
  newer.policy.fences_lease = false;
  newer.policy.releases_any_epoch = false;
  newer.policy.reserves_time_for_sql = false;

  Design execution{.name = "execution", .policy = newer.policy};
  execution.policy.stages_uncertain_release = false;
  execution.policy.user_settles_proof = false;
  execution.policy.dispatches_in_refused_realm = false;

  Design older{.name = "older", .policy = newer.policy};
  older.policy.stages_uncertain_release = false;
  older.policy.user_settles_proof = false;
  older.policy.records_retirement = false;
  older.policy.retries_refused_create = false;
  older.policy.stages_other_release = false;
  older.policy.matches_supervised_job = false;
  older.policy.reads_summary = false;
  older.policy.copies_unresolved_run = false;
  older.policy.user_settles_run = false;

  // Closes the two windows that the older page does not admit.
  Design patched{.name = "older-patched", .policy = older.policy};
  patched.policy.matches_supervised_job = true;
  patched.policy.user_settles_run = true;
  return {CurrentDesign(), newer, execution, older, patched};
}

absl::StatusOr<Design> Exchanged(const Design& design, absl::string_view names) {
  const std::vector<absl::string_view> parts = absl::StrSplit(names, ',');
  std::optional<Step> first, second;
  if (parts.size() == 2) {
    first = StepByName(parts[0]);
    second = StepByName(parts[1]);
  }
  if (!first || !second || *first == *second) {
    std::string known;
    for (const Step step : design.order) absl::StrAppend(&known, " ", StepName(step));
    return absl::InvalidArgumentError(
        absl::StrCat("expected two different steps such as mark,create, got \"", names,
                     "\"; the steps are", known));
  }
  Design exchanged = design;
  std::iter_swap(std::find(exchanged.order.begin(), exchanged.order.end(), *first),
                 std::find(exchanged.order.begin(), exchanged.order.end(), *second));
  exchanged.name = absl::StrCat(kExchangePrefix, parts[0], ",", parts[1]);
  return exchanged;
}

absl::StatusOr<Design> DesignByName(absl::string_view name) {
  std::string known;
  for (const Design& design : NamedDesigns()) {
    if (design.name == name) return design;
    absl::StrAppend(&known, known.empty() ? "\"" : ", \"", design.name, "\"");
  }
  if (absl::ConsumePrefix(&name, kExchangePrefix)) return Exchanged(CurrentDesign(), name);
  return absl::InvalidArgumentError(
      absl::StrCat("expected design ", known, " or \"exchange STEP,STEP\", got \"", name, "\""));
}

}  // namespace lifecycle::dispatch
