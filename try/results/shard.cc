#include "try/results/shard.h"

#include <filesystem>
#include <set>
#include <string>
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

void AddLine(const std::string& line, google::protobuf::RepeatedPtrField<std::string>& lines) {
  if (!absl::c_linear_search(lines, line)) *lines.Add() = line;
}

std::set<std::string> RootKeys(const CauseReport& finding) {
  std::set<std::string> keys;
  for (const auto& root : finding.shard().roots()) keys.insert(root.key());
  return keys;
}

bool IsSimpler(const CauseReport& a, const CauseReport& b) {
  return absl::c_lexicographical_compare(a.shard().complexity(), b.shard().complexity());
}

// Adds the schedules of `other` to those that show `finding`.
void Absorb(const CauseReport& other, CauseReport& finding) {
  for (const std::string& history : other.seen_in()) AddLine(history, *finding.mutable_seen_in());
}

// Roots that no smaller finding has form a new finding.
void Regroup(Findings& findings) {
  std::vector<CauseReport> all(findings.begin(), findings.end()), groups;
  absl::c_stable_sort(all, IsSimpler);
  absl::c_stable_sort(all, [](const CauseReport& a, const CauseReport& b) {
    return a.shard().roots_size() < b.shard().roots_size();
  });
  for (CauseReport& finding : all) {
    const std::set<std::string> keys = RootKeys(finding);
    auto& roots = *finding.mutable_shard()->mutable_roots();
    for (CauseReport& group : groups) {
      const std::set<std::string> known = RootKeys(group);
      if (!absl::c_includes(keys, known)) continue;
      Absorb(finding, group);
      roots.erase(std::remove_if(roots.begin(), roots.end(),
                                 [&](const auto& root) { return known.contains(root.key()); }),
                  roots.end());
    }
    if (roots.empty()) continue;
    finding.set_title(roots[0].title());
    finding.set_id(roots[0].id());
    finding.set_property(roots[0].property());
    finding.set_expected(roots[0].expected());
    groups.push_back(std::move(finding));
  }
  absl::c_stable_sort(groups, IsSimpler);
  findings.Clear();
  for (CauseReport& group : groups) {
    group.set_number(static_cast<uint32_t>(findings.size() + 1));
    findings.Add(std::move(group));
  }
}

}  // namespace

void AddRoots(const Search& search, const Cause& cause, reports::CauseReport& report) {
  reports::ShardFinding& finding = *report.mutable_shard();
  for (const Difference& difference : cause.differences) {
    reports::ShardFinding::Root& root = *finding.add_roots();
    root.set_key(absl::StrCat(static_cast<int>(difference.kind), " ", difference.object, " ",
                              difference.field));
    root.set_title(TitleOf(difference));
    root.set_id(IdOf({.differences = {difference}, .results = {}}));
    root.set_property(RequirementOf(difference.kind).name);
    root.set_expected(RequirementOf(difference.kind).text);
  }
  const RunResult& simplest = search.results()[cause.results[0]];
  for (const size_t part : ComplexityOf(simplest.history)) finding.add_complexity(part);
  finding.add_complexity(simplest.position.size());
  for (const uint32_t part : simplest.position) finding.add_complexity(part);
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
