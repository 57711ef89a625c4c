#include "try/commands/tester.h"

#include <sched.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/command.h"
#include "base/component.h"
#include "base/files.h"
#include "base/interruption.h"
#include "base/status_macros.h"
#include "reports/merge.h"
#include "reports/render/colour.h"
#include "reports/result.h"
#include "try/commands/images.h"
#include "try/config/campaign.h"
#include "try/results/evidence.h"
#include "try/results/result.h"
#include "try/results/shard.h"

namespace try_ {
namespace {

using reports::Result;

// Each sandbox keeps a core busy and needs several hundred megabytes.
uint32_t DefaultParallelism() {
  cpu_set_t cores;
  if (sched_getaffinity(0, sizeof(cores), &cores) != 0) return 1;
  return static_cast<uint32_t>(std::clamp(CPU_COUNT(&cores), 1, 4));
}

// Updates one line on a terminal; otherwise logs a line every minute.
void ShowProgress(const std::string& line) {
  static const bool is_terminal = isatty(STDERR_FILENO) == 1;
  if (is_terminal) {
    winsize size = {};  // A line that wraps could not be replaced.
    const int columns =
        ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
    std::fprintf(stderr, "\r\033[K%.*s", columns - 1, reports::Printable(line).c_str());
    return;
  }
  constexpr std::chrono::seconds kEvery(60);
  static auto last = std::chrono::steady_clock::now();
  const auto now = std::chrono::steady_clock::now();
  if (now - last < kEvery) return;
  last = now;
  std::fprintf(stderr, "stopgap: %s\n", line.c_str());
}

// Returns the file that CI annotates for a finding without a place in the code.
std::string InputFile(const config::File& file, const config::Campaign& campaign) {
  if (!file.name.empty()) return file.name;
  if (!campaign.apply().empty()) return campaign.apply(0);
  return campaign.crds().empty() ? config::CommandOf(campaign)[0] : campaign.crds(0);
}

// Only a source checkout has other versions than the default.
absl::StatusOr<std::string> KubernetesFor(const config::Campaign& campaign) {
  if (campaign.kubernetes() == config::Campaign().kubernetes())
    return base::Component("kubernetes", "./kubernetes/bin");
  const auto assets = base::Component("kubernetes-" + campaign.kubernetes());
  if (assets.ok()) return *assets;
  return base::UsageError(assets.status().message(),
                          "; set KUBEBUILDER_ASSETS to a directory with kube-apiserver ",
                          campaign.kubernetes());
}

// Returns how to start sandboxes on this machine, after installing and building them if necessary.
absl::StatusOr<WorkerPoolOptions> PoolOptionsFor(const TryOptions& options,
                                                 const Project& project) {
  WorkerPoolOptions pool;
  std::string assets = base::GetEnv("KUBEBUILDER_ASSETS");
  if (assets.empty()) {
    ASSIGN_OR_RETURN(assets, KubernetesFor(project.file().campaign));
  } else if (project.file().campaign.has_kubernetes()) {
    base::Warn("kubernetes has no effect, because KUBEBUILDER_ASSETS is set");
  }
  pool.open.set_assets(assets);
  ASSIGN_OR_RETURN(pool.sandbox.emplace_back(), base::Component("sandbox", "./sandbox"));
  ASSIGN_OR_RETURN(*pool.open.mutable_tracer(), base::Component("tracer", "./tracer"));
  pool.open.mutable_bundle()->Assign(project.bundle().paths.begin(), project.bundle().paths.end());
  pool.open.set_bundle_title(project.bundle().title);
  pool.open.set_allow_host_network(options.allow_host_network);
  pool.parallel = options.parallel.value_or(DefaultParallelism());
  pool.interrupted = base::InstallInterruptHandler();
  return pool;
}

// Reports, and so the rules that they suggest, show inherited values as ${NAME}.
void ExpandPatterns(const Environment& environment, config::Match& match) {
  for (std::string& object : *match.mutable_object()) object = environment.Expand(object);
  for (std::string& field : *match.mutable_field()) field = environment.Expand(field);
  for (config::FaultMatch& fault : *match.mutable_fault()) {
    if (fault.has_object()) fault.set_object(environment.Expand(fault.object()));
  }
}

// Returns the runs of one plan among the first `count` of `order`.
std::vector<size_t> RunsOfPlan(size_t plan, const std::vector<RunIndex>& order, size_t count) {
  std::vector<size_t> runs;
  for (size_t at = 0; at < std::min(count, order.size()); ++at) {
    if (order[at].plan == plan) runs.push_back(order[at].run);
  }
  return runs;
}

absl::Status NoDirectory() {
  return base::UsageError("cannot create a directory in /dev/shm or /tmp");
}

}  // namespace

// What the workloads with the same InstallationOf share.
struct Tester::Installation {
  explicit Installation(const std::string& parent) : directory({parent}) {}

