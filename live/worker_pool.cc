#include "live/crew.h"

#include <poll.h>

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"

namespace live {
namespace {

// What a sandbox may take beyond a run's own limit: to put a world back, and to start a control
// plane on a machine with other things to do.
constexpr int64_t kGraceMs = 20000;
constexpr int64_t kOpenMs = 120000;
// How often whoever waits looks whether it was interrupted.
constexpr int kLookMs = 100;
// A run that a sandbox died of is given to another one once.
constexpr uint32_t kFailuresMax = 2;
// After so many sandboxes that could not be opened, no other is tried.
constexpr uint32_t kLostMax = 4;

// Real processes are waited for in real time. It decides how long, and never what is found.
int64_t NowMs() {
  const auto now = std::chrono::steady_clock::now();  // NOLINT(clock)
  return std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count();
}

std::vector<std::string> TextsOf(const Json* list) {
  std::vector<std::string> texts;
  if (list == nullptr) return texts;
  for (const Json& item : list->items) texts.push_back(item.text);
  return texts;
}

Opened OpenedOf(const Json& answer) {
  Opened opened = {.world = answer.TextOf("world"),
                   .isolated = answer.IsTrue("isolated"),
                   .version = answer.TextOf("version"),
                   .passed_over = {},
                   .limits = TextsOf(answer.Find("limits"))};
  if (const Json* files = answer.Find("passed_over")) {
    for (const Json& file : files->items) {
      opened.passed_over.emplace_back(file.TextOf("file"), file.TextOf("why"));
    }
  }
  return opened;
}

}  // namespace

Crew::Crew(CrewOptions options) : options_(std::move(options)) {
  // What is given may need the controller's own webhooks.
  std::map<std::string, Json>& open = options_.open.fields["open"].fields;
  open["command"] = options_.command;
  open["environment"] = options_.environment;
}

bool Crew::IsInterrupted() const {
  return options_.interrupted != nullptr && *options_.interrupted != 0;
}

void Crew::Start(Worker& worker) {
  std::vector<std::string> command = options_.sandbox;
  command.insert(command.end(), {"--folder", options_.folder});
  const size_t number = static_cast<size_t>(&worker - workers_.data());
  worker = {};
  worker.sandbox = std::make_unique<SandboxClient>(
      command, absl::StrCat(options_.folder, "/sandbox-", number, ".log"));
  Ask(worker, options_.open, kOpenMs);
}

absl::StatusOr<Opened> Crew::Open() {
  workers_.resize(1);
  Start(workers_[0]);
  while (!opened_ && !failed_ && !IsInterrupted()) Turn();
  if (opened_) {
    const Opened opened = OpenedOf(*opened_);
    // Two controllers would ask for the same ports.
    if (!opened.isolated) options_.sandboxes = 1;
    return opened;
  }
  if (IsInterrupted()) return absl::CancelledError("interrupted");
  const std::string message = failed_ ? failed_->TextOf("message") : "the sandbox did not start";
  if (failed_ && failed_->TextOf("who") == "input") return absl::InvalidArgumentError(message);
  return absl::UnavailableError(message);
}

Crew::Job& Crew::Enqueue(const RunRequest& request, uint32_t turn) {
  const auto [at, is_new] = jobs_.try_emplace(request);
  Job& job = at->second;
  if (is_new) job.request = request;
  const bool sooner = job.place && turn < job.place->first;
  if (!is_new && !sooner) return job;
  if (job.place) queue_.erase(*job.place);
  job.place = Place{turn, asked_++};
  queue_.emplace(*job.place, request);
  return job;
}

void Crew::Expect(const RunRequest& request, uint32_t turn) { Enqueue(request, turn + 1); }

const RunRecord* Crew::Make(const RunRequest& request) {
  Job& job = Enqueue(request, 0);
  while (!job.done && !IsInterrupted() && lost_in_a_row_ < kLostMax) Turn();
  return job.done || !IsInterrupted() ? &job.record : nullptr;
}

std::vector<RunRequest> Crew::Running() const {
  std::vector<RunRequest> running;
  for (const Worker& worker : workers_) {
    if (worker.job != nullptr) running.push_back(worker.job->request);
  }
  return running;
}

// One more sandbox when there is work for it. They are started one after the other: a control plane
// that starts takes a whole core. Those that only wait for a timer leave room for others.
void Crew::Hire() {
  const bool starting = std::any_of(workers_.begin(), workers_.end(),
                                    [](const Worker& worker) { return !worker.is_open; });
  const auto waiting = static_cast<size_t>(std::count_if(
      workers_.begin(), workers_.end(), [](const Worker& worker) { return worker.wait_ms > 0; }));
  const size_t room = options_.sandboxes + std::min<size_t>(waiting, options_.sandboxes);
  if (starting || queue_.empty() || workers_.size() >= room) return;
  workers_.emplace_back();
  Start(workers_.back());
}

void Crew::HandOut() {
  for (Worker& worker : workers_) {
    if (queue_.empty()) return;
    if (!worker.is_open || worker.job != nullptr) continue;
    Job& job = jobs_.at(queue_.begin()->second);
    queue_.erase(queue_.begin());
    job.place.reset();
    Begin(worker, job);
  }
  Hire();
}

void Crew::Begin(Worker& worker, Job& job) {
  worker.job = &job;
  worker.waited_ms = 0;
  worker.wait_ms = 0;
  job.record = {};
  job.record.world = job.request.world;
  Ask(worker, RequestOf(job.request, options_.command, options_.environment, options_.limit_ms),
      options_.limit_ms);
}

void Crew::Ask(Worker& worker, const Json& request, int64_t limit_ms) {
  worker.deadline_ms = NowMs() + limit_ms + kGraceMs;
  worker.sandbox->Send(request);
}

// Waits for a moment, and takes in whatever any sandbox says.
void Crew::Turn() {
  HandOut();
  std::vector<pollfd> waits;
  for (const Worker& worker : workers_) {
    waits.push_back({.fd = worker.sandbox->fd(), .events = POLLIN, .revents = 0});
  }
  poll(waits.data(), waits.size(), kLookMs);
  for (size_t at = 0; at < waits.size(); ++at) {
    Worker& worker = workers_[at];
    worker.sandbox->Receive();
    while (const std::optional<Json> answer = worker.sandbox->Next()) Take(worker, *answer);
    const bool busy = worker.job != nullptr || !worker.is_open;
    if (!worker.sandbox->IsAlive()) {
      Replace(worker, absl::StrCat("the sandbox ended: ", worker.sandbox->LastWords()));
    } else if (busy && NowMs() > worker.deadline_ms) {
      Replace(worker, "the sandbox gave no answer");
    }
  }
  if (options_.on_progress) options_.on_progress();
}

void Crew::Take(Worker& worker, const Json& answer) {
  if (const Json* opened = answer.Find("opened")) {
    worker.is_open = true;
    lost_in_a_row_ = 0;
    if (!opened_) opened_ = *opened;
    return;
  }
  if (const Json* failed = answer.Find("failed")) return TakeFailure(worker, *failed);
  if (worker.job == nullptr) return;
  RunRecord& record = worker.job->record;
  if (const Json* did = answer.Find("did")) {
    record.did.push_back(DidOf(*did));
    if (!record.did.back().world.empty()) record.world = record.did.back().world;
  } else if (const Json* quiet = answer.Find("quiet")) {
    TakeQuiet(worker, *quiet);
  } else if (const Json* ended = answer.Find("ended")) {
    TakeEnd(*ended, record);
    Finish(worker);
  }
}

void Crew::TakeQuiet(Worker& worker, const Json& quiet) {
  RunRecord& record = worker.job->record;
  record.world = quiet.TextOf("world");
  record.rests.push_back(record.world);
  record.waits.push_back(std::exchange(worker.wait_ms, 0));
  record.watched = TextsOf(quiet.Find("watched"));
  record.next_timer_ms = quiet.NumberOf("next_timer_ms");
  record.broken.clear();
  if (const Json* broken = quiet.Find("broken")) {
    for (const Json& one : broken->items) {
      record.broken.push_back({one.TextOf("rule"), one.TextOf("object")});
    }
  }
  if (quiet.NumberOf("wishes_left") > 0) {
    return Ask(worker, Json::Object({{"wish", Json::Object()}}), options_.limit_ms);
  }
  const int64_t more =
      options_.more_ms ? options_.more_ms(worker.job->request, record, worker.waited_ms) : 0;
  if (more == 0) return Ask(worker, Json::Object({{"finish", Json::Object()}}), options_.limit_ms);
  worker.waited_ms += more;
  worker.wait_ms = more;
  Ask(worker, Json::Object({{"wait", Json::Object({{"ms", more}})}}), more + options_.limit_ms);
}

void Crew::TakeFailure(Worker& worker, const Json& failed) {
  const std::string message = failed.TextOf("message");
  if (!worker.is_open) {
    failed_ = failed;
    return Replace(worker, message);
  }
  // Another sandbox can't help a controller that cannot be started.
  GiveBack(worker, message, failed.TextOf("who") == "server");
}

void Crew::Finish(Worker& worker) {
  worker.job->done = true;
  worker.job = nullptr;
  ++runs_done_;
}

// A run that could not be made is tried once more, elsewhere, if that may help.
void Crew::GiveBack(Worker& worker, const std::string& why, bool try_again) {
  if (worker.job == nullptr) return;
  Job& job = *worker.job;
  job.record.end = RunRecord::End::kBroken;
  job.record.hint = why;
  if (!try_again || ++job.failures == kFailuresMax) return Finish(worker);
  worker.job = nullptr;
  job.place = Place{0, asked_++};
  queue_.emplace(*job.place, job.request);
}

// Puts a new sandbox in the place of one that is of no use any more.
void Crew::Replace(Worker& worker, const std::string& why) {
  GiveBack(worker, why, true);
  if (!failed_) failed_ = Json::Object({{"who", "server"}, {"message", why}});
  if (opened_ && ++lost_in_a_row_ < kLostMax) Start(worker);
}

}  // namespace live
