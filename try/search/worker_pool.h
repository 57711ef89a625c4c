// A pool of sandbox processes that execute runs in parallel.
//
// The search requests one run at a time and blocks on it, while the other workers execute
// prefetched runs. The pool has no threads: it services all sandboxes from inside Open and Run.

#ifndef TRY_SEARCH_WORKER_POOL_H_
#define TRY_SEARCH_WORKER_POOL_H_

#include <csignal>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "try/sandbox/client.h"
#include "try/sandbox/runner.h"

namespace try_ {

// The sandboxes that earlier pools have left. Using one saves the start of an API server.
struct SpareSandboxes {
  std::string directory;  // An existing one for their keys and logs, which outlasts them.
  std::vector<std::unique_ptr<SandboxClient>> idle;
};

struct WorkerPoolOptions {
  std::vector<std::string> sandbox;  // Program and arguments; the pool appends --directory.
  std::string directory;             // Existing directory for snapshots.
  protocol::OpenRequest open;        // Sent to each sandbox. Its campaign must have a process.
  uint32_t parallel = 2;             // The maximum number of sandboxes.
  // The pool grows only while sandboxes of the first one's measured size fit into this.
  std::optional<uint64_t> memory_bytes = {};
  // If set, the pool takes its sandboxes from here first, and returns them. Otherwise they use
  // `directory` for their keys and logs too.
  SpareSandboxes* spares = nullptr;
  // Another sandbox starts only if the queued runs would take longer than this in real time.
  int64_t backlog_min_ms = 8000;
  // Called after each poll of the sandboxes.
  std::function<void()> on_progress = {};
  // If set, Open and Run return as soon as the flag becomes nonzero.
  const volatile std::sig_atomic_t* interrupted = nullptr;
};

// Returns the error for a run without faults that did not converge.
absl::Status RunError(const RunRecord& record);

class WorkerPool final : public Runner {
 public:
  explicit WorkerPool(WorkerPoolOptions options);
  ~WorkerPool() override;

  // Starts the first sandbox and waits until it is ready. Errors: InvalidArgument for invalid user
  // input; Unavailable if the control plane does not start; Cancelled if interrupted.
  absl::StatusOr<protocol::Opened> Open();

  void Prefetch(const RunRequest& request, uint32_t priority) override;
  const RunRecord* Run(const RunRequest& request) override;
  // Ends the first sandbox's run early and returns its record; null if there is none, or if the
  // sandbox does not respond within seconds. No run may follow.
  const RunRecord* Interrupt();
  // Discards the prefetched runs that have not started.
  void DropQueued();
  // Completes the runs that have started, and gives the sandboxes to `spares`, if that is set. The
  // next run takes some from there again.
  void Suspend();

  // Serves `snapshot` on the host's loopback interface until the pool is destroyed, and returns the
  // text of a kubeconfig. No run may follow. Errors: Unavailable; Cancelled if interrupted.
  absl::StatusOr<std::string> Pause(const std::string& snapshot);

  // Starts a run for a client on the host's loopback interface, and returns the text of a
  // kubeconfig. No other run may follow. Errors: as Pause, and InvalidArgument if the controller
  // fails.
  absl::StatusOr<std::string> StartRecording();
  // Appends that client's further changes, after waiting briefly for one. Errors: as above.
  absl::Status AwaitRecorded(std::vector<protocol::Recorded>& changes);

  // Why the sandbox could not execute runs that Run has returned.
  const std::set<std::string>& errors() const { return errors_; }
  // Why Open has failed; empty if it has not.
  protocol::Failure failure() const { return failed_.value_or(protocol::Failure()); }

  // Sets protocol::RunRequest::longest_wait_ms for the runs that start later and take shortcuts.
  void set_longest_wait_ms(std::vector<int64_t> waits) { longest_wait_ms_ = std::move(waits); }
  const std::vector<int64_t>& longest_wait_ms() const { return longest_wait_ms_; }

  // The same for protocol::RunRequest::locks.
  void set_locks(std::vector<std::string> locks) { locks_ = std::move(locks); }
  const std::vector<std::string>& locks() const { return locks_; }

