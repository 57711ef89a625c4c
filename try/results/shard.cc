#include "try/results/shard.h"

#include <filesystem>
#include <limits>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/command.h"
#include "base/files.h"
#include "base/sha256.h"
#include "reports/merge.h"
#include "reports/result.h"
#include "try/config/edit.h"
#include "try/config/file.h"
#include "try/results/acceptance.h"
#include "try/results/result.h"
#include "try/search/redactor.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using reports::CauseReport;
using Findings = google::protobuf::RepeatedPtrField<CauseReport>;

constexpr uint32_t kAfterThePlan = std::numeric_limits<uint32_t>::max();

// Returns the digest of a regular file, or else `word` itself.
std::string FileDigestOr(const std::string& word) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(word, error)) return word;
  return base::Sha256Hex(base::ReadFile(word).value_or(word));
}

// Identifies a command by the contents of its program and of the files among its arguments.
std::string CommandIdentity(std::vector<std::string> command) {
  if (command.empty()) return "";
  const std::string path = base::GetEnv("PATH");
  for (const absl::string_view directory : absl::StrSplit(path, ':')) {
    if (absl::StrContains(command[0], '/')) break;
    const std::string program = absl::StrCat(directory, "/", command[0]);
    if (std::error_code error; std::filesystem::is_regular_file(program, error))
      command[0] = program;
  }
  for (std::string& word : command) word = FileDigestOr(word);
  return absl::StrJoin(command, "\n");
}

// Identifies a manifest, or a directory of them, by content.
std::string ManifestIdentity(const std::string& path) {
  std::set<std::string> files;
  std::error_code error;
  constexpr auto kFollowsLinks = std::filesystem::directory_options::follow_directory_symlink;
  for (std::filesystem::recursive_directory_iterator at(path, kFollowsLinks, error), end;
       !error && at != end; at.increment(error)) {
    if (IsOneOf(absl::AsciiStrToLower(at->path().extension().string()), {".yaml", ".yml", ".json"}))
      files.insert(at->path());
  }
  if (files.empty()) return FileDigestOr(path);
  std::string digests;
  for (const std::string& file : files) digests += FileDigestOr(file);
  return digests;
}

Texts RootIdsOf(const CauseReport& finding) {
  Texts ids;
  for (const reports::ShardFinding::Root& root : finding.shard().roots()) ids.insert(root.id());
  return ids;
}

void Regroup(Findings& findings) {
  if (findings.size() < 2) return;  // The finding of an exact replay has no roots.
  std::vector<CauseReport> all(findings.begin(), findings.end());
  absl::c_stable_sort(all, [](const CauseReport& a, const CauseReport& b) {
    return absl::c_lexicographical_compare(a.shard().complexity(), b.shard().complexity());
  });
  std::vector<Texts> sets;
  for (const CauseReport& one : all) sets.push_back(RootIdsOf(one));
  findings.Clear();
  for (const std::vector<size_t>& component : Components(sets)) {
    CauseReport& finding = *findings.Add();
    finding = all[component[0]];
    for (const size_t i : absl::MakeSpan(component).subspan(1)) {
      finding.mutable_seen_in()->MergeFrom(all[i].seen_in());
      finding.mutable_shard()->MergeFrom(all[i].shard());
      AddQuestions({all[i].questions().begin(), all[i].questions().end()}, finding);
      for (const std::string& name : all[i].workloads()) {
        if (!absl::c_linear_search(finding.workloads(), name)) finding.add_workloads(name);
      }
    }
    const reports::ShardFinding& shown = all[component[0]].shard();
    *finding.mutable_shard()->mutable_complexity() = shown.complexity();
    finding.mutable_shard()->set_harm(shown.harm());
  }
  std::stable_sort(findings.pointer_begin(), findings.pointer_end(),
                   [](const auto* a, const auto* b) {
                     return std::pair(a->questions().empty(), a->shard().harm()) <
                            std::pair(b->questions().empty(), b->shard().harm());
                   });
  for (int at = 0; at < findings.size(); ++at) findings[at].set_number(at + 1);
}

auto OrderOfDiscovery(const reports::ShardFinding::Root& root) {
  const std::vector<uint32_t> position(root.position().begin(), root.position().end());
  return std::tuple(root.is_link(), position.size(), position, root.id());
}

}  // namespace

