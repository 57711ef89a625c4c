#include "reports/render/terminal.h"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "model/passes/writes.h"
#include "model/properties/properties.h"
#include "reports/tables/coverage.h"
#include "reports/difference.h"
#include "reports/summarize.h"
#include "reports/render/timeline.h"

namespace reports {
namespace {

// Every cause in a few lines, so that all fit a screen.
std::string ListOfCauses(const GateReport& report) {
  if (report.causes().empty()) return "";
  std::string text =
      absl::StrCat("\n", report.causes_size(),
                   report.causes_size() == 1 ? " thing is" : " things are", " wrong:\n");
  for (const CauseReport& cause : report.causes()) {
    absl::StrAppend(&text, absl::StrFormat("%4d  %s\n", cause.number(), cause.title()));
    // The words of the check say more, where there is room for them.
    constexpr int kInWordsMax = 5;
    if (report.causes_size() <= kInWordsMax)
      absl::StrAppend(&text, "      ", cause.instead(), "\n");
    if (cause.has_last_good() && !cause.last_good().both().source().empty()) {
      absl::StrAppend(&text, "      no longer as in the last good build after ",
                      PlaceText(cause.last_good().both()), "\n");
    } else if (!cause.where().empty() && !cause.where(0).source().empty()) {
      absl::StrAppend(&text, "      ", PlaceText(cause.where(0)), "\n");
    }
    absl::StrAppend(&text, "      ", NumberOfFaults(cause.faults()), ", ", cause.steps(),
                    cause.steps() == 1 ? " step, in " : " steps, in ", cause.seen_in_size(), " of ",
                    report.scenarios_size(), " scenarios");
    if (!cause.replay().empty()) absl::StrAppend(&text, "  ", cause.replay());
    text += "\n";
  }
  return text + "\n";
}

// The last line, which is all that some read: what the gate comes to, and what it says nothing of.
std::string VerdictLine(const GateReport& report) {
  int unreadable = 0, failed = 0, cut = 0;
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (!scenario.error().empty()) {
      ++failed;
    } else {
      unreadable += scenario.verdict() == kUnreadable ? 1 : 0;
      cut += scenario.verdict() == kUndecided ? 1 : 0;
    }
  }
  const std::string of_all = absl::StrCat(
      " of ", report.scenarios_size(), report.scenarios_size() == 1 ? " scenario" : " scenarios");
  std::string line = absl::StrCat("verdict: ", report.verdict());
  if (report.verdict() == kStale) {
    line += ": every window is readable, and a document says something else than was seen";
  }
  if (unreadable > 0) absl::StrAppend(&line, " in ", unreadable, of_all);
  if (failed > 0)
    absl::StrAppend(
        &line, "; ", failed, of_all,
        report.interrupted() ? " were not explored when the run was stopped" : " could not be run");
  if (!report.missing_parts().empty()) {
    absl::StrAppend(&line, "; nothing is known of part ",
                    absl::StrJoin(report.missing_parts(), " and "));
  }
  if (cut > 0) {
    absl::StrAppend(&line, "; ", report.quick() ? "the quick limit" : "a limit", " cut ", cut,
                    of_all, " short, and nothing is claimed about the rest of ",
                    cut == 1 ? "it" : "them");
  }
  return line + "\n";
}

// Which scenarios were explored for any number of faults, and what keeps the others from it.
std::string WhatIsClosed(const GateReport& report) {
  int closed = 0;
  std::string open;
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (scenario.verdict() != kUndecided) {
      closed += scenario.verdict() == kReadable ? 1 : 0;
    } else if (scenario.error().empty()) {
      absl::StrAppend(&open, "  ", scenario.scenario(), " does not close at ", scenario.states(),
                      " states: ", scenario.grows(), "\n");
    }
  }
  return absl::StrCat("closed: ", closed, " of ", report.scenarios_size(),
                      " hold for any number of faults\n", open);
}

}  // namespace

std::string PlaceText(const PlaceReport& place) {
  if (place.source().empty()) return place.what();
  return absl::StrCat(place.what(), ": ", place.source(),
                      place.function().empty() ? "" : absl::StrCat(", ", place.function()));
}

std::string NumberOfFaults(uint32_t faults) {
  if (faults == 0) return "no fault";
  return absl::StrCat(faults, faults == 1 ? " fault" : " faults");
}

