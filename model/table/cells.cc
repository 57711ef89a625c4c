#include "model/table/cells.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/table/conditions.h"

namespace model::table {
namespace {

// A write of a row, in one execution of a pass.
struct Occurrence {
  Recoveries* recoveries = nullptr;
  const Edge* edge = nullptr;
  size_t index = 0;  // Into Edge::writes.
};

struct Stop {
  Recoveries* recoveries = nullptr;
  uint32_t from = 0;
  Hop hop;
  uint32_t node = 0;
};

const Node& NodeOf(const Recoveries* recoveries, uint32_t node) {
  return recoveries->graph().nodes[node];
}

bool IsOfSchema(const Recoveries* recoveries) {
  return NodeOf(recoveries, 0).facts.Has({Fact::kSchema});
}

const char* ForFamily(bool schema) { return schema ? "for a schema" : "for a migration"; }

std::string AsSentence(std::string text) {
  text[0] = absl::ascii_toupper(text[0]);
  return text + ".";
}

// Returns "a", "a WORD b" or "a, b WORD c".
std::string Listed(std::vector<std::string> parts, absl::string_view word) {
  if (parts.size() < 2) return absl::StrJoin(parts, "");
  const std::string last = std::move(parts.back());
  parts.pop_back();
  return absl::StrCat(absl::StrJoin(parts, ", "), " ", word, " ", last);
}

// Returns the writes that `spec` matches, with the fewest faults first.
std::vector<Occurrence> OccurrencesOf(const RowSpec& spec, const std::vector<Recoveries*>& graphs,
                                      bool simplest) {
  std::vector<Occurrence> found;
  for (Recoveries* recoveries : graphs) {
    for (const Node& node : recoveries->graph().nodes) {
      for (const Edge& edge : node.edges) {
        for (size_t at = 0; at < edge.writes.size(); ++at) {
          const StoredWrite& write = edge.writes[at];
          if (write.after.node != engine::kNoNode && spec.matches(write))
            found.push_back({recoveries, &edge, at});
        }
      }
    }
  }
  const auto faults = [](const Occurrence& one) {
    return NodeOf(one.recoveries, one.edge->from).faults + one.edge->writes[one.index].after_fault;
  };
  absl::c_stable_sort(found, [&](const auto& a, const auto& b) { return faults(a) < faults(b); });
  std::map<bool, uint32_t> fewest;
  for (const Occurrence& one : found) fewest.try_emplace(IsOfSchema(one.recoveries), faults(one));
  std::erase_if(found, [&](const Occurrence& one) {
    return simplest && faults(one) > fewest[IsOfSchema(one.recoveries)];
  });
  return found;
}

// Whether the window of `spec`, which a write of `opening` opens, is over before `write`. If one
// patch has several rows, only the last of them extends beyond it.
bool EndsWindow(const RowSpec& spec, const std::vector<RowSpec>* rows, const StoredWrite& opening,
                const StoredWrite& write) {
  if (rows == nullptr || write.after_fault || (write.writes.bits() & spec.until.bits()) != 0)
    return true;
  bool later = false;
  for (const RowSpec& row : *rows) {
    if (row.matches(write) || (later && row.matches(opening))) return true;
    later |= row.id == spec.id;
  }
  return false;
}

std::vector<Stop> StopsOf(const RowSpec& spec, const RowScope& scope,
                          const std::vector<Occurrence>& occurrences, bool after) {
  std::vector<Stop> stops;
  for (const auto& [recoveries, edge, index] : occurrences) {
    const std::vector<StoredWrite>& writes = edge->writes;
    for (size_t at = index; at < writes.size(); ++at) {
      if (at > index && (!after || EndsWindow(spec, scope.boundaries, writes[index], writes[at])))
        break;
      const Crash& crash = after ? writes[at].after : writes[at].before;
      if (crash.node == engine::kNoNode) break;
      stops.push_back({recoveries, edge->from, edge->Until(crash), crash.node});
    }
  }
  return stops;
}

// The actions that can follow a row's write.
struct NextActions {
  std::set<std::string> same_pass, later;
  bool pass_ends = false;
  friend bool operator==(const NextActions&, const NextActions&) = default;
};

std::string Either(const std::set<std::string>& actions) {
  return Listed({actions.begin(), actions.end()}, "or");
}

std::string TextOf(const NextActions& next) {
  std::vector<std::string> parts;
  if (!next.same_pass.empty()) parts.push_back("the same pass " + Either(next.same_pass));
  if (next.pass_ends) {
    parts.push_back(absl::StrCat(parts.empty() ? "the pass ends" : "it ends",
                                 next.later.empty() ? "" : "; a later one ", Either(next.later)));
  }
  return absl::StrJoin(parts, ". Or ");
}

// Returns the second column, which describes the writes with the fewest faults in each family.
std::string NextText(const std::vector<Occurrence>& occurrences) {
  std::map<bool, NextActions> by_family;
  for (const auto& [recoveries, edge, index] : occurrences) {
    NextActions& next = by_family[IsOfSchema(recoveries)];
    const auto following = std::find_if(
        edge->writes.begin() + static_cast<ptrdiff_t>(index) + 1, edge->writes.end(),
        [](const StoredWrite& one) { return one.action.role != Action::Role::kRenewal; });
    if (following != edge->writes.end()) {
      next.same_pass.insert(following->action.phrase);
      continue;
    }
    next.pass_ends = true;
    for (const Action& action : recoveries->NextActions(edge->to)) next.later.insert(action.phrase);
  }
  if (by_family.size() == 1 || by_family[true] == by_family[false])
    return AsSentence(TextOf(by_family.begin()->second));
  if (absl::c_all_of(by_family, [](const auto& one) {
        return one.second.same_pass.empty() && one.second.later.size() == 1;
      })) {
    return absl::StrCat("The pass ends; a later one ", Either(by_family[true].later),
                        " (schema) or ", Either(by_family[false].later), " (migration).");
  }
  return absl::StrCat("Schema: ", TextOf(by_family[true]),
                      ". Migration: ", TextOf(by_family[false]), ".");
}

// Returns the facts in `asked` that have one value at every stop where they have any.
std::string StoredText(const std::vector<Fact>& asked, const std::vector<Stop>& stops) {
  std::vector<std::string> clauses;
  for (const Fact fact : asked) {
    const auto at = [&](bool value) {
      return [=](const Stop& stop) {
        return NodeOf(stop.recoveries, stop.node).facts.Has({fact, value});
      };
    };
    for (const bool value : {true, false}) {
      if (absl::c_all_of(stops, at(value))) {
        clauses.emplace_back(PhraseOf({fact, value}));
      } else if (absl::c_any_of(stops, at(value)) && absl::c_none_of(stops, at(!value))) {
        const bool of_schemas = absl::c_all_of(stops, [&](const Stop& stop) {
          return at(value)(stop) == IsOfSchema(stop.recoveries);
        });
        if (of_schemas || fact == Fact::kApprovalSpent)
          clauses.push_back(
              absl::StrCat(PhraseOf({fact, value}), of_schemas ? " (schema)" : " (if required)"));
      }
    }
  }
  return Listed(std::move(clauses), "and");
}

std::string SecondsText(int64_t ms) { return absl::StrCat(ms / 1000); }

// Returns a verb phrase, such as "waits 55 s and records an unknown outcome".
std::string TextOf(const Course& course, const Common& common, bool job_may_run) {
  const bool awaits_job = common.after_the_job && job_may_run;
  std::vector<std::string> parts, unordered;
  // Waits are ordered only against the last action, so the others must not appear to precede them.
  const bool ordered = !course.waits && !awaits_job;
  const bool begins_otherwise = common.begins && common.begins->role == Action::Role::kRoutine;
  if (begins_otherwise && ordered) parts.push_back(common.begins->phrase);
  for (size_t at = 0; at + 1 < course.actions.size(); ++at)
    (ordered ? parts : unordered).push_back(course.actions[at].phrase);
  if (course.waits) {
    parts.push_back(absl::StrCat(
        "waits ", SecondsText(common.wait_min_ms),
        common.wait_min_ms == common.wait_max_ms ? "" : " to " + SecondsText(common.wait_max_ms),
        " s", common.until.empty() ? "" : " for `" + common.until + "`"));
  }
  parts.push_back(absl::StrCat(
      common.first_write && common.in_first_pass ? "first " : "", course.actions.back().phrase,
      awaits_job ? " once the Job has finished" : "",
      common.after_user.empty() ? "" : " after a user's \"" + common.after_user + "\""));
  return absl::StrCat(
      Listed(std::move(parts), course.waits || common.in_first_pass ? "and" : "and later"),
      unordered.empty() ? "" : " (on the way it " + Listed(unordered, "and") + ")");
}

std::string TextOf(const std::vector<Conjunction>& any_of) {
  if (any_of.size() == 1 && any_of[0].size() == 1 && any_of[0][0].fact == Fact::kSchema)
    return ForFamily(any_of[0][0].value);
  std::vector<std::string> alternatives;
  bool compound = false;
  for (const Conjunction& conjunction : any_of) {
    std::vector<std::string> clauses;
    const char* family = "";
    for (const Literal literal : conjunction) {
      if (literal.fact == Fact::kSchema && conjunction.size() > 1) {
        family = literal.value ? " (schema)" : " (migration)";
      } else {
        clauses.emplace_back(PhraseOf(literal));
      }
    }
    compound |= conjunction.size() > 1;
    alternatives.push_back(Listed(std::move(clauses), "and") + family);
  }
  return "if " + absl::StrJoin(alternatives, compound ? ", or if " : " or ");
}

// Describes the recoveries from a set of stops.
class RecoveryText {
 public:
  RecoveryText(const std::vector<Stop>& stops, bool with_faults) {
    std::set<std::tuple<const Recoveries*, uint32_t>> seen;
    for (const Stop& stop : stops) {
      if (!seen.insert({stop.recoveries, stop.node}).second) continue;
      for (const Restart& restart : stop.recoveries->RestartsAfter(stop.node, with_faults))
        AddSamples(stop, restart);
    }
  }

