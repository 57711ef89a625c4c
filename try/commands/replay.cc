#include "try/commands/replay.h"

#include <cstdio>
#include <filesystem>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/result.h"
#include "try/commands/pause.h"
#include "try/commands/publish.h"
#include "try/commands/replay_settings.h"
#include "try/results/verdict.h"
#include "try/search/recording.h"
#include "try/search/timeline.h"

namespace try_ {
namespace {

using reports::Result;
using reports::TriggerReport;

// Executes a schedule's recording. Errors: FailedPrecondition if it cannot be exact; those of
// Repeat.
absl::StatusOr<RunResult> RepeatExactly(const ReplaySettings& settings, Session& session) {
  const ScheduleFile& file = settings.only_schedule.value();
  const std::string& difference = settings.groups[0].difference;
  if (!difference.empty()) return absl::FailedPreconditionError(difference);
  if (!file.schedule.has_recording())
    return absl::FailedPreconditionError("the schedule has no recording that this version can use");
  if (file.is_edited || !file.schedule.has_finding())
    return absl::FailedPreconditionError("the schedule has been edited since it was recorded");
  if (!session.opened().virtual_clock())
    return absl::FailedPreconditionError("a replay in real time cannot be exact");
  ASSIGN_OR_RETURN(const Repetition repeated, Repeat(file.schedule, PlannerOptionsOf(session),
                                                     session.pool(), session.snapshots()));
  const RunResult run = {.run = repeated.run, .differences = {}};
  session.quoted().reference = repeated.reference;
  session.quoted().Add(run);
  return run;
}

// Returns the file for --save-regression, or "" without that flag.
absl::StatusOr<std::string> RegressionFileFor(const ReplayOptions& options,
                                              const std::vector<WrittenSchedule>& files) {
  const std::string& name = options.save_regression;
  if (name.empty()) return "";
  if (files.size() > 1 || options.trusts || !options.test.example.empty())
    return base::UsageError("--save-regression needs one schedule and your own project");
  if (!absl::c_all_of(name, [](char c) { return absl::ascii_isalnum(c) || c == '-'; }))
    return base::UsageError("--save-regression: expected letters, digits and hyphens, got ", name);
  const std::string file =
      absl::StrCat(RegressionDirectoryOf(options.test), "/", name, ".schedule");
  std::error_code error;
  if (std::filesystem::exists(file, error) && !base::IsSameFile(file, files[0].file))
    return base::UsageError(file, " exists; choose another name, or delete it");
  return file;
}

// One invocation of `replay`.
class ReplayCommand {
 public:
  explicit ReplayCommand(const ReplayOptions& options) : options_(options), tester_(options.test) {}

  absl::StatusOr<int> Run() {
    ASSIGN_OR_RETURN(const std::vector<WrittenSchedule> files, ReadSchedules(options_.paths));
    if (files.empty()) return base::UsageError(options_.paths[0], ": has no *.schedule file");
    ASSIGN_OR_RETURN(regression_file_, RegressionFileFor(options_, files));
    regression_.mutable_finding()->set_title(files[0].schedule.finding().title());
    regression_.mutable_finding()->set_id(files[0].schedule.finding().id());
    ASSIGN_OR_RETURN(settings_, PrepareReplay(files, options_, tester_));
    ASSIGN_OR_RETURN(const std::unique_ptr<Trial> first, Open(settings_.groups[0]));
    if (first->untested) return ExitCodeOf({*first->untested});
    if (const std::optional<RunResult> run = TryExactly(first->session, first->output)) {
      const auto& finding = settings_.only_schedule->schedule.finding();
      return Finish(
          {first->output.ResultOfRepetition(*run, *first->session.quoted().reference, finding)},
          run, *first);
    }
    tester_.RunReference(*first);
    if (first->untested) return ExitCodeOf({*first->untested});
    return FollowAll(*first);
  }

 private:
  absl::StatusOr<std::unique_ptr<Trial>> Open(const ReplayGroup& group) {
    return tester_.Open(group.workload, group.triggers);
  }

  // Returns the repetition of the only schedule's recording, if that needs no reference run.
  std::optional<RunResult> TryExactly(Session& session, const Output& output) {
    if (!settings_.only_schedule) return std::nullopt;
    const absl::StatusOr<RunResult> run = RepeatExactly(settings_, session);
    ClearProgress();
    if (!run.ok()) {
      output.Warn(absl::StrCat(run.status().message(),
                               "; injecting its faults and judging the results anew"));
    }
    // A page compares the run with the reference run. And only the oracles may let a replay pass,
    // which it does with a warning.
    const bool is_warning =
        settings_.only_schedule->schedule.finding().severity() == reports::CauseReport::warning;
    if (!run.ok() || is_warning || !options_.test.outputs.html.empty()) return std::nullopt;
    return *run;
  }

  static Exploration Follow(const Reference& reference, Session& session) {
    Exploration found =
        reference.status.ok() ? ReplayTriggers(reference, session) : Unexplored(session);
    ClearProgress();
    return found;
  }

