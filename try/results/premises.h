// Names the invariants that have held only because their subject never existed: a kind, or a key of
// the external state. A misspelt name behind a guard has that effect.
// See: docs/try/project.md#invariants

#ifndef TRY_RESULTS_PREMISES_H_
#define TRY_RESULTS_PREMISES_H_

#include <string>
#include <vector>

#include "reports/result.pb.h"
#include "try/search/exploration.h"

namespace try_ {

// Sets CampaignReport.premises from the reference run and the tested runs.
void AddPremises(const SearchView& search, reports::Result& result);

// Keeps one of the premises that several runs, shards or workloads have in common. Its subject has
// existed if it has in any of them.
void FoldPremises(reports::CampaignReport& campaign);

// Returns a line for each invariant with a subject that has not existed. The premises must be
// folded. `runs` names the runs that they cover, such as "any run".
std::vector<std::string> VacuousInvariantsIn(const reports::CampaignReport& campaign,
                                             const std::string& runs);

// Adds those lines to the notes of a whole campaign's result, and their number to its headline.
// Returns them as a text for the screen.
std::string NameVacuousInvariants(reports::Result& result);

}  // namespace try_

#endif  // TRY_RESULTS_PREMISES_H_
