#include "try/search/timeline.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "try/state/targets.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using engine::Event;
using engine::TimelineStep;

constexpr size_t kOutputLinesMax = 8;

// A command to a Pod is the controller's too, although no fault can hit it.
bool IsControllers(const WriteRecord& write) {
  return write.by() == WriteRecord::CONTROLLER || write.verb() == "send";
}

const char* WhoOf(const WriteRecord& write) {
  if (IsControllers(write)) return "controller";
  switch (write.by()) {
    case WriteRecord::USER:
      return "user";
    case WriteRecord::CLUSTER:
      return "cluster";
    default:
      return "external";
  }
}

std::string ResponseTo(const WriteRecord& write) {
  if (write.code() == 0) return "lost";
  return write.code() < 400 ? "" : absl::StrCat(write.code(), " ", write.message());
}

Event EventOf(const HistoryStep& step) {
  Event event;
  event.set_kind(Event::REQUEST);
  event.set_text(step.label);
  event.set_response(step.response);
  if (!step.response.empty()) return event;
  event.set_does(step.label);
  event.add_writes(step.label);
  return event;
}

// A timeline shows the order and the steps itself.
std::string LabelInTimeline(WriteTarget write) {
  write.clear_step();
  return LabelWithoutWriter(write);
}

constexpr size_t kListedWritesMax = 4;

bool IsNotable(const WriteTarget& write) {
  const bool is_major =
      write.by() == WriteRecord::USER || IsOneOf(write.verb(), {"create", "delete"});
  return is_major && write.subresource().empty();
}

// Summarizes consecutive writes by a writer other than the controller. Lists the first few
// creations, deletions and user writes, and counts the rest.
std::string SummaryOfWrites(absl::Span<const WriteTarget> writes) {
  std::vector<std::string> listed;
  for (const WriteTarget& write : writes) {
    if (IsNotable(write) && listed.size() < kListedWritesMax)
      listed.push_back(LabelInTimeline(write));
  }
  if (const size_t more = writes.size() - listed.size(); more > 0) {
    listed.push_back(
        absl::StrCat(more, listed.empty() ? "" : " more", more == 1 ? " write" : " writes"));
  }
  return absl::StrJoin(listed, ", ");
}

// Appends the steps of one run, up to its crash point.
class RunSteps {
 public:
  RunSteps(size_t index, std::vector<HistoryStep>& steps) : index_(index), steps_(steps) {}

  void AddStart(const std::string& snapshot) {
    const bool is_first = index_ == 0;
    Add({is_first ? Type::kStart : Type::kRestart}, "controller", is_first ? "starts" : "restarts",
        snapshot, /*log_lines=*/0);
  }

  void AddConvergence(const protocol::Converged& point) {
    Add({.type = Type::kConvergence, .step = point.step()}, "cluster",
        point.step() == 0 ? "converges" : absl::StrCat("converges after step ", point.step()),
        point.snapshot(), point.log_lines());
  }

  void AddOwnWrite(const WriteRecord& write, const WriteTarget& target, const std::string& label) {
    const std::string response = ResponseTo(write);
    Add({.type = Type::kWrites, .writes = {target}, .response = response}, WhoOf(write), label,
        write.snapshot(), write.log_lines());
    steps_.back().named = {&write};
    steps_.back().is_own_write = true;
    steps_.back().response = response;
  }

  // The request of a fault is a step of its own.
  void AddInjectedWrite(const WriteRecord& write, const WriteTarget& target) {
    Add({.type = Type::kWrites, .writes = {target}}, WhoOf(write), LabelInTimeline(target),
        write.snapshot(), write.log_lines());
    steps_.back().named = {&write};
  }

  // Extends the last step if it has writes of the same writer.
  void AddOtherWrite(const WriteRecord& write, const WriteTarget& target) {
    const bool extends_last =
        !others_.empty() && others_.back().by() == write.by() && !write.snapshot().empty();
    std::vector<WriteTarget> writes;
    std::vector<const WriteRecord*> named;
    if (extends_last) {
      named = std::move(steps_.back().named);
      writes = std::move(others_);
      steps_.pop_back();
    }
    writes.push_back(target);
    HistoryStep::Key key = {Type::kWrites};
    if (write.by() != WriteRecord::CLUSTER) key.writes = writes;
    Add(key, WhoOf(write), SummaryOfWrites(writes), write.snapshot(), write.log_lines());
    if (IsNotable(target) && named.size() < kListedWritesMax) named.push_back(&write);
    steps_.back().named = std::move(named);
    others_ = std::move(writes);
  }

  void AddEnd(const RunRecord& record) {
    if (record.end != RunRecord::End::kConverged) {
      const bool times_out = record.end == RunRecord::End::kTimeout;
      Add({Type::kEnd}, "controller", times_out ? "does not converge" : "exits", record.snapshot,
          /*log_lines=*/0);
    }
    steps_.back().log_lines = std::numeric_limits<size_t>::max();
  }

 private:
  using Type = HistoryStep::Key::Type;

