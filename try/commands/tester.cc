#include "try/commands/tester.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "base/capacity.h"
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

// A sandbox needs several hundred megabytes, and its controller some more.
constexpr uint64_t kSandboxBytes = uint64_t{1} << 30;

// Returns the file that CI annotates for a finding without a place in the code.
std::string InputFile(const config::File& file, const config::Campaign& campaign) {
  if (!file.name.empty()) return file.name;
  if (!campaign.apply().empty()) return campaign.apply(0);
  return campaign.crds().empty() ? config::CommandOf(campaign)[0] : campaign.crds(0);
}

bool RunsRealControllers(const config::Workload& workload) {
  return std::ranges::contains(workload.campaign.cluster_controllers(), "real");
}

// Only a source checkout has other versions than the default. It builds the newest ones, and their
// kube-controller-manager only for a workload that runs it.
absl::StatusOr<std::string> KubernetesFor(const Project& project) {
  const std::string& version = project.file().campaign.kubernetes();
  if (version == config::Campaign().kubernetes())
    return base::Component("kubernetes", "./kubernetes/bin");
  const bool needs_manager = std::ranges::any_of(project.workloads(), RunsRealControllers);
  absl::StatusOr<std::string> assets = base::Component("kubernetes-" + version);
  if (assets.ok() && needs_manager) assets = base::Component("controller-manager-" + version);
  if (assets.ok()) return *assets;
  return base::UsageError(assets.status().message(),
                          "; set KUBEBUILDER_ASSETS to a directory with kube-apiserver ",
                          needs_manager ? "and kube-controller-manager " : "", version);
}

// Returns how to start sandboxes on this machine, after installing and building them if necessary.
absl::StatusOr<WorkerPoolOptions> PoolOptionsFor(const TryOptions& options,
                                                 const Project& project) {
  WorkerPoolOptions pool;
  std::string assets = base::GetEnv("KUBEBUILDER_ASSETS");
  if (assets.empty()) {
    ASSIGN_OR_RETURN(assets, KubernetesFor(project));
  } else if (project.file().campaign.has_kubernetes()) {
    base::Warn("kubernetes has no effect, because KUBEBUILDER_ASSETS is set");
  }
  pool.open.set_assets(assets);
  ASSIGN_OR_RETURN(pool.sandbox.emplace_back(), base::Component("sandbox", "./sandbox"));
  ASSIGN_OR_RETURN(*pool.open.mutable_tracer(), base::Component("tracer", "./tracer"));
  pool.open.mutable_bundle()->Assign(project.bundle().paths.begin(), project.bundle().paths.end());
  pool.open.set_bundle_title(project.bundle().title);
  pool.open.set_allow_host_network(options.allow_host_network);
  const base::Capacity capacity = base::AvailableCapacity();
  pool.parallel = options.parallel.value_or(base::WorkersWithin(capacity, kSandboxBytes));
  if (!options.parallel) pool.memory_bytes = capacity.memory_bytes;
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

absl::Status NoDirectory() { return base::UsageError(base::TempDirectory::FailureText()); }

}  // namespace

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
  if (options_.walks && *options_.walks < project_.workloads().size())
    return base::UsageError("--swarm: expected at least one walk for each workload");
  ASSIGN_OR_RETURN(pool_, PoolOptionsFor(options_, project_));
  ASSIGN_OR_RETURN(const std::vector<protocol::FetchedImage> images,
                   FetchImages(project_.file(), pool_.sandbox.at(0), scratch_.name()));
  project_.PinImages(images);
  pool_.open.mutable_images()->Assign(images.begin(), images.end());
  spares_.directory = shared_.name();
  pool_.spares = &spares_;
  return absl::OkStatus();
}

std::shared_ptr<Installation> Tester::InstallationFor(const config::Campaign& campaign) {
  std::weak_ptr<Installation>& known = installations_[InstallationOf(campaign)];
  last_installation_ = known.lock();
  if (last_installation_ == nullptr)
    known = last_installation_ = std::make_shared<Installation>(shared_.name());
  return last_installation_;
}

SearchOptions Tester::SearchOptionsFor(const config::Campaign& campaign) {
  const Environment environment({campaign.env().begin(), campaign.env().end()});
  for (const std::string& entry : campaign.env()) {
    if (!environment.variables().contains(entry.substr(0, entry.find('='))))
      progress_.WarnOnce("env: cannot inherit " + entry + ", because it is not set");
  }
  SearchOptions settings = {.pool = pool_,
                            .environment = environment,
                            .is_for_upload = options_.is_for_upload,
                            .listener = &progress_};
  *settings.pool.open.mutable_campaign() = campaign;
  for (config::Rule& rule : *settings.pool.open.mutable_campaign()->mutable_rules())
    ExpandPatterns(environment, *rule.mutable_match());
  settings.pool.open.mutable_environment()->insert(environment.variables().begin(),
                                                   environment.variables().end());
  if (shard_) settings.shard = {shard_->number(), shard_->count()};
  return settings;
}

