#include "try/oracles/reference/success.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "try/oracles/reference/outcome.h"
#include "try/oracles/reference/readiness.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using protocol::ClusterView;
using protocol::ObjectView;

// One generation of a given object, in the last view that has it.
struct Generation {
  const ObjectView* object;
  const ClusterView* view;
  int32_t first_step;  // Of the first view that has it.
};

// The generations of each given object, oldest first. One that is created again continues its list.
using GivenObjects = std::map<Subject, std::vector<Generation>>;

// An object that outlives the final deletions, and loses its success through them, needs new
// evidence just as after a change of its spec.
void AddLostSuccess(const ClusterView& last, GivenObjects& given) {
  for (const ObjectView& object : last.objects()) {
    const auto known = given.find(SubjectOf(object));
    if (known == given.end() || object.is_terminating()) continue;
    const bool loses_condition =
        StatesSuccess(*known->second.back().object) && !StatesSuccess(object);
    if (loses_condition || absl::c_linear_search(last.lapsed_uids(), object.uid()))
      known->second.push_back({.object = &object, .view = &last, .first_step = last.step()});
  }
}

// A deletion may undo the success of other objects until a later step, so of the views that follow
// a deletion only the last one counts.
GivenObjects GivenObjectsIn(const ClusterViews& views) {
  GivenObjects given;
  for (const ClusterView& view : views) {
    if (view.follows_deletion()) continue;
    for (const ObjectView& object : view.objects()) {
      if (!object.is_given() || object.is_terminating()) continue;
      std::vector<Generation>& all = given[SubjectOf(object)];
      const bool is_same = !all.empty() && all.back().object->uid() == object.uid() &&
                           all.back().object->generation() == object.generation();
      if (!is_same) all.push_back({.object = &object, .view = &view, .first_step = view.step()});
      all.back().object = &object;
      all.back().view = &view;
    }
  }
  if (!views.empty()) AddLostSuccess(*views.rbegin(), given);
  return given;
}

// The changes that the controller makes in a run, apart from leader election.
struct OwnChanges {
  std::set<Subject> objects, statuses;
  std::set<int32_t> steps;  // With a change that is not periodic.

  explicit OwnChanges(const RunRecord& run) {
    for (const WriteRecord& write : run.writes) {
      if (write.by() != WriteRecord::CONTROLLER || !write.changed() || write.election()) continue;
      const Subject object = ObjectNamed(write.kind(), write.namespace_(), write.name());
      objects.insert(object);
      if (write.subresource() == "status") statuses.insert(object);
      if (!write.periodic()) steps.insert(write.step());
    }
  }

  bool HasAnyWhileCurrent(const Generation& generation) const {
    const auto next = steps.lower_bound(generation.first_step);
    return next != steps.end() && *next <= generation.view->step();
  }
};

// Returns the given objects that the controller writes to, whose child or copy it writes to, or to
// which it reacts in a step that changes no other one.
std::set<Subject> TouchedObjects(const GivenObjects& given, const ClusterViews& views,
                                 const OwnChanges& changes) {
  std::set<std::string> parent_uids;
  for (const ClusterView& view : views) {
    for (const ObjectView& object : view.objects()) {
      if (changes.objects.contains(SubjectOf(object)))
        parent_uids.insert(object.owner_uids().begin(), object.owner_uids().end());
    }
  }
  std::set<Subject> touched;
  std::map<int32_t, std::set<Subject>> changed_by_step;
  for (const auto& [subject, generations] : given) {
    const auto is_it_or_its_copy = [&given, &subject = subject](const Subject& written) {
      const bool is_copy =
          written.kind == subject.kind && written.name == subject.name && !given.contains(written);
      return written == subject || is_copy;
    };
    if (absl::c_any_of(changes.objects, is_it_or_its_copy)) touched.insert(subject);
    for (const Generation& one : generations) {
      if (parent_uids.contains(one.object->uid())) touched.insert(subject);
      changed_by_step[one.first_step].insert(subject);
    }
  }
  for (const auto& [step, changed] : changed_by_step) {
    const bool is_reaction = step > 0 && changed.size() == 1 && changes.steps.contains(step);
    if (is_reaction) touched.insert(*changed.begin());
  }
  return touched;
}

