#include "try/oracles/checks/recovery.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/oracles/checks/availability.h"
#include "try/oracles/checks/effects.h"
#include "try/oracles/checks/progress.h"
#include "try/oracles/checks/repair.h"
#include "try/oracles/checks/roles.h"
#include "try/oracles/checks/state.h"
#include "try/oracles/checks/unready.h"
#include "try/oracles/reference/outcome.h"
#include "try/oracles/reference/readiness.h"
#include "try/state/entries.h"
#include "try/state/targets.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using enum CheckKind;
using protocol::ClusterView;
using protocol::ObjectView;
using protocol::ServiceView;

// Returns the last converged stage after `step`, or null.
const Stage* StageAfter(int64_t step, const Trace& trace) {
  const Stage* last = nullptr;
  for (const Stage& stage : trace) {
    if (stage.last == step && stage.view != nullptr) last = &stage;
  }
  return last;
}

const ObjectView* SameObjectIn(const ClusterView& view, const ObjectView& wanted) {
  for (const ObjectView& object : view.objects()) {
    if (SubjectOf(object) == SubjectOf(wanted)) return &object;
  }
  return nullptr;
}

const ServiceView* SameServiceIn(const ClusterView& view, const ServiceView& wanted) {
  for (const ServiceView& service : view.services()) {
    if (service.name() == wanted.name() && service.namespace_() == wanted.namespace_())
      return &service;
  }
  return nullptr;
}

Subject ServiceNamed(const ServiceView& service) {
  return ObjectNamed("Service", service.namespace_(), service.name());
}

// The ready Pods of one owner that can succeed each other.
struct ReadyPods {
  int64_t wanted = 0;  // In the reference run.
  Texts uids = {};     // In the history.

  int64_t surplus() const { return std::ssize(uids) - wanted; }
};

// By the owner, or else the stem, and the name of the lineage, both as in the reference run.
using ReadyGroups = std::map<std::pair<Subject, Subject>, ReadyPods>;

ReadyGroups ReadyGroupsOf(const Snapshot& expected, const Snapshot& found) {
  const auto group_of = [](const Object& pod) {
    return std::pair(FamilyOf(pod.owner.value_or(pod.stem)), LineageOf(pod).name);
  };
  const Succession succession(expected, found);
  ReadyGroups groups;
  for (const auto& [subject, pod] : expected.objects) {
    if (IsReadyPod(*pod)) ++groups[group_of(*pod)].wanted;
  }
  for (const auto& [subject, pod] : found.objects) {
    if (!IsReadyPod(*pod)) continue;
    const auto predecessor = succession.PartnerOf(subject);
    groups[group_of(predecessor ? *expected.Find(predecessor->object) : *pod)].uids.insert(
        pod->uid);
  }
  return groups;
}

Differences CheckReadyPods(const ReadyGroups& groups) {
  Differences differences;
  for (const auto& [group, pods] : groups) {
    if (pods.surplus() >= 0) continue;
    differences.push_back({.kind = kTooFewReadyPods,
                           .object = group.first,
                           .found = absl::StrCat(pods.uids.size(), " instead of ", pods.wanted)});
  }
  return differences;
}