std::string SeenIn(const CauseReport& cause) {
  constexpr int kNamed = 4;
  std::vector<std::string> named(cause.seen_in().begin(), cause.seen_in().end());
  const size_t more = named.size() - std::min<size_t>(named.size(), kNamed);
  named.resize(named.size() - more);
  const char* one = cause.scenario().empty() ? " way: " : " scenario: ";
  const char* many = cause.scenario().empty() ? " ways: " : " scenarios: ";
  return absl::StrCat(cause.seen_in_size(), cause.seen_in_size() == 1 ? one : many,
                      absl::StrJoin(named, ", "), more == 0 ? "" : ", ...");
}

std::string TerminalHeading() {
  return absl::StrFormat("%-9s  %-35s  %6s  %8s  %8s  %9s  %8s  %s\n", "family", "scenario",
                         "writes", "stops", "states", "passes", "recovery", "verdict");
}

std::string TerminalLine(const ScenarioReport& scenario) {
  if (!scenario.error().empty()) {
    return absl::StrFormat("%-9s  %-35s  could not be run: %s\n", scenario.family(),
                           scenario.scenario(), scenario.error());
  }
  return absl::StrFormat("%-9s  %-35s  %6d  %8d  %8d  %9d  %8d  %s, %s\n", scenario.family(),
                         scenario.scenario(), scenario.durable_writes(), scenario.stops(),
                         scenario.states(), scenario.passes(), scenario.longest_recovery_steps(),
                         scenario.verdict(), scenario.covers());
}

std::string TerminalUnreached(const ScenarioReport& scenario) {
  std::string text;
  for (const std::string& goal : scenario.unreached()) {
    const std::optional<model::Write> write = model::WriteByName(goal);
    const absl::string_view title = write ? model::InfoOf(*write).title : absl::string_view();
    absl::StrAppend(&text, "UNREACHED ", scenario.scenario(), ": \"", goal, "\"",
                    title.empty() ? "" : absl::StrCat(" (", title, ")"),
                    scenario.verdict() == kUndecided ? " was not reached before the limit\n"
                                                     : " was to be reached and never was\n");
  }
  return text;
}

std::string TerminalCause(const CauseReport& cause, const std::string& program) {
  constexpr size_t kHeading = 13;
  constexpr size_t kColumns = 120;
  std::string text = absl::StrCat("BROKEN ", cause.number(), "  ", cause.title(), "\n");
  const auto add = [&](absl::string_view heading, const std::string& words) {
    if (words.empty()) return;
    for (const std::string& line : Wrapped(words, kColumns - kHeading)) {
      absl::StrAppend(&text, heading, std::string(kHeading - heading.size(), ' '), line, "\n");
      heading = "";
    }
  };
  add("must hold", cause.must_hold());
  add("instead", cause.instead());
  absl::string_view heading = "where";
  for (const PlaceReport& place : cause.where()) {
    add(heading, PlaceText(place));
    heading = "";
  }
  if (cause.has_last_good()) add("last good", DifferenceText(cause.last_good()));
  add("needs", cause.needs().empty() ? "nothing to go wrong"
                                     : absl::StrCat(NumberOfFaults(cause.faults()), ": ",
                                                    absl::StrJoin(cause.needs(), "; ")));
  add("risk", cause.risk());
  add("seen in", SeenIn(cause));
  if (!cause.also_breaks().empty()) add("also breaks", absl::StrJoin(cause.also_breaks(), ", "));
  absl::StrAppend(&text, "\n", TimelineText(cause.timeline()), "\n");
  if (cause.replay().empty()) {
    add("look", "its schedule could not be saved; it follows");
    absl::StrAppend(&text, cause.schedule(), "\n");
  } else {
    add("look",
        absl::StrCat(cause.replay(), " --step ", cause.steps() == 0 ? 0 : cause.steps() - 1));
  }
  add("meaning", absl::StrCat(program, " explain ", cause.property()));
  return text + "\n";
}

std::string TerminalCauses(const GateReport& report, const std::string& program) {
  // More of them are in the list only: the first ones have to be mended first anyway.
  constexpr int kToldMax = 3;
  std::string text;
  for (const CauseReport& cause : report.causes()) {
    if (static_cast<int>(cause.number()) > kToldMax) break;
    absl::StrAppend(&text, TerminalCause(cause, program));
  }
  return text;
}

