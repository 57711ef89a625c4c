#include "try/search/worker_pool.h"

#include <poll.h>

#include <algorithm>
#include <chrono>
#include <filesystem>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/capacity.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "try/config/campaign.h"
#include "try/oracles/reference/errors.h"
#include "try/oracles/reference/readiness.h"

namespace try_ {
namespace {

// The number of runs from which their mean duration is an estimate.
constexpr size_t kFirstRuns = 20;
// Time allowed beyond a run's timeout, for restoring a snapshot on a loaded machine.
constexpr int64_t kGraceMs = 20000;
constexpr int64_t kOpenMs = 120000;
// Interval between checks for an interruption.
constexpr int kPollMs = 100;
// The time that an interrupted run has to report its log.
constexpr int64_t kInterruptMs = 5000;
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
  if (reason == protocol::Ended::FINISHED || reason == protocol::Ended::CUT)
    return RunRecord::End::kConverged;
  if (reason == protocol::Ended::EXITED) return RunRecord::End::kExited;
  return RunRecord::End::kTimeout;
}

void RecordEnd(const protocol::Ended& ended, RunRecord& record) {
  record.end = EndOf(ended.reason());
  record.was_cut = ended.reason() == protocol::Ended::CUT;
  record.code = ended.code();
  record.detail = ended.detail();
  record.observations = ended.observations();
  record.ms = ended.ms();
  record.log = ended.log();
  if (!ended.snapshot().empty()) record.snapshot = ended.snapshot();
  record.output.assign(ended.output().begin(), ended.output().end());
  record.watched.assign(ended.watched().begin(), ended.watched().end());
  record.stale_readable.assign(ended.stale_readable().begin(), ended.stale_readable().end());
  record.read_directly.assign(ended.read_directly().begin(), ended.read_directly().end());
  record.calls.assign(ended.calls().begin(), ended.calls().end());
  record.listed_custom.assign(ended.listed_custom().begin(), ended.listed_custom().end());
  record.locks.assign(ended.locks().begin(), ended.locks().end());
  record.notified.assign(ended.notified().begin(), ended.notified().end());
  record.streams_lists = ended.streams_lists();
  record.was_preempted = ended.was_preempted();
  record.has_pod_files = ended.has_pod_files();
  record.has_silent_timers = ended.has_silent_timers();
  record.longest_wait_ms.assign(ended.longest_wait_ms().begin(), ended.longest_wait_ms().end());
  record.known_commits = ended.known_commits();
  record.starts.assign(ended.starts().begin(), ended.starts().end());
  record.injections.assign(ended.injections().begin(), ended.injections().end());
  record.horizon_ms = ended.horizon_ms();
  record.restarts = ended.restarts();
}

}  // namespace

absl::Status RunError(const RunRecord& record) {
  const std::string detail = record.detail.empty() ? "" : absl::StrCat(": ", record.detail);
  const std::string output =
      record.output.empty() ? "" : absl::StrCat("\n  ", absl::StrJoin(record.output, "\n  "));
  switch (record.end) {
    case RunRecord::End::kExited:
      return absl::InvalidArgumentError(
          absl::StrCat("the controller exited with code ", record.code, detail, output));
    case RunRecord::End::kTimeout:
      if (record.observations.has_hot_loop()) {
        return absl::InvalidArgumentError(absl::StrCat(
            "the controller is in a hot loop: ", HotLoopText(record.observations.hot_loop()),
            record.detail.empty() ? "" : "; ", record.detail, output));
      }
      return absl::InvalidArgumentError(
          absl::StrCat("the controller did not converge", detail, output));
    default:
      return absl::UnavailableError(absl::StrCat("the run could not be executed", detail, output));
  }
}

WorkerPool::WorkerPool(WorkerPoolOptions options) : options_(std::move(options)) {}

WorkerPool::~WorkerPool() { ReleaseSandboxes(); }

