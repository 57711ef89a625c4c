#include "try/oracles/checks/failover.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/state/entries.h"

namespace try_ {
namespace {

using Objects = std::vector<const Object*>;

Objects ClaimsIn(const Snapshot& state) {
  return state.objects | std::views::values | std::views::filter([](const Object* one) {
           return one->kind == "PersistentVolumeClaim";
         }) |
         std::ranges::to<Objects>();
}

// Returns the long-running Pods that mount the claim with this UID.
Objects UsersOf(const std::string& uid, const Snapshot& state) {
  Objects pods;
  for (const auto& [claim, object] : state.objects) {
    if (object->uid != uid) continue;
    const auto names_claim = [&](const auto& field) {
      return field.first.ends_with(".persistentVolumeClaim.claimName") &&
             field.second.text == claim.name;
    };
    for (const auto& [subject, pod] : state.objects) {
      if (IsLongRunningPod(*pod) && subject.name_space == claim.name_space &&
          std::ranges::any_of(pod->fields, names_claim))
        pods.push_back(pod);
    }
  }
  return pods;
}

bool StartsEmpty(const Object& claim) {
  return std::ranges::none_of(claim.fields | std::views::keys, [](const std::string& path) {
    return IsWithin(path, "spec.dataSource") || IsWithin(path, "spec.dataSourceRef");
  });
}

// Returns what a Job or a Pod runs, without its own name.
std::string WorkOf(const Object& work) {
  const std::string spec = work.kind == "Job" ? "spec.template.spec." : "spec.";
  std::string text = absl::StrCat(work.kind, " ", work.family.name_space, "\n");
  for (const auto& [path, value] : work.fields) {
    for (const char* part : {"containers", "initContainers", "volumes"}) {
      if (IsWithin(path, spec + part)) absl::StrAppend(&text, path, " ", value.text, "\n");
    }
  }
  return absl::StrReplaceAll(WithoutNumbers(text), {{work.family.name, "*"}});
}

// By WorkOf, in the order of their creation.
std::map<std::string, std::vector<const Life*>> SuccessesUpTo(int64_t step, const PodHistory& run) {
  std::map<std::string, std::vector<const Life*>> all;
  for (const Life& work : run.lives()) {
    const bool follows_pod = std::ranges::any_of(
        work.owners, [](const Object* owner) { return IsOneOf(owner->kind, {"Job", "Pod"}); });
    if (work.HasSucceeded() && !follows_pod && run.states()[work.created]->steps_done <= step)
      all[WorkOf(*work.last)].push_back(&work);
  }
  return all;
}

bool NamesMemberOf(const Snapshot& state, const std::string& text) {
  return NamesPodOf(state, text) || std::ranges::any_of(state.objects, [&](const auto& entry) {
           return entry.second->kind == "Pod" && !entry.second->Text("spec.nodeName").empty() &&
                  HasWord(text, entry.second->Text("spec.nodeName"));
         });
}

}  // namespace

Differences AbandonedClaims(const Checkpoint& at, const Failure& run) {
  const Snapshot &before = run.before_fault(), &now = *at.found.state;
  Differences differences;
  for (const Object* claim : ClaimsIn(before)) {
    const Objects users = UsersOf(claim->uid, before);
    const auto owner =
        std::ranges::find_if(users, [](const auto* pod) { return IsReadyPod(*pod); });
    const Object* usual = at.expected.state->Find(claim->family);
    const bool is_wanted = usual != nullptr && !UsersOf(usual->uid, *at.expected.state).empty();
    const bool is_unused = now.FindUid(claim->uid) != nullptr && UsersOf(claim->uid, now).empty();
    if (owner == users.end() || !is_wanted || !is_unused) continue;
    const auto serves_alike_pod = [&](const Object* other) {
      return std::ranges::any_of(UsersOf(other->uid, now), [&](const Object* pod) {
        return LineageOf(*pod) == LineageOf(**owner);
      });
    };
    const Objects claims = ClaimsIn(now);
    const auto empty = std::ranges::find_if(claims, [&](const Object* other) {
      return before.FindUid(other->uid) == nullptr && StartsEmpty(*other) &&
             serves_alike_pod(other);
    });
    if (empty == claims.end()) continue;
    Difference& one = differences.emplace_back(
        Difference{.kind = CheckKind::kAbandoned,
                   .object = claim->family,
                   .found = "its Pod's replacement has the new claim " + (*empty)->family.name});
    const bool has_survivor = std::ranges::any_of(ClaimsIn(before), [&](const Object* other) {
      return LineageOf(*other).name == LineageOf(*claim).name && !UsersOf(other->uid, now).empty();
    });
    if (has_survivor) one.when.insert(Qualifier::kKeptData);
  }
  return differences;
}

Differences RenamedRepetitions(const Checkpoint& at, const Failure& run) {
  auto usual = SuccessesUpTo(at.found.last, run.usual_pods);
  Differences differences;
  for (const auto& [work, lives] : SuccessesUpTo(at.found.last, run.pods)) {
    const size_t expected = std::max<size_t>(1, usual[work].size());
    const auto is_renamed = [&](const Life* life) {
      return std::ranges::count(lives, life->family, &Life::family) == 1 &&
             !std::ranges::contains(usual[work], life->family, &Life::family);
    };
    // Work that the reference run never has is part of the repair.
    if (usual[work].empty() || lives.size() <= expected) continue;
    const auto again = std::ranges::find_last_if(lives, is_renamed);
    if (again.empty()) continue;
    Difference& one = differences.emplace_back(Difference{.kind = CheckKind::kRepeated,
                                                          .object = lives[0]->family,
                                                          .expected = absl::StrCat(expected),
                                                          .found = absl::StrCat(lives.size())});
    if (run.pods.NamesVictim({.object = again.front()->family}))
      one.when.insert(Qualifier::kNamesPod);
  }
  return differences;
}

bool IsChangedSetting(const Difference& one, const Checkpoint& at, const Failure& run) {
  const Object *old = run.before_fault().Find(one.object), *now = at.found.state->Find(one.object);
  if (one.kind != CheckKind::kField || old == nullptr || now == nullptr ||
      old->is_interchangeable || IsOneOf(old->kind, {"Pod", "Lease", "Node", "PersistentVolume"}))
    return false;
  if (!IsWithin(one.field, old->kind == "ConfigMap" ? "data" : "spec")) return false;
  const std::string before = old->Text(one.field), after = now->Text(one.field);
  if (before.empty() || after.empty() ||
      at.expected.state->Find(one.object)->Text(one.field) != before)
    return false;
  const std::string all = absl::StrCat(one.object.name, " ", one.field, " ", before, " ", after);
  return FamilyOfEntry(before) != FamilyOfEntry(after) && !NamesMemberOf(run.before_fault(), all) &&
         !NamesMemberOf(*at.found.state, all);
}

}  // namespace try_