// Returns whether another given resource has the name, also in the form NAMESPACE/NAME, as a value
// in its spec, or if `in_status` also in its status.
bool IsReferredTo(const Subject& subject, const GivenObjects& given, bool in_status) {
  const auto refers = [&](const Generation& one) {
    const std::string json = one.object->spec() + (in_status ? one.object->status() : "");
    return absl::StrContains(json, absl::StrCat("\"", subject.name, "\"")) ||
           absl::StrContains(json, absl::StrCat("\"", subject.name_space, "/", subject.name, "\""));
  };
  return absl::c_any_of(given, [&](const auto& other) {
    return other.first != subject && other.second[0].object->is_custom() &&
           absl::c_any_of(other.second, refers);
  });
}

// Returns whether a given object only serves another one, as a template does. The lack of a status
// alone does not show that, because the controller may have given up on the object under test.
bool IsAuxiliary(const Subject& subject, const GivenObjects& given) {
  const auto has_status = [](const Generation& one) {
    return !IsOneOf(one.object->status(), {"", "{}"}) || !one.object->conditions().empty();
  };
  const bool kind_has_status = absl::c_any_of(given, [&](const auto& other) {
    return other.first.kind == subject.kind && absl::c_any_of(other.second, has_status);
  });
  if (kind_has_status) return false;
  const Generation& last = given.at(subject).back();
  const bool is_named = IsReferredTo(subject, given, /*in_status=*/false);
  const bool is_unchanged = last.first_step == 0;
  return last.object->cannot_have_status() ? is_named || is_unchanged : is_named && is_unchanged;
}

// Returns the touched samples, and adds a problem for each other one. A resource that another one
// refers to may be a mere input, such as a class or an issuer.
GivenObjects TouchedSamples(const GivenObjects& given, const std::set<Subject>& touched,
                            Problems& untouched) {
  GivenObjects custom, built_in;
  for (const auto& [subject, generations] : given) {
    if (touched.contains(subject))
      (generations[0].object->is_custom() ? custom : built_in)[subject] = generations;
  }
  for (const auto& [subject, generations] : given) {
    if (!generations[0].object->is_custom() || touched.contains(subject)) continue;
    const bool is_input = !custom.empty() && (IsReferredTo(subject, given, /*in_status=*/true) ||
                                              IsAuxiliary(subject, given));
    if (is_input) continue;
    untouched.push_back({.kind = Problem::Kind::kUnready,
                         .object = subject,
                         .text = absl::StrCat("the controller never touches ", TitleOf(subject),
                                              ": it writes neither to it nor to a child of it")});
  }
  return custom.empty() ? built_in : custom;
}

// Returns none if all samples look auxiliary.
std::set<Subject> AuxiliarySamples(const GivenObjects& samples, const GivenObjects& given) {
  std::set<Subject> auxiliary;
  for (const auto& [subject, generations] : samples) {
    if (IsAuxiliary(subject, given)) auxiliary.insert(subject);
  }
  return auxiliary.size() < samples.size() ? auxiliary : std::set<Subject>();
}

// An expectation that holds after `step` because of the controller.
struct Achievement {
  int32_t step;
  const protocol::MetExpectation* expectation;
};

// The user's checks that fail without the controller, and pass with it.
struct Achievements {
  std::vector<Achievement> expectations = {};
  bool has_verify = false;
  std::set<Subject> succeed_alone = {};  // The samples that bring a true condition of their own.
  // ViewsBeforeRecreation for each sample.
  std::map<Subject, std::vector<const ClusterView*>> before_recreation = {};
};

bool IsMetAfter(int32_t step, const std::string& expectation, const RunRecord& run) {
  return absl::c_any_of(run.observations.views(), [&](const ClusterView& view) {
    return view.step() == step &&
           absl::c_any_of(view.met(), [&](const auto& met) { return met.text() == expectation; });
  });
}

