#include "operator/conformance/live_replay.h"

#include <map>
#include <memory>
#include <set>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "lifecycle/dispatch/design.h"
#include "model/scenarios/setup.h"
#include "operator/conformance/cluster.h"
#include "operator/conformance/database.h"
#include "operator/conformance/manager.h"
#include "operator/conformance/mirror.h"
#include "operator/conformance/trace.h"
#include "sim/ptah/database.h"
#include "sim/state/actor.h"
#include "sim/users/administrator.h"

namespace conformance {
namespace {

namespace api = lifecycle::api;

// The artifact reference of every scenario, as a path in the runner's registry.
constexpr char kRepositoryPath[] = "/registry/registry.example/orders/";

// Returns the file name of the manager with a design, or "" if none is built.
std::string ProgramOf(const std::string& design) {
  if (design == lifecycle::dispatch::CurrentDesign().name) return "ptah-manager";
  for (const char* steps : {"mark,create", "create,mark"}) {
    if (design == model::DesignWithExchange(steps)->name) return "ptah-manager-exchanged";
  }
  return "";
}

const sim::Database& DatabaseIn(const sim::World& world) { return *world.truth.databases.front(); }

int32_t LatestRelease(const sim::World& world) {
  return std::max(DatabaseIn(world).schema_release, DatabaseIn(world).migration_release);
}

sim::Content LatestContent(const sim::World& world) {
  return world.truth.registry->ContentOf(
      sim::WithTag(model::kFirstReference, LatestRelease(world), sim::kTagFirst));
}

// Takes the steps of a trace. Errors: as in mirror.h.
class Replayer {
 public:
  // `cluster` must be open.
  Replayer(const Trace& trace, const Installation& installation, Cluster& cluster)
      : trace_(trace),
        installation_(installation),
        cluster_(cluster),
        offset_ms_((cluster.unix_ms() / 1000 + 1 - trace.steps().front().end.now_ms / 1000) * 1000),
        mirror_(cluster, offset_ms_),
        manager_(cluster, mirror_, trace.server()) {}

  absl::Status Take(const Step& step) {
    RETURN_IF_ERROR(cluster_.SetTime(step.end.now_ms + offset_ms_));
    // Setup uses the current design, and the schedule starts with a new process.
    if (step.entry == 0) RETURN_IF_ERROR(Restart(step, step.before));
    RETURN_IF_ERROR(std::visit([&](const auto& action) { return Do(step, action); }, step.action));
    RETURN_IF_ERROR(manager_.Settle());
    RETURN_IF_ERROR(mirror_.Compare(step.end));
    mirror_.IgnoreDropped(step.end, step.after);
    return absl::OkStatus();
  }

  const Manager& manager() const { return manager_; }

 private:
  absl::Status Restart(const Step& step, const sim::World& world) {
    const std::string program = step.entry ? ProgramOf(trace_.design()) : "ptah-manager";
    return manager_.Restart(absl::StrCat(installation_.ptah, "/", program),
                            *world.processes.front().configuration);
  }

  absl::Status Do(const Step& step, const Seeding&) {
    if (&step == &trace_.steps().front()) {
      RETURN_IF_ERROR(mirror_.ExemptRestores());
      RETURN_IF_ERROR(Restart(step, step.end));
    }
    const sim::Database& database = DatabaseIn(step.end);
    RETURN_IF_ERROR(PushLatestRelease(step.end));
    RETURN_IF_ERROR(cluster_.RunSql(StateSql(database, LatestContent(step.end))).status());
    for (const sim::Entry& entry : step.end.objects) {
      const api::Key& key = entry.object->key;
      if (key.kind != api::Kind::kPtahSchema && key.kind != api::Kind::kPtahMigration) continue;
      RETURN_IF_ERROR(mirror_.AddFixture(
          "/api/v1/namespaces", {{"kind", "Namespace"}, {"metadata", {{"name", key.namespace_}}}}));
      RETURN_IF_ERROR(AddSecrets(key.namespace_, database));
    }
    return RepeatRequests(step);
  }

