#include "try/oracles/pod_history.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/state/entries.h"
#include "try/state/text.h"

namespace try_ {
namespace {

constexpr char kAnyPodAddress[] = "<address of Pod ";  // See AddressSymbolOf.

bool IsLongRunningPod(const Object& object) {
  return object.kind == "Pod" && object.Text("spec.restartPolicy") == "Always";
}

std::string Unescaped(const std::string& path) { return absl::StrReplaceAll(path, {{"\\.", "."}}); }

// A canonical text has the literal address only once the Pod is gone.
bool HasAddressOf(const Object& pod, const Snapshot& state, const std::string& text) {
  if (pod.address.empty()) return false;
  for (const auto& [subject, object] : state.objects) {
    if (object->uid == pod.uid) return absl::StrContains(text, AddressSymbolOf(subject));
  }
  return HasWord(Unescaped(text), pod.address) || HasWord(text, Dashed(pod.address));
}

// Returns a text that is equal for the attempts at one piece of work.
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

// Returns a text that is equal for the fields that hold the same for different Pods.
std::string PlaceOfAddress(const std::string& path) {
  std::string place = Unescaped(path);
  for (size_t at; (at = place.find(kAnyPodAddress)) != place.npos;)
    place.replace(at, place.find('>', at) + 1 - at, "0.0.0.0");
  return FamilyOfEntry(WithoutNumbers(place));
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

PodHistory::PodHistory(const History& history, const protocol::Impact& impact,
                       SnapshotStore& snapshots)
    : states_{&snapshots.Get(history[0].request.snapshot)} {
  for (const Segment& segment : history) {
    for (size_t i = 0; i < segment.writes; ++i) {
      const WriteRecord& write = segment.record->writes[i];
      if (!write.changed() || write.snapshot().empty()) continue;
      const Snapshot& after = snapshots.Get(write.snapshot());
      if (after.external_digest != states_.back()->external_digest) {
        for (const std::string& path : EntriesOnlyIn(after, *states_.back()))
          creators_[PlaceOfAddress(path)] = &write;
      }
      states_.push_back(&after);
    }
  }
  std::map<std::string, size_t> indexes;  // By UID.
  for (const Snapshot* state : states_) {
    for (const auto& [subject, object] : state->objects) {
      if (subject.kind != "Pod") continue;
      const auto [entry, is_new] = indexes.emplace(object->uid, pods_.size());
      (is_new ? pods_.emplace_back() : pods_[entry->second]) = object;
    }
  }
  for (const Object* pod : pods_) {
    if (absl::c_linear_search(impact.pod_uids(), pod->uid)) victims_.push_back(pod);
  }
}

const Object* PodHistory::UnfinishedWork() const {
  for (const Object* victim : victims_) {
    const auto completes_it = [&](const Object* pod) {
      return pod->Text("status.phase") == "Succeeded" && ProgramOf(*pod) == ProgramOf(*victim);
    };
    if (!IsLongRunningPod(*victim) &&
        std::none_of(absl::c_find(pods_, victim), pods_.end(), completes_it))
      return victim;
  }
  return nullptr;
}

bool PodHistory::NamesOneOf(const std::vector<const Object*>& pods, const Difference& one) const {
  const auto names_pod = [&](const std::string& text) {
    const std::string plain = WithoutNumbers(Unescaped(text));
    return absl::c_any_of(pods, [&](const Object* pod) {
      const bool has_address = !pod->address.empty() && HasWord(plain, pod->address);
      return IsLongRunningPod(*pod) &&
             (has_address || HasWord(plain, pod->name) || HasWord(plain, pod->family.name));
    });
  };
  if (names_pod(one.object.name) || names_pod(one.field)) return true;
  const bool is_external = one.object == ExternalState();
  const std::string place = PlaceOfAddress(one.field);
  if (is_external && creators_.contains(place) && creators_.at(place)->kind() == "Pod") return true;
  const Object* previous = nullptr;
  for (const Snapshot* state : states_) {
    const Object* version = state->Find(one.object);
    if (version == nullptr || version == std::exchange(previous, version)) continue;
    for (const auto& [path, value] : version->fields) {
      // A Secret may list the members beside its password.
      const bool is_part = one.field.empty() || IsWithin(PlaceOfAddress(path), place);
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
  for (const Object* pod : pods_) {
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
          {.kind = Difference::Kind::kStaleAddress,
           .object = subject,
           .field = path,
           .found = absl::StrCat((*pod)->address, " belonged to ", TitleOf((*pod)->family))});
    }
  }
  return differences;
}

}  // namespace try_
