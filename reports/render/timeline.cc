#include "reports/render/timeline.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace reports {
namespace {

using model::Event;
using model::Fact;
using model::NextPass;
using model::PropertyViolation;
using model::Timeline;
using model::TimelineStep;

// Of the table: step, time, who, what, what is stored afterwards.
constexpr size_t kWidths[] = {5, 7, 10, 50, 38};
constexpr size_t kGap = 2;
constexpr size_t kColumns = 120;

// What breaks, with its mark.
constexpr char kFault[] = "FAULT  ";
constexpr char kBroken[] = "BROKEN  ";

std::string Indent(size_t columns) { return std::string(columns, ' '); }

std::string BrokenText(const PropertyViolation& broken) {
  return absl::StrCat(kBroken, broken.text(),
                      broken.property().empty() ? "" : absl::StrCat(" (", broken.property(), ")"));
}

// One row of the table: each cell in as many lines as it needs.
std::string RowText(const std::vector<std::vector<std::string>>& cells) {
  size_t height = 0;
  for (const std::vector<std::string>& cell : cells) height = std::max(height, cell.size());
  std::string text;
  for (size_t line = 0; line < height; ++line) {
    std::string row;
    for (size_t column = 0; column < cells.size(); ++column) {
      const std::string words = line < cells[column].size() ? cells[column][line] : "";
      const size_t space = kWidths[column] - std::min(kWidths[column], words.size());
      // Numbers stand to the right.
      absl::StrAppend(&row, column < 2 ? Indent(space) + words : words + Indent(space),
                      Indent(kGap));
    }
    absl::StrAppend(&text, std::string(absl::StripTrailingAsciiWhitespace(row)), "\n");
  }
  return text;
}

std::string Seconds(int64_t at_ms) { return absl::StrCat("+", at_ms / 1000, "s"); }

// Writes that go with others, and are worth a word only by themselves.
bool IsMinor(const Event& event) {
  constexpr absl::string_view kMinor[] = {
      "lease-held",      "lease-epoch-recorded", "finalizer-added", "finalizer-removed",
      "job-cleanup-set", "snapshot-stored",      "release-cleared"};
  return std::all_of(event.writes().begin(), event.writes().end(), [&](const std::string& write) {
    return std::find(std::begin(kMinor), std::end(kMinor), write) != std::end(kMinor);
  });
}

// What a pass did, in its order; what it was refused counts too.
std::vector<std::string> DeedsOf(const google::protobuf::RepeatedPtrField<Event>& events) {
  std::vector<std::string> major, minor, refused;
  for (const Event& event : events) {
    if (event.kind() != Event::REQUEST) continue;
    std::string deed = event.does();
    if (event.writes().empty()) {
      // What is there already was to be there.
      if (event.response().empty() || absl::StrContains(event.response(), "already exists"))
        continue;
      deed = absl::StrCat("gets no good answer to \"", event.text(), "\"");
    }
    std::vector<std::string>& deeds =
        event.writes().empty() ? refused : (IsMinor(event) ? minor : major);
    if (deeds.empty() || deeds.back() != deed) deeds.push_back(std::move(deed));
  }
  std::vector<std::string>& done = major.empty() ? minor : major;
  done.insert(done.end(), refused.begin(), refused.end());
  return done;
}

struct Row {
  int first = 0, last = 0;
  int64_t at_ms = 0;
  std::string who, about;
  std::vector<std::string> deeds;
  std::vector<std::string> marked;    // What went wrong, and what broke, each with its mark.
  std::map<std::string, Fact> facts;  // What changed, by what it is of.
  std::vector<std::string> order;     // In which they did.

