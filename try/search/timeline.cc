#include "try/search/timeline.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "try/search/targets.h"

namespace try_ {
namespace {

using engine::Event;
using engine::TimelineStep;

constexpr size_t kOutputLinesMax = 8;

const char* WhoOf(const WriteRecord& write) {
  switch (write.by()) {
    case WriteRecord::CONTROLLER:
      return "controller";
    case WriteRecord::USER:
      return "person";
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

// Summarizes consecutive writes by a writer other than the controller. Lists the first few
// creations, deletions and user writes, and counts the rest.
class Others {
 public:
  void Add(const WriteRecord& write, const std::string& label) {
    const bool notable =
        write.by() == WriteRecord::USER || write.verb() == "create" || write.verb() == "delete";
    if (notable && write.subresource().empty() && listed_.size() < kListedMax) {
      listed_.push_back(label);
    } else {
      ++more_;
    }
  }
  std::string Text() const {
    const std::string more =
        more_ == 0 ? "" : absl::StrCat(more_, more_ == 1 ? " more write" : " more writes");
    if (listed_.empty()) return more_ == 1 ? "1 write" : absl::StrCat(more_, " writes");
    return absl::StrCat(absl::StrJoin(listed_, ", "), more.empty() ? "" : ", ", more);
  }

 private:
  static constexpr size_t kListedMax = 4;
  std::vector<std::string> listed_;
  size_t more_ = 0;
};

// Appends one run up to its crash point.
void AddRun(const History& history, size_t index, SnapshotStore& snapshots,
            std::vector<HistoryStep>& steps) {
  const Segment& segment = history[index];
  const RunRecord& record = *segment.record;
  const std::vector<std::string> labels = LabelsOf(record, snapshots);
  const auto add = [&](const std::string& actor, const std::string& label,
                       const std::string& snapshot, size_t log_lines) {
    steps.push_back({.segment = index,
                     .actor = actor,
                     .label = label,
                     .snapshot = snapshot.empty() ? steps.back().snapshot : snapshot,
                     .log_lines = log_lines});
  };
  add("controller", index == 0 ? "starts" : "restarts", segment.request.snapshot, 0);
  size_t faulted = steps.size() - 1, points = 0;
  Others others;
  bool is_hit = false, others_go_on = false;
  for (size_t at = 0; at <= segment.writes; ++at) {
    for (; points < segment.converged && record.converged[points].writes() <= at; ++points) {
      const protocol::Converged& point = record.converged[points];
      add("cluster",
          point.step() == 0 ? "converges" : absl::StrCat("converges after step ", point.step()),
          point.snapshot(), point.log_lines());
      others_go_on = false;
    }
    if (at == segment.writes || record.writes[at].periodic()) continue;
    const WriteRecord& write = record.writes[at];
    std::string label = labels[at];
    for (const char* prefix : {"the user: ", "the cluster: "}) {
      label = std::string(absl::StripPrefix(label, prefix));
    }
    const bool own = write.by() == WriteRecord::CONTROLLER;
    if (!own) {
      if (others_go_on && steps.back().actor == WhoOf(write) && !write.snapshot().empty()) {
        steps.pop_back();
      } else {
        others = {};
      }
      others.Add(write, label);
      label = others.Text();
    }
    others_go_on = !own;
    add(WhoOf(write), label, write.snapshot(), write.log_lines());
    steps.back().is_own_write = own;
    if (own) steps.back().response = ResponseTo(write);
    if (write.faulted() && !std::exchange(is_hit, true)) faulted = steps.size() - 1;
  }
  if (!segment.crashed) {
    using enum RunRecord::End;
    if (record.end != kConverged) {
      add("controller", record.end == kTimeout ? "does not converge" : "exits", record.snapshot, 0);
    }
    steps.back().log_lines = std::numeric_limits<size_t>::max();
  }
  if (!segment.fault_text.empty()) steps[faulted].faults.push_back(segment.fault_text);
  if (!segment.crash_text.empty()) steps.back().faults.push_back(segment.crash_text);
}

}  // namespace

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
    violation->set_text(absl::StrCat(difference.object, " ", Describe(difference)));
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
