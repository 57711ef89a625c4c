#include "try/results/schedule_file.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/check.h"
#include "base/command.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "engine/saved_text.h"
#include "engine/text_errors.h"
#include "google/protobuf/text_format.h"
#include "google/protobuf/util/field_mask_util.h"
#include "try/config/campaign.h"
#include "try/oracles/rules/rules.h"
#include "try/search/schedule.h"
#include "try/search/schedule_v1.h"

namespace try_ {
namespace {

using google::protobuf::TextFormat;
using schedule::Schedule;

constexpr uint32_t kVersionOfSchedules = 2;

// See: https://protobuf.dev/reference/protobuf/textformat-spec/#header
std::string ScheduleHeader() {
  return absl::StrCat("# proto-file: ", Schedule::descriptor()->file()->name(),
                      "\n# proto-message: ", Schedule::descriptor()->full_name(), "\n");
}

bool HasScheduleHeader(const std::string& text) {
  const auto without_blanks = [](const std::string& lines) {
    return absl::StrReplaceAll(lines, {{" ", ""}, {"\t", ""}});
  };
  return without_blanks(text).starts_with(without_blanks(ScheduleHeader()));
}

std::string PrintFields(const google::protobuf::Message& schedule) {
  std::string text;
  const bool is_printed = TextFormat::PrintToString(schedule, &text);
  STOPGAP_CHECK(is_printed, "a schedule cannot be printed");
  return text;
}

// Returns the value of Schedule.sha256, which does not depend on the layout of a file.
std::string ScheduleDigest(auto schedule) {
  schedule.clear_sha256();
  return base::Sha256Hex(PrintFields(schedule));
}

std::string PrintWithDigest(Schedule schedule) {
  schedule.set_version(kVersionOfSchedules);
  schedule.set_sha256(ScheduleDigest(schedule));
  return ScheduleHeader() + PrintFields(schedule);
}

using StringEdit = absl::FunctionRef<std::string(const config::Field&, const std::string&)>;

// Replaces each string in `message` and in the messages within it.
void EditStrings(google::protobuf::Message& message, StringEdit edit) {
  const auto& access = *message.GetReflection();
  std::vector<const config::Field*> fields;
  access.ListFields(message, &fields);
  for (const config::Field* field : fields) {
    const bool is_string = field->cpp_type() == config::Field::CPPTYPE_STRING;
    const bool is_message = field->cpp_type() == config::Field::CPPTYPE_MESSAGE;
    if (!field->is_repeated()) {
      if (is_message) EditStrings(*access.MutableMessage(&message, field), edit);
      if (is_string)
        access.SetString(&message, field, edit(*field, access.GetString(message, field)));
      continue;
    }
    for (int at = 0; at < access.FieldSize(message, field); ++at) {
      if (is_message) EditStrings(*access.MutableRepeatedMessage(&message, field, at), edit);
      if (!is_string) continue;
      const std::string edited = edit(*field, access.GetRepeatedString(message, field, at));
      access.SetRepeatedString(&message, field, at, edited);
    }
  }
}

// Reports print these fields whole, so that they are redacted again. The finding keeps its
// placeholders.
void ExpandNames(const Environment& environment, schedule::Run& run) {
  const auto expand = [&](const config::Field& field, const std::string& text) {
    const bool is_name = IsOneOf(field.name(), {"namespace", "name", "known_names", "subresource",
                                                "pod", "container", "kind", "group"});
    return is_name ? environment.Expand(text) : text;
  };
  EditStrings(run, expand);
}

absl::Status ErrorAtLine(const std::string& file, int line, absl::string_view problem) {
  return base::UsageError(file, ":", line, ": ", problem);
}

// Returns the line of the element of a field, or else the first. `tree` may be null.
int LineOf(const TextFormat::ParseInfoTree* tree, const google::protobuf::Descriptor& type,
           int number, int index) {
  const config::Field* field = type.FindFieldByNumber(number);
  return tree == nullptr ? 1 : std::max(tree->GetLocation(field, index).line, 0) + 1;
}

// The fields of a file, in the form of the current version.
struct Parsed {
  Schedule schedule;
  bool is_edited = false;
  const google::protobuf::Descriptor* type = Schedule::descriptor();  // As it is written.
};

absl::Status CheckRunOf(const Parsed& parsed, const std::string& file,
                        const TextFormat::ParseInfoTree& locations) {
  const Schedule& schedule = parsed.schedule;
  if (!schedule.has_run()) return ErrorAtLine(file, 1, "expected a run");
  const size_t steps = config::ChangesOf(schedule.campaign()).size();
  const config::Field* run = parsed.type->FindFieldByNumber(Schedule::kRunFieldNumber);
  for (int at = 0; at < schedule.run().faults_size(); ++at) {
    const absl::Status status = CheckScheduledFault(schedule.run(), at, steps);
    if (status.ok()) continue;
    const int line = run->is_repeated()
                         ? LineOf(&locations, *parsed.type, run->number(), 0)
                         : LineOf(locations.GetTreeForNested(run, -1), *run->message_type(),
                                  schedule::Run::kFaultsFieldNumber, at);
    return ErrorAtLine(file, line, status.message());
  }
  return absl::OkStatus();
}

absl::Status CheckTriggers(const Parsed& parsed, const std::string& file,
                           const TextFormat::ParseInfoTree& locations) {
  for (int at = 0; at < parsed.schedule.triggers_size(); ++at) {
    const schedule::Trigger& trigger = parsed.schedule.triggers(at);
    const int line = LineOf(&locations, *parsed.type, Schedule::kTriggersFieldNumber, at);
    if (!trigger.has_run()) return ErrorAtLine(file, line, "expected a run");
    for (int fault = 0; fault < trigger.run().faults_size(); ++fault) {
      const absl::Status status = CheckScheduledFault(trigger.run(), fault, trigger.steps_size());
      if (!status.ok()) return ErrorAtLine(file, line, status.message());
    }
  }
  return absl::OkStatus();
}

// Gives the schedule the cheapest history for each key, apart from the key of its own history.
void SetTriggers(const reports::ShardFinding& finding, Schedule& schedule) {
  std::map<std::string, const reports::ShardFinding::Trigger*> cheapest;
  for (const reports::ShardFinding::Trigger& one : finding.triggers()) {
    if (one.key() == finding.triggers(0).key()) continue;
    const auto*& known = cheapest[one.key()];
    if (known == nullptr || absl::c_lexicographical_compare(one.cost(), known->cost()))
      known = &one;
  }
  schedule.clear_triggers();
  for (const auto& [key, one] : cheapest) {
    schedule::Trigger& trigger = *schedule.add_triggers();
    // A replay rejects an empty trigger, whereas it would not miss an absent one.
    TextFormat::ParseInfoTree locations;
    if (schedule.version() == kVersionOfSchedules) {
      if (!engine::ParseTextProto(one->schedule(), "", trigger, locations).ok()) trigger.Clear();
    } else if (schedule_v1::Trigger old;
               engine::ParseTextProto(one->schedule(), "", old, locations).ok()) {
      trigger = Converted(old);
    }
  }
}

// Returns the version that a text declares. A later format may have fields that this one lacks.
uint32_t VersionIn(const std::string& text) {
  uint32_t version = 1;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    if (absl::ConsumePrefix(&line, "version:") && absl::SimpleAtoi(line, &version)) return version;
  }
  return 1;
}

// Parses the fields of either version, and validates nothing.
absl::StatusOr<Parsed> ParseFields(const std::string& text, const std::string& file,
                                   TextFormat::ParseInfoTree& locations) {
  if (VersionIn(text) == kVersionOfSchedules) {
    Schedule schedule;
    RETURN_IF_ERROR(engine::ParseTextProto(text, file, schedule, locations));
    return Parsed{schedule, schedule.sha256() != ScheduleDigest(schedule)};
  }
  schedule_v1::Schedule old;
  RETURN_IF_ERROR(engine::ParseTextProto(text, file, old, locations));
  return Parsed{Converted(old), old.sha256() != ScheduleDigest(old), old.GetDescriptor()};
}

// Removes the values of a rule's key that are no longer defined, and so match no difference.
// Returns whether the key has lost all of its values.
bool DropUndefinedValues(int number, google::protobuf::RepeatedPtrField<std::string>& values) {
  if (values.empty()) return false;
  const std::vector<std::string> defined =
      config::ChoicesOf(*config::Match::descriptor()->FindFieldByNumber(number));
  const auto is_gone = [&](const std::string& one) { return !absl::c_linear_search(defined, one); };
  values.erase(std::remove_if(values.begin(), values.end(), is_gone), values.end());
  return values.empty();
}

// A schedule contains the project's rules as they were when it was saved.
void UpgradeRules(config::Campaign& campaign) {
  for (int at = campaign.rules_size(); at-- > 0;) {
    config::Match& match = *campaign.mutable_rules(at)->mutable_match();
    if (DropUndefinedValues(config::Match::kCheckFieldNumber, *match.mutable_check()) ||
        DropUndefinedValues(config::Match::kWhenFieldNumber, *match.mutable_when()))
      campaign.mutable_rules()->DeleteSubrange(at, 1);
  }
}

absl::StatusOr<Parsed> ParseWithLocations(const std::string& saved, const std::string& file,
                                          TextFormat::ParseInfoTree& locations) {
  const std::string text = engine::PlainText(saved);
  if (!HasScheduleHeader(text)) {
    return ErrorAtLine(file, 1,
                       absl::StrCat("expected the two header lines of a schedule of `try`; see ",
                                    Schedule::descriptor()->file()->name()));
  }
  if (const uint32_t version = VersionIn(text); version < 1 || version > kVersionOfSchedules) {
    return base::UsageError(file, ": expected schedule version 1 or ", kVersionOfSchedules,
                            ", got ", version, "; replay it with the Stopgap that has saved it");
  }
  // A truncated line would explain a syntax error, so it is reported first.
  const int last_line = engine::LineAt(text, text.size());
  absl::Status truncated = ErrorAtLine(file, last_line, "expected sha256: the file is truncated");
  if (!absl::StrContains(text, "sha256")) return truncated;
  ASSIGN_OR_RETURN(Parsed parsed, ParseFields(text, file, locations));
  const Schedule& schedule = parsed.schedule;
  if (schedule.sha256().empty()) return truncated;
  RETURN_IF_ERROR(CheckTriggers(parsed, file, locations));
  const bool is_regression =
      !schedule.has_campaign() && !schedule.has_run() && !schedule.triggers().empty();
  if (is_regression) return parsed;
  if (!schedule.has_campaign()) return ErrorAtLine(file, 1, "expected a campaign");
  RETURN_IF_ERROR(CheckRunOf(parsed, file, locations));
  return parsed;
}

// `prepare` edits the settings before they are validated.
absl::StatusOr<ScheduleFile> ParseAndValidate(const std::string& text, const std::string& file,
                                              const Environment& environment,
                                              absl::FunctionRef<void(config::Campaign&)> prepare) {
  TextFormat::ParseInfoTree locations;
  ASSIGN_OR_RETURN(Parsed parsed, ParseWithLocations(text, file, locations));
  Schedule& schedule = parsed.schedule;
  if (!schedule.has_campaign()) return ErrorAtLine(file, 1, "expected a campaign");
  UpgradeRules(*schedule.mutable_campaign());
  prepare(*schedule.mutable_campaign());
  ExpandNames(environment, *schedule.mutable_run());
  const TextFormat::ParseInfoTree* campaign_locations = locations.GetTreeForNested(
      parsed.type->FindFieldByNumber(Schedule::kCampaignFieldNumber), -1);
  STOPGAP_CHECK(campaign_locations != nullptr, "the parser has not located the campaign");
  ASSIGN_OR_RETURN(config::File settings,
                   config::FromTextFormat(schedule.campaign(), file, *campaign_locations));
  return ScheduleFile{std::move(schedule), std::move(settings), parsed.is_edited};
}

bool IsAlphanumericOr(absl::string_view others, const std::string& word) {
  return absl::c_all_of(
      word, [&](char c) { return absl::ascii_isalnum(c) || absl::StrContains(others, c); });
}

// Quotes a word for a shell, which then expands only the variables that `campaign` inherits.
std::string ShellWord(const std::string& word, const config::Campaign& campaign) {
  if (!word.empty() && IsAlphanumericOr("/._-+=:,@%", word)) return word;
  std::string quoted;
  for (const char c : word) {
    if (absl::ascii_iscntrl(c) || c == '`') {  // It could hide text on a terminal or in Markdown.
      absl::StrAppendFormat(&quoted, R"('$'\%03o'')", c);
    } else {
      quoted += c == '\'' ? R"('\'')" : std::string(1, c);
    }
  }
  std::vector<std::pair<std::string, std::string>> variables;
  for (const std::string& name : campaign.env()) {
    if (IsAlphanumericOr("_", name))
      variables.emplace_back("${" + name + "}", "'\"${" + name + "}\"'");
  }
  return absl::StrCat("'", absl::StrReplaceAll(quoted, variables), "'");
}

}  // namespace