// Returns a difference for each condition and each expectation that holds only in `usual`.
Differences LostEvidence(const ClusterView& usual, const ClusterView& view, const RunRecord& run) {
  Differences differences;
  for (const ObjectView& wanted : usual.objects()) {
    const ObjectView* sample =
        IsSample(wanted) && StatesSuccess(wanted) ? SameObjectIn(view, wanted) : nullptr;
    if (sample == nullptr || StatesSuccess(*sample)) continue;
    const protocol::Condition* condition = SuccessConditionOf(*sample);
    std::string text =
        condition == nullptr ? "it has no such condition" : ConditionText(*sample, *condition);
    if (const auto cause = StuckDependentOf(*sample, view)) text += "; it " + *cause;
    differences.push_back({.kind = kUnmetCondition,
                           .object = SubjectOf(wanted),
                           .field = SuccessConditionOf(wanted)->type(),
                           .found = OneLine(text)});
  }
  const auto add = [&](const protocol::InvariantResult& result) {
    Difference one = {.kind = kUnmetExpectation,
                      .object = {Subject::Type::kCluster},
                      .found = result.values().empty() ? result.error() : result.values(),
                      .expectation = result.invariant()};
    for (const ObjectView& object : view.objects()) {
      if (!IsSample(object) ||
          JoinPath({object.kind(), object.namespace_(), object.name()}) != result.object())
        continue;
      one.object = SubjectOf(object);
      if (one.found.empty()) one.found = "it has " + DescribeOutcome(object, view, run);
    }
    one.found = OneLine(
        absl::StrCat(one.found, one.found.empty() ? "" : ", in ", "'", one.expectation, "'"));
    differences.push_back(one);
  };
  for (int at = 0; at < std::min(usual.final_expectations_size(), view.final_expectations_size());
       ++at) {
    if (usual.final_expectations(at).holds() && !view.final_expectations(at).holds())
      add(view.final_expectations(at));
  }
  if (usual.unmet().empty()) absl::c_for_each(view.unmet(), add);
  return differences;
}

// Checks that each Service leads to as many Pods as in `usual`, apart from surplus Pods, which are
// extra by themselves. A Service for the primary then has neither none nor two.
Differences CheckServices(const ClusterView& usual, const ClusterView& view,
                          const ReadyGroups& groups) {
  Differences differences;
  for (const ServiceView& expected : usual.services()) {
    const ServiceView* service = SameServiceIn(view, expected);
    if (service == nullptr) continue;
    const int surplus = service->pod_uids_size() - expected.pod_uids_size();
    int64_t surplus_pods = 0;
    for (const auto& [group, pods] : groups) {
      const auto is_selected = [&](const std::string& uid) {
        return absl::c_linear_search(service->pod_uids(), uid);
      };
      if (absl::c_all_of(pods.uids, is_selected))
        surplus_pods += std::max<int64_t>(pods.surplus(), 0);
    }
    if (surplus >= 0 && surplus <= surplus_pods) continue;
    const CheckKind wrong_count = surplus > 0 ? kTooManyEndpoints : kTooFewEndpoints;
    differences.push_back({.kind = service->pod_uids().empty() ? kNoEndpoint : wrong_count,
                           .object = ServiceNamed(expected),
                           .found = absl::StrCat(service->pod_uids_size(), " instead of ",
                                                 expected.pod_uids_size())});
  }
  return differences;
}

// Returns the paths of the labels that all ready Pods with alike names have, whatever their values.
Texts CommonLabelsOf(const Subject& stem, const Snapshot& state) {
  std::optional<Texts> common;
  for (const auto& [subject, pod] : state.objects) {
    if (pod->stem != stem || !IsReadyPod(*pod)) continue;
    Texts labels;
    for (const auto& [path, value] : pod->fields) {
      if (IsWithin(path, "metadata.labels") && (!common || common->contains(path)))
        labels.insert(path);
    }
    common = labels;
  }
  return common.value_or(Texts());
}

// A Pod may get another role, but must not be left without a role if all Pods usually have one.
Differences CompareLabels(const Snapshot& expected, const Snapshot& found) {
  Differences differences;
  for (const auto& [subject, pod] : found.objects) {
    if (!IsReadyPod(*pod)) continue;
    for (const std::string& path : CommonLabelsOf(pod->stem, expected)) {
      if (pod->fields.contains(path)) continue;
      differences.push_back({.kind = kMissingLabel,
                             .object = subject,
                             .field = path,
                             .found = "all such Pods have it in the reference run"});
      const auto has_gained_it = [&](const auto& entry) {
        const Object* usual = expected.Find(entry.first);
        return IsReadyPod(*entry.second) && entry.second->fields.contains(path) &&
               usual != nullptr && !usual->fields.contains(path);
      };
      if (absl::c_any_of(found.objects, has_gained_it))
        differences.back().when = {Qualifier::kHandedOver};
    }
  }
  return differences;
}