  bool quiet() const { return marked.empty(); }
};

void AddFacts(const google::protobuf::RepeatedPtrField<Fact>& facts, Row& row) {
  for (const Fact& fact : facts) {
    if (row.facts.emplace(fact.of(), fact).second) row.order.push_back(fact.of());
    row.facts[fact.of()] = fact;
  }
}

std::string FactText(const Fact& fact) {
  return absl::StrCat(fact.of(), ": ", fact.is().empty() ? "gone" : fact.is());
}

// Whether it is the next process that breaks it, which is told below the table.
bool IsOfNextPass(const Timeline& timeline, const PropertyViolation& broken) {
  const auto is_it = [&](const PropertyViolation& other) {
    return other.property() == broken.property() && other.text() == broken.text();
  };
  return broken.event() < 0 &&
         std::any_of(timeline.next().begin(), timeline.next().end(), [&](const NextPass& pass) {
           return std::any_of(pass.violations().begin(), pass.violations().end(), is_it);
         });
}

Row RowOf(const Timeline& timeline, const TimelineStep& step, int at) {
  Row row;
  row.first = row.last = at;
  row.at_ms = step.at_ms();
  row.who = step.who();
  row.about = step.about();
  if (step.about().empty()) {
    // A fault of the world is told as one.
    if (std::find(step.faults().begin(), step.faults().end(), step.step()) == step.faults().end()) {
      row.deeds.push_back(step.step());
    }
  } else {
    row.deeds = DeedsOf(step.events());
  }
  for (const std::string& fault : step.faults()) row.marked.push_back(kFault + fault);
  for (const PropertyViolation& broken : step.violations()) {
    if (!IsOfNextPass(timeline, broken)) row.marked.push_back(BrokenText(broken));
  }
  AddFacts(step.stored(), row);
  for (const Fact& fact : step.truth()) {
    if (absl::StartsWith(fact.of(), "database")) {
      google::protobuf::RepeatedPtrField<Fact> one;
      *one.Add() = fact;
      AddFacts(one, row);
    }
  }
  return row;
}

// Whether both belong in one row: one actor goes on with one thing, and nothing went wrong between.
bool GoesOn(const Row& row, const Row& next) {
  return row.quiet() && next.quiet() && row.who == next.who && row.about == next.about;
}

void Append(const Row& next, Row& row) {
  row.last = next.last;
  for (const std::string& deed : next.deeds) {
    if (std::find(row.deeds.begin(), row.deeds.end(), deed) == row.deeds.end()) {
      row.deeds.push_back(deed);
    }
  }
  for (const std::string& of : next.order) {
    google::protobuf::RepeatedPtrField<Fact> one;
    *one.Add() = next.facts.at(of);
    AddFacts(one, row);
  }
}

// What has to be said in this run.
struct Columns {
  bool about = false;   // Of which resource a pass is.
  bool time = false;    // When something happens.
  bool stored = false;  // What is stored afterwards.
};

Columns ColumnsFor(const Timeline& timeline, const std::vector<Row>& rows) {
  std::vector<std::string> about;
  for (const TimelineStep& step : timeline.steps()) {
    if (!step.about().empty() && std::find(about.begin(), about.end(), step.about()) == about.end())
      about.push_back(step.about());
  }
  return {
      .about = about.size() > 1,
      .time = std::any_of(rows.begin(), rows.end(), [](const Row& row) { return row.at_ms > 0; }),
      .stored =
          std::any_of(rows.begin(), rows.end(), [](const Row& row) { return !row.order.empty(); })};
}

using Steps = google::protobuf::RepeatedPtrField<TimelineStep>;

// The steps as rows, the first of which is number `first`. What changes nothing is left out, but
// for the last one.
std::vector<Row> RowsOf(const Timeline& timeline, const Steps& steps, int first, int& left_out) {
  std::vector<Row> rows;
  for (int at = 0; at < steps.size(); ++at) {
    Row row = RowOf(timeline, steps[at], first + at);
    const bool says_something = !row.deeds.empty() || !row.quiet() || !row.order.empty();
    if (!says_something && at + 1 < steps.size()) {
      ++left_out;
    } else if (!rows.empty() && GoesOn(rows.back(), row)) {
      Append(row, rows.back());
    } else {
      rows.push_back(std::move(row));
    }
  }
  return rows;
}

std::string TextOf(const Row& row, const Columns& columns) {
  std::string who = row.who;
  std::vector<std::string> what;
  std::string deeds = absl::StrJoin(row.deeds, ", ");
  if (columns.about && !row.about.empty()) deeds = absl::StrCat(row.about, ": ", deeds);
  if (!deeds.empty()) what = Wrapped(deeds, kWidths[3]);
  for (const std::string& marked : row.marked) {
    for (std::string& line : Wrapped(marked, kWidths[3])) what.push_back(std::move(line));
  }
  if (what.empty()) what.push_back("changes nothing");
  std::vector<std::string> stored;
  for (const std::string& of : row.order) {
    for (std::string& line : Wrapped(FactText(row.facts.at(of)), kWidths[4])) {
      stored.push_back(std::move(line));
    }
  }
  const std::string steps =
      row.first == row.last ? absl::StrCat(row.first) : absl::StrCat(row.first, "-", row.last);
  return RowText(
      {{steps}, {columns.time ? Seconds(row.at_ms) : ""}, Wrapped(who, kWidths[2]), what, stored});
}

void AddWrapped(absl::string_view text, size_t indent, std::string& into) {
  bool first = true;
  for (const std::string& line : Wrapped(text, kColumns - indent - 2)) {
    absl::StrAppend(&into, Indent(first ? indent : indent + 2), line, "\n");
    first = false;
  }
}

// Every event of a pass, those of rules together. `broken` are marked where they broke.
template <class Brokens>
void AddEvents(const google::protobuf::RepeatedPtrField<Event>& events, const Brokens& broken,
               size_t indent, std::string& text) {
  std::string rules;
  const auto end_rules = [&] {
    if (!rules.empty()) AddWrapped(absl::StrCat("rules ", rules), indent, text);
    rules.clear();
  };
  for (int at = 0; at < events.size(); ++at) {
    const Event& event = events[at];
    if (event.kind() == Event::RULE) {
      absl::StrAppend(&rules, rules.empty() ? "" : ", ", event.text());
    } else {
      end_rules();
      std::string line = event.text();
      if (event.kind() == Event::REQUEST) {
        absl::StrAppend(&line, "  ",
                        event.writes().empty() ? "nothing stored"
                                               : absl::StrCat(absl::StrJoin(event.writes(), ", "),
                                                              ": ", event.does()));
      }
      if (!event.response().empty()) absl::StrAppend(&line, "  -> ", event.response());
      if (!event.source().empty()) absl::StrAppend(&line, "  (", event.source(), ")");
      AddWrapped(line, indent, text);
      for (const std::string& change : event.changes()) AddWrapped(change, indent + 4, text);
    }
    for (const PropertyViolation& one : broken) {
      if (one.event() != at) continue;
      end_rules();
      AddWrapped(BrokenText(one), indent, text);
    }
  }
  end_rules();
}

std::string WholeStepText(const TimelineStep& step, int at) {
  std::string text = absl::StrCat(Indent(at < 10 ? 2 : (at < 100 ? 1 : 0)), at, "  ",
                                  Seconds(step.at_ms()), "  ", step.step(), "\n");
  AddEvents(step.events(), step.violations(), 7, text);
  for (const std::string& fault : step.faults()) AddWrapped(kFault + fault, 5, text);
  for (const PropertyViolation& broken : step.violations()) {
    if (broken.event() >= 0) continue;
    AddWrapped(BrokenText(broken), 5, text);
  }
  return text;
}

// What a process that has just started does, for people: its writes, and what it takes them for. If
// it breaks something, each write has its line and what it breaks.
std::string NextPassText(const NextPass& pass) {
  const std::string concludes =
      pass.concludes().empty()
          ? ""
          : absl::StrCat("; concludes ", absl::StrJoin(pass.concludes(), ", "));
  std::string text;
  if (pass.violations().empty()) {
    const std::vector<std::string> deeds = DeedsOf(pass.events());
    AddWrapped(
        absl::StrCat(pass.about(), ": ",
                     deeds.empty() ? "changes nothing" : absl::StrJoin(deeds, ", "), concludes),
        4, text);
    return text;
  }
  AddWrapped(absl::StrCat(pass.about(), concludes), 4, text);
  for (int at = 0; at < pass.events_size(); ++at) {
    const Event& event = pass.events(at);
    const auto breaks = [at](const PropertyViolation& broken) { return broken.event() == at; };
    const bool is_told = event.kind() == Event::REQUEST && !event.writes().empty();
    if (is_told || std::any_of(pass.violations().begin(), pass.violations().end(), breaks)) {
      const std::string& does = event.does().empty() ? event.text() : event.does();
      AddWrapped(event.source().empty() ? does : absl::StrCat(does, "  (", event.source(), ")"), 6,
                 text);
    }
    for (const PropertyViolation& broken : pass.violations()) {
      if (breaks(broken)) AddWrapped(BrokenText(broken), 6, text);
    }
  }
  return text;
}

void AddBeginning(const Timeline& timeline, std::string& text) {
  for (const PropertyViolation& broken : timeline.violations()) {
    AddWrapped(absl::StrCat(kBroken, "before anything happens: ", broken.text(), " (",
                            broken.property(), ")"),
               2, text);
  }
}

void AddEnd(const Timeline& timeline, std::string& text) {
  if (!timeline.next().empty()) text += "  what a process does that starts then:\n";
  for (const NextPass& pass : timeline.next()) absl::StrAppend(&text, NextPassText(pass));
}

// What is so after step `at`: the facts of the beginning, with every change since.
std::vector<Fact> FactsAfter(const Timeline& timeline, int at,
                             const google::protobuf::RepeatedPtrField<Fact>& began,
                             const google::protobuf::RepeatedPtrField<Fact>& (TimelineStep::*of)()
                                 const) {
  std::vector<Fact> facts(began.begin(), began.end());
  for (int step = 0; step <= at; ++step) {
    for (const Fact& fact : (timeline.steps(step).*of)()) {
      const auto known = std::find_if(facts.begin(), facts.end(),
                                      [&](const Fact& other) { return other.of() == fact.of(); });
      if (known == facts.end()) {
        facts.push_back(fact);
      } else if (fact.is().empty()) {
        facts.erase(known);
      } else {
        *known = fact;
      }
    }
  }
  return facts;
}

}  // namespace

