#include "sim/users/cluster_restore.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/kube/kubelet.h"
#include "sim/ptah/database.h"
#include "sim/users/administrator.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

// Makes the next commit of an Apply of a resource of `kind`. Returns false if there is none.
bool CommitNext(api::Kind kind, const Content& content, Database& database) {
  if (content.is_unparsable) return false;
  if (kind == api::Kind::kPtahSchema) {
    if (IsDeclared(database) || database.in_force == content.schema_fails_at) return false;
    ++database.in_force;
    return true;
  }
  const std::vector<int32_t> pending = PendingFiles(database);
  if (pending.empty()) return false;
  Database::File& file = database.files[pending.front()];
  const int32_t fails_at = content.FailsAt(file.version);
  if (file.transactional ? fails_at >= 0 : fails_at == file.committed) return false;
  file.recorded = file.transactional || file.committed == file.statements;
  file.dirty = !file.recorded;
  file.committed = file.recorded ? file.statements : file.committed + 1;
  return true;
}

void RunLostApply(const Entry& resource, int32_t commits, World& world) {
  const api::Kind kind = resource.object->key.kind;
  const Content content = WantedContent(world, *resource.object);
  Database& database = world.truth.databases.front().Edit();
  for (int32_t done = 0; done < commits; ++done) CommitNext(kind, content, database);
  database.last_changed_by = "an Apply lost in a restore";
}

}  // namespace

void OfferClusterRestores(const KubeContext& context, const World& world,
                          std::vector<WorldStep>& steps) {
  if (!context.rules.cluster_restores) return;
  const Database& database = *world.truth.databases.front();
  if (!database.last_changed_by.empty() || database.changed_by_hand || database.orphan) return;
  for (const api::Kind kind : {api::Kind::kPtahSchema, api::Kind::kPtahMigration}) {
    ForEachOfKind(world, kind, [&](const Entry& resource) {
      const api::Key& key = resource.object->key;
      Database ahead = database;
      const Content content = WantedContent(world, *resource.object);
      for (int32_t commits = 1; CommitNext(kind, content, ahead); ++commits) {
        OfferStep(steps, {.action = RestoreStep{commits}, .target = key, .cost = 1},
                  absl::StrCat("back up the cluster, apply ", api::ShortName(key), " up to commit ",
                               commits, ", restore the backup"));
      }
      return true;
    });
  }
}

void RestoreCluster(const KubeContext& context, World& world, const WorldStep& step) {
  std::vector<std::string> running;
  for (const Cow<PodRun>& run : world.runs) {
    if (run->state != RunState::kEnded) running.push_back(run->pod_uid);
  }
  for (const std::string& uid : running) {
    EndContainer(context, world, uid,
                 {.cause = ExitCause::kKilled, .output = Output::kNone, .disturbed = true});
  }
  world.in_flight.clear();
  for (Process& process : world.processes) {
    if (!process.running) continue;
    RestartProcess(world, process);
    process.cache = nullptr;
  }
  RunLostApply(*world.Find(step.target), step.As<RestoreStep>().commits, world);
  world.truth.apply_claims = std::max(world.truth.apply_claims, 1);
}

}  // namespace sim
