#include "try/oracles/reference/outcome.h"

#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "try/oracles/json.h"
#include "try/oracles/reference/readiness.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using protocol::ClusterView;
using protocol::ObjectView;

struct OutcomeFact {
  std::string text;           // For the user. Empty if the fact only guards the others.
  std::string expression;     // In CEL, about `object`. Empty if it is not worth expecting.
  bool repeats_spec = false;  // If so, it may say nothing about the outcome.
};
using OutcomeFacts = std::vector<OutcomeFact>;

struct StatusFacts {
  OutcomeFacts states, values;  // The two levels of outcome.h, without children.
  OutcomeFacts currency;        // That the status is about the current spec.
  OutcomeFacts messages;        // The values with several words. They may explain a failure.
};

// Other keys are data, such as the names of Pods.
bool IsFieldName(const std::string& key) {
  const auto is_part = [](char c) { return absl::ascii_isalnum(c) || c == '_'; };
  return !key.empty() && absl::ascii_isalpha(key[0]) && absl::c_all_of(key, is_part) &&
         !IsOneOf(key, {"in", "true", "false", "null"});  // CEL cannot select these.
}

// Returns whether the value looks like one of an enumeration, and not like a name or a message.
bool IsStateWord(const std::string& value, const ObjectView& sample) {
  constexpr size_t kBytesMax = 40;
  const auto is_part = [](char c) { return absl::ascii_isalpha(c) || absl::StrContains(" _-", c); };
  const bool is_name = WithWord(value, sample.name(), "") != value;
  return !value.empty() && value.size() <= kBytesMax && absl::c_all_of(value, is_part) && !is_name;
}

void AddFieldFacts(const std::string& path, const Json& value, const ObjectView& sample,
                   StatusFacts& facts) {
  if (value.is_object()) {
    for (const auto& [key, member] : value.items()) {
      if (IsFieldName(key)) AddFieldFacts(absl::StrCat(path, ".", key), member, sample, facts);
    }
    return;
  }
  const std::string field = "object." + path;
  const std::string shown = value.is_string() ? value.get<std::string>() : PrintJson(value);
  const std::string text = absl::StrCat(path, ": ", shown);
  if (path == "status.observedGeneration" && value == sample.generation()) {
    facts.currency.push_back({"", field + " == object.metadata.generation"});
  } else if (value.is_boolean() || (value.is_string() && IsStateWord(shown, sample))) {
    // The status may mirror a field of the spec, which a later step can change.
    const std::string key = path.substr(path.rfind('.') + 1);
    const Json spec = ParseJson(sample.spec()).value_or(Json());
    const bool mirrors_spec = spec.contains(key) && spec[key] == value;
    facts.states.push_back(
        {.text = text,
         .expression =
             absl::StrCat(field, " == ", mirrors_spec ? "object.spec." + key : PrintJson(value)),
         .repeats_spec = value.is_string() && absl::StrContains(sample.spec(), PrintJson(value))});
  } else if (value.is_number()) {  // A count changes if the sample is scaled.
    facts.values.push_back({text, value > 0 ? field + " > 0" : ""});
  } else if (!value.empty() && !shown.empty()) {
    facts.values.push_back({text, absl::StrCat("has(", field, ")")});
    if (absl::StrContains(shown, ' ')) facts.messages.push_back(facts.values.back());
  }
}

std::string HasConditionInCel(const std::string& variable, const protocol::Condition& condition) {
  return absl::StrCat(variable,
                      ".status.conditions.exists(c, c.type == ", PrintJson(condition.type()),
                      " && string(c.status) == ", PrintJson(condition.status()), ")");
}

StatusFacts StatusFactsOf(const ObjectView& sample) {
  StatusFacts facts;
  AddFieldFacts("status", ParseJson(sample.status()).value_or(Json::object()), sample, facts);
  const auto is_true = [](const protocol::Condition& condition) {
    return absl::EqualsIgnoreCase(condition.status(), "true");
  };
  const bool has_true_one = absl::c_any_of(sample.conditions(), is_true);
  for (const protocol::Condition& condition : sample.conditions()) {
    const bool is_expected = is_true(condition) || !has_true_one;
    facts.states.push_back({ConditionText(sample, condition),
                            is_expected ? HasConditionInCel("object", condition) : ""});
  }
  return facts;
}

// Returns a fact for each kind of child, with the condition that states the success of one.
OutcomeFacts ChildFactsOf(const ObjectView& sample, const ClusterView& view) {
  std::map<std::string, const protocol::Condition*> kinds;
  for (const ObjectView& child : view.objects()) {
    if (!Owns(sample, child)) continue;
    const protocol::Condition*& condition = kinds[child.kind()];
    if (StatesSuccess(child)) condition = SuccessConditionOf(child);
  }
  OutcomeFacts facts;
  for (const auto& [kind, condition] : kinds) {
    const bool has_condition = condition != nullptr;
    facts.push_back(
        {absl::StrCat("child ", kind, has_condition ? " (" + condition->type() + ")" : ""),
         absl::StrCat("objects.exists(o, o.kind == ", PrintJson(kind),
                      " && o.metadata.ownerReferences.exists(r, r.uid == object.metadata.uid)",
                      has_condition ? " && " + HasConditionInCel("o", *condition) : "", ")")});
  }
  return facts;
}

