#include "try/commands/init.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/command.h"
#include "base/files.h"
#include "base/interruption.h"
#include "base/status_macros.h"
#include "reports/render/colour.h"
#include "reports/result.h"
#include "try/commands/build.h"
#include "try/commands/question.h"
#include "try/commands/tester.h"
#include "try/config/edit.h"
#include "try/faults/edits.h"
#include "try/init/changes.h"
#include "try/init/namespaces.h"
#include "try/init/nodes.h"
#include "try/init/program.h"
#include "try/init/samples.h"
#include "try/results/diagnosis.h"
#include "try/results/evidence.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

using config::kDefaultFile;
using config::Program;
using config::Sample;
using config::Survey;
using config::Words;
using config::YamlScalar;
using PlannedChanges = std::vector<config::Change>;

// A program or a sample that the user can choose.
struct Choice {
  Words words;
  std::string remark = {};
};

// A question, and the argument of `init` that answers it.
struct Question {
  const char* subject;  // "sample".
  Words InitOptions::* argument;
  const char* placeholder;  // Of that argument.
  std::vector<Choice> choices = {};
};

std::string CommandLineOf(const InitOptions& options) {
  Words words = {"init"};
  if (options.force) words.emplace_back("--force");
  if (options.no_check) words.emplace_back("--no-check");
  if (options.allow_host_network) words.emplace_back("--allow-host-network");
  absl::c_copy(options.samples, std::back_inserter(words));
  if (!options.command.empty()) words.emplace_back("--");
  absl::c_copy(options.command, std::back_inserter(words));
  return absl::StrCat(base::Program(), " ", base::ShellCommand(words));
}

// On a terminal the choices have numbers. Otherwise each is the command that selects it.
void ListChoices(const Question& question, InitOptions options) {
  constexpr size_t kListedMax = 15;
  const std::vector<Choice>& all = question.choices;
  std::string text = absl::StrCat("Found ", reports::Plural(all.size(), question.subject),
                                  all.empty() ? ".\n" : ":\n");
  for (size_t at = 0; at < std::min(all.size(), kListedMax); ++at) {
    options.*question.argument = all[at].words;
    const std::string line =
        CanAsk() ? absl::StrFormat("%2d  %s", at + 1, base::ShellCommand(all[at].words))
                 : CommandLineOf(options);
    absl::StrAppend(&text, "  ", line, all[at].remark.empty() ? "" : "  # ", all[at].remark, "\n");
  }
  if (all.size() > kListedMax) absl::StrAppend(&text, "  and ", all.size() - kListedMax, " more\n");
  std::fputs(reports::Printable(text).c_str(), stderr);
}

// Returns the only choice or the user's, or no words if there is no answer.
Words Choose(const Question& question, const InitOptions& options) {
  if (question.choices.size() == 1) return question.choices[0].words;
  ListChoices(question, options);
  while (true) {
    const std::string answer = AskForLine(
        absl::StrCat("Which ", question.subject, " is to be tested? [",
                     question.choices.empty() ? "" : "NUMBER or ", question.placeholder, "]"));
    size_t number = 0;
    if (!absl::SimpleAtoi(answer, &number)) return absl::StrSplit(answer, ' ', absl::SkipEmpty());
    if (number >= 1 && number <= question.choices.size()) return question.choices[number - 1].words;
  }
}

Question ProgramQuestion(const config::Repository& files, const Survey& survey) {
  Question question = {"program", &InitOptions::command, "COMMAND"};
  for (const Words& command : config::FindCommands(files, survey.container))
    question.choices.push_back({command});
  return question;
}

