#include "model/table/cells.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "model/table/conditions.h"
#include "model/table/window.h"

namespace model::table {
namespace {

// More alternatives for the write of a later pass would only repeat the third column.
constexpr size_t kLaterActionsMax = 2;
constexpr char kOnceTheJobHasEnded[] = " once the Job and its Pod have ended";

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

// The actions that can follow a row's write.
struct NextActions {
  std::set<std::string> same_pass;
  std::set<std::string> later;
  bool pass_ends = false;
  WriteSet writes;              // Those of all these actions.
  bool lists_examples = false;  // See RowSpec::lists_later_writes.
};
using NextByFamily = std::map<bool, NextActions>;  // By whether the resource is a schema.

NextByFamily NextActionsOf(const RowSpec& spec, const std::vector<Occurrence>& occurrences) {
  NextByFamily by_family;
  std::set<std::pair<const Recoveries*, uint32_t>> ends;
  for (const Occurrence& occurrence : occurrences) {
    const auto& [recoveries, edge, index] = occurrence;
    const auto& from = NodeOf(recoveries, edge->from);
    // A bad release makes its Job fail without any fault.
    const bool follows_a_failure = from.faults > 0 || edge->writes[index].after_fault ||
                                   from.facts.Has({Fact::kJobFailed}) || from.has_lasting_failure;
    if (follows_a_failure && !spec.needs_a_fault) continue;
    NextActions& next = by_family[IsOfSchema(recoveries)];
    next.lists_examples = spec.lists_later_writes;
    if (const StoredWrite* following = NextWriteInPass(spec, occurrence)) {
      next.same_pass.insert(following->action.phrase);
      next.writes |= following->writes;
      continue;
    }
    next.pass_ends = true;
    if (!ends.emplace(recoveries, edge->to).second) continue;
    for (const StoredWrite* following : recoveries->NextWrites(edge->to)) {
      next.later.insert(following->action.phrase);
      next.writes |= following->writes;
    }
  }
  return by_family;
}

std::string TextOf(const NextActions& next) {
  const std::string same_pass =
      "the same pass " + Listed({next.same_pass.begin(), next.same_pass.end()}, "or");
  if (!next.same_pass.empty()) return next.pass_ends ? same_pass + ", or ends" : same_pass;
  const bool has_too_many = next.later.size() > kLaterActionsMax;
  if (next.later.empty() || (has_too_many && !next.lists_examples)) return "the pass ends";
  return absl::StrCat("the pass ends, and a later one ",
                      has_too_many ? "makes the next write. For example, it " : "",
                      Listed({next.later.begin(), next.later.end()}, "or"));
}

// Returns the second column.
std::string NextText(const NextByFamily& by_family) {
  std::set<std::string> texts;
  for (const auto& [schema, next] : by_family) texts.insert(TextOf(next));
  if (texts.empty()) return "No run without faults makes this write.";
  if (texts.size() == 1) return AsSentence(*texts.begin());
  return absl::StrCat("Schema: ", TextOf(by_family.at(true)),
                      ". Migration: ", TextOf(by_family.at(false)), ".");
}

std::set<Facts> FactsAt(const std::vector<Stop>& stops) {
  std::set<Facts> facts;
  for (const Stop& stop : stops) facts.insert(NodeOf(stop.recoveries, stop.node).facts);
  return facts;
}

// Returns the facts in `asked` that have one value at every stop where they have any.
std::string StoredText(const std::vector<Fact>& asked, const std::set<Facts>& stops) {
  std::vector<std::string> clauses, of_a_schema;
  for (const Fact fact : asked) {
    const auto at = [&](bool value) {
      return [=](const Facts& stop) { return stop.Has({fact, value}); };
    };
    for (const bool value : {true, false}) {
      if (absl::c_all_of(stops, at(value))) {
        clauses.emplace_back(PhraseOf({fact, value}));
      } else if (absl::c_any_of(stops, at(value)) && absl::c_none_of(stops, at(!value))) {
        const bool of_schemas = absl::c_all_of(
            stops, [&](const Facts& stop) { return at(value)(stop) == stop.Has({Fact::kSchema}); });
        if (of_schemas) {
          of_a_schema.emplace_back(PhraseOf({fact, value}));
        } else if (fact == Fact::kApprovalSpent) {
          clauses.push_back(absl::StrCat(PhraseOf({fact, value}), " (if required)"));
        }
      }
    }
  }
  const std::string text = Listed(std::move(clauses), "and");
  if (of_a_schema.empty()) return text;
  return absl::StrCat(text, text.empty() ? "for" : ". For", " a schema, ",
                      Listed(std::move(of_a_schema), "and"));
}

std::vector<uint32_t> NodesIn(const Recoveries* recoveries, const std::vector<Stop>& stops) {
  std::vector<uint32_t> nodes;
  for (const Stop& stop : stops) {
    if (stop.recoveries == recoveries) nodes.push_back(stop.node);
  }
  return nodes;
}

// Whether the recoveries from a row's stops make its write again.
struct Repetition {
  bool some_recovery_repeats = false;
  bool some_next_pass_omits = false;
};

Repetition RepetitionAfter(const std::vector<Stop>& stops, const RowSpec& spec) {
  Repetition repetition;
  if (!spec.says_if_repeated) return repetition;
  std::vector<const Recoveries*> graphs;
  for (const Stop& stop : stops) {
    if (!absl::c_linear_search(graphs, stop.recoveries)) graphs.push_back(stop.recoveries);
    for (const Edge& edge : NodeOf(stop.recoveries, stop.node).edges) {
      if (edge.kind == Edge::Kind::kPass && edge.unprompted)
        repetition.some_next_pass_omits |= absl::c_none_of(edge.writes, spec.matches);
    }
  }
  for (const Recoveries* graph : graphs)
    repetition.some_recovery_repeats |= graph->CanStore(NodesIn(graph, stops), spec.matches);
  return repetition;
}

std::string TextOf(Repetition repetition) {
  if (!repetition.some_recovery_repeats)
    return "The write is stored: the next pass finds it, and does not repeat it.";
  return repetition.some_next_pass_omits ? "The write is stored, but recovery may repeat it."
                                         : "The write is stored, but the next pass repeats it.";
}

// Returns a verb phrase, such as "waits for the create window and records an unknown outcome".
std::string TextOf(const Course& course, const Common& common, bool job_may_run) {
  const bool awaits_job = common.after_the_job && job_may_run;
  std::vector<std::string> parts, unordered;
  // Waits are ordered only against the last action, so the others must not appear to precede them.
  const bool ordered = !course.waits && !awaits_job;
  const bool begins_otherwise = common.begins && common.begins->role == Action::Role::kRoutine;
  if (begins_otherwise && ordered) parts.push_back(common.begins->phrase);
  for (size_t at = 0; at + 1 < course.actions.size(); ++at)
    (ordered ? parts : unordered).push_back(course.actions[at].phrase);
  if (course.waits) parts.push_back(common.until.empty() ? "waits" : "waits for " + common.until);
  parts.push_back(absl::StrCat(
      course.actions.back().phrase,
      common.first_write && common.in_first_pass ? " before anything else" : "",
      awaits_job ? kOnceTheJobHasEnded : "",
      common.after_user.empty() ? "" : " after a user's \"" + common.after_user + "\""));
  return absl::StrCat(
      Listed(std::move(parts), course.waits || common.in_first_pass ? "and" : "and then"),
      unordered.empty() ? "" : " (on the way it " + Listed(unordered, "and") + ")");
}

// Joins verb phrases, and says only once that all of them wait for the Job.
std::string OneOf(std::vector<std::string> alternatives) {
  const auto awaits_job = [](const std::string& one) { return one.ends_with(kOnceTheJobHasEnded); };
  if (alternatives.size() < 2 || !absl::c_all_of(alternatives, awaits_job))
    return absl::StrJoin(alternatives, ", or ");
  for (std::string& one : alternatives) one.erase(one.rfind(kOnceTheJobHasEnded));
  return absl::StrCat(absl::StrJoin(alternatives, ", or "), ",", kOnceTheJobHasEnded);
}

// Restricts `clause` to `family`, unless that is empty: "the Job failed" becomes "a schema's Job
// failed".
std::string OfFamily(absl::string_view family, absl::string_view clause) {
  if (family.empty()) return std::string(clause);
  return absl::ConsumePrefix(&clause, "the ") ? absl::StrCat("a ", family, "'s ", clause)
                                              : absl::StrCat(clause, " (", family, ")");
}

std::string TextOf(const std::vector<Conjunction>& any_of) {
  if (any_of.size() == 1 && any_of[0].size() == 1 && any_of[0][0].fact == Fact::kSchema)
    return ForFamily(any_of[0][0].value);
  std::vector<std::string> alternatives;
  bool compound = false;
  for (const Conjunction& conjunction : any_of) {
    std::vector<std::string> clauses;
    absl::string_view family;
    for (const Literal literal : conjunction) {
      if (literal.fact == Fact::kSchema && conjunction.size() > 1) {
        family = literal.value ? "schema" : "migration";
      } else {
        clauses.emplace_back(PhraseOf(literal));
      }
    }
    compound |= conjunction.size() > 1;
    alternatives.push_back(OfFamily(family, Listed(std::move(clauses), "and")));
  }
  return "if " + absl::StrJoin(alternatives, compound ? ", or if " : " or ");
}

// One way to recover from one restart.
struct Observed {
  Facts facts;  // At the restart.
  Course course;
  Common common;
  // Returns the text of a schedule that shows it. Empty for the observations of another scenario.
  std::function<std::string(const ScheduleWriter&)> example = {};
};

std::string ScheduleOf(const Stop& stop, const Restart& restart, const std::vector<Hop>& recovery,
                       const ScheduleWriter& schedule_of) {
  Trail trail = stop.trail;
  absl::c_copy(restart.downtime, std::back_inserter(trail.hops));
  absl::c_copy(recovery, std::back_inserter(trail.hops));
  return schedule_of(stop.recoveries->graph(), trail);
}

// Whether `late` is `timely`, a recovery that waits for `deadline`, after an outage that has
// outlasted that deadline.
bool IsSameAfterItsWait(const Observed& timely, const std::string& deadline, const Observed& late) {
  if (!timely.course.waits || timely.common.until != deadline) return false;
  Facts facts = timely.facts;
  if (facts.Has({Fact::kExecutorMayRun})) facts.Set(Fact::kExecutorMayRun, false);
  return !late.course.waits && late.course.actions == timely.course.actions && late.facts == facts;
}

// Returns `recovery` as a row with RowSpec::spans_the_job describes it.
Observed ByTheEndOfTheJob(const Observed& recovery, const Facts& end) {
  Observed coarse = {end, {.actions = recovery.course.actions}, {}};
  coarse.facts.Set(Fact::kSchema, recovery.facts.Has({Fact::kSchema}));
  coarse.facts.Set(Fact::kJobFinished, false);
  const bool has_result = end.Has({Fact::kJobSucceeds}) || end.Has({Fact::kNoResult, false});
  coarse.common.after_the_job = has_result && recovery.common.after_the_job;
  return coarse;
}

// Returns the distinct recoveries from `stops`, in their order.
std::vector<Observed> RecoveriesFrom(const std::vector<Stop>& stops, const RowSpec& spec,
                                     bool simplest) {
  std::vector<Observed> all;
  std::set<std::tuple<Facts, Course, Common>> seen;
  for (const Stop& stop : stops) {
    const Node& first = NodeOf(stop.recoveries, stop.first);
    for (const Restart& restart :
         stop.recoveries->RestartsAfter(stop.node, simplest ? nullptr : &spec.covers)) {
      const Node& node = NodeOf(stop.recoveries, restart.node);
      const std::string& deadline = first.deadline;
      const bool is_past_deadline = !deadline.empty() && node.deadline.empty();
      Facts facts = node.facts;
      facts.Set(Fact::kTemplateChanged, node.job_template != first.job_template);
      for (const auto& [course, recovery] : stop.recoveries->From(restart.node)) {
        // The clock waits for a user who is about to help, which hides the recovery without one.
        if (!simplest && recovery.common.needs_user) continue;
        const auto add = [&](Observed one, const std::vector<Hop>& example) {
          if (!seen.emplace(one.facts, one.course, one.common).second) return;
          one.example = std::bind_front(ScheduleOf, stop, restart, std::cref(example));
          all.push_back(std::move(one));
        };
        const Observed observed = {facts, course, recovery.common};
        const auto is_same = [&](const Observed& timely) {
          return IsSameAfterItsWait(timely, deadline, observed);
        };
        if (spec.spans_the_job) {
          for (const auto& [end, example] : recovery.example_by_end)
            add(ByTheEndOfTheJob(observed, end), example);
        } else if (!is_past_deadline || absl::c_none_of(all, is_same)) {
          add(observed, recovery.example);
        }
      }
    }
  }
  return all;
}

// Describes a set of recoveries.
class RecoveryText {
 public:
  // `label` precedes the first sentence, such as "schema: ".
  RecoveryText(std::vector<Observed> observed, std::string label)
      : observed_(std::move(observed)), label_(std::move(label)) {
    // The first recovery is the usual one. It has the fewest faults, and knows the outcome if any
    // does.
    absl::c_stable_partition(
        observed_, [](const Observed& one) { return !one.course.actions.back().records_unknown; });
    for (const Observed& one : observed_) {
      const auto outcome =
          static_cast<size_t>(absl::c_find(courses_, one.course) - courses_.begin());
      if (outcome == courses_.size()) courses_.push_back(one.course);
      samples_.push_back({one.facts, static_cast<int>(outcome)});
    }
    if (!samples_.empty()) cases_ = Separate(samples_);
  }