  // Adds the latest release to the registry, unless the registry has it.
  absl::Status PushLatestRelease(const sim::World& world) {
    const int32_t latest = LatestRelease(world);
    if (std::exchange(latest_release_, latest) == latest) return absl::OkStatus();
    const std::string directory = absl::StrCat(installation_.temporary, kRepositoryPath,
                                               sim::WithTag("", latest, sim::kTagFirst), "/");
    for (const auto& [name, content] : ArtifactOf(DatabaseIn(world), LatestContent(world))) {
      RETURN_IF_ERROR(base::WriteFile(directory + name, content));
    }
    return absl::OkStatus();
  }

  // The simulator has no Secrets. These are the ones that model/scenarios/setup.cc refers to.
  absl::Status AddSecrets(const std::string& namespace_, const sim::Database& database) {
    const std::map<std::string, Json> secrets = {
        {database.secret, {{"dsn", "postgresql://postgres@/postgres"}}},
        {"scratch-database", {{"scratch", "unused"}}},
        {"registry-account", {{".dockerconfigjson", "{}"}}}};
    for (const auto& [name, data] : secrets) {
      RETURN_IF_ERROR(
          mirror_.AddFixture(absl::StrCat("/api/v1/namespaces/", namespace_, "/secrets"),
                             {{"kind", "Secret"},
                              {"metadata", {{"namespace", namespace_}, {"name", name}}},
                              {"stringData", data}}));
    }
    return absl::OkStatus();
  }

  absl::Status Do(const Step& step, const Pass& pass) {
    RETURN_IF_ERROR(manager_.RunPass(pass, step.before));
    return pass.crash == Pass::Crash::kNone ? absl::OkStatus() : Restart(step, step.end);
  }

  absl::Status Do(const Step& step, const sim::WorldStep& action) {
    switch (action.kind()) {
      case sim::StepKind::kStartPod:
        return RunControllers({"job", "scheduler", "kubelet"}, step, action.target);
      case sim::StepKind::kFinishJob:
        return RunControllers({"job"}, step, action.target);
      case sim::StepKind::kRun:
      case sim::StepKind::kKillPod:
        if (action.Is(sim::KillPodStep::kEvict)) return RepeatRequests(step);
        RETURN_IF_ERROR(RunControllers({"kubelet"}, step, action.target, PodStub(action)));
        RETURN_IF_ERROR(ReleaseOrphans());
        mirror_.PairErrorMessages(step.end);
        return CompareDatabase(step.end);
      case sim::StepKind::kCollect:
        if (action.Is(sim::CollectStep::kExpiredJob)) {
          RETURN_IF_ERROR(RunControllers({"ttl-after-finished"}, step, action.target));
        }
        RETURN_IF_ERROR(cluster_.RunControllers(
            {"garbagecollector"}, {mirror_.fixtures().begin(), mirror_.fixtures().end()}, ""));
        return ReleaseOrphans();
      case sim::StepKind::kPerson:
      case sim::StepKind::kRival:
        if (sim::ReleaseStarted(action) || action.Is(sim::Act::kReboot)) {
          RETURN_IF_ERROR(Restart(step, step.end));
        }
        RETURN_IF_ERROR(PushLatestRelease(step.end));
        if (DescribeState(DatabaseIn(step.before)) != DescribeState(DatabaseIn(step.end))) {
          const std::string sql = StateSql(DatabaseIn(step.end), LatestContent(step.end));
          RETURN_IF_ERROR(cluster_.RunSql(sql).status());
        }
        return RepeatRequests(step);
      default:  // Take has set the clock, and Manager injects the faults of logs.
        return absl::OkStatus();
    }
  }

  absl::Status RepeatRequests(const Step& step) {
    for (const sim::LoggedWrite& write : step.requests) {
      RETURN_IF_ERROR(mirror_.Repeat(write, step.end));
    }
    return ReleaseOrphans();
  }

  // Lets the Job controller remove its finalizer from the Pods of deleted Jobs.
  absl::Status ReleaseOrphans() { return cluster_.RunControllers({"job"}, FrozenExcept(""), ""); }

  // Runs controllers for one Job or Pod.
  absl::Status RunControllers(const std::vector<std::string>& names, const Step& step,
                              const api::Key& target, const std::string& pod_stub = "") {
    const sim::Handle object = step.before.Find(target)->object;
    const api::ObjectMeta& meta = api::MetaOf(*object->message);
    const std::string job = target.kind == api::Kind::kJob || meta.owner_references().empty()
                                ? meta.uid()
                                : meta.owner_references(0).uid();
    return cluster_.RunControllers(names, FrozenExcept(mirror_.renaming().ToLive(job)), pod_stub);
  }