void AddRoots(const SearchView& search, const Cause& cause, const Environment& redactor,
              reports::CauseReport& report) {
  reports::ShardFinding& finding = *report.mutable_shard();
  for (const size_t at : cause.results) {
    const RunResult& run = search.exploration.results[at];
    for (const Root& root : run.roots) {
      reports::ShardFinding::Root& added = *finding.add_roots();
      added.set_id(RedactedIdOf(root, redactor));
      added.mutable_position()->Assign(run.position.begin(), run.position.end());
      // Saved triggers run before the plan, but must not change the id of a finding.
      if (run.saved_id && run.saved_id != added.id()) added.add_position(kAfterThePlan);
      added.set_is_link(root.is_link());
    }
  }
  Texts titles;
  for (const size_t at : cause.results)
    titles.insert(TitleOf(search.exploration.results[at].Leading()));
  finding.mutable_titles()->Assign(titles.begin(), titles.end());
  for (const uint32_t part : ComplexityOf(search.exploration.results[cause.results[0]]))
    finding.add_complexity(part);
  finding.set_harm(static_cast<uint32_t>(search.exploration.results[cause.results[0]].lead.harm));
  AddSymptoms(search.exploration.results, cause, redactor, finding);
}

void Summarize(reports::CauseReport& report) {
  if (!report.has_shard()) return;
  const reports::ShardFinding& finding = report.shard();
  STOPGAP_CHECK(!finding.roots().empty(), "a finding has no root");
  const auto lead = absl::c_min_element(finding.roots(), [](const auto& a, const auto& b) {
    return OrderOfDiscovery(a) < OrderOfDiscovery(b);
  });
  report.set_id(lead->id());
  Texts titles(finding.titles().begin(), finding.titles().end());
  titles.erase(report.title());
  report.mutable_also_violates()->Assign(titles.begin(), titles.end());
  report.set_match(config::MatchText(AcceptanceOf(finding)));
}

void AddQuestions(const Texts& questions, CauseReport& finding) {
  for (const std::string& question : questions) {
    if (!absl::c_linear_search(finding.questions(), question)) finding.add_questions(question);
  }
}

void DropWeakerFindings(reports::Result& result) {
  Texts of_bugs;
  for (const CauseReport& bug : result.causes()) of_bugs.merge(RootIdsOf(bug));
  const auto is_of_bug = [&](const std::string& id) { return of_bugs.contains(id); };
  for (CauseReport& warning : std::exchange(*result.mutable_warnings(), {})) {
    if (absl::c_any_of(RootIdsOf(warning), is_of_bug)) continue;
    warning.set_number(static_cast<uint32_t>(result.warnings_size() + 1));
    *result.add_warnings() = std::move(warning);
  }
}

void DescribeShard(const SearchView& search, const Environment& environment,
                   reports::Shard& shard) {
  const config::Campaign& campaign = search.session.campaign();
  reports::AddInput("workloads", campaign.name(), shard);
  // Each machine may have its checkout in another directory.
  std::error_code error;
  const std::string directory = std::filesystem::current_path(error).string() + "/";
  for (const auto& [key, value] : config::SettingsOf(campaign)) {
    reports::AddInput("setting " + key,
                      absl::StrReplaceAll(environment.Redact(value), {{directory, ""}}), shard);
  }
  std::string programs, manifests;
  for (const config::Process& process : campaign.processes()) {
    std::vector<std::string> words;
    for (const auto* part : {&process.command(), &process.args().words(), &process.extra_args()})
      words.insert(words.end(), part->begin(), part->end());
    programs += CommandIdentity(words) + "\n";
  }
  config::Campaign uninstalled = campaign;
  uninstalled.clear_install();  // The bundle counts instead.
  for (const std::string& path : config::PathsIn(uninstalled))
    manifests += ManifestIdentity(path) + "\n";
  for (const std::string& path : search.session.options().pool.open.bundle())
    manifests += ManifestIdentity(path);
  reports::AddInput("controller", base::Sha256Hex(programs), shard);
  reports::AddInput("manifests", base::Sha256Hex(manifests), shard);
  reports::AddInput("API server version", search.session.opened().version(), shard);
  reports::AddInput("clock", search.session.opened().virtual_clock() ? "virtual" : "real", shard);

  shard.set_interrupted(search.session.was_interrupted());
  const Selection& selection = search.exploration.selection;
  reports::AddInput("--max-runs", absl::StrCat(selection.is_limited ? selection.order.size() : 0),
                    shard);
  if (selection.all_walks > 0)
    reports::AddInput("--swarm", absl::StrCat(selection.all_walks), shard);
  for (const std::string& label : selection.taken) shard.add_taken(environment.Redact(label));
  for (const std::string& label : selection.planned) shard.add_planned(environment.Redact(label));
}

void RegroupFindings(reports::Result& merged) {
  for (Findings* list : {merged.mutable_causes(), merged.mutable_warnings()}) Regroup(*list);
}

}  // namespace try_