  // Sets protocol::RunRequest::known_commits for all runs that start later.
  void set_known_commits(std::string digest) { known_commits_ = std::move(digest); }
  const std::string& known_commits() const { return known_commits_; }

  // Ends the workload before this step in all later runs that name no step themselves. They are
  // executed anew, but the earlier records remain valid.
  void EndBefore(int32_t step);
  int32_t first_omitted_step() const { return first_omitted_step_; }

  // From now on, Run passes each record to `revise` before it first returns it.
  void ReviseRecords(std::function<void(RunRecord&)> revise) { revise_ = std::move(revise); }

  // The record so far of the first sandbox's run; null if it has none.
  const RunRecord* current() const;
  // The real time so far of the oldest run in progress; 0 if there is none.
  int64_t LongestRunMs() const;
  uint64_t runs_done() const { return runs_done_; }

  // Estimates the real time that further runs take. At least one must have ended.
  int64_t EstimateMs(size_t runs) const;

 private:
  using Position = std::pair<uint32_t, uint64_t>;  // Priority, then sequence number.
  struct Job {
    RunRequest request;
    std::optional<Position> position;  // Key in `queue_`; empty once the job has started.
    RunRecord record;
    bool done = false;
    bool is_revised = false;
    bool was_mispredicted = false;
    uint32_t failures = 0;
    // The convergence points before the first timeout in real time, if there was one.
    std::optional<size_t> timed_out_after = {};
  };
  struct Worker {
    std::unique_ptr<SandboxClient> sandbox;
    bool is_open = false;
    bool has_failed = false;
    bool is_used = false;  // Whether it has refused this campaign, or may have stalled.
    Job* job = nullptr;
    int64_t started_ms = 0;  // When `job` started.
    int64_t deadline_ms = 0;
  };

  Job& Enqueue(const RunRequest& request, uint32_t priority);
  void Start(Worker& worker);
  void ReleaseSandboxes();
  void Grow();
  void AssignJobs();
  RunRecord EmptyRecordOf(const RunRequest& request) const;
  void Begin(Worker& worker, Job& job);
  void Poll();
  void HandleResponses();
  void Handle(Worker& worker, const protocol::Response& response);
  void HandleFailure(Worker& worker, const protocol::Failure& failed);
  void Send(Worker& worker, const protocol::Request& request, int64_t timeout_ms);
  int64_t ConvergenceTimeoutMs() const;
  void HandleTimeout(Worker& worker, bool awaited_server);
  void Requeue(Worker& worker);
  void Finish(Worker& worker);
  void FailJob(Worker& worker, const std::string& reason, bool try_again);
  void Replace(Worker& worker, const std::string& reason);
  bool IsInterrupted() const;
  protocol::RunRequest ToSandbox(const RunRequest& request) const;
  absl::StatusOr<std::string> StartForwarder();
  absl::StatusOr<std::vector<protocol::Response>> Receive(SandboxClient& sandbox) const;
  absl::StatusOr<protocol::Paused> AwaitPaused(SandboxClient& sandbox) const;

  WorkerPoolOptions options_;
  std::vector<Worker> workers_;
  std::unique_ptr<SandboxClient> forwarder_;  // For a client on the host.
  std::map<RunRequest, Job> jobs_;
  std::map<RunRequest, Job> earlier_jobs_;  // Those before EndBefore.
  int32_t first_omitted_step_ = 0;
  std::map<Position, RunRequest> queue_;
  std::set<std::string> errors_;
  uint64_t sequence_ = 0;
  uint64_t runs_done_ = 0;
  int64_t busy_ms_ = 0;  // The real duration of the completed runs.
  std::vector<int64_t> first_runs_ms_;
  std::vector<int64_t> longest_wait_ms_;
  std::vector<std::string> locks_;
  std::string known_commits_;
  std::function<void(RunRecord&)> revise_;
  std::optional<protocol::Opened> opened_;
  std::optional<protocol::Failure> failed_;  // Why a sandbox failed to open.
  uint32_t lost_in_a_row_ = 0;               // Sandboxes lost since one last opened.
};

}  // namespace try_

#endif  // TRY_SEARCH_WORKER_POOL_H_
