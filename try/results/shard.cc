#include "try/results/shard.h"

#include <chrono>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/command.h"
#include "base/files.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "try/oracles/text.h"
#include "try/results/evidence.h"
#include "try/results/result.h"

namespace try_ {
namespace {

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

void AddInputs(const TryOptions& options, const Search& campaign, reports::CampaignShard& shard) {
  const auto add = [&](const char* name, const std::string& text) {
    reports::CampaignShard::Input& input = *shard.add_inputs();
    input.set_name(name);
    input.set_digest(base::Sha256Hex(text));
  };
  const SearchOptions& settings = campaign.options();
  add("Stopgap binary", FileDigestOr("/proc/self/exe"));
  add("controller", CommandIdentity(settings.pool.command));

  protocol::OpenRequest open = settings.pool.open;
  std::string manifests;
  for (auto* paths :
       {open.mutable_crds(), open.mutable_apply(), open.mutable_bundle()->mutable_paths()}) {
    for (const std::string& path : *paths) manifests += ManifestIdentity(path) + "\n";
    paths->Clear();
  }
  for (protocol::WorkloadStep& step : *open.mutable_workload()) {
    manifests += ManifestIdentity(step.apply_path()) + "\n";
    step.clear_apply_path();
  }
  add("manifests", manifests);
  std::string processes;
  for (const protocol::Process& process : open.processes())
    processes += CommandIdentity({process.command().begin(), process.command().end()}) + "\n";
  add("processes", processes);
  add("project file", FileDigestOr(options.config));

  // These may differ between machines. Inherited values must not be derivable from a digest.
  open.clear_assets();
  open.clear_clock();
  open.clear_allow_host_network();
  open.clear_environment();
  std::string flags = absl::StrCat(open.DebugString(), settings.busy, " ", settings.states_max);
  for (const auto* list : {&options.environment, &options.ignore, &settings.at_most_once,
                           &settings.may_repeat, &settings.workload, &settings.pool.old_command}) {
    absl::StrAppend(&flags, "\n", absl::StrJoin(*list, "\t"));
  }
  add("flags", flags);
  add("workload name", settings.workload_name);
  add("API server version", campaign.opened().version());
  add("clock (virtual or real)", campaign.opened().virtual_clock() ? "virtual" : "real");
}

}  // namespace

absl::Status SetShardAndBudget(const TryOptions& options, SearchOptions& campaign) {
  campaign.is_out_of_time = [start = std::chrono::steady_clock::now(),
                             budget = options.time_budget] {
    return absl::FromChrono(std::chrono::steady_clock::now() - start) >= budget;
  };
  if (options.shard.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const base::ShardNumber shard, base::ParseShard(options.shard));
  if (options.outputs.json.empty())
    return base::UsageError("--shard needs --json FILE, for `stopgap merge`");
  campaign.shard = {shard.number, shard.count};
  return absl::OkStatus();
}

void AddRoots(const Search& campaign, const Cause& cause, reports::CauseReport& report) {
  reports::ShardFinding& finding = *report.mutable_shard();
  for (const Difference& difference : cause.differences) {
    reports::ShardFinding::Root& root = *finding.add_roots();
    root.set_key(absl::StrCat(static_cast<int>(difference.kind), " ", difference.object, " ",
                              difference.field));
    root.set_title(TitleOf({.differences = {difference}, .results = {}}));
    root.set_id(IdOf({.differences = {difference}, .results = {}}));
    root.set_property(RequirementOf(difference.kind).name);
    root.set_expected(RequirementOf(difference.kind).text);
  }
  for (const size_t part : ComplexityOf(campaign.results()[cause.results[0]].history))
    finding.add_complexity(static_cast<uint32_t>(part));
}

void MarkShard(const TryOptions& options, const Environment& environment, const Search& campaign,
               reports::Result& result) {
  if (options.shard.empty()) return;
  reports::CampaignShard& shard = *result.mutable_campaign()->mutable_shard();
  shard.set_number(campaign.options().shard.number);
  shard.set_count(campaign.options().shard.count);
  shard.set_interrupted(campaign.was_interrupted());
  AddInputs(options, campaign, shard);
  for (const std::string& label : campaign.shard().taken())
    shard.add_taken(environment.Redact(label));
  for (const std::string& label : campaign.shard().left())
    shard.add_left(environment.Redact(label));
  for (const std::string& line : result.incomplete()) {
    if (!line.starts_with(kFlakyPrefix)) shard.add_incomplete(line);
  }
  for (reports::CauseReport* finding : FindingsOf(result))
    finding->set_schedule(base::ReadFile(finding->schedule_file()).value_or(""));

  const std::string line =
      absl::StrCat("this is only shard ", options.shard, "; pass all shards to `stopgap merge`");
  result.add_incomplete(line);
  reports::Check& check = *result.add_checks();
  check.set_group("controller");
  check.set_name(kOtherShardsCheck);
  check.set_status("incomplete");
  check.set_message(line);
  if (result.verdict() == "passed") {
    result.set_verdict("undecided");
    result.set_headline(absl::StrCat("undecided; ", line));
  } else {
    absl::StrAppend(result.mutable_headline(), "; ", line);
  }
}

}  // namespace try_
