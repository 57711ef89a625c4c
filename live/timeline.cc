#include "live/timeline.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace live {
namespace {

using model::Event;
using model::TimelineStep;

constexpr size_t kLinesMax = 8;

const char* WhoOf(const Did& did) {
  switch (did.by) {
    case Did::By::kController:
      return "controller";
    case Did::By::kUser:
      return "person";
    case Did::By::kCluster:
      return "cluster";
    case Did::By::kOutside:
      return "outside";
  }
  return "";
}

Event EventOf(const Did& did, const std::string& label) {
  Event event;
  event.set_kind(Event::REQUEST);
  event.set_text(label);
  if (did.code < 400) {
    event.set_does(label);
    event.add_writes(label);
  } else {
    event.set_response(absl::StrCat(did.code, " ", did.message));
  }
  return event;
}

// What the cluster or somebody outside did in a row: what came and went, the rest as a number.
class Others {
 public:
  void Add(const Did& did, const std::string& label) {
    const bool telling = did.by == Did::By::kUser || did.verb == "create" || did.verb == "delete";
    if (telling && did.subresource.empty() && told_.size() < kToldMax) {
      told_.push_back(label);
    } else {
      ++more_;
    }
  }
  std::string Text() const {
    const std::string more =
        more_ == 0 ? "" : absl::StrCat(more_, more_ == 1 ? " more write" : " more writes");
    if (told_.empty()) return more_ == 1 ? "1 write" : absl::StrCat(more_, " writes");
    return absl::StrCat(absl::StrJoin(told_, ", "), more.empty() ? "" : ", ", more);
  }

 private:
  static constexpr size_t kToldMax = 4;
  std::vector<std::string> told_;
  size_t more_ = 0;
};

// The writes of one run, those of one actor in a row as one step; up to the one after which the
// process was killed.
void AddRun(const Past& past, size_t run, Worlds& worlds, model::Timeline& timeline) {
  const std::vector<Did>& writes = past.record->did;
  const std::vector<std::string> labels = LabelsOf(*past.record, worlds);
  const bool killed = past.entry.crash_point.ordinal != 0;
  const size_t end = killed ? std::min<size_t>(past.place, writes.size()) : writes.size();
  const int first = timeline.steps_size();
  Others others;
  for (size_t at = 0; at < end; ++at) {
    const std::string who = WhoOf(writes[at]);
    std::string label = labels[at];
    for (const char* prefix : {"the user: ", "the cluster: ", "outside: "}) {
      label = std::string(absl::StripPrefix(label, prefix));
    }
    const bool own = writes[at].by == Did::By::kController;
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
  if (past.harm.what != Harm::Kind::kNone) {
    last.add_faults(killed ? past.entry.step : WordsFor(past.harm, {past.write}));
  }
  if (killed) last.add_faults(past.entry.crash_point.label);
}

}  // namespace

model::Timeline TimelineOf(const Ending& ending, Worlds& worlds) {
  std::vector<const Past*> runs;
  for (const Past* past = ending.past.get(); past != nullptr; past = past->before.get()) {
    runs.insert(runs.begin(), past);
  }
  model::Timeline timeline;
  for (size_t run = 0; run < runs.size(); ++run) AddRun(*runs[run], run + 1, worlds, timeline);
  if (timeline.steps().empty()) return timeline;
  TimelineStep& last = *timeline.mutable_steps(timeline.steps_size() - 1);
  for (const Difference& difference : ending.differences) {
    model::PropertyViolation* broken = last.add_violations();
    broken->set_text(absl::StrCat(difference.object, " ", Say(difference)));
    broken->set_event(-1);
  }
  return timeline;
}

std::vector<std::string> LastOutput(const Ending& ending) {
  const std::vector<std::string>& lines = ending.past->record->output;
  const size_t from = lines.size() - std::min(lines.size(), kLinesMax);
  return {lines.begin() + static_cast<std::ptrdiff_t>(from), lines.end()};
}

}  // namespace live
