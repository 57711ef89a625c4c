#include "try/init.h"

#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "base/files.h"
#include "base/interruption.h"
#include "base/status_macros.h"
#include "reports/result.h"
#include "try/config/edit.h"
#include "try/config/survey.h"
#include "try/question.h"
#include "try/results/evidence.h"
#include "try/state/targets.h"
#include "try/tester.h"

namespace try_ {
namespace {

using config::kDefaultFile;
using config::Sample;
using config::Survey;
using config::YamlScalar;

// An attempt takes about ten seconds.
constexpr size_t kAttemptsMax = 10;
constexpr size_t kAttemptsPerKindMax = 3;
constexpr size_t kBundlesMax = 3;

std::string FlowList(const auto& items) {
  const auto format = [](std::string* out, const std::string& one) { *out += YamlScalar(one); };
  return absl::StrCat("[", absl::StrJoin(items, ", ", format), "]");
}

std::string ProcessesText(const Survey& survey) {
  const auto& [build, process, doubts] = survey.program;
  std::string text;
  for (const std::string& doubt : doubts) absl::StrAppend(&text, "# Uncertain: ", doubt, ".\n");
  if (process.command().empty())
    absl::StrAppend(&text, "# Uncertain: no program was found; set `command`.\n");
  if (!build.empty()) absl::StrAppend(&text, "build: ", YamlScalar(build), "\n");
  absl::StrAppend(&text, "processes:\n  - command: ",
                  process.command().empty() ? "[bin/manager]" : FlowList(process.command()), "\n");
  if (process.has_args())
    absl::StrAppend(&text, "    args: ", FlowList(process.args().words()), "\n");
  if (!process.env().empty()) absl::StrAppend(&text, "    env: ", FlowList(process.env()), "\n");
  if (process.has_working_dir())
    absl::StrAppend(&text, "    working-dir: ", YamlScalar(process.working_dir()), "\n");
  if (!process.files().empty())
    absl::StrAppend(&text, "    files: ", FlowList(process.files()), "\n");
  for (size_t i = 0; survey.deployments.size() > 1 && i < survey.deployments.size(); ++i) {
    absl::StrAppend(&text, i == 0 ? "    " : "  # - command: [PROGRAM]\n  #   ", "deployment: ",
                    YamlScalar(config::TextAt(survey.deployments[i], {"metadata", "name"})), "\n");
  }
  return text;
}

std::string InstallText(const Survey& survey) {
  std::string text;
  if (survey.tool.empty()) {
    text +=
        "# Uncertain: no usable install bundle was found, so the controller gets no flags or "
        "RBAC.\n";
  } else {
    const std::string source = YamlScalar(survey.source);
    absl::StrAppend(&text, "install:\n  ", survey.tool, ": ",
                    survey.tool == "manifests" ? "[" + source + "]" : source, "\n");
  }
  if (!survey.name_space.empty() && survey.name_space != "default")
    absl::StrAppend(&text, "namespace: ", YamlScalar(survey.name_space), "\n");
  if (!survey.crds.empty()) absl::StrAppend(&text, "crds: [", YamlScalar(survey.crds), "]\n");
  return text;
}

// Returns the project file without workloads.
std::string HeadText(const Survey& survey) {
  return absl::StrCat("# Read by `stopgap try`. `stopgap init --reference` describes all keys.\n",
                      ProcessesText(survey), InstallText(survey), "\n");
}

// The reference run of a sample's creation.
struct Attempt {
  const Sample* sample;
  size_t changes = 0;                 // By the controller.
  size_t children = 0;                // The objects that the sample owns in the end.
  std::string problem = "not tried";  // Empty if the run has none. It may have several lines.
  bool is_final = false;              // Whether another sample would fail in the same way.
  bool has_opened = true;             // Whether the sandbox has accepted the bundle and the sample.
  bool is_touched = false;            // Whether the controller has acted on the sample.

  // These are empty if the run shows success. The first two also are if it has a problem.
  std::vector<std::string> unproven = {};      // See MissingEvidence.
  std::vector<std::string> expectations = {};  // To confirm. Only on a terminal.
  std::string stub = {};                       // Names a stub that it may lack, and why.

  bool Works() const { return problem.empty() && unproven.empty(); }

  // Returns whether no other sample would test more. One that lacks a stub is kept, because one
  // that needs none skips the controller's real work.
  bool IsGoodEnough() const {
    const bool does_work = children > 0 || sample->describes_pods;
    return is_touched && does_work && (problem.empty() || !stub.empty());
  }

