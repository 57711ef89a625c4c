#include "try/oracles/experiments/examinations.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace try_ {

Examinations::Examinations(const RunRecord& reference, EditOptions options, Runner& runner,
                           SnapshotStore& snapshots)
    : reference_(reference),
      options_(std::move(options)),
      snapshots_(snapshots),
      usual_{.alternatives = Alternatives(runner)} {}

void Examinations::Limit(size_t steps_max, Runner& unlimited) {
  usual_.steps_max = steps_max;
  unlimited_.emplace(Examination{.alternatives = Alternatives(unlimited)});
}

const StepFindings& Examinations::StepsIn(Examination& one) {
  if (!one.steps) {
    one.steps = ExamineSteps(reference_, options_, one.steps_max, one.alternatives, snapshots_);
  }
  return *one.steps;
}

const DeletionFindings& Examinations::DeletionsIn(Examination& one) {
  if (!one.deletions) {
    const RunRecord* restarted = StepsIn(one).restarted;
    one.deletions = ExamineDeletions(restarted != nullptr ? *restarted : reference_, one.steps_max,
                                     one.alternatives, snapshots_);
  }
  return *one.deletions;
}

const StepFindings& Examinations::Steps(int64_t step) {
  const StepFindings& found = StepsIn(usual_);
  return unlimited_ && found.first_omitted && *found.first_omitted <= step ? StepsIn(*unlimited_)
                                                                           : found;
}

const DeletionFindings& Examinations::Deletions(int64_t step) {
  const DeletionFindings& found = DeletionsIn(usual_);
  return unlimited_ && found.first_omitted && *found.first_omitted <= step
             ? DeletionsIn(*unlimited_)
             : found;
}

std::vector<std::string> Examinations::notes() const {
  std::vector<std::string> all;
  const auto add = [&](const auto& found, const char* kind) {
    all.insert(all.end(), found.notes.begin(), found.notes.end());
    if (found.first_omitted) {
      all.push_back(absl::StrCat(kind, " from step ", *found.first_omitted,
                                 " on are not compared with a direct creation: beyond --max-runs"));
    }
  };
  if (usual_.steps) add(*usual_.steps, "edits");
  if (usual_.deletions) add(*usual_.deletions, "deletions");
  return all;
}

std::vector<int64_t> Examinations::uncompared_steps() const {
  return usual_.steps ? usual_.steps->uncompared_steps : std::vector<int64_t>();
}

}  // namespace try_
