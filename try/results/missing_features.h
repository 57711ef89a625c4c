// Reports the kinds and fields that the runs have used, but that the sandbox's built-in controllers
// ignore. See: docs/try/cluster.md

#ifndef TRY_RESULTS_MISSING_FEATURES_H_
#define TRY_RESULTS_MISSING_FEATURES_H_

#include <set>
#include <string>

#include "reports/result.pb.h"
#include "try/search/exploration.h"

namespace try_ {

// Adds a note for each such feature of the reference run or of a tested run, with its remedy.
void AddMissingFeatures(const SearchView& search, reports::Result& result);

// Returns one line that counts those notes among `notes` and quotes one of them, or "" if there are
// none.
std::string MissingFeaturesText(const std::set<std::string>& notes);

}  // namespace try_

#endif  // TRY_RESULTS_MISSING_FEATURES_H_