std::vector<std::string> Wrapped(absl::string_view text, size_t columns) {
  std::vector<std::string> lines;
  while (text.size() > columns) {
    size_t end = text.rfind(' ', columns);
    if (end == absl::string_view::npos || end == 0) end = columns;
    lines.emplace_back(absl::StripTrailingAsciiWhitespace(text.substr(0, end)));
    text = absl::StripLeadingAsciiWhitespace(text.substr(end));
  }
  if (!text.empty() || lines.empty()) lines.emplace_back(text);
  return lines;
}

std::string TimelineText(const Timeline& timeline) {
  int left_out = 0;
  const std::vector<Row> rows = RowsOf(timeline, timeline.steps(), 0, left_out);
  const int steps = timeline.steps_size();
  const std::vector<Row> way = RowsOf(timeline, timeline.cycle().stem(), steps, left_out);
  const std::vector<Row> round =
      RowsOf(timeline, timeline.cycle().loop(), steps + timeline.cycle().stem_size(), left_out);
  const Columns columns = ColumnsFor(timeline, rows);
  std::string text = RowText({{"step"},
                              {columns.time ? "time" : ""},
                              {"who"},
                              {"what happens"},
                              {columns.stored ? "stored afterwards" : ""}});
  AddBeginning(timeline, text);
  for (const Row& row : rows) absl::StrAppend(&text, TextOf(row, columns));
  if (left_out > 0) {
    absl::StrAppend(&text, "       (", left_out,
                    left_out == 1 ? " step that changes" : " steps that change",
                    " nothing: see --all)\n");
  }
  AddEnd(timeline, text);
  if (timeline.cycle().property().empty()) return text;
  absl::StrAppend(&text, "  ", kBroken,
                  "from here on nothing but this can happen without a fault (",
                  timeline.cycle().property(), "):\n");
  for (const Row& row : way) absl::StrAppend(&text, TextOf(row, columns));
  absl::StrAppend(&text, round.empty() ? "  nothing is due any more, and something is left to do\n"
                                       : "  and then round and round, for ever:\n");
  for (const Row& row : round) absl::StrAppend(&text, TextOf(row, columns));
  for (const std::string& line : timeline.cycle().leaves()) {
    absl::StrAppend(&text, "  each round leaves: ", line, "\n");
  }
  return text;
}