  struct Style {
    std::string label;  // Precedes the first sentence, such as "schema: ".
    bool lists_steps = false;
    bool examples = false;
  };

  void AddTo(WriteTable::Row& row, Style style) const {
    const auto add = [&](std::string text) {
      WriteTable::Sentence* sentence = row.add_if_stopped();
      sentence->set_starts_line(!style.label.empty());
      sentence->set_text(AsSentence(std::exchange(style.label, "") + text));
      return sentence;
    };
    if (samples_.empty()) {
      add("the explored runs end here");
      return;
    }
    const std::vector<Case> cases = Separate(samples_);
    std::vector<std::string> steps;
    for (const Case& one : cases) {
      std::vector<std::string> alternatives;
      std::vector<const Source*> examples;

      bool in_first_pass = true;
      for (const int outcome : one.outcomes) {
        const Summary summary = Summarize(one, outcome);
        alternatives.push_back(TextOf(courses_[outcome], summary.common, summary.job_may_run));
        const bool others_wait =
            absl::c_any_of(one.outcomes, [&](int other) { return courses_[other].waits; });
        if (others_wait && !courses_[outcome].waits) alternatives.back() += " without a wait";
        in_first_pass &= summary.common.in_first_pass;
        if (courses_[outcome].actions.back().records_unknown) row.set_may_be_unknown(true);
        if (style.examples) examples.push_back(summary.example);
        MergeSteps(summary.common.some_steps, steps);
      }
      WriteTable::Sentence& sentence = *add(
          absl::StrCat(ConditionText(cases, one), in_first_pass ? "the next pass " : "recovery ",
                       absl::StrJoin(alternatives, ", or ")));
      for (const Source* source : examples)
        sentence.add_examples()->set_schedule(ScheduleOf(*source));
    }
    if (style.lists_steps && !steps.empty())
      add("on the way, as needed, it " + Listed(std::move(steps), "and"));
  }