// An owner reference cannot cross namespaces, so such a child is only named after its sample.
OutcomeFacts NamesakeFactsOf(const ObjectView& sample, const RunRecord& run, int32_t step) {
  std::set<Subject> created;
  for (const WriteRecord& write : run.writes) {
    if (write.step() > step || !write.changed()) continue;
    const Subject object = ObjectNamed(write.kind(), write.namespace_(), write.name());
    const bool is_namesake =
        WithWord(write.name(), sample.name(), "") != write.name() && object != SubjectOf(sample);
    const bool creates = write.by() == WriteRecord::CONTROLLER && !write.election() &&
                         IsOneOf(write.verb(), {"create", "apply"});
    if (creates && is_namesake) created.insert(object);
    if (write.verb() == "delete") created.erase(object);
  }
  OutcomeFacts facts;
  for (const Subject& object : created) {
    // Without the namespace, the sample itself could pass for its copy.
    const std::string in_namespace =
        object.name_space.empty()
            ? ""
            : " && o.metadata[\"namespace\"] == " + PrintJson(object.name_space);
    facts.push_back(
        {"created " + TitleOf(object),
         absl::StrCat("objects.exists(o, o.kind == ", PrintJson(object.kind),
                      " && o.metadata.name == ", PrintJson(object.name), in_namespace, ")")});
  }
  return facts;
}

OutcomeFacts ChildOrNamesakeFactsOf(const ObjectView& sample, const ClusterView& view,
                                    const RunRecord& run) {
  const OutcomeFacts children = ChildFactsOf(sample, view);
  return children.empty() ? NamesakeFactsOf(sample, run, view.step()) : children;
}

OutcomeFacts Joined(OutcomeFacts facts, const OutcomeFacts& more) {
  facts.insert(facts.end(), more.begin(), more.end());
  return facts;
}

bool OnlyRepeatsSpec(const OutcomeFacts& facts) {
  return absl::c_all_of(facts, [](const OutcomeFact& fact) { return fact.repeats_spec; });
}

// Returns the view in which Campaign.expect is checked, or null.
const ClusterView* ViewBeforeFinalDeletions(const RunRecord& run) {
  const ClusterView* last = nullptr;
  for (const ClusterView& view : run.observations.views()) {
    if (!view.follows_deletion()) last = &view;
  }
  return last;
}

// The facts about a sample in one run.
struct Levels {
  OutcomeFacts states, others, currency;
  int64_t generation = 0;
};

// Returns null if there is no view, or if the view lacks the object.
const ObjectView* ObjectInView(const Subject& subject, const ClusterView* view) {
  if (view == nullptr) return nullptr;
  const auto found = absl::c_find_if(
      view->objects(), [&](const ObjectView& object) { return SubjectOf(object) == subject; });
  return found == view->objects().end() ? nullptr : &*found;
}

// Returns nothing if ObjectInView is null.
std::optional<Levels> LevelsOf(const Subject& subject, const ClusterView* view,
                               const RunRecord& run) {
  const ObjectView* sample = ObjectInView(subject, view);
  if (sample == nullptr) return std::nullopt;
  const StatusFacts status = StatusFactsOf(*sample);
  return Levels{status.states, Joined(status.values, ChildOrNamesakeFactsOf(*sample, *view, run)),
                status.currency, sample->generation()};
}

// Returns whether two levels both name states, but have none in common. Weaker facts would then
// accept both, such as Running and Failed.
bool Contradict(const Levels& one, const Levels& other) {
  if (OnlyRepeatsSpec(one.states) || OnlyRepeatsSpec(other.states)) return false;
  return absl::c_none_of(one.states, [&](const OutcomeFact& fact) {
    const auto is_same = [&](const OutcomeFact& another) {
      return another.expression == fact.expression;
    };
    return !fact.repeats_spec && absl::c_any_of(other.states, is_same);
  });
}