bool IsSetting(const std::string& path) {
  return IsWithin(path, "spec") || IsWithin(path, "data") || IsWithin(path, "binaryData");
}

// Returns whether a field of a spec or of data was set `before` the fault, and is gone without a
// successor among `all` differences. A Pod's spec, and a field about a Pod, follow that Pod.
bool IsLostSetting(const Difference& one, const Differences& all, const Snapshot& before) {
  const Object* old = before.Find(one.object);
  if (one.kind != kField || !one.found.empty() || !IsSetting(one.field) || old == nullptr)
    return false;
  const std::string value = ValueAt(*old, one.field);
  if (value.empty() || old->kind == "Pod" || NamesPodOf(before, one.field + " " + value))
    return false;
  return absl::c_none_of(all, [&](const Difference& other) {
    return other.kind == kField && other.expected.empty() && other.object.kind == one.object.kind &&
           PlaceOfAddress(other.field) == PlaceOfAddress(one.field);
  });
}

bool IsAboutValue(const Difference& one) {
  return one.kind == kField || one.kind == CheckKind::kOrder || one.kind == kCopy;
}

// Returns whether objects of one kind have only exchanged their values of a field.
bool IsExchanged(const Difference& one, const Differences& all) {
  std::multiset<std::string> expected, found;
  for (const Difference& other : all) {
    if (other.kind != one.kind || other.object.kind != one.object.kind || other.field != one.field)
      continue;
    expected.insert(other.expected);
    found.insert(other.found);
  }
  return expected == found;
}

// Returns how many different Pods a field names, summed over the objects with alike names.
int64_t CountNamedPods(const Subject& stem, const std::string& path, const Snapshot& state) {
  int64_t count = 0;
  for (const auto& [subject, object] : state.objects) {
    if (object->stem != stem) continue;
    const std::string value = ValueAt(*object, path);
    count += absl::c_count_if(state.objects, [&](const auto& entry) {
      return entry.first.kind == "Pod" && HasWord(value, entry.first.name);
    });
  }
  return count;
}

// Returns whether a value differs only in which Pods it names, or which of them has it.
bool FollowsPods(Difference one, const Snapshot& expected, const Snapshot& found) {
  const Object* object = found.Find(one.object);
  if (object == nullptr) return false;
  one.stem = object->stem;
  // A list that names one member twice has lost another.
  const bool loses_member =
      !one.found.empty() && CountNamedPods(object->stem, one.field, found) <
                                CountNamedPods(object->stem, one.field, expected);
  return !loses_member && HasMoved(one, expected, found);
}

// Adds each setting that still names a Pod which has failed since. The comparison of the states
// misses it, because the setting has the text of the reference run.
void AddSettingsOfFailedPods(const Snapshot& expected, const Snapshot& found,
                             Differences& differences) {
  for (const auto& [pod, now] : found.objects) {
    const Object* usual = expected.Find(pod);
    if (usual == nullptr || !IsReadyPod(*usual) || now->Text("status.phase") != "Failed") continue;
    for (const auto& [subject, holder] : found.objects) {
      const Object* same = expected.Find(subject);
      if (same == nullptr || subject.kind == "Pod") continue;
      for (const auto& [path, value] : holder->fields) {
        const bool is_unchanged_setting = IsSetting(path) && same->Text(path) == value.text;
        if (!is_unchanged_setting || !HasWord(value.text, pod.name)) continue;
        differences.push_back({.kind = kField,
                               .object = subject,
                               .field = path,
                               .expected = "a running Pod",
                               .found = "the failed " + TitleOf(now->family)});
      }
    }
  }
}