  void Add(const HistoryStep::Key& key, const std::string& actor, const std::string& label,
           const std::string& snapshot, size_t log_lines) {
    others_.clear();
    steps_.push_back({.key = key,
                      .segment = index_,
                      .actor = actor,
                      .label = label,
                      .snapshot = snapshot.empty() ? steps_.back().snapshot : snapshot,
                      .log_lines = log_lines});
  }

  const size_t index_;
  std::vector<HistoryStep>& steps_;
  std::vector<WriteTarget> others_;  // The last step's writes, unless they are the controller's.
};

void AddRun(const History& history, size_t index, SnapshotStore& snapshots,
            std::vector<HistoryStep>& steps) {
  const Segment& segment = history[index];
  const RunRecord& record = *segment.record;
  RunSteps run(index, steps);
  run.AddStart(segment.request.snapshot);
  const protocol::Observations& observed = record.observations;
  const size_t writes_before_fault =
      observed.has_impact() ? observed.impact().writes() : observed.writes_before_fault();
  size_t start = steps.size() - 1;  // Of a fault that has no write.
  std::optional<size_t> faulted;    // The step of the first write with a fault.
  for (size_t at = 0, points = 0; at <= segment.writes; ++at) {
    for (; points < segment.converged && record.converged[points].writes() <= at; ++points)
      run.AddConvergence(record.converged[points]);
    if (at == writes_before_fault) start = steps.size() - 1;
    if (at == segment.writes) continue;
    const WriteRecord& write = record.writes[at];
    if (write.periodic() && !IsPoll(write)) continue;
    if (IsControllers(write)) {
      run.AddOwnWrite(write, TargetOf(write, snapshots), LabelWithChanges(segment, at, snapshots));
    } else if (write.faulted()) {
      run.AddInjectedWrite(write, TargetOf(write, snapshots));
    } else {
      run.AddOtherWrite(write, TargetOf(write, snapshots));
    }
    if (write.faulted() && !faulted) faulted = steps.size() - 1;
  }
  if (!segment.crashed) run.AddEnd(record);
  if (!segment.fault_text.empty())
    steps[faulted.value_or(start)].faults.push_back(segment.fault_text);
  if (!segment.crash_text.empty()) steps.back().faults.push_back(segment.crash_text);
}

}  // namespace

std::string LabelWithChanges(const Segment& segment, size_t index, SnapshotStore& snapshots) {
  const std::string label = LabelInTimeline(TargetOf(segment.record->writes[index], snapshots));
  const std::string changes = ChangesBy(segment, index, snapshots);
  return changes.empty() ? label : absl::StrCat(label, " [", changes, "]");
}

std::string FirstNewError(const History& history, const RunRecord& reference) {
  for (const Segment& segment : history) {
    if (segment.crashed) continue;  // Its observations go beyond the crash.
    const protocol::Observations& observed = segment.record->observations;
    if (reference.observations.panics().empty() && !observed.panics().empty())
      return observed.panics(0);
    const protocol::LoggedError* first = nullptr;
    for (const protocol::LoggedError& error : observed.logged_errors()) {
      const bool is_new =
          absl::c_none_of(reference.observations.logged_errors(),
                          [&](const auto& usual) { return usual.pattern() == error.pattern(); });
      if (is_new && (first == nullptr || error.number() < first->number())) first = &error;
    }
    if (first == nullptr) continue;
    // The rest of a structured line would crowd out the error itself.
    return first->first().cause().empty() ? first->first().text() : first->first().cause();
  }
  return "";
}

std::vector<HistoryStep> StepsOf(const History& history, SnapshotStore& snapshots) {
  std::vector<HistoryStep> steps;
  for (size_t index = 0; index < history.size(); ++index) AddRun(history, index, snapshots, steps);
  return steps;
}

engine::Timeline TimelineOf(const RunResult& result, SnapshotStore& snapshots) {
  engine::Timeline timeline;
  for (const HistoryStep& step : StepsOf(result.history, snapshots)) {
    TimelineStep& added = *timeline.add_steps();
    added.set_who(step.actor);
    added.mutable_faults()->Assign(step.faults.begin(), step.faults.end());
    if (step.is_own_write) {
      added.set_about(absl::StrCat("process ", step.segment + 1));
      *added.add_events() = EventOf(step);
    } else {
      added.set_step(step.label);
    }
  }
  if (timeline.steps().empty()) return timeline;
  TimelineStep& last = *timeline.mutable_steps(timeline.steps_size() - 1);
  for (const Difference& difference : result.differences) {
    engine::PropertyViolation* violation = last.add_violations();
    violation->set_text(absl::StrCat(SubjectTitleOf(difference), " ", Describe(difference)));
    violation->set_event(-1);
  }
  return timeline;
}

std::vector<std::string> LastOutput(const RunResult& result) {
  const std::vector<std::string>& lines = result.history.back().record->output;
  const size_t from = lines.size() - std::min(lines.size(), kOutputLinesMax);
  return {lines.begin() + static_cast<std::ptrdiff_t>(from), lines.end()};
}

}  // namespace try_
