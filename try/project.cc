#include "try/project.h"

#include <cstdio>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "base/files.h"
#include "base/interruption.h"
#include "base/status_macros.h"
#include "base/temp_directory.h"
#include "reports/render/colour.h"
#include "reports/render/outputs.h"
#include "reports/result.h"
#include "try/config/bundle.h"
#include "try/config/findings.h"
#include "try/config/workloads.h"
#include "try/extension.h"
#include "try/results/shards.h"
#include "try/results/summary.h"
#include "try/try.h"

namespace try_ {
namespace {

// Adds the path of each string in `value` by that string. The first path counts.
void IndexStrings(const Yaml& value, const std::string& path,
                  std::map<std::string, std::string>& paths) {
  if (value.is_string()) paths.emplace(value.get<std::string>(), path);
  for (size_t i = 0; value.is_array() && i < value.size(); ++i)
    IndexStrings(value[i], ItemPath(path, i), paths);
  if (!value.is_object()) return;
  for (const auto& [key, member] : value.items()) {
    const bool is_data =
        key == "merge" || key == "known" || key == "namespace" || key == "generate";
    if (!is_data && key != "workloads") IndexStrings(member, KeyPath(path, key), paths);
  }
}

std::set<std::string> Mapped(const std::set<std::string>& texts, const auto& function) {
  std::set<std::string> mapped;
  for (const std::string& text : texts) mapped.insert(function(text));
  return mapped;
}

class Project : public TryExtension {
 public:
  explicit Project(const TryOptions& flags) : flags_(flags) {}

  // Loads the file, builds the operator, selects the workloads and renders the bundle.
  absl::Status Prepare() {
    ASSIGN_OR_RETURN(file_, LoadProject(flags_.config));
    if (const std::string build = TextAt(file_.root, {"build"}); !build.empty()) {
      base::Warn("building: " + build);
      if (!RunShell(build)) return file_.Error("build", "the command failed");
    }
    ASSIGN_OR_RETURN(workloads_, WorkloadsOf(file_, flags_));
    RETURN_IF_ERROR(Select());
    if (directory_.name().empty())
      return base::UsageError("cannot create a directory in /dev/shm or /tmp");
    ASSIGN_OR_RETURN(bundle_, RenderBundle(file_, directory_.name()));
    known_ = KnownIn(file_);
    seen_.resize(known_.size());
    return absl::OkStatus();
  }

  const std::vector<Workload>& workloads() const { return workloads_; }

  // Returns the options for RunTry or ReplayTry, which then call this extension.
  TryOptions Begin(const Workload& workload) {
    current_ = &workload;
    results_.push_back({.name = workload.name, .exit_code = base::kExitIncomplete});
    results_.back().result.set_headline("not tested");
    TryOptions options = workload.options;
    options.extension = this;
    return options;
  }

  absl::StatusOr<int> Run() {
    reports_known_ = true;
    if (workloads_.size() == 1) return RunTry(Begin(workloads_[0]));
    const bool is_shard = !flags_.shard.empty();
    const volatile std::sig_atomic_t* interrupted = base::InstallInterruptHandler();
    for (const Workload& workload : workloads_) {
      TryOptions options = Begin(workload);
      if (*interrupted != 0) continue;
      reports::Print(WorkloadHeading(workload.name, results_.size() == 1));
      std::fflush(stdout);
      options.outputs = {};
      if (is_shard && !flags_.outputs.json.empty())
        options.outputs.json = WorkloadShardFile(directory_.name(), workload.name);
      if (std::filesystem::path table = options.table; !table.empty())
        options.table = table.replace_extension(workload.name + table.extension().string());
      ASSIGN_OR_RETURN(results_.back().exit_code, RunTry(options));
    }
    reports::Result all = CombineWorkloads(results_);
    AddKnown(seen_, absl::c_all_of(results_, IsComplete), all);
    reports::Print(SummaryText(results_, all));
    reports::OutputFiles outputs = flags_.outputs;
    const bool has_shard_file =
        !is_shard || reports::WriteOrWarn(std::exchange(outputs.json, ""),
                                          JoinWorkloadShards(directory_.name(), results_));
    return base::FinalExitCode(CombinedExitCode(results_),
                               reports::WriteOutputs(outputs, all) && has_shard_file);
  }