  // A controller also writes when it starts, or to say that it waits for another object. Children
  // show that it has done its work. Higher is better.
  auto Rank() const {
    return std::tuple(IsGoodEnough(), is_touched, children > 0, problem.empty(), changes);
  }
};

// The attempts for one bundle, and the one to keep. The others are in order.
struct Attempts {
  Attempt best;
  std::vector<Attempt> dropped = {};
};

// Returns the value of Attempt::stub for a run that does not show success.
std::string MissingStubOf(const RunRecord& run, const Snapshot& end) {
  if (run.observations.application_refused())
    return "`images` or `app-stub`, because the controller calls a Pod or a Service";
  if (absl::c_any_of(run.writes, [](const WriteRecord& write) { return write.verb() == "exec"; }))
    return "`exec-stub`, because the controller runs commands in Pods";
  const auto has_run_to_its_end = [](const auto& entry) {
    const Object& object = *entry.second;
    const bool is_waiting = object.kind == "Job" ? object.Text("status.succeeded").empty()
                                                 : object.Text("status.phase") == "Pending";
    return object.is_one_off && !is_waiting;
  };
  if (absl::c_any_of(end.objects, has_run_to_its_end))
    return "`pod-stub`, because the controller starts a Job or a Pod that ends without output";
  return "";
}

// Returns the first line of `text`, with only printable ASCII, which is valid in any YAML comment.
std::string CommentText(const std::string& text) {
  std::string line = OneLine(text.substr(0, text.find('\n')));
  std::erase_if(line, [](char c) { return !absl::ascii_isprint(c); });
  return line;
}

std::string WhyDropped(const Attempt& attempt) {
  if (!attempt.problem.empty()) return CommentText(attempt.problem);
  return attempt.children == 0 ? "it owns no object" : "the controller does more for another one";
}

std::string WorkloadText(const Sample& sample, const std::string& margin) {
  std::string text = absl::StrCat(margin, absl::AsciiStrToLower(sample.kind), ":\n", margin,
                                  "  sample: ", YamlScalar(sample.file), "\n");
  if (!sample.needs.empty())
    absl::StrAppend(&text, margin, "  apply: ", FlowList(sample.needs), "\n");
  if (!sample.scale.empty()) absl::StrAppend(&text, margin, "  scale: ", sample.scale, "\n");
  if (!sample.version.empty()) absl::StrAppend(&text, margin, "  version: ", sample.version, "\n");
  return text;
}

// The other kinds are commented out, because each takes its own campaigns.
std::string WorkloadsText(const Survey& survey, const Attempts& attempts) {
  const Attempt& best = attempts.best;
  std::string text =
      "# Each sample is created, deleted and recreated. It is also scaled, switched and given a "
      "new\n"
      "# version if it has such fields, or if `scale:`, `toggle:` and `version:` name "
      "them.\nworkloads:\n";
  if (best.sample == nullptr)
    return text +
           "  # Uncertain: no sample was found; write one.\n  basic:\n    sample: sample.yaml\n";
  if (!best.problem.empty()) {
    const std::string reason = best.problem.substr(0, best.problem.find('\n'));
    absl::StrAppend(&text, "  # Uncertain: this sample is not verified: ", reason, "\n");
  } else if (!best.unproven.empty()) {
    text += "  # Uncertain: no condition shows success. `stopgap check --confirm` adds `expect`.\n";
  } else if (best.children == 0) {
    absl::StrAppend(&text, "  # Uncertain: the sample owns no object, and the controller makes ",
                    reports::Plural(best.changes, "change"), ".\n");
  }
  if (!best.stub.empty()) absl::StrAppend(&text, "  # Uncertain: it may need ", best.stub, ".\n");
  text += WorkloadText(*best.sample, "  ");
  std::set<std::string> tried_kinds = {best.sample->kind};
  for (const Attempt& attempt : attempts.dropped) {
    absl::StrAppend(&text, "  # Dropped ", attempt.sample->file, ": ", WhyDropped(attempt), "\n");
    if (tried_kinds.insert(attempt.sample->kind).second)
      text += WorkloadText(*attempt.sample, "  # ");
  }
  for (const std::vector<Sample>& samples : survey.samples) {
    if (tried_kinds.contains(samples[0].kind)) continue;
    absl::StrAppend(&text, "  # Not tried, because each kind takes its own campaigns:\n",
                    WorkloadText(samples[0], "  # "));
  }
  return text;
}

// Fills `attempt` from the first reference run.
void Examine(Search& search, const Environment& environment, Attempt& attempt) {
  const absl::Status status = search.Probe();
  ClearProgress();
  const Environment redactor = WithSecretsOf(search, environment);
  attempt.problem = redactor.Redact(std::string(status.message()));
  WarnOfUnreachable(search, environment);
  const RunRecord* run = search.attempt();
  if (run == nullptr || run->end == RunRecord::End::kError) return;
  attempt.changes = absl::c_count_if(run->writes, [](const WriteRecord& write) {
    return write.by() == WriteRecord::CONTROLLER && IsSignificant(write);
  });
  const Snapshot& end = search.snapshots().Get(run->snapshot);
  const std::string& kind = attempt.sample->kind;
  attempt.children = absl::c_count_if(end.objects, [&](const auto& entry) {
    return entry.second->owner && entry.second->owner->kind == kind;
  });
  const auto is_sample = [&](const Problem& one) { return one.object.kind == kind; };
  const bool has_converged = run->end == RunRecord::End::kConverged;
  attempt.is_touched =
      has_converged ? absl::c_none_of(search.success().untouched, is_sample) : attempt.children > 0;
  attempt.is_final = !has_converged && attempt.changes == 0;
  if (status.ok()) {
    for (const std::string& line : MissingEvidence(search.success()))
      attempt.unproven.push_back(redactor.Redact(line));
  }
  if (!attempt.Works()) attempt.stub = MissingStubOf(*run, end);
  if (!attempt.unproven.empty() && CanAsk())
    attempt.expectations = ExpectationsToConfirm(search, environment);
}

// `head` is the project file without workloads.
Attempt RunAttempt(const std::string& head, const Sample& sample, const InitOptions& init) {
  base::Warn("trying " + sample.file);
  Attempt attempt = {&sample};
  const auto probe = [&](Search& search,
                         const Environment& environment) -> absl::StatusOr<reports::Result> {
    Examine(search, environment, attempt);
    return reports::Result();
  };
  const TryOptions options = {.allow_host_network = init.allow_host_network, .schedule_dir = ""};
  Tester tester(options);
  const auto test = [&]() -> absl::StatusOr<reports::Result> {
    ASSIGN_OR_RETURN(
        config::File file,
        config::ParseFile(head + "workloads:\n" + WorkloadText(sample, "  "), kDefaultFile));
    file.campaign.clear_build();
    RETURN_IF_ERROR(tester.Prepare(std::move(file)));
    return tester.Test(tester.project().workloads()[0], probe, probe);
  };
  if (const absl::StatusOr<reports::Result> result = test(); !result.ok()) {
    attempt.problem = std::string(result.status().message());
    attempt.is_final = true;
  } else if (!result->headline().empty()) {  // The sandbox has not opened, and that is printed.
    attempt.problem = result->headline();
    attempt.has_opened = false;
    const auto is_named = [&](const std::string& file) {
      return absl::StrContains(attempt.problem, file);
    };
    attempt.is_final = !is_named(sample.file) && absl::c_none_of(sample.needs, is_named);
    return attempt;
  }
  if (!attempt.problem.empty()) std::fprintf(stderr, "stopgap: %s\n", attempt.problem.c_str());
  return attempt;
}

// Tries samples until one is good enough. It does not go beyond a kind that describes Pods and that
// the controller acts on, because a pass of a minor kind would say little about the operator.
std::vector<Attempt> RunAttempts(const Survey& survey, const InitOptions& options) {
  const volatile std::sig_atomic_t* interrupted = base::InstallInterruptHandler();
  std::vector<Attempt> all;
  for (const std::vector<Sample>& samples : survey.samples) {
    bool is_main_kind = false;
    for (size_t i = 0; i < std::min(samples.size(), kAttemptsPerKindMax); ++i) {
      const Attempt attempt = RunAttempt(HeadText(survey), samples[i], options);
      if (*interrupted != 0) return all;
      all.push_back(attempt);
      if (attempt.is_final || attempt.IsGoodEnough() || all.size() == kAttemptsMax) return all;
      is_main_kind |= attempt.is_touched && samples[i].describes_pods;
    }
    if (is_main_kind) break;
  }
  return all;
}

// Builds the program and tries samples. Keeps the best attempt, or the first of equal ones.
Attempts BestAttempt(const Survey& survey, const InitOptions& options) {
  const Attempts none = {{survey.samples.empty() ? nullptr : &survey.samples[0][0]}};
  if (options.no_check || survey.samples.empty() || survey.program.process.command().empty())
    return none;
  if (const std::string& build = survey.program.build; !build.empty()) {
    base::Warn("building: " + build);
    if (!config::RunShell(build)) {
      base::Warn("the build failed");
      return none;
    }
  }
  std::vector<Attempt> all = RunAttempts(survey, options);
  if (all.empty()) return none;
  const auto best = absl::c_max_element(
      all, [](const Attempt& a, const Attempt& b) { return a.Rank() < b.Rank(); });
  const Attempt kept = *best;
  all.erase(best);
  return {.best = kept, .dropped = std::move(all)};
}

// Prints the state of a sample without evidence. Returns whether the user says that it is success.
bool AskForConfirmation(const Attempt& attempt) {
  base::Warn(reports::kNoEvidence);
  for (const std::string& line : attempt.unproven) std::fprintf(stderr, "  %s\n", line.c_str());
  return !attempt.expectations.empty() && Ask("Is that success?");
}

struct ProjectFile {
  std::string text;
  bool works = false;
  bool lacks_only_evidence = false;
};

absl::StatusOr<ProjectFile> FileOf(const Survey& survey, Attempts attempts) {
  Attempt& best = attempts.best;
  const bool is_confirmed = !best.unproven.empty() && AskForConfirmation(best);
  if (is_confirmed) {
    best.unproven.clear();
    best.stub.clear();
  }
  ProjectFile file = {.text = HeadText(survey) + WorkloadsText(survey, attempts),
                      .works = best.Works(),
                      .lacks_only_evidence = !best.unproven.empty()};
  if (is_confirmed) {
    const std::string entry = absl::AsciiStrToLower(best.sample->kind);
    ASSIGN_OR_RETURN(file.text,
                     config::WithExpectations(file.text, kDefaultFile, entry, best.expectations));
  }
  return file;
}

// If the controller does not even start, the bundle may be left over from scaffolding, so it tries
// others. If none can be installed, it tries the CRDs alone. If all fail, it keeps the first.
absl::StatusOr<ProjectFile> BestFile(Survey survey, const std::string& scratch,
                                     const InitOptions& options) {
  std::optional<ProjectFile> first;
  std::string dropped;  // Comments.
  bool has_installed_one = false;
  for (size_t tried = 1;; ++tried) {
    const Attempts attempts = BestAttempt(survey, options);
    const Attempt& best = attempts.best;
    ASSIGN_OR_RETURN(ProjectFile file, FileOf(survey, attempts));
    file.text += dropped;
    if (!first) first = file;
    if (!best.is_final) return file;
    if (survey.tool.empty()) break;
    absl::StrAppend(&dropped, "# Dropped the bundle ", survey.source, ": ",
                    best.problem.substr(0, best.problem.find('\n')), "\n");
    has_installed_one |= best.has_opened;
    survey = config::SurveyRepository(scratch, /*skipped=*/tried < kBundlesMax ? tried : SIZE_MAX);
    if (!survey.tool.empty()) {
      base::Warn("trying the bundle " + survey.source);
    } else if (!has_installed_one && !survey.crds.empty()) {
      base::Warn("trying without a bundle, with the CRDs of " + survey.crds);
    } else {
      break;
    }
  }
  return *first;
}

std::string NextStepAfter(const ProjectFile& file) {
  if (file.works) return absl::StrCat("Next, run: ", base::Program(), " try");
  if (!file.lacks_only_evidence)
    return absl::StrCat("It is not verified. Review it, and run: ", base::Program(), " check");
  return absl::StrCat(
      "If the sample's state is success, run: ", base::Program(),
      " check --confirm\nOtherwise, name the objects that the sample lacks with `apply: [FILE]`.");
}

}  // namespace

absl::StatusOr<int> RunInit(const InitOptions& options) {
  if (options.schema || options.reference) {
    std::fputs((options.schema ? config::JsonSchema() : config::ReferencePage()).c_str(), stdout);
    return base::kExitOk;
  }
  if (std::error_code error; !options.force && std::filesystem::exists(kDefaultFile, error))
    return base::UsageError(kDefaultFile, " exists; pass --force to replace it");
  RETURN_IF_ERROR(base::CheckWritableFile(kDefaultFile));
  const base::TempDirectory scratch;
  if (scratch.name().empty())
    return base::UsageError("cannot create a directory in /dev/shm or /tmp");
  const Survey survey = config::SurveyRepository(scratch.name(), /*skipped=*/0);
  for (const std::string& line : survey.rejected) base::Warn("skipped " + line);
  if (survey.tool.empty() && survey.crds.empty()) {
    return base::UsageError("found no install bundle and no CRDs; run this in the root of the ",
                            "operator's repository, after generating its manifests");
  }
  ASSIGN_OR_RETURN(const ProjectFile file, BestFile(survey, scratch.name(), options));
  RETURN_IF_ERROR(config::ParseFile(file.text, kDefaultFile).status());
  RETURN_IF_ERROR(base::WriteFile(kDefaultFile, file.text));
  std::printf("%s\nWrote %s. %s\n", file.text.c_str(), kDefaultFile, NextStepAfter(file).c_str());
  return file.works || options.no_check ? base::kExitOk : base::kExitIncomplete;
}

}  // namespace try_