  void AddTo(WriteTable::Row& row, const ScheduleWriter& schedule_of) const {
    std::string label = label_;
    const auto add = [&](std::string text) {
      WriteTable::Sentence* sentence = row.add_if_stopped();
      sentence->set_starts_line(!label.empty());
      sentence->set_text(AsSentence(std::exchange(label, "") + text));
      return sentence;
    };
    if (cases_.empty()) add("the explored runs end here");
    for (size_t at = 0; at < cases_.size(); ++at) {
      // The usual case, which ends the decision list, precedes its exceptions.
      const Case& one = at == 0 ? cases_.back() : cases_[at - 1];
      WriteTable::Sentence& sentence = *add(SentenceOf(one, nullptr));
      if (at > 0 && label_.empty()) {
        sentence.set_starts_line(true);
        *sentence.mutable_exception() = ExceptionOf(one);
      }
      for (const int outcome : one.outcomes) {
        if (courses_[outcome].actions.back().records_unknown) row.set_may_be_unknown(true);
        if (schedule_of)
          sentence.add_examples()->set_schedule(
              Summarize(one, outcome).Example().example(schedule_of));
      }
    }
  }

  // Whether the text speaks about the family of `facts`.
  bool Describes(const Facts& facts) const {
    const Literal family = {Fact::kSchema, facts.Has({Fact::kSchema})};
    return absl::c_any_of(samples_, [&](const Sample& one) { return one.facts.Has(family); });
  }