  // Adds the new findings to the file if --accept asks for it, and otherwise mentions that flag.
  absl::Status Accept() const {
    if (found_.empty()) return absl::OkStatus();
    std::fflush(stdout);
    if (flags_.accept.empty()) {
      base::Warn("to record the findings as known, run again with --accept REASON");
      return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(std::string text, base::ReadFile(file_.name));
    ASSIGN_OR_RETURN(text, WithKnown(text, file_.name, found_, flags_.accept));
    RETURN_IF_ERROR(base::WriteFile(file_.name, text));
    base::Warn(
        absl::StrCat("added ", reports::Plural(found_.size(), "finding"), " to ", file_.name));
    return absl::OkStatus();
  }

  void Configure(const Environment& environment, SearchOptions& options) override {
    options.pool.open.MergeFrom(current_->open);
    *options.pool.open.mutable_bundle() = bundle_;
    options.workload = current_->labels;
    options.workload_name = current_->name;
    const auto expand = [&](const std::string& text) { return environment.Expand(text); };
    for (const KnownFinding& one : known_)
      options.known.push_back({one.id, Mapped(one.symptoms, expand), Mapped(one.faults, expand)});
  }

  // The sandbox's messages quote the value that they reject.
  std::string Locate(const std::string& message) override {
    std::map<std::string, std::string> paths;
    IndexStrings(At(file_.root, {"workloads", current_->entry.c_str()}),
                 KeyPath("workloads", current_->entry), paths);
    IndexStrings(file_.root, "", paths);
    const std::string line = message.substr(0, message.find('\n'));
    results_.back().result.set_headline(line);
    std::string longest;
    for (const auto& [text, path] : paths) {
      const bool is_quoted = absl::StrContains(" " + line + " ", " " + text + " ") ||
                             absl::StrContains(" " + line, " " + text + ": ") ||
                             absl::StrContains(line, CompactJson(text));
      if (is_quoted && text.size() > longest.size()) longest = text;
    }
    return longest.empty() ? message : absl::StrCat(file_.Place(paths[longest]), ": ", message);
  }

  void Amend(const Environment& environment, Search& campaign, reports::Result& result) override {
    if (!reports_known_) return;
    std::vector<uint32_t> seen(known_.size());
    for (const RunResult& run : campaign.results()) {
      for (const size_t at : run.known) ++seen[at], ++seen_[at];
    }
    const auto redact = [&](const std::string& text) { return environment.Redact(text); };
    for (const KnownFinding& one :
         NewFindings(campaign.known(), campaign.causes(), campaign.results(), current_->name,
                     campaign.snapshots())) {
      AddFound({one.id, Mapped(one.symptoms, redact), Mapped(one.faults, redact)}, result);
    }
    results_.back().result = result;
    AddKnown(seen, workloads_.size() == 1 && IsComplete(results_.back()), result);
    results_.back().result.set_headline(result.headline());
  }

 private:
  // Returns whether a known finding would have been seen.
  static bool IsComplete(const WorkloadResult& one) {
    const reports::Result& result = one.result;
    return !result.verdict().empty() && result.incomplete().empty() &&
           result.inconclusive().empty();
  }

  absl::Status Select() {
    std::vector<std::string> names;
    for (const Workload& workload : workloads_) names.push_back(workload.name);
    std::vector<Workload> selected;
    for (const std::string& name : flags_.workloads) {
      const auto is_named = [&](const Workload& one) {
        return one.name == name || one.entry == name;
      };
      if (absl::c_none_of(workloads_, is_named)) {
        return base::UsageError("--workload ", name, ": the workloads of ", file_.name, " are ",
                                absl::StrJoin(names, ", "));
      }
      for (const Workload& one : workloads_) {
        const auto is_same = [&](const Workload& other) { return other.name == one.name; };
        if (is_named(one) && absl::c_none_of(selected, is_same)) selected.push_back(one);
      }
    }
    tests_all_ = flags_.focus.empty() && (selected.empty() || selected.size() == names.size());
    if (!selected.empty()) workloads_ = std::move(selected);
    return absl::OkStatus();
  }

  // Remembers a finding for --accept. If its id is known, explains why it is reported.
  void AddFound(KnownFinding finding, reports::Result& result) {
    const auto has_id = [&](const KnownFinding& one) { return one.id == finding.id; };
    if (absl::c_any_of(known_, has_id)) {
      result.add_notes(absl::StrCat(
          finding.id, " is known, but not with: ", absl::StrJoin(finding.symptoms, ", "), "; when ",
          absl::StrJoin(finding.faults, ", or ")));
    }
    const auto same = absl::c_find_if(found_, [&](const KnownFinding& one) {
      return has_id(one) && one.symptoms == finding.symptoms;
    });
    if (same == found_.end()) return found_.push_back(std::move(finding));
    same->faults.merge(finding.faults);
  }

  // Reports the known findings that were `seen`, by entry, and those that a complete test missed.
  void AddKnown(const std::vector<uint32_t>& seen, bool is_complete,
                reports::Result& result) const {
    std::map<std::string, reports::KnownReport> by_id;
    for (size_t i = 0; i < known_.size(); ++i) {
      reports::KnownReport& report = by_id[known_[i].id];
      report.set_id(known_[i].id);
      report.set_schedules(report.schedules() + seen[i]);
      if (report.reason().empty()) report.set_reason(TextAt(file_.root["known"][i], {"reason"}));
    }
    for (const auto& entry : by_id) {
      const reports::KnownReport& report = entry.second;
      const auto has_id = [&](const auto& cause) { return cause.id() == report.id(); };
      const bool is_gone = is_complete && tests_all_ && absl::c_none_of(result.causes(), has_id);
      if (report.schedules() > 0 || is_gone) *result.add_known() = report;
    }
    CountKnownInHeadline(result);
  }

  const TryOptions& flags_;
  const base::TempDirectory directory_;
  ProjectFile file_;
  protocol::Bundle bundle_;
  std::vector<Workload> workloads_;  // The selected ones.
  bool tests_all_ = false;           // Whether no flag narrows the search.
  const Workload* current_ = nullptr;
  std::vector<WorkloadResult> results_;
  bool reports_known_ = false;
  KnownFindings known_, found_;
  std::vector<uint32_t> seen_;  // Schedules of all workloads, for each of `known_`.
};

}  // namespace

absl::StatusOr<int> RunProject(const TryOptions& flags) {
  RETURN_IF_ERROR(reports::CheckOutputs(flags.outputs, {flags.table, flags.config}));
  Project project(flags);
  RETURN_IF_ERROR(project.Prepare());
  ASSIGN_OR_RETURN(const int code, project.Run());
  RETURN_IF_ERROR(project.Accept());
  return code;
}

absl::StatusOr<int> ReplayProject(
    const TryOptions& flags, absl::FunctionRef<absl::StatusOr<int>(const TryOptions&)> replay) {
  TryOptions first = flags;
  if (first.workloads.size() > 1) first.workloads.resize(1);
  Project project(first);
  RETURN_IF_ERROR(project.Prepare());
  return replay(project.Begin(project.workloads()[0]));
}

}  // namespace try_
