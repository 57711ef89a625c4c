#include "try/oracles/experiments/leftovers.h"

#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "try/oracles/checks/state.h"
#include "try/oracles/reference/readiness.h"
#include "try/state/entries.h"
#include "try/state/positions.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// `object` may be null.
std::set<ObjectPart> PartsOfObject(const Object* object) {
  std::set<ObjectPart> parts;
  if (object == nullptr) return parts;
  for (const auto& [path, value] : object->fields) {
    if (path.ends_with(kOrderField)) continue;
    if (const size_t item = path.find("[#"); item != std::string::npos) {
      const std::string whole = path.substr(0, path.find(']', item) + 1);
      parts.insert({path.substr(0, item), ValueAt(*object, whole), /*is_item=*/true});
    } else if (value.type == protocol::Facts::Field::LIST) {
      for (const absl::string_view line : absl::StrSplit(value.text, '\n'))
        parts.insert({path, std::string(line), /*is_item=*/true});
    } else {
      parts.insert({path, value.text});
    }
  }
  return parts;
}

// A field counts whatever its value.
bool HasPart(const Object* object, const ObjectPart& part) {
  if (object == nullptr) return false;
  return part.is_item ? PartsOfObject(object).contains(part) : object->fields.contains(part.path);
}

// A lock outlasts its holder, and data is kept on purpose.
bool MayOutlastItsOwner(const Object& object) {
  return IsOneOf(object.kind, {"Lease", "PersistentVolumeClaim", "PersistentVolume"});
}

bool RunsPods(const std::string& kind) {
  return ManagesPods(kind) || IsOneOf(kind, {"Pod", "CronJob"});
}

// A write of the run, and the states around it.
struct ObservedWrite {
  const WriteRecord& record;
  const Snapshot& before;
  const Snapshot& after;
  std::optional<size_t> index;  // In the reference run, unless it follows a restart.

  bool IsTo(const Object& object) const {
    return record.name() == object.name && after.FindUid(object.uid) != nullptr &&
           object.kind.starts_with(record.kind());
  }
  bool is_request() const { return record.by() == WriteRecord::USER; }
  int64_t step() const { return record.step() + (is_request() ? 1 : 0); }
};

// The states after a deletion.
struct Deletion {
  std::string title;       // Of the deleted resources.
  const Snapshot& state;   // In the reference run.
  const Snapshot& wanted;  // In a run in which the controller never sees them.
  // If other resources remain: a direct creation of all of them, before the deletion. The rest may
  // be a trace of their own earlier steps.
  const Snapshot* with_resource;
};

class DeletionExaminer {
 public:
  DeletionExaminer(const RunRecord& usual, Alternatives& alternatives, SnapshotStore& snapshots)
      : usual_(usual), alternatives_(alternatives), snapshots_(snapshots) {
    const size_t usual_writes = WritesUntilRestart(usual, 0);
    for (size_t at = 0; at < usual.writes.size(); ++at) {
      const WriteRecord& write = usual.writes[at];
      if (write.snapshot().empty() || (!write.changed() && write.by() != WriteRecord::USER))
        continue;
      const bool is_of_reference = usual.request.faults.empty() || at < usual_writes;
      writes_.push_back({write, snapshots.Get(StateBefore(usual, at)),
                         snapshots.Get(write.snapshot()),
                         is_of_reference ? std::optional(at) : std::nullopt});
    }
    const auto& views = usual.observations.views();
    for (const protocol::Converged& point : usual.converged) {
      if (const int view = point.view(); view < views.size()) views_[point.step()] = &views[view];
    }
  }

  DeletionFindings Examine(size_t steps_max) && {
    size_t examined = 0;
    for (const auto& [step, view] : views_) {
      if (!views_.contains(step - 1) || !HasRequest(step, IsDeletion)) continue;
      if (examined++ == steps_max) {
        found_.first_omitted = step;
        break;
      }
      ExamineStep(step);
    }
    return std::move(found_);
  }

 private:
  static bool IsDeletion(const ObservedWrite& write) { return write.record.verb() == "delete"; }

  bool HasRequest(int64_t step, absl::FunctionRef<bool(const ObservedWrite&)> fits) const {
    return absl::c_any_of(writes_, [&](const ObservedWrite& write) {
      return write.is_request() && write.step() == step && fits(write);
    });
  }

