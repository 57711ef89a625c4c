#include "try/oracles/checks/failure.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "try/oracles/checks/state.h"
#include "try/oracles/reference/outcome.h"
#include "try/oracles/reference/readiness.h"
#include "try/state/entries.h"

namespace try_ {
namespace {

using enum CheckKind;
using protocol::ClusterView;
using protocol::ObjectView;
using protocol::ServiceView;

// Returns the object of a write, in the state after it or else in that before it, or null.
const Object* ObjectWrittenAt(size_t state, const PodHistory& run) {
  const WriteRecord& write = run.WriteBefore(state);
  for (const size_t at : {state, state - 1}) {
    for (const auto& [subject, object] : run.states()[at]->objects) {
      if (object->kind == write.kind() && object->name == write.name() &&
          MatchesGlob(object->family.name_space, write.namespace_()))
        return object;
    }
  }
  return nullptr;
}

// Returns whether a built-in controller's write takes a victim down, or starts an equal Pod for a
// long-running one.
bool FollowsFromVictim(const Object& pod, size_t state, const PodHistory& run) {
  const Life& life = run.LifeOf(pod);
  if (life.is_victim) {
    const Object* before = run.states()[state - 1]->FindUid(pod.uid);
    // One that is deleted while it is ready has recovered.
    return before != nullptr && !IsReadyPod(life.deleted == state ? *before : pod);
  }
  if (life.created <= run.fault_begin() || life.deleted.value_or(state + 1) <= state) return false;
  return absl::c_any_of(run.victims(), [&](const Life* victim) {
    const bool is_lost =
        victim->deleted.value_or(state) < state || victim->last->Text("status.phase") == "Failed";
    return is_lost && IsLongRunningPod(pod) && victim->family == life.family &&
           HaveSameContent(*victim->last, *life.last);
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

// Returns how many Pods like `victim` succeed in `pods` up to the end of the fault's step.
int64_t SuccessesLike(const Life& victim, const PodHistory& pods, const Failure& run) {
  return absl::c_count_if(pods.lives(), [&](const Life& pod) {
    if (pod.last->kind != "Pod" || !pod.HasSucceeded() ||
        pods.states()[pod.created]->steps_done > StepOf(run.fault))
      return false;
    return pod.lineage == victim.lineage ||
           (!run.usual_pods.Has(pod.lineage) && ProgramOf(*pod.last) == ProgramOf(*victim.last));
  });
}

}  // namespace

Failure::Failure(const RunRecord& failed, const Trace& failed_trace, const RunRecord& reference_run,
                 const Trace& reference_trace, SnapshotStore& store)
    : record(failed),
      trace(failed_trace),
      reference(reference_run),
      usual(reference_trace),
      snapshots(store),
      fault(ClusterFaultIn(record.request) != nullptr ? *ClusterFaultIn(record.request)
                                                      : Fault::default_instance()),
      action(ActionOf(fault)),
      impact(record.observations.impact()),
      pods(record, snapshots),
      usual_pods(reference, snapshots) {}

const Stage* StageAfter(int64_t step, const Trace& trace) {
  const Stage* last = nullptr;
  for (const Stage& stage : trace) {
    if (stage.last == step && stage.view != nullptr) last = &stage;
  }
  return last;
}

const Stage* DisturbedStep(const Failure& run) {
  const bool is_between_steps =
      run.action.fails_probes && run.fault.trigger().moment() != Trigger::BEFORE_STEP;
  if (!run.action.fails_cluster || run.action.stops_pod || is_between_steps) return nullptr;
  return StageAfter(StepOf(run.fault) + (run.action.undoes_step ? 1 : 0), run.usual);
}

const Stage* StepUndoneIn(const Stage& stage, const Failure& run) {
  const bool is_undone = run.action.undoes_step && stage.last == StepOf(run.fault);
  return is_undone ? StageAfter(stage.last + 1, run.usual) : nullptr;
}

// A status or an endpoint reflects the fault until something else has changed its object or Pods.
std::vector<const WriteRecord*> EffectsOfFault(const PodHistory& run) {
  std::vector<const WriteRecord*> effects;
  bool is_last_loss = !run.victims().empty();  // No other Pod has stopped since.
  Texts edited;                                // The UIDs that others have written since.
  for (size_t at = run.fault_begin() + 1; at < run.states().size(); ++at) {
    const WriteRecord& write = run.WriteBefore(at);
    const Object* object = ObjectWrittenAt(at, run);
    const bool is_built_in = write.by() == WriteRecord::CLUSTER;
    const bool is_pod = object != nullptr && object->kind == "Pod";
    const bool is_derived =
        !is_pod && (write.subresource() == "status" ||
                    IsOneOf(write.kind(), {"Endpoints", "EndpointSlice", "Node"}));
    if (is_built_in && (write.faulted() || (is_pod && FollowsFromVictim(*object, at, run)))) {
      effects.push_back(&write);
      is_last_loss = true;
      edited.clear();
    } else if (is_built_in && is_derived) {
      if (is_last_loss && (object == nullptr || !edited.contains(object->uid)))
        effects.push_back(&write);
    } else if (object != nullptr) {
      edited.insert(object->uid);
      const Life& life = run.LifeOf(*object);
      if (is_pod && life.deleted == at) is_last_loss = false;
    }
  }
  return effects;
}

std::vector<ReadyPods> ReadyPodsAt(const Checkpoint& at) {
  std::map<Subject, ReadyPods> groups;
  const auto group_of = [&](const Object& pod) -> ReadyPods& {
    const Lineage lineage = LineageOf(pod);
    const ReadyPods first = {.owner = FamilyOf(pod.owner.value_or(pod.stem))};
    return groups.emplace(pod.owner ? lineage.owner : lineage.name, first).first->second;
  };
  for (const auto& [subject, pod] : at.expected.state->objects) {
    if (IsReadyPod(*pod)) ++group_of(*pod).wanted;
  }
  for (const auto& [subject, pod] : at.found.state->objects) {
    if (IsReadyPod(*pod)) group_of(*pod).uids.insert(pod->uid);
  }
  std::vector<ReadyPods> all;
  for (auto& [key, group] : groups) all.push_back(std::move(group));
  return all;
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

Texts EndpointsOf(const ServiceView& wanted, const Checkpoint& at, const Failure& run) {
  const auto stem_of = [&](const ServiceView& one) {
    return Unnumbered(run.snapshots.SubjectOf("Service", one.namespace_(), one.name()));
  };
  const ServiceView* service = SameServiceIn(*at.found.view, wanted);
  for (const ServiceView& other : at.found.view->services()) {
    const bool is_new = SameServiceIn(*at.expected.view, other) == nullptr;
    if (service == nullptr && is_new && stem_of(other) == stem_of(wanted)) service = &other;
  }
  if (service == nullptr) return {};
  return {service->pod_uids().begin(), service->pod_uids().end()};
}

Differences LostEvidenceAt(const Checkpoint& at, const Failure& run) {
  const ClusterView &usual = *at.expected.view, &view = *at.found.view;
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
      if (one.found.empty()) one.found = "it has " + DescribeOutcome(object, view, run.record);
    }
    one.found = OneLine(
        absl::StrCat(one.found, one.found.empty() ? "" : ", in ", "'", one.expectation, "'"));
    differences.push_back(one);
  };
  for (int i = 0; i < std::min(usual.final_expectations_size(), view.final_expectations_size());
       ++i) {
    if (usual.final_expectations(i).holds() && !view.final_expectations(i).holds())
      add(view.final_expectations(i));
  }
  if (usual.unmet().empty()) absl::c_for_each(view.unmet(), add);
  return differences;
}

// A Pod's spec, and a setting that is about a Pod or its node, follow that Pod.
bool IsLostSetting(const Difference& one, const Differences& all, const Failure& run) {
  const Object* old = run.before_fault().Find(one.object);
  if (old == nullptr || old->kind == "Pod" || old->is_interchangeable) return false;
  const auto has_moved = [&](const auto& is_gain) {
    return absl::c_any_of(all, [&](const Difference& other) {
      return other.object.kind == one.object.kind && is_gain(other);
    });
  };
  if (one.kind == kMissing && IsOneOf(old->kind, {"ConfigMap", "Secret"})) {
    return !has_moved([&](const Difference& other) {
      return other.kind == kExtra && Unnumbered(FamilyOf(other.object)) == Unnumbered(old->family);
    });
  }
  const bool is_setting = IsWithin(one.field, "spec") || IsWithin(one.field, "data") ||
                          IsWithin(one.field, "binaryData");
  if (one.kind != kField || !one.found.empty() || !is_setting) return false;
  const std::string value = ValueAt(*old, one.field);
  if (value.empty() || NamesPodOf(run.before_fault(), one.field + " " + value)) return false;
  return !has_moved([&](const Difference& other) {
    return other.kind == kField && other.expected.empty() &&
           PlaceOfAddress(other.field) == PlaceOfAddress(one.field);
  });
}

// A label that only some Pods have, such as that of the primary, may move to another Pod.
bool IsLostLabel(const Difference& one, const Checkpoint& at) {
  if (one.kind != kField || !one.found.empty() || !IsWithin(one.field, "metadata.labels"))
    return false;
  const Object* pod = at.found.state->Find(one.object);
  if (pod == nullptr || pod->kind != "Pod" || !IsReadyPod(*pod)) return false;
  return absl::c_none_of(at.expected.state->objects, [&](const auto& usual) {
    const Object& peer = *usual.second;
    return LineageOf(peer) == LineageOf(*pod) && ValueAt(peer, one.field).empty();
  });
}

bool HasOtherCopy(const Subject& claim, const Checkpoint& at, const Failure& run) {
  const Object* lost = run.before_fault().Find(claim);
  return lost != nullptr && absl::c_any_of(run.before_fault().objects, [&](const auto& entry) {
           if (LineageOf(*entry.second).name != LineageOf(*lost).name) return false;
           const Object* kept = at.found.state->FindUid(entry.second->uid);
           return kept != nullptr && !kept->is_deleting;
         });
}

int64_t StepOfDeletion(const Life& pod, const PodHistory& run) {
  return run.states()[pod.deleted.value()]->steps_done;
}

bool HasItsTurnInStep(const Life& pod, const Failure& run) {
  const auto deletions_up_to = [&](size_t state, const PodHistory& pods) {
    return absl::c_count_if(pods.lives(), [&](const Life& other) {
      return other.lineage == pod.lineage && other.deleted && *other.deleted <= state &&
             StepOfDeletion(other, pods) == StepOfDeletion(pod, run.pods);
    });
  };
  return deletions_up_to(SIZE_MAX, run.usual_pods) >
         deletions_up_to(run.pods.fault_begin(), run.pods);
}

const Life* SuccessorInStep(const Life& pod, const PodHistory& run) {
  const auto next = absl::c_find_if(run.lives(), [&](const Life& other) {
    return other.lineage == pod.lineage && other.created > pod.deleted.value() &&
           run.states()[other.created]->steps_done == StepOfDeletion(pod, run);
  });
  return next != run.lives().end() ? &*next : nullptr;
}

bool IsStartedOver(const Life& pod, const Life& next, const PodHistory& run) {
  const auto settings = [&](const Life& life) {
    std::map<std::string, std::string> texts;
    for (const auto& [path, value] : run.states()[life.created]->FindUid(life.last->uid)->fields) {
      if (!IsWithin(path, "status")) texts[path] = value.text;
    }
    return texts;
  };
  const bool was_ready = absl::c_any_of(run.states(), [&](const Snapshot* state) {
    const Object* version = state->FindUid(pod.last->uid);
    return version != nullptr && IsReadyPod(*version);
  });
  return !was_ready && settings(pod) == settings(next);
}

std::map<Subject, int64_t> FinishedWorkUpTo(int64_t step, const PodHistory& run) {
  std::map<Subject, int64_t> counts;
  for (const Life& work : run.lives()) {
    const bool belongs_to_job = !work.owners.empty() && work.owners[0]->kind == "Job";
    if (work.HasSucceeded() && !belongs_to_job && run.states()[work.created]->steps_done <= step)
      ++counts[work.family];
  }
  return counts;
}

bool HitsOneOffWork(const Failure& run) {
  return absl::c_any_of(run.pods.victims(),
                        [](const Life* pod) { return !IsLongRunningPod(*pod->last); });
}

bool NeverSucceeds(const Life& victim, const Failure& run) {
  return !victim.HasSucceeded() &&
         SuccessesLike(victim, run.pods, run) < SuccessesLike(victim, run.usual_pods, run);
}

FailureReport FailureReportOf(const Failure& run) {
  const Stage *stage = StageAfter(StepOf(run.fault), run.trace),
              *usual = StageAfter(StepOf(run.fault), run.usual);
  const bool ends_work = absl::c_any_of(run.pods.victims(), [&](const Life* pod) {
    return !IsLongRunningPod(*pod->last) &&
           (NeverSucceeds(*pod, run) || SuccessesLike(*pod, run.pods, run) == 0);
  });
  FailureReport report;
  if (stage == nullptr || usual == nullptr || !ends_work || run.action.undoes_step) return report;
  const bool claims_success = LostEvidenceAt({.expected = *usual, .found = *stage}, run).empty();
  for (const ObjectView& sample : stage->view->objects()) {
    const ObjectView* without_fault = SameObjectIn(*usual->view, sample);
    if (!IsSample(sample) || (without_fault != nullptr && StatesFailure(*without_fault))) continue;
    report.has_condition |= StatesFailure(sample);
    if (claims_success) continue;
    auto texts = StatusTextsOf(stage->state->Find(SubjectOf(sample)));
    for (const Snapshot* state : run.usual_pods.states()) {
      for (const auto& [key, text] : StatusTextsOf(state->Find(SubjectOf(sample))))
        texts.erase(key);
    }
    for (const auto& [key, text] : texts) report.new_status.push_back(text);
  }
  return report;
}

}  // namespace try_
