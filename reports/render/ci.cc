// An outcome as CI systems read it: outcome.h.
#include <google/protobuf/util/json_util.h>

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "reports/difference.h"
#include "reports/result.h"
#include "reports/render/sarif.pb.h"
#include "reports/render/terminal.h"
#include "reports/render/timeline.h"

namespace reports {
namespace {

// "lifecycle/schema/claims.cc:94" as file and line; 0: it names no line.
std::pair<std::string, uint32_t> FileAndLine(const std::string& source) {
  const size_t colon = source.rfind(':');
  uint32_t line = 0;
  if (colon == std::string::npos || !absl::SimpleAtoi(source.substr(colon + 1), &line)) {
    return {source, 0};
  }
  return {source.substr(0, colon), line};
}

// What is told of a cause in a few lines, without its run.
std::vector<std::string> ShortText(const CauseReport& cause) {
  std::vector<std::string> lines;
  const auto add = [&](const char* heading, const std::string& text) {
    if (!text.empty()) lines.push_back(absl::StrCat(heading, ": ", text));
  };
  add("must hold", cause.must_hold());
  add("instead", cause.instead());
  add("risk", cause.risk());
  for (const PlaceReport& place : cause.where()) add("where", PlaceText(place));
  if (cause.has_last_good()) add("last good build", DifferenceText(cause.last_good()));
  add("needs", cause.needs().empty() ? "nothing to go wrong" : absl::StrJoin(cause.needs(), "; "));
  add("seen in", SeenIn(cause));
  add("replay", cause.replay());
  return lines;
}

// --- JUnit -----------------------------------------------------------------------------------

// XML has no place for control characters, not even escaped.
std::string Xml(const std::string& text) {
  std::string plain;
  for (const char c : text) {
    const bool control = static_cast<unsigned char>(c) < 0x20 && c != '\n' && c != '\t';
    plain += control ? ' ' : c;
  }
  return absl::StrReplaceAll(
      plain, {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}, {"\n", "&#10;"}});
}

std::string TestCase(const Outcome& outcome, const Check& check) {
  std::string text = absl::StrCat("    <testcase classname=\"stopgap.", Xml(check.group()),
                                  "\" name=\"", Xml(check.name()), "\" time=\"0\"");
  if (check.outcome() == "passed") return absl::StrCat(text, "/>\n");
  if (check.outcome() == "skipped") {
    return absl::StrCat(text, ">\n      <skipped message=\"", Xml(check.message()),
                        "\"/>\n    </testcase>\n");
  }
  std::string message = check.message(), type = check.name(), body = check.message();
  for (const CauseReport& cause : outcome.causes()) {
    if (check.cause().empty() || cause.number() != check.cause(0)) continue;
    message = cause.title();
    type = cause.property();
    body =
        absl::StrCat(absl::StrJoin(ShortText(cause), "\n"), "\n\n", TimelineText(cause.timeline()));
  }
  return absl::StrCat(text, ">\n      <failure type=\"", Xml(type), "\" message=\"", Xml(message),
                      "\">", Xml(body), "</failure>\n    </testcase>\n");
}

struct Counts {
  int tests = 0, failures = 0, skipped = 0;
  void Add(const Check& check) {
    ++tests;
    failures += check.outcome() == "failed" ? 1 : 0;
    skipped += check.outcome() == "skipped" ? 1 : 0;
  }
  std::string Text() const {
    return absl::StrCat("tests=\"", tests, "\" failures=\"", failures, "\" errors=\"0\" skipped=\"",
                        skipped, "\" time=\"0\"");
  }
};

// --- SARIF -----------------------------------------------------------------------------------

sarif::Location LocationOf(const std::string& source, const std::string& text) {
  sarif::Location location;
  const auto [file, line] = FileAndLine(source);
  sarif::PhysicalLocation* place = location.mutable_physical_location();
  place->mutable_artifact_location()->set_uri(file);
  place->mutable_artifact_location()->set_uri_base_id("%SRCROOT%");
  if (line > 0) place->mutable_region()->set_start_line(line);
  if (!text.empty()) location.mutable_message()->set_text(text);
  return location;
}

// Every write of the run, each at the line that asked for it.
void AddFlow(const model::Timeline& timeline, sarif::Result& result) {
  sarif::ThreadFlow flow;
  for (int at = 0; at < timeline.steps_size(); ++at) {
    for (const model::Event& event : timeline.steps(at).events()) {
      if (event.kind() != model::Event::REQUEST || event.source().empty()) continue;
      const std::string does = event.does().empty() ? event.text() : event.does();
      *flow.add_locations()->mutable_location() =
          LocationOf(event.source(), absl::StrCat("step ", at, ": ", does));
    }
  }
  if (!flow.locations().empty()) *result.add_code_flows()->add_thread_flows() = std::move(flow);
}

sarif::Result ResultOf(const CauseReport& cause) {
  sarif::Result result;
  result.set_rule_id(cause.property());
  result.set_level("error");
  result.mutable_message()->set_text(
      absl::StrCat(cause.title(), "\n", absl::StrJoin(ShortText(cause), "\n")));
  const PlaceReport first = FirstPlaceOf(cause);
  // What no line of the source broke is shown by its scenario.
  *result.add_locations() = LocationOf(
      first.source().empty() ? absl::StrCat("scenarios/", cause.scenario(), ".textproto:1")
                             : first.source(),
      first.what());
  for (const PlaceReport& place : cause.where()) {
    if (place.source().empty() || place.source() == first.source()) continue;
    *result.add_related_locations() = LocationOf(place.source(), place.what());
  }
  AddFlow(cause.timeline(), result);
  // Not the line, which every edit above it moves.
  (*result.mutable_partial_fingerprints())["stopgapCause/v1"] =
      absl::StrCat(cause.property(), "@", FileAndLine(first.source()).first, ":", first.function());
  return result;
}

// --- Markdown --------------------------------------------------------------------------------

std::string MarkdownText(const std::string& text) {
  return absl::StrReplaceAll(text, {{"\\", "\\\\"},
                                    {"|", "\\|"},
                                    {"*", "\\*"},
                                    {"_", "\\_"},
                                    {"`", "\\`"},
                                    {"<", "&lt;"},
                                    {"\n", " "}});
}

void AddCause(const CauseReport& cause, std::string& text) {
  absl::StrAppend(&text, "\n### ", cause.number(), ". ", MarkdownText(cause.title()), "\n\n");
  for (const std::string& line : ShortText(cause)) {
    const std::vector<std::string> parts = absl::StrSplit(line, absl::MaxSplits(": ", 1));
    const bool code = parts[0] == "replay";
    absl::StrAppend(&text, "- **", parts[0],
                    "**: ", code ? absl::StrCat("`", parts[1], "`") : MarkdownText(parts[1]), "\n");
  }
  absl::StrAppend(&text, "\n<details><summary>The shortest run that shows it</summary>\n\n```\n",
                  TimelineText(cause.timeline()), "```\n\n</details>\n");
}

void AddList(const char* heading, const google::protobuf::RepeatedPtrField<std::string>& lines,
             std::string& text) {
  constexpr int kShown = 20;
  if (lines.empty()) return;
  absl::StrAppend(&text, "\n", heading, "\n\n");
  for (int at = 0; at < lines.size() && at < kShown; ++at) {
    absl::StrAppend(&text, "- ", MarkdownText(lines[at]), "\n");
  }
  if (lines.size() > kShown) absl::StrAppend(&text, "- and ", lines.size() - kShown, " more\n");
}

// --- GitHub ----------------------------------------------------------------------------------

std::string CommandValue(const std::string& text) {
  return absl::StrReplaceAll(text, {{"%", "%25"}, {"\r", "%0D"}, {"\n", "%0A"}});
}

std::string CommandProperty(const std::string& text) {
  return absl::StrReplaceAll(CommandValue(text), {{":", "%3A"}, {",", "%2C"}});
}

}  // namespace

