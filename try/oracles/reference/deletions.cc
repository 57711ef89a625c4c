#include "try/oracles/reference/deletions.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "try/oracles/reference/errors.h"
#include "try/oracles/reference/readiness.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

Texts FinalizersOf(const Object* object) {
  if (object == nullptr) return {};
  return absl::StrSplit(object->Text("metadata.finalizers"), '\n', absl::SkipEmpty());
}

// Returns the object's finalizers that a write of the controller has added.
Texts OwnFinalizersOf(const Object& object, const RunRecord& run, SnapshotStore& snapshots) {
  const Texts remaining = FinalizersOf(&object);
  Texts own;
  for (size_t at = 0; at < run.writes.size(); ++at) {
    const WriteRecord& write = run.writes[at];
    if (write.by() != WriteRecord::CONTROLLER || !write.changed() || write.name() != object.name)
      continue;
    const Texts before = FinalizersOf(snapshots.Get(StateBefore(run, at)).FindUid(object.uid));
    for (const std::string& one :
         FinalizersOf(snapshots.Get(write.snapshot()).FindUid(object.uid))) {
      if (remaining.contains(one) && !before.contains(one)) own.insert(one);
    }
  }
  // A deletion with a propagation policy adds these.
  std::erase_if(own,
                [](const auto& one) { return IsOneOf(one, {"foregroundDeletion", "orphan"}); });
  return own;
}

// Returns whether the controller's account is gone, or a workload or a binding that names it.
bool IsUninstalled(const std::string& account, const Snapshot& start, const Snapshot& end) {
  if (account.empty()) return false;
  const std::pair<std::string, std::string> name = absl::StrSplit(account, '/');
  return absl::c_any_of(start.objects, [&](const auto& entry) {
    const auto& [subject, object] = entry;
    const bool runs_it = subject.name_space == name.first &&
                         object->Text("spec.template.spec.serviceAccountName") == name.second;
    const bool is_part = runs_it ||
                         subject == ObjectNamed("ServiceAccount", name.first, name.second) ||
                         object->Text("subjects[" + name.second + "].kind") == "ServiceAccount";
    const Object* now = end.Find(subject);
    return is_part && (now == nullptr || now->is_deleting || now->Text("spec.replicas") == "0");
  });
}

// A finalizer may protect an input of the user while it is in use. A custom resource is an input
// only if another one names it.
bool MayBeInUse(const Object& object, const protocol::ClusterView& view) {
  const auto input = absl::c_find_if(view.objects(), [&](const protocol::ObjectView& one) {
    return one.uid() == object.uid && one.is_given();
  });
  if (input == view.objects().end()) return false;
  return absl::c_any_of(view.objects(), [&](const protocol::ObjectView& user) {
    return IsSample(user) && !user.is_terminating() &&
           (!input->is_custom() || absl::StrContains(user.spec(), "\"" + object.name + "\""));
  });
}

// Returns the first error that the run has only from `step` on, or "".
std::string ErrorSince(int64_t step, const RunRecord& run) {
  const Problems earlier = ErrorsIn(RunBefore(step, run));
  for (const Problem& error : ErrorsIn(run)) {
    if (absl::c_none_of(earlier, [&](const Problem& one) { return one.text == error.text; }))
      return error.text;
  }
  return "";
}

}  // namespace

StuckDeletions StuckDeletionsIn(const RunRecord& record, const std::string& service_account,
                                SnapshotStore& snapshots) {
  if (record.converged.empty() || record.observations.views().empty()) return {};
  const Snapshot& end = snapshots.Get(record.converged.back().snapshot());
  StuckDeletions stuck;
  for (const auto& [subject, object] : end.objects) {
    if (!object->is_deleting || MayBeInUse(*object, *record.observations.views().rbegin()))
      continue;
    const Texts own = OwnFinalizersOf(*object, record, snapshots);
    if (own.empty()) continue;
    const auto first =
        absl::c_find_if(record.converged, [&, &uid = object->uid](const auto& point) {
          const Object* then = snapshots.Get(point.snapshot()).FindUid(uid);
          return then != nullptr && then->is_deleting;
        });
    const std::string error = ErrorSince(first->step(), record);
    stuck.push_back({.object = ObjectNamed(object->kind, subject.name_space, object->name),
                     .uid = object->uid,
                     .step = first->step(),
                     .text = absl::StrCat("finalizers [", absl::StrJoin(own, ", "), "]",
                                          error.empty() ? "" : "; ", error)});
  }
  if (stuck.empty() ||
      IsUninstalled(service_account, snapshots.Get(record.initial_snapshot()), end))
    return {};
  absl::c_stable_sort(stuck, [](const auto& a, const auto& b) { return a.step < b.step; });
  return stuck;
}

RunRecord RunBefore(int64_t step, RunRecord run) {
  const auto first = absl::c_find_if(run.writes, [&](const WriteRecord& write) {
    return write.step() + (write.by() == WriteRecord::USER ? 1 : 0) >= step;
  });
  const int64_t end_ns = (first == run.writes.end() ? run.ms : first->ms()) * 1'000'000;
  run.writes.erase(first, run.writes.end());
  std::erase_if(run.converged, [&](const auto& point) { return point.step() >= step; });
  const auto erase = [](auto& list, const auto& is_later) {
    list.erase(std::remove_if(list.begin(), list.end(), is_later), list.end());
  };
  protocol::Observations& observed = run.observations;
  erase(*observed.mutable_views(), [&](const auto& view) { return view.step() >= step; });
  erase(*observed.mutable_refused_requests(),
        [&](const auto& refused) { return refused.first_ns() >= end_ns; });
  for (protocol::LoggedError& error : *observed.mutable_logged_errors()) {
    erase(*error.mutable_streaks(), [&](const protocol::Streak& streak) {
      return !streak.times_ns().empty() && streak.times_ns(0) >= end_ns;
    });
  }
  observed.clear_blocked_step();
  observed.clear_panics();  // They have no time.
  return run;
}

}  // namespace try_