  // Returns the sentence that applies to `other` if it is false of it, or else an empty string.
  std::string SentenceRefutedBy(const Observed& other) const {
    const Case& one = CaseOf(cases_, other.facts);
    const std::string sentence = SentenceOf(one, nullptr);
    const bool is_listed = absl::c_any_of(
        one.outcomes, [&](int outcome) { return courses_[outcome] == other.course; });
    return is_listed && SentenceOf(one, &other) == sentence ? "" : sentence;
  }

 private:
  struct Summary {
    Common common;
    const Observed* first = nullptr;
    const Observed* with_running_job =
        nullptr;  // The first whose Job has not finished at the restart.

    void Add(const Observed& one) {
      if (first == nullptr) *this = {one.common, &one};
      common.Merge(one.common);
      if (with_running_job == nullptr && one.facts.Has({Fact::kJobFinished, false}))
        with_running_job = &one;
    }

    // A sentence that says that recovery awaits the Job needs an example in which it does.
    const Observed& Example() const {
      return common.after_the_job && with_running_job != nullptr ? *with_running_job : *first;
    }
  };

  Summary Summarize(const Case& one, int outcome) const {
    Summary summary;
    for (const size_t at : one.samples) {
      if (samples_[at].outcome == outcome) summary.Add(observed_[at]);
    }
    return summary;
  }

