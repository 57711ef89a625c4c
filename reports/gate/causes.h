// Groups the violations of all scenarios by root cause.
//
// One bug usually fails many scenarios, and often several properties in each. Two violations share
// a cause if they occur at the same source line or in the same trace.

#ifndef REPORTS_GATE_CAUSES_H_
#define REPORTS_GATE_CAUSES_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/timeline.pb.h"
#include "reports/report.pb.h"

namespace reports {

// Fills `report.causes`, simplest first, and clears the timelines and schedules of the individual
// violations.
void GatherCauses(GateReport& report);

// Returns what one run shows of a violation of `property`, which must be a known name: its title,
// harm or risk, first sign, lines and faults, and the timeline with its roles.
CauseReport CauseOf(const std::string& property, const std::string& message,
                    const engine::Timeline& timeline);

// Marks the first violation of `property` in `timeline` and, for a guarantee, its first sign.
void AssignRoles(const std::string& property, engine::Timeline& timeline);

// Returns the write, read or rule at which `property` was violated, followed by the writes that led
// to it. Empty if no pass was involved.
std::vector<PlaceReport> LocateViolation(const engine::Timeline& timeline,
                                         const std::string& property);

// Returns a headline for a failed check: its `message` without any advice after a semicolon. Most
// properties have several clauses, so no fixed sentence is true of all their violations.
std::string TitleOfViolation(absl::string_view message);

// Returns the descriptions of the faults injected in `timeline`, in order.
std::vector<std::string> FaultsIn(const engine::Timeline& timeline);

}  // namespace reports

#endif  // REPORTS_GATE_CAUSES_H_
