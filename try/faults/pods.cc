#include "try/faults/pods.h"

#include <algorithm>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "try/faults/action.h"

namespace try_ {
namespace {

using protocol::RunningPod;

std::string PodPatternOf(const Subject& pod) { return absl::StrCat(pod.name_space, "/", pod.name); }

// Returns the number of Pods in each group, without the Pods that the user has created.
std::map<std::string, int> GroupSizesAt(const protocol::Converged& point) {
  std::map<std::string, int> sizes;
  for (const RunningPod& pod : point.running_pods()) {
    if (!pod.is_given()) ++sizes[pod.group()];
  }
  return sizes;
}

// Returns the Pod that a write of the controller or of the cluster creates, or null.
const Object* PodCreatedBy(size_t index, const PlanInput& input) {
  const WriteRecord& write = input.reference.writes[index];
  if (KindOf(write) != "/Pod" || !IsSignificant(write) || write.by() == WriteRecord::USER)
    return nullptr;
  const Snapshot& before = input.snapshots.Get(StateBefore(input.reference, index));
  for (const auto& [subject, object] : input.snapshots.Get(write.snapshot()).objects) {
    if (subject.kind == "Pod" && before.FindUid(object->uid) == nullptr) return object;
  }
  return nullptr;
}

// `creation` is the index of the write that creates the Pod.
bool ControllerAwaits(const Object& pod, size_t creation, const PlanInput& input) {
  const std::vector<WriteRecord>& writes = input.reference.writes;
  bool has_succeeded = false;
  for (size_t i = creation; i < writes.size() && writes[i].step() == writes[creation].step(); ++i) {
    if (!IsSignificant(writes[i])) continue;
    if (has_succeeded && writes[i].by() == WriteRecord::CONTROLLER) return true;
    const Object* now = input.snapshots.Get(writes[i].snapshot()).FindUid(pod.uid);
    has_succeeded |= now != nullptr && now->Text("status.phase") == "Succeeded";
  }
  return false;
}

// Returns whether the Pod runs for some time, and stops before the step converges. A terminating
// Pod counts as stopped, because no fault hits it.
bool RunsForAWhile(const Object& pod, size_t creation, const PlanInput& input) {
  const std::vector<WriteRecord>& writes = input.reference.writes;
  std::optional<int64_t> started_ms;
  for (size_t i = creation; i < writes.size() && writes[i].step() == writes[creation].step(); ++i) {
    if (writes[i].snapshot().empty()) continue;
    const Object* now = input.snapshots.Get(writes[i].snapshot()).FindUid(pod.uid);
    const bool is_running =
        now != nullptr && !now->is_deleting && now->Text("status.phase") == "Running";
    if (started_ms && !is_running) return writes[i].ms() > *started_ms;
    if (!started_ms && is_running) started_ms = writes[i].ms();
  }
  return false;
}

// Returns the init containers that are seen running in the Pod's step, in that order. Sidecars do
// not count.
std::vector<std::string> InitContainersOf(const Object& pod, size_t creation,
                                          const PlanInput& input) {
  const std::vector<WriteRecord>& writes = input.reference.writes;
  std::vector<std::string> names;
  for (size_t i = creation; i < writes.size() && writes[i].step() == writes[creation].step(); ++i) {
    if (KindOf(writes[i]) != "/Pod" || writes[i].snapshot().empty()) continue;
    const Object* now = input.snapshots.Get(writes[i].snapshot()).FindUid(pod.uid);
    if (now == nullptr || now->Text("status.phase") != "Pending") break;
    for (const auto& [path, value] : now->fields) {
      absl::string_view name = path;
      const bool is_running = absl::ConsumePrefix(&name, "status.initContainerStatuses[") &&
                              absl::ConsumeSuffix(&name, "].started") && value.text == "true";
      if (!is_running || absl::c_linear_search(names, name)) continue;
      if (pod.Text(absl::StrCat("spec.initContainers[", name, "].restartPolicy")) != "Always")
        names.emplace_back(name);
    }
  }
  return names;
}

bool IsImage(const std::string& path) { return path.ends_with("].image"); }

// Returns the images of the Pods that were created before `step`.
Texts ImagesBefore(int32_t step, const PlanInput& input) {
  Texts images;
  for (size_t i = 0; i < input.targets.size(); ++i) {
    const Object* pod = input.targets[i].step() < step ? PodCreatedBy(i, input) : nullptr;
    if (pod == nullptr) continue;
    for (const auto& [path, value] : pod->fields) {
      if (IsImage(path)) images.insert(value.text);
    }
  }
  return images;
}

// Returns an image's name without its tag and its digest. A registry's port is no tag.
std::string RepositoryOf(const std::string& image) {
  const size_t last_part = image.substr(0, image.find('@')).rfind('/') + 1;  // 0 without a slash.
  return image.substr(0, image.find_first_of(":@", last_part));
}

// Returns whether a step's `value` selects `image`. The value "db:2" selects "mirror/db:2". The
// value "2" selects "db:2", and also "db:v2-alpine" if one of the `earlier` images is "db:v1".
bool SelectsImage(const std::string& value, const std::string& image, const Texts& earlier) {
  const auto ends_after = [&](const char* separator) { return image.ends_with(separator + value); };
  if (image == value || ends_after(":") || ends_after("/") || ends_after("@")) return true;
  const std::string repository = RepositoryOf(image);
  const bool is_new_version =
      absl::c_any_of(earlier, [&](const auto& one) { return RepositoryOf(one) == repository; });
  return is_new_version && absl::StrContains(image, value);
}

struct RealContainer {
  const Object* pod;
  std::string name;
};

// Returns the containers of one-off Pods that run an image in `state`.
std::vector<RealContainer> RunningWorkIn(const Snapshot& state, const PlanInput& input) {
  const auto& images = input.reference.observations.real_images();
  std::vector<RealContainer> running;
  for (const auto& [subject, pod] : state.objects) {
    if (subject.kind != "Pod" || pod->is_deleting || pod->Text("spec.restartPolicy") == "Always")
      continue;
    for (const auto& [path, value] : pod->fields) {
      absl::string_view name = path;
      const bool is_init = absl::ConsumePrefix(&name, "spec.initContainers[");
      if (!(is_init || absl::ConsumePrefix(&name, "spec.containers[")) ||
          !absl::ConsumeSuffix(&name, "].image") || !std::ranges::contains(images, value.text))
        continue;
      const char* statuses = is_init ? "initContainerStatuses" : "containerStatuses";
      if (pod->Text(absl::StrCat("status.", statuses, "[", name, "].started")) == "true")
        running.push_back({pod, std::string(name)});
    }
  }
  return running;
}

}  // namespace

Faults ForVictims(const Fault& fault, Victims victims,
                  const google::protobuf::RepeatedPtrField<RunningPod>& running,
                  const PlannerOptions& options, SnapshotStore& snapshots) {
  std::map<std::string, const RunningPod*> last_of_group;
  for (const RunningPod& pod : running) last_of_group[pod.group()] = &pod;
  Faults faults;
  std::map<std::string, uint32_t> counts;  // By pattern.
  Texts roles, nodes;
  for (const RunningPod& pod : running) {
    const std::pair<std::string, std::string> name = absl::StrSplit(pod.name(), '/');
    Fault aimed = fault;
    aimed.set_pod(PodPatternOf(snapshots.SubjectOf("Pod", name.first, name.second)));
    aimed.set_pod_index(counts[aimed.pod()]++);
    if (victims == Victims::kRealContainers) {
      for (const std::string& container : pod.containers())
        faults.emplace_back(aimed).set_container(container);
      continue;
    }
    if (pod.is_given()) continue;
    const bool is_first_of_role = roles.insert(pod.group() + pod.role()).second;
    const bool may_be_special =
        is_first_of_role || last_of_group[pod.group()] == &pod || !pod.containers().empty();
    const bool is_victim =
        may_be_special && (victims == Victims::kEachRole || nodes.insert(pod.node()).second);
    if (is_victim || options.thorough) faults.push_back(aimed);
  }
  return faults;
}

bool PodsFailAfter(int32_t step, const RunRecord& reference, const PlannerOptions& options) {
  const bool follows_client = step > 0 && options.client_steps.contains(step - 1);
  std::set<std::pair<std::string, int>> seen;
  for (const protocol::Converged& point : reference.converged) {
    for (const auto& group_and_size : GroupSizesAt(point)) {
      const bool is_new = seen.insert(group_and_size).second;
      if (point.step() == step && (is_new || follows_client || options.thorough)) return true;
    }
  }
  return false;
}

Faults AtIdlePods(const FaultAction& action, Victims victims, const PlanInput& input) {
  // The state of a real container is unknown, so a short fault hits it at every point.
  const bool takes_all_points = input.options.has_images && !action.lasts;
  Faults faults;
  for (const protocol::Converged& point : input.reference.converged) {
    if (!takes_all_points && !PodsFailAfter(point.step(), input.reference, input.options)) continue;
    input.snapshots.Get(point.snapshot());  // Records the generated names.
    const Faults all = ForVictims(action.At(WhileIdle(point.step())), victims, point.running_pods(),
                                  input.options, input.snapshots);
    faults.insert(faults.end(), all.begin(), all.end());
  }
  return faults;
}

Faults AtBusyPods(const FaultAction& action, Victims victims, const PlanInput& input) {
  Faults faults;
  Texts seen;
  size_t turn = victims == Victims::kRealContainers ? 0 : 1;  // Two actions hit different Pods.
  for (const size_t i : SampledOwnWrites(input)) {
    const WriteRecord& write = input.reference.writes[i];
    const Faults all = ForVictims(action.At(AfterWrite(input.targets[i])), victims,
                                  write.running_pods(), input.options, input.snapshots);
    if (all.empty()) continue;
    if (input.options.thorough) {
      faults.insert(faults.end(), all.begin(), all.end());
    } else if (seen.insert(absl::StrCat(write.step(), " ", write.verb(), " ", KindOf(write)))
                   .second) {
      faults.push_back(all[turn++ % all.size()]);
    }
  }
  return faults;
}

std::string OmittedVictims(const PlanInput& input) {
  const auto has_pods = [](const protocol::Converged& point) {
    return !GroupSizesAt(point).empty();
  };
  return absl::c_any_of(input.reference.converged, has_pods) ? "for each Pod at each point" : "";
}

Faults AtOneOffPods(const FaultAction& action, OneOffPods which, const PlanInput& input) {
  Faults faults;
  std::set<Subject> stems;
  for (size_t i = 0; i < input.targets.size(); ++i) {
    const Object* pod = PodCreatedBy(i, input);
    if (pod == nullptr) continue;
    const WriteRecord& write = input.reference.writes[i];
    const bool is_of_job = pod->owner && pod->owner->kind == "Job";
    if (!is_of_job && (which == OneOffPods::kOfAwaitedJobs || !pod->is_one_off)) continue;
    if (which == OneOffPods::kOfAwaitedJobs && !ControllerAwaits(*pod, i, input)) continue;
    if (which == OneOffPods::kRunningForAWhile && !RunsForAWhile(*pod, i, input)) continue;
    const Object* work = is_of_job ? input.snapshots.Get(write.snapshot()).Find(*pod->owner) : pod;
    if (work == nullptr || (!stems.insert(work->stem).second && !input.options.thorough)) continue;
    Fault fault = action.At(BeforeStep(write.step()));
    fault.set_pod(PodPatternOf(input.snapshots.SubjectOf(write)));
    if (!absl::c_linear_search(faults, fault)) faults.push_back(fault);
  }
  return faults;
}

Faults AtInitContainers(const FaultAction& action, const PlanInput& input) {
  Faults faults;
  std::set<Subject> stems;
  for (size_t i = 0; i < input.targets.size(); ++i) {
    const Object* pod = PodCreatedBy(i, input);
    if (pod == nullptr) continue;
    const WriteRecord& write = input.reference.writes[i];
    for (const std::string& container : InitContainersOf(*pod, i, input)) {
      if (!stems.insert(pod->stem).second && !input.options.thorough) break;
      Fault fault = action.At(BeforeStep(write.step()));
      fault.set_pod(PodPatternOf(input.snapshots.SubjectOf(write)));
      fault.set_container(container);
      if (!absl::c_linear_search(faults, fault)) faults.push_back(fault);
    }
  }
  return faults;
}

Faults AtRealWork(const FaultAction& action, const PlanInput& input) {
  if (input.reference.observations.real_images().empty()) return {};
  Faults faults;
  const auto add = [&](const Trigger& trigger, const RealContainer& container) {
    Fault fault = action.At(trigger);
    fault.set_pod(PodPatternOf(container.pod->family));
    fault.set_container(container.name);
    if (!std::ranges::contains(faults, fault)) faults.push_back(std::move(fault));
  };
  std::set<std::pair<Subject, std::string>> seen;
  for (const WriteRecord& write : input.reference.writes) {
    if (KindOf(write) != "/Pod" || !IsFaultTarget(write)) continue;
    for (const RealContainer& one : RunningWorkIn(input.snapshots.Get(write.snapshot()), input)) {
      if (seen.emplace(one.pod->stem, one.name).second || input.options.thorough)
        add(BeforeStep(write.step()), one);
    }
  }
  for (const size_t i : CommitsOfPods(input)) {
    const WriteRecord& commit = input.reference.writes[i];
    for (const RealContainer& one : RunningWorkIn(input.snapshots.Get(commit.snapshot()), input)) {
      if (commit.actor().ends_with(absl::StrCat("/", one.pod->name, "/", one.name)))
        add(AfterWrite(input.targets[i]), one);
    }
  }
  return faults;
}

Faults AtCommitsOfPods(const FaultAction& action, const PlanInput& input) {
  Faults faults;
  for (const size_t i : CommitsOfPods(input)) {
    const WriteRecord& commit = input.reference.writes[i];
    for (const auto& [subject, pod] : input.snapshots.Get(commit.snapshot()).objects) {
      if (pod->kind != "Pod" || !(commit.actor() + "/").contains("/" + pod->name + "/")) continue;
      faults.emplace_back(action.At(AfterWrite(input.targets[i])))
          .set_pod(PodPatternOf(pod->family));
      break;
    }
  }
  return faults;
}

std::optional<NewImage> FirstNewImage(Lifetime lifetime, const protocol::Converged& before,
                                      const PlanInput& input) {
  const int32_t step = before.step() + 1;
  const Texts values =
      ValuesOfStep(step, input.reference, input.snapshots.Get(before.snapshot()), input.snapshots);
  const Texts earlier = ImagesBefore(step, input);
  const auto is_new_image = [&](const auto& field) {
    const std::string& image = field.second.text;
    const auto selects_it = [&](const auto& value) { return SelectsImage(value, image, earlier); };
    return IsImage(field.first) && !earlier.contains(image) && absl::c_any_of(values, selects_it);
  };
  for (size_t i = 0; i < input.targets.size(); ++i) {
    const Object* pod = input.targets[i].step() == step ? PodCreatedBy(i, input) : nullptr;
    if (pod == nullptr) continue;
    const bool is_long_running = pod->Text("spec.restartPolicy") == "Always";
    if (is_long_running != (lifetime == Lifetime::kLongRunning)) continue;
    const auto field = absl::c_find_if(pod->fields, is_new_image);
    if (field == pod->fields.end()) continue;
    return NewImage{.pod = PodPatternOf(input.snapshots.SubjectOf(input.reference.writes[i])),
                    .image = field->second.text};
  }
  return std::nullopt;
}

bool EditStopsPod(const protocol::Converged& before, const RunRecord& reference) {
  bool deletes_pod = false, is_edit = false;
  for (const WriteRecord& write : reference.writes) {
    if (write.by() == WriteRecord::USER && write.step() == before.step())
      is_edit = write.verb() == "apply" || write.verb() == "patch";
    if (write.step() != before.step() + 1 || write.verb() != "delete" || KindOf(write) != "/Pod")
      continue;
    const std::string name = write.namespace_() + "/" + write.name();
    deletes_pod |=
        absl::c_any_of(before.running_pods(), [&](const auto& pod) { return pod.name() == name; });
  }
  return is_edit && deletes_pod;
}

std::set<int32_t> StepsWithNewPods(const PlanInput& input) {
  std::set<int32_t> steps;
  for (size_t i = 0; i < input.targets.size(); ++i) {
    if (PodCreatedBy(i, input) != nullptr) steps.insert(input.reference.writes[i].step());
  }
  return steps;
}

}  // namespace try_
