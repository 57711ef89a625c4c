#include "try/results/shard.h"

#include <filesystem>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/command.h"
#include "base/files.h"
#include "base/sha256.h"
#include "reports/merge.h"
#include "reports/result.h"
#include "try/config/edit.h"
#include "try/config/file.h"
#include "try/oracles/text.h"
#include "try/results/result.h"

namespace try_ {
namespace {

using reports::CauseReport;
using Findings = google::protobuf::RepeatedPtrField<CauseReport>;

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
  for (std::filesystem::recursive_directory_iterator at(path, error), end; !error && at != end;
       at.increment(error)) {
    if (IsOneOf(at->path().extension().string(), {".yaml", ".yml", ".json"}))
      files.insert(at->path());
  }
  if (files.empty()) return FileDigestOr(path);
  std::string digests;
  for (const std::string& file : files) digests += FileDigestOr(file);
  return digests;
}

void Regroup(Findings& findings) {
  std::vector<CauseReport> all(findings.begin(), findings.end());
  absl::c_stable_sort(all, [](const CauseReport& a, const CauseReport& b) {
    return absl::c_lexicographical_compare(a.shard().complexity(), b.shard().complexity());
  });
  std::vector<Texts> sets;
  for (const CauseReport& one : all)
    sets.emplace_back(one.shard().roots().begin(), one.shard().roots().end());
  findings.Clear();
  for (const std::vector<size_t>& component : Components(sets)) {
    CauseReport& finding = *findings.Add() = all[component[0]];
    finding.set_number(static_cast<uint32_t>(findings.size()));
    for (const size_t i : absl::MakeSpan(component).subspan(1)) {
      finding.mutable_seen_in()->MergeFrom(all[i].seen_in());
      finding.mutable_shard()->MergeFrom(all[i].shard());
    }
  }
}

// Omits the triggers that contain another one.
Texts Shortest(const Texts& triggers) {
  Texts shortest = triggers;
  std::erase_if(shortest, [&](const std::string& trigger) {
    return absl::c_any_of(triggers, [&](const std::string& other) {
      return other != trigger && absl::StrContains(kThen + trigger + kThen, kThen + other + kThen);
    });
  });
  return shortest;
}

}  // namespace

void AddRoots(const Search& search, const Cause& cause, reports::CauseReport& report) {
  reports::ShardFinding& finding = *report.mutable_shard();
  Texts titles;
  std::set<std::array<std::string, 5>> symptoms;
  for (const size_t at : cause.results) {
    const RunResult& run = search.results()[at];
    titles.insert(TitleOf(run.differences[0]));
    for (const Difference& one : run.differences) {
      if (one.severity != cause.severity) continue;
      symptoms.insert({CheckOf(one.kind).name, FamilyOf(one.object),
                       absl::StrReplaceAll(GenericPath(one.field), {{"[]", "[*]"}}), one.stem,
                       run.trigger});
    }
  }
  finding.mutable_roots()->Assign(cause.roots.begin(), cause.roots.end());
  finding.mutable_titles()->Assign(titles.begin(), titles.end());
  for (const uint32_t part : ComplexityOf(search.results()[cause.results[0]]))
    finding.add_complexity(part);
  for (const auto& [check, object, field, stem, trigger] : symptoms) {
    reports::ShardFinding::Symptom& symptom = *finding.add_symptoms();
    symptom.set_check(check);
    symptom.set_object(object);
    symptom.set_field(field);
    symptom.set_stem(stem);
    symptom.set_trigger(trigger);
  }
}

void Summarize(reports::CauseReport& report) {
  if (!report.has_shard()) return;
  const reports::ShardFinding& finding = report.shard();
  report.set_id(IdOf({finding.roots().begin(), finding.roots().end()}));
  Texts titles(finding.titles().begin(), finding.titles().end());
  titles.erase(report.title());
  report.mutable_also_violates()->Assign(titles.begin(), titles.end());
  report.clear_matches();
  // No run without faults shows the name of an extra object. As there, three values make it random.
  std::map<std::string, Texts> names;
  for (const auto& symptom : finding.symptoms()) {
    if (symptom.check() == "extra") names[symptom.stem()].insert(symptom.object());
  }
  std::map<std::array<std::string, 3>, Texts> triggers;
  for (const auto& one : finding.symptoms()) {
    const std::string& object = names[one.stem()].size() >= 3 ? one.stem() : one.object();
    triggers[{one.check(), object, one.field()}].insert(one.trigger());
  }
  // Symptoms share a rule only if the same faults cause them.
  std::map<std::pair<bool, Texts>, std::array<Texts, 3>> rules;
  for (const auto& [symptom, faults] : triggers) {
    std::array<Texts, 3>& lists = rules[{!symptom[2].empty(), Shortest(faults)}];
    for (size_t i = 0; i < lists.size(); ++i) {
      if (!symptom[i].empty()) lists[i].insert(symptom[i]);
    }
  }
  for (const auto& [key, lists] : rules) {
    config::Match match;
    match.mutable_check()->Assign(lists[0].begin(), lists[0].end());
    match.mutable_object()->Assign(lists[1].begin(), lists[1].end());
    match.mutable_field()->Assign(lists[2].begin(), lists[2].end());
    match.mutable_fault()->Assign(key.second.begin(), key.second.end());
    report.add_matches(config::MatchText(match));
  }
}

void DropWeakerFindings(reports::Result& result) {
  Texts roots;
  for (const CauseReport& bug : result.causes())
    roots.insert(bug.shard().roots().begin(), bug.shard().roots().end());
  for (CauseReport& warning : std::exchange(*result.mutable_warnings(), {})) {
    if (absl::c_any_of(warning.shard().roots(),
                       [&](const auto& root) { return roots.contains(root); }))
      continue;
    warning.set_number(static_cast<uint32_t>(result.warnings_size() + 1));
    *result.add_warnings() = std::move(warning);
  }
}

void DescribeShard(const Search& search, const Environment& environment, reports::Shard& shard) {
  const config::Campaign& campaign = search.campaign();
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
  uninstalled.clear_install();  // The rendered bundle counts instead.
  for (const std::string& path : config::PathsIn(uninstalled))
    manifests += ManifestIdentity(path) + "\n";
  for (const std::string& path : search.options().pool.open.bundle())
    manifests += ManifestIdentity(path) + "\n";
  reports::AddInput("controller", base::Sha256Hex(programs), shard);
  reports::AddInput("manifests", base::Sha256Hex(manifests), shard);
  reports::AddInput("API server version", search.opened().version(), shard);
  reports::AddInput("clock", search.opened().virtual_clock() ? "virtual" : "real", shard);

  shard.set_interrupted(search.was_interrupted());
  reports::AddInput("sample", absl::StrCat(search.options().sample.value_or(0)), shard);
  for (const std::string& label : search.taken()) shard.add_taken(environment.Redact(label));
  for (const std::string& label : search.planned()) shard.add_planned(environment.Redact(label));
}

void RegroupFindings(reports::Result& merged) {
  for (Findings* list : {merged.mutable_causes(), merged.mutable_warnings()}) Regroup(*list);
}

}  // namespace try_
