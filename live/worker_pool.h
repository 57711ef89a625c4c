// A pool of sandbox processes that execute runs in parallel.
//
// The search requests one run at a time and blocks on it, while the other workers execute
// prefetched runs. The pool has no threads: it services all sandboxes from inside Open and Run.

#ifndef LIVE_WORKER_POOL_H_
#define LIVE_WORKER_POOL_H_

#include <csignal>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "live/runner.h"
#include "live/sandbox_client.h"

namespace live {

struct WorkerPoolOptions {
  std::vector<std::string> sandbox;  // Program and arguments; the pool appends --directory.
  std::string directory;             // Existing directory for snapshots and logs.
  protocol::OpenRequest open;        // Sent to each sandbox; the pool fills in its command.
  std::vector<std::string> command;  // The controller's program and arguments.
  uint32_t parallel = 2;             // Sandboxes; up to twice as many while some wait for timers.
  int64_t timeout_ms = 30000;        // Time limit for one run, excluding waits for timers.
  // Called when a run is idle and has no workload steps left. Returns how long to wait for the
  // controller's timers, or 0 to finish the run.
  std::function<int64_t(const RunRequest&, const RunRecord&, int64_t waited_ms)> next_wait_ms = {};
  // Returns how long in total a run may wait for timers at this stage while its work is unfinished.
  std::function<int64_t(int32_t steps_left)> unfinished_wait_ms = {};
  // Called after each poll of the sandboxes.
  std::function<void()> on_progress = {};
  // If set, Open and Run return as soon as the flag becomes nonzero.
  const volatile std::sig_atomic_t* interrupted = nullptr;
};

class WorkerPool final : public Runner {
 public:
  explicit WorkerPool(WorkerPoolOptions options);

  // Starts the first sandbox and waits until it is ready. Errors: InvalidArgument for invalid user
  // input; Unavailable if the control plane does not start; Cancelled if interrupted.
  absl::StatusOr<protocol::Opened> Open();

  void Prefetch(const RunRequest& request, uint32_t priority) override;
  const RunRecord* Run(const RunRequest& request) override;

  uint64_t runs_done() const { return runs_done_; }
  uint64_t runs_waiting() const { return queue_.size(); }
  // Returns the requests that are currently executing.
  std::vector<RunRequest> Running() const;

 private:
  using Position = std::pair<uint32_t, uint64_t>;  // Priority, then sequence number.
  struct Job {
    RunRequest request;
    std::optional<Position> position;  // Key in `queue_`; empty once the job has started.
    RunRecord record;
    bool done = false;
    uint32_t failures = 0;
  };
  struct Worker {
    std::unique_ptr<SandboxClient> sandbox;
    bool is_open = false;
    Job* job = nullptr;
    int64_t waited_ms = 0;  // Total wait for the controller's timers in this run.
    int64_t wait_ms = 0;    // Length of the wait in progress, or 0.
    int64_t deadline_ms = 0;
  };

  Job& Enqueue(const RunRequest& request, uint32_t priority);
  void Start(Worker& worker);
  void Grow();
  void AssignJobs();
  void Begin(Worker& worker, Job& job);
  void Poll();
  void Handle(Worker& worker, const protocol::Response& response);
  void HandleIdle(Worker& worker, const protocol::Idle& idle);
  void HandleFailure(Worker& worker, const protocol::Failure& failed);
  void Send(Worker& worker, const protocol::Request& request, int64_t timeout_ms);
  void Finish(Worker& worker);
  void FailJob(Worker& worker, const std::string& reason, bool try_again);
  void Replace(Worker& worker, const std::string& reason);
  bool IsInterrupted() const;

  WorkerPoolOptions options_;
  std::vector<Worker> workers_;
  std::map<RunRequest, Job> jobs_;
  std::map<Position, RunRequest> queue_;
  uint64_t sequence_ = 0;
  uint64_t runs_done_ = 0;
  std::optional<protocol::Opened> opened_;
  std::optional<protocol::Failure> failed_;  // Why a sandbox failed to open.
  uint32_t lost_in_a_row_ = 0;               // Sandboxes lost since one last opened.
};

}  // namespace live

#endif  // LIVE_WORKER_POOL_H_
