// A run as text for a terminal: a table of who did what, or one step with everything about it.

#ifndef REPORTS_RENDER_TIMELINE_H_
#define REPORTS_RENDER_TIMELINE_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "model/engine/timeline.pb.h"

namespace reports {

// Returns a table with a row for each thing that somebody does. Steps that belong together share a
// row, and those that change nothing have none.
std::string TimelineText(const model::Timeline& timeline);

// Returns every step by itself: the rules that a pass follows, its writes with each field that they
// change and the line that asked for them, and how it ends.
std::string WholeTimelineText(const model::Timeline& timeline);

// Returns what step `at` did and changed, what is true after it, and what the next pass does there.
// The timeline was told in detail, at least so far.
std::string StepText(const model::Timeline& timeline, int at);

// Returns `text` in lines of at most `columns` characters, broken at blanks where that is possible.
std::vector<std::string> Wrapped(absl::string_view text, size_t columns);

}  // namespace reports

#endif  // REPORTS_RENDER_TIMELINE_H_