Question SampleQuestion(const config::Repository& files, const Survey& survey) {
  constexpr size_t kRejectedMax = 3;
  Question question = {"sample", &InitOptions::samples, "FILE..."};
  std::vector<std::string> rejected;
  for (const Sample& sample : config::FindSamples(files, survey, rejected)) {
    const std::string lack =
        sample.missing.empty() ? "" : "; no file defines the object " + sample.missing[0];
    question.choices.push_back({{sample.file}, sample.kind() + lack});
  }
  for (size_t at = 0; at < std::min(rejected.size(), kRejectedMax); ++at)
    base::Warn("skipped " + rejected[at]);
  if (rejected.size() > kRejectedMax)
    base::Warn("skipped " + reports::Plural(rejected.size() - kRejectedMax, "more file"));
  return question;
}

// Returns `options` with a command and samples.
absl::StatusOr<InitOptions> WithChoices(InitOptions options, const config::Repository& files,
                                        const Survey& survey) {
  const InitOptions given = options;
  if (options.command.empty()) options.command = Choose(ProgramQuestion(files, survey), given);
  if (options.samples.empty()) options.samples = Choose(SampleQuestion(files, survey), given);
  if (!options.command.empty() && !options.samples.empty()) return options;
  if (options.command.empty()) options.command = {"COMMAND"};
  if (options.samples.empty()) options.samples = {"SAMPLE..."};
  return base::UsageError("nothing was written; name what to test: ", CommandLineOf(options));
}

std::string FlowList(const auto& items) {
  const auto format = [](std::string* out, const std::string& one) { *out += YamlScalar(one); };
  return absl::StrCat("[", absl::StrJoin(items, ", ", format), "]");
}

std::string ProcessesText(const Program& program, const Survey& survey) {
  const auto& [build, process, doubts] = program;
  std::string text;
  for (const std::string& doubt : doubts) absl::StrAppend(&text, "# Uncertain: ", doubt, ".\n");
  if (!build.empty()) absl::StrAppend(&text, "build: ", YamlScalar(build), "\n");
  absl::StrAppend(&text, "processes:\n  - command: ", FlowList(process.command()), "\n");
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
    if (!survey.skip.empty()) absl::StrAppend(&text, "  skip: ", FlowList(survey.skip), "\n");
  }
  if (!survey.name_space.empty() && survey.name_space != "default")
    absl::StrAppend(&text, "namespace: ", YamlScalar(survey.name_space), "\n");
  if (!survey.kubernetes.empty()) absl::StrAppend(&text, "kubernetes: '", survey.kubernetes, "'\n");
  Words crds = survey.more_crds;
  if (!survey.crds.empty()) crds.insert(crds.begin(), survey.crds);
  if (!crds.empty()) absl::StrAppend(&text, "crds: ", FlowList(crds), "\n");
  return text;
}

// The reference run of the workload.
struct Attempt {
  std::string problem = "not tried";  // Empty if the run has none. It may have several lines.
  bool has_started = true;            // False if the controller would fail with any sample.
  bool has_opened = true;             // Whether the sandbox has accepted the bundle and the sample.

  // These are empty if the run shows success. The first two also are if it has a problem.
  std::vector<std::string> unproven = {};      // See MissingEvidence.
  std::vector<std::string> expectations = {};  // To confirm. Only on a terminal.
  std::string stub = {};                       // Names a stub that it may lack, and why.
  config::Supplement supplement = {};          // Files that may have what it lacks.
  std::string bug = {};                        // What a step that breaks the controller does to it.
  std::vector<config::Yaml> edits = {};        // The derived edits of the sample, as merge patches.

  bool Works() const { return problem.empty() && unproven.empty(); }
  // A greater value has got further.
  auto Progress() const { return std::tuple(Works(), problem.empty(), has_started); }
};

// What an attempt runs.
struct Setup {
  Survey survey;
  Words paths;  // The user's samples, and then the files that `init` has added.
  Sample sample = {};
  PlannedChanges changes = {};  // None until the sample works.
};

Words ComplaintsIn(const Reference& reference) {
  Words complaints = absl::StrSplit(reference.status.message(), '\n');
  for (const Problem& one : reference.health.problems)
    complaints.push_back(absl::StrCat(one.text, " ", one.line));
  for (const Unproven& one : reference.success.unproven) complaints.push_back(one.text);
  for (const protocol::LoggedError& one : reference.run->observations.logged_errors())
    complaints.push_back(one.first().text());
  return complaints;
}

