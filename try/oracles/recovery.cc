#include "try/oracles/recovery.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "try/oracles/availability.h"
#include "try/oracles/effects.h"
#include "try/oracles/outcome.h"
#include "try/oracles/progress.h"
#include "try/oracles/readiness.h"
#include "try/oracles/state.h"
#include "try/state/entries.h"
#include "try/state/targets.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using enum Difference::Kind;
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

bool IsSample(const ObjectView& object) { return object.is_given() && object.is_custom(); }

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

// A repair may give a group another name, so only the total counts.
uint32_t ReadyPodCountOf(const ClusterView& view) {
  uint32_t count = 0;
  for (const protocol::PodGroup& group : view.pod_groups()) {
    if (group.group_kind() != "policy/PodDisruptionBudget") count += group.ready();
  }
  return count;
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
    differences.push_back({.kind = kUnrecovered,
                           .object = SubjectOf(wanted),
                           .field = "never becomes " + SuccessConditionOf(wanted)->type(),
                           .found = OneLine(text)});
  }
  const auto add = [&](const protocol::InvariantResult& result) {
    Difference one = {.kind = kUnrecovered,
                      .object = {Subject::Type::kCluster},
                      .field = "never meets `expect`",
                      .found = result.invariant()};
    for (const ObjectView& object : view.objects()) {
      if (!IsSample(object) ||
          JoinPath({object.kind(), object.namespace_(), object.name()}) != result.object())
        continue;
      one.object = SubjectOf(object);
      one.found =
          absl::StrCat("it has ", DescribeOutcome(object, view, run), "; expected ", one.found);
    }
    one.found = OneLine(one.found);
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

// Checks that as many Pods are ready as in `usual`, and that each Service leads to as many. A
// Service for the primary then has neither none nor two.
Differences CompareServing(const ClusterView& usual, const ClusterView& view) {
  const uint32_t wanted = ReadyPodCountOf(usual), ready = ReadyPodCountOf(view);
  if (ready < wanted) {
    return {{.kind = kUnrecovered,
             .object = {Subject::Type::kCluster},
             .field = "keeps too few ready Pods",
             .found = absl::StrCat(ready, " instead of ", wanted)}};
  }
  Differences differences;
  for (const ServiceView& expected : usual.services()) {
    const ServiceView* service = SameServiceIn(view, expected);
    if (service == nullptr) continue;
    const int surplus = service->pod_uids_size() - expected.pod_uids_size();
    if (surplus >= 0 && std::cmp_less_equal(surplus, ready - wanted)) continue;
    const char* harm = surplus > 0 ? "keeps too many endpoints" : "keeps too few endpoints";
    differences.push_back(
        {.kind = kUnrecovered,
         .object = ServiceNamed(expected),
         .field = service->pod_uids().empty() ? "stays without an endpoint" : harm,
         .found =
             absl::StrCat(service->pod_uids_size(), " instead of ", expected.pod_uids_size())});
  }
  return differences;
}

bool IsReadyPod(const Object& object) {
  return object.kind == "Pod" && object.Text("status.conditions[Ready].status") == "True";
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
      if (!pod->fields.contains(path))
        differences.push_back(
            {.kind = kUnrecovered, .object = subject, .field = "never gets " + path});
    }
  }
  return differences;
}

// Returns what `state` has in the place of a difference: the objects of its kind, or the entries of
// its family. A repair may choose other names.
int64_t CountLike(const Difference& one, const Snapshot& state) {
  if (!IsAboutEntry(one))
    return absl::c_count_if(state.objects,
                            [&](const auto& entry) { return entry.first.kind == one.object.kind; });
  return absl::c_count_if(EntriesIn(state), [&](const std::string& path) {
    return ParentEntryOf(path) == ParentEntryOf(one.field);
  });
}

bool IsCleanup(const Stage& stage) {
  return stage.view->follows_deletion() && absl::c_none_of(stage.view->objects(), IsSample);
}

// Returns whether the deletion of the last sample leaves a kind of thing that it usually removes.
bool IsLeftAfterCleanup(const Difference& one, const Stage& expected) {
  return one.kind == kExtra && IsCleanup(expected) && CountLike(one, *expected.state) == 0;
}

