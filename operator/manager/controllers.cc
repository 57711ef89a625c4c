#include "operator/manager/controllers.h"

#include <chrono>
#include <future>
#include <list>
#include <map>
#include <mutex>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lifecycle/dispatch/context.h"
#include "lifecycle/entries.h"
#include "operator/manager/cluster_env.h"
#include "operator/manager/watches.h"
#include "operator/runtime/informer.h"
#include "operator/runtime/system.h"
#include "operator/runtime/work_queue.h"

namespace ptah::manager {
namespace {

constexpr std::chrono::seconds kDrainTime(20);

// Each worker has its own Memory. Two may time the same foreign Lease, which can only delay a
// takeover.
struct Worker {
  std::mutex mutex;  // Held during a call.
  api::Memory memory;
};

// An entry point, and the resources for which it is due.
struct EntryQueue {
  EntryQueue(const api::EntryPoint& entry, Worker& worker) : entry(entry), worker(worker) {}

  const api::EntryPoint& entry;
  Worker& worker;
  runtime::WorkQueue queue;
};

// `noexcept` keeps std::async from hiding the death of a thread.
void RunEntry(Process& process, EntryQueue& work) noexcept {
  const api::Configuration& configuration = process.options.configuration;
  const api::Timing timing;
  ClusterEnv env(process, process.abort);
  api::Client client(env, configuration.user);
  runtime::WorkQueue& queue = work.queue;
  while (const std::optional<api::Key> key = queue.Take()) {
    const std::lock_guard lock(work.worker.mutex);
    const int64_t started_ms = runtime::MonotonicMs();
    env.BeginPass(*key);
    const api::PassResult result =
        work.entry.run({client, work.worker.memory, configuration, timing, process.design}, {*key});
    process.metrics.RecordPass(key->kind, result.status, runtime::MonotonicMs() - started_ms);
    if (!result.status.ok()) {
      const auto log = api::IsConflict(result.status) ? runtime::LogInfo : runtime::LogError;
      log(absl::StrCat(kube::Describe(*key), ": ", result.status.message()));
    }
    queue.Finish(*key, result, env.TakeRetryAfterMs());
  }
}

}  // namespace

absl::Status CheckEntries(const api::Configuration& configuration) {
  for (const api::EntryPoint& entry : lifecycle::Entries()) {
    if (entry.trigger == api::Trigger::kWatch || !entry.IsOn(configuration)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("this manager has no HTTP receiver for \"", entry.name,
                     "\" requests, which only the gate simulates; leave their setting off"));
  }
  return absl::OkStatus();
}

void RunControllers(Process& process) {
  std::map<absl::string_view, Worker> workers;
  std::list<EntryQueue> queues;
  for (const api::EntryPoint& entry : lifecycle::Entries()) {
    if (entry.IsOn(process.options.configuration))
      queues.emplace_back(entry, workers[entry.worker]);
  }
  const auto enqueue = [&](const runtime::Change& change) {
    for (const api::Key& key : TriggeredBy(change, process.cache)) {
      for (EntryQueue& work : queues) {
        if (work.entry.subject == key.kind) work.queue.Add(key);
      }
    }
  };
  std::list<runtime::Informer> informers;
  for (const kube::Collection& collection : WatchedCollections()) {
    informers.emplace_back(process.credentials, process.stop, collection, process.cache, enqueue);
  }
  // A census of an incomplete cache would miss claimants.
  for (const runtime::Informer& informer : informers) informer.AwaitSync();
  if (process.stop.IsSet()) return;

  std::vector<std::future<void>> threads;
  for (EntryQueue& work : queues)
    threads.push_back(std::async(std::launch::async, RunEntry, std::ref(process), std::ref(work)));
  process.metrics.SetLeader(true);
  runtime::LogInfo("controllers started");

  process.stop.Wait();
  for (EntryQueue& work : queues) work.queue.Close();
  runtime::LogInfo("waiting for running passes");
  const auto deadline = std::chrono::steady_clock::now() + kDrainTime;
  for (const std::future<void>& thread : threads) {
    if (thread.wait_until(deadline) == std::future_status::timeout) process.abort.Set();
  }
  process.metrics.SetLeader(false);
}

}  // namespace ptah::manager