std::string FormatSchedule(Schedule schedule, const Environment& environment) {
  EditStrings(schedule, [&](const config::Field&, const std::string& text) {
    return environment.Redact(text);
  });
  return PrintWithDigest(std::move(schedule));
}

schedule::Trigger RedactedTrigger(schedule::Trigger trigger, const config::Campaign& workload) {
  const Environment environment({workload.env().begin(), workload.env().end()});
  EditStrings(trigger, [&](const config::Field&, const std::string& text) {
    return environment.Redact(text);
  });
  return trigger;
}

schedule::Trigger ExpandedTrigger(schedule::Trigger trigger, const config::Campaign& workload) {
  const Environment environment({workload.env().begin(), workload.env().end()});
  ExpandNames(environment, *trigger.mutable_run());
  return trigger;
}

void HideSecrets(const Environment& redactor, schedule::Run& run) {
  const auto hide = [&](const config::Field& field, const std::string& text) {
    return IsOneOf(field.name(), {"subresource", "path", "field", "word"}) ? redactor.Redact(text)
                                                                           : text;
  };
  EditStrings(run, hide);
}

void RemoveKnownBugs(config::Campaign& campaign) {
  for (int at = campaign.rules_size(); at-- > 0;) {
    const config::Rule& rule = campaign.rules(at);
    if (IsForKnownBug(rule) && ActionOf(rule) == Action::kIgnore)
      campaign.mutable_rules()->DeleteSubrange(at, 1);
  }
}

