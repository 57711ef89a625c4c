#include "operator/conformance/compare.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace conformance {
namespace {

// Fields that the simulator does not model and the lifecycle does not read. Each is the end of a
// path that starts with the kind and omits list indices.
constexpr absl::string_view kNotSimulated[] = {
    ".metadata.resourceVersion",
    ".metadata.managedFields",
    "Pod.metadata.generateName",
    "Pod.metadata.generation",
    "Pod.status.conditions",
    "Pod.status.hostIP",
    "Pod.status.hostIPs",
    "Pod.status.observedGeneration",
    "Pod.status.podIP",
    "Pod.status.podIPs",
    "Pod.status.qosClass",
    "Statuses.allocatedResources",
    "Statuses.containerID",
    "Statuses.image",
    "Statuses.imageID",
    "Statuses.ready",
    "Statuses.resources",
    "Statuses.started",
    "Statuses.state.terminated.startedAt",
    "Job.status.conditions.lastProbeTime",
    "Job.status.conditions.message",
    "Job.status.ready",
    "Job.status.terminating",
    "Job.status.uncountedTerminatedPods",
};

// Fields that only describe the artifact, the plan or a node, in the words of the runner or the
// cluster. They must be present on both sides, but their values differ.
constexpr absl::string_view kDescriptions[] = {
    ".source.artifactType",
    ".source.mediaType",
    ".source.size",
    ".object.resourceVersion",
    "PtahMigrationPlan.spec.migrations.description",
    "PtahMigrationPlan.spec.migrations.transactionMode",
    "PtahSchemaPlan.spec.chunks.size",
    "PtahSchemaPlan.spec.size",
    "PtahSchemaPlanChunk.spec.data",
    "ConfigMap.binaryData.plan",
    "Pod.spec.nodeName",
};

template <size_t size>
bool IsListed(const absl::string_view (&list)[size], absl::string_view path) {
  return std::any_of(list, list + size, [&](auto end) { return absl::EndsWith(path, end); });
}

const Json& MemberOf(const Json& object, const std::string& name) {
  static const Json& null = *new Json();
  const auto found = object.find(name);
  return found == object.end() ? null : *found;
}

// kube-apiserver writes some zero values of a status, which mean the same as absent ones.
bool IsZeroStatus(absl::string_view path, const Json& value) {
  const bool is_zero = value.is_null() || value == 0 || value == false || value == "" ||
                       (value.is_array() && value.empty());
  return is_zero && (absl::StartsWith(path, "Job.status") || absl::StartsWith(path, "Pod.status"));
}

std::string NameOf(const Json& object) {
  const std::string namespace_ = TextAt(object, "/metadata/namespace");
  return absl::StrCat(TextAt(object, "/kind"), " ", namespace_, namespace_.empty() ? "" : "/",
                      TextAt(object, "/metadata/name"));
}

std::string Shown(const Json& value) { return value.is_null() ? "absent" : value.dump(); }

}  // namespace

std::string TextAt(const Json& object, const char* pointer) {
  const Json::json_pointer path(pointer);
  return object.contains(path) && object[path].is_string() ? object[path].get<std::string>() : "";
}

Json MergePatch(const Json& from, const Json& to) {
  if (!from.is_object() || !to.is_object()) return to;
  Json patch = Json::object();
  for (const auto& [name, value] : from.items()) {
    if (!to.contains(name)) patch[name] = nullptr;
  }
  for (const auto& [name, value] : to.items()) {
    if (value != MemberOf(from, name)) patch[name] = MergePatch(MemberOf(from, name), value);
  }
  return patch;
}

std::vector<Difference> Comparison::Compare(const std::vector<Json>& simulated,
                                            const std::vector<Json>& live) {
  std::string all_text;
  for (const Json& object : simulated) all_text += object.dump();
  renaming_.Prune([&](const std::string& word) { return absl::StrContains(all_text, word); });

  std::vector<const Json*> unpaired;
  for (const Json& object : live) unpaired.push_back(&object);
  for (const Json& object : simulated) {
    const std::string name = NameOf(object);
    const auto partner = std::find_if(unpaired.begin(), unpaired.end(), [&](const Json* other) {
      return renaming_.Match(name, NameOf(*other));
    });
    if (partner == unpaired.end()) {
      found_.push_back({name, "present", "absent"});
      continue;
    }
    CompareValues(name + " ", TextAt(object, "/kind"), object, **partner);
    unpaired.erase(partner);
  }
  for (const Json* object : unpaired) found_.push_back({NameOf(*object), "absent", "present"});
  return std::exchange(found_, {});
}

void Comparison::CompareValues(const std::string& subject, const std::string& path,
                               const Json& simulated, const Json& live) {
  if (IsListed(kNotSimulated, path)) return;
  if (IsZeroStatus(path, simulated) && IsZeroStatus(path, live)) return;
  if (IsListed(kDescriptions, path) && !simulated.is_null() && !live.is_null()) {
    descriptions_[simulated] = live;
    return;
  }
  // Empty objects mean nothing at the top level and in a status, but can in a spec.
  const bool may_be_absent =
      std::count(path.begin(), path.end(), '.') == 1 || IsZeroStatus(path, nullptr);
  const auto is_object = [&](const Json& one) {
    return one.is_object() || (one.is_null() && may_be_absent);
  };
  if (is_object(simulated) && is_object(live)) {
    std::set<std::string> names;
    for (const Json* side : {&simulated, &live}) {
      for (const auto& member : side->items()) names.insert(member.key());
    }
    for (const std::string& name : names) {
      CompareValues(absl::StrCat(subject, subject.ends_with(' ') ? "" : ".", name),
                    absl::StrCat(path, ".", name), MemberOf(simulated, name), MemberOf(live, name));
    }
  } else if (simulated.is_array() && live.is_array() && simulated.size() == live.size()) {
    for (size_t at = 0; at < live.size(); ++at) {
      CompareValues(absl::StrCat(subject, "[", at, "]"), path, simulated[at], live[at]);
    }
  } else if (simulated.is_string() && live.is_string()
                 ? !renaming_.Match(simulated.get<std::string>(),
                                    absl::StrReplaceAll(live.get<std::string>(), synonyms_))
                 : simulated != live) {
    found_.push_back({subject, Shown(simulated), Shown(live)});
  }
}

void Comparison::AddSynonym(const std::string& simulated, const std::string& live) {
  if (!simulated.empty() && !live.empty()) synonyms_[live] = simulated;
}

Json Comparison::ToLive(const Json& simulated) {
  return Translate(TextAt(simulated, "/kind"), simulated);
}

Json Comparison::Translate(const std::string& path, const Json& simulated) {
  if (IsListed(kDescriptions, path) && descriptions_.contains(simulated)) {
    return descriptions_[simulated];
  }
  if (simulated.is_string()) return renaming_.ToLive(simulated.get<std::string>());
  Json live = simulated;
  if (!live.is_structured()) return live;
  for (auto& member : live.items()) {
    const std::string inner = live.is_array() ? path : absl::StrCat(path, ".", member.key());
    member.value() = Translate(inner, member.value());
  }
  return live;
}

}  // namespace conformance
