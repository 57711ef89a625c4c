#include "reports/tables/definitions.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "model/catalog/assumptions.h"
#include "model/catalog/concessions.h"
#include "model/catalog/rules.h"
#include "model/catalog/writes.h"
#include "model/checks/verdict.h"
#include "model/judge/excuses.h"
#include "model/judge/properties.h"
#include "model/scenarios/failure_table.h"
#include "reports/gate/summarize.h"
#include "reports/result.h"
#include "reports/tables/promises.h"
#include "reports/tables/safety_state.h"

namespace reports {
namespace {

struct ReferencePage {
  const char* path;
  const char* title;
  const char* sources;
  const char* introduction;
};

constexpr ReferencePage kPropertiesPage = {
    "gate/properties.md", "Properties", "the declarations in `model/`",
    "A *guarantee* says what users rely on, under the [assumptions](assumptions.md). An "
    "*invariant* says how this design achieves it. A *convention* pins a detail, and a change of "
    "it is no violation. See [how a run is judged](../internals/design.md#judging-a-run). The "
    "[last "
    "section](#conclusions) lists the conclusions that a pass, which is one `Reconcile` call, can "
    "draw. A scenario names one as a goal with `conclusion NAME`."};
constexpr ReferencePage kAssumptionsPage = {
    "gate/assumptions.md", "Assumptions", "`model/catalog/assumptions.cc`",
    "The lifecycle is safe only if its environment meets these conditions. The "
    "[reference](reference.md#dropping-an-assumption) shows how to get a counterexample without "
    "one. "
    "Further conditions are [outside the model](limits.md#outside-the-model)."};
constexpr ReferencePage kExemptionsPage = {
    "gate/exemptions.md", "Exemptions", "`model/guarantees/exemptions.cc`",
    "No operator can keep every guarantee if a user breaks an [assumption](assumptions.md), for "
    "example by removing its finalizer. This table lists the clauses of "
    "[properties](properties.md) that may then fail, for the affected operation only. Any other "
    "failure is a violation. The rows of a window or a hole apply only to [other "
    "designs](designs.md). A hole still fails the gate: its rows only let the search continue."};
constexpr ReferencePage kRulesPage = {
    "lifecycle/rules.md", "Lifecycle rules", "`model/catalog/rules.cc`",
    "A lifecycle rule is one named decision of the manager or of the executor. The gate's reports "
    "name the last rule that was followed. Search `lifecycle/` for its name to find the code. "
    "The [overview](overview.md) shows how the rules fit together. A full gate fails if a rule is "
    "never followed, unless it is exempt from coverage."};
constexpr ReferencePage kWritesReferencePage = {
    "lifecycle/writes.md", "Names of writes", "`model/catalog/writes.cc` and `declared_writes.cc`",
    "These are all the changes that the controllers store. One request can match several entries. "
    "Paths outside `metadata` and `spec` are relative to `status`. "
    "The [durable-write table](../gate/durable-writes.md) shows the recovery from a crash at "
    "each."};
constexpr ReferencePage kSafetyStatePage = {
    "gate/safety-state.md", "Safety state", "`model/catalog/safety_records.cc`",
    "Recovery from a crash depends on these records. A full gate fails unless each is written by "
    "the families that have it, and by no other."};
constexpr ReferencePage kPromisesPage = {
    "gate/promises.md", "Promises", "`reports/tables/promises.cc`",
    "These are the promises of Ptah's page \"Execution guarantees\". A full gate fails unless each "
    "property of a row is exercised in that family and holds, and each test and script exists. "
    "`./tools/test` runs those."};

constexpr ReferencePage kCataloguePages[] = {kPropertiesPage, kExemptionsPage, kRulesPage,
                                             kWritesReferencePage};
constexpr char kFailuresPath[] = "gate/failures.md";

// Returns the details that have a text.
std::vector<DefinedName::Detail> DetailsOf(
    std::initializer_list<std::pair<absl::string_view, absl::string_view>> all) {
  std::vector<DefinedName::Detail> details;
  for (const auto& [label, text] : all) {
    if (!text.empty()) details.push_back({std::string(label), std::string(text)});
  }
  return details;
}

// Returns nothing for a name that applies to both families, as most do.
const char* OnlyFamily(const model::Named& named) {
  if (named.schema == named.migration) return "";
  return named.schema ? "schema" : "migration";
}

void DefineProperties(std::vector<DefinedName>& names) {
  for (const model::PropertyInfo& info : model::Properties()) {
    const model::Property property = model::PropertyNamed(info.name);
    const absl::string_view level = model::LevelName(info.level);
    std::string topic = absl::StrCat(level, "s");
    topic[0] = absl::ascii_toupper(topic[0]);
    names.push_back(
        {.name = std::string(info.name),
         .kind = "a property",
         .definition = std::string(info.definition),
         .details = DetailsOf({{"level", level},
                               {"kind", model::PropertyKindName(info.kind)},
                               {"check", info.check},
                               {"applies to", model::ScopeText(info)},
                               {"depends on", absl::StrJoin(AssumptionsOf(property), ", ")},
                               {"risk", model::RiskText(info)}}),
         .page = kPropertiesPage.path,
         .topic = topic});
  }
}

void DefineVerdicts(std::vector<DefinedName>& names) {
  for (int at = 0; at < model::kVerdictCount; ++at) {
    const model::VerdictInfo& info = model::InfoOf(static_cast<model::Verdict>(at));
    names.push_back({.name = std::string(info.name),
                     .kind = "a conclusion of a pass",
                     .definition = absl::StrCat("The pass ", info.write, "."),
                     .details = DetailsOf({{"sound if", info.sound_if}}),
                     .page = kPropertiesPage.path,
                     .topic = "Conclusions"});
  }
  constexpr std::pair<const char*, const char*> kOfTheGate[] = {
      {kReadable,
       "Every property holds, recovery always finishes and every goal was reached, within the "
       "bounds of the search."},
      {kUnreadable, "A guarantee or an invariant was violated, or another check failed."},
      {kHoles, "The chosen design has known holes, and no other violation was found."},
      {kUnreached, "No property was violated, but a goal or a coverage target was not reached."},
      {kUndecided, "The search is incomplete: it reached a limit, or a shard is missing."},
      {kChanged,
       "Every guarantee and invariant holds, but a convention or the result of a what-if script "
       "has changed."},
      {kStale, "Every window is readable, but a checked-in page or schedule is out of date."}};
  for (const auto& [name, definition] : kOfTheGate) {
    names.push_back({.name = name,
                     .kind = "a verdict of the gate",
                     .definition = definition,
                     .page = "gate/reference.md"});
  }
}

void DefineAssumptions(std::vector<DefinedName>& names) {
  for (const model::AssumptionInfo& info : model::Assumptions()) {
    std::vector<absl::string_view> excused;
    for (const model::Excuse& excuse : model::Excuses()) {
      if (excuse.assumption == info.assumption)
        excused.push_back(model::InfoOf(excuse.property).name);
    }
    names.push_back({.name = std::string(info.name),
                     .kind = "an assumption",
                     .definition = std::string(info.statement),
                     .details = DetailsOf({{"checked", info.checked},
                                           {"excuses", absl::StrJoin(excused, ", ")},
                                           {"without it", info.without},
                                           {"reason", info.why},
                                           {"mitigation", info.mitigation}}),
                     .page = kAssumptionsPage.path});
  }
}

void DefineRules(std::vector<DefinedName>& names) {
  for (const model::RuleTopic& topic : model::RuleTopics()) {
    for (const model::Named& rule : topic.rules) {
      std::vector<absl::string_view> parts;
      for (const model::Named& other : model::Rules()) {
        if (other.part_of == rule.name) parts.push_back(other.name);
      }
      names.push_back({.name = std::string(rule.name),
                       .kind = "a lifecycle rule",
                       .definition = std::string(rule.definition),
                       .details = DetailsOf({{"notes", rule.notes},
                                             {"family", OnlyFamily(rule)},
                                             {"part of", rule.part_of},
                                             {"sub-rules", absl::StrJoin(parts, ", ")},
                                             {"exempt", rule.exempt}}),
                       .page = kRulesPage.path,
                       .topic = std::string(topic.title)});
    }
  }
}

void DefineWrites(std::vector<DefinedName>& names) {
  for (const model::Named& write : model::Writes()) {
    const absl::string_view fields = model::InfoOf(*model::WriteByName(write.name)).fields;
    const std::string changes =
        fields.empty() ? "" : absl::StrCat("`", absl::StrReplaceAll(fields, {{" ", "`, `"}}), "`");
    names.push_back({.name = std::string(write.name),
                     .kind = "a durable write",
                     .definition = std::string(write.definition),
                     .details = DetailsOf({{"may change", changes}, {"family", OnlyFamily(write)}}),
                     .page = kWritesReferencePage.path});
  }
}

// The stored fields that the durable-write table names.
constexpr std::pair<const char*, const char*> kFieldsOfTheTable[] = {
    {"activeOperation",
     "In the status: the claim, which records the current operation and reserves its Job's name."},
    {"admissionSnapshot",
     "In the claim: the Job's template and the cluster objects that shape its Pod, fixed before "
     "the Job is created."},
    {"Consumed", "A condition of an approval: an Apply has spent it, and no other can use it."},
    {"dispatchNotAfter",
     "In an Apply's claim: the middle of its window, after which no executor starts SQL."},
    {"dispatchStarted",
     "In the claim: the dispatch mark. It is set just before the Job is created, so it means that "
     "a Job may exist."},
    {"jobUID", "In the claim: the UID of its Job, recorded once that Job has been read back."},
    {"leaseEpoch", "In the claim: the token of the Lease acquisition on which the claim depends."},
    {"mayWriteUntil",
     "In a migration's unresolved run: the time until which its executor may still write."},
    {"nextReconciliationTime", "In the status: the time of the next refresh or retry."},
    {"observeAfter",
     "In a schema's pending observation: the earliest start of the proof, if the executor was not "
     "seen to end."},
    {"pendingBindingRetirement",
     "In a schema's status: the plan and the Job from before an upgrade that are still to be "
     "cleaned up."},
    {"pendingLockRelease",
     "In the status: the record that the Lease is still to be released. It outlives the claim."},
    {"pendingObservation",
     "In a schema's status: the outcome of an Apply, until a proof has read the database."},
    {"unresolvedRun",
     "In a migration's status: a run whose effect is unknown or partial, until a reading or a user "
     "settles it."},
};

// Defines those fields, and any other by the writes that may change it.
void DefineFields(std::vector<DefinedName>& names) {
  std::map<std::string, std::set<absl::string_view>> writers;  // By the last part of a path.
  for (const model::Named& write : model::Writes()) {
    const absl::string_view fields = model::InfoOf(*model::WriteByName(write.name)).fields;
    for (const absl::string_view path : absl::StrSplit(fields, ' ', absl::SkipEmpty())) {
      if (!absl::StrContains(path, '['))
        writers[std::string(path.substr(path.rfind('.') + 1))].insert(write.name);
    }
  }
  std::map<std::string, std::string> definitions(std::begin(kFieldsOfTheTable),
                                                 std::end(kFieldsOfTheTable));
  for (const auto& [name, writes] : writers)
    definitions.emplace(name, "A field that the manager stores.");
  for (const auto& [name, definition] : definitions) {
    names.push_back({.name = name,
                     .kind = "a stored field",
                     .definition = definition,
                     .details = DetailsOf({{"changed by", absl::StrJoin(writers[name], ", ")}}),
                     .page = "lifecycle/objects.md"});
  }
}

void DefineWindows(std::vector<DefinedName>& names) {
  for (uint32_t at = 0; at < model::kKnownWindowCount; ++at) {
    const model::KnownWindowInfo& info = model::InfoOf(static_cast<model::KnownWindow>(at));
    names.push_back({.name = std::string(info.name),
                     .kind = info.is_hole ? "a known hole of another design"
                                          : "a window that another design admits",
                     .definition = std::string(info.text),
                     .page = "gate/designs.md"});
  }
}

std::string ReferenceText(const ReferencePage& page, const std::vector<DefinedName>& names) {
  std::string text =
      absl::StrCat("# ", page.title, "\n\n", page.introduction, "\n\nGenerated from ", page.sources,
                   IsCatalogue(page.path) ? ".\n" : " by `./stopgap table --write`.\n");
  std::string topic;
  for (const DefinedName& one : names) {
    if (one.page != page.path) continue;
    if (one.topic != topic) absl::StrAppend(&text, "\n## ", one.topic, "\n");
    topic = one.topic;
    absl::StrAppend(&text, topic.empty() ? "\n## " : "\n### ", one.name, "\n\n", one.definition,
                    "\n");
    if (!one.details.empty()) text += "\n";
    for (const auto& [label, detail] : one.details) {
      absl::StrAppend(&text, "- **", label, ":** ", detail, "\n");
    }
  }
  return text;
}

std::string ExemptionsTable() {
  std::string text =
      "\n| assumption, window or hole | property | clause | cause |\n| --- | --- | --- | --- |\n";
  for (const model::guarantees::Exemption& row : model::guarantees::Exemptions()) {
    const absl::string_view ground =
        std::visit([](auto one) { return model::InfoOf(one).name; }, row.ground);
    const auto* window = std::get_if<model::KnownWindow>(&row.ground);
    const char* kind = window == nullptr                ? ""
                       : model::InfoOf(*window).is_hole ? "hole "
                                                        : "window ";
    absl::StrAppend(&text, "| ", kind, ground, " | ", row.property, " | ", row.clause, " | ",
                    row.cause.text, " |\n");
  }
  return text;
}

}  // namespace

std::vector<DefinedName> DefinedNames() {
  std::vector<DefinedName> names;
  DefineProperties(names);
  DefineVerdicts(names);
  DefineAssumptions(names);
  DefineRules(names);
  DefineWrites(names);
  DefineWindows(names);
  DefineFields(names);
  return names;
}

std::map<std::string, std::string> ReferencePages() {
  const std::vector<DefinedName> names = DefinedNames();
  std::map<std::string, std::string> pages;
  pages[kAssumptionsPage.path] = ReferenceText(kAssumptionsPage, names);
  pages[kSafetyStatePage.path] = ReferenceText(kSafetyStatePage, {}) + "\n" + SafetyStateTable();
  pages[kPromisesPage.path] = ReferenceText(kPromisesPage, {}) + "\n" + PromisesTable();
  return pages;
}

std::map<std::string, std::string> Catalogues() {
  const std::vector<DefinedName> names = DefinedNames();
  std::map<std::string, std::string> pages = {{kFailuresPath, model::PageOfFailureTable()}};
  for (const ReferencePage& page : kCataloguePages) pages[page.path] = ReferenceText(page, names);
  pages[kExemptionsPage.path] += ExemptionsTable();
  return pages;
}

bool IsCatalogue(const std::string& page) {
  return page == kFailuresPath ||
         std::ranges::any_of(kCataloguePages,
                             [&](const ReferencePage& one) { return page == one.path; });
}

}  // namespace reports
