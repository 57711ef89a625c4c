#include "sim/users/administrator.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/schema.pb.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

constexpr char kSecondManager[] = "manager-2";
// Those that start another release. The first goes back to the one that scenarios start with.
constexpr const char* kReleases[] = {
    act::kRollBack,        act::kUpgrade,         act::kUpgradePtah,
    act::kUpgradeExecutor, act::kUpgradeProtocol, act::kUpgradeStorage,
    act::kUpgradeState,    act::kReimage,         act::kRebuild};

std::string Pinned(const char* repository, char digit) {
  return absl::StrCat(repository, "@sha256:", std::string(64, digit));
}

bool StartsRelease(absl::string_view what) {
  return std::any_of(std::begin(kReleases), std::end(kReleases),
                     [what](const char* release) { return what == release; });
}

// What the act starts: a manager of its own, which binds nothing by itself.
api::Configuration ReleaseOf(absl::string_view what) {
  api::Configuration release = api::DefaultConfiguration();
  if (what == act::kRollBack) return release;
  release.controller_image = absl::StrCat("registry.example/ptah-operator@", api::DigestOf(what));
  release.controller_revision = std::string(what);
  release.runner_image = Pinned("registry.example/ptah-runner", 'e');
  const auto is_one_of = [&](std::initializer_list<const char*> acts) {
    return std::find(acts.begin(), acts.end(), what) != acts.end();
  };
  if (is_one_of({act::kUpgrade, act::kUpgradeState, act::kUpgradePtah})) {
    release.ptah_version = "1.1.0";
  }
  if (is_one_of({act::kUpgrade, act::kUpgradeState, act::kUpgradeExecutor})) {
    release.executor_image = Pinned("registry.example/ptah", 'f');
  }
  if (is_one_of({act::kUpgradeProtocol})) release.runner_protocol_version += 1;
  if (is_one_of({act::kUpgradeState, act::kUpgradeStorage})) release.controller_state_version += 1;
  if (is_one_of({act::kRebuild})) release.builder_revision += 1;
  return release;
}

// The manager that runs, and will: the last one that was started. There is one.
size_t ManagerOf(const World& world) {
  size_t manager = world.processes.size() - 1;
  while (!world.processes[manager].running) --manager;
  return manager;
}

int CountRunning(const World& world) {
  return static_cast<int>(std::count_if(world.processes.begin(), world.processes.end(),
                                        [](const Process& process) { return process.running; }));
}

// As a process is that has just been started: it knows nothing, and looks at everything.
void Begin(World& world, Process& process) {
  ForgetRefusals(world, process.name);
  process.memory = {};
  process.started_ms = world.now_ms;
  for (Work& work : process.work) {
    work.due = Due{.when = Due::When::kNow};
    work.paused = nullptr;
  }
}

bool IsKnownOperation(const std::string& type) {
  namespace operation = api::operation;
  for (const char* known : {operation::kResolve, operation::kVerify, operation::kObserve,
                            operation::kPlan, operation::kHistory, operation::kApply}) {
    if (type == known) return true;
  }
  return type.empty();
}

int64_t VersionOf(const api::PtahSchemaStatus& status) {
  return std::max({status.execution_binding().controller_state_version(),
                   status.plan().controller_state_version(),
                   status.applied().controller_state_version(),
                   status.pending_observation().plan().controller_state_version()});
}
int64_t VersionOf(const api::PtahMigrationStatus& status) {
  return status.execution_binding().controller_state_version();
}

// Whether a resource holds what no manager of this version can work on.
bool WaitsForANewerManager(const World& world, int64_t version) {
  const auto waits = [&](const auto& status) {
    return VersionOf(status) > version || !IsKnownOperation(status.active_operation().type());
  };
  return std::any_of(world.objects.begin(), world.objects.end(), [&](const Entry& entry) {
    const api::Kind kind = entry.object->key.kind;
    return (kind == api::Kind::kPtahSchema &&
            waits(entry.object->As<api::PtahSchema>().status())) ||
           (kind == api::Kind::kPtahMigration &&
            waits(entry.object->As<api::PtahMigration>().status()));
  });
}

}  // namespace

absl::string_view ReleaseAsked(absl::string_view what) {
  absl::ConsumePrefix(&what, act::kRefused);
  return what;
}

std::optional<api::Configuration> ReleaseStarted(const WorldStep& step) {
  if (step.kind != StepKind::kPerson || !StartsRelease(step.what)) return std::nullopt;
  return ReleaseOf(step.what);
}

void RefuseRelease(WorldStep& step) {
  step.what = absl::StrCat(act::kRefused, step.what);
  step.label = absl::StrCat(step.label, ", which is refused");
}

bool IsRelease(absl::string_view what) {
  return StartsRelease(what) || what == act::kOverlap || what == act::kRollOut ||
         what == act::kRetire || what == act::kInstallCrds;
}

std::vector<api::Configuration> Releases() {
  std::vector<api::Configuration> releases;
  for (const char* what : kReleases) releases.push_back(ReleaseOf(what));
  return releases;
}

void OfferReleases(const ActorContext&, const World& world, std::vector<WorldStep>& steps) {
  const auto add = [&](const char* what, int32_t cost) {
    OfferStep(steps, {.kind = StepKind::kPerson, .what = what, .cost = cost},
              absl::StrCat(what, " the manager"));
  };
  for (const std::string& field : FieldsNotKept(world)) {
    OfferStep(steps,
              {.kind = StepKind::kPerson,
               .what = act::kInstallCrds,
               .target = {api::Kind::kPtahSchema, "", field},
               .may_be_delayed = true},
              absl::StrCat(act::kInstallCrds, " that know ", field));
  }
  const int running = CountRunning(world);
  if (running == 0) return;
  if (running > 1) return add(act::kRetire, 0);
  const api::Configuration& now = *world.processes[ManagerOf(world)].configuration;
  for (const char* what : kReleases) {
    if (PersonHasLeft(world, what) == 0 || ReleaseOf(what) == now) continue;
    const bool helps = what == std::string_view(act::kUpgradeState) &&
                       WaitsForANewerManager(world, now.controller_state_version);
    add(what, helps ? 0 : 1);
  }
  const bool first = world.processes.size() == 1;
  for (const char* what : {act::kOverlap, act::kRollOut}) {
    if (first && PersonHasLeft(world, what) > 0) add(what, 1);
  }
}

void TakeRelease(const ActorContext&, World& world, const WorldStep& step) {
  if (ReleaseAsked(step.what) != step.what) return;  // The release in force goes on.
  // That it was done is all there is to it, and whoever was told that a field is not kept tries
  // again.
  if (step.what == act::kInstallCrds) return WakeParked(world);
  if (step.what == act::kRetire) {
    Process& first = world.processes.front();
    first.running = false;
    first.work.clear();
    return Begin(world, first);
  }
  if (step.what == act::kOverlap || step.what == act::kRollOut) {
    Process second = world.processes[ManagerOf(world)];
    if (step.what == act::kRollOut) {
      second.configuration = Cow<api::Configuration>(ReleaseOf(act::kUpgrade));
    }
    second.name = kSecondManager;
    Begin(world, second);
    world.processes.push_back(std::move(second));
    return;
  }
  Process& manager = world.processes[ManagerOf(world)];
  manager.configuration = Cow<api::Configuration>(ReleaseOf(step.what));
  Begin(world, manager);
}

}  // namespace sim
