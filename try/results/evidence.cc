#include "try/results/evidence.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/command.h"
#include "reports/render/outputs.h"
#include "reports/render/page.h"
#include "reports/render/schedule_directory.h"
#include "reports/result.h"
#include "try/faults/edits.h"
#include "try/oracles/json.h"
#include "try/results/missing_features.h"
#include "try/results/run_names.h"
#include "try/results/schedule_file.h"
#include "try/search/schedule.h"
#include "try/search/timeline.h"

namespace try_ {
namespace {

using ObjectDiffs = google::protobuf::RepeatedPtrField<reports::ObjectDiff>;
using RunSteps = google::protobuf::RepeatedPtrField<reports::RunStep>;

// Compares snapshots. It numbers the values of Secrets, so that equal ones can be recognized.
class Differ {
 public:
  // Pairs objects by UID within a run, and by title across runs.
  enum class Match { kByUid, kByTitle };

  // A snapshot, and the names to show in place of its own.
  struct Side {
    const Snapshot& snapshot;
    RunNames::Replacements names = {};
  };

  ObjectDiffs Diff(const Side& before, const Side& after, Match match) {
    const auto find = [&](const Side& in, const auto& entry) {
      const Object* namesake = in.snapshot.Find(entry.first);
      if (match == Match::kByTitle || namesake == entry.second) return namesake;
      return in.snapshot.FindUid(entry.second->uid);
    };
    ObjectDiffs diffs;
    for (const auto& entry : before.snapshot.objects) {
      if (find(after, entry) != nullptr) continue;
      reports::ObjectDiff& diff = *diffs.Add();
      diff.set_object(absl::StrReplaceAll(TitleOf(entry.first), before.names));
      diff.set_change("removed");
    }
    for (const auto& entry : after.snapshot.objects) {
      const Object* old = find(before, entry);
      if (old == entry.second) continue;
      const Fields from = old == nullptr ? Fields() : Renamed(old->fields, before.names);
      const Fields to = Renamed(entry.second->fields, after.names);
      reports::ObjectDiff diff;
      diff.set_object(absl::StrReplaceAll(TitleOf(entry.first), after.names));
      diff.set_change(old == nullptr ? "added" : "changed");
      for (const std::string& path : ChangedPaths(from, to)) {
        reports::ObjectDiff::Field& field = *diff.add_fields();
        field.set_path(path);
        field.set_before(Text(entry.first, from, path));
        field.set_after(Text(entry.first, to, path));
      }
      if (!diff.fields().empty()) diffs.Add(std::move(diff));
    }
    return diffs;
  }

 private:
  static Fields Renamed(const Fields& fields, const RunNames::Replacements& names) {
    Fields renamed;
    for (auto [path, value] : fields) {
      value.text = absl::StrReplaceAll(value.text, names);
      value.unsorted = absl::StrReplaceAll(value.unsorted, names);
      renamed.emplace(absl::StrReplaceAll(path, names), std::move(value));
    }
    return renamed;
  }

  std::string Text(const Subject& object, const Fields& fields, const std::string& path) {
    const auto field = fields.find(path);
    if (field == fields.end()) return "";
    const auto& [text, type, unsorted] = field->second;
    if (HoldsSecretValues(object.kind, path) && !text.empty() && text != kRandom) {
      return absl::StrCat("<redacted ", secrets_.emplace(text, secrets_.size() + 1).first->second,
                          ">");
    }
    if (type == protocol::Facts::Field::LIST)
      return absl::StrCat("[", absl::StrReplaceAll(unsorted, {{"\n", ", "}}), "]");
    return type == protocol::Facts::Field::STRING ? absl::StrCat("\"", text, "\"") : text;
  }

