#include "try/oracles/experiments/derived_edit.h"

#include <algorithm>
#include <vector>

#include "try/faults/edits.h"
#include "try/oracles/checks/breakage.h"
#include "try/oracles/checks/edits.h"
#include "try/oracles/checks/failure.h"
#include "try/oracles/experiments/learn.h"
#include "try/oracles/reference/errors.h"
#include "try/oracles/reference/readiness.h"
#include "try/state/mask.h"
#include "try/state/positions.h"

namespace try_ {
namespace {

constexpr char kVariantFails[] = "the variant does not work when it is created directly";

bool HasNewErrors(const RunRecord& run, const RunRecord& reference) {
  return run.end != RunRecord::End::kConverged || ErrorsIn(run).size() > ErrorsIn(reference).size();
}

bool MissesNewServer(const RunRecord& run, const RunRecord& reference) {
  return std::ranges::any_of(run.observations.unreachable(), [&](const auto& call) {
    return std::ranges::none_of(reference.observations.unreachable(), [&](const auto& usual) {
      return usual.host() == call.host() && usual.object() == call.object();
    });
  });
}

bool CreatesChildAtFirst(const RunRecord& run) {
  return std::ranges::any_of(run.writes, [](const WriteRecord& write) {
    return write.by() == WriteRecord::CONTROLLER && write.step() == 0 && write.changed() &&
           !write.election() && (write.verb() == "create" || write.verb() == "apply") &&
           write.subresource().empty();
  });
}

size_t CountObstacles(const protocol::ClusterView& view) {
  return view.blocked_writes_size() + view.unmet_size() +
         std::ranges::count_if(view.objects(), &protocol::ObjectView::has_obstacle);
}

// Returns whether the state after `step` has each sign of success of the reference run's creation.
bool SucceedsAfter(int64_t step, const RunRecord& run, const RunRecord& reference) {
  const protocol::ClusterView *view = StepEnd{run, step}.view(),
                              *usual = StepEnd{reference, 0}.view();
  if (view == nullptr || usual == nullptr || CountObstacles(*view) > CountObstacles(*usual) ||
      !LastPointAfter(step, run)->verify_failure().empty())
    return false;
  for (const protocol::ObjectView& sample : usual->objects()) {
    if (!IsSample(sample)) continue;
    const protocol::ObjectView* same = SameObjectIn(*view, sample);
    if (same == nullptr || (StatesSuccess(sample) && !StatesSuccess(*same))) return false;
  }
  return std::ranges::equal(usual->final_expectations(), view->final_expectations(),
                            [](const auto& a, const auto& b) { return !a.holds() || b.holds(); });
}

RunRequest OnlyCreation(RunRequest request) {
  request.omitted_steps = {1};
  return request;
}

class EditExaminer {
 public:
  EditExaminer(const RunRecord& run, const RunRecord& reference, const EditOptions& options,
               Runner& runner, SnapshotStore& snapshots)
      : run_(run),
        reference_(reference),
        options_(options),
        runner_(runner),
        snapshots_(snapshots) {}

  EditFindings Examine() {
    const bool is_reverted = EditOf(run_.request)->is_reverted();
    const RunRecord* variant = is_reverted ? &run_ : runner_.Run(Reversed(run_.request));
    if (variant == nullptr || !CreationWorks(*variant)) return {.obstacle = kVariantFails};
    if (StepEnd{run_, 0}.view() == nullptr) return {.obstacle = "the sample does not converge"};
    Differences broken = NewPanicIn(run_, reference_, snapshots_);
    if (broken.empty()) broken = LoopsIn(run_, snapshots_);
    if (!broken.empty() || StepEnd{run_, 1}.view() == nullptr) return AfterEdit(broken, run_);
    // A controller may have to ask its application before it scales down.
    if (MissesNewServer(run_, reference_))
      return {.obstacle = "the edit needs a server that the sandbox lacks"};

    const RunRecord& direct = is_reverted ? reference_ : *variant;
    const EditedAndDirect both = {{run_, 1}, {direct, 0}};
    if (both.IsRefusedByStatus(snapshots_)) return {};
    if (broken = NewInvalidWrites(); !broken.empty()) return AfterEdit(broken, run_);
    Differences findings;
    for (const Difference& one : LastingDifferences(direct)) {
      Difference& finding = findings.emplace_back(PathDependence(one, 1));
      if (both.Ignores(one, options_.creation_fields, snapshots_))
        finding.when.insert(Qualifier::kIgnoredEdit);
    }
    return AfterEdit(findings, direct);
  }

