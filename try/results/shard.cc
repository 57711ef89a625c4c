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

RootSet RootSetIn(const reports::ShardFinding& finding) {
  RootSet set = {{},
                 {finding.triggers().begin(), finding.triggers().end()},
                 {finding.complexity().begin(), finding.complexity().end()}};
  for (const auto& root : finding.roots())
    set.roots.push_back({root.key(), root.object(), root.is_indirect()});
  return set;
}

// Makes a finding stand for only some of its roots.
void Narrow(const std::vector<size_t>& roots, CauseReport& finding) {
  const auto& first = finding.shard().roots(roots[0]);
  finding.set_title(first.title());
  finding.set_id(first.id());
  finding.set_property(first.property());
  finding.set_expected(first.expected());
  std::set<int> own;
  for (const size_t root : roots) {
    const auto& indexes = finding.shard().roots(root).differences();
    own.insert(indexes.begin(), indexes.end());
  }
  const auto all = std::exchange(*finding.mutable_differences(), {});
  for (const bool is_own : {true, false}) {
    for (int i = 0; i < all.size(); ++i) {
      if (own.contains(i) == is_own) *finding.add_differences() = all[i];
    }
  }
}

void Regroup(Findings& findings) {
  const Findings all = std::exchange(findings, {});
  std::vector<RootSet> sets;
  for (const CauseReport& finding : all) sets.push_back(RootSetIn(finding.shard()));
  for (const Attribution& cause : Attribute(sets)) {
    CauseReport& finding = *findings.Add() = all[cause.sets[0]];
    finding.set_number(static_cast<uint32_t>(findings.size()));
    finding.clear_seen_in();
    for (const size_t i : cause.sets) finding.mutable_seen_in()->MergeFrom(all[i].seen_in());
    Narrow(cause.roots, finding);
  }
}

}  // namespace

void AddRoots(const Search& search, const Cause& cause, const Differences& differences,
              reports::CauseReport& report) {
  reports::ShardFinding& finding = *report.mutable_shard();
  const RootSet set = RootSetOf(cause, search.results());
  for (size_t i = 0; i < set.roots.size(); ++i) {
    const Difference& difference = cause.differences[i];
    reports::ShardFinding::Root& root = *finding.add_roots();
    root.set_key(set.roots[i].key);
    root.set_object(set.roots[i].object);
    root.set_is_indirect(set.roots[i].is_indirect);
    for (uint32_t at = 0; at < differences.size(); ++at) {
      if (Roots({differences[at]})[0] == difference) root.add_differences(at);
    }
    root.set_title(TitleOf(difference));
    root.set_id(IdOf({.differences = {difference}, .results = {}}));
    root.set_property(RequirementOf(difference.kind).name);
    root.set_expected(RequirementOf(difference.kind).text);
  }
  finding.mutable_triggers()->Assign(set.triggers.begin(), set.triggers.end());
  finding.mutable_complexity()->Assign(set.complexity.begin(), set.complexity.end());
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
