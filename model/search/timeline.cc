#include "model/search/timeline.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/kind.h"
#include "model/catalog/writes.h"
#include "model/judge/properties.h"
#include "model/passes/facts.h"
#include "model/passes/pass.h"

namespace model {
namespace {

namespace api = lifecycle::api;

std::string CountText(sim::Count count) {
  switch (count) {
    case sim::Count::kNone:
      return "none";
    case sim::Count::kOne:
      return "one";
    case sim::Count::kMore:
      return "more than one";
  }
  return "";
}

std::string RunText(sim::RunState state) {
  switch (state) {
    case sim::RunState::kWaiting:
      return "waiting";
    case sim::RunState::kRunning:
      return "running";
    case sim::RunState::kEnded:
      return "ended";
  }
  return "";
}

std::string EffectText(const sim::OperationTruth& operation) {
  std::vector<std::string> files;
  for (const sim::FileEffect& file : operation.effect) {
    files.push_back(absl::StrCat(file.version.empty() ? "plan" : file.version, ": ", file.committed,
                                 " committed", file.recorded ? ", recorded" : ""));
  }
  return files.empty() ? "nothing" : absl::StrJoin(files, "; ");
}

// Appends the object's name and its indented JSON.
void AddObject(const sim::Entry& entry, std::vector<std::string>& lines) {
  lines.push_back(absl::StrCat(api::ShortName(entry.object->key), "  v", entry.version));
  const std::string json = api::ToJson(*entry.object->message, api::JsonStyle::kPretty);
  for (const absl::string_view line : absl::StrSplit(json, '\n')) {
    lines.push_back(absl::StrCat("  ", line));
  }
}

}  // namespace

std::vector<engine::PropertyViolation> ViolationsOf(const std::vector<engine::Finding>& findings,
                                                    bool of_state) {
  std::vector<engine::PropertyViolation> all;
  for (const engine::Finding& finding : findings) {
    if (LevelOf(static_cast<Property>(finding.property)) == Level::kConvention) continue;
    engine::PropertyViolation violation;
    violation.set_property(std::string(InfoOf(static_cast<Property>(finding.property)).name));
    violation.set_text(api::WithShortDigests(finding.text));
    violation.set_event(of_state ? -1 : static_cast<int32_t>(finding.after) - 1);
    all.push_back(std::move(violation));
  }
  return all;
}

namespace {

template <class Messages>
void Append(const std::vector<typename Messages::value_type>& from, Messages* into) {
  for (const auto& one : from) *into->Add() = one;
}

// Returns `does` with the name of the Job or Lease that `request` mentions: "creates job/a" for
// "creates the Job" and "create job/a". A run may have several, which ShortNames tells apart.
std::string NamingTarget(const std::string& does, absl::string_view request) {
  for (const absl::string_view word : absl::StrSplit(request, ' ')) {
    for (const api::Kind kind : {api::Kind::kJob, api::Kind::kLease}) {
      if (absl::StartsWith(word, absl::StrCat(api::ShortKindName(kind), "/")))
        return absl::StrReplaceAll(does, {{absl::StrCat("the ", api::KindName(kind)), word}});
    }
  }
  return does;
}

// Removes the number that a repeated label has: "patch a (2)".
absl::string_view WithoutRepetition(absl::string_view label) {
  return absl::EndsWith(label, ")") ? label.substr(0, label.rfind(" (")) : label;
}

// "the request to patch the status of schema/a", from "patch schema/a status".
std::string DescribeRequest(absl::string_view request) {
  if (!absl::ConsumeSuffix(&request, " status")) return absl::StrCat("the request to ", request);
  const size_t space = request.find(' ');
  return absl::StrCat("the request to ", request.substr(0, space), " the status of",
                      request.substr(space));
}

// Describes the fault that a choice of a pass of `subject` injects.
std::string DescribeChoice(const engine::Choice& choice, const std::string& subject,
                           const std::vector<engine::Event>& events) {
  const absl::string_view label = WithoutRepetition(choice.label);
  if (absl::StartsWith(label, "before ") || absl::StartsWith(label, "after "))
    return absl::StrCat(subject, " pauses ", DescribeMoment(label, events));
  if (label == "the reply") return absl::StrCat("the reply of ", subject, " ", choice.meaning);
  const std::string request = DescribeRequest(label);
  const auto stored = absl::c_find_if(events, [&](const engine::Event& event) {
    return event.text() == label && !event.writes().empty() && !event.response().empty();
  });
  const std::string succeeds =
      stored == events.end()
          ? request + " succeeds"
          : absl::StrCat(subject, " ", NamingTarget(stored->does(), stored->text()));
  const std::pair<WriteFault, std::string> kDescriptions[] = {
      {WriteFault::kConflict, request + " fails with a conflict"},
      {WriteFault::kLostNotStored, request + " is lost in transit"},
      {WriteFault::kLostStored, succeeds + ", but the response is lost"},
      {WriteFault::kRefused, request + " is refused"},
      {WriteFault::kErrorStored, succeeds + ", but the API server returns an error"},
      {WriteFault::kLate, request + " times out, and may still be stored later"},
      {WriteFault::kForbidden, request + " is refused, as is every retry"},
      {WriteFault::kThrottled, request + " is refused, as is every write from now on"},
  };
  for (const auto& [fault, description] : kDescriptions) {
    if (choice.meaning == WriteFaultName(fault)) return description;
  }
  return absl::StrCat(request, " ", choice.meaning);
}

// A write is recorded before a stop or a pause is offered there, because they are named after it.
bool IsLastWriteUnsent(const engine::PathEntry& entry, const std::vector<engine::Event>& events) {
  if (events.empty()) return false;
  if (absl::StartsWith(entry.crash_point.label, "stop before ")) return true;
  return !entry.choices.empty() && !events.back().writes().empty() &&
         absl::StartsWith(entry.choices.back().label, "before " + events.back().writes(0));
}

// Describes the faults injected in a step. A step that is itself a fault contributes its sentence.
std::vector<std::string> FaultsOf(const engine::Replayed<sim::World>::Step& step,
                                  bool step_is_fault) {
  const std::string subject = step.who == "manager" ? "the manager" : step.who;
  std::vector<std::string> faults;
  if (step_is_fault) faults.push_back(step.does);
  for (const engine::Choice& choice : step.entry.choices)
    faults.push_back(DescribeChoice(choice, subject, step.events));
  if (step.entry.crash_point.ordinal != 0) {
    faults.push_back(absl::StrCat(subject, " crashes ",
                                  DescribeMoment(step.entry.crash_point.label, step.events)));
  }
  return faults;
}

}  // namespace

std::string DescribeMoment(absl::string_view label, const std::vector<engine::Event>& events) {
  absl::ConsumePrefix(&label, "stop ");
  const bool after = absl::ConsumePrefix(&label, "after ");
  absl::ConsumePrefix(&label, "before ");
  const std::string side = after ? "right after " : "right before ";
  // The last event of a pass that ends at a write is that write.
  std::string does = events.empty() ? "" : events.back().does();
  const std::vector<std::string> names = absl::StrSplit(label.substr(0, label.find(' ')), '+');
  if (events.empty() || !absl::c_equal(events.back().writes(), names)) {
    does.clear();
    for (const std::string& name : names) {
      if (const std::optional<Write> write = WriteByName(name))
        absl::StrAppend(&does, does.empty() ? "" : ", ", InfoOf(*write).does);
    }
  }
  return does.empty() ? side + DescribeRequest(label)
                      : absl::StrCat(side, "it ", NamingTarget(does, label));
}

engine::Timeline TimelineOf(const engine::Replayed<sim::World>& replayed) {
  engine::Timeline timeline;
  if (!replayed.start) return timeline;
  const int64_t began = replayed.start->now_ms;
  std::vector<engine::Fact> stored = StoredFacts(*replayed.start, began);
  std::vector<engine::Fact> truth = TrueFacts(*replayed.start);
  Append(stored, timeline.mutable_stored());
  Append(truth, timeline.mutable_truth());
  Append(ViolationsOf(replayed.start_findings, true), timeline.mutable_violations());
  uint32_t faults = 0;
  int64_t now = began;
  for (const auto& step : replayed.steps) {
    engine::TimelineStep* described = timeline.add_steps();
    described->set_step(step.entry.step);
    described->set_does(step.does);
    described->set_who(step.who);
    described->set_about(step.about);
    described->set_at_ms(now - began);
    Append(step.events, described->mutable_events());
    for (engine::Event& event : *described->mutable_events())
      event.set_does(NamingTarget(event.does(), event.text()));
    if (IsLastWriteUnsent(step.entry, step.events)) described->mutable_events()->RemoveLast();
    const uint32_t injected = static_cast<uint32_t>(step.entry.choices.size()) +
                              (step.entry.crash_point.ordinal != 0 ? 1 : 0);
    for (std::string& fault : FaultsOf(step, step.faults > faults + injected)) {
      described->add_faults(std::move(fault));
    }
    faults = step.faults;
    Append(ViolationsOf(step.findings, false), described->mutable_violations());
    Append(ViolationsOf(step.state_findings, true), described->mutable_violations());
    if (!step.state) continue;
    now = step.state->now_ms;
    std::vector<engine::Fact> stored_now = StoredFacts(*step.state, began);
    std::vector<engine::Fact> truth_now = TrueFacts(*step.state);
    Append(ChangedFacts(stored, stored_now), described->mutable_stored());
    Append(ChangedFacts(truth, truth_now), described->mutable_truth());
    stored = std::move(stored_now);
    truth = std::move(truth_now);
  }
  return timeline;
}

std::vector<std::string> ChangedObjects(const sim::World& before, const sim::World& now) {
  std::vector<std::string> lines;
  for (const sim::Entry& entry : now.objects) {
    const sim::Entry* was = before.Find(entry.object->key);
    if (was != nullptr && was->object == entry.object) continue;
    lines.push_back(
        absl::StrCat(api::ShortName(entry.object->key), was == nullptr ? " is new" : ""));
    if (was == nullptr) continue;
    for (const std::string& change :
         api::DescribeChange(*was->object->message, *entry.object->message)) {
      lines.push_back(absl::StrCat("  ", change));
    }
  }
  for (const sim::Entry& entry : before.objects) {
    if (now.Find(entry.object->key) == nullptr) {
      lines.push_back(absl::StrCat(api::ShortName(entry.object->key), " is deleted"));
    }
  }
  return lines;
}

std::vector<std::string> DescribeView(const sim::World& world) {
  std::vector<std::string> lines;
  for (const sim::Entry& entry : world.objects) AddObject(entry, lines);
  for (const auto& [uid, log] : world.logs) {
    lines.push_back(absl::StrCat("log of pod ", uid, "  ",
                                 log.lost              ? "lost"
                                 : log.unreadable      ? "unreachable"
                                 : log.text == nullptr ? "empty"
                                                       : absl::StrCat(log.text->size(), " bytes")));
  }
  for (const sim::Process& process : world.processes) {
    if (process.cache == nullptr) continue;
    std::vector<std::string> shown;
    for (const sim::Entry& entry : *process.cache) {
      shown.push_back(absl::StrCat(api::ShortName(entry.object->key), " v", entry.version));
    }
    lines.push_back(
        absl::StrCat("caches of ", process.name, " are stale: ", absl::StrJoin(shown, ", ")));
  }
  return lines;
}

std::vector<std::string> DescribeTruth(const sim::World& world) {
  std::vector<std::string> lines;
  for (const auto& [id, operation] : world.truth.operations) {
    lines.push_back(absl::StrCat(
        operation.type, " ", id.substr(0, 19), " of ", api::ShortName(operation.resource),
        ": Jobs ", CountText(operation.created), ", executors ", CountText(operation.executions),
        ", ", operation.marked ? "marked" : "not marked", ", ",
        sim::CanRun(world, operation) ? "can run" : "cannot run", ", ",
        operation.open ? "account open" : "account settled", ", did ", EffectText(operation)));
  }
  for (const auto& run : world.runs) {
    lines.push_back(absl::StrCat("executor in pod ", run->pod_name, ": ", RunText(run->state),
                                 run->lost_at_ms == 0 ? "" : ", on an unreachable node"));
  }
  for (const auto& database : world.truth.databases) {
    if (database->files.empty()) {
      lines.push_back(absl::StrCat("database: ", database->in_force, " of ", database->statements,
                                   " statements in force"));
    }
    for (const sim::Database::File& file : database->files) {
      lines.push_back(absl::StrCat("database: file ", file.version, ": ", file.committed, " of ",
                                   file.statements, " committed", file.recorded ? ", recorded" : "",
                                   file.dirty ? ", dirty" : ""));
    }
  }
  for (const auto& [uid, approval] : world.truth.approvals) {
    lines.push_back(
        absl::StrCat("approval ", uid, ": spent by ",
                     approval.consumed_by.empty() ? "no operation" : approval.consumed_by));
  }
  return lines;
}

std::vector<std::string> NewIn(const sim::World& world, const sim::World& before) {
  const auto describe = [](const sim::World& of) {
    std::vector<std::string> lines = DescribeView(of);
    for (std::string& line : DescribeTruth(of)) lines.push_back(std::move(line));
    return lines;
  };
  const std::vector<std::string> known = describe(before);
  std::vector<std::string> lines;
  for (const std::string& line : describe(world)) {
    // Times are written as "1970-01-12T13:46:40Z".
    if (absl::StrContains(line, "Z\"") && absl::StrContains(line, "T")) continue;
    if (std::find(known.begin(), known.end(), line) != known.end()) continue;
    lines.emplace_back(absl::StripAsciiWhitespace(line));
  }
  return lines;
}

}  // namespace model
