// Causes: what is wrong, once each, out of the violations of all scenarios.
//
// One mistake breaks many scenarios, and often several properties in each. Violations belong to one
// cause when the same line of the source broke them, or when one run shows both.

#ifndef REPORTS_CAUSES_H_
#define REPORTS_CAUSES_H_

#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "model/engine/timeline.pb.h"
#include "reports/report.pb.h"

namespace reports {

// What each property promises, by its name: the first sentence under its heading.
using Promises = std::map<std::string, std::string>;

// Reads docs/gate/properties.md.
Promises PromisesOf(absl::string_view document);

// Gathers the causes of all violations of `report`, the plainest first, and takes the timelines and
// schedules of the others out of it.
void GatherCauses(const Promises& promises, GateReport& report);

// Makes one of those that part from the last good build at one place of the source, and numbers all
// anew.
void JoinCauses(GateReport& report);

// Who broke the property in this run: the write or rule where it broke, then what led there. Empty
// where nobody did anything.
std::vector<PlaceReport> WhereBroken(const model::Timeline& timeline, const std::string& property);

// Everything that goes wrong in a run, in its order.
std::vector<std::string> FaultsIn(const model::Timeline& timeline);

}  // namespace reports

#endif  // REPORTS_CAUSES_H_