// Returns whether a missing or extra object or entry is more than a change of its name.
bool HasWrongCount(const Difference& one, const Stage& expected, const Stage& stage,
                   const FaultAction& action) {
  if (one.object.kind == "Pod")
    return one.kind == kExtra && ReadyPodCountOf(*stage.view) > ReadyPodCountOf(*expected.view);
  const bool follows_pods =
      IsOneOf(one.object.kind,
              {"Job", "ReplicaSet", "Node", "PersistentVolume", "Endpoints", "EndpointSlice"});
  if (follows_pods) return false;
  const int64_t usual = CountLike(one, *expected.state), count = CountLike(one, *stage.state);
  if (one.kind == kMissing) return count < usual;
  // A live resource may keep records of a repair. A step that was taken back may leave its work.
  const bool is_second_entry = IsAboutEntry(one) && usual > 0 && !action.undoes_step;
  return count > usual && (IsCleanup(expected) || is_second_entry);
}

// Returns whether a field of a sample's status is a part of its evidence of success.
bool IsEvidence(const std::string& path, const ObjectView& sample, const ClusterView& view) {
  if (StatesSuccess(sample) &&
      path == absl::StrCat("status.conditions[", SuccessConditionOf(sample)->type(), "].status"))
    return true;
  return IsWithin(path, "status") &&
         absl::c_any_of(view.final_expectations(), [&](const auto& one) {
           return one.holds() && HasWord(one.invariant(), path);
         });
}

bool MountsClaimNamed(const Object& pod, const std::string& name) {
  return absl::c_any_of(pod.fields, [&](const auto& field) {
    return field.first.ends_with(".persistentVolumeClaim.claimName") &&
           MatchesGlob(name, field.second.text);
  });
}

bool ControllerActsIn(int64_t step, const Segment& segment) {
  return std::any_of(segment.record->writes.begin(),
                     segment.record->writes.begin() + segment.writes,
                     [&](const WriteRecord& write) {
                       return write.step() == step && write.by() == WriteRecord::CONTROLLER &&
                              IsSignificant(write);
                     });
}

// Returns the texts in the status of an object, each after its path. All numbers but 0
// are alike.
Texts StatusTextsOf(const Object* object) {
  Texts texts;
  if (object == nullptr) return texts;
  for (const auto& [path, value] : object->fields) {
    const std::string text = FamilyOfEntry(value.text);
    if (IsWithin(path, "status") && !IsOneOf(value.text, {"0", kTime, kRandom}))
      texts.insert(absl::StrCat(GenericPath(path), "=", text));
  }
  return texts;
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
      pods_(history, impact_, snapshots),
      reports_failure_(ReportsFailure()) {}

// No word means "failed" to Stopgap. A status reports the failure of one-off work if it has a text
// that it never has in the reference run. A status that stays "Running" has none.
bool Recovery::ReportsFailure() const {
  const Stage* stage = StageAfter(StepOf(fault_), trace_);
  if (stage == nullptr || pods_.UnfinishedWork() == nullptr || ActionOf(fault_).undoes_step)
    return false;
  for (const ObjectView& sample : stage->view->objects()) {
    if (!IsSample(sample)) continue;
    Texts news = StatusTextsOf(stage->state->Find(SubjectOf(sample)));
    for (const WriteRecord& write : reference_.writes) {
      if (write.kind() != sample.kind() || write.snapshot().empty()) continue;
      for (const std::string& text :
           StatusTextsOf(snapshots_.Get(write.snapshot()).Find(SubjectOf(sample))))
        news.erase(text);
    }
    if (!news.empty()) return true;
  }
  return false;
}

const Snapshot& Recovery::StateBeforeFault() const {
  return snapshots_.Get(StateBefore(failure_, std::min<size_t>(impact_.writes(), failure_.writes)));
}

Differences Recovery::Qualified(Differences differences) const {
  for (Difference& one : differences) {
    if (one.kind == kUnrecovered) one.expected = ActionOf(fault_).aftermath;
    if (reports_failure_) one.when.insert(Qualifier::kReportedFailure);
    // A stub's files outlast its Pods, so a check of their data still counts.
    const bool checks_stub = one.kind != kRepeated && reference_.observations.real_images().empty();
    if (impact_.loses_all_copies() && !checks_stub) one.when.insert(Qualifier::kNoCopy);
  }
  return differences;
}

Differences Recovery::CheckEvents() const {
  Differences differences = CheckRuns(history_, reference_, snapshots_);
  if (ActionOf(fault_).removes_inputs) {  // A controller that cannot run finishes no deletion.
    std::erase_if(differences, [](const Difference& one) {
      return one.kind != kCrashLoop && one.kind != kNoConvergence;
    });
    return differences;
  }
  Append(CheckAvailability(history_, reference_, snapshots_), differences);
  Append(CheckWithoutNode(), differences);
  return Qualified(std::move(differences));
}

// Returns the lost Pods that the controller itself could have replaced while their node was away:
// the successor needs neither the name nor a volume of the lost Pod. `after` follows the node's
// return.
Differences Recovery::CheckReplacements(const Snapshot& after) const {
  Differences differences;
  for (const Object* pod : pods_.victims()) {
    const bool keeps_name = absl::c_any_of(after.objects, [&](const auto& entry) {
      return entry.first.kind == "Pod" && entry.second->name == pod->name;
    });
    if (keeps_name || MountsClaimNamed(*pod, "*")) return {};  // That explains the missing Pod.
    if (pod->owner && ManagesPods(pod->owner->kind)) continue;
    differences.push_back({.kind = kNoFailover, .object = pod->family, .field = "is not replaced"});
  }
  return differences;
}

// The Pods of the lost node are deleted when it returns. A Pod that was ready all along, and that
// takes over only then, could have taken over before.
Differences Recovery::CheckWithoutNode() const {
  const Stage *usual = StageAfter(StepOf(fault_), usual_),
              *after = StageAfter(StepOf(fault_), trace_);
  if (!impact_.has_view_without_node() || usual == nullptr || after == nullptr) return {};
  const ClusterView& during = impact_.view_without_node();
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
         .field = "has no endpoint",
         .found = absl::StrCat(
             TitleOf(snapshots_.SubjectOf("Pod", successor->namespace_(), successor->name())),
             " is ready, but takes over only when the lost Pod is gone")});
  }
  if (ReadyPodCountOf(during) >= ReadyPodCountOf(*usual->view)) {
    const Differences lasting = LostEvidence(*usual->view, *after->view, *failure_.record);
    for (const Difference& one : LostEvidence(*usual->view, during, *failure_.record)) {
      // An expectation about all Pods may be false for the lost one.
      if (one.object.type != Subject::Type::kObject || FindAlike(lasting, one) != nullptr) continue;
      differences.push_back({.kind = kNoFailover,
                             .object = one.object,
                             .field = "stays unready",
                             .found = "all wanted Pods are ready; " + one.found});
    }
  }
  if (ReadyPodCountOf(during) < ReadyPodCountOf(*usual->view))
    Append(CheckReplacements(*after->state), differences);
  for (Difference& one : differences) one.step = StepOf(fault_);
  return differences;
}