void WorkerPool::ReleaseSandboxes() {
  if (options_.spares == nullptr) return;
  for (Worker& worker : workers_) {
    const bool is_idle = worker.is_open && worker.job == nullptr && worker.sandbox->IsAlive();
    const bool serves_host = forwarder_ != nullptr && &worker == &workers_[0];
    if (is_idle && !serves_host && !worker.has_failed)
      options_.spares->idle.push_back(std::move(worker.sandbox));
  }
  workers_.clear();
}

void WorkerPool::Suspend() {
  const auto is_busy = [](const Worker& one) { return one.job != nullptr || !one.is_open; };
  const auto may_wait = [&] { return opened_ && !IsInterrupted() && lost_in_a_row_ < kLostMax; };
  while (may_wait() && absl::c_any_of(workers_, is_busy)) HandleResponses();
  // Nobody is going to wait for a run that is left now.
  ReleaseSandboxes();
}

bool WorkerPool::IsInterrupted() const {
  return options_.interrupted != nullptr && *options_.interrupted != 0;
}

void WorkerPool::Start(Worker& worker) {
  worker = {};
  SpareSandboxes* const spares = options_.spares;
  if (spares != nullptr && !spares->idle.empty()) {
    worker.sandbox = std::move(spares->idle.back());
    spares->idle.pop_back();
  } else {
    const std::string& directory = spares != nullptr ? spares->directory : options_.directory;
    std::vector<std::string> command = options_.sandbox;
    command.insert(command.end(), {"--directory", directory});
    const size_t number = static_cast<size_t>(&worker - workers_.data());
    worker.sandbox = std::make_unique<SandboxClient>(
        command, absl::StrCat(directory, "/sandbox-", number, ".log"));
  }
  protocol::Request request;
  *request.mutable_open() = options_.open;
  request.mutable_open()->set_directory(options_.directory);
  std::error_code is_gone;  // The sandbox then stays in its own.
  request.mutable_open()->set_working_directory(std::filesystem::current_path(is_gone));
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
  if (is_new) job = {.request = request, .position = {}, .record = EmptyRecordOf(request)};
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
  if (!job.done && IsInterrupted()) return nullptr;
  if (!job.done) job.record.detail = failed_->message();
  if (job.record.end == RunRecord::End::kError) errors_.insert(job.record.detail);
  if (revise_ && !std::exchange(job.is_revised, true)) revise_(job.record);
  return &job.record;
}

const RunRecord* WorkerPool::Interrupt() {
  DropQueued();
  if (current() == nullptr) return nullptr;
  const Job* job = workers_[0].job;
  protocol::Request request;
  request.mutable_interrupt();
  workers_[0].sandbox->Send(request);
  for (const int64_t end_ms = NowMs() + kInterruptMs; workers_[0].job == job && NowMs() < end_ms;)
    Poll();
  return job->done ? &job->record : nullptr;
}

void WorkerPool::DropQueued() {
  for (const auto& [position, request] : queue_) jobs_.erase(request);
  queue_.clear();
}

void WorkerPool::EndBefore(int32_t step) {
  STOPGAP_CHECK(first_omitted_step_ == 0, "the workload is shortened twice");
  DropQueued();
  const auto is_busy = [](const Worker& worker) { return worker.job != nullptr; };
  while (std::ranges::any_of(workers_, is_busy) && !IsInterrupted()) Poll();
  DropQueued();
  earlier_jobs_.swap(jobs_);
  first_omitted_step_ = step;
}

// Waits until the first sandbox is idle, and returns the address that leads to it.
absl::StatusOr<std::string> WorkerPool::StartForwarder() {
  DropQueued();
  while ((!workers_[0].is_open || workers_[0].job != nullptr) && !IsInterrupted()) {
    if (lost_in_a_row_ >= kLostMax) return absl::UnavailableError(failed_->message());
    Poll();
  }
  std::vector<std::string> command = options_.sandbox;
  command.insert(command.end(), {"--directory", options_.directory, "--forward"});
  forwarder_ = std::make_unique<SandboxClient>(command, options_.directory + "/forward.log");
  ASSIGN_OR_RETURN(const protocol::Paused paused, AwaitPaused(*forwarder_));
  return paused.address();
}