// Compares the settings of each successor under another name with those of its predecessor.
Differences CompareSuccessors(const Snapshot& expected, const Snapshot& found) {
  const Succession succession(expected, found);
  Differences differences;
  for (const auto& [subject, next] : found.objects) {
    const auto predecessor = succession.PartnerOf(subject);
    if (!predecessor || !predecessor->is_certain) continue;
    const Object& old = *expected.Find(predecessor->object);
    for (Difference one : CompareObjects(subject, old, *next)) {
      // The mask knows a random value only under the names of the reference run.
      const bool is_random =
          !one.found.empty() && absl::StrContains(ValueAt(old, one.field), kRandom);
      if (!IsSetting(one.field) || is_random) continue;
      if (HasCounterpart(old, one.field, expected, found) &&
          HasCounterpart(*next, one.field, found, expected))
        one.when.insert(Qualifier::kMoved);
      differences.push_back(std::move(one));
    }
  }
  return differences;
}

bool ControllerActsIn(int64_t step, const Segment& segment) {
  return std::any_of(segment.record->writes.begin(),
                     segment.record->writes.begin() + segment.writes,
                     [&](const WriteRecord& write) {
                       return write.step() == step && write.by() == WriteRecord::CONTROLLER &&
                              IsSignificant(write);
                     });
}

// Returns the fields of an object's status as "PATH: VALUE", by a key in which all numbers but 0
// are alike. `object` may be null.
std::map<std::string, std::string> StatusTextsOf(const Object* object) {
  std::map<std::string, std::string> texts;
  if (object == nullptr) return texts;
  for (const auto& [path, value] : object->fields) {
    if (IsWithin(path, "status") && !IsOneOf(value.text, {"0", kTime, kRandom}))
      texts[GenericPath(path) + "=" + FamilyOfEntry(value.text)] = path + ": " + value.text;
  }
  return texts;
}

// Returns the state of `run` before the last Pod of a lineage succeeds, up to the end of `step`.
const Snapshot& StateBeforeSuccess(const Lineage& lineage, int64_t step, const PodHistory& run) {
  size_t last = 0;
  for (const Life& pod : run.lives()) {
    if (pod.lineage != lineage || !pod.HasSucceeded()) continue;
    for (size_t at = pod.created; at < run.states().size() && run.states()[at]->steps_done <= step;
         ++at) {
      const Object* version = run.states()[at]->FindUid(pod.last->uid);
      if (version == nullptr || version->Text("status.phase") == "Succeeded") break;
      last = std::max(last, at);
    }
  }
  return *run.states()[last];
}

Texts ImagesOf(const Object& pod) {
  Texts images;
  for (const auto& [path, value] : pod.fields) {
    if (MatchesGlob("spec.containers[*].image", path)) images.insert(value.text);
  }
  return images;
}

// Returns whether a difference can follow from a step that has ended early. The loss of earlier
// work cannot, and neither can a leak.
bool FollowsFromFailure(const Difference& one, const Stage& failed, bool is_cleanup) {
  if (one.kind == kMissing || one.kind == kDeleted) {
    if (IsAboutEntry(one)) return !EntriesIn(*failed.before).contains(one.field);
    return failed.before->Find(one.object) == nullptr;
  }
  if (one.kind == kExtra) return !is_cleanup;
  return IsUnrecovered(one) ||
         absl::c_linear_search(std::array{kField, kKept, kOmitted, kBlocked, kVerify}, one.kind);
}

}  // namespace

Recovery::Recovery(const History& history, const Trace& trace, const RunRecord& reference,
                   const Trace& usual, SnapshotStore& snapshots)
    : history_(history),
      trace_(trace),
      reference_(reference),
      usual_(usual),
      snapshots_(snapshots),
      failure_(*ClusterFailureIn(history)),
      fault_(*ClusterFaultIn(failure_.request.fault)),
      impact_(failure_.record->observations.impact()),
      pods_(history, snapshots),
      usual_pods_({WholeRun({.snapshot = history[0].request.snapshot}, reference)}, snapshots) {
  ReadFailureReport();
}