  std::map<std::string, size_t> secrets_;
};

using HistorySteps = std::vector<HistoryStep>;

// Fills `steps` from `all`, the steps of `run`.
void AddRunSteps(const RunRecord& run, const HistorySteps& all, SnapshotStore& snapshots,
                 Differ& differ, RunSteps& steps) {
  std::string before = run.initial_snapshot();
  RunNames names;
  RunNames::Replacements old_names = names.Add(snapshots.Get(before));
  for (const HistoryStep& step : all) {
    const RunNames::Replacements new_names = names.Add(snapshots.Get(step.snapshot));
    reports::RunStep& added = *steps.Add();
    added.set_actor(step.actor);
    added.set_label(names.LabelOf(step, snapshots));
    added.set_response(step.response);
    added.mutable_faults()->Assign(step.faults.begin(), step.faults.end());
    *added.mutable_changes() =
        differ.Diff({snapshots.Get(before), old_names}, {snapshots.Get(step.snapshot), new_names},
                    Differ::Match::kByUid);
    old_names = new_names;
    before = step.snapshot;
  }
}

// Aligns the steps of the reference run and a failing one on a longest common subsequence.
void Align(const HistorySteps& left, const HistorySteps& right, reports::Comparison& comparison) {
  // By the two positions from which the suffixes start.
  std::vector common(left.size() + 1, std::vector<uint32_t>(right.size() + 1));
  for (size_t i = left.size(); i-- > 0;) {
    for (size_t j = right.size(); j-- > 0;) {
      common[i][j] = left[i].key == right[j].key ? common[i + 1][j + 1] + 1
                                                 : std::max(common[i + 1][j], common[i][j + 1]);
    }
  }
  for (size_t i = 0, j = 0; i < left.size() || j < right.size();) {
    const bool both = i < left.size() && j < right.size();
    const bool same = both && left[i].key == right[j].key;
    const bool only_right = both ? !same && common[i][j + 1] >= common[i + 1][j] : i == left.size();
    reports::Comparison::Row& row = *comparison.add_rows();
    row.set_reference(only_right ? -1 : static_cast<int32_t>(i++));
    row.set_failing(same || only_right ? static_cast<int32_t>(j++) : -1);
  }
}

// Keeps the values of only those fields in which the two runs end differently.
void KeepDifferingValues(const Session& session, reports::Comparison& comparison) {
  std::set<std::pair<std::string, std::string>> differing;
  for (reports::ObjectDiff& object : *comparison.mutable_state()) {
    if (object.change() != "changed") object.clear_fields();
    for (const auto& field : object.fields()) differing.emplace(object.object(), field.path());
  }
  for (RunSteps* steps : {comparison.mutable_reference(), comparison.mutable_failing()}) {
    for (reports::RunStep& step : *steps) {
      step.set_response(ShownResponse(step.response(), session));
      for (reports::ObjectDiff& object : *step.mutable_changes()) {
        // An earlier value of such a field may be any other.
        for (auto& field : std::exchange(*object.mutable_fields(), {})) {
          if (!differing.contains({object.object(), field.path()})) continue;
          const auto& ends =
              std::ranges::find(comparison.state(), object.object(), &reports::ObjectDiff::object)
                  ->fields();
          const auto end = std::ranges::find(ends, field.path(), &reports::ObjectDiff::Field::path);
          for (std::string* value : {field.mutable_before(), field.mutable_after()}) {
            if (!value->empty() && *value != end->before() && *value != end->after())
              *value = "<another value>";
          }
          *object.add_fields() = std::move(field);
        }
      }
    }
  }
}

// Returns the snapshot at the last convergence point after a workload step, or else the last one.
std::string StateAfterStep(const RunRecord& run, int64_t step) {
  const protocol::Converged* point = LastPointAfter(step, run);
  return point != nullptr ? point->snapshot() : run.snapshot;
}

void RedactJson(const Environment& redactor, const std::string& kind, const std::string& path,
                Json& value) {
  if (value.is_string()) {
    std::string& text = value.get_ref<std::string&>();
    text = HoldsSecretValues(kind, path) && !text.empty() ? "<redacted>" : redactor.Redact(text);
  } else if (value.is_array()) {
    for (Json& item : value) RedactJson(redactor, kind, path, item);
  } else if (value.is_object()) {
    Json redacted = Json::object();
    for (auto& [key, member] : value.get_ref<Json::object_t&>()) {
      RedactJson(redactor, kind, path.empty() ? key : absl::StrCat(path, ".", key), member);
      redacted[redactor.Redact(key)] = std::move(member);
    }
    value = std::move(redacted);
  }
}

// Returns a List, as `kubectl get -o json` prints it.
std::string ObjectsFile(const std::vector<std::string>& texts, const Environment& redactor) {
  std::vector<Json> objects;
  for (const std::string& text : texts) {
    Json& object = objects.emplace_back(ParseJson(text).value_or(Json::object()));
    if (const auto metadata = object.find("metadata");
        metadata != object.end() && metadata->is_object()) {
      metadata->erase("managedFields");
    }
    RedactJson(redactor, StringField(object, "kind"), "", object);
  }
  const Json list = {{"apiVersion", "v1"}, {"kind", "List"}, {"items", objects}};
  return list.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

// Returns the rule that would accept a finding, as a part of stopgap.yaml.
std::string RulesFileOf(const reports::CauseReport& finding) {
  return absl::StrCat("rules:\n  - match: ", finding.match(),
                      "\n    action: ignore\n    reason: WHY\n");
}

struct SavedSchedule {
  std::string file, text;
  bool has_host_network = false;
};

std::string ReplayCommandOf(const SavedSchedule& saved) {
  return absl::StrCat(base::ReplayCommand(saved.file),
                      saved.has_host_network ? " --allow-host-network" : "",
                      ReplayArgumentsIn(saved.text));
}

}  // namespace

std::string LogWithSteps(const RunRecord& run, SnapshotStore& snapshots) {
  std::string text;
  const std::vector<std::string> log = snapshots.LogOf(run);
  size_t line = 0, number = 0;
  for (const HistoryStep& step : StepsOf(run, snapshots)) {
    for (const size_t end = std::min(step.log_lines, log.size()); line < end; ++line)
      absl::StrAppend(&text, log[line], "\n");
    absl::StrAppend(&text, "---- step ", number++, ", ", step.actor, ": ", step.label, "\n");
    for (const std::string& fault : step.faults)
      absl::StrAppend(&text, "---- fault: ", fault, "\n");
  }
  return text;
}

std::string ShownResponse(const std::string& response, const Session& session) {
  return session.options().is_for_upload ? response.substr(0, response.find(' ')) : response;
}

void AddConditions(const SearchView& search, reports::CampaignReport& campaign) {
  for (const std::string& line : search.reference.health.conditions) {
    const size_t message = line.find(": ", line.find(" (", line.find('=')));
    const bool hides_message = search.session.options().is_for_upload && message != line.npos;
    campaign.add_conditions(hides_message ? line.substr(0, message) + ")" : line);
  }
}

void AddEvidence(const SearchView& search, const Cause& cause, reports::CauseReport& report) {
  SnapshotStore& snapshots = search.session.snapshots();
  const RunResult& failing = search.exploration.results[cause.results[0]];
  const RunRecord& reference = failing.BaselineOr(*search.reference.run);
  reports::Comparison& comparison = *report.mutable_comparison();
  Differ differ;
  const HistorySteps right = StepsOf(*failing.run, snapshots), left = StepsOf(reference, snapshots);
  AddRunSteps(*failing.run, right, snapshots, differ, *comparison.mutable_failing());
  AddRunSteps(reference, left, snapshots, differ, *comparison.mutable_reference());
  Align(left, right, comparison);

  const int64_t step = failing.differences[0].step;
  comparison.set_workload_step(static_cast<uint32_t>(step));
  const bool is_against_creation = IsOnlyEdit(failing.run->request) && &reference != failing.run;
  *comparison.mutable_state() =
      differ.Diff({snapshots.Get(StateAfterStep(reference, is_against_creation ? 0 : step))},
                  {snapshots.Get(StateAfterStep(*failing.run, step))}, Differ::Match::kByTitle);
  if (search.session.options().is_for_upload) KeepDifferingValues(search.session, comparison);
}

SavedReference SaveReference(const std::string& schedule_dir, const SearchView& search,
                             const Environment& redactor, const std::string& title,
                             ReferenceLog wanted) {
  SnapshotStore& snapshots = search.session.snapshots();
  reports::ScheduleDirectory directory(schedule_dir);
  if (search.reference.run == nullptr) {
    const std::vector<std::string> log =
        snapshots.LogOf({.log = search.session.pool().failure().log()});
    if (log.empty() || wanted == ReferenceLog::kOmitted) return {};
    return {directory.Save("set-up.log", redactor.Redact(absl::StrJoin(log, "\n") + "\n"))};
  }
  const RunRecord& run = *search.reference.run;
  reports::Result page = reports::NewResult(reports::kTryCommand);
  page.set_verdict("reference run");
  AddConditions(search, *page.mutable_campaign());
  for (const std::string& line : search.exploration.selection.unplanned)
    page.mutable_campaign()->add_unplanned(line);
  AddMissingFeatures(search, page);
  for (const Problem& problem : search.reference.health.problems)
    page.add_inconclusive(problem.text);
  for (const Unproven& one : search.reference.success.unproven) page.add_inconclusive(one.text);
  reports::CauseReport& trace = *page.add_causes();
  trace.set_number(1);
  trace.set_title(title);
  reports::Comparison& steps = *trace.mutable_comparison();
  Differ differ;
  const HistorySteps all = StepsOf(run, snapshots);
  AddRunSteps(run, all, snapshots, differ, *steps.mutable_reference());
  Align(all, {}, steps);
  const bool is_for_upload = search.session.options().is_for_upload;
  if (is_for_upload) KeepDifferingValues(search.session, steps);
  redactor.RedactFields(page);
  const std::string path = directory.Save("reference.html", reports::RenderHtml(page));
  if (path.empty() || is_for_upload) return {path, path};
  const bool has_log = wanted == ReferenceLog::kSaved;
  if (has_log) directory.Save("reference.log", redactor.Redact(LogWithSteps(run, snapshots)));
  directory.Save("reference.objects.json",
                 ObjectsFile(snapshots.StoredObjects(run.snapshot), redactor));
  directory.Save("reference.events.json", ObjectsFile(snapshots.EventsOf(run), redactor));
  return {.paths = std::filesystem::path(path).replace_extension(
              absl::StrCat("{html,", has_log ? "log," : "", "objects.json,events.json}")),
          .page = path};
}

std::string FindingFiles::SaveEarly(const std::string& schedule, const Session& session) {
  const std::string saved =
      directory_.Save(absl::StrCat("found-", early_files_.size() + 1, ".schedule"), schedule);
  if (saved.empty()) return "";
  early_files_.push_back(saved);
  return ReplayCommandOf({.file = saved,
                          .text = schedule,
                          .has_host_network = session.options().pool.open.allow_host_network()});
}

std::string FindingFiles::SavePage(const reports::Result& result) {
  return directory_.Save("report.html", reports::RenderHtml(result));
}

void FindingFiles::SaveAll(reports::Result& result) {
  for (const auto& [prefix, findings] :
       {std::pair("", result.mutable_causes()), std::pair("warning-", result.mutable_warnings())}) {
    for (reports::CauseReport& finding : *findings) {
      const std::string name = absl::StrCat(prefix, finding.number(), ".schedule");
      const std::string saved =
          finding.schedule().empty() ? "" : directory_.Save(name, finding.schedule());
      finding.set_schedule_file(saved);
      finding.clear_replay();
      finding.clear_rules_file();
      if (!saved.empty()) {
        finding.set_replay(ReplayCommandOf({.file = saved,
                                            .text = finding.schedule(),
                                            .has_host_network = result.campaign().host_network()}));
        const std::string rules = std::filesystem::path(saved).replace_extension(".rules.yaml");
        if (!finding.match().empty() && reports::WriteOrWarn(rules, RulesFileOf(finding)))
          finding.set_rules_file(rules);
      }
      if (result.has_shard()) continue;
      if (!saved.empty()) finding.clear_schedule();
      finding.clear_shard();
    }
  }
  const auto is_unsaved = [](const reports::CauseReport& bug) {
    return bug.schedule_file().empty();
  };
  if (absl::c_any_of(result.causes(), is_unsaved)) return;
  for (const std::string& file : std::exchange(early_files_, {})) std::remove(file.c_str());
}

}  // namespace try_
