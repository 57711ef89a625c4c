#include "try/results/acceptance.h"

#include <compare>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_replace.h"

namespace try_ {
namespace {

using reports::ShardFinding;

// A ShardFinding::Fault that can be compared.
struct FaultPattern {
  std::string kind, at, verb, by, object, subresource, sets, in_step;
  friend auto operator<=>(const FaultPattern&, const FaultPattern&) = default;
};

using Trigger = std::vector<FaultPattern>;  // Consecutive faults.
using Triggers = std::set<Trigger>;

// The values with which a rule matches a difference.
struct Symptom {
  std::string check, object, field;
  friend auto operator<=>(const Symptom&, const Symptom&) = default;
};

// Symptoms share a rule only if the same faults cause them. A rule with `field` matches no
// difference without one.
struct RuleKey {
  bool has_field;
  Triggers triggers;
  friend auto operator<=>(const RuleKey&, const RuleKey&) = default;
};

struct RuleItems {
  Texts checks, objects, fields;
};

ShardFinding::Fault ShardFaultOf(const InjectedFault& injected) {
  const config::FaultMatch match = MatchFor(injected);
  ShardFinding::Fault fault;
  fault.set_kind(match.kind(0));
  fault.set_at(match.at());
  fault.set_verb(match.verb());
  fault.set_by(match.by());
  fault.set_object(match.object());
  fault.set_subresource(match.subresource());
  fault.set_sets(match.sets());
  fault.set_in_step(match.in_step());
  return fault;
}

Trigger TriggerOf(const ShardFinding::Symptom& symptom) {
  Trigger trigger;
  for (const ShardFinding::Fault& fault : symptom.trigger()) {
    trigger.push_back({.kind = fault.kind(),
                       .at = fault.at(),
                       .verb = fault.verb(),
                       .by = fault.by(),
                       .object = fault.object(),
                       .subresource = fault.subresource(),
                       .sets = fault.sets(),
                       .in_step = fault.in_step()});
  }
  return trigger;
}

// Sets all keys but `kind` and `then`.
void SetKeys(const FaultPattern& fault, config::FaultMatch& match) {
  if (!fault.at.empty()) match.set_at(fault.at);
  if (!fault.verb.empty()) match.set_verb(fault.verb);
  if (!fault.by.empty()) match.set_by(fault.by);
  if (!fault.object.empty()) match.set_object(fault.object);
  if (!fault.subresource.empty()) match.set_subresource(fault.subresource);
  if (!fault.sets.empty()) match.set_sets(fault.sets);
  match.set_in_step(fault.in_step);
}

// Omits the triggers that contain another one, since its match covers them.
Triggers Shortest(const Triggers& triggers) {
  Triggers shortest;
  for (const Trigger& trigger : triggers) {
    const auto is_part = [&](const Trigger& other) {
      return other != trigger && absl::c_search(trigger, other) != trigger.end();
    };
    if (absl::c_none_of(triggers, is_part)) shortest.insert(trigger);
  }
  return shortest;
}

// Triggers that differ only in the kind of their last fault share an item of `fault`.
void AddTriggers(const Triggers& triggers, config::Match& match) {
  const bool needs_no_fault = triggers.contains(Trigger());
  if (needs_no_fault) return;
  std::map<Trigger, Texts> last_kinds;
  for (Trigger trigger : triggers) {
    const std::string kind = std::exchange(trigger.back().kind, "");
    last_kinds[trigger].insert(kind);
  }
  for (const auto& [trigger, kinds] : last_kinds) {
    config::FaultMatch* item = match.add_fault();
    for (size_t i = 0; i + 1 < trigger.size(); ++i) {
      item->add_kind(trigger[i].kind);
      SetKeys(trigger[i], *item);
      item = item->mutable_then();
    }
    item->mutable_kind()->Assign(kinds.begin(), kinds.end());
    SetKeys(trigger.back(), *item);
  }
}

// Returns the stems of the extra objects whose names are random. No run without faults shows such a
// name, so the mask lacks it. As in learn.h, three values make it random.
Texts RandomStemsIn(const ShardFinding& finding) {
  std::map<std::string, Texts> names;  // By stem.
  for (const ShardFinding::Symptom& symptom : finding.symptoms()) {
    if (symptom.check() == CheckOf(Difference::Kind::kExtra).name)
      names[symptom.stem()].insert(symptom.object());
  }
  Texts stems;
  for (const auto& [stem, objects] : names) {
    if (objects.size() >= 3) stems.insert(stem);
  }
  return stems;
}

}  // namespace

void AddSymptoms(const std::vector<RunResult>& results, const Cause& cause, ShardFinding& finding) {
  Texts added;  // In text format.
  for (const size_t at : cause.results) {
    for (const Difference& one : results[at].differences) {
      if (one.severity != cause.severity) continue;
      ShardFinding::Symptom symptom;
      symptom.set_check(CheckOf(one.kind).name);
      symptom.set_object(SelectorOf(FamilyOf(one.object)));
      symptom.set_field(absl::StrReplaceAll(GenericPath(one.field), {{"[]", "[*]"}}));
      if (one.stem) symptom.set_stem(SelectorOf(*one.stem));
      for (const InjectedFault& fault : results[at].faults)
        *symptom.add_trigger() = ShardFaultOf(fault);
      const bool is_new = added.insert(symptom.ShortDebugString()).second;
      if (is_new) *finding.add_symptoms() = symptom;
    }
  }
}

std::vector<config::Match> MatchesFor(const ShardFinding& finding) {
  const Texts random_stems = RandomStemsIn(finding);
  std::map<Symptom, Triggers> symptoms;
  for (const ShardFinding::Symptom& one : finding.symptoms()) {
    const std::string& object = random_stems.contains(one.stem()) ? one.stem() : one.object();
    symptoms[{one.check(), object, one.field()}].insert(TriggerOf(one));
  }
  std::map<RuleKey, RuleItems> rules;
  for (const auto& [symptom, triggers] : symptoms) {
    const bool has_field = !symptom.field.empty();
    RuleItems& items = rules[{has_field, Shortest(triggers)}];
    items.checks.insert(symptom.check);
    items.objects.insert(symptom.object);
    if (has_field) items.fields.insert(symptom.field);
  }
  std::vector<config::Match> matches;
  for (const auto& [key, items] : rules) {
    config::Match& match = matches.emplace_back();
    match.mutable_check()->Assign(items.checks.begin(), items.checks.end());
    match.mutable_object()->Assign(items.objects.begin(), items.objects.end());
    match.mutable_field()->Assign(items.fields.begin(), items.fields.end());
    AddTriggers(key.triggers, match);
  }
  return matches;
}

}  // namespace try_