// Returns how many Pods like `victim` succeed in `run` up to the end of the fault's step. A retry
// under a name that the reference run lacks counts if it has the same program.
int64_t Recovery::SuccessesLike(const Life& victim, const PodHistory& run) const {
  return absl::c_count_if(run.lives(), [&](const Life& pod) {
    if (pod.last->kind != "Pod" || !pod.HasSucceeded() ||
        run.states()[pod.created]->steps_done > StepOf(fault_))
      return false;
    return pod.lineage == victim.lineage ||
           (!usual_pods_.Has(pod.lineage) && ProgramOf(*pod.last) == ProgramOf(*victim.last));
  });
}

// Returns whether the victim's work succeeds only in the reference run.
bool Recovery::IsUnfinished(const Life& victim) const {
  return !victim.HasSucceeded() &&
         SuccessesLike(victim, pods_) < SuccessesLike(victim, usual_pods_);
}

// Sets `states_failure_`, `other_samples_` and `new_status_`, if the fault has ended one-off work
// for good.
void Recovery::ReadFailureReport() {
  const Stage *stage = StageAfter(StepOf(fault_), trace_),
              *usual = StageAfter(StepOf(fault_), usual_);
  const bool ends_work = absl::c_any_of(pods_.victims(), [&](const Life* pod) {
    return !IsLongRunningPod(*pod->last) && (IsUnfinished(*pod) || SuccessesLike(*pod, pods_) == 0);
  });
  if (stage == nullptr || usual == nullptr || !ends_work || ActionOf(fault_).undoes_step) return;
  for (const ObjectView& sample : stage->view->objects()) {
    const ObjectView* without_fault = SameObjectIn(*usual->view, sample);
    if (!IsSample(sample) || (without_fault != nullptr && StatesFailure(*without_fault))) continue;
    states_failure_ |= StatesFailure(sample);
    if (!StatesFailure(sample)) other_samples_.insert(SubjectOf(sample));
    auto texts = StatusTextsOf(stage->state->Find(SubjectOf(sample)));
    for (const Snapshot* state : usual_pods_.states()) {
      for (const auto& [key, text] : StatusTextsOf(state->Find(SubjectOf(sample))))
        texts.erase(key);
    }
    for (const auto& [key, text] : texts) new_status_.push_back(text);
  }
}

Differences Recovery::Qualified(Differences differences, bool is_cleanup) const {
  for (Difference& one : differences) {
    if (IsUnrecovered(one)) one.aftermath = ActionOf(fault_).aftermath;
    const bool may_report_failure = states_failure_ || !new_status_.empty();
    if (may_report_failure &&
        FollowsFromFailure(one, *StageAfter(StepOf(fault_), trace_), is_cleanup)) {
      // Another sample may depend on the failed one, or be held up by mistake.
      const bool is_reported = states_failure_ && !other_samples_.contains(one.object);
      // A value that merely differs has rules of its own.
      const bool is_demanded = one.kind != kField || one.when.contains(Qualifier::kLost) ||
                               one.when.contains(Qualifier::kOutdated);
      if (is_reported) one.when.insert(Qualifier::kReportedFailure);
      if (!is_reported && is_demanded)
        one.when.insert(states_failure_ ? Qualifier::kOtherSample : Qualifier::kNewStatus);
      if (IsUnrecovered(one) && !states_failure_)
        one.found =
            OneLine(absl::StrCat(one.found, "; no condition is Failed, but only this run has ",
                                 absl::StrJoin(new_status_, ", ")));
    }
    // A stub's files outlast its Pods, so a check of their data still counts.
    const bool checks_stub = one.kind != kRepeated && reference_.observations.real_images().empty();
    if (impact_.loses_all_copies() && !checks_stub) one.when.insert(Qualifier::kNoCopy);
  }
  return differences;
}

Differences Recovery::CheckEvents() const {
  Differences differences = CheckRuns(history_, reference_, snapshots_, EffectsOfFault(pods_));
  if (ActionOf(fault_).removes_inputs) return differences;
  Append(CheckAvailability(history_, reference_, snapshots_), differences);
  for (Difference one : CheckBeforeRecovery()) {
    one.step = StepOf(fault_);
    differences.push_back(std::move(one));
  }
  return Qualified(std::move(differences), /*is_cleanup=*/false);
}