void AddFindingToSchedule(reports::CauseReport& finding) {
  using google::protobuf::util::FieldMaskUtil;
  TextFormat::ParseInfoTree locations;
  if (finding.schedule().empty()) return;
  absl::StatusOr<Parsed> parsed = ParseFields(finding.schedule(), "", locations);
  if (!parsed.ok()) return;
  Schedule& schedule = parsed->schedule;

  google::protobuf::FieldMask description;
  FieldMaskUtil::FromString(
      "title,id,severity,property,expected,actual,differences,injected_faults,faults,"
      "logged_error,where",
      &description);
  schedule.clear_finding();
  FieldMaskUtil::MergeMessageTo(finding, description, {}, schedule.mutable_finding());
  SetTriggers(finding.shard(), schedule);
  finding.set_schedule(PrintWithDigest(std::move(schedule)));
}

absl::StatusOr<ScheduleFile> ParseSchedule(const std::string& text, const std::string& file,
                                           const Environment& environment) {
  const auto expand = [&](const config::Field& field, const std::string& value) {
    return config::SettingOf(field).json() ? environment.ExpandJson(value)
                                           : environment.Expand(value);
  };
  return ParseAndValidate(text, file, environment,
                          [&](config::Campaign& campaign) { EditStrings(campaign, expand); });
}