std::string TerminalSummary(const GateReport& report) {
  uint64_t stops = 0, states = 0, passes = 0, write_faults = 0;
  for (const ScenarioReport& scenario : report.scenarios()) {
    stops += scenario.stops();
    states += scenario.states();
    passes += scenario.passes();
    write_faults += scenario.write_faults();
  }
  std::string text =
      absl::StrCat("\n", report.scenarios_size(),
                   report.scenarios_size() == 1 ? " scenario: " : " scenarios: ", stops, " stops, ",
                   write_faults, " other fates, ", states, " states, ", passes, " passes\n");
  int held = 0;
  for (const PropertyReport& property : report.properties())
    held += property.premises() > 0 ? 1 : 0;
  absl::StrAppend(&text, "properties: ", held, " of ", report.properties_size(),
                  " had something to check\n");
  if (report.has_coverage()) {
    absl::StrAppend(&text, "reached: ", CoverageSummary(report.coverage()), "\n");
    for (const std::string& problem : report.coverage().problems()) {
      absl::StrAppend(&text, "UNREACHED: ", problem, "\n");
    }
  }
  for (const std::string& problem : report.record_problems()) {
    absl::StrAppend(&text, "RECORD: ", problem, "\n");
  }
  if (report.vacuous_size() > 0) {
    absl::StrAppend(&text, "VACUOUS: nothing ever had to be checked for ",
                    absl::StrJoin(report.vacuous(), ", "), "\n");
  }
  if (report.has_canary()) {
    const CanaryReport& canary = report.canary();
    const char* came = canary.caught() ? " was caught with " : " was NOT caught with ";
    if (canary.absent()) came = " was NOT planted, for want of the scenario, to be caught with ";
    absl::StrAppend(&text, "canary: ", canary.mutant(), " in ", canary.scenario(), came,
                    canary.property(), "\n");
  }
  int hold = 0;
  for (const KeptReport& kept : report.kept()) {
    hold += kept.verdict() == "holds" ? 1 : 0;
    if (kept.verdict() == "holds") continue;
    absl::StrAppend(&text, kept.verdict() == "broken" ? "BROKEN AGAIN: " : "STALE: ", kept.file(),
                    ": ", kept.text(), "\n");
  }
  if (!report.kept().empty()) {
    absl::StrAppend(&text, "kept: ", hold, " of ", report.kept_size(),
                    " runs that once showed a mistake hold\n");
  }
  for (const std::string& stale : report.stale()) absl::StrAppend(&text, "STALE: ", stale, "\n");
  if (report.quick()) {
    absl::StrAppend(
        &text,
        "quick: a lower bound of faults, compared with no table; only a whole gate says "
        "what is reached\n");
  }
  if (report.closed()) absl::StrAppend(&text, WhatIsClosed(report));
  absl::StrAppend(&text, ListOfCauses(report), VerdictLine(report));
  return text;
}

std::string ToJson(const google::protobuf::Message& report) {
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = true;
  options.always_print_primitive_fields = true;
  options.preserve_proto_field_names = true;
  std::string json;
  (void)google::protobuf::util::MessageToJsonString(report, &json, options);
  return json;
}

namespace {

// The version of a report that a newer or older build wrote, said by name: the rest of it may not
// even be of this form. 0: it has none.
uint32_t VersionIn(const std::string& json) {
  google::protobuf::Struct any;
  if (!google::protobuf::util::JsonStringToMessage(json, &any).ok()) return 0;
  const auto found = any.fields().find("version");
  return found == any.fields().end() ? 0 : static_cast<uint32_t>(found->second.number_value());
}

template <class Report>
absl::StatusOr<Report> ReportOf(const std::string& json) {
  Report report;
  const google::protobuf::util::Status read =
      google::protobuf::util::JsonStringToMessage(json, &report);
  if (read.ok() && report.version() == kReportVersion) return report;
  if (const uint32_t version = VersionIn(json); version != kReportVersion && version != 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "it is a report of version ", version, ", and this build reads version ", kReportVersion));
  }
  if (read.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("it names no version, and this build reads version ", kReportVersion));
  }
  // The reader goes on to show the place, bytes and all.
  const absl::string_view said(read.message().data(), read.message().size());
  return absl::InvalidArgumentError(absl::CHexEscape(said.substr(0, said.find('\n'))));
}

}  // namespace

absl::StatusOr<ReplayReport> ReplayReportOf(const std::string& json) {
  return ReportOf<ReplayReport>(json);
}

absl::StatusOr<GateReport> GateReportOf(const std::string& json) {
  absl::StatusOr<GateReport> read = ReportOf<GateReport>(json);
  if (!read.ok()) return read;
  GateReport& report = *read;
  if (report.scenarios().empty() && !report.has_shard()) {
    return absl::InvalidArgumentError("it tells of no scenario");
  }
  return report;
}

}  // namespace reports
