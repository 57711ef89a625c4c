#include "try/tester.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <utility>

#include "base/command.h"
#include "base/component.h"
#include "base/files.h"
#include "base/interruption.h"
#include "base/status_macros.h"
#include "reports/merge.h"
#include "reports/render/colour.h"
#include "reports/render/timeline.h"
#include "reports/result.h"
#include "try/config/campaign.h"
#include "try/results/evidence.h"
#include "try/results/result.h"
#include "try/results/shard.h"
#include "try/search/timeline.h"

namespace try_ {
namespace {

using reports::Result;

// Each sandbox keeps a core busy and needs several hundred megabytes.
uint32_t DefaultParallelism() {
  cpu_set_t cores;
  if (sched_getaffinity(0, sizeof(cores), &cores) != 0) return 1;
  return static_cast<uint32_t>(std::clamp(CPU_COUNT(&cores), 1, 4));
}

// Updates one line on a terminal; otherwise logs a line every 15 seconds.
void ShowProgress(const Search& search) {
  static const bool is_terminal = isatty(STDERR_FILENO) == 1;
  if (is_terminal) {
    std::fprintf(stderr, "\r\033[K%s", search.Progress().c_str());
    return;
  }
  constexpr std::chrono::seconds kEvery(15);
  static auto last = std::chrono::steady_clock::now();
  const auto now = std::chrono::steady_clock::now();
  if (now - last < kEvery) return;
  last = now;
  std::fprintf(stderr, "stopgap: %s\n", search.Progress().c_str());
}

// Returns the file that CI annotates, since the controller's source is unknown.
std::string InputFile(const config::File& file, const config::Campaign& campaign) {
  if (!file.name.empty()) return file.name;
  if (!campaign.apply().empty()) return campaign.apply(0);
  return campaign.crds().empty() ? config::CommandOf(campaign)[0] : campaign.crds(0);
}

// Only a source checkout has other versions than the default.
absl::StatusOr<std::string> KubernetesFor(const config::Campaign& campaign) {
  if (campaign.kubernetes() == config::Campaign().kubernetes())
    return base::Component("kubernetes", "./kubernetes/bin");
  return base::Component("kubernetes-" + campaign.kubernetes());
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
  ASSIGN_OR_RETURN(*pool.open.mutable_clock(), base::Component("clock", "./clock"));
  pool.open.mutable_bundle()->Assign(project.bundle().paths.begin(), project.bundle().paths.end());
  pool.open.set_bundle_title(project.bundle().title);
  pool.open.set_allow_host_network(options.allow_host_network);
  pool.parallel = options.parallel.value_or(DefaultParallelism());
  pool.interrupted = base::InstallInterruptHandler();
  return pool;
}

// Reports, and so the rules that they suggest, show inherited values as ${NAME}.
void ExpandPatterns(const Environment& environment, config::FaultMatch& match) {
  if (match.has_object()) match.set_object(environment.Expand(match.object()));
  if (match.has_subresource()) match.set_subresource(environment.Expand(match.subresource()));
  if (match.has_sets()) match.set_sets(environment.Expand(match.sets()));
  if (match.has_in_step()) match.set_in_step(environment.Expand(match.in_step()));
  if (match.has_then()) ExpandPatterns(environment, *match.mutable_then());
}

void ExpandPatterns(const Environment& environment, config::Match& match) {
  for (std::string& object : *match.mutable_object()) object = environment.Expand(object);
  for (std::string& field : *match.mutable_field()) field = environment.Expand(field);
  for (config::FaultMatch& fault : *match.mutable_fault()) ExpandPatterns(environment, fault);
}

absl::Status NoDirectory() {
  return base::UsageError("cannot create a directory in /dev/shm or /tmp");
}

}  // namespace

absl::Status Tester::Prepare(config::File file) {
  RETURN_IF_ERROR(reports::CheckOutputs(options_.outputs, {options_.table, file.name}));
  if (!options_.table.empty() && !file.name.empty() && base::IsSameFile(options_.table, file.name))
    return base::UsageError(file.name, ": is named twice and would be overwritten");
  if (!options_.shard.empty()) {
    ASSIGN_OR_RETURN(shard_, reports::NewShard(options_.shard));
    if (options_.outputs.json.empty())
      return base::UsageError("--shard needs --json FILE, for `stopgap merge`");
  }
  if (scratch_.name().empty() || shared_.name().empty()) return NoDirectory();
  ASSIGN_OR_RETURN(project_, Project::Prepare(std::move(file), options_, scratch_.name()));
  if (options_.sample && *options_.sample < project_.workloads().size())
    return base::UsageError("--sample: expected at least one run for each workload");
  ASSIGN_OR_RETURN(pool_, PoolOptionsFor(options_, project_));
  spares_.directory = shared_.name();
  pool_.spares = &spares_;
  return absl::OkStatus();
}

absl::StatusOr<Result> Tester::Test(const config::Workload& workload, Body body,
                                    const Shortcut& shortcut) {
  const base::TempDirectory directory({shared_.name()});
  if (directory.name().empty()) return NoDirectory();
  const auto& entries = workload.campaign.env();
  const Environment environment({entries.begin(), entries.end()});
  for (const std::string& entry : entries) {
    if (!environment.variables().contains(entry.substr(0, entry.find('='))))
      base::Warn("env: cannot inherit " + entry + ", because it is not set");
  }
  SearchOptions settings = SearchOptionsFor(workload.campaign, environment);
  settings.pool.directory = directory.name();
  Search* running = nullptr;
  settings.announce = [&](const std::string& line) {
    ClearProgress();
    base::Warn(WithSecretsOf(*running, environment).Redact(line));
  };
  if (options_.sample) {  // An equal part of what the earlier workloads have left.
    settings.sample_offset = tested_;
    const size_t left = project_.workloads().size() - tested_++;
    settings.sample = (sample_left_ + left - 1) / left;
  }
  settings.pool.on_progress = [&running] { ShowProgress(*running); };
  Search search(std::move(settings));
  running = &search;
  absl::Status status =
      search.was_interrupted() ? absl::CancelledError("interrupted") : search.Open();
  if (status.ok() && shortcut) {
    if (auto result = shortcut(search, environment)) return *std::move(result);
  }
  if (status.ok()) status = search.Begin();
  ClearProgress();
  Result untested = reports::NewResult(reports::kTryCommand);
  untested.set_workload(workload.campaign.name());
  if (absl::IsCancelled(status)) {
    reports::SetVerdict(reports::CampaignReport::undecided, "interrupted; nothing was checked",
                        untested);
    untested.mutable_campaign()->set_interrupted(true);
    base::Warn(untested.headline());
    if (const RunRecord* run = search.attempt(); run != nullptr && !run->detail.empty())
      base::Warn(WithSecretsOf(search, environment).Redact("the controller: " + run->detail));
    Save(search, environment, untested.headline());
    return untested;
  }
  for (const auto& skipped : search.opened().skipped()) {
    if (skipped.unusable() && status.ok()) continue;  // The report lists it.
    base::Warn(absl::StrCat("skipped ", skipped.file(), ": ", skipped.reason()));
  }
  if (!status.ok()) {
    const std::string message =
        WithSecretsOf(search, environment).Redact(std::string(status.message()));
    // Not Warn: the message may include several lines of the controller's output.
    std::fprintf(stderr, "stopgap: %s\n", project_.file().Locate(workload.entry, message).c_str());
    untested.set_headline(message.substr(0, message.find('\n')));
    Save(search, environment, untested.headline());
    if (!search.is_inconclusive()) {
      if (includes_failures_ && search.attempt() != nullptr)
        RETURN_IF_ERROR(body(search, environment).status());
      return untested;
    }
  } else {
    for (const std::string& limit : search.opened().limits()) base::Warn(limit);
    if (workload.campaign.has_horizon() && !search.opened().virtual_clock()) {
      base::Warn("horizon has no effect in real time; real-horizon is " +
                 workload.campaign.real_horizon());
    }
  }
  absl::StatusOr<Result> result = body(search, environment);
  sample_left_ -= std::min(sample_left_, search.planned().size());
  return result;
}

Result Tester::Collect(Search& search, const Environment& environment,
                       const std::vector<std::string>& schedules) const {
  const Environment redactor = WithSecretsOf(search, environment);
  Result result =
      ResultOf(search, schedules, InputFile(project_.file(), search.campaign()), redactor);
  if (!project_.bundle().note.empty()) result.add_notes(project_.bundle().note);
  redactor.RedactFields(result);
  result.set_workload(search.campaign().name());
  if (shard_) DescribeShard(search, environment, *result.mutable_shard() = *shard_);
  return result;
}

std::string Tester::Save(Search& search, const Environment& environment,
                         const std::string& title) const {
  WarnOfUnreachable(search, environment);
  if (options_.schedule_dir.empty()) return "";
  const SavedReference saved =
      SaveReference(options_.schedule_dir, search, WithSecretsOf(search, environment), title);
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
  settings.is_out_of_time = [start = std::chrono::steady_clock::now(),
                             budget = options_.time_budget] {
    return absl::FromChrono(std::chrono::steady_clock::now() - start) >= budget;
  };
  return settings;
}

std::vector<std::string> ExpectationsToConfirm(Search& search, const Environment& environment) {
  std::vector<std::string> expectations = search.ProposeExpectations();
  ClearProgress();
  const Environment redactor = WithSecretsOf(search, environment);
  std::erase_if(expectations, [&](const std::string& one) { return redactor.Redact(one) != one; });
  return expectations;
}

void ClearProgress() {
  if (isatty(STDERR_FILENO) == 1) std::fputs("\r\033[K", stderr);
}

void PrintHistory(const RunResult& run, Search& search, const Environment& environment) {
  engine::Timeline timeline = TimelineOf(run, search.snapshots());
  const Environment redactor = WithSecretsOf(search, environment);
  redactor.RedactFields(timeline);
  reports::Print(reports::TimelineText(timeline));
  for (const std::string& line : LastOutput(run))
    std::printf("     | %s\n", redactor.Redact(line).c_str());
  std::puts("");
}

}  // namespace try_
