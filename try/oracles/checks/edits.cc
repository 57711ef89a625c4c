#include "try/oracles/checks/edits.h"

#include <algorithm>
#include <array>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "nlohmann/json.hpp"
#include "try/oracles/checks/failure.h"
#include "try/oracles/checks/state.h"
#include "try/oracles/reference/readiness.h"
#include "try/oracles/trace.h"
#include "try/state/entries.h"
#include "try/state/mask.h"
#include "try/state/positions.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using enum CheckKind;
using protocol::ClusterView;
using protocol::ObjectView;

bool MayDependOnPath(const Difference& one, const Object& object) {
  return IsInStatus(one) || object.is_one_off ||
         IsWithin(GenericPath(one.field), "spec.volumeClaimTemplates") ||
         IsOneOf(object.kind,
                 {"Job", "PersistentVolumeClaim", "ControllerRevision", "ReplicaSet", "Lease"});
}

// A digest that covers the sample's UID is constant for the reference run's sample, and masked for
// any other creation.
bool DiffersOnlyByMask(const Difference& one) {
  const auto covers = [](const std::string& masked, const std::string& plain) {
    return masked.contains(kRandom) && !plain.empty() && !plain.contains(kRandom) &&
           MatchesGlob(absl::StrReplaceAll(masked, {{kRandom, "*"}}), plain);
  };
  return one.kind == kField && (covers(one.expected, one.found) || covers(one.found, one.expected));
}

bool IsWithinAny(const std::string& path, std::initializer_list<const char*> parents) {
  return std::ranges::any_of(parents, [&](const char* parent) { return IsWithin(path, parent); });
}

// Returns whether the API server accepts an update of the field.
bool IsMutable(const Object& object, const std::string& path) {
  if (IsWithin(path, "metadata")) return true;
  if (object.kind == "StatefulSet") {
    return IsWithinAny(
        path, {"spec.replicas", "spec.template", "spec.updateStrategy", "spec.minReadySeconds",
               "spec.ordinals", "spec.persistentVolumeClaimRetentionPolicy"});
  }
  if (object.kind == "Pod") return path.ends_with("].image");
  if (ManagesPods(object.kind)) return !IsWithin(path, "spec.selector");
  if (object.kind == "Service") {
    return !IsWithinAny(
        path, {"spec.clusterIP", "spec.clusterIPs", "spec.ipFamilies", "spec.loadBalancerClass"});
  }
  if (IsOneOf(object.kind, {"ConfigMap", "Secret"}))
    return object.Text("immutable") != "true" && path != "type";
  return !IsWithin(path, "roleRef") && !IsOneOf(object.kind, {"StorageClass", "PersistentVolume"});
}

// Returns the samples whose spec the step of `edited` changes.
std::vector<const ObjectView*> EditedSamples(const StepEnd& edited) {
  const ClusterView& before = *StepEnd{edited.run, edited.step - 1}.view();
  std::vector<const ObjectView*> samples;
  for (const ObjectView& object : edited.view()->objects()) {
    const ObjectView* old = IsSample(object) ? SameObjectIn(before, object) : nullptr;
    if (old != nullptr && old->spec() != object.spec()) samples.push_back(&object);
  }
  return samples;
}

bool ClaimsSuccess(const ObjectView& sample, const StepEnd& end, SnapshotStore& snapshots) {
  if (SuccessConditionOf(sample) != nullptr) return StatesSuccess(sample);
  const Object* object = end.StateIn(snapshots)->Find(SubjectOf(sample));
  const ClusterView& view = *end.view();
  const bool meets_expectations =
      !view.met().empty() ||
      (!view.final_expectations().empty() &&
       std::ranges::all_of(view.final_expectations(), &protocol::InvariantResult::holds));
  return meets_expectations && view.unmet().empty() && object != nullptr &&
         object->Text("status.observedGeneration") != "outdated";
}