 private:
  // The origin of a sample.
  struct Source {
    Stop stop;
    Restart restart;
    const Recovery* recovery = nullptr;
  };
  struct Summary {
    Common common;
    bool job_may_run = false;  // The Job has not finished at some restart.
    const Source* example = nullptr;
  };

  void AddSamples(const Stop& stop, const Restart& restart) {
    const Node& node = NodeOf(stop.recoveries, restart.node);
    Facts facts = node.facts;
    facts.Set(Fact::kTemplateChanged,
              node.job_template != NodeOf(stop.recoveries, stop.node).job_template);
    for (const auto& [course, recovery] : stop.recoveries->From(restart.node)) {
      const auto outcome = static_cast<size_t>(absl::c_find(courses_, course) - courses_.begin());
      if (outcome == courses_.size()) courses_.push_back(course);
      samples_.push_back({facts, static_cast<int>(outcome)});
      sources_.push_back({stop, restart, &recovery});
    }
  }

  Summary Summarize(const Case& one, int outcome) const {
    Summary summary;
    for (const size_t at : one.samples) {
      if (samples_[at].outcome != outcome) continue;
      if (summary.example == nullptr)
        summary = {sources_[at].recovery->common, false, &sources_[at]};
      summary.common.Merge(sources_[at].recovery->common);
      summary.job_may_run |= samples_[at].facts.Has({Fact::kJobFinished, false});
    }
    return summary;
  }

