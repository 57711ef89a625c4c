// Runs tasks in forked child processes and delivers their outputs in order.
//
// Children share no state, so a crash affects only one task and the outputs do not depend on the
// degree of parallelism.

#ifndef CLI_GATE_WORKERS_H_
#define CLI_GATE_WORKERS_H_

#include <csignal>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace cli {

using Task = std::function<std::string()>;

// Runs at most `parallel` tasks at once and calls `done(index, output)` for each, in index order.
// `output` is nullopt if the child failed. If `interrupted` is not null and becomes nonzero, kills
// the children and reports nullopt for all unfinished tasks.
void RunTasks(const std::vector<Task>& tasks, int parallel,
              const std::function<void(size_t, const std::optional<std::string>&)>& done,
              const volatile std::sig_atomic_t* interrupted = nullptr);

}  // namespace cli

#endif  // CLI_GATE_WORKERS_H_
