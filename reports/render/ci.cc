#include "reports/render/ci.h"

#include <google/protobuf/util/json_util.h>

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/sha256.h"
#include "base/version.h"
#include "reports/render/colour.h"
#include "reports/render/details.h"
#include "reports/render/gate_text.h"
#include "reports/render/sarif.pb.h"
#include "reports/render/terminal.h"
#include "reports/render/timeline.h"
#include "reports/result.h"

namespace reports {
namespace {

// Splits "lifecycle/schema/claims.cc:94" into file and line. The line is 0 if there is none.
std::pair<std::string, uint32_t> FileAndLine(const std::string& source) {
  const size_t colon = source.rfind(':');
  uint32_t line = 0;
  if (colon == std::string::npos || !absl::SimpleAtoi(source.substr(colon + 1), &line)) {
    return {source, 0};
  }
  return {source.substr(0, colon), line};
}

// Returns the location to annotate: the cause's source line, or else its input file.
std::string AnnotatedSource(const CauseReport& cause) {
  const std::string source = FirstPlaceOf(cause).source();
  return source.empty() ? cause.input_file() : source;
}

// Returns the details that the terminal shows of a cause, as "label: text" lines.
std::string DetailLines(const Result& result, const CauseReport& cause) {
  return absl::StrJoin(result.has_gate() ? MainDetailsOf(cause) : DetailsOf(cause), "\n",
                       [](std::string* text, const Detail& detail) {
                         absl::StrAppend(text, detail.label, ": ", detail.text);
                       });
}

// Returns the text that qualifies the verdict.
std::string NoticeText(const Result& result) {
  return result.has_gate() ? VerdictText(result) : absl::StrJoin(NoticesOf(result), "\n");
}

std::vector<std::string> InconclusiveLines(const Result& result) {
  std::vector<std::string> lines;
  for (const std::string& reason : result.inconclusive())
    lines.push_back("inconclusive: " + reason);
  return lines;
}

std::string FileToEdit(const ChangeReport& change) {
  return change.edit().substr(0, change.edit().find(": "));
}

// --- JUnit -----------------------------------------------------------------------------------

// Escapes text for XML. It cannot represent control characters, nor two of the noncharacters.
std::string Xml(const std::string& text) {
  std::string plain;
  for (const char c : text) {
    const bool control = static_cast<unsigned char>(c) < 0x20 && c != '\n' && c != '\t';
    plain += control ? ' ' : c;
  }
  return absl::StrReplaceAll(plain, {{"\uFFFE", "\uFFFD"},
                                     {"\uFFFF", "\uFFFD"},
                                     {"&", "&amp;"},
                                     {"<", "&lt;"},
                                     {">", "&gt;"},
                                     {"\"", "&quot;"},
                                     {"\n", "&#10;"}});
}

std::string TestCase(const Result& result, const Check& check) {
  std::string text = absl::StrCat("    <testcase classname=\"stopgap.", Xml(check.group()),
                                  "\" name=\"", Xml(check.name()), "\" time=\"0\"");
  if (check.status() == Check::passed) return absl::StrCat(text, "/>\n");
  if (check.status() == Check::skipped) {
    return absl::StrCat(text, ">\n      <skipped message=\"", Xml(check.message()),
                        "\"/>\n    </testcase>\n");
  }
  if (check.status() == Check::incomplete) {
    return absl::StrCat(text, ">\n      <error type=\"incomplete\" message=\"",
                        Xml(check.message()), "\"/>\n    </testcase>\n");
  }
  std::string message = check.message();
  std::string type = check.status() == Check::changed ? kChanged : check.name();
  std::string body = check.message();
  for (const CauseReport& cause : result.causes()) {
    if (check.cause().empty() || cause.number() != check.cause(0)) continue;
    message = cause.title();
    type = cause.property();
    body = result.has_gate()
               ? StoryText(cause)
               : absl::StrCat(DetailLines(result, cause), "\n\n", TimelineText(cause.timeline()));
  }
  for (const ChangeReport& change : result.gate().changes()) {
    if (check.status() == Check::changed && check.message() == ChangeLine(change))
      body = ChangeText(change);
  }
  return absl::StrCat(text, ">\n      <failure type=\"", Xml(type), "\" message=\"", Xml(message),
                      "\">", Xml(body), "</failure>\n    </testcase>\n");
}

struct Counts {
  int tests = 0, failures = 0, errors = 0, skipped = 0;
  void Add(const Check& check) {
    ++tests;
    failures += check.status() == Check::failed || check.status() == Check::changed ? 1 : 0;
    errors += check.status() == Check::incomplete ? 1 : 0;
    skipped += check.status() == Check::skipped ? 1 : 0;
  }
  // Omits `skipped`, which Jenkins's schema allows on a suite but not on the root.
  std::string Text() const {
    return absl::StrCat("tests=\"", tests, "\" failures=\"", failures, "\" errors=\"", errors,
                        "\" time=\"0\"");
  }
};

// --- SARIF -----------------------------------------------------------------------------------

// See: RFC 3986, section 3.3. A colon could pass for the end of a scheme.
std::string UriOf(const std::string& file) {
  std::string uri;
  for (const char c : file) {
    const bool is_plain = absl::ascii_isalnum(c) || absl::StrContains("/-._~+@", c);
    uri += is_plain ? std::string(1, c) : absl::StrFormat("%%%02X", static_cast<unsigned char>(c));
  }
  return uri;
}

sarif::Location LocationOf(const std::string& source, const std::string& text) {
  sarif::Location location;
  const auto [file, line] = FileAndLine(source);
  sarif::PhysicalLocation* place = location.mutable_physical_location();
  place->mutable_artifact_location()->set_uri(UriOf(file));
  place->mutable_artifact_location()->set_uri_base_id("%SRCROOT%");
  place->mutable_region()->set_start_line(line > 0 ? line : 1);
  if (!text.empty()) location.mutable_message()->set_text(text);
  return location;
}

// Adds the writes of the trace as a code flow, each at the source line that issued it.
void AddFlow(const engine::Timeline& timeline, sarif::Result& result) {
  sarif::ThreadFlow flow;
  for (int at = 0; at < timeline.steps_size(); ++at) {
    for (const engine::Event& event : timeline.steps(at).events()) {
      if (event.kind() != engine::Event::REQUEST || event.source().empty()) continue;
      const std::string does = event.does().empty() ? event.text() : event.does();
      *flow.add_locations()->mutable_location() =
          LocationOf(event.source(), absl::StrCat("step ", at, ": ", does));
    }
  }
  if (!flow.locations().empty()) *result.add_code_flows()->add_thread_flows() = std::move(flow);
}

// Identifies a cause across revisions. It omits line numbers, which change with unrelated edits.
std::string FingerprintOf(const CauseReport& cause) {
  if (!cause.id().empty()) return cause.id();
  const PlaceReport first = FirstPlaceOf(cause);
  return absl::StrCat(cause.property(), "@", FileAndLine(first.source()).first, ":",
                      first.source().empty() ? cause.title() : first.function());
}

sarif::Result SarifResult(const CauseReport& cause, const std::string& details) {
  sarif::Result result;
  result.set_rule_id(cause.property());
  result.set_level("error");
  result.mutable_message()->set_text(absl::StrCat(cause.title(), "\n", details));
  const PlaceReport first = FirstPlaceOf(cause);
  *result.add_locations() = LocationOf(AnnotatedSource(cause), first.what());
  for (const PlaceReport& place : cause.where()) {
    if (place.source().empty() || place.source() == first.source()) continue;
    *result.add_related_locations() = LocationOf(place.source(), place.what());
  }
  AddFlow(cause.timeline(), result);
  sarif::Fingerprints& fingerprints = *result.mutable_partial_fingerprints();
  fingerprints.set_cause(FingerprintOf(cause));
  fingerprints.set_primary_location_line_hash(base::Sha256Hex(fingerprints.cause()).substr(0, 16) +
                                              ":1");
  return result;
}

// --- Markdown --------------------------------------------------------------------------------

// Returns a block of code. Its fence is longer than any in `text`, so nothing there is markup.
std::string CodeBlock(const std::string& text) {
  std::string fence = "````";
  while (absl::StrContains(text, fence)) fence.append(fence.size(), '`');
  return absl::StrCat(fence, "text\n", Printable(text), fence, "\n");
}

// --- GitHub ----------------------------------------------------------------------------------

std::string CommandValue(const std::string& text) {
  return absl::StrReplaceAll(Printable(text), {{"%", "%25"}, {"\n", "%0A"}});
}

std::string CommandProperty(const std::string& text) {
  return absl::StrReplaceAll(CommandValue(text), {{":", "%3A"}, {",", "%2C"}});
}

}  // namespace

std::string RenderJunit(const Result& result) {
  Counts all;
  std::map<std::string, Counts> groups;
  std::map<std::string, std::string> cases;
  std::vector<std::string> order;
  for (const Check& check : result.checks()) {
    if (groups.count(check.group()) == 0) order.push_back(check.group());
    all.Add(check);
    groups[check.group()].Add(check);
    cases[check.group()] += TestCase(result, check);
  }
  if (const std::string notice = NoticeText(result); !notice.empty()) {
    if (order.empty()) order.push_back(result.command());
    absl::StrAppend(&cases[order[0]], "    <system-out>", Xml(notice), "</system-out>\n");
  }
  std::string text = absl::StrCat("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"",
                                  Xml(result.command()), "\" ", all.Text(), ">\n");
  for (const std::string& group : order) {
    absl::StrAppend(&text, "  <testsuite name=\"", Xml(group), "\" ", groups[group].Text(),
                    " skipped=\"", groups[group].skipped, "\">\n", cases[group],
                    "  </testsuite>\n");
  }
  return text + "</testsuites>\n";
}

std::string RenderSarif(const Result& result) {
  sarif::Log log;
  log.set_schema("https://json.schemastore.org/sarif-2.1.0.json");
  log.set_version("2.1.0");
  sarif::Run* run = log.add_runs();
  sarif::Driver* driver = run->mutable_tool()->mutable_driver();
  driver->set_name("stopgap");
  driver->set_version(base::kVersion);
  std::set<std::string> rules;
  for (const CauseReport& cause : result.causes()) {
    *run->add_results() = SarifResult(cause, DetailLines(result, cause));
    if (!rules.insert(cause.property()).second) continue;
    sarif::Rule* rule = driver->add_rules();
    rule->set_id(cause.property());
    rule->mutable_short_description()->set_text(cause.property());
    rule->mutable_full_description()->set_text(cause.expected());
    rule->mutable_help()->set_text(cause.explain().empty() ? cause.expected() : cause.explain());
  }
  for (const ChangeReport& change : result.gate().changes()) {
    sarif::Result& changed = *run->add_results();
    changed.set_rule_id(change.property());
    changed.set_level("warning");
    changed.mutable_message()->set_text("Changed: " + ChangeLine(change));
    *changed.add_locations() = LocationOf(FileToEdit(change), "");
    if (rules.insert(change.property()).second) driver->add_rules()->set_id(change.property());
  }
  sarif::Invocation* invocation = run->add_invocations();
  invocation->set_execution_successful(result.incomplete().empty() &&
                                       result.inconclusive().empty());
  const auto notify = [&](const char* level, const auto& lines) {
    for (const std::string& line : lines) {
      sarif::Notification* notification = invocation->add_tool_execution_notifications();
      notification->set_level(level);
      notification->mutable_message()->set_text(line);
    }
  };
  notify("error", result.problems());
  notify("error", InconclusiveLines(result));
  notify("warning", result.incomplete());
  notify("note", NoticesOf(result));
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = true;
  std::string json;
  (void)google::protobuf::util::MessageToJsonString(log, &json, options);
  // In SARIF an absent list means that no analysis ran, but protobuf omits empty lists.
  if (run->results().empty()) {
    const size_t tool = json.find("\"invocations\"");
    json.insert(tool, "\"results\": [],\n   ");
  }
  return json;
}

std::string RenderMarkdown(const Result& result) {
  const char* download =
      result.causes().empty()
          ? ""
          : "\nTo replay a CI failure, download the schedule from the job's artifacts.\n";
  return absl::StrCat(
      "## ", result.command(), ": ", result.verdict() == kReadable ? "passed" : result.verdict(),
      "\n\n", CodeBlock(result.has_gate() ? GateText(result) : RenderTerminal(result)), download);
}

std::string RenderGitHubAnnotations(const Result& result) {
  std::string text;
  for (const CauseReport& cause : result.causes()) {
    const auto [file, line] = FileAndLine(AnnotatedSource(cause));
    std::string where;
    if (!file.empty()) absl::StrAppend(&where, "file=", CommandProperty(file), ",");
    if (line > 0) absl::StrAppend(&where, "line=", line, ",");
    absl::StrAppend(&text, "::error ", where, "title=", CommandProperty(cause.title()),
                    "::", CommandValue(DetailLines(result, cause)), "\n");
  }
  for (const ChangeReport& change : result.gate().changes()) {
    absl::StrAppend(&text, "::warning file=", CommandProperty(FileToEdit(change)),
                    ",title=changed convention::", CommandValue(ChangeLine(change)), "\n");
  }
  for (const std::string& problem : result.problems()) {
    absl::StrAppend(&text, "::error title=stopgap::", CommandValue(problem), "\n");
  }
  for (const std::string& line : InconclusiveLines(result)) {
    absl::StrAppend(&text, "::error title=stopgap::", CommandValue(line), "\n");
  }
  // One annotation for all, because GitHub shows only ten notices per step.
  if (const std::string notice = NoticeText(result); !notice.empty()) {
    absl::StrAppend(&text, "::notice title=stopgap::", CommandValue(notice), "\n");
  }
  return text;
}

}  // namespace reports