  // Returns the words before the subject, such as "otherwise, if no Job exists, ".
  std::string ConditionText(const std::vector<Case>& cases, const Case& one) const {
    if (cases.size() == 1) return "";
    if (!one.any_of.empty())
      return absl::StrCat(one.overlaps ? "otherwise, " : "", TextOf(one.any_of), ", ");
    for (const bool schema : {true, false}) {
      const Literal family = {Fact::kSchema, schema};
      const auto count = static_cast<size_t>(
          absl::c_count_if(samples_, [&](const Sample& of) { return of.facts.Has(family); }));
      if (count == samples_.size() ||
          !absl::c_all_of(one.samples, [&](size_t at) { return samples_[at].facts.Has(family); })) {
        continue;
      }
      return absl::StrCat(count == one.samples.size() ? "" : "otherwise, ", ForFamily(schema),
                          ", ");
    }
    return "otherwise ";
  }

  static std::string ScheduleOf(const Source& source) {
    Trail trail = {source.stop.from, {source.stop.hop}};
    absl::c_copy(source.restart.downtime, std::back_inserter(trail.hops));
    absl::c_copy(source.recovery->example, std::back_inserter(trail.hops));
    return engine::FormatSchedule(source.stop.recoveries->graph().schedule_of(trail));
  }