  WriteTable::Exception ExceptionOf(const Case& one) const {
    WriteTable::Exception exception;
    for (const Conjunction& conjunction : one.any_of)
      exception.add_any_of(
          std::string(absl::StripPrefix(TextOf(std::vector<Conjunction>{conjunction}), "if ")));
    exception.set_recovery(RecoveryOf(one, nullptr));
    exception.set_otherwise(one.overlaps);
    return exception;
  }

  // Returns the sentence of a case. `also` is a further recovery that it must describe, or null.
  std::string SentenceOf(const Case& one, const Observed* also) const {
    return ConditionText(one) + RecoveryOf(one, also);
  }

  // Returns the part of that sentence after the condition.
  std::string RecoveryOf(const Case& one, const Observed* also) const {
    const bool any_waits =
        absl::c_any_of(one.outcomes, [&](int outcome) { return courses_[outcome].waits; });
    std::vector<std::string> alternatives;
    bool in_first_pass = true;
    for (const int outcome : one.outcomes) {
      const Course& course = courses_[outcome];
      Summary summary = Summarize(one, outcome);
      if (also != nullptr && also->course == course) summary.Add(*also);
      // An exception says only what differs, and "without a wait" says enough.
      summary.common.first_write &= one.any_of.empty() && !any_waits;
      alternatives.push_back(TextOf(course, summary.common, summary.with_running_job != nullptr));
      if (any_waits && !course.waits) alternatives.back() += " without a wait";
      in_first_pass &= summary.common.in_first_pass;
    }
    return (in_first_pass ? "the next pass " : "recovery ") + OneOf(std::move(alternatives));
  }

