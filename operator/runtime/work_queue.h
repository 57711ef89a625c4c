// A queue of resources to reconcile, with delays, deduplication and per-resource back-off.
//
// See: k8s.io/client-go/util/workqueue, docs/internals/design.md#a-requeue-is-a-lower-bound.

#ifndef OPERATOR_RUNTIME_WORK_QUEUE_H_
#define OPERATOR_RUNTIME_WORK_QUEUE_H_

#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>

#include "lifecycle/api/kind.h"
#include "lifecycle/api/reconcile.h"

namespace ptah::runtime {

namespace api = lifecycle::api;

// Returns the delay after a number of consecutive failures: 5 ms after the first, doubling up to
// 30 s. The limit is well below the shortest realm Lease, which only a pass can renew.
int64_t BackoffMs(int failures);

// Any thread may add keys, but only one may take them.
class WorkQueue {
 public:
  // Makes `key` due after the delay, unless it is already due earlier.
  void Add(const api::Key& key, int64_t delay_ms = 0);
  // Blocks until a key is due and removes it. Keys due together leave in the order of their
  // addition. Returns nullopt after Close.
  std::optional<api::Key> Take();
  // Requeues a taken key as its pass requested, or with back-off if the pass failed. Nothing makes
  // the key due within `retry_after_ms`, which has the same limit as the back-off.
  void Finish(const api::Key& key, const api::PassResult& result, int64_t retry_after_ms = 0);
  void Close();

 private:
  using Timeline = std::multimap<int64_t, api::Key>;  // By MonotonicMs.

  std::mutex mutex_;
  std::condition_variable changed_;
  Timeline timeline_;
  std::map<api::Key, Timeline::iterator> queued_;
  bool is_closed_ = false;
  // Used only by the taking thread.
  std::map<api::Key, int> failures_;
  std::map<api::Key, int64_t> not_before_ms_;
};

}  // namespace ptah::runtime

#endif  // OPERATOR_RUNTIME_WORK_QUEUE_H_
