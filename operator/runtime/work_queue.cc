#include "operator/runtime/work_queue.h"

#include <algorithm>
#include <chrono>

#include "operator/runtime/system.h"

namespace ptah::runtime {

namespace {

constexpr int kBackoffMsMax = 30'000;

}  // namespace

int64_t BackoffMs(int failures) {
  return std::min(5 << std::clamp(failures - 1, 0, 20), kBackoffMsMax);
}

void WorkQueue::Add(const api::Key& key, int64_t delay_ms) {
  const std::lock_guard lock(mutex_);
  const int64_t due_ms = MonotonicMs() + delay_ms;
  if (const auto found = queued_.find(key); found != queued_.end()) {
    // Take waits for whole milliseconds, so the key may be due although Take still sleeps.
    if (found->second->first <= due_ms) return changed_.notify_one();
    timeline_.erase(found->second);
  }
  queued_[key] = timeline_.emplace(due_ms, key);
  changed_.notify_one();
}

std::optional<api::Key> WorkQueue::Take() {
  std::unique_lock lock(mutex_);
  while (!is_closed_) {
    if (timeline_.empty()) {
      changed_.wait(lock);
    } else if (const int64_t wait_ms = timeline_.begin()->first - MonotonicMs(); wait_ms > 0) {
      changed_.wait_for(lock, std::chrono::milliseconds(wait_ms));
    } else {
      const api::Key key = timeline_.extract(timeline_.begin()).mapped();
      queued_.erase(key);
      const auto held = not_before_ms_.extract(key);
      if (!held || held.mapped() <= MonotonicMs()) return key;
      queued_[key] = timeline_.emplace(held.mapped(), key);
      not_before_ms_[key] = held.mapped();
    }
  }
  return std::nullopt;
}

void WorkQueue::Finish(const api::Key& key, const api::PassResult& result, int64_t retry_after_ms) {
  if (retry_after_ms > 0)
    not_before_ms_[key] = MonotonicMs() + std::min<int64_t>(retry_after_ms, kBackoffMsMax);
  if (!result.status.ok()) return Add(key, BackoffMs(++failures_[key]));
  failures_.erase(key);
  if (result.requeue_after_ms) Add(key, std::max<int64_t>(*result.requeue_after_ms, 1));
}

void WorkQueue::Close() {
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
  changed_.notify_all();
}

}  // namespace ptah::runtime
