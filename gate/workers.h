// Runs tasks in forked child processes.
//
// Children share no state and run one task at a time, so a crash affects only one task.

#ifndef GATE_WORKERS_H_
#define GATE_WORKERS_H_

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace gate {

// A worker keeps its caches for its next task until it has used this much memory.
inline constexpr size_t kWorkerBytes = size_t{580} << 20;

// Returns the number of workers without --parallel: one for each core that this process may use,
// within its memory limit.
int DefaultWorkers();

using Task = std::function<std::string()>;

// Starts the tasks in order, at most `parallel` at once, and calls `done(index, output)` as each
// ends. `output` is nullopt if the child failed. Calls `keep_going`, if it is set, before it starts
// tasks and at least twice a second. If either returns false, kills the children and reports no
// further task.
//
// A child whose peak resident memory is below `reuse_below_bytes` runs further tasks, which see the
// memory of its earlier ones. That must leave room for the task's entry in `bytes_of_tasks`, if it
// has one. By default each task has a new child.
void RunTasks(const std::vector<Task>& tasks, int parallel,
              const std::function<bool(size_t, const std::optional<std::string>&)>& done,
              const std::function<bool()>& keep_going = nullptr, size_t reuse_below_bytes = 0,
              const std::vector<size_t>& bytes_of_tasks = {});

}  // namespace gate

#endif  // GATE_WORKERS_H_
