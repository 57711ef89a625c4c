#include "try/replay_settings.h"

#include <filesystem>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "try/config/campaign.h"
#include "try/oracles/json.h"
#include "try/oracles/text.h"
#include "try/question.h"

namespace try_ {
namespace {

constexpr char kTrustRemedy[] = "to run the schedule's own commands, read it and pass --trust";

// This lists the harmless keys, so that a new setting is safe by default. `steps` is not among
// them: even a patch can change a variable of the controller or the input of a stub.
bool IsHostSetting(const std::string& key) {
  return !IsOneOf(key, {"thorough",
                        "whole-runs",
                        "faults",
                        "seed",
                        "focus",
                        "cluster-fault",
                        "states-max",
                        "judging-runs-max",
                        "invariant",
                        "converged-invariant",
                        "expect",
                        "at-most-once",
                        "rules",
                        "horizon",
                        "date",
                        "real-time",
                        "real-horizon",
                        "timeout",
                        "service-account",
                        "disable-controller"});
}

Environment EnvironmentOf(const config::Campaign& campaign) {
  return Environment({campaign.env().begin(), campaign.env().end()});
}

// Replaces all settings of `local` other than the host settings and its evidence of success, which
// may have been confirmed since the recording.
void TakeFaultsAndChecks(config::Campaign recorded, config::Campaign& local) {
  if (!local.expect().empty()) *recorded.mutable_expect() = local.expect();
  std::vector<const config::Field*> fields = config::FieldsOf(*config::Campaign::descriptor());
  std::erase_if(fields,
                [](const config::Field* one) { return IsHostSetting(config::KeyOf(*one)); });
  config::Campaign::GetReflection()->SwapFields(&recorded, &local, fields);
}

bool IsImageDigest(absl::string_view text) {
  return absl::ConsumePrefix(&text, "sha256:") && text.size() == 64 &&
         absl::c_all_of(text, absl::ascii_isxdigit);
}

// Gives the recorded digest to each local image that has none and is pulled from the same place.
// `recorded` is not validated yet, and a digest names a directory of the cache.
void TakeDigests(const config::Campaign& recorded, config::Campaign& local) {
  const Environment environment = EnvironmentOf(local);
  for (config::Image& image : *local.mutable_images()) {
    for (const config::Image& old : recorded.images()) {
      const bool is_same = environment.Expand(old.name()) == image.name() &&
                           environment.Expand(old.pull()) == image.pull();
      if (is_same && IsImageDigest(old.digest()) && !image.has_digest())
        image.set_digest(old.digest());
    }
  }
}

// Returns the settings without digests and expectations, and with inherited values in one form.
config::Settings ComparableSettings(config::Campaign campaign, const Environment& environment) {
  for (config::Image& image : *campaign.mutable_images()) image.clear_digest();
  campaign.clear_expect();
  const std::vector<config::Step> changes = config::ChangesOf(campaign);
  campaign.mutable_steps()->Assign(changes.begin(), changes.end());
  config::Settings settings = config::SettingsOf(campaign);
  for (auto& [key, value] : settings) value = environment.Redact(environment.ExpandJson(value));
  return settings;
}

Texts DifferingKeys(const config::Campaign& recorded, const config::Campaign& local) {
  std::map<config::Settings::value_type, int> counts;
  for (const config::Campaign* campaign : {&recorded, &local}) {
    for (const auto& setting : ComparableSettings(*campaign, EnvironmentOf(local)))
      ++counts[setting];
  }
  Texts keys;
  for (const auto& [setting, count] : counts) {
    if (count == 1) keys.insert(setting.first);
  }
  return keys;
}

// `text` is the schedule, and `recorded` its campaign as written.
absl::StatusOr<ReplaySettings> PrepareFromProject(const ReplayOptions& options,
                                                  const std::string& text,
                                                  const config::Campaign& recorded,
                                                  Tester& tester) {
  ASSIGN_OR_RETURN(config::File file, LoadFile(options.test));
  TakeDigests(recorded, file.campaign);
  RETURN_IF_ERROR(tester.Prepare(std::move(file)));

  const std::vector<config::Workload>& all = tester.project().workloads();
  const auto found = absl::c_find_if(all, [&](const config::Workload& one) {
    return all.size() == 1 ||
           EnvironmentOf(one.campaign).Redact(one.campaign.name()) == recorded.name();
  });
  if (found == all.end())
    return base::UsageError(options.file, ": the project has no workload ", recorded.name(), "; ",
                            kTrustRemedy);
  ASSIGN_OR_RETURN(ScheduleFile saved,
                   ParseSchedule(text, options.file, EnvironmentOf(found->campaign)));
  ReplaySettings replay = {.saved = std::move(saved), .workload = *found};
  TakeFaultsAndChecks(replay.saved.settings.campaign, replay.workload.campaign);
  const Texts keys = DifferingKeys(replay.saved.settings.campaign, replay.workload.campaign);
  if (keys.contains("steps")) {  // Faults refer to steps by their numbers.
    return base::UsageError(options.file, ": has other steps than the workload ",
                            found->campaign.name(), "; ", kTrustRemedy);
  }
  if (!keys.empty())
    replay.difference =
        "the local settings differ from the schedule's in " + absl::StrJoin(keys, ", ");
  return replay;
}

// Shows the host settings, in ASCII so that no character can hide another. Returns an error unless
// the user accepts them.
absl::Status GetConsent(const ReplayOptions& options, const config::Campaign& recorded) {
  base::Warn(options.file + " has these commands, paths and variables:");
  for (const auto& [key, value] : config::SettingsOf(recorded)) {
    if (!IsHostSetting(key)) continue;
    const Json parsed = ParseJson(value).value_or(value);
    base::Warn(absl::StrCat("  ", key, ": ", parsed.dump(-1, ' ', /*ensure_ascii=*/true)));
  }
  if (options.trusts || Ask("They can do all that your user can. Use them?"))
    return absl::OkStatus();
  return base::UsageError(
      "nothing was run; pass --trust to use them, or name your own with --config FILE, --example "
      "or -- COMMAND");
}

bool HasLocalProject(const TryOptions& options) {
  std::error_code error;
  return !options.config.empty() || !options.example.empty() || !options.command.empty() ||
         std::filesystem::exists(config::kDefaultFile, error);
}

}  // namespace

absl::StatusOr<ReplaySettings> PrepareReplay(const ReplayOptions& options, Tester& tester) {
  const absl::StatusOr<std::string> text = base::ReadFile(options.file);
  if (!text.ok()) return base::UsageError(text.status().message());
  ASSIGN_OR_RETURN(const config::Campaign recorded, RecordedCampaignIn(*text, options.file));
  if (!options.trusts && HasLocalProject(options.test))
    return PrepareFromProject(options, *text, recorded, tester);
  RETURN_IF_ERROR(GetConsent(options, recorded));
  ASSIGN_OR_RETURN(ScheduleFile saved, ParseSchedule(*text, options.file, EnvironmentOf(recorded)));
  RETURN_IF_ERROR(tester.Prepare(saved.settings));
  return ReplaySettings{.saved = std::move(saved), .workload = tester.project().workloads()[0]};
}

}  // namespace try_