  std::vector<Course> courses_;  // By Sample::outcome.
  std::vector<Sample> samples_;
  std::vector<Source> sources_;  // Parallel to `samples_`.
};

// Describes the two families together or one after the other, whichever is shorter.
void AddRecovery(const std::vector<Stop>& stops, bool with_faults, RecoveryText::Style style,
                 WriteTable::Row& row) {
  std::vector<Stop> schema, migration;
  for (const Stop& stop : stops) (IsOfSchema(stop.recoveries) ? schema : migration).push_back(stop);
  const auto add = [&](bool apart, bool examples, WriteTable::Row& to) {
    if (apart) {
      RecoveryText(schema, with_faults)
          .AddTo(to, {style.label + "schema: ", style.lists_steps, examples});
      RecoveryText(migration, with_faults).AddTo(to, {"migration: ", style.lists_steps, examples});
    } else {
      RecoveryText(stops, with_faults).AddTo(to, {style.label, style.lists_steps, examples});
    }
  };
  const auto length = [&](bool apart) {
    WriteTable::Row draft;
    add(apart, /*examples=*/false, draft);
    size_t characters = 0;
    for (const WriteTable::Sentence& one : draft.if_stopped()) characters += one.text().size();
    return characters;
  };
  add(!schema.empty() && !migration.empty() && length(true) < length(false), style.examples, row);
}

std::vector<uint32_t> NodesIn(const Recoveries* recoveries, const std::vector<Stop>& stops) {
  std::vector<uint32_t> nodes;
  for (const Stop& stop : stops) {
    if (stop.recoveries == recoveries) nodes.push_back(stop.node);
  }
  return nodes;
}

// Adds "Some run ..." for each hazard that is reached, and one "No run ..." for the others.
void AddHazards(const RowSpec& spec, const RowScope& scope, WriteTable::Row& row) {
  const std::vector<Stop> stops = StopsOf(
      spec, scope, OccurrencesOf(spec, scope.hazard_graphs, /*simplest=*/false), /*after=*/true);
  std::vector<std::string> absent;
  const auto look_for = [&](Hazard hazard, bool anywhere) {
    for (const Recoveries* recoveries : scope.hazard_graphs) {
      std::optional<Trail> trail = recoveries->FindHazard(
          anywhere ? std::vector<uint32_t>{0} : NodesIn(recoveries, stops), hazard);
      if (!trail) continue;
      WriteTable::Sentence& sentence = *row.add_if_stopped();
      sentence.set_text(absl::StrCat("Some run ", PhraseOf(hazard), "."));
      if (!scope.examples) return;
      if (!anywhere) {
        const Stop& stop = *absl::c_find_if(stops, [&](const Stop& one) {
          return one.recoveries == recoveries && one.node == trail->from;
        });
        trail->from = stop.from;
        trail->hops.insert(trail->hops.begin(), stop.hop);
      }
      sentence.add_examples()->set_schedule(
          engine::FormatSchedule(recoveries->graph().schedule_of(*trail)));
      return;
    }
    absent.emplace_back(PhraseOf(hazard));
  };
  for (const Hazard hazard : spec.afterwards) look_for(hazard, /*anywhere=*/false);
  for (const Hazard hazard : spec.anywhere) look_for(hazard, /*anywhere=*/true);
  if (absent.empty()) return;
  WriteTable::Sentence& sentence = *row.add_if_stopped();
  sentence.set_text(absl::StrCat("No run ", absl::StrJoin(absent, "; none "), "."));
  sentence.set_starts_line(true);
}

}  // namespace

std::optional<WriteTable::Row> DescribeRow(const RowSpec& spec, const RowScope& scope) {
  const std::vector<Occurrence> occurrences = OccurrencesOf(spec, scope.graphs, scope.simplest);
  if (occurrences.empty()) return std::nullopt;
  WriteTable::Row row;
  row.set_id(spec.id);
  row.set_write(spec.title);
  const std::vector<Occurrence> simplest = OccurrencesOf(spec, scope.graphs, /*simplest=*/true);
  row.set_next(NextText(simplest));
  std::set<std::string> acts;
  for (const bool after : {false, true}) {
    if (!(after ? spec.after : spec.before)) continue;
    // A row with two sides spends its words on the first.
    const bool brief = after && spec.before;
    const std::vector<Stop> stops = StopsOf(spec, scope, brief ? simplest : occurrences, after);
    row.set_stops(row.stops() + static_cast<uint32_t>(stops.size()));
    const std::string stored = brief ? "" : StoredText(spec.stored, stops);
    std::string side = !spec.before ? "" : after ? "after this write, " : "before this write, ";
    if (!stored.empty())
      row.add_if_stopped()->set_text(AsSentence(std::exchange(side, "") + stored));
    AddRecovery(stops, /*with_faults=*/!scope.simplest && !brief,
                {.label = side, .lists_steps = spec.lists_steps, .examples = scope.examples}, row);
    for (const Recoveries* recoveries : scope.graphs)
      acts.merge(recoveries->NeededUserActions(NodesIn(recoveries, stops)));
  }
  for (const std::string& act : acts) row.add_user_actions(act);
  if (!spec.afterwards.empty() || !spec.anywhere.empty()) AddHazards(spec, scope, row);
  return row;
}

}  // namespace model::table
