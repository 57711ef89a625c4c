#include "operator/manager/controllers.h"

#include <chrono>
#include <future>
#include <list>

#include "absl/strings/str_cat.h"
#include "lifecycle/migration/reconciler.h"
#include "lifecycle/schema/schema_reconciler.h"
#include "operator/manager/cluster_env.h"
#include "operator/manager/watches.h"
#include "operator/runtime/informer.h"
#include "operator/runtime/system.h"
#include "operator/runtime/work_queue.h"

namespace ptah::manager {
namespace {

constexpr std::chrono::seconds kDrainTime(20);

// Each worker has its own Memory. Both may time the same foreign Lease, which can only delay a
// takeover. `noexcept` keeps std::async from hiding the death of a worker.
template <class Reconciler>
void RunWorker(Process& process, runtime::WorkQueue& queue) noexcept {
  const api::Configuration& configuration = process.options.configuration;
  const api::Timing timing;
  ClusterEnv env(process, process.abort);
  api::Client client(env, configuration.user);
  api::Memory memory;
  Reconciler reconciler(client, memory, configuration, timing, process.design);
  while (const std::optional<api::Key> key = queue.Take()) {
    const int64_t started_ms = runtime::MonotonicMs();
    env.BeginPass(*key);
    const api::PassResult result = reconciler.Reconcile(key->namespace_, key->name);
    process.metrics.RecordPass(key->kind, result.status, runtime::MonotonicMs() - started_ms);
    if (!result.status.ok()) {
      const auto log = api::IsConflict(result.status) ? runtime::LogInfo : runtime::LogError;
      log(absl::StrCat(kube::Describe(*key), ": ", result.status.message()));
    }
    queue.Finish(*key, result, env.TakeRetryAfterMs());
  }
}

}  // namespace

void RunControllers(Process& process) {
  runtime::WorkQueue schemas, migrations;
  const auto enqueue = [&](const runtime::Change& change) {
    for (const api::Key& key : TriggeredBy(change, process.cache)) {
      (key.kind == api::Kind::kPtahSchema ? schemas : migrations).Add(key);
    }
  };
  std::list<runtime::Informer> informers;
  for (const kube::Collection& collection : WatchedCollections()) {
    informers.emplace_back(process.credentials, process.stop, collection, process.cache, enqueue);
  }
  // A census of an incomplete cache would miss claimants.
  for (const runtime::Informer& informer : informers) informer.AwaitSync();
  if (process.stop.IsSet()) return;

  const auto start = [&process](auto* worker, runtime::WorkQueue& queue) {
    return std::async(std::launch::async, worker, std::ref(process), std::ref(queue));
  };
  const std::future<void> workers[] = {
      start(&RunWorker<lifecycle::schema::SchemaReconciler>, schemas),
      start(&RunWorker<lifecycle::migration::MigrationReconciler>, migrations)};
  process.metrics.SetLeader(true);
  runtime::LogInfo("controllers started");

  process.stop.Wait();
  schemas.Close();
  migrations.Close();
  runtime::LogInfo("waiting for running passes");
  const auto deadline = std::chrono::steady_clock::now() + kDrainTime;
  for (const std::future<void>& worker : workers) {
    if (worker.wait_until(deadline) == std::future_status::timeout) process.abort.Set();
  }
  process.metrics.SetLeader(false);
}

}  // namespace ptah::manager