absl::StatusOr<ScheduleFile> ParseUntrustedSchedule(
    const std::string& text, const std::string& file, const Environment& environment,
    absl::FunctionRef<bool(const config::Field&)> is_harmless) {
  return ParseAndValidate(text, file, environment, [&](config::Campaign& campaign) {
    Texts with_placeholder;
    for (const auto& [key, value] : config::SettingsOf(campaign)) {
      if (environment.Expand(value) != value) with_placeholder.insert(key);
    }
    for (const config::Field* field : config::FieldsOf(*config::Campaign::descriptor())) {
      if (!is_harmless(*field) || with_placeholder.contains(config::KeyOf(*field)))
        config::Campaign::GetReflection()->ClearField(&campaign, field);
    }
    campaign.clear_name();
  });
}

absl::StatusOr<Schedule> ParseAsWritten(const std::string& text, const std::string& file) {
  TextFormat::ParseInfoTree locations;
  ASSIGN_OR_RETURN(Parsed parsed, ParseWithLocations(text, file, locations));
  return std::move(parsed.schedule);
}

std::string ReplayArgumentsIn(const std::string& text) {
  TextFormat::ParseInfoTree locations;
  const absl::StatusOr<Parsed> parsed = ParseFields(text, "", locations);
  return parsed.ok() ? ReplayArgumentsOf(parsed->schedule) : "";
}

std::string ReplayArgumentsOf(const Schedule& schedule) {
  const schedule::Arguments& arguments = schedule.arguments();
  std::string line;
  const auto add = [&](const char* flag, const std::string& value) {
    absl::StrAppend(&line, " ", flag, ShellWord(value, schedule.campaign()));
  };
  if (!arguments.config().empty()) add("--config=", arguments.config());
  if (!arguments.example().empty()) add("--example=", arguments.example());
  for (const std::string& path : arguments.crds()) add("--crds=", path);
  for (const std::string& path : arguments.apply()) add("--apply=", path);
  for (const std::string& entry : arguments.env()) add("--env=", entry);
  if (!arguments.command().empty()) line += " --";
  for (const std::string& word : arguments.command()) add("", word);
  return line;
}

}  // namespace try_