absl::StatusOr<std::string> WorkerPool::Pause(const std::string& snapshot) {
  protocol::Request request;
  request.mutable_pause()->set_snapshot(snapshot);
  ASSIGN_OR_RETURN(*request.mutable_pause()->mutable_address(), StartForwarder());
  workers_[0].sandbox->Send(request);
  ASSIGN_OR_RETURN(const protocol::Paused paused, AwaitPaused(*workers_[0].sandbox));
  return paused.kubeconfig();
}

absl::StatusOr<std::string> WorkerPool::StartRecording() {
  protocol::Request request;
  *request.mutable_run() = ToSandbox({.shortcuts = Shortcuts::kNone});
  ASSIGN_OR_RETURN(*request.mutable_run()->mutable_record_at(), StartForwarder());
  workers_[0].sandbox->Send(request);
  ASSIGN_OR_RETURN(const protocol::Paused paused, AwaitPaused(*workers_[0].sandbox));
  return paused.kubeconfig();
}

absl::Status WorkerPool::AwaitRecorded(std::vector<protocol::Recorded>& changes) {
  ASSIGN_OR_RETURN(const auto responses, Receive(*workers_[0].sandbox));
  for (const protocol::Response& response : responses) {
    if (response.has_recorded()) changes.push_back(response.recorded());
  }
  return absl::OkStatus();
}

// Waits up to kPollMs for the responses of a sandbox that serves the host.
absl::StatusOr<std::vector<protocol::Response>> WorkerPool::Receive(SandboxClient& sandbox) const {
  if (IsInterrupted()) return absl::CancelledError("interrupted");
  pollfd wait = {.fd = sandbox.fd(), .events = POLLIN, .revents = 0};
  poll(&wait, 1, kPollMs);
  sandbox.Receive();
  std::vector<protocol::Response> responses;
  while (const auto response = sandbox.Next()) {
    if (response->has_failed()) return absl::UnavailableError(response->failed().message());
    if (RunRecord record; response->has_ended()) {
      RecordEnd(response->ended(), record);
      return RunError(record);
    }
    responses.push_back(*response);
  }
  if (sandbox.IsAlive()) return responses;
  return absl::UnavailableError("the sandbox exited: " + sandbox.ExitReason());
}

absl::StatusOr<protocol::Paused> WorkerPool::AwaitPaused(SandboxClient& sandbox) const {
  for (const int64_t end_ms = NowMs() + kOpenMs + ConvergenceTimeoutMs(); NowMs() < end_ms;) {
    ASSIGN_OR_RETURN(const auto responses, Receive(sandbox));
    if (!responses.empty() && responses.back().has_paused()) return responses.back().paused();
  }
  return absl::UnavailableError("the sandbox did not respond");
}

const RunRecord* WorkerPool::current() const {
  return workers_.empty() || workers_[0].job == nullptr ? nullptr : &workers_[0].job->record;
}

int64_t WorkerPool::LongestRunMs() const {
  int64_t longest_ms = 0;
  for (const Worker& worker : workers_) {
    if (worker.job != nullptr) longest_ms = std::max(longest_ms, NowMs() - worker.started_ms);
  }
  return longest_ms;
}