  // Returns the words before the subject, such as "otherwise, if no Job exists, ".
  std::string ConditionText(const Case& one) const {
    if (cases_.size() == 1) return "";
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
      return absl::StrCat(count == one.samples.size() ? "" : "normally, ", ForFamily(schema), ", ");
    }
    return "normally ";
  }

  std::vector<Observed> observed_;
  std::string label_;
  std::vector<Course> courses_;  // By Sample::outcome.
  std::vector<Sample> samples_;  // Parallel to `observed_`.
  std::vector<Case> cases_;
};

// Describes the two families one after the other if their usual recoveries differ, or if that is
// shorter.
std::vector<RecoveryText> TextsOf(const std::vector<Observed>& observed) {
  std::vector<Observed> schema, migration;
  for (const Observed& one : observed)
    (one.facts.Has({Fact::kSchema}) ? schema : migration).push_back(one);
  const std::vector<RecoveryText> together = {RecoveryText(observed, "")};
  if (schema.empty() || migration.empty()) return together;
  const std::vector<RecoveryText> apart = {RecoveryText(schema, "schema: "),
                                           RecoveryText(migration, "migration: ")};
  if (schema.front().course != migration.front().course) return apart;
  const auto length = [](const std::vector<RecoveryText>& texts) {
    WriteTable::Row draft;
    for (const RecoveryText& text : texts) text.AddTo(draft, /*schedule_of=*/nullptr);
    size_t characters = 0;
    for (const WriteTable::Sentence& one : draft.if_stopped()) characters += one.text().size();
    return characters;
  };
  return length(apart) < length(together) ? apart : together;
}

// A hazard of a row, and a run that has it, if any.
struct HazardResult {
  Hazard hazard;
  const Recoveries* recoveries = nullptr;  // Null if no run has it.
  Trail trail = {};
};

std::vector<HazardResult> SearchHazards(const RowSpec& spec, const RowScope& scope) {
  std::vector<Stop> stops;
  if (!spec.afterwards.empty())
    stops = StopsOf(spec, OccurrencesOf(spec, scope.hazard_graphs, /*simplest=*/false),
                    /*simplest=*/false);
  const auto search = [&](Hazard hazard, bool anywhere) -> HazardResult {
    for (const Recoveries* recoveries : scope.hazard_graphs) {
      std::optional<Trail> trail = recoveries->FindHazard(
          anywhere ? std::vector<uint32_t>{0} : NodesIn(recoveries, stops), hazard);
      if (!trail) continue;
      if (anywhere) return {hazard, recoveries, *std::move(trail)};
      const Stop& stop = *absl::c_find_if(stops, [&](const Stop& one) {
        return one.recoveries == recoveries && one.node == trail->from;
      });
      trail->from = stop.trail.from;
      trail->hops.insert(trail->hops.begin(), stop.trail.hops.begin(), stop.trail.hops.end());
      return {hazard, recoveries, *std::move(trail)};
    }
    return {hazard};
  };
  std::vector<HazardResult> results;
  if (spec.invariant) results.push_back(search(*spec.invariant, /*anywhere=*/true));
  for (const Hazard hazard : spec.afterwards) results.push_back(search(hazard, /*anywhere=*/false));
  for (const Hazard hazard : spec.anywhere) results.push_back(search(hazard, /*anywhere=*/true));
  return results;
}

// Adds the sentence of each hazard, on a line of their own.
void AddHazards(absl::Span<const HazardResult> results, const RowScope& scope,
                WriteTable::Row& row) {
  bool is_first = true;
  for (const auto& [hazard, recoveries, trail] : results) {
    WriteTable::Sentence& sentence = *row.add_if_stopped();
    sentence.set_text(std::string(SentenceOf(hazard, /*occurs=*/recoveries != nullptr)));
    sentence.set_starts_line(std::exchange(is_first, false));
    if (recoveries == nullptr || !scope.schedule_of) continue;
    sentence.add_examples()->set_schedule(scope.schedule_of(recoveries->graph(), trail));
  }
}

void AddUserActions(const RowSpec& spec, const RowScope& scope, const std::vector<Stop>& stops,
                    WriteTable::Row& row) {
  std::set<std::string> acts;
  bool blocks_migration = false;
  for (const Recoveries* recoveries : scope.graphs) {
    std::set<std::string> needed = recoveries->NeededUserActions(NodesIn(recoveries, stops));
    blocks_migration |= !needed.empty() && !IsOfSchema(recoveries);
    acts.merge(needed);
  }
  for (const std::string& act : acts) row.add_user_actions(act);
  if (!spec.names_user_actions || !blocks_migration) return;
  WriteTable::Sentence& sentence = *row.add_if_stopped();
  sentence.set_starts_line(true);
  sentence.set_text(
      "Whether or not the Lease is released, an `unresolvedRun` can block the migration until a "
      "person acts.");
}

TableObservations::Facts ToProto(const Facts& facts) {
  TableObservations::Facts proto;
  proto.set_known(facts.known_bits());
  proto.set_values(facts.true_bits());
  return proto;
}

Facts FromProto(const TableObservations::Facts& proto) {
  return Facts::FromBits(proto.known(), proto.values());
}

TableObservations::Action ToProto(const Action& action) {
  TableObservations::Action proto;
  proto.set_role(static_cast<int>(action.role));
  proto.set_phrase(action.phrase);
  proto.set_records_unknown(action.records_unknown);
  return proto;
}

Action FromProto(const TableObservations::Action& proto) {
  return {static_cast<Action::Role>(proto.role()), proto.phrase(), proto.records_unknown()};
}

TableObservations::Recovery ToProto(const Observed& observed) {
  TableObservations::Recovery proto;
  *proto.mutable_facts() = ToProto(observed.facts);
  proto.set_waits(observed.course.waits);
  for (const Action& action : observed.course.actions) *proto.add_actions() = ToProto(action);
  proto.set_until(observed.common.until);
  proto.set_in_first_pass(observed.common.in_first_pass);
  proto.set_first_write(observed.common.first_write);
  proto.set_after_the_job(observed.common.after_the_job);
  if (observed.common.begins) *proto.mutable_begins() = ToProto(*observed.common.begins);
  return proto;
}

Observed FromProto(const TableObservations::Recovery& proto) {
  Observed observed;
  observed.facts = FromProto(proto.facts());
  observed.course.waits = proto.waits();
  for (const auto& action : proto.actions()) observed.course.actions.push_back(FromProto(action));
  observed.common.until = proto.until();
  observed.common.in_first_pass = proto.in_first_pass();
  observed.common.first_write = proto.first_write();
  observed.common.after_the_job = proto.after_the_job();
  if (proto.has_begins()) observed.common.begins = FromProto(proto.begins());
  return observed;
}

void AddNextActions(const NextActions& next, TableObservations::Row& row) {
  row.mutable_same_pass()->Add(next.same_pass.begin(), next.same_pass.end());
  row.mutable_later()->Add(next.later.begin(), next.later.end());
  row.set_pass_ends(next.pass_ends);
}

void AddNextActions(const TableObservations::Row& row, NextActions& next) {
  next.same_pass.insert(row.same_pass().begin(), row.same_pass().end());
  next.later.insert(row.later().begin(), row.later().end());
  next.pass_ends |= row.pass_ends();
}

// Returns the stops at `occurrences` and the recoveries from them, without the next actions.
TableObservations::Row ObserveStops(const RowSpec& spec, const RowScope& scope,
                                    const std::vector<Occurrence>& occurrences) {
  TableObservations::Row row;
  row.set_id(spec.id);
  const std::vector<Stop> stops = StopsOf(spec, occurrences, scope.simplest);
  for (const Facts& facts : FactsAt(stops)) *row.add_stops() = ToProto(facts);
  const Repetition repetition = RepetitionAfter(stops, spec);
  row.set_some_recovery_repeats(repetition.some_recovery_repeats);
  row.set_some_next_pass_omits(repetition.some_next_pass_omits);
  for (const Observed& one : RecoveriesFrom(stops, spec, /*simplest=*/false))
    *row.add_recoveries() = ToProto(one);
  for (const HazardResult& result : SearchHazards(spec, scope)) {
    if (result.recoveries != nullptr) row.add_hazards(static_cast<int>(result.hazard));
  }
  return row;
}

// Compares the statements of a row with other scenarios.
class Refuter {
 public:
  Refuter(const RowSpec& spec, const RowStatements& statements)
      : spec_(spec),
        said_(statements.row()),
        repetition_{said_.some_recovery_repeats(), said_.some_next_pass_omits()} {
    if (statements.has_next_of_schema()) AddNextActions(statements.next_of_schema(), next_[true]);
    if (statements.has_next_of_migration())
      AddNextActions(statements.next_of_migration(), next_[false]);
    for (const TableObservations::Facts& facts : said_.stops()) stops_.insert(FromProto(facts));
    std::vector<Observed> recoveries;
    for (const auto& recovery : said_.recoveries()) recoveries.push_back(FromProto(recovery));
    texts_ = TextsOf(recoveries);
  }

