#include "reports/render/timeline.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "reports/result.h"

namespace reports {
namespace {

using engine::Event;
using engine::Fact;
using engine::NextPass;
using engine::PropertyViolation;
using engine::Timeline;
using engine::TimelineStep;

// Column widths: step, time, actor, action, stored state.
constexpr size_t kWidths[] = {5, 7, 10, 50, 38};
constexpr size_t kGap = 2;
constexpr size_t kColumns = 120;

// Tags for Warning Events, injected faults and property violations.
constexpr char kEventTag[] = "EVENT  ";
constexpr char kFaultTag[] = "FAULT  ";
constexpr char kViolationTag[] = "VIOLATION  ";
constexpr char kFirstSignTag[] = "FIRST SIGN  ";

constexpr char kAfterRestart[] = " (if the manager restarts here)";

std::string Indent(size_t columns) { return std::string(columns, ' '); }

std::string ViolationText(const PropertyViolation& violation) {
  return absl::StrCat(
      kViolationTag, violation.text(), violation.after_restart() ? kAfterRestart : "",
      violation.property().empty() ? "" : absl::StrCat(" (", violation.property(), ")"));
}

// One row of the table: each cell in as many lines as it needs.
std::string RowText(const std::vector<std::vector<std::string>>& cells) {
  size_t height = 0;
  for (const std::vector<std::string>& cell : cells) height = std::max(height, cell.size());
  std::string text;
  for (size_t line = 0; line < height; ++line) {
    std::string row;
    for (size_t column = 0; column < cells.size(); ++column) {
      const std::string cell = line < cells[column].size() ? cells[column][line] : "";
      const size_t space = kWidths[column] - std::min(kWidths[column], cell.size());
      // Right-align numbers.
      absl::StrAppend(&row, column < 2 ? Indent(space) + cell : cell + Indent(space), Indent(kGap));
    }
    absl::StrAppend(&text, std::string(absl::StripTrailingAsciiWhitespace(row)), "\n");
  }
  return text;
}

std::string Seconds(int64_t at_ms) { return absl::StrCat("+", at_ms / 1000, "s"); }

// Bookkeeping writes are shown only if the pass wrote nothing else.
bool IsMinor(const Event& event) {
  constexpr absl::string_view kMinor[] = {
      "lease-held",      "lease-epoch-recorded", "finalizer-added", "finalizer-removed",
      "job-cleanup-set", "snapshot-stored",      "release-cleared"};
  return std::all_of(event.writes().begin(), event.writes().end(), [&](const std::string& write) {
    return std::find(std::begin(kMinor), std::end(kMinor), write) != std::end(kMinor);
  });
}

// Describes a pass's writes and failed requests, in order.
// `pass` is a TimelineStep or a NextPass. A write with a violation is never left out.
template <class Pass>
std::vector<std::string> ActionsOf(const Pass& pass) {
  const google::protobuf::RepeatedPtrField<Event>& events = pass.events();
  const auto is_blamed = [&](const Event& event) {
    return absl::c_any_of(pass.violations(), [&](const PropertyViolation& violation) {
      const int at = violation.event();
      return at >= 0 && at < events.size() && &events[at] == &event;
    });
  };
  const bool has_major_write = !std::all_of(events.begin(), events.end(), IsMinor);
  std::vector<std::string> actions;
  for (const Event& event : events) {
    if (event.kind() != Event::REQUEST) continue;
    std::string action = event.does();
    if (event.writes().empty()) {
      if (event.response().empty() || HasExpectedError(event)) continue;
      action = absl::StrCat("gets an error for \"", event.text(), "\"");
    } else if (has_major_write && IsMinor(event) && !is_blamed(event)) {
      continue;
    }
    if (actions.empty() || actions.back() != action) actions.push_back(std::move(action));
  }
  return actions;
}

struct Row {
  int first = 0, last = 0;
  int64_t at_ms = 0;
  std::string who, about;
  std::vector<std::string> actions;
  std::vector<std::string> tagged;    // Tagged Events, faults and violations.
  std::map<std::string, Fact> facts;  // Changed facts, by subject.
  std::vector<std::string> order;     // The keys of `facts`, in order of first change.