Differences Recovery::CheckBeforeRecovery() const {
  const FaultAction& action = ActionOf(fault_);
  const Stage* step = StageAfter(StepOf(fault_) + (action.undoes_step ? 1 : 0), usual_);
  if (step == nullptr) return {};
  if (action.stops_pod) return impact_.has_idle_view() ? CheckWithoutNode(*step) : Differences();
  // The remaining checks are about the course of a step, and Pods may also be unready between two.
  if (action.fails_probes && fault_.trigger().moment() != Trigger::BEFORE_STEP) return {};
  Differences differences;
  if (action.fails_probes) differences = CheckHealthyPodsStay(pods_, usual_pods_, *step);
  if (impact_.has_idle_view()) Append(CheckVictimsAreReplaced(pods_, *step), differences);
  if (pods_.fault_end()) Append(CheckSuccessWaits(pods_, *step), differences);
  return differences;
}

// The Pods of the lost node are deleted when it returns. A Pod that was ready all along, and that
// takes over only then, could have taken over before.
Differences Recovery::CheckWithoutNode(const Stage& usual) const {
  const Stage* after = StageAfter(StepOf(fault_), trace_);
  // Nobody knows the result of one-off work on that node, so the step cannot go on.
  const bool awaits_work = absl::c_any_of(
      pods_.victims(), [&](const Life* pod) { return !IsLongRunningPod(*pod->last); });
  if (after == nullptr || awaits_work) return {};
  const ClusterView& during = impact_.idle_view();
  Differences differences;
  for (const ServiceView& service : during.services()) {
    const ServiceView* later = SameServiceIn(*after->view, service);
    if (!service.pod_uids().empty() || later == nullptr) continue;
    const auto successor = absl::c_find_if(during.objects(), [&](const ObjectView& pod) {
      return absl::c_linear_search(later->pod_uids(), pod.uid()) && StatesSuccess(pod);
    });
    if (successor == during.objects().end()) continue;
    differences.push_back(
        {.kind = kNoFailover,
         .object = ServiceNamed(service),
         .found = absl::StrCat(
             TitleOf(snapshots_.SubjectOf("Pod", successor->namespace_(), successor->name())),
             " is ready, but takes over only when the lost Pod is gone")});
  }
  if (CheckReadyPods(ReadyGroupsOf(*usual.state, *pods_.states()[pods_.fault_end().value()]))
          .empty()) {
    const Differences lasting = LostEvidence(*usual.view, *after->view, *failure_.record);
    for (const Difference& one : LostEvidence(*usual.view, during, *failure_.record)) {
      // An expectation about all Pods may be false for the lost one.
      if (one.object.type != Subject::Type::kObject || FindAlike(lasting, one) != nullptr) continue;
      differences.push_back({.kind = kUnreadyWithoutNode,
                             .object = one.object,
                             .found = "all wanted Pods are ready; " + one.found});
    }
  }
  return differences;
}

// Returns the reference run's stage for the step that the fault takes back in `stage`, or null.
const Stage* Recovery::StepUndoneIn(const Stage& stage) const {
  const bool is_undone = ActionOf(fault_).undoes_step && stage.last == StepOf(fault_);
  return is_undone ? StageAfter(stage.last + 1, usual_) : nullptr;
}

// Checks that no data is lost, and that no work is repeated or left out.
Differences Recovery::CheckEffects(Stage expected, const Stage& stage) const {
  Differences differences = CompareEffects(expected, stage, trace_, /*is_upgrade=*/false);
  if (const Stage* undone = StepUndoneIn(stage)) {  // Its effects may occur in both directions.
    for (const auto& [effect, tally] : undone->effects) {
      expected.effects[effect].all += 2 * tally.all;
      expected.effects[effect].established += tally.established;
    }
    const Differences beyond = CompareEffects(expected, stage, trace_, /*is_upgrade=*/false);
    for (Difference& one : differences) {
      const Difference* same = FindAlike(beyond, one);
      if (same != nullptr) {
        one = *same;
      } else {
        one.when.insert(Qualifier::kUndoneStep);
      }
    }
  }
  const Repair repair(pods_, usual_pods_, expected, stage);
  if (StepUndoneIn(stage) == nullptr) {
    Append(repair.RepeatedBySuccessors(), differences);
    repair.AddDeletedReplacements(differences);
  }
  repair.QualifyEffects(differences);
  return differences;
}