  void ExamineStep(int64_t step) {
    std::set<Subject> deleted;
    for (const protocol::ObjectView& object : views_.at(step - 1)->objects()) {
      if (IsSample(object)) deleted.insert(SubjectOf(object));
    }
    bool has_others = false;
    for (const protocol::ObjectView& object : views_.at(step)->objects()) {
      if (!IsSample(object)) continue;
      if (object.is_terminating()) return;
      deleted.erase(SubjectOf(object));
      has_others = true;
    }
    if (deleted.empty()) return;
    const Snapshot* wanted = DirectState(step, {});
    if (wanted == nullptr) wanted = DirectState(step, deleted);  // An edit may need a webhook.
    const Snapshot* with_resource = has_others ? DirectState(step - 1, {}) : nullptr;
    if (wanted == nullptr || (has_others && with_resource == nullptr)) {
      found_.notes.push_back(absl::StrCat(
          "step ", step, " is not checked for leftovers, because the steps need the controller"));
      return;
    }
    const auto title = [](std::string* text, const Subject& one) { *text += TitleOf(one); };
    const Deletion deletion = {absl::StrJoin(deleted, " and ", title),
                               *StateAfter(step, usual_, snapshots_), *wanted, with_resource};
    Leftovers& leftovers = found_.leftovers.emplace_back(Leftovers{step, step});
    while (views_.contains(leftovers.last + 1) &&
           !HasRequest(leftovers.last + 1, std::not_fn(IsDeletion)))
      ++leftovers.last;
    AddObjects(deletion, leftovers);
    AddParts(deletion, leftovers);
    AddEntries(deletion, leftovers);
  }

  // Returns the state of a run in which the controller first starts after `step`, or null. It
  // omits the steps that need the controller's work, and those that only edit `unwanted` objects.
  const Snapshot* DirectState(int64_t step, const std::set<Subject>& unwanted) {
    if (step == 0) return StateAfter(0, usual_, snapshots_);
    const auto is_needed = [&](const ObservedWrite& write) {
      if (write.record.verb() == "run") return false;
      const Subject subject = snapshots_.SubjectOf(write.record);
      const Object* object = write.before.Find(subject);
      if (object == nullptr) return true;
      const ObservedWrite* creation = CreationOf(*object);
      return (creation == nullptr || creation->is_request()) &&
             (IsDeletion(write) || !unwanted.contains(subject));
    };
    std::vector<int32_t> omitted;
    for (int32_t earlier = 1; earlier <= step; ++earlier) {
      const bool has_request = HasRequest(earlier, [](const ObservedWrite&) { return true; });
      if (has_request && !HasRequest(earlier, is_needed)) omitted.push_back(earlier);
    }
    const RunRecord* run =
        alternatives_.StartedAfter(step, omitted, EarlyEndFor(step, views_.rbegin()->first));
    return run ? StateAfter(step, *run, snapshots_) : nullptr;
  }

  // Returns null for an initial object.
  const ObservedWrite* CreationOf(const Object& object) const {
    const auto write = absl::c_find_if(writes_, [&](const ObservedWrite& one) {
      return one.after.FindUid(object.uid) != nullptr && one.before.FindUid(object.uid) == nullptr;
    });
    return write == writes_.end() ? nullptr : &*write;
  }

  // Returns the last write up to `step` that has added the part, or null.
  const ObservedWrite* AdditionOf(const ObjectPart& part, const Object& object,
                                  int64_t step) const {
    const ObservedWrite* last = nullptr;
    for (const ObservedWrite& write : writes_) {
      if (write.step() <= step && write.IsTo(object) &&
          HasPart(write.after.FindUid(object.uid), part) &&
          !HasPart(write.before.FindUid(object.uid), part))
        last = &write;
    }
    return last;
  }

  // `what` describes the leftover.
  void Report(Difference one, const std::string& what, const Deletion& deletion) {
    one.kind = CheckKind::kLeftover;
    one.found = absl::StrCat("a run without ", deletion.title, " lacks ", what);
    one.step = found_.leftovers.back().first;
    one.requirement = "The deletion of a resource undoes its creation.";
    if (FindAlike(found_.differences, one) == nullptr) found_.differences.push_back(std::move(one));
  }

  void AddObjects(const Deletion& deletion, Leftovers& leftovers) {
    std::map<Subject, const ObservedWrite*> extra;
    for (const auto& [subject, object] : deletion.state.objects) {
      if (subject == ExternalState() || deletion.wanted.Find(subject) != nullptr ||
          MayOutlastItsOwner(*object) || object->is_deleting)
        continue;
      if (deletion.with_resource != nullptr && deletion.with_resource->Find(subject) == nullptr)
        continue;
      const ObservedWrite* creation = CreationOf(*object);
      if (creation != nullptr && !creation->is_request()) extra[subject] = creation;
    }
    for (const auto& [subject, creation] : extra) {
      const Object& object = *deletion.state.Find(subject);
      leftovers.objects.insert(object.family);
      const bool has_owner = !deletion.state.OwnersOf(object).empty();
      const bool follows_other = creation->record.by() == WriteRecord::CLUSTER
                                     ? has_owner || !RunsPods(object.kind)
                                     : has_owner && extra.contains(object.owner.value());
      if (follows_other) continue;
      const bool is_own = creation->record.by() == WriteRecord::CONTROLLER;
      Report({.object = object.family,
              .owner = object.owner,
              .stem = object.stem,
              .write = is_own ? creation->index : std::nullopt},
             "it", deletion);
    }
  }

