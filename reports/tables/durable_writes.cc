#include "reports/tables/durable_writes.h"

#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "model/passes/writes.h"

namespace reports {
namespace {

using WindowTexts = google::protobuf::RepeatedPtrField<WindowText>;

// Records the first parse error as "line 5: ...".
class FirstParseError final : public google::protobuf::io::ErrorCollector {
 public:
  void AddError(int line, int, const std::string& message) override {
    if (text_.empty()) text_ = absl::StrCat("line ", line + 1, ": ", message);
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

// A `{verdict/verdict|words}` phrase in a description.
struct BoundPhrase {
  std::string words;
  std::vector<std::string> verdicts;
};

std::vector<BoundPhrase> ParsePhrases(absl::string_view text) {
  std::vector<BoundPhrase> phrases;
  size_t begin = text.find('{');
  while (begin != absl::string_view::npos) {
    const size_t bar = text.find('|', begin);
    const size_t end = text.find('}', begin);
    if (bar > end || end == absl::string_view::npos) break;
    phrases.push_back({std::string(text.substr(bar + 1, end - bar - 1)),
                       absl::StrSplit(text.substr(begin + 1, bar - begin - 1), '/')});
    begin = text.find('{', end);
  }
  return phrases;
}

std::string WithoutBraces(std::string text) {
  for (const BoundPhrase& phrase : ParsePhrases(text)) {
    text = absl::StrReplaceAll(
        text, {{absl::StrCat("{", absl::StrJoin(phrase.verdicts, "/"), "|", phrase.words, "}"),
                phrase.words}});
  }
  return text;
}

// Returns false for "go on" and "wait". Any pass may do these, so descriptions may omit them.
bool IsVerdict(const std::string& conclusion) {
  return conclusion != "go on" && conclusion != "wait";
}

// Observed stops on one side of a row's writes, for one kind of claim.
struct WindowStats {
  uint64_t stops = 0;
  std::map<std::string, uint64_t> next;  // Count per verdict, in the runs with the fewest faults.
  std::set<std::string> scenarios;
};

// Returns the observations keyed by kind of claim: "change", "reading" or "no operation".
std::map<std::string, WindowStats> StatsByClaim(const WriteRow& row, bool after,
                                                const GateReport& report) {
  // The minimum fault count is determined separately for each claim kind, write and family.
  std::map<std::string, std::map<uint32_t, std::map<std::string, uint64_t>>> by_faults;
  std::map<std::string, WindowStats> seen;
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (const WindowReport& window : scenario.windows()) {
      const bool matches_row =
          window.after() == after && (row.family().empty() || row.family() == window.family()) &&
          std::find(row.write().begin(), row.write().end(), window.write()) != row.write().end();
      if (!matches_row) continue;
      WindowStats& stats = seen[window.claim()];
      stats.stops += window.stops();
      stats.scenarios.insert(scenario.scenario());
      auto& counts = by_faults[absl::StrCat(window.claim(), "\n", window.write(), window.family())];
      for (const Counted& one : window.next()) counts[window.faults()][one.text()] += one.states();
    }
  }
  for (const auto& [key, counts] : by_faults) {
    if (counts.empty()) continue;  // The search hit a limit before the next pass ran.
    WindowStats& stats = seen[key.substr(0, key.find('\n'))];
    for (const auto& [text, stops] : counts.begin()->second) stats.next[text] += stops;
  }
  return seen;
}

// Sums the observations for the kinds of claim that `text` describes.
WindowStats StatsForText(const WindowText& text, const WindowTexts& all,
                         const std::map<std::string, WindowStats>& seen) {
  WindowStats sum;
  for (const auto& [claim, stats] : seen) {
    const bool has_own =
        std::any_of(all.begin(), all.end(),
                    [&, &of = claim](const WindowText& other) { return other.of() == of; });
    if (text.of().empty() ? has_own : text.of() != claim) continue;
    sum.stops += stats.stops;
    sum.scenarios.insert(stats.scenarios.begin(), stats.scenarios.end());
    for (const auto& [conclusion, stops] : stats.next) sum.next[conclusion] += stops;
  }
  return sum;
}

// Returns true if the verdict leaves an unknown or partial outcome to settle.
bool NeedsSettling(const std::string& conclusion) {
  return conclusion == "unaccounted" || conclusion == "partial";
}

void CheckText(const std::string& place, const WindowText& text, const WindowStats& seen,
               std::vector<std::string>& problems) {
  std::set<std::string> described;
  for (const BoundPhrase& phrase : ParsePhrases(text.text())) {
    for (const std::string& verdict : phrase.verdicts) {
      described.insert(verdict);
      if (seen.next.count(verdict) > 0) continue;
      problems.push_back(absl::StrCat(place, ": \"", phrase.words,
                                      "\" does not hold: no stop there led to \"", verdict, "\""));
    }
  }
  for (const auto& [conclusion, stops] : seen.next) {
    if (!IsVerdict(conclusion) || described.count(conclusion) > 0) continue;
    problems.push_back(
        absl::StrCat(place, ": omits the verdict \"", conclusion, "\", observed after ", stops,
                     stops == 1 ? " stop" : " stops",
                     NeedsSettling(conclusion) ? "; this is worse than documented" : ""));
  }
}

void CheckSide(const WriteRow& row, bool after, const GateReport& report,
               std::vector<std::string>& problems) {
  const std::map<std::string, WindowStats> seen = StatsByClaim(row, after, report);
  const WindowTexts& texts = after ? row.after() : row.before();
  for (const WindowText& text : texts) {
    const std::string place = absl::StrCat(
        "row ", absl::StrJoin(row.write(), ", "), ", a stop ", after ? "after it" : "before it",
        text.of().empty() ? "" : absl::StrCat(" (", text.of(), ")"));
    const WindowStats stats = StatsForText(text, texts, seen);
    if (stats.stops == 0) {
      problems.push_back(absl::StrCat(place, ": no scenario reached this stop"));
    } else {
      CheckText(place, text, stats, problems);
    }
  }
}

std::string Pluralize(uint64_t count, const char* one, const char* many) {
  return absl::StrCat(count, " ", count == 1 ? one : many);
}

// Returns the label that distinguishes `text` from others in its cell, or "" if it is alone.
std::string Heading(const WindowText& text, const WindowTexts& texts) {
  if (texts.size() < 2) return "";
  if (text.of() == "change") return "Apply: ";
  if (text.of() == "reading") return "Reading: ";
  return "Otherwise: ";
}

uint64_t StopsIn(const WindowTexts& texts) {
  uint64_t stops = 0;
  for (const WindowText& text : texts) stops += text.stops();
  return stops;
}

std::string CheckedText(const WriteRow& row) {
  const uint64_t before = StopsIn(row.before()), after = StopsIn(row.after());
  return absl::StrCat(before == after ? Pluralize(before, "stop on each side", "stops on each side")
                                      : absl::StrCat(Pluralize(before, "stop", "stops"),
                                                     " before it and ", after, " after it"),
                      ", in ", Pluralize(row.scenarios(), "scenario", "scenarios"));
}

// Returns the page footer. WithoutCounts() matches its first words.
std::string FooterText(const WritesPage& page) {
  return absl::StrCat("Checked at revision ", page.revision(), ": the process was killed ",
                      page.stops(), " times in a simulated cluster, in ",
                      Pluralize(page.scenarios(), "scenario", "scenarios"),
                      ", and every verdict of the next pass matched the ground truth. The last "
                      "column counts the stops at each write.");
}

std::string MarkdownCell(const WindowTexts& texts) {
  std::vector<std::string> parts;
  for (const WindowText& text : texts) {
    const std::string heading = Heading(text, texts);
    parts.push_back(absl::StrCat(
        heading.empty() ? "" : absl::StrCat("*", absl::StripTrailingAsciiWhitespace(heading), "* "),
        text.text()));
  }
  return absl::StrJoin(parts, "<br>");
}

std::string Escaped(absl::string_view text) {
  return absl::StrReplaceAll(text,
                             {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}});
}

// Escapes `text` and converts `backquoted` spans to <code> elements.
std::string HtmlText(absl::string_view text) {
  std::string html;
  bool code = false;
  for (const absl::string_view part : absl::StrSplit(text, '`')) {
    absl::StrAppend(&html, code ? "<code>" : "", Escaped(part), code ? "</code>" : "");
    code = !code;
  }
  return html;
}

std::string HtmlCell(const WindowTexts& texts) {
  std::string html;
  for (const WindowText& text : texts) {
    const std::string heading = Heading(text, texts);
    absl::StrAppend(&html, "<p>", heading.empty() ? "" : absl::StrCat("<em>", heading, "</em>"),
                    HtmlText(text.text()), "</p>");
  }
  return html;
}

constexpr char kStyle[] = R"css(
:root { color-scheme: light dark; }
body { font: 16px/1.5 system-ui, sans-serif; max-width: 80rem; margin: 2rem auto; padding: 0 1rem; }
h1 { font-size: 1.6rem; } h2 { font-size: 1.25rem; margin-top: 2.5rem; }
dt { font-weight: 600; margin-top: .5rem; } dd { margin: 0 0 0 1.5rem; }
table { border-collapse: collapse; width: 100%; }
th, td { border-bottom: 1px solid #8886; padding: .6rem .8rem; }
th, td { text-align: left; vertical-align: top; }
td p { margin: 0 0 .5rem; } code { font-size: .85em; overflow-wrap: anywhere; }
td.checked { color: #777; font-size: .85em; }
@media (max-width: 50rem) {
  table, tbody, tr, td { display: block; } thead { display: none; }
  td { border: 0; padding: .25rem 0; } tr { border-bottom: 1px solid #8886; padding: 1rem 0; }
  td[data-of]::before { content: attr(data-of); display: block; font-weight: 600; }
}
)css";

}  // namespace

absl::StatusOr<WritesPage> ParseWritesPage(absl::string_view text) {
  WritesPage page;
  FirstParseError error;
  google::protobuf::TextFormat::Parser parser;
  parser.RecordErrorsTo(&error);
  if (!parser.ParseFromString(std::string(text), &page)) {
    return absl::InvalidArgumentError(error.text());
  }
  return page;
}

std::vector<std::string> CheckWritesPage(const WritesPage& page, const GateReport& report) {
  std::vector<std::string> problems;
  std::set<std::string> listed;
  for (const WriteSection& section : page.section()) {
    for (const WriteRow& row : section.row()) {
      for (const std::string& write : row.write()) {
        listed.insert(write);
        if (!model::WriteByName(write)) {
          problems.push_back(absl::StrCat("row ", write, ": there is no such write"));
        }
      }
      CheckSide(row, false, report, problems);
      CheckSide(row, true, report, problems);
    }
  }
  for (const model::Write write : model::AllWrites()) {
    const std::string name(model::InfoOf(write).name);
    if (listed.count(name) == 0) problems.push_back(absl::StrCat(name, " has no row"));
  }
  return problems;
}

WritesPage Published(const WritesPage& page, const GateReport& report,
                     const std::string& revision) {
  WritesPage published = page;
  for (WriteSection& section : *published.mutable_section()) {
    for (WriteRow& row : *section.mutable_row()) {
      std::set<std::string> scenarios;
      for (const bool after : {false, true}) {
        const std::map<std::string, WindowStats> seen = StatsByClaim(row, after, report);
        const WindowTexts texts = after ? row.after() : row.before();
        for (WindowText& text : *(after ? row.mutable_after() : row.mutable_before())) {
          const WindowStats stats = StatsForText(text, texts, seen);
          text.set_stops(stats.stops);
          text.set_text(WithoutBraces(text.text()));
          scenarios.insert(stats.scenarios.begin(), stats.scenarios.end());
        }
      }
      row.set_scenarios(static_cast<uint32_t>(scenarios.size()));
    }
  }
  uint64_t stops = 0;
  for (const ScenarioReport& scenario : report.scenarios()) stops += scenario.stops();
  published.set_stops(stops);
  published.set_scenarios(static_cast<uint32_t>(report.scenarios_size()));
  published.set_revision(revision);
  return published;
}

std::string MarkdownOf(const WritesPage& page) {
  std::string text = absl::StrCat("# ", page.title(), "\n\n", page.introduction(), "\n\n");
  for (const Term& term : page.term()) {
    absl::StrAppend(&text, "- **", term.word(), "**: ", term.meaning(), "\n");
  }
  for (const WriteSection& section : page.section()) {
    absl::StrAppend(&text, "\n## ", section.heading(), "\n\n",
                    "| Write | Meaning | Stop just before it | Stop just after it | "
                    "User action | Checked |\n| --- | --- | --- | --- | --- | --- |\n");
    for (const WriteRow& row : section.row()) {
      std::string links;
      for (const std::string& write : row.write()) {
        absl::StrAppend(&links, links.empty() ? "" : ", ", "[", write, "](../lifecycle/writes.md#",
                        write, ")");
      }
      absl::StrAppend(&text, "| **", row.name(), "**<br>", row.field(), "<br>", links, " | ",
                      row.records(), " | ", MarkdownCell(row.before()), " | ",
                      MarkdownCell(row.after()), " | ", row.person(), " | ", CheckedText(row),
                      " |\n");
    }
  }
  return absl::StrCat(text, "\n", FooterText(page), "\n");
}

std::string HtmlOf(const WritesPage& page) {
  std::string html = absl::StrCat(
      "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n<title>",
      Escaped(page.title()), "</title>\n<style>", kStyle, "</style>\n<h1>", Escaped(page.title()),
      "</h1>\n<p>", HtmlText(page.introduction()), "</p>\n<dl>\n");
  for (const Term& term : page.term()) {
    absl::StrAppend(&html, "<dt>", HtmlText(term.word()), "</dt><dd>", HtmlText(term.meaning()),
                    "</dd>\n");
  }
  html += "</dl>\n";
  for (const WriteSection& section : page.section()) {
    absl::StrAppend(&html, "<h2>", Escaped(section.heading()), "</h2>\n<table>\n<thead><tr>",
                    "<th>Write</th><th>Meaning</th><th>Stop just before it</th>",
                    "<th>Stop just after it</th><th>User action</th><th>Checked</th></tr></thead>\n"
                    "<tbody>\n");
    for (const WriteRow& row : section.row()) {
      absl::StrAppend(&html, "<tr id=\"", row.write(0), "\"><td><strong>", Escaped(row.name()),
                      "</strong><br>", HtmlText(row.field()), "</td><td data-of=\"Meaning\">",
                      HtmlText(row.records()), "</td><td data-of=\"Stop just before it\">",
                      HtmlCell(row.before()), "</td><td data-of=\"Stop just after it\">",
                      HtmlCell(row.after()), "</td><td data-of=\"User action\">",
                      HtmlText(row.person()), "</td><td class=\"checked\">", CheckedText(row),
                      "</td></tr>\n");
    }
    html += "</tbody>\n</table>\n";
  }
  return absl::StrCat(html, "<p>", Escaped(FooterText(page)), "</p>\n</html>\n");
}

std::string WithoutCounts(const std::string& markdown) {
  std::string text;
  for (absl::string_view line : absl::StrSplit(markdown, '\n')) {
    if (absl::StartsWith(line, "Checked at revision ")) continue;
    // Drop the row's last cell, which holds the counts.
    if (absl::EndsWith(line, " |")) line = line.substr(0, line.rfind(" | "));
    absl::StrAppend(&text, line, "\n");
  }
  return text;
}

}  // namespace reports
