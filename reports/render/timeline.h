// Renders the timeline of one run as plain text, at four levels of detail.

#ifndef REPORTS_RENDER_TIMELINE_H_
#define REPORTS_RENDER_TIMELINE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/timeline.pb.h"

namespace reports {

// Returns a few sentences about a run of the gate: every fault, the violations that have a role,
// and the last other steps.
std::string ShortTimelineText(const engine::Timeline& timeline);

// Returns a table of the actors' actions. Consecutive steps of one actor share a row, steps that
// change nothing are omitted, and a property appears where it is first violated.
std::string TimelineText(const engine::Timeline& timeline);

// Returns every step in full: the rules a pass followed, its writes with their changed fields and
// source lines, and its result. The steps of `setup` come first, with negative numbers.
std::string WholeTimelineText(const engine::Timeline& timeline,
                              const std::vector<engine::TimelineStep>& setup = {});

// Returns the timeline's last step, under this `number`, with its changes, the stored state and
// ground truth after it, and the actions of a process restarted there. Requires a detailed replay.
std::string LastStepText(const engine::Timeline& timeline, int number);

// Wraps `text` into lines of at most `columns` bytes, at spaces where possible.
std::vector<std::string> Wrapped(absl::string_view text, size_t columns);

}  // namespace reports

#endif  // REPORTS_RENDER_TIMELINE_H_