int64_t WorkerPool::EstimateMs(size_t runs) const {
  int64_t run_ms = runs_done_ == 0 ? 0 : busy_ms_ / static_cast<int64_t>(runs_done_);
  // Some of the first runs are slow, because they take no shortcuts and the sandbox's caches are
  // empty. Their median ignores those, and also a run that ends at once.
  if (runs_done_ > 0 && runs_done_ < kFirstRuns) {
    std::vector<int64_t> sorted = first_runs_ms_;
    absl::c_sort(sorted);
    run_ms = sorted[(sorted.size() - 1) / 2];
  }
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
  if (options_.memory_bytes) {
    // A Go heap varies by about a quarter between collections.
    const uint64_t sandbox_bytes = workers_[0].sandbox->MemoryBytes() * 5 / 4 + 1;
    options_.parallel = base::WorkersWithin(
        {.cores = options_.parallel, .memory_bytes = *options_.memory_bytes}, sandbox_bytes);
    if (workers_.size() >= options_.parallel) return;
  }
  workers_.emplace_back();
  Start(workers_.back());
}

void WorkerPool::AssignJobs() {
  if (workers_.empty()) Start(workers_.emplace_back());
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

protocol::RunRequest WorkerPool::ToSandbox(const RunRequest& request) const {
  protocol::RunRequest run;
  const config::Campaign& campaign = options_.open.campaign();
  const std::vector<std::string> command = config::CommandOf(campaign);
  run.mutable_command()->Assign(command.begin(), command.end());
  if (request.old_version || config::HasUpgradeStep(campaign)) {
    // `env` accepts leading assignments, and `exec` lets the program receive signals.
    for (const char* word : {"sh", "-c"}) run.add_old_command(word);
    run.add_old_command("exec env " + campaign.upgrade_from());
  }
  *run.mutable_environment() = options_.open.environment();
  run.mutable_faults()->Assign(request.faults.begin(), request.faults.end());
  for (Fault& fault : *run.mutable_faults()) {  // A run must not depend on the name of a function.
    if (fault.trigger().has_write()) fault.mutable_trigger()->mutable_write()->clear_title();
  }
  run.set_skipped_versions(request.skipped_versions);
  run.set_skipped_seconds(request.skipped_seconds);
  run.set_extended_step(request.extended_step);
  run.set_extended_seconds(request.extended_seconds);
  run.set_awaits_timed_work(request.awaits_timed_work);
  run.mutable_omitted_steps()->Assign(request.omitted_steps.begin(), request.omitted_steps.end());
  run.set_last_step(request.last_step);
  run.set_first_omitted_step(request.first_omitted_step != 0 ? request.first_omitted_step
                                                             : first_omitted_step_);
  run.set_seed(uint64_t{campaign.seed()} << 8 | request.seed);
  if (request.shortcuts >= Shortcuts::kLearned) {
    run.mutable_longest_wait_ms()->Assign(longest_wait_ms_.begin(), longest_wait_ms_.end());
    run.mutable_locks()->Assign(locks_.begin(), locks_.end());
  }
  run.set_known_commits(known_commits_);
  run.set_without_controller(request.without_controller);
  run.set_avoids_long_jumps(request.shortcuts < Shortcuts::kLongJumps ||
                            config::HasWholeRuns(campaign));
  run.set_timeout_ms(config::Milliseconds(campaign.timeout()));
  return run;
}

// Until its end is reported, a run has one start and no fault has begun.
RunRecord WorkerPool::EmptyRecordOf(const RunRequest& request) const {
  RunRecord record = {.request = request, .snapshot = opened_ ? opened_->snapshot() : ""};
  record.starts.emplace_back().set_snapshot(record.snapshot);
  record.injections.resize(request.faults.size());
  return record;
}

void WorkerPool::Begin(Worker& worker, Job& job) {
  worker.job = &job;
  worker.started_ms = NowMs();
  job.record = EmptyRecordOf(job.request);
  job.record.was_mispredicted = job.was_mispredicted;
  protocol::Request request;
  *request.mutable_run() = ToSandbox(job.request);
  if (job.was_mispredicted) request.mutable_run()->clear_known_commits();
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

void WorkerPool::Poll() {
  AssignJobs();
  HandleResponses();
}

// Waits up to kPollMs and handles the responses of all sandboxes.
void WorkerPool::HandleResponses() {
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
    if (worker.is_used) {
      Start(worker);
    } else if (!worker.sandbox->IsAlive()) {
      Replace(worker, absl::StrCat("the sandbox exited: ", worker.sandbox->ExitReason()));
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
  } else if (response.has_question()) {
    protocol::Request request;
    request.mutable_answer()->set_has_work_left(HasWorkLeft(response.question().views()));
    worker.sandbox->Send(request);
  } else if (response.has_ended()) {
    RecordEnd(response.ended(), record);
    if (response.ended().has_hit_real_limit())
      return HandleTimeout(worker, response.ended().awaited_server());
    Finish(worker);
  }
}

// The sandbox or the machine may have stalled. So the controller is to blame only if the run also
// times out in another sandbox, in the same step.
void WorkerPool::HandleTimeout(Worker& worker, bool awaited_server) {
  Job& job = *worker.job;
  const size_t points = job.record.converged.size();
  if (!job.timed_out_after && forwarder_ == nullptr) {
    job.timed_out_after = points;
    worker.is_used = true;
    return Requeue(worker);
  }
  if (!awaited_server && job.timed_out_after.value_or(points) == points) return Finish(worker);
  worker.is_used = true;
  FailJob(worker,
          awaited_server ? "it timed out twice, while Stopgap's API server did not respond"
                         : "it timed out twice, in different steps; raise `timeout`",
          /*try_again=*/false);
}

void WorkerPool::Requeue(Worker& worker) {
  Job& job = *std::exchange(worker.job, nullptr);
  job.position = Position{0, sequence_++};
  queue_.emplace(*job.position, job.request);
}

void WorkerPool::HandleFailure(Worker& worker, const protocol::Failure& failed) {
  const std::string& message = failed.message();
  if (failed.source() == protocol::Failure::USED) {
    worker.is_used = true;
    return;
  }
  if (!worker.is_open) {
    failed_ = failed;
    return Replace(worker, message);
  }
  if (failed.source() == protocol::Failure::MISPREDICTED) {
    STOPGAP_CHECK(worker.job != nullptr && !worker.job->was_mispredicted,
                  "only a run with known commits is mispredicted");
    worker.job->was_mispredicted = true;
    return Begin(worker, *worker.job);
  }
  if (worker.job != nullptr) worker.job->record.log = failed.log();
  // Retrying does not help with invalid input or a controller that cannot start.
  if (failed.source() != protocol::Failure::SERVER) return FailJob(worker, message, false);
  // A control plane that has failed twice is probably broken, and would fail every later run.
  if (std::exchange(worker.has_failed, true)) return Replace(worker, message);
  FailJob(worker, message, true);
}

void WorkerPool::Finish(Worker& worker) {
  worker.job->done = true;
  worker.job = nullptr;
  const int64_t run_ms = NowMs() - worker.started_ms;
  busy_ms_ += run_ms;
  if (first_runs_ms_.size() < kFirstRuns) first_runs_ms_.push_back(run_ms);
  ++runs_done_;
}

// Records the error, and requeues the job if `try_again` is set and attempts remain.
void WorkerPool::FailJob(Worker& worker, const std::string& reason, bool try_again) {
  if (worker.job == nullptr) return;
  Job& job = *worker.job;
  job.record.end = RunRecord::End::kError;
  job.record.detail = reason;
  if (!try_again || ++job.failures == kFailuresMax) return Finish(worker);
  Requeue(worker);
}

// Replaces a dead or unresponsive sandbox.
void WorkerPool::Replace(Worker& worker, const std::string& reason) {
  FailJob(worker, reason, true);
  if (!failed_) failed_.emplace().set_message(reason);
  if (opened_ && ++lost_in_a_row_ < kLostMax) Start(worker);
}

}  // namespace try_