// Returns whether the fault has hit the Pod of a claim, and another member has kept its own claim.
bool Recovery::HasOtherCopy(const Subject& claim, const Stage& stage) const {
  const Snapshot& before = StateBeforeFault();
  const Object* lost = before.Find(claim);
  const auto mounts_it = [&](const Object* pod) { return MountsClaimNamed(*pod, claim.name); };
  if (lost == nullptr || absl::c_none_of(pods_.victims(), mounts_it)) return false;
  return absl::c_any_of(before.objects, [&](const auto& entry) {
    const Object* kept =
        entry.second->stem == lost->stem ? stage.state->FindUid(entry.second->uid) : nullptr;
    return kept != nullptr && !kept->is_deleting;
  });
}

// Checks that no data is lost, and that no work is repeated.
Differences Recovery::CheckEffects(Stage expected, const Stage& stage) const {
  const Stage* undone = ActionOf(fault_).undoes_step && stage.last == StepOf(fault_)
                            ? StageAfter(stage.last + 1, usual_)
                            : nullptr;
  for (const auto& [effect, tally] :
       undone != nullptr ? undone->effects : decltype(stage.effects)()) {
    expected.effects[effect].all += 2 * tally.all;
    expected.effects[effect].established += tally.established;
  }
  // One-off work whose Pod the fault has hit may be retried, also under another name.
  const bool hits_one_off_work = absl::c_any_of(pods_.victims(), [](const Object* pod) {
    return pod->Text("spec.restartPolicy") != "Always" && pod->Text("status.phase") != "Succeeded";
  });
  const bool victims_keep_data = absl::c_any_of(
      pods_.victims(), [](const Object* pod) { return MountsClaimNamed(*pod, "*"); });
  Differences differences;
  for (Difference one : CompareEffects(expected, stage, trace_, /*is_upgrade=*/false)) {
    const bool is_object = one.object.type == Subject::Type::kObject;
    const bool is_retry =
        one.kind == kRepeated && is_object && hits_one_off_work && stage.last == StepOf(fault_);
    if ((one.kind == kKept && one.field != "spec.template") || one.kind == kOmitted || is_retry)
      continue;
    if (one.object.kind == "PersistentVolumeClaim") {
      if (HasOtherCopy(one.object, stage)) one.when.insert(Qualifier::kOtherCopy);
    } else if (is_object && one.kind == kRepeated) {
      if (pods_.NamesVictim(one))
        one.when.insert(victims_keep_data ? Qualifier::kKeptData : Qualifier::kNamesPod);
    } else if (is_object || one.object == ExternalState()) {
      if (pods_.NamesPod(one)) one.when.insert(Qualifier::kNamesPod);
    } else if (!victims_keep_data && NamesPodOf(*stage.state, TitleOf(one.object))) {
      one.when.insert(Qualifier::kNamesPod);  // An `at-most-once` command, whose result is gone.
    }
    differences.push_back(std::move(one));
  }
  return differences;
}

