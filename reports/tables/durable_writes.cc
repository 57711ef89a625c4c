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

// The first error of the parser, as "line 5: ...".
class FirstParseError final : public google::protobuf::io::ErrorCollector {
 public:
  void AddError(int line, int, const std::string& message) override {
    if (text_.empty()) text_ = absl::StrCat("line ", line + 1, ": ", message);
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

// Words that are held to verdicts.
struct BoundWords {
  std::string words;
  std::vector<std::string> verdicts;
};

std::vector<BoundWords> BoundWordsOf(absl::string_view text) {
  std::vector<BoundWords> claims;
  size_t begins = text.find('{');
  while (begins != absl::string_view::npos) {
    const size_t between = text.find('|', begins);
    const size_t ends = text.find('}', begins);
    if (between > ends || ends == absl::string_view::npos) break;
    claims.push_back({std::string(text.substr(between + 1, ends - between - 1)),
                      absl::StrSplit(text.substr(begins + 1, between - begins - 1), '/')});
    begins = text.find('{', ends);
  }
  return claims;
}

std::string WithoutBraces(std::string text) {
  for (const BoundWords& claim : BoundWordsOf(text)) {
    text = absl::StrReplaceAll(
        text, {{absl::StrCat("{", absl::StrJoin(claim.verdicts, "/"), "|", claim.words, "}"),
                claim.words}});
  }
  return text;
}

// Every pass may do these, and they say nothing of what it takes the window for.
bool IsVerdict(const std::string& conclusion) {
  return conclusion != "go on" && conclusion != "wait";
}

// What was seen at one side of the writes of a row, of one kind of claim.
struct WindowSeen {
  uint64_t stops = 0;
  std::map<std::string, uint64_t> next;  // Where as little as possible went wrong.
  std::set<std::string> scenarios;
};

// By claim: "change", "reading", "no operation".
std::map<std::string, WindowSeen> SeenAt(const WriteRow& row, bool after,
                                         const GateReport& report) {
  // As little as possible is asked of each write and family by itself.
  std::map<std::string, std::map<uint32_t, std::map<std::string, uint64_t>>> by_faults;
  std::map<std::string, WindowSeen> seen;
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (const WindowReport& window : scenario.windows()) {
      const bool is_of_row =
          window.after() == after && (row.family().empty() || row.family() == window.family()) &&
          std::find(row.write().begin(), row.write().end(), window.write()) != row.write().end();
      if (!is_of_row) continue;
      WindowSeen& here = seen[window.claim()];
      here.stops += window.stops();
      here.scenarios.insert(scenario.scenario());
      auto& counts = by_faults[absl::StrCat(window.claim(), "\n", window.write(), window.family())];
      for (const Counted& one : window.next()) counts[window.faults()][one.text()] += one.states();
    }
  }
  for (const auto& [key, counts] : by_faults) {
    if (counts.empty()) continue;  // A limit came before the next pass was looked at.
    WindowSeen& here = seen[key.substr(0, key.find('\n'))];
    for (const auto& [text, stops] : counts.begin()->second) here.next[text] += stops;
  }
  return seen;
}

// Adds up what a text speaks of.
WindowSeen SeenBy(const WindowText& text, const WindowTexts& all,
                  const std::map<std::string, WindowSeen>& seen) {
  WindowSeen sum;
  for (const auto& [claim, here] : seen) {
    const bool has_own =
        std::any_of(all.begin(), all.end(),
                    [&, &of = claim](const WindowText& other) { return other.of() == of; });
    if (text.of().empty() ? has_own : text.of() != claim) continue;
    sum.stops += here.stops;
    sum.scenarios.insert(here.scenarios.begin(), here.scenarios.end());
    for (const auto& [conclusion, stops] : here.next) sum.next[conclusion] += stops;
  }
  return sum;
}

// A conclusion that leaves people with more to do than they had.
bool IsBad(const std::string& conclusion) {
  return conclusion == "unaccounted" || conclusion == "partial";
}

void HoldText(const std::string& place, const WindowText& text, const WindowSeen& seen,
              std::vector<std::string>& wrong) {
  std::set<std::string> said;
  for (const BoundWords& claim : BoundWordsOf(text.text())) {
    for (const std::string& verdict : claim.verdicts) {
      said.insert(verdict);
      if (seen.next.count(verdict) > 0) continue;
      wrong.push_back(absl::StrCat(place, ": \"", claim.words,
                                   "\" does not hold: no stop there led ", "to \"", verdict, "\""));
    }
  }
  for (const auto& [conclusion, stops] : seen.next) {
    if (!IsVerdict(conclusion) || said.count(conclusion) > 0) continue;
    wrong.push_back(
        absl::StrCat(place, ": says nothing of \"", conclusion, "\", which the next ",
                     "pass concluded after ", stops, stops == 1 ? " stop" : " stops",
                     IsBad(conclusion) ? "; that is worse than what the page says" : ""));
  }
}

void HoldSide(const WriteRow& row, bool after, const GateReport& report,
              std::vector<std::string>& wrong) {
  const std::map<std::string, WindowSeen> seen = SeenAt(row, after, report);
  const WindowTexts& texts = after ? row.after() : row.before();
  for (const WindowText& text : texts) {
    const std::string place = absl::StrCat(
        "row ", absl::StrJoin(row.write(), ", "), ", a stop ", after ? "after it" : "before it",
        text.of().empty() ? "" : absl::StrCat(" (", text.of(), ")"));
    const WindowSeen here = SeenBy(text, texts, seen);
    if (here.stops == 0) {
      wrong.push_back(absl::StrCat(place, ": nothing was ever stopped there"));
    } else {
      HoldText(place, text, here, wrong);
    }
  }
}

std::string Counting(uint64_t count, const char* one, const char* many) {
  return absl::StrCat(count, " ", count == 1 ? one : many);
}

// "Changes: ...", where the texts of one side tell of different claims.
std::string Heading(const WindowText& text, const WindowTexts& texts) {
  if (texts.size() < 2) return "";
  if (text.of() == "change") return "A change: ";
  if (text.of() == "reading") return "A reading: ";
  return "Otherwise: ";
}

uint64_t StopsIn(const WindowTexts& texts) {
  uint64_t stops = 0;
  for (const WindowText& text : texts) stops += text.stops();
  return stops;
}

std::string CheckedText(const WriteRow& row) {
  const uint64_t before = StopsIn(row.before()), after = StopsIn(row.after());
  return absl::StrCat(
      before == after
          ? Counting(before, "stop on either side", "stops on either side")
          : absl::StrCat(Counting(before, "stop", "stops"), " before it and ", after, " after it"),
      ", in ", Counting(row.scenarios(), "scenario", "scenarios"));
}

// What stands at the foot of the page.
std::string FootText(const WritesPage& page) {
  return absl::StrCat(
      "Checked at revision ", page.revision(), ": the process was killed ", page.stops(),
      " times in a simulated cluster, in ", Counting(page.scenarios(), "scenario", "scenarios"),
      ", and whatever the next pass concluded was true. The last column says how often "
      "that was at each write.");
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

// Text with `code` in backquotes, as HTML.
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

absl::StatusOr<WritesPage> WritesPageOf(absl::string_view text) {
  WritesPage page;
  FirstParseError error;
  google::protobuf::TextFormat::Parser parser;
  parser.RecordErrorsTo(&error);
  if (!parser.ParseFromString(std::string(text), &page)) {
    return absl::InvalidArgumentError(error.text());
  }
  return page;
}

std::vector<std::string> WordsThatDoNotHold(const WritesPage& page, const GateReport& report) {
  std::vector<std::string> wrong;
  std::set<std::string> told;
  for (const WriteSection& section : page.section()) {
    for (const WriteRow& row : section.row()) {
      for (const std::string& write : row.write()) {
        told.insert(write);
        if (!model::WriteByName(write)) {
          wrong.push_back(absl::StrCat("row ", write, ": there is no such write"));
        }
      }
      HoldSide(row, false, report, wrong);
      HoldSide(row, true, report, wrong);
    }
  }
  for (const model::Write write : model::AllWrites()) {
    const std::string name(model::InfoOf(write).name);
    if (told.count(name) == 0) wrong.push_back(absl::StrCat(name, " has no row"));
  }
  return wrong;
}

WritesPage Published(const WritesPage& page, const GateReport& report,
                     const std::string& revision) {
  WritesPage published = page;
  for (WriteSection& section : *published.mutable_section()) {
    for (WriteRow& row : *section.mutable_row()) {
      std::set<std::string> scenarios;
      for (const bool after : {false, true}) {
        const std::map<std::string, WindowSeen> seen = SeenAt(row, after, report);
        const WindowTexts texts = after ? row.after() : row.before();
        for (WindowText& text : *(after ? row.mutable_after() : row.mutable_before())) {
          const WindowSeen here = SeenBy(text, texts, seen);
          text.set_stops(here.stops);
          text.set_text(WithoutBraces(text.text()));
          scenarios.insert(here.scenarios.begin(), here.scenarios.end());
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
                    "| Write | What it records | A stop just before it | A stop just after it | "
                    "For you to do | Checked |\n| --- | --- | --- | --- | --- | --- |\n");
    for (const WriteRow& row : section.row()) {
      std::string links;
      for (const std::string& write : row.write()) {
        absl::StrAppend(&links, links.empty() ? "" : ", ", "[", write, "](writes.md#", write, ")");
      }
      absl::StrAppend(&text, "| **", row.name(), "**<br>", row.field(), "<br>", links, " | ",
                      row.records(), " | ", MarkdownCell(row.before()), " | ",
                      MarkdownCell(row.after()), " | ", row.person(), " | ", CheckedText(row),
                      " |\n");
    }
  }
  return absl::StrCat(text, "\n", FootText(page), "\n");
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
    absl::StrAppend(
        &html, "<h2>", Escaped(section.heading()), "</h2>\n<table>\n<thead><tr>",
        "<th>Write</th><th>What it records</th><th>A stop just before it</th>",
        "<th>A stop just after it</th><th>For you to do</th><th>Checked</th></tr></thead>\n"
        "<tbody>\n");
    for (const WriteRow& row : section.row()) {
      absl::StrAppend(&html, "<tr id=\"", row.write(0), "\"><td><strong>", Escaped(row.name()),
                      "</strong><br>", HtmlText(row.field()),
                      "</td><td data-of=\"What it records\">", HtmlText(row.records()),
                      "</td><td data-of=\"A stop just before it\">", HtmlCell(row.before()),
                      "</td><td data-of=\"A stop just after it\">", HtmlCell(row.after()),
                      "</td><td class=\"checked\">", CheckedText(row), "</td></tr>\n");
    }
    html += "</tbody>\n</table>\n";
  }
  return absl::StrCat(html, "<p>", Escaped(FootText(page)), "</p>\n</html>\n");
}

std::string WithoutFigures(const std::string& markdown) {
  std::string text;
  for (absl::string_view line : absl::StrSplit(markdown, '\n')) {
    if (absl::StartsWith(line, "Checked at revision ")) continue;
    // The last cell of a row.
    if (absl::EndsWith(line, " |")) line = line.substr(0, line.rfind(" | "));
    absl::StrAppend(&text, line, "\n");
  }
  return text;
}

}  // namespace reports