// Returns the expressions that hold in all runs, but not without the controller.
std::vector<std::string> ExpressionsAbout(const Subject& subject,
                                          const std::vector<const RunRecord*>& runs,
                                          const RunRecord& without_controller) {
  const std::optional<Levels> unaided =
      LevelsOf(subject, ViewBeforeFinalDeletions(without_controller), without_controller);
  const bool has_all_steps = unaided && !without_controller.observations.has_blocked_step();
  std::vector<Levels> all;
  for (const RunRecord* run : runs) {
    std::vector<const ClusterView*> views =
        ViewsBeforeRecreation(subject, *run, without_controller);
    views.push_back(ViewBeforeFinalDeletions(*run));
    for (const ClusterView* view : views) {
      std::optional<Levels> levels = LevelsOf(subject, view, *run);
      if (!levels || (view != views[0] && Contradict(all.back(), *levels))) return {};
      if (has_all_steps && levels->generation > unaided->generation)
        levels->others.push_back(
            {"", absl::StrCat("object.metadata.generation > ", unaided->generation)});
      all.push_back(*std::move(levels));
    }
  }
  OutcomeFacts common;
  const auto add_common = [&](OutcomeFacts Levels::* level) {
    for (const OutcomeFact& fact : all[0].*level) {
      const auto is_same = [&](const OutcomeFact& one) {
        return one.expression == fact.expression;
      };
      const auto has_it = [&](const Levels& run) { return absl::c_any_of(run.*level, is_same); };
      if (unaided && has_it(*unaided)) continue;
      if (!fact.expression.empty() && absl::c_all_of(all, has_it)) common.push_back(fact);
    }
  };
  add_common(&Levels::states);
  if (OnlyRepeatsSpec(common)) add_common(&Levels::others);
  add_common(&Levels::currency);
  std::vector<std::string> expressions;
  for (const OutcomeFact& fact : common) expressions.push_back(fact.expression);
  return expressions;
}

bool HasFinalSpec(const Subject& sample, int32_t step, const RunRecord& run) {
  const ObjectView* last = ObjectInView(sample, ViewBeforeFinalDeletions(run));
  return last != nullptr && absl::c_any_of(run.observations.views(), [&](const ClusterView& view) {
           const ObjectView* object = view.step() == step ? ObjectInView(sample, &view) : nullptr;
           return object != nullptr && object->spec() == last->spec();
         });
}

}  // namespace

std::string DescribeOutcome(const ObjectView& sample, const ClusterView& view,
                            const RunRecord& run) {
  const StatusFacts status = StatusFactsOf(sample);
  const OutcomeFacts facts =
      Joined(status.states, OnlyRepeatsSpec(status.states)
                                ? Joined(status.values, ChildOrNamesakeFactsOf(sample, view, run))
                                : status.messages);
  std::vector<std::string> texts;
  if (sample.status().empty() && sample.conditions().empty()) texts.emplace_back("no status");
  for (const OutcomeFact& fact : facts) texts.push_back(fact.text);
  return texts.empty() ? "status: " + sample.status() : absl::StrJoin(texts, ", ");
}

std::vector<const ClusterView*> ViewsBeforeRecreation(const Subject& sample, const RunRecord& run,
                                                      const RunRecord& without_controller) {
  const ObjectView* last = ObjectInView(sample, ViewBeforeFinalDeletions(run));
  if (last == nullptr) return {};
  std::vector<const ClusterView*> views;
  std::optional<std::string> predecessor_uid;
  for (const ClusterView& view : run.observations.views()) {
    const ObjectView* object = ObjectInView(sample, &view);
    if (object == nullptr || object->uid() == last->uid() || view.follows_deletion()) continue;
    if (object->uid() == predecessor_uid) {
      views.back() = &view;
    } else if (HasFinalSpec(sample, view.step(), run) ||
               HasFinalSpec(sample, view.step(), without_controller)) {
      predecessor_uid = object->uid();
      views.push_back(&view);
    }
  }
  return views;
}

std::vector<std::string> ExpectationsOf(const std::set<Subject>& samples,
                                        const std::vector<const RunRecord*>& runs,
                                        const RunRecord& without_controller) {
  STOPGAP_CHECK(!runs.empty(), "an outcome needs a run");
  const ClusterView* view = ViewBeforeFinalDeletions(*runs[0]);
  std::map<Subject, std::vector<std::string>> expressions;
  for (const Subject& sample : samples)
    expressions[sample] = ExpressionsAbout(sample, runs, without_controller);
  // `KIND:` applies to every object of the kind, also to those that Kubernetes creates.
  const auto holds_for_whole_kind = [&](const std::string& kind, const std::string& expression) {
    return absl::c_all_of(view->objects(), [&](const ObjectView& object) {
      if (object.kind() != kind) return true;
      const auto own = expressions.find(SubjectOf(object));
      return object.is_custom() && own != expressions.end() &&
             absl::c_linear_search(own->second, expression);
    });
  };
  std::vector<std::string> expectations;
  for (const auto& [sample, own] : expressions) {
    for (const std::string& expression : own) {
      const std::string guard =
          holds_for_whole_kind(sample.kind, expression)
              ? ""
              : absl::StrCat("object.metadata.name != ", PrintJson(sample.name), " || ");
      const std::string text = absl::StrCat(sample.kind, ": ", guard, expression);
      if (!absl::c_linear_search(expectations, text)) expectations.push_back(text);
    }
  }
  return expectations;
}

}  // namespace try_