 private:
  static EditFindings AfterEdit(Differences differences, const RunRecord& baseline) {
    for (Difference& one : differences) one.step = 1;
    return {std::move(differences), &baseline};
  }

  // A log does not show the step of an error, so a further run may have to.
  bool CreationWorks(const RunRecord& variant) {
    // A variant that pauses the controller may look successful.
    if (!SucceedsAfter(0, variant, reference_) ||
        (CreatesChildAtFirst(reference_) && !CreatesChildAtFirst(variant)))
      return false;
    if (!HasNewErrors(variant, reference_)) return true;
    const RunRecord* creation = runner_.Run(OnlyCreation(variant.request));
    return creation != nullptr && !HasNewErrors(*creation, reference_);
  }

  Differences NewInvalidWrites() {
    Differences invalid = InvalidWritesIn(run_, snapshots_);
    std::erase_if(invalid, [](const Difference& one) { return one.step == 0; });
    for (Difference& one : invalid) {
      if (one.found.contains("immutable") || one.found.contains("Forbidden"))
        one.when.insert(Qualifier::kImmutable);
    }
    return invalid;
  }

  // Returns the differences from `direct` that follow from the edit, and that waiting does not end.
  Differences LastingDifferences(const RunRecord& direct) {
    Differences differences = CompareResults({direct, 0}, {run_, 1}, snapshots_);
    // A label or an annotation that no creation has is a trace of the edit, such as its time.
    const Differences asked = CompareResults({direct, 0}, {run_, 0}, snapshots_);
    std::erase_if(differences, [&](const Difference& one) {
      return IsInMetadata(one) && FindAlike(asked, one) == nullptr;
    });
    Alternatives alternatives(runner_);
    if (!differences.empty()) {
      for (const RunRecord* other : alternatives.Orders(reference_).runs)
        EraseVarying(reference_, *other, differences);
    }
    // The mask knows nothing of the objects that only the variant has.
    RunRequest variant = EditOf(run_.request)->is_reverted() ? run_.request : direct.request;
    const RunRecord* first = runner_.Run(variant);
    for (variant.seed = 1; variant.seed <= kVariedCreations && !differences.empty();
         ++variant.seed) {
      variant.skipped_seconds += kSkippedSeconds;
      variant.skipped_versions += kSkippedVersions;
      const RunRecord* other = alternatives.Converging(OnlyCreation(variant));
      if (first != nullptr && other != nullptr) EraseVarying(*first, *other, differences);
    }
    if (differences.empty()) return {};
    const RunRecord* longer = alternatives.StayingIn(1, options_.horizon_seconds, run_);
    if (longer == nullptr) return differences;
    const Differences left = CompareResults({direct, 0}, {*longer, 1}, snapshots_);
    std::erase_if(differences,
                  [&](const Difference& one) { return FindAlike(left, one) == nullptr; });
    return differences;
  }

  // Erases the differences in places that also differ between two creations of the same objects.
  void EraseVarying(const RunRecord& creation, const RunRecord& other, Differences& differences) {
    for (const Difference& varying : CompareResults({creation, 0}, {other, 0}, snapshots_)) {
      std::erase_if(differences, [&](const Difference& one) {
        const bool has_generated_name =
            varying.field.empty() && one.object.kind == varying.object.kind;
        return has_generated_name || (one.object == varying.object &&
                                      GenericPath(one.field) == GenericPath(varying.field));
      });
    }
  }

  static constexpr uint32_t kVariedCreations = 3;

  const RunRecord& run_;
  const RunRecord& reference_;
  const EditOptions& options_;
  Runner& runner_;
  SnapshotStore& snapshots_;
};

}  // namespace

EditFindings ExamineDerivedEdit(const RunRecord& run, const RunRecord& reference,
                                const EditOptions& options, Runner& runner,
                                SnapshotStore& snapshots) {
  return EditExaminer(run, reference, options, runner, snapshots).Examine();
}

bool IsHealthyVariant(const RunRecord& run, const RunRecord& reference) {
  const auto is_violated = [](const auto& moment) { return !moment.violations().empty(); };
  return !HasNewErrors(run, reference) && run.has_fired() && SucceedsAfter(0, run, reference) &&
         SucceedsAfter(1, run, reference) && std::ranges::none_of(run.writes, is_violated) &&
         std::ranges::none_of(run.converged, is_violated);
}

}  // namespace try_