  // Returns each sentence that `row` contradicts, with the statement that is true instead.
  std::map<std::string, std::string> RefutedBy(const TableObservations::Row& row,
                                               bool schema) const {
    std::map<std::string, std::string> refuted;
    const auto compare = [&](const std::string& said, const std::string& seen) {
      if (said != seen) refuted.emplace(said, seen);
    };
    compare(NextText(next_), NextText(NextWith(row, schema)));
    std::set<Facts> stops = stops_;
    for (const TableObservations::Facts& facts : row.stops()) stops.insert(FromProto(facts));
    compare(StoredText(spec_.stored, stops_), StoredText(spec_.stored, stops));
    compare(TextOf(repetition_),
            TextOf(Repetition{repetition_.some_recovery_repeats || row.some_recovery_repeats(),
                              repetition_.some_next_pass_omits || row.some_next_pass_omits()}));
    for (const TableObservations::Recovery& recovery : row.recoveries()) {
      const Observed seen = FromProto(recovery);
      const std::string sentence = SentenceRefutedBy(seen);
      if (sentence.empty()) continue;
      const char* subject = seen.common.in_first_pass ? "the next pass " : "recovery ";
      refuted.emplace(sentence, subject + TextOf(seen.course, seen.common,
                                                 seen.facts.Has({Fact::kJobFinished, false})));
    }
    for (const int number : row.hazards()) {
      if (absl::c_linear_search(said_.hazards(), number)) continue;
      const auto hazard = static_cast<Hazard>(number);
      refuted.emplace(SentenceOf(hazard, /*occurs=*/false), SentenceOf(hazard, /*occurs=*/true));
    }
    return refuted;
  }