// Returns the words for a problem that the status has.
Texts ProblemWordsOf(const ObjectView& sample) {
  static constexpr std::array kStems = {"cannot",  "degraded", "denied",    "error",
                                        "fail",    "forbid",   "immutable", "invalid",
                                        "ignored", "refus",    "reject",    "supported"};
  std::string text = sample.status();
  for (const protocol::Condition& one : sample.conditions())
    absl::StrAppend(&text, one.status() == "True" ? one.type() : "", one.reason(), one.message());
  absl::AsciiStrToLower(&text);
  Texts words;
  for (const char* stem : kStems) {
    if (text.contains(stem)) words.insert(stem);
  }
  return words;
}

bool ReportsProblem(const ObjectView& edited, const ObjectView& direct) {
  const auto is_opposite = [&](const protocol::Condition& one) {
    return std::ranges::any_of(direct.conditions(), [&](const protocol::Condition& other) {
      return other.type() == one.type() && other.status() != one.status();
    });
  };
  return std::ranges::any_of(edited.conditions(), is_opposite) ||
         !std::ranges::includes(ProblemWordsOf(direct), ProblemWordsOf(edited));
}

// Returns whether a field that applies only at creation has changed since `old`, which may be null.
bool ChangesCreationField(const ObjectView* old, const ObjectView& sample, const Texts& fields) {
  if (old == nullptr) return false;
  const auto parsed = [](const std::string& spec) {
    return nlohmann::json::parse(spec, nullptr, /*allow_exceptions=*/false);
  };
  for (const auto& change : nlohmann::json::diff(parsed(old->spec()), parsed(sample.spec()))) {
    const std::string path = absl::StrCat(
        sample.kind(), " spec", absl::StrReplaceAll(change.value("path", ""), {{"/", "."}}));
    const auto overlaps = [&](const std::string& field) {
      const bool is_whole = change.value("op", "") != "replace";
      const std::string key = absl::StrCat("\"", field.substr(field.rfind('.') + 1), "\":");
      return IsWithin(path, field) || (is_whole && IsWithin(field, path) &&
                                       (old->spec().contains(key) || sample.spec().contains(key)));
    };
    if (std::ranges::any_of(fields, overlaps)) return true;
  }
  return false;
}

// Others write labels and annotations too, so a controller may leave a key alone. A key that the
// spec lacks is the controller's own record, such as a digest.
bool IsRequestedEntry(const Difference& one, const std::vector<const ObjectView*>& samples) {
  const size_t map = std::max(one.field.rfind("metadata.labels.") + 1,
                              one.field.rfind("metadata.annotations.") + 1);
  if (map == 0 || one.expected.empty()) return false;
  const std::string entry = one.field.substr(one.field.find('.', map + sizeof "metadata") + 1);
  const std::string key = absl::StrCat("\"", absl::StrReplaceAll(entry, {{"\\.", "."}}), "\":");
  return std::ranges::any_of(
      samples, [&](const ObjectView* sample) { return sample->spec().contains(key); });
}

// A controller may keep data, and the earlier versions of a configuration.
bool MayBeKept(const Object& extra, const Snapshot& direct) {
  if (extra.kind != "ConfigMap") return IsOneOf(extra.kind, {"Secret", "Namespace"});
  return std::ranges::any_of(direct.objects,
                             [&](const auto& other) { return other.second->stem == extra.stem; });
}

}  // namespace

const Snapshot* StepEnd::StateIn(SnapshotStore& snapshots) const {
  const protocol::Converged* point = LastPointAfter(step, run);
  return point == nullptr ? nullptr : &snapshots.Get(point->snapshot());
}

const ClusterView* StepEnd::view() const {
  const protocol::Converged* point = LastPointAfter(step, run);
  const auto& views = run.observations.views();
  if (point == nullptr) return nullptr;
  const int at = static_cast<int>(point->view());
  return at < views.size() ? &views[at] : &ClusterView::default_instance();
}

bool IsCreatedByController(const Subject& object, const RunRecord& run, SnapshotStore& snapshots) {
  if (snapshots.Get(run.initial_snapshot()).Find(object) != nullptr) return false;
  for (const WriteRecord& write : run.writes) {
    if (write.changed() && FamilyOf(snapshots.SubjectOf(write)) == FamilyOf(object))
      return write.by() == WriteRecord::CONTROLLER;
  }
  return false;
}

