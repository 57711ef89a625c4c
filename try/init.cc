#include "try/init.h"

#include <cstdio>
#include <filesystem>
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
#include "try/config/survey.h"
#include "try/results/evidence.h"
#include "try/search/targets.h"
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
    text += "# Uncertain: no install bundle was found, so the controller gets no flags or RBAC.\n";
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
  std::string problem = "not tried";  // Empty if the run is conclusive. It may have several lines.
  bool is_final = false;              // Whether another sample would fail in the same way.

  bool states_readiness = true;

  // A controller also writes when it starts, or to say that it waits for another object. Children
  // show that it has done its work. Higher is better.
  auto Rank() const { return std::tuple(children > 0, problem.empty(), changes); }
};

std::string WorkloadText(const Sample& sample, const std::string& margin) {
  std::string text = absl::StrCat(margin, absl::AsciiStrToLower(sample.kind), ":\n", margin,
                                  "  sample: ", YamlScalar(sample.file), "\n");
  if (!sample.needs.empty())
    absl::StrAppend(&text, margin, "  apply: ", FlowList(sample.needs), "\n");
  if (!sample.scale.empty()) absl::StrAppend(&text, margin, "  scale: ", sample.scale, "\n");
  return text;
}

// The other kinds are commented out, because each takes its own campaigns.
std::string WorkloadsText(const Survey& survey, const Attempt& best) {
  std::string text =
      "# Each sample is created, deleted and recreated. It is also scaled and has an option\n"
      "# switched if it has such fields, or if `scale:` and `toggle:` name them.\nworkloads:\n";
  if (best.sample == nullptr)
    return text +
           "  # Uncertain: no sample was found; write one.\n  basic:\n    sample: sample.yaml\n";
  if (!best.problem.empty()) {
    text += "  # Uncertain: this sample is not verified.\n";
  } else if (best.children == 0) {
    absl::StrAppend(&text, "  # Uncertain: the sample owns no object, and the controller makes ",
                    reports::Plural(best.changes, "change"), ".\n");
  }
  if (best.problem.empty() && !best.states_readiness)
    text +=
        "  # Uncertain: no condition shows success. Read the status in `check`, and add "
        "`expect`.\n";
  text += WorkloadText(*best.sample, "  ");
  for (const std::vector<Sample>& samples : survey.samples) {
    if (samples[0].kind != best.sample->kind) text += WorkloadText(samples[0], "  # ");
  }
  return text;
}

// `head` is the project file without workloads.
Attempt RunAttempt(const std::string& head, const Sample& sample, const InitOptions& init) {
  base::Warn("trying " + sample.file);
  Attempt attempt = {&sample};
  const auto probe = [&](Search& search,
                         const Environment& environment) -> absl::StatusOr<reports::Result> {
    const absl::Status status = search.Probe();
    ClearProgress();
    attempt.problem = WithSecretsOf(search, environment).Redact(std::string(status.message()));
    WarnOfUnreachable(search, environment);
    attempt.states_readiness = search.health().unstated.empty();
    if (const RunRecord* run = search.attempt()) {
      attempt.changes = absl::c_count_if(run->writes, [](const WriteRecord& write) {
        return write.by() == WriteRecord::CONTROLLER && IsSignificant(write);
      });
      for (const auto& [subject, object] : search.snapshots().Get(run->snapshot).objects) {
        if (object->owner && object->owner->kind == sample.kind) ++attempt.children;
      }
      attempt.is_final = run->end != RunRecord::End::kConverged && attempt.changes == 0;
    }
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
    const auto is_named = [&](const std::string& file) {
      return absl::StrContains(attempt.problem, file);
    };
    attempt.is_final = !is_named(sample.file) && absl::c_none_of(sample.needs, is_named);
    return attempt;
  }
  if (!attempt.problem.empty()) std::fprintf(stderr, "stopgap: %s\n", attempt.problem.c_str());
  return attempt;
}

// Builds the program, and tries samples until one works and has children. Returns the best attempt,
// or the first of equal ones.
Attempt BestAttempt(const Survey& survey, const InitOptions& options) {
  Attempt best = {survey.samples.empty() ? nullptr : &survey.samples[0][0]};
  if (options.no_check || best.sample == nullptr || survey.program.process.command().empty())
    return best;
  if (const std::string& build = survey.program.build; !build.empty()) {
    base::Warn("building: " + build);
    if (!config::RunShell(build)) {
      base::Warn("the build failed");
      return best;
    }
  }
  const volatile std::sig_atomic_t* interrupted = base::InstallInterruptHandler();
  size_t left = kAttemptsMax;
  for (const std::vector<Sample>& samples : survey.samples) {
    for (size_t i = 0; i < std::min(samples.size(), kAttemptsPerKindMax); ++i) {
      if (left-- == 0) return best;
      const Attempt attempt = RunAttempt(HeadText(survey), samples[i], options);
      if (*interrupted != 0) return best;
      const bool is_first = left + 1 == kAttemptsMax;
      if (is_first || attempt.Rank() > best.Rank()) best = attempt;
      if (attempt.is_final || (attempt.children > 0 && attempt.problem.empty())) return best;
    }
  }
  return best;
}

struct ProjectFile {
  std::string text;
  bool works = false;
};

// If the controller does not even start, the bundle
// may be left over from scaffolding, so it tries others. The first is the default.
ProjectFile BestFile(Survey survey, const std::string& scratch, const InitOptions& options) {
  std::string first;
  for (size_t tried = 1;; ++tried) {
    const Attempt best = BestAttempt(survey, options);
    const std::string text = HeadText(survey) + WorkloadsText(survey, best);
    if (first.empty()) first = text;
    if (!best.is_final) {
      const bool works = best.problem.empty();
      return {.text = works || best.changes > 0 ? text : first, .works = works};
    }
    if (tried == kBundlesMax) break;
    survey = config::SurveyRepository(scratch, /*skipped=*/tried);
    if (survey.tool.empty()) break;
    base::Warn("trying the bundle " + survey.source);
  }
  return {.text = first, .works = false};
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
  const auto [text, works] = BestFile(survey, scratch.name(), options);
  RETURN_IF_ERROR(config::ParseFile(text, kDefaultFile).status());
  RETURN_IF_ERROR(base::WriteFile(kDefaultFile, text));
  std::printf("%s\nWrote %s. %s %s %s\n", text.c_str(), kDefaultFile,
              works ? "Next, run:" : "It is not verified. Review it, and run:",
              base::Program().c_str(), works ? "try" : "check");
  return works || options.no_check ? base::kExitOk : base::kExitIncomplete;
}

}  // namespace try_