  // Also adds the triggers that have passed to the regression.
  Result Collect(const ReplayGroup& group, const SearchView& search, const Output& output) {
    for (const SavedTrigger& saved : search.exploration.triggers) {
      if (saved.report.outcome() == TriggerReport::gone)
        *regression_.add_triggers() = output.RegressionOf(saved.trigger);
    }
    Result result = tester_.Collect(search);
    if (!group.difference.empty()) result.mutable_campaign()->add_limits(group.difference);
    return result;
  }

  absl::StatusOr<Result> FollowGroup(const ReplayGroup& group) {
    ASSIGN_OR_RETURN(const std::unique_ptr<Trial> trial, Open(group));
    tester_.RunReference(*trial);
    if (trial->untested) return *trial->untested;
    const Exploration found = Follow(trial->reference, trial->session);
    return Collect(group, {trial->session, trial->reference, found}, trial->output);
  }

  // `trial` is that of the first group. It outlasts the others, because a pause needs it.
  absl::StatusOr<int> FollowAll(Trial& trial) {
    const Exploration first = Follow(trial.reference, trial.session);
    std::vector<Result> results = {
        Collect(settings_.groups[0], {trial.session, trial.reference, first}, trial.output)};
    if (!options_.pause_at) trial.session.pool().Suspend();
    for (const ReplayGroup& group : absl::MakeSpan(settings_.groups).subspan(1)) {
      ASSIGN_OR_RETURN(results.emplace_back(), FollowGroup(group));
    }
    std::optional<RunResult> shown;
    if (settings_.only_schedule && !first.causes.empty())
      shown = first.results[first.causes[0].results[0]];
    if (options_.pause_at && !shown && first.results.size() > 1) shown = first.results[1];
    return Finish(std::move(results), shown, trial);
  }

  // Returns the exit code. `shown` is the run of `trial` whose timeline to print.
  absl::StatusOr<int> Finish(std::vector<Result> results, const std::optional<RunResult>& shown,
                             Trial& trial) {
    if (shown && options_.shows_log) trial.output.PrintLog(*shown);
    if (shown) {
      // The end of the log explains only a run that is stuck. A finding quotes the logged error.
      const bool is_stuck = shown->run->end != RunRecord::End::kConverged;
      trial.output.PrintHistory(*shown, is_stuck ? LastOutput(*shown) : std::vector<std::string>());
    }
    const bool may_save = !regression_file_.empty() && !regression_.triggers().empty();
    bool has_diverged = false;
    for (Result& result : results) {
      for (TriggerReport& trigger : *result.mutable_campaign()->mutable_triggers()) {
        if (trigger.outcome() != TriggerReport::unreached) continue;
        has_diverged = true;
        if (!may_save) continue;
        base::Warn("the regression leaves out a trigger: " + trigger.reason());
        trigger.set_outcome(TriggerReport::skipped);
      }
    }
    const Published published = Publish(
        std::move(results), {.outputs = options_.test.outputs, .config = options_.test.config});
    std::fflush(stdout);
    int exit_code = published.exit_code;
    if (has_diverged && exit_code == base::kExitIncomplete) exit_code = base::kExitDiverged;
    // A warning that is still there does not change the exit code.
    const bool fails = absl::c_any_of(published.all.campaign().triggers(), [](const auto& one) {
      return one.outcome() == TriggerReport::fails ||
             one.outcome() == TriggerReport::fails_otherwise;
    });
    if (may_save && !fails && exit_code == base::kExitOk) {
      RETURN_IF_ERROR(SaveRegression(trial.session.campaign()));
    } else if (!regression_file_.empty()) {
      base::Warn(
          "no regression was saved, because the replay does not show that the finding is fixed");
    }
    if (options_.pause_at && shown)
      RETURN_IF_ERROR(PauseAt(*options_.pause_at, *shown->run, trial.session, trial.output));
    return exit_code;
  }

  absl::Status SaveRegression(const config::Campaign& replayed) {
    RETURN_IF_ERROR(
        base::WriteFile(regression_file_, FormatSchedule(regression_, Environment({}))));
    base::Warn(absl::StrCat("saved ", regression_file_, "; commit it, and `try` runs it first"));
    const config::Workload* local = FindWorkload(replayed.name(), tester_.project());
    if (local == nullptr) return absl::OkStatus();
    const auto compare = [](const char* key, const auto& found_with, const auto& own) {
      if (found_with == own) return;
      base::Warn(absl::StrCat("the bug was found with ", key, " ", found_with,
                              ", and may not show with the project's ", key, " ", own));
    };
    compare("seed", replayed.seed(), local->campaign.seed());
    compare("horizon", replayed.horizon(), local->campaign.horizon());
    return absl::OkStatus();
  }

  const ReplayOptions& options_;
  Tester tester_;
  ReplaySettings settings_;
  std::string regression_file_;
  schedule::Schedule regression_;  // Has the triggers that have passed so far.
};

}  // namespace

absl::StatusOr<int> ReplayTry(const ReplayOptions& options) { return ReplayCommand(options).Run(); }

}  // namespace try_