// Returns the value of Attempt::stub for a run that does not show success.
std::string MissingStubOf(const RunRecord& run, const Snapshot& end, const Output& output) {
  if (!run.observations.unreachable().empty()) {
    const protocol::Unreachable& call = run.observations.unreachable(0);
    return absl::StrCat(output.SettingsFor(call), ", because ", output.TextOfUnreachable(call));
  }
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

std::string FileText(const Program& program, const Setup& setup, const Attempt& attempt) {
  const Survey& survey = setup.survey;
  std::string doubts;
  if (!attempt.problem.empty()) {
    absl::StrAppend(&doubts,
                    "  # Uncertain: this sample is not verified: ", CommentText(attempt.problem),
                    "\n");
  } else if (!attempt.unproven.empty()) {
    doubts += config::kUnconfirmedComment;
  }
  if (!attempt.stub.empty())
    absl::StrAppend(&doubts, "  # Uncertain: it may need ", CommentText(attempt.stub), ".\n");
  return absl::StrCat("# Read by `stopgap try`. `stopgap init --reference` describes all keys.\n",
                      ProcessesText(program, survey), InstallText(survey), "workloads:\n", doubts,
                      config::WorkloadText(setup.sample, setup.changes));
}

// Returns the value of Attempt::has_started.
bool HasStarted(const RunRecord& run) {
  const bool has_written = absl::c_any_of(run.writes, [](const WriteRecord& write) {
    return write.by() == WriteRecord::CONTROLLER && IsSignificant(write);
  });
  const bool lacks_server = !run.observations.unreachable().empty();  // No bundle provides it.
  return has_written || lacks_server || run.end == RunRecord::End::kConverged;
}

// Fills `attempt` from the first reference run. A problem is explained only if the repository has
// nothing that may solve it.
void Examine(Trial& trial, const config::Repository& files, const Setup& setup, Attempt& attempt) {
  Session& session = trial.session;
  const Output& output = trial.output;
  const Reference reference = ProbeReference(session);
  const absl::Status& status = reference.status;
  const RunRecord* run = reference.run;
  ClearProgress();
  attempt.problem = output.ProblemOf(reference);
  for (const protocol::Edit& edit : session.opened().edits()) {
    const Subject edited = SampleOf(edit);
    if (edited.kind == setup.sample.kind() &&
        edited.name == config::TextAt(setup.sample.object, {"metadata", "name"}))
      attempt.edits.push_back(
          config::Yaml::parse(edit.patch(), nullptr, /*allow_exceptions=*/false));
  }
  if (reference.broken_step) {
    attempt.bug = output.LineOfBrokenStep(reference);
    return;
  }
  if (!setup.changes.empty() && !status.ok()) return;
  const bool has_run = run != nullptr && run->end != RunRecord::End::kError;
  if (has_run) attempt.has_started = HasStarted(*run);
  if (has_run && !absl::IsCancelled(status) && !(status.ok() && reference.success.IsProven()))
    attempt.supplement =
        config::FindSupplement(ComplaintsIn(reference), setup.sample, files, setup.survey);
  if (!status.ok() && !attempt.supplement.empty()) {
    base::Warn(CommentText(attempt.problem));
    return;
  }
  if (!status.ok()) output.WarnAtLength(std::string(status.message()));
  output.WarnOfFailedCalls(reference);
  if (!has_run) return;
  if (status.ok()) attempt.unproven = output.MissingEvidenceOf(reference);
  PrintDiagnosis(reference, session.snapshots(), output, /*has_worked=*/attempt.Works());
  if (!attempt.Works())
    attempt.stub = MissingStubOf(*run, session.snapshots().Get(run->snapshot), output);
  if (!attempt.unproven.empty() && CanAsk())
    attempt.expectations = ExpectationsToConfirm(reference, session);
}

absl::StatusOr<std::unique_ptr<Trial>> OpenOnlyWorkload(const std::string& text, Tester& tester) {
  ASSIGN_OR_RETURN(config::File file, config::ParseFile(text, kDefaultFile));
  file.campaign.clear_build();
  RETURN_IF_ERROR(tester.Prepare(std::move(file)));
  return tester.Open(tester.project().workloads()[0]);
}

// The program must be built.
Attempt RunAttempt(const Program& program, const Setup& setup, const config::Repository& files,
                   const InitOptions& init) {
  const Sample& sample = setup.sample;
  const std::string text = FileText(program, setup, {});
  if (setup.changes.empty()) base::Warn("trying " + sample.file);
  Attempt attempt;
  const TryOptions options = {.allow_host_network = init.allow_host_network, .schedule_dir = ""};
  Tester tester(options);
  const absl::StatusOr<std::unique_ptr<Trial>> trial = OpenOnlyWorkload(text, tester);
  if (!trial.ok()) {
    attempt.problem = std::string(trial.status().message());
    attempt.has_started = false;
    base::Warn(attempt.problem);
  } else if ((*trial)->untested) {  // The sandbox has not opened, and that is printed.
    attempt.problem = (*trial)->untested->headline();
    attempt.has_opened = false;
    const auto is_named = [&](const std::string& file) {
      return absl::StrContains(attempt.problem, file);
    };
    attempt.has_started = is_named(sample.file) || absl::c_any_of(sample.needs, is_named);
    attempt.supplement = config::FindSupplement({attempt.problem}, sample, files, setup.survey);
  } else {
    Examine(**trial, files, setup, attempt);
  }
  return attempt;
}

// Returns the name of a file with `text`. It replaces no other, which the user may have edited.
absl::StatusOr<std::string> WriteNewFile(const char* stem, const std::string& text) {
  for (int number = 1;; ++number) {
    const std::string path =
        absl::StrCat(stem, number == 1 ? "" : absl::StrCat("-", number), ".yaml");
    if (std::error_code error; !std::filesystem::exists(path, error))
      RETURN_IF_ERROR(base::WriteFile(path, text));
    ASSIGN_OR_RETURN(const std::string stored, base::ReadFile(path));
    if (stored == text) return path;
  }
}

absl::StatusOr<Setup> Supplemented(Setup setup, const config::Supplement& supplement,
                                   const config::Repository& files) {
  for (const std::string& path : supplement.crds) {
    base::Warn("adding the CRDs of " + path);
    setup.survey.more_crds.push_back(path);
    absl::c_copy(config::ObjectsIn(files.at(path)), std::back_inserter(setup.survey.definitions));
  }
  for (const std::string& path : supplement.objects) {
    base::Warn("adding the objects of " + path);
    setup.paths.push_back(path);
  }
  ASSIGN_OR_RETURN(setup.sample, config::ReadSample(setup.paths, files, setup.survey));
  return setup;
}

// Returns `setup` with a copy of each added file in the sample's namespace. Errors: NotFound if all
// are there already.
absl::StatusOr<Setup> SupplementedNearSample(Setup setup, const config::Supplement& supplement,
                                             const config::Repository& files) {
  const size_t count = setup.paths.size();
  for (const std::string& path : supplement.objects) {
    const auto moved =
        config::MoveToSample(setup.sample.object, config::ObjectsIn(files.at(path)), setup.survey);
    if (!moved) continue;
    ASSIGN_OR_RETURN(setup.paths.emplace_back(), WriteNewFile("stopgap-objects", moved->text));
    base::Warn(absl::StrCat("wrote ", setup.paths.back(), ", which has the objects of ", path,
                            " in the namespace ", moved->name_space));
  }
  if (setup.paths.size() == count) return absl::NotFoundError("no object is elsewhere");
  ASSIGN_OR_RETURN(setup.sample, config::ReadSample(setup.paths, files, setup.survey));
  return setup;
}

// Tries `setup`, and again with the files that may have what it lacks. Those that get the run
// further stay in `setup`.
Attempt BestAttempt(const Program& program, const config::Repository& files,
                    const InitOptions& options, Setup& setup) {
  constexpr int kSupplementsMax = 5;
  Attempt best = RunAttempt(program, setup, files, options);
  for (int added = 0; added < kSupplementsMax && !best.supplement.empty(); ++added) {
    const auto helps = [&](const absl::StatusOr<Setup>& more) {
      if (!more.ok()) return false;
      const Attempt next = RunAttempt(program, *more, files, options);
      const bool has_other_problem = !best.problem.empty() && next.problem != best.problem;
      if (!next.Works() && !(has_other_problem && next.has_opened)) {
        base::Warn("that did not help, so it is left out");
        return false;
      }
      std::tie(setup, best) = std::tie(*more, next);
      return true;
    };
    if (!helps(Supplemented(setup, best.supplement, files)) &&
        !helps(SupplementedNearSample(setup, best.supplement, files)))
      break;
  }
  return best;
}

// Returns why a change must be left out, or "". `before` is the attempt without it.
std::string WhyOmitted(const Attempt& with_change, const Attempt& before) {
  if (!with_change.bug.empty())
    return "BUG: " + CommentText(with_change.bug) + ". `try` reports it with these steps:";
  if (!with_change.problem.empty()) return "Left out: " + CommentText(with_change.problem);
  if (before.Works() && !with_change.Works())
    return "Left out: " + CommentText(with_change.unproven[0]);
  return "";
}

// Gives `setup` its changes, and keeps those that work. `attempt` becomes that with all of those.
void AddChanges(const Program& program, const config::Repository& files, const InitOptions& options,
                Setup& setup, Attempt& attempt) {
  const PlannedChanges all = config::ChangesFor(setup.sample, setup.survey, attempt.edits);
  setup.changes = all;
  if (options.no_check) return;
  for (config::Change& change : setup.changes) change.why_omitted = "Not tried:";
  if (!attempt.problem.empty()) return;
  const auto try_with = [&](const PlannedChanges& changes) {
    Setup more = setup;
    more.changes = changes;
    const Attempt next = RunAttempt(program, more, files, options);
    const std::string reason = WhyOmitted(next, attempt);
    if (reason.empty()) std::tie(setup, attempt) = std::tie(more, next);
    return reason;
  };
  base::Warn("trying the steps");
  if (try_with(all).empty()) return;
  for (size_t at = 0; at < all.size() && *base::InstallInterruptHandler() == 0; ++at) {
    const bool lacks_deletion = all[at].kind == config::Change::Kind::kRecreation &&
                                !setup.changes[at - 1].why_omitted.empty();
    if (lacks_deletion) break;
    PlannedChanges changes = setup.changes;
    changes[at] = all[at];
    const std::string reason = try_with(changes);
    setup.changes[at].why_omitted = reason;
    if (!reason.empty()) base::Warn(absl::StrCat(reason, " [", all[at].steps[0].substr(2), "]"));
  }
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

absl::StatusOr<ProjectFile> FileOf(const Program& program, const Setup& setup, Attempt attempt) {
  const bool is_confirmed = !attempt.unproven.empty() && AskForConfirmation(attempt);
  if (is_confirmed) {
    attempt.unproven.clear();
    attempt.stub.clear();
  }
  ProjectFile file = {.text = FileText(program, setup, attempt),
                      .works = attempt.Works(),
                      .lacks_only_evidence = !attempt.unproven.empty()};
  if (is_confirmed) {
    ASSIGN_OR_RETURN(file.text,
                     config::WithExpectations(file.text, kDefaultFile, setup.sample.workload_name(),
                                              attempt.expectations));
  }
  return file;
}

// Returns whether the program is ready to run.
bool Build(const Program& program) { return program.build.empty() || RunBuild(program.build); }

Survey NextSurvey(config::Surveyor& surveyor) {
  Survey survey = surveyor.Next();
  for (const std::string& line : survey.rejected) base::Warn("skipped " + line);
  return survey;
}

// Returns the setup of the user's samples with one bundle.
absl::StatusOr<Setup> SetupOf(const Survey& found, const config::Repository& files,
                              const Words& samples) {
  ASSIGN_OR_RETURN(const Sample named, config::ReadSample(samples, files, found));
  Setup setup = {config::WithoutSamples(found, named, files), samples};
  ASSIGN_OR_RETURN(setup.sample, config::ReadSample(samples, files, setup.survey));
  return setup;
}

// Returns `options` with a further sample file if the samples select Nodes that they lack.
absl::StatusOr<InitOptions> WithNodes(InitOptions options, const config::Repository& files,
                                      const Survey& survey) {
  ASSIGN_OR_RETURN(const Setup setup, SetupOf(survey, files, options.samples));
  ASSIGN_OR_RETURN(const std::vector<config::Yaml> objects, config::ObjectsOf(setup.sample));
  const config::NodeOffer offer = config::OfferNodes(objects);
  for (const std::string& selector : offer.unmatched)
    base::Warn(absl::StrCat("no Node matches ", selector));
  if (offer.text.empty()) return options;
  ASSIGN_OR_RETURN(options.samples.emplace_back(), WriteNewFile("stopgap-nodes", offer.text));
  base::Warn(absl::StrCat("wrote ", options.samples.back(), ", which has a Node that does"));
  return options;
}

// Returns `options` with a copy of the samples, if the controller does not watch their namespace.
absl::StatusOr<InitOptions> InWatchedNamespace(InitOptions options, const config::Repository& files,
                                               const Survey& survey) {
  ASSIGN_OR_RETURN(const Setup setup, SetupOf(survey, files, options.samples));
  ASSIGN_OR_RETURN(std::vector<config::Yaml> objects, config::ObjectsOf(setup.sample));
  const auto moved =
      config::MoveToWatchedNamespace(setup.sample.object, std::move(objects), survey);
  if (!moved) return options;
  ASSIGN_OR_RETURN(const std::string copy, WriteNewFile("stopgap-sample", moved->text));
  base::Warn(absl::StrCat("wrote ", copy, ", which has the sample in the namespace ",
                          moved->name_space, "; the controller does not watch its own"));
  options.samples = {copy};
  return options;
}

// The best attempt with one bundle.
struct BundleAttempt {
  Program program;
  Setup setup;
  Attempt attempt = {};
};

// Returns a comment for each bundle but the one that is kept.
std::string DroppedBundlesOf(const std::vector<BundleAttempt>& all, const BundleAttempt& kept) {
  std::string text;
  for (const BundleAttempt& one : all) {
    if (&one == &kept || one.setup.survey.tool.empty()) continue;
    const std::string& problem = one.attempt.problem;
    const char* no_evidence = kept.attempt.Works() ? reports::kNoEvidence : "it gets no further";
    absl::StrAppend(&text, "# Dropped the bundle ", CommentText(one.setup.survey.source), ": ",
                    CommentText(problem.empty() ? no_evidence : problem), "\n");
  }
  return text;
}

// A bundle may be left over from scaffolding, so it tries each until the sample works. If none can
// be installed, it tries the CRDs alone. It keeps the first of those that have got furthest.
absl::StatusOr<ProjectFile> BestFile(const config::Repository& files, Survey survey,
                                     config::Surveyor& surveyor, const InitOptions& options) {
  std::vector<BundleAttempt> all;
  bool has_installed_one = false;
  while (true) {
    ASSIGN_OR_RETURN(const InitOptions placed, InWatchedNamespace(options, files, survey));
    ASSIGN_OR_RETURN(Setup setup, SetupOf(survey, files, placed.samples));
    BundleAttempt& next = all.emplace_back(BundleAttempt{
        config::ProgramFor(options.command, files, survey.container), std::move(setup)});
    if (options.no_check) break;
    if (all.size() == 1 && !Build(next.program)) {
      next.attempt.problem = "the build failed";
      break;
    }
    const volatile std::sig_atomic_t* interrupted = base::InstallInterruptHandler();
    next.attempt = BestAttempt(next.program, files, options, next.setup);
    if (next.attempt.Works() || survey.tool.empty() || *interrupted != 0) break;
    has_installed_one |= next.attempt.has_opened || next.attempt.has_started;
    survey = NextSurvey(surveyor);
    if (!survey.tool.empty()) {
      base::Warn("trying the bundle " + survey.source);
    } else if (!has_installed_one && !survey.crds.empty()) {
      base::Warn("trying without a bundle, with the CRDs of " + survey.crds);
    } else {
      break;
    }
  }
  BundleAttempt& best = *std::ranges::max_element(
      all, {}, [](const BundleAttempt& one) { return one.attempt.Progress(); });
  if (&best != &all.back()) base::Warn("keeping the bundle " + best.setup.survey.source);
  AddChanges(best.program, files, options, best.setup, best.attempt);
  ASSIGN_OR_RETURN(ProjectFile file, FileOf(best.program, best.setup, best.attempt));
  file.text += DroppedBundlesOf(all, best);
  return file;
}

std::string NextStepAfter(const ProjectFile& file) {
  if (file.works)
    return absl::StrCat("Next, run: ", base::Program(), " try --max-runs ", kPullRequestRuns);
  const std::string check = absl::StrCat(base::Program(), " check");
  return absl::StrCat(
      file.lacks_only_evidence ? "If the sample's state is success, run: " + check + " --confirm"
                               : "It is not verified. Review it, and run: " + check,
      "\nFor another sample, or to add the files that this one needs: ", base::Program(),
      " init --force SAMPLE...");
}

}  // namespace

absl::StatusOr<int> RunInit(const InitOptions& options) {
  if (options.schema || options.reference) {
    std::fputs((options.schema ? config::JsonSchema() : config::ReferencePage()).c_str(), stdout);
    return base::kExitOk;
  }
  if (std::error_code error; !options.force && std::filesystem::exists(kDefaultFile, error))
    return base::UsageError(kDefaultFile, " exists; pass --force to replace it");
  const bool lacks_program =
      !options.command.empty() &&
      (options.command[0].empty() || absl::StrContains(options.command[0], '='));
  if (lacks_program)
    return base::UsageError("expected a program after --, got \"", options.command[0], "\"");
  RETURN_IF_ERROR(base::CheckWritableFile(kDefaultFile));
  const base::TempDirectory scratch;
  if (scratch.name().empty()) return base::UsageError(base::TempDirectory::FailureText());
  const config::Repository files = config::ReadRepository();
  config::Surveyor surveyor(files, scratch.name());
  const Survey survey = NextSurvey(surveyor);
  if (survey.tool.empty() && survey.crds.empty()) {
    return base::UsageError("found no install bundle and no CRDs; run this in the root of the ",
                            "operator's repository, after generating its manifests");
  }
  ASSIGN_OR_RETURN(InitOptions chosen, WithChoices(options, files, survey));
  ASSIGN_OR_RETURN(chosen, WithNodes(chosen, files, survey));
  ASSIGN_OR_RETURN(const ProjectFile file, BestFile(files, survey, surveyor, chosen));
  RETURN_IF_ERROR(config::ParseFile(file.text, kDefaultFile).status());
  RETURN_IF_ERROR(base::WriteFile(kDefaultFile, file.text));
  std::printf("%s\nWrote %s. %s\n", file.text.c_str(), kDefaultFile, NextStepAfter(file).c_str());
  return file.works || options.no_check ? base::kExitOk : base::kExitIncomplete;
}

}  // namespace try_
