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
#include "try/faults/lists.h"
#include "try/state/call_sites.h"
#include "try/state/targets.h"
#include "try/state/text.h"
#include "try/state/write_name.h"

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

// Appends the steps of a run.
class RunSteps {
 public:
  explicit RunSteps(std::vector<HistoryStep>& steps) : steps_(steps) {}

  void AddStart(const protocol::Start& start) {
    const bool is_first = process_++ == 0;
    Add({is_first ? Type::kStart : Type::kRestart}, "controller", is_first ? "starts" : "restarts",
        start.snapshot(), start.log_lines());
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
                      .process = process_,
                      .actor = actor,
                      .label = label,
                      .snapshot = snapshot.empty() ? steps_.back().snapshot : snapshot,
                      .log_lines = log_lines});
  }

  size_t process_ = 0;
  std::vector<HistoryStep>& steps_;
  std::vector<WriteTarget> others_;  // The last step's writes, unless they are the controller's.
};

// The indexes of the steps at which the events of a run appear.
struct StepIndexes {
  std::vector<size_t> of_write, of_start;
  std::vector<size_t> before_write;  // The last step before each write, and then that of the run.
};

// Returns the index of the step that shows the fault with this index.
size_t StepOfFault(size_t fault, const RunRecord& run, const StepIndexes& indexes) {
  const protocol::Injection& injection = run.injections[fault];
  if (!injection.has_position()) return indexes.before_write.back();
  if (IsCrash(run.request.faults[fault])) {
    for (size_t at = 1; at < run.starts.size(); ++at) {
      if (IsUpTo(injection.position(), run.starts[at].position())) return indexes.of_start[at] - 1;
    }
  }
  if (const std::vector<size_t> hit = WritesHitBy(fault, run); !hit.empty())
    return indexes.of_write[hit[0]];
  const size_t last = fault + (IsHolder(run.request.faults, fault) ? 1 : 0);
  const bool has_impact =
      ActionOf(run.request.faults[fault]).fails_cluster && run.observations.has_impact();
  const size_t writes =
      has_impact ? run.observations.impact().writes() : run.injections[last].writes_before_effect();
  return indexes
      .before_write[std::clamp<size_t>(writes, injection.position().writes(), run.writes.size())];
}

}  // namespace

std::string LabelWithName(const RunRecord& run, size_t index, SnapshotStore& snapshots,
                          const std::string& function) {
  WriteTarget target = TargetOf(run.writes[index], snapshots);
  (*target.mutable_title() = NameOf(run, index, snapshots)).set_function(function);
  return LabelInTimeline(target);
}

std::string FirstNewError(const RunRecord& run, const RunRecord& reference) {
  const protocol::Observations& observed = run.observations;
  if (reference.observations.panics().empty() && !observed.panics().empty())
    return observed.panics(0);
  const protocol::LoggedError* first = nullptr;
  for (const protocol::LoggedError& error : observed.logged_errors()) {
    const bool is_new =
        absl::c_none_of(reference.observations.logged_errors(),
                        [&](const auto& usual) { return usual.pattern() == error.pattern(); });
    if (is_new && (first == nullptr || error.number() < first->number())) first = &error;
  }
  if (first == nullptr) return "";
  // The rest of a structured line would crowd out the error itself.
  return first->first().cause().empty() ? first->first().text() : first->first().cause();
}

std::vector<HistoryStep> StepsOf(const RunRecord& run, SnapshotStore& snapshots) {
  std::vector<HistoryStep> steps;
  RunSteps adder(steps);
  StepIndexes indexes;
  const CallSites call_sites({&run});
  const auto on_start = [&](const protocol::Start& start) {
    indexes.of_start.push_back(steps.size());
    adder.AddStart(start);
  };
  const auto on_point = [&](const protocol::Converged& point) { adder.AddConvergence(point); };
  const auto on_write = [&](size_t at) {
    const WriteRecord& write = run.writes[at];
    indexes.before_write.push_back(steps.size() - 1);
    if (!write.periodic() || IsPoll(write)) {
      const WriteTarget target = TargetOf(write, snapshots);
      if (IsControllers(write)) {
        adder.AddOwnWrite(write, target,
                          LabelWithName(run, at, snapshots, call_sites.FunctionOf(write)));
      } else if (write.faulted()) {
        adder.AddInjectedWrite(write, target);
      } else {
        adder.AddOtherWrite(write, target);
      }
    }
    indexes.of_write.push_back(steps.size() - 1);
  };
  Visit(run, EndOf(run), {on_start, on_point, on_write});
  indexes.before_write.push_back(steps.size() - 1);
  adder.AddEnd(run);
  if (run.request.old_version) steps[0].faults.emplace_back(kOldVersionRuns);
  for (const auto& [index, clause] : ClausesOf(run.request.faults))
    steps[StepOfFault(index, run, indexes)].faults.push_back(clause.Text());
  return steps;
}

engine::Timeline TimelineOf(const RunResult& result, SnapshotStore& snapshots) {
  engine::Timeline timeline;
  for (const HistoryStep& step : StepsOf(*result.run, snapshots)) {
    TimelineStep& added = *timeline.add_steps();
    added.set_who(step.actor);
    added.mutable_faults()->Assign(step.faults.begin(), step.faults.end());
    if (step.is_own_write) {
      added.set_about(absl::StrCat("process ", step.process));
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
  const std::vector<std::string>& lines = result.run->output;
  const size_t from = lines.size() - std::min(lines.size(), kOutputLinesMax);
  return {lines.begin() + static_cast<std::ptrdiff_t>(from), lines.end()};
}

}  // namespace try_