 private:
  NextByFamily NextWith(const TableObservations::Row& row, bool schema) const {
    NextByFamily next = next_;
    if (!row.same_pass().empty() || row.pass_ends()) AddNextActions(row, next[schema]);
    return next;
  }

  std::string SentenceRefutedBy(const Observed& seen) const {
    for (const RecoveryText& text : texts_) {
      if (text.Describes(seen.facts)) return text.SentenceRefutedBy(seen);
    }
    return "only the other family makes this write";
  }

  const RowSpec& spec_;
  const TableObservations::Row& said_;
  const Repetition repetition_;
  NextByFamily next_;
  std::set<Facts> stops_;
  std::vector<RecoveryText> texts_;
};

}  // namespace

std::optional<WriteTable::Row> DescribeRow(const RowSpec& spec, const RowScope& scope) {
  const std::vector<Occurrence> occurrences = OccurrencesOf(spec, scope.graphs, scope.simplest);
  if (occurrences.empty()) return std::nullopt;
  WriteTable::Row row;
  row.set_id(spec.id);
  row.set_write(spec.title);
  const NextByFamily next = NextActionsOf(spec, occurrences);
  row.set_next(NextText(next));
  WriteSet writes, next_writes;
  for (const Occurrence& one : occurrences) writes |= one.write().writes;
  for (const auto& [schema, actions] : next) next_writes |= actions.writes;
  for (const Write write : writes) row.add_writes(std::string(InfoOf(write).name));
  for (const Write write : next_writes) row.add_next_writes(std::string(InfoOf(write).name));
  const std::vector<Stop> stops = StopsOf(spec, occurrences, scope.simplest);
  row.set_stops(static_cast<uint32_t>(stops.size()));
  const std::vector<HazardResult> hazards = SearchHazards(spec, scope);
  const size_t leading = spec.invariant ? 1 : 0;
  AddHazards(absl::MakeSpan(hazards).first(leading), scope, row);
  if (spec.says_if_repeated) row.add_if_stopped()->set_text(TextOf(RepetitionAfter(stops, spec)));
  const std::string stored = StoredText(spec.stored, FactsAt(stops));
  if (!stored.empty()) row.add_if_stopped()->set_text(AsSentence(stored));
  for (const RecoveryText& text : TextsOf(RecoveriesFrom(stops, spec, scope.simplest)))
    text.AddTo(row, scope.schedule_of);
  AddUserActions(spec, scope, stops, row);
  AddHazards(absl::MakeSpan(hazards).subspan(leading), scope, row);
  return row;
}