  void AddParts(const Deletion& deletion, Leftovers& leftovers) {
    for (const auto& [subject, object] : deletion.state.objects) {
      const Object* wanted = deletion.wanted.Find(subject);
      if (subject == ExternalState() || wanted == nullptr || MayOutlastItsOwner(*object) ||
          wanted->hash == object->hash)
        continue;
      for (const ObjectPart& part : PartsOfObject(object)) {
        if (HasPart(wanted, part)) continue;
        if (deletion.with_resource != nullptr &&
            !HasPart(deletion.with_resource->Find(subject), part))
          continue;
        const ObservedWrite* write = AdditionOf(part, *object, leftovers.first);
        if (write == nullptr || write->record.by() != WriteRecord::CONTROLLER) continue;
        leftovers.parts[subject].insert(part);
        const std::string field =
            part.is_item ? part.path : ItemOrField(part.path, *object, *wanted);
        const std::string value = part.is_item ? part.value : ValueAt(*object, field);
        Report({.object = subject,
                .field = field,
                .owner = object->owner,
                .stem = object->stem,
                .write = write->index},
               HoldsSecretValues(object->kind, field) ? "it" : value, deletion);
      }
    }
  }

  void AddEntries(const Deletion& deletion, Leftovers& leftovers) {
    leftovers.entries = EntriesOnlyIn(deletion.state, deletion.wanted);
    if (deletion.with_resource != nullptr) {
      const Texts caused = EntriesOnlyIn(*deletion.with_resource, deletion.wanted);
      std::erase_if(leftovers.entries, [&](const auto& path) { return !caused.contains(path); });
    }
    for (const std::string& path : RecordsAmong(leftovers.entries)) {
      Report({.object = ExternalState(),
              .field = path,
              .entry_name = OwnNameOf(AnonymousEntryOf(path), deletion.state)},
             "it", deletion);
    }
  }

  const RunRecord& usual_;
  Alternatives& alternatives_;
  SnapshotStore& snapshots_;
  std::vector<ObservedWrite> writes_;  // The user's, and those that change something.
  std::map<int64_t, const protocol::ClusterView*> views_;  // The last one of each step.
  DeletionFindings found_;
};

}  // namespace

bool Leftovers::Explain(const Difference& one, const Stage& expected, const Stage& found) const {
  using enum CheckKind;
  const bool is_loss = one.kind == kDeleted || one.kind == kReplaced;
  if (found.last < first || (is_loss ? found.first : found.last) > last) return false;
  if (is_loss || one.kind == kMissing) {
    if (objects.contains(FamilyOf(one.object))) return true;
    if (one.object == ExternalState()) {
      return absl::c_any_of(entries, [&](const std::string& entry) {
        return IsWithin(GenericPath(one.field), GenericPath(entry));
      });
    }
  }
  const bool is_about_field = one.kind == kField || one.kind == kOrder || one.kind == kReplaced;
  if (!is_about_field || !parts.contains(one.object)) return false;
  const std::string path =
      one.field.substr(0, std::min(one.field.find("[#"), one.field.find("[]")));
  std::vector<ObjectPart> changed;
  absl::c_set_symmetric_difference(PartsOfObject(expected.state->Find(one.object)),
                                   PartsOfObject(found.state->Find(one.object)),
                                   std::back_inserter(changed));
  std::erase_if(changed, [&](const ObjectPart& part) { return !IsWithin(part.path, path); });
  return !changed.empty() && absl::c_includes(parts.at(one.object), changed);
}

DeletionFindings ExamineDeletions(const RunRecord& usual, size_t steps_max,
                                  Alternatives& alternatives, SnapshotStore& snapshots) {
  return DeletionExaminer(usual, alternatives, snapshots).Examine(steps_max);
}

int GravityOfLeftover(const Difference& one) {
  enum : uint8_t { kSetting, kWorkload, kObject, kLabel, kStatus, kAnnotation };
  if (one.object == ExternalState()) return kObject;
  if (one.field.empty()) return RunsPods(one.object.kind) ? kWorkload : kObject;
  if (IsWithin(one.field, "metadata.annotations")) return kAnnotation;
  if (IsWithin(one.field, "metadata.labels")) return kLabel;
  return IsInStatus(one) ? kStatus : kSetting;
}

}  // namespace try_
