#include "engine/schedule.h"

#include <google/protobuf/text_format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "engine/saved_text.h"
#include "engine/schedule.pb.h"
#include "engine/text_errors.h"

namespace engine {
namespace {

using google::protobuf::TextFormat;

constexpr uint32_t kScheduleVersion = 2;

ScheduleProto::Step StepToProto(const PathEntry& entry) {
  ScheduleProto::Step step;
  step.set_label(entry.step);
  for (const Choice& choice : entry.choices) {
    ScheduleProto::Choice& out = *step.add_choice();
    out.set_point(choice.point);
    out.set_label(choice.label);
    out.set_picked(choice.picked);
    out.set_options(choice.options);
    out.set_meaning(choice.meaning);
  }
  if (entry.crash_point.ordinal != 0) {
    step.mutable_crash()->set_ordinal(entry.crash_point.ordinal);
    step.mutable_crash()->set_label(entry.crash_point.label);
  }
  return step;
}

ScheduleProto ScheduleToProto(const Schedule& schedule) {
  ScheduleProto proto;
  proto.set_version(kScheduleVersion);
  proto.set_scenario(schedule.scenario);
  proto.set_scenario_sha256(schedule.scenario_sha256);
  proto.set_design(schedule.design);
  for (const std::string& line : schedule.scenario_lines) proto.add_scenario_line(line);
  for (const auto& [name, value] : schedule.options) {
    ScheduleProto::Option& option = *proto.add_option();
    option.set_name(name);
    option.set_value(value);
  }
  if (!schedule.violates.empty()) proto.set_violates(schedule.violates);
  proto.set_initial(schedule.path.initial);
  for (const PathEntry& entry : schedule.path.entries) *proto.add_step() = StepToProto(entry);
  proto.set_step_count(static_cast<uint32_t>(proto.step_size()));
  return proto;
}

// Prints each top-level field on one line, so that schedules are easy to diff and grep.
std::string PrintOneFieldPerLine(const ScheduleProto& proto) {
  TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  proto.GetReflection()->ListFields(proto, &fields);
  std::string text, value;
  for (const auto* field : fields) {
    const int count = field->is_repeated() ? proto.GetReflection()->FieldSize(proto, field) : 1;
    const bool nested = field->message_type() != nullptr;
    for (int i = 0; i < count; ++i) {
      printer.PrintFieldValueToString(proto, field, field->is_repeated() ? i : -1, &value);
      absl::StrAppend(&text, field->name(), nested ? " { " : ": ", value, nested ? "}\n" : "\n");
    }
  }
  return text;
}

bool IsHex(absl::string_view text, size_t digits) {
  return text.size() == digits && text.find_first_not_of("0123456789abcdef") == text.npos;
}

// Returns the 1-based line of a top-level field, or 1 if the parser did not record one.
size_t FieldLine(const TextFormat::ParseInfoTree& locations, const char* name, int index = -1) {
  const auto* field = ScheduleProto::descriptor()->FindFieldByName(name);
  return static_cast<size_t>(std::max(locations.GetLocation(field, index).line, 0)) + 1;
}

// Validates `step`, which starts at `line`, and appends it to `read`.
absl::Status ReadStep(const ScheduleProto::Step& step, size_t line, ScheduleFile& read) {
  read.entry_lines.push_back(line);
  PathEntry& entry = read.schedule.path.entries.emplace_back();
  if (!step.has_label()) return read.Expected(line, "a step label");
  entry.step = step.label();
  for (const ScheduleProto::Choice& choice : step.choice()) {
    if (choice.picked() == 0 || choice.picked() >= choice.options()) {
      return read.Expected(line, absl::StrCat("0 < picked < options at point ", choice.point()));
    }
    if (!entry.choices.empty() && entry.choices.back().point >= choice.point()) {
      return read.Expected(line, "choices in increasing order of point");
    }
    entry.choices.push_back(
        {choice.point(), choice.label(), choice.picked(), choice.options(), choice.meaning()});
  }
  if (step.has_crash() && step.crash().ordinal() == 0) {
    return read.Expected(line, "a crash ordinal of at least 1");
  }
  entry.crash_point = {step.crash().ordinal(), step.crash().label()};
  return absl::OkStatus();
}

// Validates the fields of `proto` and copies them, with their line numbers, into `read`.
absl::Status ReadFields(const ScheduleProto& proto, const TextFormat::ParseInfoTree& locations,
                        ScheduleFile& read) {
  if (!proto.has_scenario()) return read.Expected(1, "a scenario field");
  if (!proto.has_design()) return read.Expected(1, "a design field");
  if (!IsHex(proto.scenario_sha256(), 64)) {
    return read.Expected(FieldLine(locations, "scenario_sha256"),
                         "a scenario_sha256 of 64 hex digits");
  }
  read.schedule.scenario = proto.scenario();
  read.schedule.scenario_sha256 = proto.scenario_sha256();
  read.schedule.design = proto.design();
  read.schedule.scenario_lines.assign(proto.scenario_line().begin(), proto.scenario_line().end());
  read.schedule.violates = proto.violates();
  read.schedule.path.initial = proto.initial();
  read.scenario_line = FieldLine(locations, "scenario");
  read.design_line = FieldLine(locations, "design");
  read.violates_line = proto.has_violates() ? FieldLine(locations, "violates") : 0;
  read.initial_line = FieldLine(locations, "initial");
  for (int i = 0; i < proto.option_size(); ++i) {
    read.schedule.options.emplace_back(proto.option(i).name(), proto.option(i).value());
    read.option_lines.push_back(FieldLine(locations, "option", i));
  }
  for (int i = 0; i < proto.step_size(); ++i) {
    RETURN_IF_ERROR(ReadStep(proto.step(i), FieldLine(locations, "step", i), read));
  }
  return absl::OkStatus();
}

// Formats `text` as a single-line ASCII comment.
std::string AsComment(absl::string_view text) {
  std::string comment = absl::StrCat("# ", text);
  for (char& c : comment) {
    if (c < ' ' || c > '~') c = '?';
  }
  return comment;
}

}  // namespace

std::string FormatSchedule(const Schedule& schedule, const std::vector<std::string>& comments) {
  std::string text;
  for (const std::string& comment : comments) absl::StrAppend(&text, AsComment(comment), "\n");
  return text + PrintOneFieldPerLine(ScheduleToProto(schedule));
}

absl::StatusOr<ScheduleFile> ParseSchedule(absl::string_view text, absl::string_view file) {
  ScheduleFile read;
  read.file = std::string(file);
  if (text.size() > kScheduleBytesMax) {
    return read.Expected(1, absl::StrCat("at most ", kScheduleBytesMax, " bytes"));
  }
  const std::string plain = PlainText(text);
  text = plain;
  const std::string version = absl::StrCat("schedule version ", kScheduleVersion);
  if (absl::StartsWith(text, "stopgap schedule 1")) {
    return read.Expected(1, version + ", got the obsolete version 1; record the schedule again");
  }
  ScheduleProto proto;
  TextFormat::ParseInfoTree locations;
  const absl::Status parsed = ParseTextProto(text, file, proto, locations);
  // A different version or a truncated line explains a syntax error, so those are reported first.
  if (proto.has_version() && proto.version() != kScheduleVersion) {
    return read.Expected(FieldLine(locations, "version"),
                         absl::StrCat(version, ", got ", proto.version()));
  }
  const size_t last_line = static_cast<size_t>(LineAt(text, text.size()));
  if (!parsed.ok() && proto.has_version() && !absl::StrContains(text, "step_count:") &&
      !absl::EndsWith(text, "\n")) {
    return read.Expected(last_line, "step_count: the file is truncated");
  }
  RETURN_IF_ERROR(parsed);
  if (!proto.has_version()) return read.Expected(1, version);
  if (!proto.has_step_count()) return read.Expected(last_line, "step_count: the file is truncated");
  if (proto.step_count() != static_cast<uint32_t>(proto.step_size())) {
    return read.Expected(
        FieldLine(locations, "step_count"),
        absl::StrCat("step_count ", proto.step_size(), ", got ", proto.step_count()));
  }
  RETURN_IF_ERROR(ReadFields(proto, locations, read));
  return read;
}

absl::Status ScheduleFile::Expected(size_t line, absl::string_view what) const {
  return absl::InvalidArgumentError(absl::StrCat(file, ":", line, ": expected ", what));
}

absl::StatusOr<ScheduleFile> LoadSchedule(const std::string& file) {
  const auto not_one = [&](absl::string_view why) {
    return absl::InvalidArgumentError(absl::StrCat(file, ": expected a schedule, and ", why));
  };
  std::error_code error;
  const std::filesystem::file_status about = std::filesystem::status(file, error);
  if (about.type() == std::filesystem::file_type::not_found) {
    return not_one("there is no such file");
  }
  if (std::filesystem::is_directory(about)) return not_one("this is a directory");
  std::ifstream stream(file, std::ios::binary);
  if (!stream) return not_one("this file cannot be read");
  // A device may be endless, so read at most one byte more than the limit.
  std::string text(kScheduleBytesMax + 1, '\0');
  stream.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<size_t>(stream.gcount()));
  if (text.empty()) return not_one("this file is empty");
  return ParseSchedule(text, file);
}

std::optional<std::string> ScenarioChange(const Schedule& schedule, absl::string_view sha256_now) {
  if (schedule.scenario_sha256 == sha256_now) return std::nullopt;
  return absl::StrCat(
      "scenario ", schedule.scenario, " has changed since this was recorded: sha256 ",
      schedule.scenario_sha256.substr(0, 12), " then, ", sha256_now.substr(0, 12), " now");
}

}  // namespace engine
