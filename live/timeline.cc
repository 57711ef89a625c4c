#include "live/timeline.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "live/targets.h"

namespace live {
namespace {

using model::Event;
using model::TimelineStep;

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

Event EventOf(const WriteRecord& write, const std::string& label) {
  Event event;
  event.set_kind(Event::REQUEST);
  event.set_text(label);
  if (write.by() == WriteRecord::CONTROLLER && write.code() == 0) {
    event.set_response("lost");
  } else if (write.code() < 400) {
    event.set_does(label);
    event.add_writes(label);
  } else {
    event.set_response(absl::StrCat(write.code(), " ", write.message()));
  }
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

// Appends one run up to its crash point. Consecutive writes by the same writer form one step.
void AddRun(const Segment& segment, size_t run, SnapshotStore& snapshots,
            model::Timeline& timeline) {
  const std::vector<WriteRecord>& writes = segment.record->writes;
  const std::vector<std::string> labels = LabelsOf(*segment.record, snapshots);
  const int first = timeline.steps_size();
  Others others;
  for (size_t at = 0; at < segment.writes; ++at) {
    if (writes[at].periodic()) continue;
    const std::string who = WhoOf(writes[at]);
    std::string label = labels[at];
    for (const char* prefix : {"the user: ", "the cluster: "}) {
      label = std::string(absl::StripPrefix(label, prefix));
    }
    const bool own = writes[at].by() == WriteRecord::CONTROLLER;
    const bool goes_on = timeline.steps_size() > first && timeline.steps().rbegin()->who() == who;
    TimelineStep* step =
        goes_on ? timeline.mutable_steps(timeline.steps_size() - 1) : timeline.add_steps();
    step->set_who(who);
    if (own) {
      step->set_about(absl::StrCat("process ", run));
      *step->add_events() = EventOf(writes[at], label);
    } else {
      if (!goes_on) others = {};
      others.Add(writes[at], label);
      step->set_step(others.Text());
    }
  }
  if (timeline.steps_size() == first) {
    TimelineStep* idle = timeline.add_steps();
    idle->set_who("controller");
    idle->set_about(absl::StrCat("process ", run));
  }
  TimelineStep& last = *timeline.mutable_steps(timeline.steps_size() - 1);
  if (!segment.fault_text.empty()) last.add_faults(segment.fault_text);
  if (!segment.crash_text.empty()) last.add_faults(segment.crash_text);
}

}  // namespace

model::Timeline TimelineOf(const RunResult& result, SnapshotStore& snapshots) {
  const History& runs = result.history;
  model::Timeline timeline;
  for (size_t run = 0; run < runs.size(); ++run) AddRun(runs[run], run + 1, snapshots, timeline);
  if (timeline.steps().empty()) return timeline;
  TimelineStep& last = *timeline.mutable_steps(timeline.steps_size() - 1);
  for (const Difference& difference : result.differences) {
    model::PropertyViolation* violation = last.add_violations();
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

}  // namespace live