std::string WholeTimelineText(const Timeline& timeline) {
  std::string text;
  AddBeginning(timeline, text);
  for (int at = 0; at < timeline.steps_size(); ++at) {
    absl::StrAppend(&text, WholeStepText(timeline.steps(at), at));
  }
  AddEnd(timeline, text);
  return text;
}

std::string StepText(const Timeline& timeline, int at) {
  const TimelineStep& step = timeline.steps(at);
  std::string text = WholeStepText(step, at);
  const auto add = [&](const char* heading, const std::vector<std::string>& lines) {
    if (lines.empty()) return;
    absl::StrAppend(&text, "\n", heading, "\n");
    for (const std::string& line : lines) {
      const size_t indent = line.find_first_not_of(' ');
      AddWrapped(absl::string_view(line).substr(indent), 2 + indent, text);
    }
  };
  const auto in_words = [](const std::vector<Fact>& facts) {
    std::vector<std::string> lines;
    for (const Fact& fact : facts) lines.push_back(FactText(fact));
    return lines;
  };
  add("what it changed", {step.objects().begin(), step.objects().end()});
  add("what is stored now",
      in_words(FactsAfter(timeline, at, timeline.stored(), &TimelineStep::stored)));
  add("what is true, and nobody can read",
      in_words(FactsAfter(timeline, at, timeline.truth(), &TimelineStep::truth)));
  absl::StrAppend(&text, "\nwhat a process does that starts now\n");
  for (const NextPass& pass : step.next()) {
    AddWrapped(absl::StrCat(pass.step(), pass.concludes().empty() ? "" : ": concludes ",
                            absl::StrJoin(pass.concludes(), ", ")),
               2, text);
    AddEvents(pass.events(), pass.violations(), 4, text);
  }
  return text;
}

}  // namespace reports
