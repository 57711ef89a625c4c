#include "try/commands/replay_settings.h"

#include <filesystem>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "google/protobuf/reflection.h"
#include "google/protobuf/util/message_differencer.h"
#include "try/commands/question.h"
#include "try/config/campaign.h"
#include "try/oracles/json.h"
#include "try/search/schedule.h"
#include "try/state/text.h"

namespace try_ {
namespace {

constexpr char kTrustRemedy[] = "to run the schedule's own commands, read it and pass --trust";

// This lists the harmless keys, so that a new setting is safe by default. `steps` is not among
// them: even a patch can change a variable of the controller or the input of a stub. Neither are
// `real-time` and `cluster-controllers`, which weaken the isolation.
bool IsHostSetting(const std::string& key) {
  return !IsOneOf(
      key, {"thorough", "whole-runs", "faults", "seed", "focus", "states-max", "judging-runs-max",
            "invariant", "converged-invariant", "expect", "at-most-once", "rules", "horizon",
            "date", "real-horizon", "timeout", "service-account"});
}

Environment EnvironmentOf(const config::Campaign& campaign) {
  return Environment({campaign.env().begin(), campaign.env().end()});
}

// Returns whether a schedule's value counts in a project. A flag may have set it, or it can only
// make the replay stricter. Rules could make a bug pass, so they are always the project's.
bool IsTakenFromSchedule(const config::Field& field) {
  const std::string key = config::KeyOf(field);
  if (IsHostSetting(key)) return false;
  return config::SettingOf(field).has_flag() ||
         IsOneOf(key, {"invariant", "converged-invariant", "at-most-once", "expect"});
}

// Replaces the settings of `local` that have flags, and adds the recorded checks that it lacks. Its
// own evidence of success stays, because it may have been confirmed since the recording.
void TakeFaultsAndChecks(config::Campaign recorded, config::Campaign& local) {
  const google::protobuf::Reflection& access = *config::Campaign::GetReflection();
  if (!local.expect().empty()) recorded.clear_expect();
  for (const config::Field* field : config::FieldsOf(*config::Campaign::descriptor())) {
    if (!IsTakenFromSchedule(*field)) continue;
    if (config::SettingOf(*field).has_flag()) {
      access.SwapFields(&recorded, &local, {field});
      continue;
    }
    const auto own = access.GetRepeatedFieldRef<std::string>(local, field);
    const Texts known(own.begin(), own.end());
    for (const std::string& item : access.GetRepeatedFieldRef<std::string>(recorded, field)) {
      if (!known.contains(item)) access.AddString(&local, field, item);
    }
  }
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

// Returns the settings without digests, expectations and the table, and with inherited values in
// one form.
config::Settings ComparableSettings(config::Campaign campaign, const Environment& environment) {
  for (config::Image& image : *campaign.mutable_images()) image.clear_digest();
  campaign.clear_expect();
  campaign.clear_table();
  campaign.clear_table_fields();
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

// Gives another workload of a schedule's campaign the values that flags may have set, such as the
// seed.
void TakeSingleValues(config::Campaign recorded, config::Campaign& local) {
  for (const config::Field* field : config::FieldsOf(*config::Campaign::descriptor())) {
    if (field->is_repeated() || IsHostSetting(config::KeyOf(*field)))
      config::Campaign::GetReflection()->ClearField(&recorded, field);
  }
  recorded.clear_name();
  local.MergeFrom(recorded);
}

// The reference is valid until the next call.
ReplayGroup& GroupFor(const config::Workload& workload, ReplaySettings& settings) {
  for (ReplayGroup& group : settings.groups) {
    if (google::protobuf::util::MessageDifferencer::Equals(group.workload.campaign,
                                                           workload.campaign))
      return group;
  }
  return settings.groups.emplace_back(ReplayGroup{workload});
}

// Adds the run of a schedule, which belongs to `own`, and then its other triggers.
void AddSchedule(const WrittenSchedule& source, const ScheduleFile& parsed,
                 const config::Workload& own, const Project& project, ReplaySettings& settings) {
  // A bug that half of the seeds show is missed in 1 of 256 replays.
  constexpr uint32_t kSeeds = 8;
  schedule::Trigger history =
      RedactedTrigger(TriggerOf(parsed.schedule.run(), own.campaign), own.campaign);
  history.set_harm(parsed.schedule.harm());
  GroupFor(own, settings).triggers.emplace_back(PrepareTrigger(history, source, &own)).seeds =
      kSeeds;
  for (const schedule::Trigger& trigger : source.schedule.triggers()) {
    const bool is_own = trigger.workload() == source.schedule.campaign().name();
    const config::Workload* found = is_own ? &own : FindWorkload(trigger.workload(), project);
    config::Workload workload = found == nullptr ? own : *found;
    if (found != nullptr && !is_own) TakeSingleValues(parsed.settings.campaign, workload.campaign);
    GroupFor(workload, settings).triggers.push_back(PrepareTrigger(trigger, source, found));
  }
  settings.only_schedule = parsed;
}

absl::Status AddScheduleToProject(const WrittenSchedule& source, const Project& project,
                                  ReplaySettings& settings) {
  const std::string& name = source.schedule.campaign().name();
  const config::Workload* local =
      project.workloads().size() == 1 ? &project.workloads()[0] : FindWorkload(name, project);
  if (local == nullptr)
    return base::UsageError(source.file, ": the project has no workload ", name, "; ",
                            kTrustRemedy);
  ASSIGN_OR_RETURN(const ScheduleFile parsed,
                   ParseUntrustedSchedule(source.text, source.file, EnvironmentOf(local->campaign),
                                          IsTakenFromSchedule));
  const bool adds_real_time =
      source.schedule.campaign().real_time() && !local->campaign.real_time();
  if (adds_real_time &&
      !Ask("The schedule uses real time, which isolates the controller less. Allow that?")) {
    return base::UsageError(source.file,
                            ": uses real time, which isolates the controller less; set `real-time: "
                            "true` in the project file, or read the schedule and pass --trust");
  }
  config::Workload own = *local;
  if (adds_real_time) own.campaign.set_real_time(true);
  RemoveKnownBugs(own.campaign);
  TakeFaultsAndChecks(parsed.settings.campaign, own.campaign);
  const Texts keys = DifferingKeys(source.schedule.campaign(), own.campaign);
  if (keys.contains("steps")) {  // Faults refer to steps by their numbers.
    return base::UsageError(source.file, ": has other steps than the workload ",
                            own.campaign.name(), "; ", kTrustRemedy);
  }
  // The same faults may also trigger another bug, which the project has accepted.
  for (const config::Rule& rule : local->campaign.rules()) {
    if (!rule.match().id().empty()) *own.campaign.add_rules() = rule;
  }
  if (!keys.empty()) {
    GroupFor(own, settings).difference =
        "the local settings differ from the schedule's in " + absl::StrJoin(keys, ", ");
  }
  AddSchedule(source, parsed, own, project, settings);
  return absl::OkStatus();
}

absl::StatusOr<ReplaySettings> PrepareFromProject(const std::vector<WrittenSchedule>& files,
                                                  const ReplayOptions& options, Tester& tester) {
  ASSIGN_OR_RETURN(config::File file, LoadFile(options.test));
  for (const WrittenSchedule& source : files)
    TakeDigests(source.schedule.campaign(), file.campaign);
  RETURN_IF_ERROR(tester.Prepare(std::move(file)));
  const Project& project = tester.project();
  ReplaySettings settings;
  for (const WrittenSchedule& source : files) {
    if (source.schedule.has_campaign()) {
      RETURN_IF_ERROR(AddScheduleToProject(source, project, settings));
      continue;
    }
    for (const schedule::Trigger& trigger : source.schedule.triggers()) {
      const config::Workload* found = FindWorkload(trigger.workload(), project);
      GroupFor(found == nullptr ? project.workloads()[0] : *found, settings)
          .triggers.push_back(PrepareTrigger(trigger, source, found));
    }
  }
  if (files.size() > 1) settings.only_schedule.reset();
  return settings;
}

// Shows the host settings, in ASCII so that no character can hide another. Returns an error unless
// the user accepts them.
absl::Status GetConsent(const ReplayOptions& options, const WrittenSchedule& source) {
  base::Warn(source.file + " has these commands, paths and variables:");
  for (const auto& [key, value] : config::SettingsOf(source.schedule.campaign())) {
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

absl::StatusOr<ReplaySettings> PrepareReplay(const std::vector<WrittenSchedule>& files,
                                             const ReplayOptions& options, Tester& tester) {
  const WrittenSchedule& first = files.at(0);
  const bool has_own_settings = files.size() == 1 && first.schedule.has_campaign();
  if (options.trusts && !has_own_settings)
    return base::UsageError(
        "--trust needs one schedule; several, and regressions, use the project's settings");
  if (!options.trusts && (HasLocalProject(options.test) || !has_own_settings))
    return PrepareFromProject(files, options, tester);
  RETURN_IF_ERROR(GetConsent(options, first));
  ASSIGN_OR_RETURN(const ScheduleFile parsed,
                   ParseSchedule(first.text, first.file, EnvironmentOf(first.schedule.campaign())));
  RETURN_IF_ERROR(tester.Prepare(parsed.settings));
  ReplaySettings settings;
  AddSchedule(first, parsed, tester.project().workloads()[0], Project(), settings);
  return settings;
}

}  // namespace try_