bool FailsVerify(const RunRecord& run) {
  return absl::c_any_of(run.converged,
                        [](const auto& point) { return !point.verify_failure().empty(); });
}

// Adds the other expectations that hold to `vacuous`. A run without the controller may not reach
// every step, so an expectation must also have become true during `run`.
Achievements AchievementsOf(const RunRecord& run, const RunRecord& without_controller,
                            std::set<std::string>& vacuous) {
  Achievements all = {.has_verify = FailsVerify(without_controller) && !FailsVerify(run)};
  for (const ClusterView& view : run.observations.views()) {
    for (const protocol::MetExpectation& met : view.met()) {
      if (met.is_achieved() && !IsMetAfter(view.step(), met.text(), without_controller)) {
        all.expectations.push_back({view.step(), &met});
      } else {
        vacuous.insert(met.text());
      }
    }
  }
  for (const ClusterView& view : without_controller.observations.views()) {
    for (const ObjectView& object : view.objects()) {
      if (object.is_custom() && StatesSuccess(object)) all.succeed_alone.insert(SubjectOf(object));
    }
  }
  return all;
}

// A sample that starts afresh says nothing about its predecessor, so Campaign.expect must also have
// held for the predecessor. Returns an expectation that has not, or null.
const protocol::InvariantResult* UnmetBeforeRecreation(const Generation& generation,
                                                       const Achievements& achievements) {
  const ObjectView& object = *generation.object;
  if (!absl::c_linear_search(achievements.before_recreation.at(SubjectOf(object)), generation.view))
    return nullptr;
  const std::string name = JoinPath({object.kind(), object.namespace_(), object.name()});
  for (const protocol::InvariantResult& result : generation.view->final_expectations()) {
    if (!result.holds() && result.object() == name) return &result;
  }
  return nullptr;
}

// An expectation speaks for the steps up to its own. One about the kind of a sample speaks only for
// the objects of that kind for which it has been false.
bool IsExpected(const Generation& generation, const GivenObjects& samples,
                const Achievements& achievements) {
  const bool fails_before_recreation = UnmetBeforeRecreation(generation, achievements) != nullptr;
  return absl::c_any_of(achievements.expectations, [&](const Achievement& met) {
    if (fails_before_recreation && met.step > generation.view->step()) return false;
    const std::string& kind = met.expectation->kind();
    const bool is_about_sample =
        absl::c_any_of(samples, [&](const auto& one) { return one.first.kind == kind; });
    const bool is_about_object =
        kind == generation.object->kind() &&
        !absl::c_linear_search(met.expectation->vacuous_uids(), generation.object->uid());
    return met.step >= generation.first_step && (!is_about_sample || is_about_object);
  });
}

// The simulated cluster sets the conditions of built-in objects, and a sample may bring its own.
bool IsConditionOfController(const ObjectView& object, const OwnChanges& changes,
                             const Achievements& achievements) {
  const Subject subject = SubjectOf(object);
  if (changes.statuses.contains(subject)) return true;
  return object.is_custom() && changes.objects.contains(subject) &&
         !achievements.succeed_alone.contains(subject);
}

Unproven UnprovenAt(const Generation& generation, bool is_last, const OwnChanges& changes,
                    const Achievements& achievements, const RunRecord& run) {
  const ObjectView& object = *generation.object;
  const int32_t step = generation.view->step();
  const std::string when = is_last     ? " ended"
                           : step == 0 ? " began"
                                       : absl::StrCat(" ended step ", step);
  std::string text = absl::StrCat(TitleOf(SubjectOf(object)), when, " with  ",
                                  DescribeOutcome(object, *generation.view, run));
  if (!changes.HasAnyWhileCurrent(generation)) {
    absl::StrAppend(&text, "; the controller changed nothing after step ", generation.first_step,
                    ", so check that it has not ignored that step");
  } else if (StatesSuccess(object) && !IsConditionOfController(object, changes, achievements)) {
    text += "; the controller did not write that condition";
  }
  if (const auto failure = FailedWorkOf(object, *generation.view)) {
    text += "; " + *failure;
  } else if (const auto cause = StuckDependentOf(object, *generation.view)) {
    text += "; it " + *cause;
  }
  text = OneLine(text);
  if (const auto* unmet = UnmetBeforeRecreation(generation, achievements)) {
    absl::StrAppend(&text, "; expect '", OneLine(unmet->invariant()),
                    "' is false before its deletion; if that is right, add an `expect` step there");
  }
  const bool follows_deletion = generation.view->follows_deletion();
  return {.object = SubjectOf(object),
          .text = text + (follows_deletion
                              ? "; if the deletion should cause that, add an `expect` step after it"
                              : ""),
          .follows_final_deletion = follows_deletion};
}

