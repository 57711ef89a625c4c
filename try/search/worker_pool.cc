#include "try/search/worker_pool.h"

#include <poll.h>

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "try/config/campaign.h"

namespace try_ {
namespace {

// Time allowed beyond a run's timeout, for restoring a snapshot on a loaded machine.
constexpr int64_t kGraceMs = 20000;
constexpr int64_t kOpenMs = 120000;
// Interval between checks for an interruption.
constexpr int kPollMs = 100;
// A run whose sandbox failed is retried twice.
constexpr uint32_t kFailuresMax = 3;
// The pool gives up after losing this many sandboxes in a row.
constexpr uint32_t kLostMax = 4;

// The wall clock is used only to detect unresponsive sandboxes and to size the pool.
int64_t NowMs() {
  const auto now = std::chrono::steady_clock::now();  // NOLINT(clock)
  return std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count();
}

RunRecord::End EndOf(protocol::Ended::Reason reason) {
  if (reason == protocol::Ended::FINISHED) return RunRecord::End::kConverged;
  if (reason == protocol::Ended::TERMINATED) return RunRecord::End::kTerminated;
  if (reason == protocol::Ended::EXITED) return RunRecord::End::kExited;
  return RunRecord::End::kTimeout;
}

void RecordEnd(const protocol::Ended& ended, RunRecord& record) {
  record.end = EndOf(ended.reason());
  record.code = ended.code();
  record.hint = ended.hint();
  record.health = ended.health();
  record.ms = ended.ms();
  record.log = ended.log();
  if (!ended.snapshot().empty()) record.snapshot = ended.snapshot();
  record.output.assign(ended.output().begin(), ended.output().end());
  record.watched.assign(ended.watched().begin(), ended.watched().end());
  record.stale_readable.assign(ended.stale_readable().begin(), ended.stale_readable().end());
  record.read_directly.assign(ended.read_directly().begin(), ended.read_directly().end());
  record.notified.assign(ended.notified().begin(), ended.notified().end());
  record.streams_lists = ended.streams_lists();
  record.was_preempted = ended.was_preempted();
  record.longest_wait_ms = ended.longest_wait_ms();
  record.fault_fired = ended.fault_fired();
  record.restarts = ended.restarts();
}

}  // namespace

WorkerPool::WorkerPool(WorkerPoolOptions options) : options_(std::move(options)) {}

bool WorkerPool::IsInterrupted() const {
  return options_.interrupted != nullptr && *options_.interrupted != 0;
}

void WorkerPool::Start(Worker& worker) {
  std::vector<std::string> command = options_.sandbox;
  command.insert(command.end(), {"--directory", options_.directory});
  const size_t number = static_cast<size_t>(&worker - workers_.data());
  worker = {};
  worker.sandbox = std::make_unique<SandboxClient>(
      command, absl::StrCat(options_.directory, "/sandbox-", number, ".log"));
  protocol::Request request;
  *request.mutable_open() = options_.open;
  Send(worker, request, kOpenMs);
}

absl::StatusOr<protocol::Opened> WorkerPool::Open() {
  workers_.resize(1);
  Start(workers_[0]);
  while (!opened_ && !failed_ && !IsInterrupted()) Poll();
  if (opened_) return *opened_;
  if (IsInterrupted()) return absl::CancelledError("interrupted");
  const std::string message = failed_ ? failed_->message() : "the sandbox did not start";
  if (failed_ && failed_->source() == protocol::Failure::INPUT) {
    return absl::InvalidArgumentError(message);
  }
  return absl::UnavailableError(message);
}

WorkerPool::Job& WorkerPool::Enqueue(const RunRequest& request, uint32_t priority) {
  const auto [at, is_new] = jobs_.try_emplace(request);
  Job& job = at->second;
  if (is_new) job.request = request;
  const bool sooner = job.position && priority < job.position->first;
  if (!is_new && !sooner) return job;
  if (job.position) queue_.erase(*job.position);
  job.position = Position{priority, sequence_++};
  queue_.emplace(*job.position, request);
  return job;
}

void WorkerPool::Prefetch(const RunRequest& request, uint32_t priority) {
  Enqueue(request, priority + 1);
}

const RunRecord* WorkerPool::Run(const RunRequest& request) {
  Job& job = Enqueue(request, 0);
  while (!job.done && !IsInterrupted() && lost_in_a_row_ < kLostMax) Poll();
  if (job.done) return &job.record;
  if (IsInterrupted()) return nullptr;
  job.record.hint = failed_->message();
  return &job.record;
}

void WorkerPool::DropQueued() {
  for (const auto& [position, request] : queue_) jobs_.erase(request);
  queue_.clear();
}

absl::StatusOr<std::string> WorkerPool::Pause(const std::string& snapshot) {
  DropQueued();
  Worker& worker = workers_[0];
  while ((!worker.is_open || worker.job != nullptr) && !IsInterrupted()) {
    if (lost_in_a_row_ >= kLostMax) return absl::UnavailableError(failed_->message());
    Poll();
  }
  std::vector<std::string> command = options_.sandbox;
  command.insert(command.end(), {"--directory", options_.directory, "--forward"});
  forwarder_ = std::make_unique<SandboxClient>(command, options_.directory + "/forward.log");
  ASSIGN_OR_RETURN(protocol::Paused paused, AwaitPaused(*forwarder_));
  protocol::Request request;
  request.mutable_pause()->set_snapshot(snapshot);
  request.mutable_pause()->set_address(paused.address());
  worker.sandbox->Send(request);
  ASSIGN_OR_RETURN(paused, AwaitPaused(*worker.sandbox));
  return paused.kubeconfig();
}

absl::StatusOr<protocol::Paused> WorkerPool::AwaitPaused(SandboxClient& sandbox) const {
  const int64_t deadline_ms = NowMs() + kOpenMs;
  while (!IsInterrupted()) {
    pollfd wait = {.fd = sandbox.fd(), .events = POLLIN, .revents = 0};
    poll(&wait, 1, kPollMs);
    sandbox.Receive();
    while (const auto response = sandbox.Next()) {
      if (response->has_paused()) return response->paused();
      if (response->has_failed()) return absl::UnavailableError(response->failed().message());
    }
    if (!sandbox.IsAlive() || NowMs() > deadline_ms)
      return absl::UnavailableError("the sandbox did not pause: " + sandbox.LastLogLine());
  }
  return absl::CancelledError("interrupted");
}

int64_t WorkerPool::EstimateMs(size_t runs) const {
  // The first runs are slow, because they take no shortcuts and the sandbox's caches are empty.
  constexpr uint64_t kSettledRuns = 20;
  const int64_t run_ms =
      runs_done_ < kSettledRuns ? last_run_ms_ : busy_ms_ / static_cast<int64_t>(runs_done_);
  return run_ms * static_cast<int64_t>(runs) / (opened_->isolated() ? options_.parallel : 1);
}

// Adds a sandbox if the queued runs justify the cost of starting another API server. Only one
// starts at a time, because startup uses a whole core.
void WorkerPool::Grow() {
  // Without network namespaces, two controllers would bind the same ports.
  if (!opened_ || !opened_->isolated()) return;
  const bool starting = std::any_of(workers_.begin(), workers_.end(),
                                    [](const Worker& worker) { return !worker.is_open; });
  if (starting || queue_.empty() || workers_.size() >= options_.parallel) return;
  // Until a run has ended, the first one's duration so far is a lower bound.
  const int64_t run_ms = runs_done_ > 0 ? busy_ms_ / static_cast<int64_t>(runs_done_)
                                        : NowMs() - workers_[0].started_ms;
  if (run_ms * std::ssize(queue_) / std::ssize(workers_) < options_.backlog_min_ms) return;
  workers_.emplace_back();
  Start(workers_.back());
}

void WorkerPool::AssignJobs() {
  for (Worker& worker : workers_) {
    if (queue_.empty()) return;
    if (!worker.is_open || worker.job != nullptr) continue;
    Job& job = jobs_.at(queue_.begin()->second);
    queue_.erase(queue_.begin());
    job.position.reset();
    Begin(worker, job);
  }
  Grow();
}

void WorkerPool::Begin(Worker& worker, Job& job) {
  worker.job = &job;
  worker.started_ms = NowMs();
  job.record = {};
  job.record.snapshot = job.request.snapshot;
  protocol::Request request;
  protocol::RunRequest& run = *request.mutable_run();
  run.set_snapshot(job.request.snapshot);
  const config::Campaign& campaign = options_.open.campaign();
  std::vector<std::string> command = config::CommandOf(campaign);
  // `env` accepts leading assignments, and `exec` lets the program receive signals.
  if (job.request.old_version) command = {"sh", "-c", "exec env " + campaign.upgrade_from()};
  run.mutable_command()->Assign(command.begin(), command.end());
  *run.mutable_environment() = options_.open.environment();
  *run.mutable_fault() = ToProto(job.request.fault);
  run.mutable_fault()->set_skipped_versions(job.request.skipped_versions);
  run.mutable_fault()->set_skipped_seconds(job.request.skipped_seconds);
  run.set_seed(uint64_t{campaign.seed()} << 8 | job.request.seed);
  run.set_longest_wait_ms(job.request.avoids_shortcuts ? 0 : longest_wait_ms_);
  run.set_timeout_ms(config::Milliseconds(campaign.timeout()));
  Send(worker, request, ConvergenceTimeoutMs());
}

// Returns how long a sandbox may be silent. In real time, it also waits for the horizon.
int64_t WorkerPool::ConvergenceTimeoutMs() const {
  const config::Campaign& campaign = options_.open.campaign();
  return 2 * config::Milliseconds(campaign.timeout()) +
         (opened_->virtual_clock() ? 0 : config::Milliseconds(campaign.real_horizon()));
}

void WorkerPool::Send(Worker& worker, const protocol::Request& request, int64_t timeout_ms) {
  worker.deadline_ms = NowMs() + timeout_ms + kGraceMs;
  worker.sandbox->Send(request);
}

// Waits up to kPollMs and handles the responses of all sandboxes.
void WorkerPool::Poll() {
  AssignJobs();
  std::vector<pollfd> fds;
  for (const Worker& worker : workers_) {
    fds.push_back({.fd = worker.sandbox->fd(), .events = POLLIN, .revents = 0});
  }
  poll(fds.data(), fds.size(), kPollMs);
  for (size_t at = 0; at < fds.size(); ++at) {
    Worker& worker = workers_[at];
    worker.sandbox->Receive();
    while (const auto response = worker.sandbox->Next()) Handle(worker, *response);
    const bool busy = worker.job != nullptr || !worker.is_open;
    if (!worker.sandbox->IsAlive()) {
      Replace(worker, absl::StrCat("the sandbox exited: ", worker.sandbox->LastLogLine()));
    } else if (busy && NowMs() > worker.deadline_ms) {
      Replace(worker, "the sandbox did not respond");
    }
  }
  if (options_.on_progress) options_.on_progress();
}

void WorkerPool::Handle(Worker& worker, const protocol::Response& response) {
  if (response.has_opened()) {
    worker.is_open = true;
    lost_in_a_row_ = 0;
    if (!opened_) opened_ = response.opened();
    return;
  }
  if (response.has_failed()) return HandleFailure(worker, response.failed());
  if (worker.job == nullptr) return;
  RunRecord& record = worker.job->record;
  worker.deadline_ms = NowMs() + ConvergenceTimeoutMs() + kGraceMs;
  if (response.has_write()) {
    record.writes.push_back(response.write());
    if (!response.write().snapshot().empty()) record.snapshot = response.write().snapshot();
  } else if (response.has_converged()) {
    record.converged.push_back(response.converged());
    record.snapshot = response.converged().snapshot();
  } else if (response.has_ended()) {
    RecordEnd(response.ended(), record);
    Finish(worker);
  }
}

void WorkerPool::HandleFailure(Worker& worker, const protocol::Failure& failed) {
  const std::string& message = failed.message();
  if (!worker.is_open) {
    failed_ = failed;
    return Replace(worker, message);
  }
  // Retrying does not help with invalid input or a controller that cannot start.
  if (failed.source() != protocol::Failure::SERVER) return FailJob(worker, message, false);
  // A control plane that has failed twice is probably broken, and would fail every later run.
  if (std::exchange(worker.has_failed, true)) return Replace(worker, message);
  FailJob(worker, message, true);
}

void WorkerPool::Finish(Worker& worker) {
  worker.job->done = true;
  worker.job = nullptr;
  busy_ms_ += last_run_ms_ = NowMs() - worker.started_ms;
  ++runs_done_;
}

// Records the error, and requeues the job if `try_again` is set and attempts remain.
void WorkerPool::FailJob(Worker& worker, const std::string& reason, bool try_again) {
  if (worker.job == nullptr) return;
  Job& job = *worker.job;
  job.record.end = RunRecord::End::kError;
  job.record.hint = reason;
  if (!try_again || ++job.failures == kFailuresMax) return Finish(worker);
  worker.job = nullptr;
  job.position = Position{0, sequence_++};
  queue_.emplace(*job.position, job.request);
}

// Replaces a dead or unresponsive sandbox.
void WorkerPool::Replace(Worker& worker, const std::string& reason) {
  FailJob(worker, reason, true);
  if (!failed_) failed_.emplace().set_message(reason);
  if (opened_ && ++lost_in_a_row_ < kLostMax) Start(worker);
}

}  // namespace try_