Differences CompareResults(const StepEnd& expected, const StepEnd& found,
                           SnapshotStore& snapshots) {
  const Snapshot *wanted = expected.StateIn(snapshots), *state = found.StateIn(snapshots);
  if (wanted == nullptr || state == nullptr) return {};
  Differences differences;
  for (Difference one : CompareStates(*wanted, *state)) {
    if (one.kind != kMissing && one.kind != kExtra && one.kind != kField) continue;
    const Snapshot& holder = *(one.kind == kMissing ? wanted : state);
    if (one.object == ExternalState()) {
      one.entry_name = OwnNameOf(AnonymousEntryOf(one.field), holder);
    } else {
      const Object& object = *holder.Find(one.object);
      const RunRecord& creator = one.kind == kMissing ? expected.run : found.run;
      if (MayDependOnPath(one, object) || DiffersOnlyByMask(one) ||
          !IsCreatedByController(one.object, creator, snapshots))
        continue;
      one.owner = object.owner;
    }
    differences.push_back(std::move(one));
  }
  return differences;
}

bool IsInMetadata(const Difference& one) {
  return one.field.contains("metadata.labels") || one.field.contains("metadata.annotations");
}

std::pair<std::string, std::string> SidesOf(const Difference& one) {
  if (one.kind == kExtra) return {"exists", "absent"};
  if (one.kind == kMissing) return {"absent", "exists"};
  const Difference shown = Redacted(one);
  return {shown.found.empty() ? "not set" : shown.found,
          shown.expected.empty() ? "not set" : shown.expected};
}

Difference PathDependence(const Difference& one, int64_t step) {
  const auto [edited, direct] = SidesOf(one);
  const CheckKind existence = one.kind == kExtra ? kOnlyAfterEdit : kOnlyIfDirect;
  return {.kind = one.kind == kField ? kPathDependent : existence,
          .object = one.object,
          .field = one.field,
          .found = absl::StrCat("after the edit: ", edited, "; created directly: ", direct),
          .owner = one.owner,
          .step = step,
          .entry_name = one.entry_name};
}

bool EditedAndDirect::IsRefusedByStatus(SnapshotStore& snapshots) const {
  return std::ranges::any_of(EditedSamples(edited), [&](const ObjectView* sample) {
    const ObjectView* fresh = SameObjectIn(*direct.view(), *sample);
    if (fresh == nullptr) return false;
    return ReportsProblem(*sample, *fresh) ||
           (ClaimsSuccess(*fresh, direct, snapshots) && !ClaimsSuccess(*sample, edited, snapshots));
  });
}

bool EditedAndDirect::Ignores(const Difference& one, const Texts& creation_fields,
                              SnapshotStore& snapshots) const {
  const std::vector<const ObjectView*> samples = EditedSamples(edited);
  const auto is_answerable = [&](const ObjectView* sample) {
    const auto changes_creation_field = [&](int64_t since) {
      const ClusterView* view = StepEnd{edited.run, since}.view();
      return view != nullptr &&
             ChangesCreationField(SameObjectIn(*view, *sample), *sample, creation_fields);
    };
    // A webhook or the controller may have stored defaults that follow from the earlier spec.
    const ObjectView* fresh = SameObjectIn(*direct.view(), *sample);
    return fresh != nullptr && fresh->spec() == sample->spec() &&
           ClaimsSuccess(*sample, edited, snapshots) && !changes_creation_field(0) &&
           !changes_creation_field(edited.step - 1);
  };
  if (one.object == ExternalState() || samples.empty() || IsRefusedByStatus(snapshots) ||
      !std::ranges::all_of(samples, is_answerable))
    return false;
  const Object* before = StepEnd{edited.run, edited.step - 1}.StateIn(snapshots)->Find(one.object);
  if (one.kind == kMissing) return before == nullptr;
  if (before == nullptr) return false;
  const Object& after = *edited.StateIn(snapshots)->Find(one.object);
  if (one.kind == kExtra) return !MayBeKept(after, *direct.StateIn(snapshots));
  return ValueAt(*before, one.field) == ValueAt(after, one.field) && IsMutable(after, one.field) &&
         (!IsInMetadata(one) || IsRequestedEntry(one, samples));
}

}  // namespace try_
