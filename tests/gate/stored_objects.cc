// Prints sample objects of built-in Kubernetes kinds from the simulated clusters, one per line as
// JSON, and one per shape (set of populated fields).
//
//   stored_objects SCENARIO_DIRECTORY
//
// tests/gate/objects_test.py submits them to a real API server.

#include <google/protobuf/message.h>

#include <cstdio>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "engine/explorer.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/kind.h"
#include "model/scenarios/scenario.h"
#include "model/search/explore.h"
#include "model/search/system.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using google::protobuf::Message;

// By shape.
using Objects = std::map<std::string, api::MessagePtr>;

// Returns whether the field's value is part of the shape.
bool IsEnumLike(absl::string_view name) {
  return name == "type" || name == "status" || name == "phase" || name == "restartPolicy";
}

// Adds the paths of the populated fields to `shape`.
void AddShape(const Message& message, const std::string& path, std::set<std::string>* shape) {
  const google::protobuf::Reflection* reflection = message.GetReflection();
  for (const api::Field& field : api::FieldsOf(message.GetDescriptor())) {
    if (!api::IsPresent(message, field)) continue;
    const std::string here = absl::StrCat(path, ".", field.json_name);
    shape->insert(here);
    if (field.shape == api::Shape::kMap) {
      for (const api::MapEntry& entry : api::SortedEntries(message, field)) {
        shape->insert(absl::StrCat(here, "[", *entry.key, "]"));
      }
    } else if (field.shape == api::Shape::kMessage) {
      AddShape(reflection->GetMessage(message, field.descriptor), here, shape);
    } else if (field.shape == api::Shape::kRepeated && field.below != nullptr) {
      const int size = reflection->FieldSize(message, field.descriptor);
      for (int i = 0; i < size; ++i) {
        AddShape(reflection->GetRepeatedMessage(message, field.descriptor, i), here, shape);
      }
    } else if (field.shape == api::Shape::kScalar && IsEnumLike(field.json_name)) {
      shape->insert(absl::StrCat(here, "=", reflection->GetString(message, field.descriptor)));
    }
  }
}

// Wraps an OperatorSystem and collects the objects of every state.
class Watched {
 public:
  using State = OperatorSystem::State;
  using Step = OperatorSystem::Step;

  Watched(OperatorSystem& system, Objects& objects) : system_(system), objects_(objects) {}

  std::vector<State> Initial() { return system_.Initial(); }
  engine::Key128 Key(const State& state) { return system_.Key(state); }
  void Steps(const State& state, std::vector<Step>& steps) { system_.Steps(state, steps); }
  std::string Label(const State& state, const Step& step) { return system_.Label(state, step); }
  std::optional<State> Execute(const State& state, const Step& step, engine::StepRun<State>& run) {
    return system_.Execute(state, step, run);
  }
  engine::StateStatus Check(const State& state, engine::Visit& visit) {
    for (const sim::Entry& entry : state.objects) {
      if (api::IsCustom(entry.object->key.kind) || !seen_.insert(entry.object).second) continue;
      std::set<std::string> shape;
      AddShape(*entry.object->message, api::KindName(entry.object->key.kind), &shape);
      objects_.emplace(absl::StrJoin(shape, "\n"), entry.object->message);
    }
    return system_.Check(state, visit);
  }
  size_t PropertyCount() const { return system_.PropertyCount(); }
  size_t GoalCount() const { return system_.GoalCount(); }

 private:
  OperatorSystem& system_;
  Objects& objects_;
  std::set<sim::Handle> seen_;  // Never iterated.
};

absl::Status Collect(const LoadedScenario& scenario, std::shared_ptr<Caches> caches,
                     Objects& objects) {
  CheckOptions options;
  options.caches = std::move(caches);
  // The gate checks the properties. Only the states matter here.
  options.journal = false;
  options.vary_jobs = false;
  options.search_only = true;
  options.probe = false;
  // A second fault yields no new shapes.
  options.faults_max = 1;
  options.states_max = 300;
  ASSIGN_OR_RETURN(std::unique_ptr<Workbench> bench, Workbench::Make(scenario, options));
  Watched watched(bench->system(), objects);
  engine::Explorer<Watched>(watched, BoundsOf(scenario, options)).Explore();
  return absl::OkStatus();
}

absl::Status CollectAll(const std::string& directory, Objects& objects) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, ScenarioNames(directory));
  ASSIGN_OR_RETURN(const std::vector<LoadedScenario> scenarios, LoadScenarios(directory, names));
  const std::shared_ptr<Caches> caches = MakeCaches();
  for (const LoadedScenario& scenario : scenarios) {
    RETURN_IF_ERROR(Collect(scenario, caches, objects));
  }
  return absl::OkStatus();
}

}  // namespace
}  // namespace model

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  model::Objects objects;
  if (const absl::Status status = model::CollectAll(argv[1], objects); !status.ok()) {
    std::fprintf(stderr, "%s\n", status.ToString().c_str());
    return 2;
  }
  for (const auto& [shape, object] : objects) {
    std::fputs((lifecycle::api::ToJson(*object) + "\n").c_str(), stdout);
  }
  return 0;
}