  const base::TempDirectory directory;  // For snapshots and logs.
  FirstSteps first_steps;
};

// A workload whose reference runs are over.
struct Tester::Trial {
  std::shared_ptr<Installation> installation;
  std::optional<Session> session = {};
  std::optional<Output> output = {};
  Reference reference = {};
  std::optional<Executor> executor = {};  // Only in TestAll.
  std::optional<Result> result = {};      // Set if nothing is left to test or to report.
  bool has_failed = false;                // Whether invalid input or the controller is the reason.
  std::string prefix = {};  // Starts its lines of progress, if there are several workloads.
};

absl::Status Tester::Prepare(config::File file) {
  RETURN_IF_ERROR(reports::CheckOutputs(options_.outputs, {file.name}));
  if (!options_.shard.empty()) {
    ASSIGN_OR_RETURN(shard_, reports::NewShard(options_.shard));
    if (options_.outputs.json.empty())
      return base::UsageError("--shard needs --json FILE, for `stopgap merge`");
  }
  if (scratch_.name().empty() || shared_.name().empty()) return NoDirectory();
  ASSIGN_OR_RETURN(project_, Project::Prepare(std::move(file), options_, scratch_.name()));
  if (options_.runs_max && *options_.runs_max < project_.workloads().size())
    return base::UsageError("--max-runs: expected at least one run for each workload");
  ASSIGN_OR_RETURN(pool_, PoolOptionsFor(options_, project_));
  ASSIGN_OR_RETURN(const std::vector<protocol::FetchedImage> images,
                   FetchImages(project_.file(), pool_.sandbox.at(0), scratch_.name()));
  project_.PinImages(images);
  pool_.open.mutable_images()->Assign(images.begin(), images.end());
  spares_.directory = shared_.name();
  pool_.spares = &spares_;
  return absl::OkStatus();
}

std::shared_ptr<Tester::Installation> Tester::InstallationFor(const config::Campaign& campaign) {
  std::weak_ptr<Installation>& known = installations_[InstallationOf(campaign)];
  last_installation_ = known.lock();
  if (last_installation_ == nullptr)
    known = last_installation_ = std::make_shared<Installation>(shared_.name());
  return last_installation_;
}

// Prints a line that several workloads may have.
void Tester::WarnOnce(const std::string& line) {
  if (!warned_.insert(line).second) return;
  ClearProgress();
  base::Warn(line);
}

int64_t Tester::RemainingMsExcept(const Trial& current) const {
  int64_t total_ms = 0;
  for (Trial* trial : planned_) {
    if (trial != &current) total_ms += RemainingMs(*trial->session);
  }
  return total_ms;
}

// `prefix` starts the lines of progress.
absl::StatusOr<std::unique_ptr<Tester::Trial>> Tester::Begin(const config::Workload& workload,
                                                             const std::string& prefix,
                                                             const Shortcut& shortcut) {
  const auto& entries = workload.campaign.env();
  const Environment environment({entries.begin(), entries.end()});
  std::unique_ptr<Trial> owner(new Trial{InstallationFor(workload.campaign)});
  Trial& trial = *owner;
  trial.prefix = prefix;
  if (trial.installation->directory.name().empty()) return NoDirectory();
  for (const std::string& entry : entries) {
    if (!environment.variables().contains(entry.substr(0, entry.find('='))))
      WarnOnce("env: cannot inherit " + entry + ", because it is not set");
  }
  SearchOptions settings = SearchOptionsFor(workload.campaign, environment);
  if (settings.shard.number == 1) settings.triggers = triggers_[workload.campaign.name()];
  settings.pool.directory = trial.installation->directory.name();
  if (project_.workloads().size() > 1) settings.first_steps = &trial.installation->first_steps;
  settings.announce = [this, &trial](const RunResult& bug) { Announce(bug, trial); };
  settings.id_of = [&trial, known = std::map<Root, std::string>()](const Root& root) mutable {
    std::string& id = known[root];
    if (id.empty()) id = trial.output->IdOfRoot(root);
    return id;
  };
  settings.suspect = [this, &trial](const std::string& title) {
    ClearProgress();
    trial.output->WarnOnce("unconfirmed: " + title, warned_);
  };
  settings.pool.on_progress = [this, &trial] {
    ShowProgress(trial.prefix + ProgressOf(*trial.session, RemainingMsExcept(trial)));
  };
  Session& session = trial.session.emplace(std::move(settings));
  const Output& output = trial.output.emplace(session, environment);
  const absl::Status status =
      session.was_interrupted() ? absl::CancelledError("interrupted") : session.Open();
  if (status.ok() && shortcut) {
    if (auto result = shortcut(session, output)) {
      ASSIGN_OR_RETURN(trial.result, *std::move(result));
      return owner;
    }
  }
  trial.reference = status.ok() ? RunReference(session) : Reference{.status = status};
  ClearProgress();
  ReportReference(workload, trial);
  return owner;
}

// Saves and prints a bug, unless another workload has shown it.
void Tester::Announce(const RunResult& bug, Trial& trial) {
  if (absl::c_any_of(bug.roots, [&](const Root& root) { return announced_.contains(root); }))
    return;
  announced_.insert(bug.roots.begin(), bug.roots.end());
  ClearProgress();
  const Exploration alone = {.results = {bug}, .causes = {{.results = {0}, .roots = bug.roots}}};
  const std::string replay =
      save_bug_ ? save_bug_({*trial.session, trial.reference, alone}, *trial.output) : "";
  trial.output->WarnOfBug(trial.prefix, bug, replay);
}

// Prints how the reference runs have ended, and ends the trial unless they can be reported.
void Tester::ReportReference(const config::Workload& workload, Trial& trial) {
  const Exploration nothing = Unexplored(*trial.session);
  const SearchView search = {*trial.session, trial.reference, nothing};
  const absl::Status& status = trial.reference.status;
  const Output& output = *trial.output;
  Result untested = reports::NewResult(reports::kTryCommand);
  untested.set_workload(workload.campaign.name());
  for (const SavedTrigger& saved : search.exploration.triggers)
    *untested.mutable_campaign()->add_triggers() = saved.report;
  if (absl::IsCancelled(status)) {
    reports::SetVerdict(reports::CampaignReport::undecided, "interrupted; nothing was checked",
                        untested);
    untested.mutable_campaign()->set_interrupted(true);
    base::Warn(untested.headline());
    if (const RunRecord* run = search.reference.run; run != nullptr && !run->detail.empty())
      output.Warn("the controller: " + run->detail);
    Save(search, output, untested.headline());
    trial.result = untested;
    return;
  }
  for (const auto& skipped : search.session.opened().skipped()) {
    if (skipped.unusable() && status.ok()) continue;  // The report lists it.
    WarnOnce(absl::StrCat("skipped ", skipped.file(), ": ", skipped.reason()));
  }
  if (!status.ok()) {
    const std::string message = output.ProblemOf(trial.reference);
    // The report quotes the problem of an inconclusive run, which is the first line.
    const std::string shown = search.reference.is_inconclusive()
                                  ? "the reference run has a problem" +
                                        message.substr(std::min(message.find('\n'), message.size()))
                                  : project_.file().Locate(workload.entry, message);
    // Not Warn: the message may include several lines of the controller's output.
    std::fprintf(stderr, "stopgap: %s%s\n", trial.prefix.c_str(),
                 reports::Printable(shown).c_str());
    untested.set_headline(message.substr(0, message.find('\n')));
    Save(search, output, untested.headline());
    trial.has_failed = !search.reference.is_inconclusive();
    if (trial.has_failed) trial.result = untested;
    return;
  }
  for (const std::string& limit : search.session.opened().limits()) WarnOnce(limit);
  if (workload.campaign.has_horizon() && !search.session.opened().virtual_clock()) {
    WarnOnce("horizon has no effect in real time; real-horizon is " +
             workload.campaign.real_horizon());
  }
}

absl::StatusOr<Result> Tester::Test(const config::Workload& workload, Body body,
                                    const Shortcut& shortcut) {
  ASSIGN_OR_RETURN(const std::unique_ptr<Trial> trial, Begin(workload, "", shortcut));
  const auto call_body = [&] { return body(trial->reference, *trial->session, *trial->output); };
  if (!trial->result) return call_body();
  if (includes_failures_ && trial->has_failed && trial->reference.run != nullptr)
    RETURN_IF_ERROR(call_body().status());
  return *trial->result;
}

absl::StatusOr<Result> Tester::UseSandbox(
    const config::Workload& workload,
    absl::FunctionRef<absl::StatusOr<Result>(Session&, const Output&)> use) {
  ASSIGN_OR_RETURN(const std::unique_ptr<Trial> trial, Begin(workload, "", use));
  return trial->result.value();
}

// Queues the runs of `planned_`, prints their cost, and returns their order.
std::vector<RunIndex> Tester::QueuePlans() {
  std::vector<RatedPlan> rated;
  for (const Trial* trial : planned_) rated.push_back(trial->executor->plan().rated());
  const bool is_limited = options_.runs_max.has_value();
  std::vector<RunIndex> order = ExecutionOrder(rated, is_limited ? *options_.runs_max : SIZE_MAX);
  std::vector<PlanSummary> plans;
  for (size_t at = 0; at < planned_.size(); ++at) {
    Trial& trial = *planned_[at];
    Selection selection =
        SelectRuns(trial.executor->plan(),
                   {.indexes = RunsOfPlan(at, order, order.size()), .is_limited = is_limited},
                   trial.reference, *trial.session);
    plans.push_back(selection.summary);
    trial.executor->Queue(std::move(selection));
    if (options_.is_verbose) base::Warn(trial.prefix + "plan: " + plans.back().Text());
  }
  for (const std::string& line : CostOf(plans, !is_limited && !shard_)) base::Warn(line);
  return order;
}

// Executes ever longer prefixes of `order`, and leaves the last part to Executor::Finish. Each
// change of the workload takes a new set-up, so following the order run by run would be slow.
void Tester::TakeTurns(const std::vector<RunIndex>& order) {
  for (size_t count = kPullRequestRuns; count < order.size(); count *= 2) {
    for (size_t at = 0; at < planned_.size(); ++at) {
      planned_[at]->executor->RunFirst(RunsOfPlan(at, order, count).size());
      planned_[at]->session->pool().Suspend();
    }
  }
  ClearProgress();
}

absl::StatusOr<std::vector<Result>> Tester::TestAll(Reporter report) {
  const std::vector<config::Workload>& workloads = project_.workloads();
  const bool takes_turns = workloads.size() > 1;
  std::vector<std::unique_ptr<Trial>> trials;
  planned_.clear();
  for (const config::Workload& workload : workloads) {
    const std::string prefix = takes_turns ? workload.campaign.name() + ": " : "";
    ASSIGN_OR_RETURN(trials.emplace_back(), Begin(workload, prefix, nullptr));
    Trial& trial = *trials.back();
    if (!trial.result && trial.reference.status.ok()) {
      trial.executor.emplace(Plan(trial.reference, *trial.session), trial.reference,
                             *trial.session);
      planned_.push_back(&trial);
      ClearProgress();
    }
    if (takes_turns) trial.session->pool().Suspend();
  }
  const std::vector<RunIndex> order = QueuePlans();
  if (planned_.size() > 1) TakeTurns(order);
  std::vector<Result> results;
  for (size_t i = 0; i < trials.size(); ++i) {
    const std::unique_ptr<Trial> trial = std::move(trials[i]);
    std::erase(planned_, trial.get());
    if (!trial->result) {
      const Exploration exploration =
          trial->executor ? std::move(*trial->executor).Finish() : Unexplored(*trial->session);
      ClearProgress();
      trial->result = report({*trial->session, trial->reference, exploration}, *trial->output);
    }
    results.push_back(*std::move(trial->result));
  }
  return results;
}

Result Tester::Collect(const SearchView& search, const Output& output,
                       const std::vector<std::string>& schedules) const {
  Result result = output.ResultOfSearch(search, schedules,
                                        InputFile(project_.file(), search.session.campaign()),
                                        project_.bundle().note);
  result.set_workload(search.session.campaign().name());
  if (shard_) DescribeShard(search, output.environment(), *result.mutable_shard() = *shard_);
  return result;
}

std::string Tester::Save(const SearchView& search, const Output& output,
                         const std::string& title) const {
  output.WarnOfFailedCalls(search.reference);
  if (options_.schedule_dir.empty()) return "";
  const SavedReference saved = output.Save(options_.schedule_dir, search, title);
  if (!saved.paths.empty()) base::Warn("saved " + saved.paths);
  return saved.page;
}

SearchOptions Tester::SearchOptionsFor(const config::Campaign& campaign,
                                       const Environment& environment) const {
  SearchOptions settings = {.pool = pool_};
  *settings.pool.open.mutable_campaign() = campaign;
  for (config::Rule& rule : *settings.pool.open.mutable_campaign()->mutable_rules())
    ExpandPatterns(environment, *rule.mutable_match());
  settings.pool.open.mutable_environment()->insert(environment.variables().begin(),
                                                   environment.variables().end());
  if (shard_) settings.shard = {shard_->number(), shard_->count()};
  settings.is_out_of_time = [start = start_, budget = options_.time_budget] {
    return absl::FromChrono(std::chrono::steady_clock::now() - start) >= budget;
  };
  return settings;
}

std::vector<std::string> ExpectationsToConfirm(const Reference& reference, Session& session,
                                               const Output& output) {
  std::vector<std::string> expectations = ProposeExpectations(reference, session);
  ClearProgress();
  return output.WithoutSecrets(std::move(expectations));
}

void ClearProgress() {
  if (isatty(STDERR_FILENO) == 1) std::fputs("\r\033[K", stderr);
}

}  // namespace try_