// Adds the last generation without evidence, and each earlier one with another outcome.
void AddSample(const std::vector<Generation>& generations, const GivenObjects& samples,
               const RunRecord& run, const OwnChanges& changes, const Achievements& achievements,
               Success& success) {
  std::vector<Unproven> unproven;
  std::set<std::string> outcomes;
  for (size_t at = generations.size(); at-- > 0;) {
    const Generation& one = generations[at];
    // Without observedGeneration, a condition cannot show that it is about an earlier spec.
    const bool is_left_over = !changes.HasAnyWhileCurrent(one);
    if (is_left_over && one.first_step > 0) success.ignored_steps.push_back(one.first_step);
    const bool has_condition = StatesSuccess(*one.object) && !is_left_over &&
                               IsConditionOfController(*one.object, changes, achievements) &&
                               !FailedWorkOf(*one.object, *one.view);
    if (has_condition) success.evidence.insert(SuccessConditionOf(*one.object)->type() + "=True");
    if (has_condition && !changes.statuses.contains(SubjectOf(*one.object)))
      success.may_hold_without_controller = true;
    if (has_condition || achievements.has_verify || IsExpected(one, samples, achievements))
      continue;
    if (outcomes.insert(DescribeOutcome(*one.object, *one.view, run)).second)
      unproven.push_back(
          UnprovenAt(one, /*is_last=*/at + 1 == generations.size(), changes, achievements, run));
  }
  success.unproven.insert(success.unproven.end(), unproven.rbegin(), unproven.rend());
}

}  // namespace

Success SuccessOf(const RunRecord& run, const RunRecord& without_controller) {
  const ClusterViews& views = run.observations.views();
  const GivenObjects given = GivenObjectsIn(views);
  const OwnChanges changes(run);
  Success success;
  const GivenObjects samples =
      TouchedSamples(given, TouchedObjects(given, views, changes), success.untouched);
  std::set<std::string> vacuous;
  Achievements achievements = AchievementsOf(run, without_controller, vacuous);
  for (const auto& [subject, generations] : samples)
    achievements.before_recreation[subject] =
        ViewsBeforeRecreation(subject, run, without_controller);
  if (!achievements.expectations.empty()) success.evidence.insert(kExpectEvidence);
  success.may_hold_without_controller = !achievements.expectations.empty();
  if (achievements.has_verify) success.evidence.insert(kVerifyEvidence);
  success.auxiliary = AuxiliarySamples(samples, given);
  for (const auto& [subject, generations] : samples) {
    if (!success.auxiliary.contains(subject))
      AddSample(generations, samples, run, changes, achievements, success);
  }
  success.vacuous.assign(vacuous.begin(), vacuous.end());
  const std::set<int32_t> ignored(success.ignored_steps.begin(), success.ignored_steps.end());
  success.ignored_steps.assign(ignored.begin(), ignored.end());
  return success;
}

std::vector<std::string> MissingEvidence(const Success& success) {
  if (success.IsProven()) return {};
  std::vector<std::string> lines;
  for (const Unproven& one : success.unproven) lines.push_back(one.text);
  if (lines.empty())
    lines.emplace_back("No resource of the workload has a result; state one with `expect`.");
  for (const std::string& text : success.vacuous)
    lines.push_back(OneLine(absl::StrCat("expect '", text, "' also holds without a controller")));
  return lines;
}

}  // namespace try_
