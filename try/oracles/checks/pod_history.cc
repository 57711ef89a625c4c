#include "try/oracles/checks/pod_history.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/faults/action.h"
#include "try/state/entries.h"
#include "try/state/text.h"

namespace try_ {
namespace {

constexpr char kAnyPodAddress[] = "<address of Pod ";  // See AddressSymbolOf.

std::string Unescaped(const std::string& path) { return absl::StrReplaceAll(path, {{"\\.", "."}}); }

// A canonical text has the literal address only once the Pod is gone.
bool HasAddressOf(const Object& pod, const Snapshot& state, const std::string& text) {
  if (pod.address.empty()) return false;
  for (const auto& [subject, object] : state.objects) {
    if (object->uid == pod.uid) return absl::StrContains(text, AddressSymbolOf(subject));
  }
  return HasWord(Unescaped(text), pod.address) || HasWord(text, Dashed(pod.address));
}

std::set<Place> PlacesWithAddresses(const Snapshot& state) {
  std::set<Place> places;
  for (const auto& [subject, object] : state.objects) {
    for (const auto& [path, value] : object->fields) {
      const bool has_address =
          absl::StrContains(path, kAnyPodAddress) || absl::StrContains(value.text, kAnyPodAddress);
      if (has_address && !path.ends_with(kOrderField))
        places.insert({object->stem, PlaceOfAddress(path)});
    }
  }
  return places;
}

}  // namespace

bool NamesPodOf(const Snapshot& state, const std::string& text) {
  return absl::c_any_of(state.objects, [&](const auto& entry) {
    return IsLongRunningPod(*entry.second) && HasWord(text, entry.first.name);
  });
}

bool IsLongRunningPod(const Object& object) {
  return object.kind == "Pod" && object.Text("spec.restartPolicy") == "Always";
}

std::string ProgramOf(const Object& pod) {
  std::string program;
  for (const auto& [path, value] : pod.fields) {
    const bool names_program =
        path.ends_with("].image") || path.ends_with("].command") || path.ends_with("].args");
    if (IsWithin(path, "spec.containers") && names_program)
      absl::StrAppend(&program, path, value.text);
  }
  return FamilyOfEntry(program);
}

std::string PlaceOfAddress(const std::string& path) {
  std::string place = Unescaped(path);
  for (size_t at; (at = place.find(kAnyPodAddress)) != place.npos;)
    place.replace(at, place.find('>', at) + 1 - at, "0.0.0.0");
  return FamilyOfEntry(WithoutNumbers(place));
}

bool IsReadyPod(const Object& object) {
  return object.kind == "Pod" && !object.is_deleting &&
         object.Text("status.conditions[Ready].status") == "True";
}

bool MountsClaimNamed(const Object& pod, const std::string& pattern) {
  return absl::c_any_of(pod.fields, [&](const auto& field) {
    return field.first.ends_with(".persistentVolumeClaim.claimName") &&
           MatchesGlob(pattern, field.second.text);
  });
}

bool Life::IsPartOf(const Life& other) const {
  return this == &other ||
         absl::c_any_of(owners, [&](const Object* one) { return one->uid == other.last->uid; });
}

bool Life::HasSucceeded() const {
  if (last->kind == "Pod") return last->Text("status.phase") == "Succeeded";
  return last->kind == "Job" && !IsOneOf(last->Text("status.succeeded"), {"", "0"}) &&
         last->Text("status.conditions[Failed].status") != "True";
}

PodHistory::PodHistory(const RunRecord& run, SnapshotStore& snapshots) {
  const protocol::Impact& impact = run.observations.impact();
  AddState(snapshots.Get(run.initial_snapshot()));
  for (size_t i = 0; i < run.writes.size(); ++i) {
    const WriteRecord& write = run.writes[i];
    if (!write.changed() || write.snapshot().empty()) continue;
    const Snapshot& after = snapshots.Get(write.snapshot());
    if (after.external_digest != states_.back()->external_digest) {
      for (const std::string& path : EntriesOnlyIn(after, *states_.back()))
        creators_[PlaceOfAddress(path)] = &write;
    }
    writes_.push_back(&write);
    AddState(after);
    if (i < impact.writes()) fault_begin_ = writes_.size();
    if (i < impact.writes_at_end()) fault_end_ = writes_.size();
  }
  for (Life& life : lives_) {
    life.is_victim = absl::c_linear_search(impact.pod_uids(), life.last->uid);
    if (life.last->kind == "Pod") pods_.push_back(&life);
    if (life.is_victim) victims_.push_back(&life);
  }
}

void PodHistory::AddState(const Snapshot& state) {
  const size_t now = states_.size();
  states_.push_back(&state);
  std::set<size_t> alive;
  for (const auto& [subject, object] : state.objects) {
    const auto [index, is_new] = indexes_.emplace(object->uid, lives_.size());
    if (is_new) lives_.push_back({.created = now});
    if (!object->is_deleting) alive.insert(index->second);
    Life& life = lives_[index->second];
    if (std::exchange(life.last, object) == object || (object->is_garbage && !is_new)) continue;
    life.family = object->family;
    life.lineage = LineageOf(*object);
    life.owners = state.OwnersOf(*object);
  }
  for (size_t i = 0; i < lives_.size(); ++i) {
    if (!lives_[i].deleted && !alive.contains(i)) lives_[i].deleted = now;
  }
}

bool PodHistory::Has(const Lineage& lineage) const {
  return absl::c_any_of(lives_, [&](const Life& life) { return life.lineage == lineage; });
}

bool PodHistory::NamesVictim(const Difference& one) const {
  const auto names_pod = [&](const std::string& text) {
    const std::string plain = WithoutNumbers(Unescaped(text));
    return absl::c_any_of(victims_, [&](const Life* life) {
      const Object* pod = life->last;
      const bool has_address = !pod->address.empty() && HasWord(plain, pod->address);
      return IsLongRunningPod(*pod) &&
             (has_address || HasWord(plain, pod->name) || HasWord(plain, pod->family.name));
    });
  };
  if (names_pod(one.object.name) || names_pod(one.object.receiver) || names_pod(one.field))
    return true;
  const Object* previous = nullptr;
  for (const Snapshot* state : states_) {
    const Object* version = state->Find(one.object);
    if (version == nullptr || version == std::exchange(previous, version)) continue;
    for (const auto& [path, value] : version->fields) {
      if (path.ends_with("].image")) continue;  // A Pod is often named after its program.
      // A Secret may list the members beside its password.
      const bool is_part = one.field.empty() || IsWithin(path, "metadata.ownerReferences") ||
                           IsWithin(PlaceOfAddress(path), PlaceOfAddress(one.field));
      if (is_part && (names_pod(path) || names_pod(value.text))) return true;
    }
  }
  return false;
}

// A stub keeps what a real Pod would have taken with it. An entry under the name of a Pod that has
// a successor belongs to that successor.
bool PodHistory::IsOwnEntry(const Subject& holder, const std::string& path, const Object& pod,
                            const Snapshot& found) const {
  const bool has_successor = absl::c_any_of(found.objects, [&](const auto& entry) {
    return entry.first.kind == "Pod" && entry.second->name == pod.name &&
           entry.second->uid != pod.uid;
  });
  if (!has_successor && (HasWord(path, pod.name) || HasWord(holder.name, pod.name))) return true;
  if (holder != ExternalState() || !HasAddressOf(pod, found, path)) return false;
  const auto creator = creators_.find(PlaceOfAddress(path));
  const bool is_in_registry = creator != creators_.end() && creator->second->kind() == "Service";
  return !is_in_registry;
}

Differences PodHistory::StaleAddresses(const Snapshot& expected, const Snapshot& found) const {
  std::vector<const Object*> vanished;
  for (const Life* life : pods_) {
    const Object* pod = life->last;
    const Object* now = found.FindUid(pod->uid);
    if (IsLongRunningPod(*pod) && (now == nullptr || now->Text("status.phase") == "Failed"))
      vanished.push_back(pod);
  }
  const std::set<Place> places = PlacesWithAddresses(expected);
  Differences differences;
  for (const auto& [subject, object] : found.objects) {
    const bool has_ended =
        object->is_one_off || (subject.kind == "Pod" && object->Text("status.phase") != "Running");
    if (has_ended) continue;
    for (const auto& [path, value] : object->fields) {
      const std::string text = absl::StrCat(path, " ", value.text);
      const auto pod = absl::c_find_if(
          vanished, [&](const Object* one) { return HasAddressOf(*one, found, text); });
      if (pod == vanished.end() || !places.contains({object->stem, PlaceOfAddress(path)})) continue;
      const auto owns_it = [&, &subject = subject, &path = path](const Object* one) {
        return IsOwnEntry(subject, path, *one, found);
      };
      if (absl::c_any_of(vanished, owns_it)) continue;
      differences.push_back(
          {.kind = CheckKind::kStaleAddress,
           .object = subject,
           .field = path,
           .found = absl::StrCat((*pod)->address, " belonged to ", TitleOf((*pod)->family))});
    }
  }
  return differences;
}

}  // namespace try_