// Checks that no deletion is stuck, that nothing lacks a replacement, and that nothing is leaked.
Differences Recovery::CheckObjects(const Stage& expected, const Stage& stage) const {
  const bool has_sample = absl::c_any_of(expected.view->objects(), IsSample);
  Differences differences;
  for (Difference one : CompareStates(*expected.state, *stage.state)) {
    if (ActionOf(fault_).removes_inputs) {
      const bool may_be_in_use = has_sample && expected.state->Find(one.object) != nullptr;
      if (one.kind == kTerminating && !may_be_in_use) differences.push_back(one);
      continue;
    }
    if (one.kind == kTerminating) differences.push_back(one);
    if (one.kind != kMissing && one.kind != kExtra) continue;
    if (IsLeftAfterCleanup(one, expected) && !IsAboutEntry(one)) {
      differences.push_back(std::move(one));
    } else if (HasWrongCount(one, expected, stage, ActionOf(fault_))) {
      if (pods_.NamesPod(one)) one.when.insert(Qualifier::kNamesPod);
      differences.push_back(std::move(one));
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
  if (acts(WholeRun({}, reference_)) && absl::c_none_of(history_, acts) && !unequal.empty()) {
    return {{.kind = kUnrecovered,
             .object = {Subject::Type::kController},
             .field = "no longer reacts to changes"}};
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
    if (!has_failed && found == old->Text(one.field) && is_of_step) differences.push_back(one);
  }
  return differences;
}

// Checks that a sample does not go on to claim success for work that has never succeeded. A sample
// that claimed success before the fault has not waited for that work.
Differences Recovery::CheckFailedWork(const Stage& expected, const Stage& stage) const {
  const Object* pod = pods_.UnfinishedWork();
  if (pod == nullptr || ActionOf(fault_).undoes_step ||
      &stage != StageAfter(StepOf(fault_), trace_))
    return {};
  if (!LostEvidence(*expected.view, *stage.view, *history_.back().record).empty()) return {};
  const Snapshot& before = StateBeforeFault();
  for (const ObjectView& sample : stage.view->objects()) {
    if (!IsSample(sample)) continue;
    const Object *old = before.Find(SubjectOf(sample)), *now = stage.state->Find(SubjectOf(sample));
    if (now == nullptr) continue;
    const auto is_new_evidence = [&](const auto& field) {
      const bool is_new = old == nullptr || old->Text(field.first) != field.second.text;
      return is_new && IsEvidence(field.first, sample, *stage.view);
    };
    if (absl::c_none_of(now->fields, is_new_evidence)) continue;
    return {{.kind = kUnrecovered,
             .object = SubjectOf(sample),
             .field = "falsely reports success",
             .expected = ActionOf(fault_).aftermath,
             .found = TitleOf(pod->family) + " never succeeds"}};
  }
  return {};
}

// The old Pods of a Deployment keep the sample ready, even if the controller ignores the rollback.
Differences Recovery::CheckRollback(const Stage& stage) const {
  if (!ActionOf(fault_).undoes_step) return {};
  for (const Object* victim : pods_.victims()) {
    const Object* pod = stage.state->FindUid(victim->uid);
    const bool is_broken =
        pod != nullptr && pod->Text("spec.restartPolicy") == "Always" && !IsReadyPod(*pod);
    if (is_broken)
      return {{.kind = kUnrecovered, .object = pod->family, .field = "keeps the broken revision"}};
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
    Append(CompareServing(*expected.view, *stage.view), differences);
    Append(CompareLabels(*expected.state, *stage.state), differences);
    Append(CheckRollback(stage), differences);
    Append(CheckObjects(expected, stage), differences);
    Append(pods_.StaleAddresses(*expected.state, *stage.state), differences);
  }
  differences = Qualified(std::move(differences));
  if (!has_converged) return differences;
  // A reported failure excuses neither a leak nor a claim of success beside it.
  for (Difference& one : differences) {
    if (one.kind == kExtra && IsCleanup(expected)) one.when.erase(Qualifier::kReportedFailure);
  }
  Append(CheckFailedWork(expected, stage), differences);
  return differences;
}

}  // namespace try_