  // Returns all Jobs and Pods but the Job with UID `job` and its Pods. If that is empty, Pods
  // without a Job are not returned either.
  std::vector<std::string> FrozenExcept(const std::string& job) const {
    std::vector<std::string> frozen;
    for (const auto& [uid, object] : cluster_.objects()) {
      const std::string kind = TextAt(object, "/kind");
      const std::string owner = TextAt(object, "/metadata/ownerReferences/0/uid");
      const bool is_selected = job.empty() ? kind == "Pod" && !cluster_.objects().contains(owner)
                                           : uid == job || owner == job;
      if ((kind == "Job" || kind == "Pod") && !is_selected) frozen.push_back(uid);
    }
    return frozen;
  }

  // Returns the shell command that ends a Pod as `action` does.
  std::string PodStub(const sim::WorldStep& action) const {
    const std::string run =
        absl::StrCat("PTAH_REGISTRY_DIR=", ShellWord(installation_.temporary + "/registry"), " ",
                     ShellWord(installation_.source + "/operator/example/pod"), " ",
                     ShellWord(installation_.ptah + "/ptah-runner"));
    if (action.kind() == sim::StepKind::kRun) return run;
    if (action.As<sim::KillPodStep>().statements == 0 &&
        !action.Is(sim::KillPodStep::kAfterFrame)) {
      return "exit 137";
    }
    const bool keeps_log = action.Is(sim::KillPodStep::kAfterFrame);
    return absl::StrCat("TERMINATION_LOG=/dev/null ", run, keeps_log ? "" : " >/dev/null 2>&1",
                        "; exit 137");
  }

  absl::Status CompareDatabase(const sim::World& world) {
    const std::string simulated = DescribeState(DatabaseIn(world));
    ASSIGN_OR_RETURN(const std::string live, cluster_.RunSql(kDescribeStateSql));
    if (simulated == live) return absl::OkStatus();
    return Diverged({{"the database", simulated, live}});
  }

  const Trace& trace_;
  const Installation& installation_;
  Cluster& cluster_;
  const int64_t offset_ms_;
  Mirror mirror_;
  Manager manager_;
  int32_t latest_release_ = 0;  // In the registry.
};

LiveResult EndedAt(const Step& step, LiveResult::Outcome outcome, absl::string_view explanation,
                   LiveResult result) {
  result.outcome = outcome;
  result.entry = step.entry;
  result.label = step.label;
  result.explanation = std::string(explanation);
  return result;
}

}  // namespace

absl::StatusOr<LiveResult> ReplayLive(const model::LoadedScenario& scenario,
                                      const engine::ScheduleFile& file,
                                      const Installation& installation,
                                      absl::FunctionRef<bool(size_t, size_t)> progress) {
  using Outcome = LiveResult::Outcome;
  ASSIGN_OR_RETURN(const std::unique_ptr<Trace> trace, Trace::Make(scenario, file));
  const std::vector<Step>& steps = trace->steps();
  LiveResult result;
  const std::string limit = ProgramOf(trace->design()).empty()
                                ? "no manager is built with the design " + trace->design()
                                : steps.front().limit;
  if (!limit.empty()) return EndedAt(steps.front(), Outcome::kUnsupported, limit, result);

  Cluster cluster(installation);
  RETURN_IF_ERROR(cluster.Open());
  Replayer replayer(*trace, installation, cluster);
  for (const Step& step : steps) {
    if (!progress(result.steps, steps.size())) return absl::CancelledError("interrupted");
    if (!step.limit.empty()) return EndedAt(step, Outcome::kUnsupported, step.limit, result);
    const absl::Status taken = replayer.Take(step);
    if (absl::IsAborted(taken)) {
      result.manager_log = replayer.manager().LastLogLines();
      return EndedAt(step, Outcome::kDiverges, taken.message(), result);
    }
    RETURN_IF_ERROR(taken);
    ++result.steps;
    if (const auto* pass = std::get_if<Pass>(&step.action)) {
      result.writes += pass->writes.size();
      result.crashes += pass->crash != Pass::Crash::kNone;
    }
  }
  return result;
}

}  // namespace conformance