// Checks that no deletion is stuck, that nothing lacks a successor, and that nothing is leaked.
Differences Recovery::CheckObjects(const Stage& expected, const Stage& stage) const {
  Differences differences = CompareStates(*expected.state, *stage.state);
  if (ActionOf(fault_).removes_inputs) {
    const bool has_sample = absl::c_any_of(expected.view->objects(), IsSample);
    for (Difference& one : differences) {
      if (has_sample && expected.state->Find(one.object) != nullptr)
        one.when.insert(Qualifier::kStillWanted);
    }
    return differences;
  }
  for (Difference& one : differences) {
    if (!IsAboutValue(one)) continue;
    if (IsLostSetting(one, differences, *pods_.states()[pods_.fault_begin()])) {
      one.when.insert(Qualifier::kLost);
      continue;
    }
    if (IsExchanged(one, differences)) one.when.insert(Qualifier::kExchanged);
    if (FollowsPods(one, *expected.state, *stage.state)) one.when.insert(Qualifier::kMoved);
  }
  Append(CompareSuccessors(*expected.state, *stage.state), differences);
  AddSettingsOfFailedPods(*expected.state, *stage.state, differences);
  Repair(pods_, usual_pods_, expected, stage).QualifyExistence(differences);
  if (const Stage* undone = StepUndoneIn(stage)) {  // Its work may remain.
    const Differences beyond = CompareStates(*undone->state, *stage.state);
    for (Difference& one : differences) {
      if (one.kind != kExtra) continue;
      one.when.insert(Qualifier::kRolledBack);
      if (FindAlike(beyond, one) == nullptr) one.when.insert(Qualifier::kUndoneStep);
    }
  }
  return differences;
}

// A condition without an observedGeneration stays true if the controller drops a step. So the
// controller must react, and the step's values must reach the fields that they reach without
// faults.
Differences Recovery::CheckStepIsDone(const Stage& expected, const Stage& stage) const {
  if (stage.last == 0) return {};
  const auto acts = [&](const Segment& segment) { return ControllerActsIn(stage.last, segment); };
  const Differences unequal = CompareStates(*expected.state, *stage.state);
  // The fault may have done the step's work, as a failover does that of a switchover.
  const Differences earlier = CompareStates(*expected.before, *stage.before);
  const bool has_new_difference = absl::c_any_of(unequal, [&](const Difference& one) {
    const Difference* same = FindAlike(earlier, one);
    return same == nullptr || same->expected != one.expected;
  });
  if (acts(WholeRun({}, reference_)) && absl::c_none_of(history_, acts) && has_new_difference) {
    return {{.kind = kIgnoredStep, .object = {Subject::Type::kController}}};
  }
  const Texts values = ValuesOfStep(stage.last, reference_, *expected.before, snapshots_);
  Differences differences;
  for (const Difference& one : unequal) {
    const Object* old = expected.before->Find(one.object);
    if (one.kind != kField || IsInStatus(one) || old == nullptr ||
        NamesPodOf(*expected.state, one.expected))
      continue;
    const Object& object = *stage.state->Find(one.object);
    const std::string wanted = expected.state->Find(one.object)->Text(one.field),
                      found = object.Text(one.field);
    const auto is_lost = [&](const std::string& value) {
      return HasWord(wanted, value) && !HasWord(found, value);
    };
    const bool has_failed = object.kind == "Pod" && object.Text("status.phase") == "Failed";
    const bool is_of_step = IsWithin(one.field, "spec.template") || absl::c_any_of(values, is_lost);
    if (!has_failed && found == old->Text(one.field) && is_of_step)
      differences.emplace_back(one).when.insert(Qualifier::kOutdated);
  }
  return differences;
}