  bool untagged() const { return tagged.empty(); }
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

// Returns whether the restarted process causes the violation; those are printed below the table.
bool IsOfNextPass(const Timeline& timeline, const PropertyViolation& violation) {
  const auto is_it = [&](const PropertyViolation& other) {
    return other.property() == violation.property() && other.text() == violation.text();
  };
  return violation.after_restart() &&
         std::any_of(timeline.next().begin(), timeline.next().end(), [&](const NextPass& pass) {
           return std::any_of(pass.violations().begin(), pass.violations().end(), is_it);
         });
}

// Returns what a step other than a pass does, unless it is a fault, which is printed with its tag.
std::vector<std::string> OwnActionOf(const TimelineStep& step) {
  const std::string& does = step.does().empty() ? step.step() : step.does();
  if (absl::c_linear_search(step.faults(), does)) return {};
  return {does};
}

// The `property` and `after_restart` of those in earlier rows. A broken one usually stays broken.
using ShownViolations = std::set<std::pair<std::string, bool>>;

Row RowOf(const Timeline& timeline, const TimelineStep& step, int at, ShownViolations& shown) {
  Row row;
  row.first = row.last = at;
  row.at_ms = step.at_ms();
  row.who = step.who();
  row.about = step.about();
  row.actions = step.about().empty() ? OwnActionOf(step) : ActionsOf(step);
  for (const Event& event : step.events()) {
    if (event.kind() == Event::WARNING) row.tagged.push_back(kEventTag + event.text());
  }
  for (const std::string& fault : step.faults()) row.tagged.push_back(kFaultTag + fault);
  for (const PropertyViolation& violation : step.violations()) {
    if (IsOfNextPass(timeline, violation)) continue;
    if (violation.property().empty() ||
        shown.emplace(violation.property(), violation.after_restart()).second)
      row.tagged.push_back(ViolationText(violation));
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

// Rows merge if they have the same actor and resource, and no fault or violation.
bool CanMerge(const Row& row, const Row& next) {
  return row.untagged() && next.untagged() && row.who == next.who && row.about == next.about;
}

void Append(const Row& next, Row& row) {
  row.last = next.last;
  for (const std::string& action : next.actions) {
    if (std::find(row.actions.begin(), row.actions.end(), action) == row.actions.end()) {
      row.actions.push_back(action);
    }
  }
  for (const std::string& of : next.order) {
    google::protobuf::RepeatedPtrField<Fact> one;
    *one.Add() = next.facts.at(of);
    AddFacts(one, row);
  }
}

// The optional columns that a timeline needs.
struct Columns {
  bool about = false;   // The resource of each pass.
  bool time = false;    // The simulated time.
  bool stored = false;  // The stored state after each row.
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

// Converts steps to rows, numbering from `first`. Steps that change nothing, except the last, are
// omitted and counted in `left_out`.
std::vector<Row> RowsOf(const Timeline& timeline, const Steps& steps, int first, int& left_out) {
  std::vector<Row> rows;
  ShownViolations shown;
  for (int at = 0; at < steps.size(); ++at) {
    Row row = RowOf(timeline, steps[at], first + at, shown);
    const bool has_content = !row.actions.empty() || !row.untagged() || !row.order.empty();
    if (!has_content && at + 1 < steps.size()) {
      ++left_out;
    } else if (!rows.empty() && CanMerge(rows.back(), row)) {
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
  std::string actions = absl::StrJoin(row.actions, ", ");
  if (columns.about && !row.about.empty()) actions = absl::StrCat(row.about, ": ", actions);
  if (!actions.empty()) what = Wrapped(actions, kWidths[3]);
  for (const std::string& tagged : row.tagged) {
    for (std::string& line : Wrapped(tagged, kWidths[3])) what.push_back(std::move(line));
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

std::string TextOf(const std::vector<Row>& rows, const Columns& columns) {
  std::string text;
  for (const Row& row : rows) text += TextOf(row, columns);
  return text;
}

void AddWrapped(absl::string_view text, size_t indent, std::string& into) {
  bool first = true;
  for (const std::string& line : Wrapped(text, kColumns - indent - 2)) {
    absl::StrAppend(&into, Indent(first ? indent : indent + 2), line, "\n");
    first = false;
  }
}

// Appends a pass's events, joining consecutive rules. Each violation follows the event that caused
// it.
template <class Violations>
void AddEvents(const google::protobuf::RepeatedPtrField<Event>& events,
               const Violations& violations, size_t indent, std::string& text) {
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
    for (const PropertyViolation& one : violations) {
      if (one.event() != at) continue;
      end_rules();
      AddWrapped(ViolationText(one), indent, text);
    }
  }
  end_rules();
}

std::string WholeStepText(const TimelineStep& step, int at) {
  std::string text = absl::StrFormat("%3d  %s  %s\n", at, Seconds(step.at_ms()), step.step());
  for (const std::string& does : OwnActionOf(step)) {
    if (does != step.step()) AddWrapped(does, 7, text);
  }
  AddEvents(step.events(), step.violations(), 7, text);
  for (const std::string& fault : step.faults()) AddWrapped(kFaultTag + fault, 5, text);
  for (const PropertyViolation& violation : step.violations()) {
    if (violation.event() >= 0) continue;
    AddWrapped(ViolationText(violation), 5, text);
  }
  return text;
}

// Describes a restarted process's writes and verdicts, with source lines if it violates a property.
std::string NextPassText(const NextPass& pass) {
  const std::string concludes =
      pass.concludes().empty()
          ? ""
          : absl::StrCat("; concludes ", absl::StrJoin(pass.concludes(), ", "));
  std::string text;
  if (pass.violations().empty()) {
    const std::vector<std::string> actions = ActionsOf(pass);
    AddWrapped(
        absl::StrCat(pass.about(), ": ",
                     actions.empty() ? "changes nothing" : absl::StrJoin(actions, ", "), concludes),
        4, text);
    return text;
  }
  AddWrapped(absl::StrCat(pass.about(), concludes), 4, text);
  for (int at = 0; at < pass.events_size(); ++at) {
    const Event& event = pass.events(at);
    const auto is_at_event = [at](const PropertyViolation& violation) {
      return violation.event() == at;
    };
    const bool is_write = event.kind() == Event::REQUEST && !event.writes().empty();
    if (is_write || std::any_of(pass.violations().begin(), pass.violations().end(), is_at_event)) {
      const std::string& does = event.does().empty() ? event.text() : event.does();
      AddWrapped(event.source().empty() ? does : absl::StrCat(does, "  (", event.source(), ")"), 6,
                 text);
    }
    for (const PropertyViolation& violation : pass.violations()) {
      if (is_at_event(violation)) AddWrapped(ViolationText(violation), 6, text);
    }
  }
  return text;
}

void AddBeginning(const Timeline& timeline, std::string& text) {
  for (const PropertyViolation& violation : timeline.violations()) {
    AddWrapped(absl::StrCat(kViolationTag, "in the initial state: ", violation.text(), " (",
                            violation.property(), ")"),
               2, text);
  }
}

void AddEnd(const Timeline& timeline, std::string& text) {
  if (!timeline.next().empty()) text += "  after a restart, the next pass:\n";
  for (const NextPass& pass : timeline.next()) absl::StrAppend(&text, NextPassText(pass));
}

// Returns the initial facts with all changes up to step `at` applied.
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

// --- The short trace -------------------------------------------------------------------------

// Consecutive steps of a short trace: one step, or the passes of one manager over one resource.
struct Episode {
  int first = 0, last = 0;
  std::string subject;               // Of passes: "the manager".
  std::vector<std::string> actions;  // What the subject does, or else one whole sentence.
  std::vector<std::string> tagged;   // Faults, the first sign and the reported violation.
  std::string database;              // Its new state, if that has changed.
};

std::string SubjectOf(const TimelineStep& step, const Columns& columns) {
  if (step.about().empty()) return "";
  return absl::StrCat(columns.about ? absl::StrCat("for ", step.about(), ", ") : "",
                      step.who() == "manager" ? "the " : "", step.who());
}

// Describes the pass after a restart in which `violation` occurs. Empty if it is part of the run.
std::string RestartText(const TimelineStep& step, const PropertyViolation& violation,
                        const Columns& columns) {
  if (!violation.after_restart()) return "";
  for (const NextPass& pass : step.next()) {
    const auto is_it = [&](const auto& one) { return one.property() == violation.property(); };
    if (absl::c_none_of(pass.violations(), is_it)) continue;
    const std::vector<std::string> actions = ActionsOf(pass);
    return absl::StrCat("if the manager restarts here, ",
                        columns.about ? "for " + pass.about() + " " : "", "it ",
                        actions.empty() ? "changes nothing" : absl::StrJoin(actions, ", "));
  }
  return "";
}

Episode EpisodeOf(const TimelineStep& step, int at, const Columns& columns) {
  Episode episode;
  episode.first = episode.last = at;
  episode.subject = SubjectOf(step, columns);
  episode.actions = step.about().empty() ? OwnActionOf(step) : ActionsOf(step);
  for (const std::string& fault : step.faults()) episode.tagged.push_back(kFaultTag + fault);
  std::vector<PropertyViolation> shown(step.violations().begin(), step.violations().end());
  std::erase_if(shown, [](const auto& one) { return one.role() == PropertyViolation::OTHER; });
  absl::c_sort(shown, [](const PropertyViolation& a, const PropertyViolation& b) {
    const auto order = [](const PropertyViolation& one) {
      return std::pair(one.after_restart(), one.role() == PropertyViolation::REPORTED);
    };
    return order(a) < order(b);
  });
  for (const PropertyViolation& violation : shown) {
    const std::string restart = RestartText(step, violation, columns);
    if (!restart.empty() && !absl::c_linear_search(episode.tagged, restart))
      episode.tagged.push_back(restart);
    episode.tagged.push_back(absl::StrCat(
        violation.role() == PropertyViolation::REPORTED ? kViolationTag : kFirstSignTag,
        violation.text().substr(0, violation.text().find("; "))));
  }
  for (const Fact& fact : step.truth()) {
    if (absl::StartsWith(fact.of(), "database")) episode.database = FactText(fact);
  }
  return episode;
}

// Leaves out the passes that change nothing, and numbers the steps from `first`.
std::vector<Episode> EpisodesOf(const Steps& steps, int first, const Columns& columns) {
  std::vector<Episode> episodes;
  for (int at = 0; at < steps.size(); ++at) {
    Episode next = EpisodeOf(steps[at], first + at, columns);
    if (next.actions.empty() && next.tagged.empty()) continue;
    const bool continues = !episodes.empty() && !next.subject.empty() &&
                           next.subject == episodes.back().subject && next.tagged.empty() &&
                           episodes.back().tagged.empty();
    if (!continues) {
      episodes.push_back(std::move(next));
      continue;
    }
    episodes.back().last = next.last;
    for (std::string& action : next.actions) {
      if (!absl::c_linear_search(episodes.back().actions, action))
        episodes.back().actions.push_back(std::move(action));
    }
  }
  return episodes;
}

// Appends `sentence` beside the numbers of its steps.
void AddSentence(int first, int last, absl::string_view sentence, bool has_numbers,
                 std::string& text) {
  constexpr size_t kSentenceColumns = 89;
  std::string steps = first == last ? absl::StrCat(first) : absl::StrCat(first, "-", last);
  if (!has_numbers) steps.clear();
  const char* hanging = "";
  for (const std::string& line : Wrapped(sentence, kSentenceColumns)) {
    absl::StrAppendFormat(&text, "%7s  %s%s\n", std::exchange(steps, ""),
                          std::exchange(hanging, "  "), line);
  }
}

void AddEpisode(Episode episode, std::string& text) {
  constexpr size_t kActionsMax = 5;
  if (episode.actions.size() > kActionsMax) {
    episode.actions.erase(episode.actions.begin() + 1, episode.actions.end() - (kActionsMax - 2));
    episode.actions.insert(episode.actions.begin() + 1, "...");
  }
  std::vector<std::string> sentences = std::move(episode.tagged);
  if (!episode.actions.empty()) {
    sentences.insert(sentences.begin(),
                     absl::StrCat(episode.subject, episode.subject.empty() ? "" : " ",
                                  absl::StrJoin(episode.actions, ", ")));
  }
  if (!episode.database.empty()) absl::StrAppend(&sentences.front(), " (", episode.database, ")");
  for (size_t at = 0; at < sentences.size(); ++at)
    AddSentence(episode.first, episode.last, sentences[at], /*has_numbers=*/at == 0, text);
}

// Appends the tagged episodes, and `others_max` others: those that change a database, then the
// last.
void AddEpisodes(const std::vector<Episode>& episodes, size_t others_max, std::string& text) {
  std::vector<bool> is_shown;
  for (const Episode& episode : episodes) is_shown.push_back(!episode.tagged.empty());
  for (const bool only_sql : {true, false}) {
    for (size_t at = episodes.size(); at-- > 0 && others_max > 0;) {
      if (is_shown[at] || (only_sql && episodes[at].database.empty())) continue;
      is_shown[at] = true;
      --others_max;
    }
  }
  for (size_t at = 0, end = 0; at < episodes.size(); at = end) {
    for (end = at + 1; !is_shown[at] && end < episodes.size() && !is_shown[end];) ++end;
    if (end == at + 1) {  // It takes no more room than its omission.
      AddEpisode(episodes[at], text);
    } else {
      AddSentence(episodes[at].first, episodes[end - 1].last, "(see the replay)",
                  /*has_numbers=*/true, text);
    }
  }
}

}  // namespace

std::string ShortTimelineText(const Timeline& timeline) {
  constexpr size_t kOthersMax = 7, kOthersOfAHangMax = 3;
  const Columns columns = ColumnsFor(timeline, {});
  const engine::Cycle& hang = timeline.cycle();
  std::string text;
  AddEpisodes(EpisodesOf(timeline.steps(), 0, columns),
              hang.property().empty() ? kOthersMax : kOthersOfAHangMax, text);
  if (!hang.property().empty()) {
    const int first = timeline.steps_size() + hang.steps_skipped();
    if (hang.steps_skipped() > 0) {
      AddSentence(timeline.steps_size(), first - 1, "(the run goes on without faults)",
                  /*has_numbers=*/true, text);
    }
    AddEpisodes(EpisodesOf(hang.stem(), first, columns), kOthersOfAHangMax, text);
    const std::vector<Episode> loop = EpisodesOf(hang.loop(), first + hang.stem_size(), columns);
    AddSentence(
        0, 0,
        absl::StrCat(kViolationTag, loop.empty() ? "work remains, but nothing changes any more"
                                                 : "from here on, this repeats forever:"),
        /*has_numbers=*/false, text);
    AddEpisodes(loop, kOthersOfAHangMax, text);
  }
  if (text.empty()) return "  The violation is in the scenario's initial state.\n";
  return "   step  what happens\n" + text;
}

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
  const int skipped = timeline.cycle().steps_skipped();
  const int steps = timeline.steps_size() + skipped;
  const std::vector<Row> stem = RowsOf(timeline, timeline.cycle().stem(), steps, left_out);
  const std::vector<Row> loop =
      RowsOf(timeline, timeline.cycle().loop(), steps + timeline.cycle().stem_size(), left_out);
  const Columns columns = ColumnsFor(timeline, rows);
  std::string text = RowText({{"step"},
                              {columns.time ? "time" : ""},
                              {"actor"},
                              {"action"},
                              {columns.stored ? "stored state" : ""}});
  AddBeginning(timeline, text);
  text += TextOf(rows, columns);
  if (left_out > 0) {
    absl::StrAppend(&text, "       (", left_out,
                    left_out == 1 ? " step that changes" : " steps that change",
                    " nothing: not shown)\n");
  }
  AddEnd(timeline, text);
  if (timeline.cycle().property().empty()) return text;
  AddWrapped(
      absl::StrCat(kViolationTag, timeline.cycle().text(), " (", timeline.cycle().property(), ")"),
      2, text);
  if (skipped > 0 || !stem.empty()) text += "  without further faults, the run continues:\n";
  if (skipped > 0) absl::StrAppend(&text, "       (", Plural(skipped, "step"), ": not shown)\n");
  text += TextOf(stem, columns);
  absl::StrAppend(&text, loop.empty() ? "  deadlock: work remains, but no step changes anything\n"
                                      : "  then this cycle repeats forever:\n");
  text += TextOf(loop, columns);
  for (const std::string& line : timeline.cycle().leaves()) {
    absl::StrAppend(&text, "  each iteration leaves: ", line, "\n");
  }
  return text;
}

std::string WholeTimelineText(const Timeline& timeline, const std::vector<TimelineStep>& setup) {
  std::string text;
  int number = -static_cast<int>(setup.size());
  const auto add = [&](const char* heading, const auto& steps) {
    if (!steps.empty()) text += heading;
    for (const TimelineStep& step : steps) text += WholeStepText(step, number++);
  };
  add("the scenario's set-up, which has no faults and no checks:\n", setup);
  if (!setup.empty()) text += "\nthe schedule:\n";
  AddBeginning(timeline, text);
  add("", timeline.steps());
  AddEnd(timeline, text);
  number += timeline.cycle().steps_skipped();
  add("\nwithout further faults, the run continues:\n", timeline.cycle().stem());
  add("\nthen this repeats forever:\n", timeline.cycle().loop());
  return text;
}

std::string LastStepText(const Timeline& timeline, int number) {
  const int at = timeline.steps_size() - 1;
  const TimelineStep& step = timeline.steps(at);
  std::string text = WholeStepText(step, number);
  const auto add = [&](const char* heading, const std::vector<std::string>& lines) {
    if (lines.empty()) return;
    absl::StrAppend(&text, "\n", heading, "\n");
    for (const std::string& line : lines) {
      const size_t indent = line.find_first_not_of(' ');
      AddWrapped(absl::string_view(line).substr(indent), 2 + indent, text);
    }
  };
  const auto describe = [](const std::vector<Fact>& facts) {
    std::vector<std::string> lines;
    for (const Fact& fact : facts) lines.push_back(FactText(fact));
    return lines;
  };
  add("changes", {step.objects().begin(), step.objects().end()});
  add("stored state", describe(FactsAfter(timeline, at, timeline.stored(), &TimelineStep::stored)));
  add("ground truth (not visible to the controller)",
      describe(FactsAfter(timeline, at, timeline.truth(), &TimelineStep::truth)));
  if (!step.next().empty()) text += "\nnext pass after a restart\n";
  for (const NextPass& pass : step.next()) {
    AddWrapped(absl::StrCat(pass.step(), pass.concludes().empty() ? "" : ": concludes ",
                            absl::StrJoin(pass.concludes(), ", ")),
               2, text);
    AddEvents(pass.events(), pass.violations(), 4, text);
  }
  return text;
}

}  // namespace reports
