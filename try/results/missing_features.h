// Reports the kinds and fields that the runs have used, but that the sandbox's built-in controllers
// ignore, and what is imitated or not compared in the application.
// See: docs/try/sandbox.md#the-built-in-controllers, docs/try/applications.md

#ifndef TRY_RESULTS_MISSING_FEATURES_H_
#define TRY_RESULTS_MISSING_FEATURES_H_

#include <set>
#include <string>

#include "reports/result.pb.h"
#include "try/search/exploration.h"

namespace try_ {

// Adds a note for each such feature of the reference run or of a tested run, with its remedy.
// Also adds those on the application, and the warnings, the harmless obstacles and the uncompared
// edits of the reference run.
void AddMissingFeatures(const SearchView& search, reports::Result& result);

// Returns the lines for those notes among `notes`. A kind that may have many gets one line, which
// counts them and quotes the first.
std::string MissingFeaturesText(const std::set<std::string>& notes);

}  // namespace try_

#endif  // TRY_RESULTS_MISSING_FEATURES_H_