// Checks that a sample does not go on to claim success for work that has never succeeded. A sample
// that claimed success before the fault, or before the end of that work in the reference run, does
// not wait for it.
Differences Recovery::CheckFailedWork(const Stage& expected, const Stage& stage) const {
  const auto pod =
      absl::c_find_if(pods_.victims(), [&](const Life* one) { return IsUnfinished(*one); });
  if (pod == pods_.victims().end() || ActionOf(fault_).undoes_step ||
      &stage != StageAfter(StepOf(fault_), trace_))
    return {};
  if (!LostEvidence(*expected.view, *stage.view, *history_.back().record).empty()) return {};
  const Snapshot& before = *pods_.states()[pods_.fault_begin()];
  const Snapshot& working = StateBeforeSuccess((*pod)->lineage, stage.last, usual_pods_);
  for (const ObjectView& sample : stage.view->objects()) {
    if (!IsSample(sample)) continue;
    const Object* now = stage.state->Find(SubjectOf(sample));
    if (now == nullptr) continue;
    const auto is_new_evidence = [&](const auto& field) {
      const auto lacks_it = [&](const Snapshot& state) {
        const Object* old = state.Find(SubjectOf(sample));
        return old == nullptr || old->Text(field.first) != field.second.text;
      };
      return lacks_it(before) && lacks_it(working) && IsEvidence(field.first, sample, *stage.view);
    };
    if (absl::c_none_of(now->fields, is_new_evidence)) continue;
    Difference one = {.kind = kFalseSuccess,
                      .object = SubjectOf(sample),
                      .found = TitleOf((*pod)->family) + " never succeeds",
                      .aftermath = ActionOf(fault_).aftermath};
    const auto retry = absl::c_find_if(pods_.lives(), [&](const Life& other) {
      return other.last->kind == "Pod" && other.HasSucceeded() && !usual_pods_.Has(other.lineage) &&
             ImagesOf(*other.last) == ImagesOf(*(*pod)->last);
    });
    if (retry != pods_.lives().end()) {
      absl::StrAppend(&one.found, ", but ", TitleOf(retry->family), " may have done its work");
      one.when = {Qualifier::kSimilarWork};
    }
    return {one};
  }
  return {};
}

// The old Pods of a Deployment keep the sample ready, even if the controller ignores the rollback.
Differences Recovery::CheckRollback(const Stage& stage) const {
  if (!ActionOf(fault_).undoes_step) return {};
  for (const Life* victim : pods_.victims()) {
    const Object* pod = stage.state->FindUid(victim->last->uid);
    const bool is_broken = pod != nullptr && IsLongRunningPod(*pod) && !IsReadyPod(*pod);
    if (is_broken) return {{.kind = kBrokenRevision, .object = pod->family}};
  }
  return {};
}

Differences Recovery::CheckStage(const Stage& expected, const Stage& stage) const {
  const bool has_converged = stage.view != nullptr && expected.view != nullptr;
  if (ActionOf(fault_).removes_inputs)
    return has_converged ? CheckObjects(expected, stage) : Differences();
  Differences differences = CheckEffects(expected, stage);
  if (has_converged) {
    Append(CheckStepIsDone(expected, stage), differences);
    Append(LostEvidence(*expected.view, *stage.view, *history_.back().record), differences);
    const ReadyGroups groups = ReadyGroupsOf(*expected.state, *stage.state);
    Append(CheckReadyPods(groups), differences);
    Append(CheckServices(*expected.view, *stage.view, groups), differences);
    Append(CompareLabels(*expected.state, *stage.state), differences);
    Append(CheckRollback(stage), differences);
    Append(CheckObjects(expected, stage), differences);
    Append(pods_.StaleAddresses(*expected.state, *stage.state), differences);
  }
  differences = Qualified(std::move(differences), has_converged && IsCleanup(expected));
  // No report of a failure qualifies a claim of success beside it.
  if (has_converged) Append(CheckFailedWork(expected, stage), differences);
  return differences;
}

}  // namespace try_
