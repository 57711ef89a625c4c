#include "try/oracles/checks/repair.h"

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "try/oracles/reference/readiness.h"
#include "try/state/entries.h"

namespace try_ {
namespace {

using enum CheckKind;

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

// Returns how often a stage has an effect on the objects of a lineage in `run`.
int64_t CountInLineage(Effect::Type type, const Lineage& lineage, const Stage& stage,
                       const PodHistory& run) {
  std::set<Subject> families;
  for (const Life& life : run.lives()) {
    if (life.lineage == lineage) families.insert(life.family);
  }
  int64_t count = 0;
  for (const Subject& family : families) count += stage.Count({type, family}).all;
  return count;
}

// Returns the Job of a Pod, or else the Pod itself.
const Life* WorkOf(const Life* pod, const PodHistory& run) {
  const bool has_job = !pod->owners.empty() && pod->owners[0]->kind == "Job";
  return has_job ? &run.LifeOf(*pod->owners[0]) : pod;
}

// Returns how often work with a Pod like `example` has succeeded up to the end of `step`.
int64_t CompletionsLike(const Life& example, int64_t step, const PodHistory& run) {
  Texts uids;
  for (const Life& pod : run.lives()) {
    if (pod.lineage != example.lineage || run.states()[pod.created]->steps_done > step) continue;
    const Life& work = *WorkOf(&pod, run);
    if (work.HasSucceeded() && HaveSameContent(*pod.last, *example.last))
      uids.insert(work.last->uid);
  }
  return std::ssize(uids);
}

// Returns the longest time that a Pod of the lineage takes to become ready, if one ever does.
std::optional<int64_t> StartUpMsOf(const Lineage& lineage, const PodHistory& run) {
  std::optional<int64_t> longest_ms;
  for (const Life& pod : run.lives()) {
    if (pod.lineage != lineage) continue;
    for (size_t at = pod.created; at < pod.deleted.value_or(run.states().size()); ++at) {
      if (!IsReadyPod(*run.states()[at]->FindUid(pod.last->uid))) continue;
      longest_ms = std::max(longest_ms.value_or(0), run.MsAt(at) - run.MsAt(pod.created));
      break;
    }
  }
  return longest_ms;
}

// Marks each missing entry together with one extra entry that holds the same for another member.
void PairEntries(Differences& differences) {
  for (Difference& missing : differences) {
    if (missing.kind != kMissing || !IsAboutEntry(missing)) continue;
    const auto extra = absl::c_find_if(differences, [&](const Difference& one) {
      return one.kind == kExtra && IsAboutEntry(one) && one.when.empty() &&
             PlaceOfAddress(one.field) == PlaceOfAddress(missing.field);
    });
    if (extra != differences.end()) missing.when = extra->when = {Qualifier::kSuccessor};
  }
}

}  // namespace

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

bool IsCleanup(const Stage& stage) {
  return stage.view->follows_deletion() && absl::c_none_of(stage.view->objects(), IsSample);
}

Repair::Repair(const PodHistory& run, const PodHistory& usual, const Stage& expected,
               const Stage& stage)
    : run_(run), usual_(usual), expected_(expected), stage_(stage) {}

// Returns whether the object is a victim, owns one, or belongs to one.
bool Repair::IsHit(const Life& life) const {
  return absl::c_any_of(run_.victims(), [&](const Life* victim) {
    return victim->IsPartOf(life) || life.IsPartOf(*victim);
  });
}

bool Repair::IsDeletedInStage(const Life& life) const {
  if (!life.deleted) return false;
  const int64_t step = run_.states()[*life.deleted]->steps_done;
  // The controller may react to a fault at the start of a step before the user has applied that
  // step.
  const Object* at_start = stage_.before->FindUid(life.last->uid);
  const bool follows_start =
      step >= stage_.first || (at_start != nullptr && !at_start->is_deleting);
  return *life.deleted > life.created && follows_start && step <= stage_.last;
}

// Returns whether a replacement is deleted before it could have become ready, although the step
// still wants such a Pod.
bool Repair::IsStoppedWhileStarting(const Life& pod) const {
  if (!IsLongRunningPod(*pod.last) || pod.created <= run_.fault_begin()) return false;
  const size_t deleted = pod.deleted.value();
  const std::optional<int64_t> start_up_ms = StartUpMsOf(pod.lineage, usual_);
  if (!start_up_ms || run_.MsAt(deleted) - run_.MsAt(pod.created) > *start_up_ms) return false;
  const bool is_superseded =
      run_.states()[pod.created]->steps_done != run_.states()[deleted]->steps_done ||
      absl::c_none_of(stage_.state->objects, [&](const auto& entry) {
        return LineageOf(*entry.second) == pod.lineage &&
               HaveSameTemplate(*entry.second, *pod.last);
      });
  return !is_superseded;
}

// Returns whether a Pod for which IsStoppedWhileStarting holds has taken a victim's place, and
// differs from all Pods that the step deletes without faults. The step then does not explain it.
bool Repair::IsUpToDateReplacement(const Life& pod) const {
  const auto is_predecessor = [&](const Life* victim) {
    return victim->family == pod.family && victim->deleted && *victim->deleted < pod.created;
  };
  const auto is_alike_and_deleted_by_step = [&](const Life& other) {
    if (other.lineage != pod.lineage || !other.deleted) return false;
    const int64_t step = usual_.states()[*other.deleted]->steps_done;
    return step >= stage_.first && step <= stage_.last && HaveSameTemplate(*other.last, *pod.last);
  };
  return absl::c_any_of(run_.victims(), is_predecessor) &&
         absl::c_none_of(usual_.lives(), is_alike_and_deleted_by_step);
}

// Returns whether a deleted object has an owner that owns a victim too, and that is deleted first.
bool Repair::GoesWithHitOwner(const Life& life) const {
  return absl::c_any_of(life.owners, [&](const Object* one) {
    const Life& owner = run_.LifeOf(*one);
    return IsHit(owner) && owner.deleted && *owner.deleted <= life.deleted.value();
  });
}

bool Repair::RunsPods(const Subject& family) const {
  const auto is_it = [&](const Object* owner) { return owner->family == family; };
  return family.kind == "Pod" || absl::c_any_of(run_.lives(), [&](const Life& life) {
           return life.last->kind == "Pod" && absl::c_any_of(life.owners, is_it);
         });
}

bool Repair::VictimsKeepData() const {
  return absl::c_any_of(run_.victims(),
                        [](const Life* pod) { return MountsClaimNamed(*pod->last, "*"); });
}

// Returns whether the fault has hit the Pod of a claim, and another member has kept its own claim.
bool Repair::HasOtherCopy(const Subject& claim) const {
  const Snapshot& before = *run_.states()[run_.fault_begin()];
  const Object* lost = before.Find(claim);
  const auto mounts_it = [&](const Life* pod) { return MountsClaimNamed(*pod->last, claim.name); };
  if (lost == nullptr || absl::c_none_of(run_.victims(), mounts_it)) return false;
  return absl::c_any_of(before.objects, [&](const auto& entry) {
    const Object* kept = LineageOf(*entry.second).name == LineageOf(*lost).name
                             ? stage_.state->FindUid(entry.second->uid)
                             : nullptr;
    return kept != nullptr && !kept->is_deleting;
  });
}

// Judges the deletions in the lineage of a Pod, or of an owner of Pods. The step may delete as many
// healthy ones as it does without faults, and a victim that recovers makes one more superfluous.
std::optional<Qualifier> Repair::OfStoppedPods(const Life& example) const {
  int64_t allowed = CountInLineage(Effect::Type::kDeletion, example.lineage, expected_, usual_);
  int64_t healthy = 0, replacements = 0, up_to_date = 0;
  int64_t hit = 0, recovered = 0;
  int64_t with_owner = 0;    // Starting replacements that go with a victim's owner.
  bool is_involved = false;  // Whether the example's family has one of the replacements or victims.
  for (const Life& life : run_.lives()) {
    if (life.lineage != example.lineage) continue;
    const bool is_new = life.created > run_.fault_begin();
    if (IsHit(life)) {
      ++hit;
      const Object* kept = stage_.state->FindUid(life.last->uid);
      if (kept != nullptr && kept->Text("status.phase") != "Failed") ++recovered;
      is_involved |= life.family == example.family;
    } else if (IsDeletedInStage(life) && *life.deleted <= run_.fault_begin()) {
      --allowed;
    } else if (IsDeletedInStage(life)) {
      const Snapshot& before = *run_.states()[*life.deleted - 1];
      const auto is_ready = [](const Object* one) { return IsReadyPod(*one); };
      const bool was_ready =
          absl::c_any_of(before.WithDependents(*before.FindUid(life.last->uid)), is_ready);
      if (!was_ready && !IsStoppedWhileStarting(life)) continue;
      if (!was_ready && GoesWithHitOwner(life)) {
        ++with_owner;
        continue;
      }
      ++healthy;
      if (is_new) ++replacements;
      // A rollout may give each member its turn, even one that a repair has updated.
      if (!was_ready && IsUpToDateReplacement(life)) ++up_to_date;
      is_involved |= is_new && life.family == example.family;
    }
  }
  allowed = std::max<int64_t>(allowed, 0) + recovered;
  const bool loses_replacement = replacements > allowed || up_to_date > recovered;
  if (hit > 0 && loses_replacement && is_involved) return std::nullopt;
  if (healthy + with_owner <= allowed) return Qualifier::kOnlyVictims;
  if (healthy <= allowed) return Qualifier::kWithOwner;
  return example.last->kind == "Pod" ? Qualifier::kBystander : Qualifier::kOwnsPods;
}

std::optional<Qualifier> Repair::OfDeletion(const Difference& one) const {
  if (one.object.kind == "PersistentVolumeClaim")
    return HasOtherCopy(one.object) ? std::optional(Qualifier::kKeptData) : std::nullopt;
  if (one.object == ExternalState()) return Qualifier::kBystander;
  std::vector<const Life*> deleted;
  for (const Life& life : run_.lives()) {
    if (life.family == one.object && IsDeletedInStage(life) && *life.deleted > run_.fault_begin())
      deleted.push_back(&life);
  }
  if (deleted.empty()) return std::nullopt;
  const int64_t new_ones = absl::c_count_if(
      deleted, [&](const Life* life) { return life->created > run_.fault_begin(); });
  if (new_ones == std::ssize(deleted) && !usual_.Has(deleted[0]->lineage))
    return Qualifier::kUnrelated;
  if (RunsPods(one.object)) return OfStoppedPods(*deleted[0]);
  if (absl::c_all_of(deleted, [&](const Life* life) { return IsHit(*life); }))
    return Qualifier::kOnlyVictims;
  // An object that has outlasted a convergence point is not deleted "again" by a later step.
  const bool is_again = stage_.before->FindUid(deleted.back()->last->uid) == nullptr &&
                        new_ones > expected_.Count({Effect::Type::kDeletion, one.object}).all;
  if (is_again || one.when.contains(Qualifier::kUnfinished)) return std::nullopt;
  return Qualifier::kBystander;
}

// A generated value goes with a victim that owns it. That of an undisturbed Pod must stay.
std::optional<Qualifier> Repair::OfReplacedValue(const Difference& one) const {
  int64_t allowed = expected_.Count({Effect::Type::kValueLoss, one.object, one.field}).all;
  for (const Life& life : run_.lives()) {
    if (life.family == one.object && IsHit(life) && IsDeletedInStage(life) &&
        life.last->symbols.contains(one.field))
      allowed += std::ssize(life.last->symbols.at(one.field));
  }
  if (stage_.Count({Effect::Type::kValueLoss, one.object, one.field}).all <= allowed)
    return Qualifier::kOnlyVictims;
  return run_.NamesChangedPod(one, stage_.last) ? std::optional(Qualifier::kNamesPod)
                                                : std::nullopt;
}

// Each attempt that the fault has ended may be made once more. So may, perhaps, one that the
// controller has cancelled with it. Work that has succeeded may not.
std::optional<Qualifier> Repair::OfRepeatedWork(const Difference& one) const {
  int64_t ended = 0, cancelled = 0;
  for (const Life& life : run_.lives()) {
    const bool is_past =
        life.deleted && (*life.deleted <= run_.fault_begin() || !IsDeletedInStage(life));
    if (life.family != one.object || life.HasSucceeded()) continue;
    if (IsHit(life) && run_.states()[run_.fault_begin()]->steps_done + 1 >= stage_.first) {
      ++ended;
    } else if (life.deleted && !is_past) {
      ++cancelled;
    }
  }
  int64_t allowed = 0, count = 0;
  STOPGAP_CHECK(absl::SimpleAtoi(one.expected, &allowed) && absl::SimpleAtoi(one.found, &count),
                "repeated work has no counts");
  if (count <= allowed + ended) return Qualifier::kOnlyVictims;
  if (run_.NamesVictim(one)) return VictimsKeepData() ? Qualifier::kKeptData : Qualifier::kNamesPod;
  if (count <= allowed + ended + cancelled) return Qualifier::kCancelled;
  return std::nullopt;
}

// Returns whether other members of its lineage make up for a Job that is omitted or an object that
// is kept, as when another member is the primary.
bool Repair::IsDoneBySuccessor(const Difference& one) const {
  const auto wanted =
      absl::c_find_if(usual_.lives(), [&](const Life& life) { return life.family == one.object; });
  if (wanted == usual_.lives().end() || !one.field.empty()) return false;
  const Effect::Type type = one.kind == kOmitted ? Effect::Type::kJob : Effect::Type::kDeletion;
  return CountInLineage(type, wanted->lineage, stage_, run_) >=
         CountInLineage(type, wanted->lineage, expected_, usual_);
}

Differences Repair::RepeatedBySuccessors() const {
  Differences differences;
  for (const Life& pod : run_.lives()) {
    if (pod.last->kind != "Pod" || !pod.HasSucceeded()) continue;
    const Effect start = {Effect::Type::kJob, WorkOf(&pod, run_)->family};
    if (stage_.Count(start).all == 0 || expected_.Count(start).all > 0) continue;
    const int64_t allowed = CompletionsLike(pod, stage_.last, usual_),
                  count = CompletionsLike(pod, stage_.last, run_);
    if (allowed == 0 || count <= allowed) continue;
    differences.push_back({.kind = kRepeated,
                           .object = start.subject,
                           .expected = absl::StrCat(allowed),
                           .found = absl::StrCat(count)});
  }
  return differences;
}

void Repair::AddDeletedReplacements(Differences& differences) const {
  for (const Life& pod : run_.lives()) {
    const auto is_kept_predecessor = [&](const Life* victim) {
      const Object* kept = stage_.state->FindUid(victim->last->uid);
      return victim->lineage == pod.lineage && kept != nullptr &&
             kept->Text("status.phase") == "Failed";
    };
    const bool is_replacement = IsLongRunningPod(*pod.last) && pod.created > run_.fault_begin() &&
                                absl::c_any_of(run_.victims(), is_kept_predecessor);
    if (!is_replacement || !IsDeletedInStage(pod) || OfStoppedPods(pod).has_value()) continue;
    std::erase_if(differences, [&](const Difference& one) {
      return one.kind == kDeleted && one.object == pod.family;
    });
    const Effect deletion = {Effect::Type::kDeletion, pod.family};
    differences.push_back({.kind = kDeleted,
                           .object = pod.family,
                           .expected = absl::StrCat(expected_.Count(deletion).all),
                           .found = absl::StrCat(stage_.Count(deletion).all)});
  }
}

// If a replacement has another number, the effects oracle sees only the deletion of the victim. The
// finding must name the object that the controller has deleted.
void Repair::NameReplacement(Difference& one) const {
  const Life *victim = nullptr, *replacement = nullptr;
  for (const Life& life : run_.lives()) {
    if (!IsDeletedInStage(life)) continue;
    if (life.family == one.object) {
      if (!IsHit(life)) return;
      victim = &life;
    } else if (victim != nullptr && life.lineage == victim->lineage &&
               life.created > run_.fault_begin() && !IsHit(life)) {
      replacement = &life;
    }
  }
  if (replacement != nullptr) one.object = replacement->family;
}

void Repair::QualifyEffects(Differences& differences) const {
  for (Difference& one : differences) QualifyEffect(one);
  // Pods are judged by lineage, but a finding must name a bystander, and not the victim beside it.
  for (Difference& one : differences) {
    if (!one.when.contains(Qualifier::kBystander) || DeletesBystander(one)) continue;
    const bool is_reported_otherwise = absl::c_any_of(differences, [&](const Difference& other) {
      return other.when == one.when && other.object.kind == one.object.kind &&
             DeletesBystander(other);
    });
    if (!is_reported_otherwise) continue;
    one.when.erase(Qualifier::kBystander);
    one.when.insert(Qualifier::kOnlyVictims);
  }
}

// Returns whether a difference's own object is deleted too often even without the victims.
bool Repair::DeletesBystander(const Difference& one) const {
  const int64_t deletions = absl::c_count_if(run_.lives(), [&](const Life& life) {
    return life.family == one.object && IsDeletedInStage(life) && !IsHit(life);
  });
  return deletions > expected_.Count({Effect::Type::kDeletion, one.object}).all;
}

void Repair::QualifyEffect(Difference& one) const {
  const auto add = [&](std::optional<Qualifier> qualifier) {
    if (qualifier) one.when.insert(*qualifier);
  };
  if ((one.kind == kOmitted || one.kind == kKept) && IsDoneBySuccessor(one))
    add(Qualifier::kSuccessor);
  if (run_.victims().empty()) return;
  if (one.kind == kDeleted) {
    const std::optional<Qualifier> qualifier = OfDeletion(one);
    if (!qualifier && RunsPods(one.object)) NameReplacement(one);
    add(qualifier);
  }
  const bool is_object = one.object.type == Subject::Type::kObject;
  if (is_object && one.kind == kRepeated) {
    add(OfRepeatedWork(one));
  } else if (is_object && one.kind == kReplaced) {
    add(OfReplacedValue(one));
  } else if (is_object || one.object == ExternalState()) {
    const bool is_more_than_work =
        one.object.kind == "PersistentVolumeClaim" || RunsPods(one.object);
    if (!is_more_than_work && run_.NamesPod(one)) add(Qualifier::kNamesPod);
  } else if (!VictimsKeepData() && NamesPodOf(*stage_.state, TitleOf(one.object))) {
    add(Qualifier::kNamesPod);  // An `at-most-once` command, whose result is gone.
  }
}

std::optional<Qualifier> Repair::OfExtraObject(const Difference& one) const {
  const Object& object = *stage_.state->Find(one.object);
  const Lineage lineage = LineageOf(object);
  if (IsCleanup(expected_)) {
    const bool others_remain = absl::c_any_of(expected_.state->objects, [&](const auto& entry) {
      return LineageOf(*entry.second) == lineage;
    });
    return others_remain && run_.NamesPod(one) ? std::optional(Qualifier::kNamesPod) : std::nullopt;
  }
  const bool serves = absl::c_any_of(stage_.state->WithDependents(object),
                                     [](const Object* part) { return IsReadyPod(*part); });
  if (!usual_.Has(lineage)) return serves ? Qualifier::kNewPods : Qualifier::kUnrelated;
  if (run_.victims().empty()) return std::nullopt;
  // Generated names do not tell the remains of a victim from their successor, so they are counted.
  int64_t surplus = 0;
  for (const auto& [subject, other] : expected_.state->objects)
    surplus -= LineageOf(*other) == lineage ? 1 : 0;
  for (const Life& life : run_.lives()) {
    const Object* other = life.lineage == lineage ? stage_.state->FindUid(life.last->uid) : nullptr;
    if (other == nullptr) continue;
    const bool has_ended = other->kind == "Job" || other->Text("status.phase") == "Failed";
    if (!has_ended || !IsHit(life)) ++surplus;
  }
  return surplus <= 0 ? Qualifier::kOnlyVictims : Qualifier::kSurplus;
}

std::optional<Qualifier> Repair::OfExtraEntry(const Difference& one) const {
  const bool is_in_collection = absl::c_any_of(
      EntriesIn(*expected_.state),
      [&](const std::string& path) { return ParentEntryOf(path) == ParentEntryOf(one.field); });
  if (!is_in_collection && !IsCleanup(expected_)) return Qualifier::kUnrelated;
  return run_.NamesPod(one) ? std::optional(Qualifier::kNamesPod) : std::nullopt;
}

void Repair::QualifyExistence(Differences& differences) const {
  PairEntries(differences);
  const Succession succession(*expected_.state, *stage_.state);
  for (Difference& one : differences) {
    if ((one.kind != kMissing && one.kind != kExtra) || !one.when.empty()) continue;
    if (const auto partner = succession.PartnerOf(one.object)) {
      one.when = {partner->is_certain ? Qualifier::kSuccessor : Qualifier::kSameContent};
      one.found = TitleOf(partner->object) +
                  (one.kind == kMissing ? " may have replaced it" : " may be its predecessor");
    } else if (one.kind == kExtra) {
      if (const auto qualifier = IsAboutEntry(one) ? OfExtraEntry(one) : OfExtraObject(one))
        one.when = {*qualifier};
    }
  }
}

}  // namespace try_
