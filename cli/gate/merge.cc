// `stopgap merge`: what the parts of a gate found on several machines, as one gate.

#include <algorithm>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/arguments.h"
#include "cli/common/command.h"
#include "cli/gate/finish.h"
#include "base/files.h"
#include "cli/gate/baseline.h"
#include "reports/summarize.h"
#include "reports/render/terminal.h"

namespace cli {
namespace {

constexpr char kMergeUsage[] =
    "stopgap merge FILE... [OPTIONS]: put together what `stopgap gate --shard K/N --json FILE` "
    "wrote,\n"
    "and report it as one gate does\n"
    "\n"
    "  --save FOLDER       where schedules of violations are saved (default: schedules)\n";
constexpr char kMergeExitCodes[] =
    "\n"
    "Exit codes: those of `stopgap gate`. Parts of different programs or options are refused.\n";

// Reads one part. Errors: InvalidArgument or NotFound, one line.
absl::StatusOr<reports::GateReport> ReadPart(const std::string& file) {
  const absl::StatusOr<std::string> json = ReadFile(file);
  if (!json.ok()) return json.status();
  absl::StatusOr<reports::GateReport> part = reports::GateReportOf(*json);
  if (!part.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(file, ": ", part.status().message()));
  }
  if (!reports::HasThisBuildsProperties(*part)) {
    return absl::InvalidArgumentError(
        absl::StrCat(file, ": was written by another build, whose properties are not this one's"));
  }
  if (!part->has_shard()) {
    return absl::InvalidArgumentError(
        absl::StrCat(file, ": expected what a gate with --shard wrote"));
  }
  return part;
}

// Adds a part to those that are there. Errors: it does not go with them.
absl::Status Add(const std::string& file, reports::GateReport part,
                 std::map<uint32_t, reports::GateReport>& parts) {
  if (!parts.empty()) {
    const reports::GateReport& first = parts.begin()->second;
    const char* other = nullptr;
    if (part.program() != first.program()) other = "another program";
    if (part.options() != first.options()) other = "other options";
    if (part.shard().count() != first.shard().count()) other = "another number of parts";
    if (other != nullptr) {
      return absl::InvalidArgumentError(
          absl::StrCat(file, ": is of ", other, " than the parts before it"));
    }
  }
  const uint32_t number = part.shard().number();
  if (!parts.emplace(number, std::move(part)).second) {
    return absl::InvalidArgumentError(absl::StrCat(file, ": is part ", number, " a second time"));
  }
  return absl::OkStatus();
}

// All parts as one report, less what is gathered at the end.
reports::GateReport Joined(std::map<uint32_t, reports::GateReport>& parts) {
  const reports::GateReport& first = parts.begin()->second;
  const uint32_t count = first.shard().count();
  reports::GateReport all;
  all.set_quick(first.quick());
  all.set_closed(first.closed());
  all.set_crossed(first.crossed());
  all.set_silent(first.silent());
  all.set_options(first.options());
  all.set_whole(first.shard().of_whole() && parts.size() == count);
  for (uint32_t number = 1; number <= count; ++number) {
    if (parts.count(number) == 0) all.add_missing_parts(absl::StrCat(number, "/", count));
  }
  std::vector<reports::ScenarioReport> scenarios;
  for (auto& [number, part] : parts) {
    all.set_interrupted(all.interrupted() || part.interrupted());
    if (part.has_canary()) *all.mutable_canary() = part.canary();
    for (reports::ScenarioReport& scenario : *part.mutable_scenarios()) {
      scenarios.push_back(std::move(scenario));
    }
  }
  std::sort(scenarios.begin(), scenarios.end(),
            [](const reports::ScenarioReport& a, const reports::ScenarioReport& b) {
              return a.path() < b.path();
            });
  for (reports::ScenarioReport& scenario : scenarios) *all.add_scenarios() = std::move(scenario);
  return all;
}

}  // namespace

int Merge(const std::vector<std::string>& words) {
  OptionNames names = {.with_value = {"--save"}, .without_value = {"--help"}, .repeated = {}};
  names.with_value.insert(std::begin(kOutputOptions), std::end(kOutputOptions));
  const absl::StatusOr<Arguments> arguments = Arguments::Parse(words, names);
  if (!arguments.ok()) return Refuse(std::string(arguments.status().message()));
  if (arguments->Has("--help")) {
    std::fputs(absl::StrCat(kMergeUsage, kOutputsUsage, kMergeExitCodes).c_str(), stdout);
    return kAllReadable;
  }
  if (arguments->rest().empty()) return Refuse("expected the files of all parts: merge FILE...");
  Ending ending;
  const absl::StatusOr<Outputs> outputs = Outputs::Of(*arguments);
  if (!outputs.ok()) return Refuse(std::string(outputs.status().message()));
  ending.outputs = *outputs;
  ending.folder = arguments->Get("--save").value_or(ending.folder);
  ending.against = LastGoodBuild();

  std::map<uint32_t, reports::GateReport> parts;
  for (const std::string& file : arguments->rest()) {
    if (ending.outputs.Names(file)) return Refuse(absl::StrCat(file, ": would be replaced"));
    absl::StatusOr<reports::GateReport> part = ReadPart(file);
    if (!part.ok()) return Refuse(std::string(part.status().message()));
    const absl::Status added = Add(file, *std::move(part), parts);
    if (!added.ok()) return Refuse(std::string(added.message()));
  }
  ending.is_of_some = parts.begin()->second.shard().of_some();
  reports::GateReport all = Joined(parts);
  const int code = EndGate(ending, all);
  if (code == kAllReadable && all.whole()) KeepAsLastGood(/*whole=*/true);
  return code;
}

}  // namespace cli