TableObservations::Row ObserveRow(RowSpec spec, Recoveries& graph) {
  if (spec.subject) spec.matches = std::bind_front(&Subject::Includes, *spec.subject);
  const RowScope scope = {.graphs = {&graph}, .hazard_graphs = {&graph}};
  const std::vector<Occurrence> occurrences = OccurrencesOf(spec, scope.graphs, /*simplest=*/false);
  TableObservations::Row row = ObserveStops(spec, scope, occurrences);
  for (const auto& [schema, next] : NextActionsOf(spec, occurrences)) AddNextActions(next, row);
  return row;
}

std::optional<RowStatements> StatementsOf(const RowSpec& spec, const RowScope& scope) {
  const std::vector<Occurrence> occurrences = OccurrencesOf(spec, scope.graphs, /*simplest=*/false);
  if (occurrences.empty()) return std::nullopt;
  RowStatements statements;
  *statements.mutable_row() = ObserveStops(spec, scope, occurrences);
  for (const auto& [schema, next] : NextActionsOf(spec, occurrences)) {
    AddNextActions(next, schema ? *statements.mutable_next_of_schema()
                                : *statements.mutable_next_of_migration());
  }
  return statements;
}

std::vector<std::string> CounterexamplesOf(const RowSpec& spec, const RowStatements& statements,
                                           const std::vector<TableObservations>& observed) {
  const Refuter refuter(spec, statements);
  std::set<std::pair<std::string, std::string>> reported;
  std::vector<std::string> messages;
  for (const TableObservations& scenario : observed) {
    for (const TableObservations::Row& row : scenario.rows()) {
      if (row.id() != spec.id) continue;
      for (const auto& [said, seen] : refuter.RefutedBy(row, scenario.schema())) {
        if (!reported.emplace(said, seen).second) continue;
        messages.push_back(absl::StrCat("row ", spec.id, " says \"", said, "\", but in ",
                                        scenario.scenario(), ": ", seen));
      }
    }
  }
  return messages;
}

}  // namespace model::table
