#include "operator/runtime/work_queue.h"

#include <gtest/gtest.h>

#include "operator/runtime/system.h"

namespace ptah::runtime {
namespace {

api::Key Named(const char* name) { return {api::Kind::kPtahSchema, "app", name}; }

TEST(WorkQueueTest, KeepsEachKeyOnceAtItsEarliestTime) {
  WorkQueue queue;
  queue.Add(Named("a"), 60'000);
  for (const char* name : {"b", "a", "b", "c"}) queue.Add(Named(name));
  for (const char* name : {"b", "a", "c"}) EXPECT_EQ(queue.Take()->name, name);
}

TEST(WorkQueueTest, EventDuringAPassPrecedesItsRequeue) {
  WorkQueue queue;
  queue.Add(Named("a"));
  const api::Key running = *queue.Take();
  queue.Add(running);
  queue.Add(Named("b"));
  queue.Finish(running, api::PassResult::After(60'000));
  EXPECT_EQ(queue.Take()->name, "a");
  queue.Close();
  EXPECT_FALSE(queue.Take().has_value());
}

TEST(WorkQueueTest, NoEventShortensRetryAfter) {
  WorkQueue queue;
  const int64_t started_ms = MonotonicMs();
  queue.Finish(Named("a"), absl::UnavailableError(""), /*retry_after_ms=*/100);
  queue.Add(Named("a"));
  EXPECT_EQ(queue.Take()->name, "a");
  EXPECT_GE(MonotonicMs() - started_ms, 100);
}

TEST(WorkQueueTest, BacksOffUntilAPassSucceeds) {
  const api::PassResult failed = absl::UnavailableError("");
  WorkQueue queue;
  const int64_t started_ms = MonotonicMs();
  for (int i = 0; i < 4; ++i) {
    queue.Finish(Named("a"), failed);
    queue.Take();
  }
  EXPECT_GE(MonotonicMs() - started_ms, 5 + 10 + 20 + 40);
  queue.Finish(Named("a"), api::PassResult::Done());
  queue.Finish(Named("a"), failed);
  queue.Add(Named("b"), 6);
  EXPECT_EQ(queue.Take()->name, "a");
  EXPECT_EQ(BackoffMs(1000), 30'000);
}

}  // namespace

}  // namespace ptah::runtime