std::string JunitOf(const Outcome& outcome) {
  Counts all;
  std::map<std::string, Counts> groups;
  std::map<std::string, std::string> cases;
  std::vector<std::string> order;
  for (const Check& check : outcome.checks()) {
    if (groups.count(check.group()) == 0) order.push_back(check.group());
    all.Add(check);
    groups[check.group()].Add(check);
    cases[check.group()] += TestCase(outcome, check);
  }
  std::string text = absl::StrCat("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"",
                                  Xml(outcome.command()), "\" ", all.Text(), ">\n");
  for (const std::string& group : order) {
    absl::StrAppend(&text, "  <testsuite name=\"", Xml(group), "\" ", groups[group].Text(), ">\n",
                    cases[group], "  </testsuite>\n");
  }
  return text + "</testsuites>\n";
}

std::string SarifOf(const Outcome& outcome) {
  sarif::Log log;
  log.set_schema("https://json.schemastore.org/sarif-2.1.0.json");
  log.set_version("2.1.0");
  sarif::Run* run = log.add_runs();
  sarif::Driver* driver = run->mutable_tool()->mutable_driver();
  driver->set_name("stopgap");
  driver->set_version(outcome.revision());
  std::set<std::string> rules;
  for (const CauseReport& cause : outcome.causes()) {
    *run->add_results() = ResultOf(cause);
    if (!rules.insert(cause.property()).second) continue;
    sarif::Rule* rule = driver->add_rules();
    rule->set_id(cause.property());
    rule->mutable_short_description()->set_text(cause.title());
    rule->mutable_full_description()->set_text(cause.must_hold());
    rule->mutable_help()->set_text(absl::StrCat(outcome.program(), " explain ", cause.property()));
  }
  sarif::Invocation* invocation = run->add_invocations();
  invocation->set_execution_successful(outcome.missing().empty());
  for (const auto* lines : {&outcome.problems(), &outcome.missing()}) {
    for (const std::string& line : *lines) {
      sarif::Notification* notification = invocation->add_tool_execution_notifications();
      notification->set_level(lines == &outcome.problems() ? "error" : "warning");
      notification->mutable_message()->set_text(line);
    }
  }
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = true;
  std::string json;
  (void)google::protobuf::util::MessageToJsonString(log, &json, options);
  // An empty list says that nothing was found; no list says that nothing was looked for.
  if (outcome.causes().empty()) {
    const size_t tool = json.find("\"invocations\"");
    json.insert(tool, "\"results\": [],\n   ");
  }
  return json;
}