absl::StatusOr<std::unique_ptr<Trial>> Tester::Open(const config::Workload& workload,
                                                    std::vector<SavedTrigger> triggers,
                                                    bool announces_bugs) {
  const std::shared_ptr<Installation> installation = InstallationFor(workload.campaign);
  if (installation->directory.name().empty()) return NoDirectory();
  SearchOptions settings = SearchOptionsFor(workload.campaign);
  if (settings.shard.number == 1) settings.triggers = std::move(triggers);
  settings.announces_bugs = announces_bugs;
  const auto is_alike = [&](const config::Workload& one) {
    return InstallationOf(one.campaign) == InstallationOf(workload.campaign);
  };
  const auto first = std::ranges::find_if(project_.workloads(), is_alike);
  settings.derives_edits =
      first == project_.workloads().end() || first->campaign.name() == workload.campaign.name();
  settings.pool.directory = installation->directory.name();
  auto trial = std::make_unique<Trial>(workload, installation, std::move(settings));
  Session& session = trial->session;
  trial->reference.status =
      session.was_interrupted() ? absl::CancelledError("interrupted") : session.Open();
  if (!trial->reference.status.ok()) ReportReference(*trial);
  return trial;
}

void Tester::RunReference(Trial& trial) {
  if (trial.untested) return;
  trial.reference = try_::RunReference(trial.session);
  ReportReference(trial);
}

// Prints how the reference runs have ended, and sets Trial::untested unless they can be reported.
void Tester::ReportReference(Trial& trial) {
  ClearProgress();
  const config::Campaign& campaign = trial.session.campaign();
  const Exploration nothing = Unexplored(trial.session);
  const SearchView search = {trial.session, trial.reference, nothing};
  const absl::Status& status = trial.reference.status;
  const Output& output = trial.output;
  Result untested = reports::NewResult(reports::kTryCommand);
  untested.set_workload(campaign.name());
  for (const SavedTrigger& saved : search.exploration.triggers)
    *untested.mutable_campaign()->add_triggers() = saved.report;
  if (absl::IsCancelled(status)) {
    reports::SetVerdict(reports::CampaignReport::undecided, "interrupted; nothing was checked",
                        untested);
    untested.mutable_campaign()->set_interrupted(true);
    base::Warn(untested.headline());
    if (const RunRecord* run = search.reference.run; run != nullptr && !run->detail.empty())
      output.Warn("the controller: " + run->detail);
    Save(search, untested.headline());
    trial.untested = untested;
    return;
  }
  for (const auto& skipped : search.session.opened().skipped()) {
    if (skipped.unusable() && status.ok()) continue;  // The report lists it.
    progress_.WarnOnce(absl::StrCat("skipped ", skipped.file(), ": ", skipped.reason()));
  }
  if (!status.ok()) {
    const std::string message = output.ProblemOf(trial.reference);
    // The report quotes the problem of an inconclusive run, which is the first line.
    const std::string shown = search.reference.is_inconclusive()
                                  ? "the reference run has a problem" +
                                        message.substr(std::min(message.find('\n'), message.size()))
                                  : project_.file().Locate(trial.entry, message);
    // Not Warn: the message may include several lines of the controller's output.
    std::fprintf(stderr, "stopgap: %s%s\n", progress_.PrefixOf(trial.session).c_str(),
                 reports::Printable(shown).c_str());
    untested.set_headline(message.substr(0, message.find('\n')));
    Save(search, untested.headline());
    if (!search.reference.is_inconclusive()) trial.untested = untested;
    return;
  }
  for (const std::string& limit : search.session.opened().limits()) progress_.WarnOnce(limit);
  if (campaign.has_horizon() && !search.session.opened().virtual_clock()) {
    progress_.WarnOnce("horizon has no effect in real time; real-horizon is " +
                       campaign.real_horizon());
  }
}

Result Tester::Collect(const SearchView& search, const std::vector<std::string>& schedules) const {
  const Output output(search.session);
  Result result = output.ResultOfSearch(search, schedules,
                                        InputFile(project_.file(), search.session.campaign()));
  result.set_workload(search.session.campaign().name());
  if (shard_) DescribeShard(search, output.environment(), *result.mutable_shard() = *shard_);
  return result;
}

std::string Tester::Save(const SearchView& search, const std::string& title) const {
  const Output output(search.session);
  output.WarnOfFailedCalls(search.reference);
  if (options_.schedule_dir.empty()) return "";
  const SavedReference saved =
      output.Save(options_.schedule_dir, search, title,
                  options_.saves_log ? ReferenceLog::kSaved : ReferenceLog::kOmitted);
  if (!saved.paths.empty()) base::Warn("saved " + saved.paths);
  if (!options_.saves_log && !search.reference.status.ok() && !saved.paths.empty())
    base::Warn("`stopgap check` also shows and saves the controller's log");
  return saved.page;
}

std::vector<std::string> ExpectationsToConfirm(const Reference& reference, Session& session) {
  std::vector<std::string> expectations = ProposeExpectations(reference, session);
  ClearProgress();
  return Output(session).WithoutSecrets(std::move(expectations));
}

}  // namespace try_