std::string SummaryOf(const Outcome& outcome) {
  std::vector<std::string> figures;
  for (const Figure& figure : outcome.figures()) {
    figures.push_back(absl::StrCat(figure.value(), " ", figure.name()));
  }
  std::string text =
      absl::StrCat("## ", outcome.command(), ": ", outcome.verdict(), "\n\n",
                   MarkdownText(outcome.headline()), "\n\n", absl::StrJoin(figures, ", "), "\n");
  for (const CauseReport& cause : outcome.causes()) AddCause(cause, text);
  if (!outcome.causes().empty()) {
    text += "\nThe schedules are files of this run. Of a run in CI they are among its artifacts.\n";
  }
  AddList("**Wrong besides**", outcome.problems(), text);
  AddList("**Nothing is known of**", outcome.missing(), text);
  return text;
}

std::string GitHubAnnotations(const Outcome& outcome) {
  std::string text;
  for (const CauseReport& cause : outcome.causes()) {
    const auto [file, line] = FileAndLine(FirstPlaceOf(cause).source());
    std::string where;
    if (!file.empty()) absl::StrAppend(&where, "file=", CommandProperty(file), ",");
    if (line > 0) absl::StrAppend(&where, "line=", line, ",");
    absl::StrAppend(&text, "::error ", where, "title=", CommandProperty(cause.title()),
                    "::", CommandValue(absl::StrJoin(ShortText(cause), "\n")), "\n");
  }
  for (const std::string& problem : outcome.problems()) {
    absl::StrAppend(&text, "::error title=stopgap::", CommandValue(problem), "\n");
  }
  return text;
}

}  // namespace reports
